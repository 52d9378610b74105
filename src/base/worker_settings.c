/*
 * worker_settings.c
 *	  Settings that a worker or a connection between nodes inherits: for each one of
 *	  PostgreSQL's what we have decided about it.
 *
 * Both workers get what ALTER SYSTEM, ALTER DATABASE and ALTER ROLE of the superuser that
 * initdb made say, and a connection between nodes what is said for the role it comes as.  None
 * of that was meant for us: statement_timeout would cut every Accept, exit_on_error end the
 * learner at the first duplicate key, temp_file_limit keep an index from ever being
 * made, lc_monetary make two nodes read one command differently.
 *
 * Owns: the list below, and putting it into force.  Not its business: the extension's settings
 * for the whole server (init.c), and what a node may not vote with (acceptor/identity.c).
 *
 * Invariant: every setting of every version we build for is in the list, fixed or with the
 * word why it may be as it is.  test/t/security/194_settings.pl compares the list with the
 * catalog.  A setting is harmless if nothing that a user, or ALTER SYSTEM, can make of it
 * changes what a command does or keeps it from being done; what only makes it slower is
 * theirs to choose.  Names that the server does not know are passed over.
 *
 * Who sees to it that a connection between nodes has a value:
 *
 *	ASKED	who connects, in the connection's options: from its first moment on, but only for
 *			what any role may set and every minor version knows
 *	GIVEN	the server that is connected to, when the first function of peers is called
 *
 * No state but that of the process; a crash has nothing to lose.
 */
#include "postgres.h"

#include <sys/resource.h>

#include "fmgr.h"
#include "lib/stringinfo.h"
#include "mb/pg_wchar.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/memutils.h"

#include "base/worker_settings.h"

PG_FUNCTION_INFO_V1(paxos_setting_decided);

/* Where a setting is fixed. */
#define AS_IT_IS 0
#define WORKERS (1 << 0)
#define ASKED (1 << 1)
#define GIVEN (1 << 2)

/* Also GIVEN, and fixed where a session runs DDL as the learner will. */
#define DATA (1 << 3)

/* GIVEN, but what a superuser has set for the very role of the nodes counts. */
#define UNLESS_ROLE (1 << 4)

/* Fixed while a function of an index runs, in any process. */
#define FUNCTIONS (1 << 5)

/* One of those that changes a function's values, but not how its body is parsed. */
#define VALUES (FUNCTIONS | 1 << 6)

#define NODES (WORKERS | ASKED)
#define OF_SUPERUSER (WORKERS | GIVEN)
#define LOGGED (WORKERS | GIVEN | UNLESS_ROLE)

/* In place of values that depend on the database, or the machine. */
static const char database_encoding[] = "database's";
static const char all_stack[] = "all";

/* What PostgreSQL keeps free of the stack (STACK_DEPTH_SLOP, which moves between headers), and
 * enough for any statement where there is no limit. */
#define STACK_KEPT_KB 512
#define STACK_ENOUGH_KB 65536

typedef struct Setting
{
	const char *name;
	int where;
	const char *value; /* AS_IT_IS: what it is about */
} Setting;

