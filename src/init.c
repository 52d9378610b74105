/*
 * init.c
 *	  What happens when the library is loaded: settings are defined, shared memory is asked for, hooks
 *	  are installed and the workers are registered.
 *
 * Loaded without shared_preload_libraries (by CREATE EXTENSION, or by the first call of a
 * function), it can do none of this: there is no shared memory and no worker.  Every function then
 * ends in paxos_require_preload(), which says so.  Loaded at a login, it keeps the client out of a
 * replicated database (guard/not_preloaded.c).
 */
#include "postgres.h"

#include "fmgr.h"
#include "miscadmin.h"
#include "postmaster/bgworker.h"
#include "storage/ipc.h"
#include "utils/guc.h"

#include "acceptor/identity.h"
#include "acceptor/journal.h"
#include "acceptor/truncate.h"
#include "admin/cluster_key.h"
#include "base/clusters.h"
#include "base/database_settings.h"
#include "base/hold_off.h"
#include "base/places.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/worker.h"
#include "config/watch.h"
#include "convert/snapshot_log.h"
#include "ddl/bindings/explicit_operators.h"
#include "deadlocks/session.h"
#include "deadlocks/wait_exchange.h"
#include "drain/clients.h"
#include "feed/change_wait.h"
#include "guard/own_reads.h"
#include "hooks/call_rewrite.h"
#include "hooks/chains.h"
#include "hooks/client_message.h"
#include "hooks/dispatch.h"
#include "hooks/login_triggers.h"
#include "hooks/transaction.h"
#include "indexes/entry.h"
#include "keyed/plan.h"
#include "leases/advisory.h"
#include "leases/connection_lock.h"
#include "leases/fence.h"
#include "leases/lease_table.h"
#include "leases/lock_wait.h"
#include "logical/decoding.h"
#include "logical/group_commit.h"
#include "parallel_apply/origin.h"
#include "parallel_apply/state.h"
#include "proposer/leader_priority.h"
#include "reads/read_consistency.h"
#include "replicated/closed.h"
#include "replicated/history.h"
#include "replicated/pins.h"
#include "replicated/server.h"
#include "replicated/session_preload.h"
#include "replicated/turn.h"
#include "replicated/watermark.h"
#include "row_locks/access_method.h"
#include "row_locks/manager.h"
#include "row_version/row_version.h"
#include "sequences/calls.h"
#include "sequences/counter.h"
#include "server/status.h"
#include "server/whole.h"
#include "session/doomed.h"
#include "session/draining.h"
#include "session/fitness.h"
#include "session/hot_rows.h"
#include "session/mailbox.h"
#include "session/queue.h"
#include "session/read_lease.h"
#include "session/row_handover.h"
#include "session/running_command.h"
#include "session/terminate.h"
#include "session/wait_state.h"
#include "session/watchdog.h"
#include "table_locks/bypass.h"
#include "tables/damage.h"
#include "writeset/cancel.h"
#include "writeset/capture.h"
#include "writeset/idle.h"

PG_MODULE_MAGIC;

static const struct config_enum_entry trace_options[] = {{"off", PAXOS_TRACE_OFF, false},
														 {"roles", PAXOS_TRACE_ROLES, false},
														 {"messages", PAXOS_TRACE_MESSAGES, false},
														 {NULL, 0, false}};

static const struct config_enum_entry local_writes_options[] = {
	{"refuse", PAXOS_LOCAL_REFUSE, false}, {"allow", PAXOS_LOCAL_ALLOW, false}, {NULL, 0, false}};

static const struct config_enum_entry compression_options[] = {
	{"off", PAXOS_COMPRESSION_OFF, false}, {"lz4", PAXOS_COMPRESSION_LZ4, false}, {NULL, 0, false}};

static const struct config_enum_entry ddl_options[] = {{"tables", PAXOS_DDL_TABLES, false},
													   {"all", PAXOS_DDL_ALL, false},
													   {"database", PAXOS_DDL_DATABASE, false},
													   {NULL, 0, false}};

