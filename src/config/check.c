/*
 * check.c
 *	  Which values this server may adopt.
 *
 * paxosctl asks every member that it reaches before it changes any.  Each node checks again when it adopts a value,
 * because one that was down, or joins, can have another PostgreSQL, other libraries, and less memory.  Nobody is watching
 * it then, so a value must neither keep it from starting nor keep the other nodes out.
 *
 * No state.
 */
#include "postgres.h"

#include <unistd.h>

#include "catalog/pg_type.h"
#include "common/string.h"
#include "storage/fd.h"
#include "utils/builtins.h"
#include "utils/formatting.h"
#include "utils/guc.h"
#include "utils/varlena.h"

#include "base/clusters.h"
#include "base/error.h"
#include "base/node_connections.h"
#include "config/check.h"
#include "config/trial.h"
#include "ddl/deparse/query.h"

/* The launcher of logical replication, and one of the workers that a node starts when it needs them. */
#define FURTHER_WORKERS 2

#define BYTES_PER_MB (INT64CONST(1024) * 1024)

/* clang-format off */
/* They name a server's files, addresses, libraries or role in the cluster.  A final "*" stands for any ending. */
static const char *const of_one_server[] = {
	"archive_cleanup_command", "archive_command", "archive_library", "archive_mode", "bonjour*", "cluster_name",
	"config_file", "data_directory", "default_transaction_read_only", "dynamic_library_path", "dynamic_shared_memory_type",
	"extension_control_path", "external_pid_file", "hba_file", "huge_page*", "ident_file", "io_method", "jit_provider",
	"krb_server_keyfile", "listen_addresses", "local_preload_libraries", "log_directory", "oauth_validator_libraries",
	"paxos.closed", "paxos.connection_lock", "paxos.database", "paxos.leader_priority", "paxos.session_token",
	"paxos.witness", "port", "primary_*", "promote_trigger_file", "recovery_end_command", "recovery_target*",
	"restore_command", "session_preload_libraries", "shared_memory_type", "shared_preload_libraries", "ssl*",
	"synchronized_standby_slots", "synchronous_standby_names", "unix_socket_*", "wal_sync_method", NULL};

/* Another value than the default quarantines a node.  The others of that kind are options for developers. */
static const char *const of_durability[] = {"data_sync_retry", "fsync", "full_page_writes", NULL};

static const char *const of_connections[] = {"max_connections", "reserved_connections", "superuser_reserved_connections", NULL};

/* PostgreSQL finds out only during recovery that it cannot restore these, which the trial does not reach. */
static const struct
{
	const char *name;
	const char *too_low; /* a condition on the new value */
	const char *what;
} stored_state[] = {
	{"max_active_replication_origins", "'%s' < (SELECT count(*) FROM pg_replication_origin_status)", "replication origins"},
	{"max_prepared_transactions", "'%s' < (SELECT count(*) FROM pg_prepared_xacts)", "prepared transactions"},
	{"max_replication_slots", "'%s' < greatest((SELECT count(*) FROM pg_replication_slots), (SELECT count(*) FROM pg_replication_origin_status))", "replication slots or origins"},
	{"wal_level", "EXISTS (SELECT FROM pg_replication_slots WHERE '%s' IN ('minimal', CASE slot_type WHEN 'logical' THEN 'replica' END))", "replication slots"}};
/* clang-format on */

static bool
is_among(const char *name, const char *const *patterns)
{
	for (; *patterns != NULL; patterns++)
	{
		size_t length = strcspn(*patterns, "*");

		if (strncmp(name, *patterns, length) == 0 &&
			((*patterns)[length] == '*' || name[length] == '\0'))
			return true;
	}
	return false;
}

static void
check_is_shareable(const char *name, const char *value, int flags)
{
	if ((flags & (GUC_DISALLOW_IN_FILE | GUC_DISALLOW_IN_AUTO_FILE)) != 0)
		ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						errmsg("parameter \"%s\" cannot be changed", name)));
	if (is_among(name, of_one_server) || (flags & GUC_NOT_IN_SAMPLE) != 0)
		ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						errmsg("parameter \"%s\" belongs to one server", name),
						errhint("Use ALTER SYSTEM on each server that needs it.")));
	if (value != NULL && is_among(name, of_durability))
		ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						errmsg("parameter \"%s\" must keep its default", name),
						errdetail("A node that can lose data does not vote.")));
}

/* Does the setting's row in pg_settings meet the condition? */
static bool
setting_is(const char *name, const char *condition)
{
	Oid type = TEXTOID;
	Datum argument = CStringGetTextDatum(name);

	return paxos_ddl_texts(
			   psprintf("SELECT name FROM pg_settings WHERE name = $1 AND (%s)", condition), 1,
			   &type, &argument, NULL) != NIL;
}

/* pg_settings does not tell if this session has its own value, as those of paxosctl and of workers have for many settings. */
static bool
is_on_command_line(const char *name)
{
	FILE *file = AllocateFile("postmaster.opts", "r");
	char *line = file != NULL ? pg_get_line(file, NULL) : NULL;
	char *lower = asc_tolower(name, strlen(name));

	if (file != NULL)
		FreeFile(file);

	/* Each argument is in double quotes.  A name can have hyphens for its underscores. */
	for (char *c = line; c != NULL && *c != '\0'; c++)
		*c = *c == '-' ? '_' : (char) pg_ascii_tolower((unsigned char) *c);
	return setting_is(name, "source = 'command line'") ||
		   (line != NULL && (strstr(line, psprintf("\"_c\" \"%s=", lower)) != NULL ||
							 strstr(line, psprintf("\"_c%s=", lower)) != NULL ||
							 strstr(line, psprintf("\"__%s=", lower)) != NULL));
}