static const Setting settings[] = {
	/* whose rights: ALTER DATABASE ... SET role is usual where all objects are to have one owner */
	{"role", NODES, "none"},

	/* what could cut or change a transaction */
	{"statement_timeout", NODES, "0"},
	{"lock_timeout", NODES, "0"},
	{"idle_in_transaction_session_timeout", NODES, "0"},
	{"idle_session_timeout", NODES, "0"},
	{"transaction_timeout", OF_SUPERUSER, "0"},
	{"exit_on_error", NODES | DATA, "off"},
	{"default_transaction_isolation", NODES, "read committed"},
	{"default_transaction_read_only", NODES, "off"},
	{"default_transaction_deferrable", NODES, "off"},
	{"synchronous_commit", NODES, "local"},
	{"search_path", NODES, "pg_catalog, pg_temp"},
	{"row_security", NODES | DATA, "off"},
	{"restrict_nonsystem_relation_kind", OF_SUPERUSER, ""},
	{"temp_file_limit", OF_SUPERUSER, "-1"},
	{"temp_tablespaces", NODES, ""},
	{"max_stack_depth", WORKERS, all_stack}, /* what any session could try can be carried out */

	/* Our own.  GIVEN, because a server refuses a connection that names one it does not know. */
	{"paxos.read_consistency", NODES, "local"},
	{"paxos.connection_lock", WORKERS | GIVEN,
	 ""}, /* too late for the first statement: see there */
	{"paxos.ddl", WORKERS | GIVEN, "tables"},
	{"paxos.row_locks", WORKERS | GIVEN, "local"},
	{"paxos.sequences", WORKERS | GIVEN, "interleaved"},
	{"paxos.report_read_only", AS_IT_IS, "nodes do not ask"},
	{"paxos.closed", AS_IT_IS, "it admits workers and nodes"},
	{"paxos.fence", WORKERS | GIVEN, ""},
	{"paxos.session_token", WORKERS | GIVEN, ""},
	{"paxos.statement_timeout", AS_IT_IS, "workers set their own; peers have a minimum"},
	{"paxos.max_sessions_per_role", AS_IT_IS, "only a superuser sets it"},
	{"paxos.compression", AS_IT_IS, "speed"},
	{"paxos.parallel_apply_threshold", AS_IT_IS, "speed"},
	{"paxos.change_hold_size", AS_IT_IS, "how far back this node keeps changes"},
	{"paxos.xmin", AS_IT_IS, "no command reads xmin"},
	{"paxos.max_staleness", AS_IT_IS, "reads are local"},
	{"paxos.advisory_locks", AS_IT_IS, "for users' triggers"},
	{"paxos.local_writes", AS_IT_IS, "for users' triggers"},
	{"paxos.notify", AS_IT_IS, "for users' triggers"},
	{"paxos.session_loss", AS_IT_IS, "for users' triggers"},
	{"paxos.session_ttl", AS_IT_IS, "the keeper's patience; for users' triggers"},

	/* what could keep a connection from coming about, or from ending */
	{"local_preload_libraries", ASKED, ""},
	{"post_auth_delay", ASKED, "0"},
	{"client_min_messages", NODES, "error"},
	{"tcp_keepalives_idle", ASKED, "5"},
	{"tcp_keepalives_interval", ASKED, "2"},
	{"tcp_keepalives_count", ASKED, "3"},
	{"tcp_user_timeout", ASKED, "10000"},

	/* what shapes data */
	{"client_encoding", WORKERS, database_encoding}, /* rows of a snapshot are read by it */
	{"DateStyle", NODES | DATA | VALUES, "ISO, MDY"},
	{"IntervalStyle", NODES | DATA | VALUES, "postgres"},
	{"TimeZone", NODES | DATA | VALUES, "UTC"},
	{"timezone_abbreviations", WORKERS | DATA | VALUES, "Default"},
	{"extra_float_digits", NODES | DATA | VALUES, "1"},
	{"bytea_output", NODES | DATA | VALUES, "hex"},
	{"xmlbinary", WORKERS | DATA | VALUES, "base64"},
	{"xmloption", WORKERS | DATA | FUNCTIONS, "content"},
	{"lc_messages", WORKERS | DATA, "C"},
	{"lc_monetary", WORKERS | DATA | VALUES, "C"},
	{"lc_numeric", WORKERS | DATA | VALUES, "C"},
	{"lc_time", WORKERS | DATA | VALUES, "C"},
	{"default_text_search_config", WORKERS | DATA | VALUES, "pg_catalog.simple"},
	{"default_toast_compression", WORKERS | DATA, "pglz"},
	{"default_table_access_method", WORKERS | DATA, "heap"},
	{"default_tablespace", WORKERS | DATA, ""},
	{"array_nulls", WORKERS | DATA | FUNCTIONS, "on"},
	{"backslash_quote", WORKERS | DATA | FUNCTIONS, "safe_encoding"},
	{"standard_conforming_strings", WORKERS | DATA | FUNCTIONS, "on"},
	{"transform_null_equals", WORKERS | DATA | FUNCTIONS, "off"},
	{"quote_all_identifiers", WORKERS | DATA | FUNCTIONS, "off"},
	{"check_function_bodies", WORKERS | DATA, "on"},
	{"cpu_operator_cost", WORKERS | DATA, "0.0025"}, /* what is inlined into an index */
	{"session_replication_role", WORKERS | DATA, "origin"},
	{"composite_type_mismatch", OF_SUPERUSER | DATA, "error"},
	{"icu_validation_level", WORKERS | DATA, "warning"},
	{"allow_system_table_mods", WORKERS, "off"},
	{"gin_fuzzy_search_limit", WORKERS | DATA, "0"}, /* leaves out rows */
	{"plpgsql.extra_errors", WORKERS, "none"},
	{"plpgsql.variable_conflict", WORKERS | FUNCTIONS, "error"},
	{"plpgsql.check_asserts", WORKERS | FUNCTIONS, "on"},

	/* what could make a small statement slow or strange */
	{"ignore_system_indexes", NODES, "off"},
	{"jit", NODES, "off"},
	{"constraint_exclusion", NODES | DATA,
	 "off"}, /* the planner would call functions of CHECK constraints */

	/* Peers have no plan worth a thought.  A custom plan simplifies a function's body in another way, and can fail in another. */
	{"plan_cache_mode", ASKED | FUNCTIONS, "force_generic_plan"},
	{"force_parallel_mode", WORKERS, "off"},
	{"debug_parallel_query", WORKERS, "off"},

	/* Parallel workers would not inherit the limits on users' functions (gate/user_code.c; but see indexes/parallel_build.c). */
	{"max_parallel_workers_per_gather", WORKERS | DATA, "0"},
	{"max_parallel_maintenance_workers", WORKERS | DATA, "0"},

	/* What would write the values of all nodes' rows to this server's log, of each message
	 * one or more. */
	{"log_statement", LOGGED, "none"},
	{"log_min_duration_statement", LOGGED, "-1"},
	{"log_min_duration_sample", LOGGED, "-1"},
	{"log_transaction_sample_rate", LOGGED, "0"},
	{"log_parameter_max_length", LOGGED, "0"},
	{"log_parameter_max_length_on_error", LOGGED, "0"},
	{"log_min_error_statement", LOGGED, "panic"}, /* the error says enough */
	{"log_duration", LOGGED, "off"},
	{"log_statement_stats", LOGGED, "off"},
	{"log_parser_stats", LOGGED, "off"},
	{"log_planner_stats", LOGGED, "off"},
	{"log_executor_stats", LOGGED, "off"},
	{"debug_print_parse", LOGGED, "off"},
	{"debug_print_rewritten", LOGGED, "off"},
	{"debug_print_plan", LOGGED, "off"},

	/* What makes PostgreSQL go on after losing data: a node with them does not vote
	 * (acceptor/identity.c), which looks at what the workers have inherited. */
	{"fsync", AS_IT_IS, "judged"},
	{"full_page_writes", AS_IT_IS, "judged"},
	{"data_sync_retry", AS_IT_IS, "judged"},
	{"ignore_invalid_pages", AS_IT_IS, "judged"},
	{"zero_damaged_pages", GIVEN, "off"},
	{"ignore_checksum_failure", GIVEN, "off"},

	{"authentication_timeout", AS_IT_IS, "connections"},
	{"bonjour", AS_IT_IS, "connections"},
	{"bonjour_name", AS_IT_IS, "connections"},
	{"client_connection_check_interval", AS_IT_IS, "connections"},
	{"db_user_namespace", AS_IT_IS, "connections"},
	{"gss_accept_delegation", AS_IT_IS, "connections"},
	{"krb_caseins_users", AS_IT_IS, "connections"},
	{"krb_server_keyfile", AS_IT_IS, "connections"},
	{"listen_addresses", AS_IT_IS, "connections"},
	{"max_connections", AS_IT_IS, "connections"},
	{"oauth_validator_libraries", AS_IT_IS, "connections"},
	{"port", AS_IT_IS, "connections"},
	{"pre_auth_delay", AS_IT_IS, "connections"},
	{"reserved_connections", AS_IT_IS, "connections"},
	{"ssl", AS_IT_IS, "connections"},
	{"ssl_ca_file", AS_IT_IS, "connections"},
	{"ssl_cert_file", AS_IT_IS, "connections"},
	{"ssl_ciphers", AS_IT_IS, "connections"},
	{"ssl_crl_dir", AS_IT_IS, "connections"},
	{"ssl_crl_file", AS_IT_IS, "connections"},
	{"ssl_dh_params_file", AS_IT_IS, "connections"},
	{"ssl_ecdh_curve", AS_IT_IS, "connections"},
	{"ssl_groups", AS_IT_IS, "connections"},
	{"ssl_key_file", AS_IT_IS, "connections"},
	{"ssl_max_protocol_version", AS_IT_IS, "connections"},
	{"ssl_min_protocol_version", AS_IT_IS, "connections"},
	{"ssl_passphrase_command", AS_IT_IS, "connections"},
	{"ssl_passphrase_command_supports_reload", AS_IT_IS, "connections"},
	{"ssl_prefer_server_ciphers", AS_IT_IS, "connections"},
	{"ssl_tls13_ciphers", AS_IT_IS, "connections"},
	{"superuser_reserved_connections", AS_IT_IS, "connections"},
	{"unix_socket_directories", AS_IT_IS, "connections"},
	{"unix_socket_group", AS_IT_IS, "connections"},
	{"unix_socket_permissions", AS_IT_IS, "connections"},

	{"recovery_init_sync_method", AS_IT_IS, "crashes"},
	{"remove_temp_files_after_crash", AS_IT_IS, "crashes"},
	{"restart_after_crash", AS_IT_IS, "crashes"},
	{"send_abort_for_crash", AS_IT_IS, "crashes"},
	{"send_abort_for_kill", AS_IT_IS, "crashes"},

	{"backend_flush_after", AS_IT_IS, "disk"},
	{"bgwriter_delay", AS_IT_IS, "disk"},
	{"bgwriter_flush_after", AS_IT_IS, "disk"},
	{"bgwriter_lru_maxpages", AS_IT_IS, "disk"},
	{"bgwriter_lru_multiplier", AS_IT_IS, "disk"},
	{"debug_io_direct", AS_IT_IS, "disk"},
	{"effective_io_concurrency", AS_IT_IS, "disk"},
	{"file_copy_method", AS_IT_IS, "disk"},
	{"file_extend_method", AS_IT_IS, "disk"},
	{"gin_pending_list_limit", AS_IT_IS, "disk"},
	{"io_combine_limit", AS_IT_IS, "disk"},
	{"io_max_combine_limit", AS_IT_IS, "disk"},
	{"io_max_concurrency", AS_IT_IS, "disk"},
	{"io_method", AS_IT_IS, "disk"},
	{"io_workers", AS_IT_IS, "disk"},
	{"maintenance_io_concurrency", AS_IT_IS, "disk"},
	{"max_notify_queue_pages", AS_IT_IS, "disk"},
	{"synchronize_seqscans", AS_IT_IS, "disk"},

	{"allow_alter_system", AS_IT_IS, "files"},
	{"allow_in_place_tablespaces", AS_IT_IS, "files"},
	{"config_file", AS_IT_IS, "files"},
	{"data_directory", AS_IT_IS, "files"},
	{"external_pid_file", AS_IT_IS, "files"},
	{"hba_file", AS_IT_IS, "files"},
	{"ident_file", AS_IT_IS, "files"},
	{"max_files_per_process", AS_IT_IS, "files"},

	{"dynamic_library_path", AS_IT_IS, "libraries"},
	{"extension_control_path", AS_IT_IS, "libraries"},
	{"extension_destdir", AS_IT_IS, "libraries"},
	{"jit_provider", AS_IT_IS, "libraries"},
	{"session_preload_libraries", AS_IT_IS, "libraries"},
	{"shared_preload_libraries", AS_IT_IS, "libraries"},

	{"deadlock_timeout", AS_IT_IS, "locks"},
	{"max_locks_per_transaction", AS_IT_IS, "locks"},
	{"max_pred_locks_per_page", AS_IT_IS, "locks"},
	{"max_pred_locks_per_relation", AS_IT_IS, "locks"},
	{"max_pred_locks_per_transaction", AS_IT_IS, "locks"},

	{"application_name", AS_IT_IS, "logging"},
	{"backtrace_functions", AS_IT_IS, "logging"},
	{"cluster_name", AS_IT_IS, "logging"},
	{"debug_deadlocks", AS_IT_IS, "logging"},
	{"debug_pretty_print", AS_IT_IS, "logging"},
	{"escape_string_warning", AS_IT_IS, "logging"},
	{"event_source", AS_IT_IS, "logging"},
	{"log_autovacuum_min_duration", AS_IT_IS, "logging"},
	{"log_btree_build_stats", AS_IT_IS, "logging"},
	{"log_checkpoints", AS_IT_IS, "logging"},
	{"log_connections", AS_IT_IS, "logging"},
	{"log_destination", AS_IT_IS, "logging"},
	{"log_directory", AS_IT_IS, "logging"},
	{"log_disconnections", AS_IT_IS, "logging"},
	{"log_error_verbosity", AS_IT_IS, "logging"},
	{"log_file_mode", AS_IT_IS, "logging"},
	{"log_filename", AS_IT_IS, "logging"},
	{"log_hostname", AS_IT_IS, "logging"},
	{"log_line_prefix", AS_IT_IS, "logging"},
	{"log_lock_failures", AS_IT_IS, "logging"},
	{"log_lock_waits", AS_IT_IS, "logging"},
	{"log_min_messages", AS_IT_IS, "logging"},
	{"log_recovery_conflict_waits", AS_IT_IS, "logging"},
	{"log_replication_commands", AS_IT_IS, "logging"},
	{"log_rotation_age", AS_IT_IS, "logging"},
	{"log_rotation_size", AS_IT_IS, "logging"},
	{"log_startup_progress_interval", AS_IT_IS, "logging"},
	{"log_statement_sample_rate", AS_IT_IS, "logging"},
	{"log_temp_files", AS_IT_IS, "logging"},
	{"log_timezone", AS_IT_IS, "logging"},
	{"log_truncate_on_rotation", AS_IT_IS, "logging"},
	{"logging_collector", AS_IT_IS, "logging"},
	{"plpgsql.extra_warnings", AS_IT_IS, "logging"},
	{"plpgsql.print_strict_params", AS_IT_IS, "logging"},
	{"syslog_facility", AS_IT_IS, "logging"},
	{"syslog_ident", AS_IT_IS, "logging"},
	{"syslog_sequence_numbers", AS_IT_IS, "logging"},
	{"syslog_split_messages", AS_IT_IS, "logging"},
	{"trace_connection_negotiation", AS_IT_IS, "logging"},
	{"trace_lock_oidmin", AS_IT_IS, "logging"},
	{"trace_lock_table", AS_IT_IS, "logging"},
	{"trace_locks", AS_IT_IS, "logging"},
	{"trace_lwlocks", AS_IT_IS, "logging"},
	{"trace_notify", AS_IT_IS, "logging"},
	{"trace_recovery_messages", AS_IT_IS, "logging"},
	{"trace_sort", AS_IT_IS, "logging"},
	{"trace_syncscan", AS_IT_IS, "logging"},
	{"trace_userlocks", AS_IT_IS, "logging"},
	{"wal_debug", AS_IT_IS, "logging"},

	{"commit_timestamp_buffers", AS_IT_IS, "memory"},
	{"debug_discard_caches", AS_IT_IS, "memory"},
	{"dynamic_shared_memory_type", AS_IT_IS, "memory"},
	{"hash_mem_multiplier", AS_IT_IS, "memory"},
	{"huge_page_size", AS_IT_IS, "memory"},
	{"huge_pages", AS_IT_IS, "memory"},
	{"maintenance_work_mem", AS_IT_IS, "memory"},
	{"max_prepared_transactions", AS_IT_IS, "memory"},
	{"min_dynamic_shared_memory", AS_IT_IS, "memory"},
	{"multixact_member_buffers", AS_IT_IS, "memory"},
	{"multixact_offset_buffers", AS_IT_IS, "memory"},
	{"notify_buffers", AS_IT_IS, "memory"},
	{"serializable_buffers", AS_IT_IS, "memory"},
	{"shared_buffers", AS_IT_IS, "memory"},
	{"shared_memory_type", AS_IT_IS, "memory"},
	{"subtransaction_buffers", AS_IT_IS, "memory"},
	{"temp_buffers", AS_IT_IS, "memory"},
	{"transaction_buffers", AS_IT_IS, "memory"},
	{"work_mem", AS_IT_IS, "memory"},

	{"cpu_index_tuple_cost", AS_IT_IS, "planner"},
	{"cpu_tuple_cost", AS_IT_IS, "planner"},
	{"cursor_tuple_fraction", AS_IT_IS, "planner"},
	{"debug_copy_parse_plan_trees", AS_IT_IS, "planner"},
	{"debug_raw_expression_coverage_test", AS_IT_IS, "planner"},
	{"debug_write_read_parse_plan_trees", AS_IT_IS, "planner"},
	{"default_statistics_target", AS_IT_IS, "planner"},
	{"effective_cache_size", AS_IT_IS, "planner"},
	{"enable_async_append", AS_IT_IS, "planner"},
	{"enable_bitmapscan", AS_IT_IS, "planner"},
	{"enable_distinct_reordering", AS_IT_IS, "planner"},
	{"enable_gathermerge", AS_IT_IS, "planner"},
	{"enable_group_by_reordering", AS_IT_IS, "planner"},
	{"enable_hashagg", AS_IT_IS, "planner"},
	{"enable_hashjoin", AS_IT_IS, "planner"},
	{"enable_incremental_sort", AS_IT_IS, "planner"},
	{"enable_indexonlyscan", AS_IT_IS, "planner"},
	{"enable_indexscan", AS_IT_IS, "planner"},
	{"enable_material", AS_IT_IS, "planner"},
	{"enable_memoize", AS_IT_IS, "planner"},
	{"enable_mergejoin", AS_IT_IS, "planner"},
	{"enable_nestloop", AS_IT_IS, "planner"},
	{"enable_parallel_append", AS_IT_IS, "planner"},
	{"enable_parallel_hash", AS_IT_IS, "planner"},
	{"enable_partition_pruning", AS_IT_IS, "planner"},
	{"enable_partitionwise_aggregate", AS_IT_IS, "planner"},
	{"enable_partitionwise_join", AS_IT_IS, "planner"},
	{"enable_presorted_aggregate", AS_IT_IS, "planner"},
	{"enable_self_join_elimination", AS_IT_IS, "planner"},
	{"enable_seqscan", AS_IT_IS, "planner"},
	{"enable_sort", AS_IT_IS, "planner"},
	{"enable_tidscan", AS_IT_IS, "planner"},
	{"from_collapse_limit", AS_IT_IS, "planner"},
	{"geqo", AS_IT_IS, "planner"},
	{"geqo_effort", AS_IT_IS, "planner"},
	{"geqo_generations", AS_IT_IS, "planner"},
	{"geqo_pool_size", AS_IT_IS, "planner"},
	{"geqo_seed", AS_IT_IS, "planner"},
	{"geqo_selection_bias", AS_IT_IS, "planner"},
	{"geqo_threshold", AS_IT_IS, "planner"},
	{"jit_above_cost", AS_IT_IS, "planner"},
	{"jit_debugging_support", AS_IT_IS, "planner"},
	{"jit_dump_bitcode", AS_IT_IS, "planner"},
	{"jit_expressions", AS_IT_IS, "planner"},
	{"jit_inline_above_cost", AS_IT_IS, "planner"},
	{"jit_optimize_above_cost", AS_IT_IS, "planner"},
	{"jit_profiling_support", AS_IT_IS, "planner"},
	{"jit_tuple_deforming", AS_IT_IS, "planner"},
	{"join_collapse_limit", AS_IT_IS, "planner"},
	{"min_parallel_index_scan_size", AS_IT_IS, "planner"},
	{"min_parallel_table_scan_size", AS_IT_IS, "planner"},
	{"optimize_bounded_sort", AS_IT_IS, "planner"},
	{"parallel_leader_participation", AS_IT_IS, "planner"},
	{"parallel_setup_cost", AS_IT_IS, "planner"},
	{"parallel_tuple_cost", AS_IT_IS, "planner"},
	{"random_page_cost", AS_IT_IS, "planner"},
	{"recursive_worktable_factor", AS_IT_IS, "planner"},
	{"seq_page_cost", AS_IT_IS, "planner"},

	{"debug_logical_replication_streaming", AS_IT_IS, "replication"},
	{"hot_standby", AS_IT_IS, "replication"},
	{"hot_standby_feedback", AS_IT_IS, "replication"},
	{"idle_replication_slot_timeout", AS_IT_IS, "replication"},
	{"logical_decoding_work_mem", AS_IT_IS, "replication"},
	{"max_active_replication_origins", AS_IT_IS, "replication"},
	{"max_logical_replication_workers", AS_IT_IS, "replication"},
	{"max_parallel_apply_workers_per_subscription", AS_IT_IS, "replication"},
	{"max_replication_slots", AS_IT_IS, "replication"},
	{"max_slot_wal_keep_size", AS_IT_IS, "replication"},
	{"max_standby_archive_delay", AS_IT_IS, "replication"},
	{"max_standby_streaming_delay", AS_IT_IS, "replication"},
	{"max_sync_workers_per_subscription", AS_IT_IS, "replication"},
	{"max_wal_senders", AS_IT_IS, "replication"},
	{"output_plugin_libraries", AS_IT_IS, "replication"},
	{"primary_conninfo", AS_IT_IS, "replication"},
	{"primary_slot_name", AS_IT_IS, "replication"},
	{"promote_trigger_file", AS_IT_IS, "replication"},
	{"recovery_min_apply_delay", AS_IT_IS, "replication"},
	{"sync_replication_slots", AS_IT_IS, "replication"},
	{"synchronized_standby_slots", AS_IT_IS, "replication"},
	{"synchronous_standby_names", AS_IT_IS, "replication"},
	{"track_commit_timestamp", AS_IT_IS, "replication"},
	{"wal_keep_size", AS_IT_IS, "replication"},
	{"wal_receiver_create_temp_slot", AS_IT_IS, "replication"},
	{"wal_receiver_status_interval", AS_IT_IS, "replication"},
	{"wal_receiver_timeout", AS_IT_IS, "replication"},
	{"wal_retrieve_retry_interval", AS_IT_IS, "replication"},
	{"wal_sender_timeout", AS_IT_IS, "replication"},

	{"createrole_self_grant", AS_IT_IS, "roles"},
	{"lo_compat_privileges", AS_IT_IS, "roles"},
	{"md5_password_warnings", AS_IT_IS, "roles"},
	{"password_encryption", AS_IT_IS, "roles"},
	{"scram_iterations", AS_IT_IS, "roles"},

	{"compute_query_id", AS_IT_IS, "statistics"},
	{"stats_fetch_consistency", AS_IT_IS, "statistics"},
	{"track_activities", AS_IT_IS, "statistics"},
	{"track_activity_query_size", AS_IT_IS, "statistics"},
	{"track_cost_delay_timing", AS_IT_IS, "statistics"},
	{"track_counts", AS_IT_IS, "statistics"},
	{"track_functions", AS_IT_IS, "statistics"},
	{"track_io_timing", AS_IT_IS, "statistics"},
	{"track_wal_io_timing", AS_IT_IS, "statistics"},
	{"update_process_title", AS_IT_IS, "statistics"},

	{"transaction_deferrable", AS_IT_IS, "transaction"},
	{"transaction_isolation", AS_IT_IS, "transaction"},
	{"transaction_read_only", AS_IT_IS, "transaction"},

	{"event_triggers", AS_IT_IS, "triggers"},

	{"autovacuum", AS_IT_IS, "vacuum"},
	{"autovacuum_analyze_scale_factor", AS_IT_IS, "vacuum"},
	{"autovacuum_analyze_threshold", AS_IT_IS, "vacuum"},
	{"autovacuum_freeze_max_age", AS_IT_IS, "vacuum"},
	{"autovacuum_max_workers", AS_IT_IS, "vacuum"},
	{"autovacuum_multixact_freeze_max_age", AS_IT_IS, "vacuum"},
	{"autovacuum_naptime", AS_IT_IS, "vacuum"},
	{"autovacuum_vacuum_cost_delay", AS_IT_IS, "vacuum"},
	{"autovacuum_vacuum_cost_limit", AS_IT_IS, "vacuum"},
	{"autovacuum_vacuum_insert_scale_factor", AS_IT_IS, "vacuum"},
	{"autovacuum_vacuum_insert_threshold", AS_IT_IS, "vacuum"},
	{"autovacuum_vacuum_max_threshold", AS_IT_IS, "vacuum"},
	{"autovacuum_vacuum_scale_factor", AS_IT_IS, "vacuum"},
	{"autovacuum_vacuum_threshold", AS_IT_IS, "vacuum"},
	{"autovacuum_work_mem", AS_IT_IS, "vacuum"},
	{"autovacuum_worker_slots", AS_IT_IS, "vacuum"},
	{"old_snapshot_threshold", AS_IT_IS, "vacuum"},
	{"vacuum_buffer_usage_limit", AS_IT_IS, "vacuum"},
	{"vacuum_cost_delay", AS_IT_IS, "vacuum"},
	{"vacuum_cost_limit", AS_IT_IS, "vacuum"},
	{"vacuum_cost_page_dirty", AS_IT_IS, "vacuum"},
	{"vacuum_cost_page_hit", AS_IT_IS, "vacuum"},
	{"vacuum_cost_page_miss", AS_IT_IS, "vacuum"},
	{"vacuum_defer_cleanup_age", AS_IT_IS, "vacuum"},
	{"vacuum_failsafe_age", AS_IT_IS, "vacuum"},
	{"vacuum_freeze_min_age", AS_IT_IS, "vacuum"},
	{"vacuum_freeze_table_age", AS_IT_IS, "vacuum"},
	{"vacuum_max_eager_freeze_failure_rate", AS_IT_IS, "vacuum"},
	{"vacuum_multixact_failsafe_age", AS_IT_IS, "vacuum"},
	{"vacuum_multixact_freeze_min_age", AS_IT_IS, "vacuum"},
	{"vacuum_multixact_freeze_table_age", AS_IT_IS, "vacuum"},
	{"vacuum_truncate", AS_IT_IS, "vacuum"},

	{"archive_cleanup_command", AS_IT_IS, "WAL"},
	{"archive_command", AS_IT_IS, "WAL"},
	{"archive_library", AS_IT_IS, "WAL"},
	{"archive_mode", AS_IT_IS, "WAL"},
	{"archive_timeout", AS_IT_IS, "WAL"},
	{"checkpoint_completion_target", AS_IT_IS, "WAL"},
	{"checkpoint_flush_after", AS_IT_IS, "WAL"},
	{"checkpoint_timeout", AS_IT_IS, "WAL"},
	{"checkpoint_warning", AS_IT_IS, "WAL"},
	{"commit_delay", AS_IT_IS, "WAL"},
	{"commit_siblings", AS_IT_IS, "WAL"},
	{"max_wal_size", AS_IT_IS, "WAL"},
	{"min_wal_size", AS_IT_IS, "WAL"},
	{"recovery_end_command", AS_IT_IS, "WAL"},
	{"recovery_prefetch", AS_IT_IS, "WAL"},
	{"recovery_target", AS_IT_IS, "WAL"},
	{"recovery_target_action", AS_IT_IS, "WAL"},
	{"recovery_target_inclusive", AS_IT_IS, "WAL"},
	{"recovery_target_lsn", AS_IT_IS, "WAL"},
	{"recovery_target_name", AS_IT_IS, "WAL"},
	{"recovery_target_time", AS_IT_IS, "WAL"},
	{"recovery_target_timeline", AS_IT_IS, "WAL"},
	{"recovery_target_xid", AS_IT_IS, "WAL"},
	{"restore_command", AS_IT_IS, "WAL"},
	{"summarize_wal", AS_IT_IS, "WAL"},
	{"wal_buffers", AS_IT_IS, "WAL"},
	{"wal_compression", AS_IT_IS, "WAL"},
	{"wal_consistency_checking", AS_IT_IS, "WAL"},
	{"wal_decode_buffer_size", AS_IT_IS, "WAL"},
	{"wal_init_zero", AS_IT_IS, "WAL"},
	{"wal_level", AS_IT_IS, "WAL"},
	{"wal_log_hints", AS_IT_IS, "WAL"},
	{"wal_recycle", AS_IT_IS, "WAL"},
	{"wal_skip_threshold", AS_IT_IS, "WAL"},
	{"wal_summary_keep_time", AS_IT_IS, "WAL"},
	{"wal_sync_method", AS_IT_IS, "WAL"},
	{"wal_writer_delay", AS_IT_IS, "WAL"},
	{"wal_writer_flush_after", AS_IT_IS, "WAL"},

	{"max_parallel_workers", AS_IT_IS, "workers"},
	{"max_worker_processes", AS_IT_IS, "workers"},
};