static const struct config_enum_entry read_options[] = {
	{"local", PAXOS_READ_LOCAL, false},
	{"session", PAXOS_READ_SESSION, false},
	{"bounded", PAXOS_READ_BOUNDED, false},
	{"linearizable", PAXOS_READ_LINEARIZABLE, false},
	{NULL, 0, false}};

static const struct config_enum_entry lease_options[] = {
	{"off", PX_LEASE_NONE, false},      {"on", PX_LEASE_IF_NEAR, false},
	{"always", PX_LEASE_ALWAYS, false}, {"false", PX_LEASE_NONE, true},
	{"true", PX_LEASE_IF_NEAR, true},   {"f", PX_LEASE_NONE, true},
	{"t", PX_LEASE_IF_NEAR, true},      {"no", PX_LEASE_NONE, true},
	{"yes", PX_LEASE_IF_NEAR, true},    {"n", PX_LEASE_NONE, true},
	{"y", PX_LEASE_IF_NEAR, true},      {"0", PX_LEASE_NONE, true},
	{"1", PX_LEASE_IF_NEAR, true},      {NULL, 0, false}};

static const struct config_enum_entry loss_options[] = {
	{"disconnect", PAXOS_LOSS_DISCONNECT, false},
	{"keep", PAXOS_LOSS_KEEP, false},
	{NULL, 0, false}};

static const struct config_enum_entry xmin_options[] = {
	{"version", PAXOS_XMIN_VERSION, false},
	{"transaction", PAXOS_XMIN_TRANSACTION, false},
	{NULL, 0, false}};

static const struct config_enum_entry advisory_options[] = {
	{"local", PAXOS_ADVISORY_LOCAL, false},
	{"cluster", PAXOS_ADVISORY_CLUSTER, false},
	{NULL, 0, false}};

static const struct config_enum_entry lock_scope_options[] = {
	{"local", PAXOS_LOCKS_LOCAL, false}, {"cluster", PAXOS_LOCKS_CLUSTER, false}, {NULL, 0, false}};

static const struct config_enum_entry sequence_options[] = {
	{"interleaved", PAXOS_SEQUENCES_INTERLEAVED, false},
	{"ordered", PAXOS_SEQUENCES_ORDERED, false},
	{NULL, 0, false}};

/* For the names of the parts of a place in PostgreSQL's index of shared memory, and their alignment. */
#define PLACE_INDEX_BYTES 16384

/* Never read: it is counted when somebody asks. */
static int databases_led = 0;
static int witness_room_used = 0;

extern PGDLLEXPORT void _PG_init(void);

static void
shmem_request(void)
{
	paxos_shmem_request();
	RequestAddinShmemSpace(paxos_deadlock_shmem_size());
	RequestAddinShmemSpace(paxos_watchdog_shmem_size());
	RequestAddinShmemSpace(paxos_hold_off_shmem_size());
	RequestAddinShmemSpace(paxos_closed_shmem_size());
	RequestAddinShmemSpace(paxos_group_shmem_size());
	paxos_places_shmem_request();
	paxos_listing_shmem_request();
	paxos_problems_shmem_request();
	RequestAddinShmemSpace(paxos_n_places * PLACE_INDEX_BYTES);
	for (paxos_cluster = 0; paxos_cluster < PaxosAllClusters(); paxos_cluster++)
	{
		RequestAddinShmemSpace(paxos_queue_shmem_size());
		RequestAddinShmemSpace(paxos_change_wait_shmem_size());
		RequestAddinShmemSpace(paxos_lock_wait_shmem_size());
		RequestAddinShmemSpace(paxos_waits_shmem_size());
		RequestAddinShmemSpace(paxos_doomed_shmem_size());
		RequestAddinShmemSpace(paxos_bypass_shmem_size());
		RequestAddinShmemSpace(paxos_hand_over_shmem_size());
		RequestAddinShmemSpace(paxos_rotation_shmem_size());
		RequestAddinShmemSpace(paxos_turn_shmem_size());
		RequestAddinShmemSpace(paxos_history_shmem_size());
		RequestAddinShmemSpace(paxos_pins_shmem_size());
		RequestAddinShmemSpace(paxos_jobs_shmem_size());
		RequestAddinShmemSpace(paxos_mailbox_shmem_size());
		RequestAddinShmemSpace(paxos_config_shmem_size());
		RequestAddinShmemSpace(paxos_decoding_shmem_size());
		RequestAddinShmemSpace(paxos_fitness_shmem_size());
		RequestAddinShmemSpace(paxos_drain_state_shmem_size());
		RequestAddinShmemSpace(paxos_drain_clients_shmem_size());
		RequestAddinShmemSpace(paxos_login_triggers_shmem_size());
		RequestAddinShmemSpace(paxos_damage_shmem_size());
		RequestAddinShmemSpace(paxos_running_shmem_size());
		RequestAddinShmemSpace(paxos_lock_manager_shmem_size());
		RequestAddinShmemSpace(paxos_kept_shmem_size());
		RequestAddinShmemSpace(paxos_wait_exchange_shmem_size());
		RequestAddinShmemSpace(paxos_counter_shmem_size());
		RequestAddinShmemSpace(paxos_journal_shmem_size());
		paxos_replicated_shmem_request();
	}
	paxos_cluster = 0;
}