static void
check_value(const char *name, const char *value)
{
	if (strchr(value, '\n') != NULL)
		ereport(ERROR, (errcode(ERRCODE_INVALID_PARAMETER_VALUE),
						errmsg("the value of parameter \"%s\" must not contain a newline", name)));
	(void) set_config_option(name, value, PGC_POSTMASTER, PGC_S_FILE, GUC_ACTION_SET, false, ERROR,
							 false);
	if (is_on_command_line(name))
		ereport(
			ERROR,
			(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			 errmsg("parameter \"%s\" is set on the server's command line", name),
			 errhint("Change or remove it there.  For a container, that is in its arguments, or "
					 "in the chart's \"settings\".")));
}

static int64
number_after_restart(const char *name, const char *value, const char *asked)
{
	return pg_strtoint64(paxos_setting_try(name, value, asked));
}

static void
require_at_least(const char *name, int64 value, int64 least)
{
	if (value < least)
		ereport(ERROR, (errcode(ERRCODE_INVALID_PARAMETER_VALUE),
						errmsg("%s = " INT64_FORMAT " is too low for this server", name, value),
						errdetail("It needs at least " INT64_FORMAT ".", least)));
}

/* docs/operations.md has the formula. */
static void
check_connections(const char *name, const char *value)
{
	bool known = true;
	int64 nodes = paxos_all_node_connections(&known);
	int64 reserved = number_after_restart(name, value, "superuser_reserved_connections");

	if (GetConfigOption("reserved_connections", true, false) != NULL)
		reserved += number_after_restart(name, value, "reserved_connections");
	require_at_least("max_connections", number_after_restart(name, value, "max_connections"),
					 Max(1 + 2 * nodes + 2 * reserved, 4 * nodes));
}

static void
check_restart(const char *name, const char *value)
{
	int64 needed_mb = number_after_restart(name, value, "shared_memory_size");
	int64 memory_mb = (int64) sysconf(_SC_PHYS_PAGES) * sysconf(_SC_PAGESIZE) / BYTES_PER_MB;

	if (memory_mb > 0 && needed_mb > memory_mb)
		ereport(ERROR, (errcode(ERRCODE_INVALID_PARAMETER_VALUE),
						errmsg("the server would need more memory than its machine has"),
						errdetail("It would need " INT64_FORMAT " MB of shared memory, and the "
								  "machine has " INT64_FORMAT " MB.",
								  needed_mb, memory_mb)));
	if (is_among(name, of_connections))
		check_connections(name, value);
	if (strcmp(name, "max_worker_processes") == 0)
		require_at_least(name, number_after_restart(name, value, name),
						 PAXOS_WORKERS * paxos_n_clusters + FURTHER_WORKERS);
	for (int i = 0; i < lengthof(stored_state); i++)
	{
		if (strcmp(name, stored_state[i].name) == 0 &&
			setting_is(name,
					   psprintf(stored_state[i].too_low, paxos_setting_try(name, value, name))))
			ereport(ERROR,
					(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
					 errmsg("the server would not start with this configuration"),
					 errdetail("%s would be too low for its %s.", name, stored_state[i].what)));
	}
}

/* ALTER SYSTEM would quote a list such as search_path as one name. */
static List *
arguments_for(const char *name, const char *value, int flags)
{
	List *items = NIL;
	List *arguments = NIL;
	ListCell *lc;

	if ((flags & GUC_LIST_QUOTE) != 0 && !SplitIdentifierString(pstrdup(value), ',', &items))
		ereport(ERROR, (errcode(ERRCODE_INVALID_PARAMETER_VALUE),
						errmsg("the value of parameter \"%s\" is not a list of names", name)));
	foreach (lc, items != NIL ? items : list_make1(pstrdup(value)))
	{
		A_Const *constant = makeNode(A_Const);

		constant->val.sval = *makeString(lfirst(lc));
		arguments = lappend(arguments, constant);
	}
	return arguments;
}

AlterSystemStmt *
paxos_setting_check(const char *name, const char *value)
{
	const char *allowed = GetConfigOption("allow_alter_system", true, false);
	AlterSystemStmt *statement = makeNode(AlterSystemStmt);
	int flags = GetConfigOptionFlags(name, true);
	bool is_known =
		GetConfigOptionByName(name, NULL, true) != NULL && (flags & GUC_CUSTOM_PLACEHOLDER) == 0;

	if (!is_known && value == NULL)
		return NULL;
	if (!is_known)
		ereport(ERROR, (errcode(ERRCODE_UNDEFINED_OBJECT),
						errmsg("unrecognized configuration parameter \"%s\"", name),
						strchr(name, '.') != NULL
							? errhint("Its library must be in shared_preload_libraries.  For a "
									  "parameter of an application, use ALTER DATABASE.")
							: 0));
	(void) GetConfigOptionByName(name, &name, false); /* as PostgreSQL spells it */
	check_is_shareable(name, value, flags);
	if (allowed != NULL && strcmp(allowed, "off") == 0)
		ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						errmsg("allow_alter_system is off on this server")));
	if (value != NULL)
		check_value(name, value);
	if (setting_is(name, "context = 'postmaster'"))
		check_restart(name, value);

	statement->setstmt = makeNode(VariableSetStmt);
	statement->setstmt->kind = value != NULL ? VAR_SET_VALUE : VAR_RESET;
	statement->setstmt->name = pstrdup(name);
	statement->setstmt->args = value != NULL ? arguments_for(name, value, flags) : NIL;
	return statement;
}