static const char *
value_of(const Setting *s)
{
	static char kb[32];
	struct rlimit limit;
	uint64 most = STACK_ENOUGH_KB;

	if (s->value == database_encoding)
		return GetDatabaseEncodingName();
	if (s->value != all_stack)
		return s->value;
	if (getrlimit(RLIMIT_STACK, &limit) == 0 && limit.rlim_cur != RLIM_INFINITY)
		most = Min(most, limit.rlim_cur / 1024 - STACK_KEPT_KB);
	snprintf(kb, sizeof(kb), UINT64_FORMAT, most);
	return kb;
}

/* What max_parallel_maintenance_workers was when it was overridden, or -1. */
static int overridden_workers = -1;

int
paxos_configured_maintenance_workers(void)
{
	return overridden_workers >= 0
			   ? overridden_workers
			   : pg_strtoint32(GetConfigOptionResetString("max_parallel_maintenance_workers"));
}

/*
 * Where it cannot be had the server goes on with what there is, and its log says so: a
 * worker that ended here would end for ever.
 */
static void
fix(const Setting *s, GucSource source, GucAction action)
{
	/* of a library that is not loaded yet it is kept until it is */
	if (strchr(s->name, '.') == NULL && GetConfigOption(s->name, true, false) == NULL)
		return;

	/* As at the start of a session, when also what cannot be changed later can be set. */
	(void) set_config_option(s->name, value_of(s), PGC_SU_BACKEND, source, action, true, WARNING,
							 false);
}