/*
 * What differs from one cluster to the next: settings, and the parts of its shared memory, which are laid
 * out when the server starts and found later.
 */
static void
attach(void)
{
	paxos_witness = paxos_witness_here();
	paxos_shmem_startup();
	LWLockAcquire(AddinShmemInitLock, LW_EXCLUSIVE);
	paxos_queue_shmem_init();
	paxos_change_wait_shmem_init();
	paxos_lock_wait_shmem_init();
	paxos_waits_shmem_init();
	paxos_doomed_shmem_init();
	paxos_bypass_shmem_init();
	paxos_hand_over_shmem_init();
	paxos_rotation_shmem_init();
	paxos_turn_shmem_init();
	paxos_history_shmem_init();
	paxos_pins_shmem_init();
	paxos_jobs_shmem_init();
	paxos_mailbox_shmem_init();
	paxos_config_shmem_init();
	paxos_decoding_shmem_init();
	paxos_fitness_shmem_init();
	paxos_drain_state_shmem_init();
	paxos_drain_clients_shmem_init();
	paxos_login_triggers_shmem_init();
	paxos_damage_shmem_init();
	paxos_running_shmem_init();
	paxos_lock_manager_shmem_init();
	paxos_kept_shmem_init();
	paxos_deadlock_shmem_init();
	paxos_watchdog_shmem_init();
	paxos_hold_off_shmem_init();
	paxos_closed_shmem_init();
	paxos_group_shmem_init();
	paxos_wait_exchange_shmem_init();
	paxos_counter_shmem_init();
	paxos_journal_shmem_init();
	LWLockRelease(AddinShmemInitLock);
	paxos_replicated_shmem_startup();
}

static void
shmem_startup(void)
{
	LWLockAcquire(AddinShmemInitLock, LW_EXCLUSIVE);
	paxos_places_shmem_init();
	paxos_listing_shmem_init();
	paxos_problems_shmem_init();
	LWLockRelease(AddinShmemInitLock);
	for (paxos_cluster = 0; paxos_cluster < PaxosAllClusters(); paxos_cluster++)
		attach();
	paxos_cluster = 0;
	attach();
}

/*
 * Roles, databases, functions, dumps and configuration files can still have these.  PostgreSQL rejects an unknown name with
 * our prefix, so they stay defined, hidden and without effect.
 */
static void
define_removed_settings(void)
{
	static const char *const names[] = {"paxos.advisory_lock_upgrade", "paxos.notify_always",
										"paxos.refuse_superusers", "paxos.table_locks",
										"paxos.transparent_reads"};
	static char *values[lengthof(names)];

	for (int i = 0; i < lengthof(names); i++)
		DefineCustomStringVariable(names[i], "Has been removed, and has no effect.", NULL,
								   &values[i], "", PGC_USERSET, GUC_NO_SHOW_ALL | GUC_NOT_IN_SAMPLE,
								   NULL, NULL, NULL);
}