void
paxos_fix_worker_settings(void)
{
	overridden_workers = paxos_configured_maintenance_workers();

	/*
	 * PGC_S_OVERRIDE outranks the configuration file and the catalogs, so that a later
	 * reload does not undo it.
	 */
	for (int i = 0; i < lengthof(settings); i++)
	{
		if (settings[i].where & WORKERS)
			fix(&settings[i], PGC_S_OVERRIDE, GUC_ACTION_SET);
	}
}

void
paxos_fix_settings_of_data(void)
{
	for (int i = 0; i < lengthof(settings); i++)
	{
		const Setting *s = &settings[i];
		const char *value = s->where & DATA ? GetConfigOption(s->name, true, false) : NULL;

		/* Setting a value again is not free: timezone_abbreviations reads a file. */
		if ((s->where & DATA) && (value == NULL || strcmp(value, s->value) != 0))
			fix(s, PGC_S_SESSION, GUC_ACTION_SAVE);
	}
}

static bool
is_listed(const List *names, const char *name)
{
	ListCell *lc;

	foreach (lc, names)
	{
		if (pg_strcasecmp(lfirst(lc), name) == 0)
			return true;
	}
	return false;
}

const List *paxos_settings_instead = NIL;

List *
paxos_settings_of_values(void)
{
	List *values = NIL;

	for (int i = 0; i < lengthof(settings); i++)
	{
		if ((settings[i].where & VALUES) == VALUES)
		{
			Setting *s = palloc(sizeof(Setting));

			*s = settings[i];
			s->value = pstrdup(GetConfigOption(s->name, false, false));
			values = lappend(values, s);
		}
	}
	return values;
}