static void
define_settings(void)
{
	DefineCustomStringVariable(
		"paxos.database", "Database whose tables are replicated, or several separated by commas.",
		"The paxos workers connect to it; CREATE EXTENSION paxos_ext belongs there.  Each "
		"database belongs to a separate cluster.",
		&paxos_databases, "postgres", PGC_POSTMASTER, 0, NULL, NULL, paxos_show_database);
	paxos_clusters_read();
	DefineCustomIntVariable(
		"paxos.max_databases", "Maximum number of further databases of a replicated server.",
		"Each takes shared memory from the start, and four background workers once it exists.",
		&paxos_max_databases, 0, 0, PAXOS_MAX_PLACES, PGC_POSTMASTER, 0, NULL, NULL, NULL);
	paxos_places_count();
	DefineCustomIntVariable(
		"paxos.queue_memory", "Shared memory for commands and results of waiting sessions.",
		"A command that finds it full waits for room.", &paxos_queue_memory_kb, 64 * 1024, 8 * 1024,
		4 * 1024 * 1024, PGC_POSTMASTER, GUC_UNIT_KB, NULL, NULL, NULL);

	DefineCustomIntVariable(
		"paxos.heartbeat_interval", "Time between heartbeats of an idle leader.",
		"Should be a small fraction of paxos.election_timeout.", &paxos_heartbeat_interval_ms, 100,
		10, 10 * 1000, PGC_SIGHUP, GUC_UNIT_MS, NULL, NULL, NULL);
	DefineCustomIntVariable(
		"paxos.election_timeout",
		"Time without contact to a leader after which a node starts an election.",
		"Each wait is drawn at random between one and two times this. "
		"Give every node the same value.",
		&paxos_election_timeout_ms, 1000, 100, 60 * 1000, PGC_SIGHUP, GUC_UNIT_MS, NULL, NULL,
		NULL);
	DefineCustomIntVariable(
		"paxos.lag_timeout", "Time for which a node may lag or stall before it loses its locks.",
		"The leader's value counts. With 0, only an unreachable node loses them.",
		&paxos_lag_timeout_ms, 1000, 0, 3600 * 1000, PGC_SIGHUP, GUC_UNIT_MS, NULL, NULL, NULL);
	DefineCustomIntVariable(
		"paxos.pipeline_depth", "Maximum number of log entries that a leader has in flight.",
		"At this limit, commands are collected for the next entry.", &paxos_pipeline_depth, 8, 1,
		PX_MAX_WINDOW, PGC_SIGHUP, 0, NULL, NULL, NULL);
	DefineCustomRealVariable(
		"paxos.gather_time",
		"Clients that send their next write within this time share log entries.",
		"Writes wait for such clients, and wait longer when processors are busy.  0 turns this "
		"off.",
		&paxos_gather_time_ms, 0.5, 0, 10, PGC_SIGHUP, GUC_UNIT_MS, NULL, NULL, NULL);
	DefineCustomBoolVariable(
		"paxos.journal",
		"Log entries are flushed to a small file, and move to the log table later.",
		"Otherwise each entry is a transaction on that table.  Either way it is durable before "
		"it is acknowledged.",
		&paxos_journal_on, true, PGC_SIGHUP, 0, NULL, NULL, NULL);
	DefineCustomBoolVariable("paxos.direct_calls",
							 "Answers frequent calls of other nodes without the executor.", NULL,
							 &paxos_direct_calls, true, PGC_SIGHUP, 0, NULL, NULL, NULL);
	DefineCustomBoolVariable(
		"paxos.apply_ahead", "Applies a log entry while it is being flushed.",
		"The changes are committed only when a majority has accepted the entry.",
		&paxos_apply_ahead, true, PGC_SIGHUP, 0, NULL, NULL, NULL);
	DefineCustomBoolVariable(
		"paxos.early_learning", "Lets distant nodes count the votes for their writes themselves.",
		"This saves a round trip.  Only the setting of the leader has an effect.",
		&paxos_early_learning, true, PGC_SIGHUP, 0, NULL, NULL, NULL);
	DefineCustomIntVariable("paxos.batch_size", "Maximum size of the commands in one log entry.",
							"A larger command is sent in an entry of its own.",
							&paxos_batch_size_kb, 256, 1, PX_MAX_BATCH_BYTES / 1024, PGC_SIGHUP,
							GUC_UNIT_KB, NULL, NULL, NULL);
	DefineCustomIntVariable("paxos.connect_timeout", "Maximum time to connect to another node.",
							NULL, &paxos_connect_timeout_ms, 2000, 100, 60 * 1000, PGC_SIGHUP,
							GUC_UNIT_MS, NULL, NULL, NULL);
	DefineCustomIntVariable(
		"paxos.max_unsent",
		"Amount of unsent data for one member at which its connection is closed.",
		"The member reconnects and catches up from the log.", &paxos_max_unsent_kb, 16 * 1024,
		2 * 1024, 1024 * 1024, PGC_SIGHUP, GUC_UNIT_KB, NULL, NULL, NULL);
	DefineCustomIntVariable("paxos.request_retention",
							"How long the result of a command with a request id is remembered.",
							"Measured in log time; the value of the node where the command "
							"was issued is used on all nodes.",
							&paxos_request_retention_s, 24 * 60 * 60, 60, 30 * 24 * 60 * 60,
							PGC_SIGHUP, GUC_UNIT_S, NULL, NULL, NULL);
	DefineCustomIntVariable(
		"paxos.log_retention_slots",
		"Maximum number of log entries kept after all reachable members have applied them.",
		"A member that has missed more loads a snapshot instead.", &paxos_log_retention_slots,
		1000 * 1000, 0, INT_MAX, PGC_SIGHUP, 0, NULL, NULL, NULL);
	DefineCustomIntVariable(
		"paxos.log_retention_size",
		"Maximum size of the log kept after all reachable members have applied it.",
		"A member that has missed more loads a snapshot instead.", &paxos_log_retention_kb,
		512 * 1024, 0, INT_MAX, PGC_SIGHUP, GUC_UNIT_KB, NULL, NULL, NULL);
	DefineCustomIntVariable(
		"paxos.log_hold_size", "Maximum size of the log kept for a reachable member that lags.",
		"Beyond that, the member loads a snapshot instead.  A witness keeps as much for an absent data node, and then writes fail.  0 means no limit.",
		&paxos_log_hold_mb, 16 * 1024, 0, INT_MAX, PGC_SIGHUP, GUC_UNIT_MB, NULL, NULL, NULL);
	DefineCustomIntVariable(
		"paxos.change_hold_size",
		"Maximum size of the changes kept for subscriptions that have not read them.",
		"Beyond that, the slowest subscription must resynchronize.  0 means no limit.  A value "
		"set for a role limits what its subscriptions hold of each table.",
		&paxos_change_hold_mb, 4 * 1024, 0, INT_MAX, PGC_SUSET, GUC_UNIT_MB, NULL, NULL, NULL);
	DefineCustomEnumVariable(
		"paxos.xmin", "What xmin of a consensus table returns.",
		"\"version\": a digest of the row, equal on all nodes; \"transaction\": this node's "
		"transaction ID.",
		&paxos_xmin, PAXOS_XMIN_VERSION, xmin_options, PGC_USERSET, 0, NULL, paxos_xmin_assign,
		NULL);
	DefineCustomStringVariable(
		"paxos.digest_secret",
		"An addition to the key of the digests that users see, such as xmin.",
		"It must be the same on all nodes.", &paxos_digest_secret, "", PGC_SIGHUP,
		GUC_SUPERUSER_ONLY, NULL, NULL, NULL);
	DefineCustomEnumVariable(
		"paxos.trace", "What the workers write to the server's log.",
		"\"roles\" adds the reason of every change of role and every ignored message, "
		"\"messages\" a line for each message.",
		&paxos_trace_level, PAXOS_TRACE_OFF, trace_options, PGC_SIGHUP, 0, NULL, NULL, NULL);
	DefineCustomBoolVariable(
		"paxos.allow_fsync_off",
		"Lets a node vote although a setting such as fsync = off lets it lose data.",
		"For tests only: an acceptor that forgets what it promised breaks consensus.",
		&paxos_allow_unsafe_fsync, false, PGC_SIGHUP, GUC_NOT_IN_SAMPLE, NULL, NULL, NULL);
	DefineCustomIntVariable(
		"paxos.statement_timeout",
		"How long a session waits for the outcome of a command or for a read index.",
		"0 waits indefinitely.", &paxos_statement_timeout_ms, 5000, 0, INT_MAX, PGC_USERSET,
		GUC_UNIT_MS, NULL, NULL, NULL);

	DefineCustomEnumVariable(
		"paxos.local_writes",
		"Whether one transaction may change both consensus tables and permanent local tables.",
		"With \"allow\", the changes to local tables are lost if this node crashes after the "
		"transaction is chosen and before it commits locally.",
		&paxos_local_writes, PAXOS_LOCAL_REFUSE, local_writes_options, PGC_USERSET, 0, NULL, NULL,
		NULL);
	DefineCustomEnumVariable(
		"paxos.compression",
		"Compression method for large commands, on the network and in the log.", NULL,
		&paxos_compression, PAXOS_COMPRESSION_LZ4, compression_options, PGC_USERSET, 0, NULL, NULL,
		NULL);
	DefineCustomEnumVariable(
		"paxos.read_consistency", "Consistency level of reads from consensus tables.",
		"\"local\": what this node has applied; \"session\": at least what paxos.session_token says; "
		"\"bounded\": what was acknowledged anywhere paxos.max_staleness ago; \"linearizable\": what was "
		"acknowledged anywhere.",
		&paxos_read_consistency, PAXOS_READ_LINEARIZABLE, read_options, PGC_USERSET, 0,
		paxos_check_read_consistency, paxos_assign_read_consistency, NULL);
	DefineCustomIntVariable("paxos.max_staleness",
							"Maximum staleness of reads with paxos.read_consistency = bounded.",
							"Measured when the statement begins.", &paxos_max_staleness_ms, 1000, 0,
							INT_MAX, PGC_USERSET, GUC_UNIT_MS, NULL, NULL, NULL);
	DefineCustomStringVariable(
		"paxos.session_token",
		"Oldest state that reads may show, unless paxos.read_consistency is local.",
		"A result of paxos_session_token(), from any node.", &paxos_session_token, "", PGC_USERSET,
		0, paxos_check_session_token, paxos_assign_session_token, NULL);
	DefineCustomStringVariable("paxos.fence",
							   "Fencing token from paxos_lock(): transactions commit only while it "
							   "holds the lock.",
							   "The value at COMMIT applies.", &paxos_fence, "", PGC_USERSET, 0,
							   paxos_check_fence, paxos_assign_fence, NULL);
	DefineCustomEnumVariable(
		"paxos.lease_reads",
		"Whether this node asks for read leases, under which linearizable reads need no message.",
		"Safe only if no clock runs a fifth faster than another.  With \"always\", commits wait for "
		"this node even if it is distant.",
		&paxos_lease_reads, PX_LEASE_IF_NEAR, lease_options, PGC_SIGHUP, 0, NULL, NULL, NULL);
	DefineCustomIntVariable(
		"paxos.yield_timeout",
		"Time after which a session that blocks replication is terminated instead of canceled.",
		"A session that is idle in a transaction does not react to a cancel request.",
		&paxos_yield_timeout_ms, 200, 10, 60 * 1000, PGC_SIGHUP, GUC_UNIT_MS, NULL, NULL, NULL);
	DefineCustomIntVariable(
		"paxos.watchdog_timeout",
		"Time after which a worker that waits for a lock or stays in one command raises an alarm.",
		"0 turns the alarm off.", &paxos_watchdog_timeout_ms, 30 * 1000, 0, INT_MAX, PGC_SIGHUP,
		GUC_UNIT_MS, NULL, NULL, NULL);
	DefineCustomIntVariable(
		"paxos.parallel_apply_threshold",
		"Size from which transactions, and DDL that scans a table, get parallel apply workers.",
		"-1 leaves all work to the apply worker, and other writes wait for it.",
		&paxos_parallel_apply_threshold_kb, 4096, -1, INT_MAX, PGC_SUSET, GUC_UNIT_KB, NULL, NULL,
		NULL);

	DefineCustomEnumVariable(
		"paxos.ddl", "Which DDL statements are replicated.",
		"\"tables\": DDL on consensus tables and replicated objects; \"all\": also the creation "
		"of schemas, types, domains, functions, procedures and sequences; \"database\": also "
		"every table, unless the statement names its access method.",
		&paxos_ddl_scope, PAXOS_DDL_TABLES, ddl_options, PGC_USERSET, 0, NULL, NULL, NULL);

	DefineCustomEnumVariable(
		"paxos.row_locks",
		"Where row and table locks on consensus tables make other transactions wait.",
		"\"cluster\": on all nodes; \"local\": on this node, and conflicts between nodes fail.",
		&paxos_row_locks, PAXOS_LOCKS_CLUSTER, lock_scope_options, PGC_USERSET, 0, NULL, NULL,
		NULL);
	DefineCustomEnumVariable(
		"paxos.sequences", "How nodes share the numbers of a replicated sequence.",
		"\"ordered\": all draw from one counter; \"interleaved\": each counts in steps of 32.",
		&paxos_sequences, PAXOS_SEQUENCES_ORDERED, sequence_options, PGC_USERSET, 0, NULL, NULL,
		NULL);

	DefineCustomBoolVariable("paxos.report_read_only",
							 "Tells clients that a node which cannot write is read-only.",
							 "A client that has a list of hosts then passes over the node.",
							 &paxos_report_read_only, true, PGC_USERSET, 0, NULL, NULL, NULL);
	DefineCustomBoolVariable(
		PAXOS_CLOSED_SETTING, "Whether this server refuses the clients of the database.",
		"It is set for a replicated database unless this server is a member that has the data.",
		&paxos_closed_setting, false, PGC_SUSET, 0, NULL, NULL, paxos_show_closed);

	DefineCustomIntVariable("paxos.max_sessions",
							"Maximum number of leases (sessions) on this node.",
							"Further ones are rejected.", &paxos_max_sessions, 10000, 10,
							1000 * 1000, PGC_POSTMASTER, 0, NULL, NULL, NULL);
	DefineCustomIntVariable(
		"paxos.max_sessions_per_role", "How many of paxos.max_sessions one role can use.",
		"-1 means nine tenths of what other roles leave free.  Superusers are exempt.",
		&paxos_max_sessions_per_role, -1, -1, 1000 * 1000, PGC_SUSET, 0, NULL, NULL, NULL);
	DefineCustomIntVariable("paxos.session_ttl", "Default time to live of a lease (session).",
							"A lease expires this long after it was last renewed.",
							&paxos_session_ttl_ms, 15 * 1000, 2 * 1000, 24 * 60 * 60 * 1000,
							PGC_USERSET, GUC_UNIT_MS, NULL, NULL, NULL);
	DefineCustomEnumVariable(
		"paxos.session_loss", "What happens to a connection whose lease cannot be renewed in time.",
		"\"disconnect\": it is terminated before another node can end the lease; \"keep\": it "
		"stays open.",
		&paxos_session_loss, PAXOS_LOSS_DISCONNECT, loss_options, PGC_USERSET, 0, NULL, NULL, NULL);
	DefineCustomEnumVariable(
		"paxos.advisory_locks", "Scope of pg_advisory_lock() and related functions.",
		"\"cluster\": sessions on all nodes; \"local\": those on this node.", &paxos_advisory_locks,
		PAXOS_ADVISORY_CLUSTER, advisory_options, PGC_USERSET, 0, NULL, NULL, NULL);
	DefineCustomStringVariable(
		"paxos.connection_lock",
		"A connection takes the advisory lock of this name before its first statement.",
		"It holds the lock until it ends.  This is for migration tools that take no lock "
		"themselves.",
		&paxos_connection_lock, "", PGC_USERSET, 0, paxos_check_connection_lock, NULL, NULL);

	DefineCustomStringVariable(
		"paxos.leader_priority",
		"This member takes over leadership from a member with a lower priority.",
		"Set it on the members that are near the writers.  With 0, it leads only when it is "
		"elected.  It may have a value for each database: \"shop=10, stock=5\".",
		&paxos_leader_priorities, "0", PGC_SIGHUP, 0, paxos_check_leader_priority, NULL,
		paxos_show_leader_priority);
	DefineCustomStringVariable(
		"paxos.witness", "This member votes and keeps the log, but no tables.",
		"It leads only while no other can.  When it is turned off the tables are copied from another "
		"member.  It may have a value for each database: \"shop=on\".",
		&paxos_witnesses, "off", PGC_POSTMASTER, 0, paxos_check_witness, NULL, paxos_show_witness);
	DefineCustomBoolVariable("paxos.notify", "Whether notifications are delivered on all nodes.",
							 "The value at NOTIFY or pg_notify() applies.", &paxos_notify, true,
							 PGC_USERSET, 0, NULL, NULL, NULL);

	DefineCustomIntVariable(
		"paxos.databases_led",
		"How many databases of this server have the leader of their cluster here.",
		"Other nodes ask for it before they take leadership over.", &databases_led, 0, 0,
		PAXOS_MAX_CLUSTERS, PGC_INTERNAL,
		GUC_NO_SHOW_ALL | GUC_NOT_IN_SAMPLE | GUC_DISALLOW_IN_FILE, NULL, NULL,
		paxos_show_databases_led);
	DefineCustomIntVariable(
		"paxos.witness_room_used",
		"Percentage of this witness's room that is taken by log entries which a data node lacks.",
		"Other nodes ask for it, and reject writes at 100.", &witness_room_used, 0, 0, 100,
		PGC_INTERNAL, GUC_NO_SHOW_ALL | GUC_NOT_IN_SAMPLE | GUC_DISALLOW_IN_FILE, NULL, NULL,
		paxos_show_witness_room_used);

	define_removed_settings();
	MarkGUCPrefixReserved("paxos");
}

/* Its name says for which database it works if there are several; its type never does. */
static void
register_worker(int cluster, int which)
{
	BackgroundWorker worker;

	paxos_worker_describe(&worker, cluster, which,
						  paxos_n_clusters > 1 ? paxos_cluster_database(cluster) : NULL);
	RegisterBackgroundWorker(&worker);
}

void
_PG_init(void)
{
	if (!process_shared_preload_libraries_in_progress)
	{
		paxos_chains_install_not_preloaded();
		return;
	}

	define_settings();

	paxos_chains_install(shmem_request, shmem_startup);
	paxos_transaction_install();

	paxos_row_change_hook = paxos_capture_row_change;
	paxos_trust_hook = paxos_trust_further_databases;
	paxos_index_entry_install_hooks();
	paxos_sequence_install();
	paxos_advisory_install();
	paxos_cancel_install();
	paxos_idle_install();
	paxos_snapshot_log_install();
	paxos_deadlock_install();
	paxos_stalled_client_install();

	paxos_session_preload_install();
	paxos_dispatch_install();
	paxos_keyed_install();
	paxos_replaced_install();
	paxos_own_reads_install();
	paxos_explicit_operators_install();
	paxos_client_message_install();

	paxos_clusters_begin(attach);

	for (int i = 0; i < paxos_n_clusters * PAXOS_WORKERS; i++)
		register_worker(i / PAXOS_WORKERS, i % PAXOS_WORKERS);
	if (paxos_n_places > 0)
		register_worker(PAXOS_ROOT, PAXOS_LAUNCHER);
}