/* This is called for every row, and most settings have their value already. */
void
paxos_fix_settings_of_functions(const char *search_path, const List *except)
{
	(void) set_config_option("search_path", search_path, PGC_USERSET, PGC_S_SESSION,
							 GUC_ACTION_SAVE, true, ERROR, false);
	for (int i = 0; i < lengthof(settings); i++)
	{
		const Setting *s = &settings[i];
		const char *value = s->where & FUNCTIONS ? GetConfigOption(s->name, true, false) : NULL;

		if (value != NULL && strcmp(value, s->value) != 0 && !is_listed(except, s->name))
			fix(s, PGC_S_SESSION, GUC_ACTION_SAVE);
	}
	for (int i = 0; i < list_length(paxos_settings_instead); i++)
	{
		const Setting *s = list_nth(paxos_settings_instead, i);

		if (!is_listed(except, s->name))
			fix(s, PGC_S_SESSION, GUC_ACTION_SAVE);
	}
}

void
paxos_fix_peer_settings(void)
{
	static bool fixed = false;

	if (fixed)
		return;
	overridden_workers = paxos_configured_maintenance_workers();

	/*
	 * Sources below PGC_S_INTERACTIVE are no part of a transaction: it stays when this one
	 * fails.  What ALTER ROLE says outranks PGC_S_DATABASE, and that the rest.
	 */
	for (int i = 0; i < lengthof(settings); i++)
	{
		if (settings[i].where & (GIVEN | DATA))
			fix(&settings[i], settings[i].where & UNLESS_ROLE ? PGC_S_DATABASE : PGC_S_OVERRIDE,
				GUC_ACTION_SET);
	}
	fixed = true;
}

const char *
paxos_peer_options(void)
{
	static char *options = NULL;
	StringInfoData buf;

	if (options != NULL)
		return options;

	initStringInfo(&buf);
	for (int i = 0; i < lengthof(settings); i++)
	{
		if (!(settings[i].where & ASKED))
			continue;
		appendStringInfo(&buf, "%s-c %s=", buf.len > 0 ? " " : "", settings[i].name);
		for (const char *p = settings[i].value; *p; p++)
		{
			if (*p == ' ' || *p == '\\')
				appendStringInfoChar(&buf, '\\');
			appendStringInfoChar(&buf, *p);
		}
	}
	options = MemoryContextStrdup(TopMemoryContext, buf.data);
	pfree(buf.data);
	return options;
}

/*
 * Is there a decision about this setting?  No function of the extension: the test of the
 * list makes one of it.
 */
Datum
paxos_setting_decided(PG_FUNCTION_ARGS)
{
	char *name = text_to_cstring(PG_GETARG_TEXT_PP(0));

	for (int i = 0; i < lengthof(settings); i++)
	{
		if (strcmp(settings[i].name, name) == 0)
			PG_RETURN_BOOL(true);
	}
	PG_RETURN_BOOL(false);
}
