/*
 * upgrade.c
 *	  What the learner does about the data of earlier versions.
 *
 * With a script before 1.4 the node is not loaded (acceptor/node.c): its log and its journal stay untouched, and whatever needs the
 * cluster gets one error (base/require.c).  At a start the learner updates such a script, and tries again until it succeeds.
 * The script of 1.4 stays, which keeps a downgrade possible, until the log needs a table that it lacks.
 *
 * Versions 1.2 and 1.3 can also have left nodes different, and only the administrator knows which node is right.  Each node
 * looks at its own catalogs for what may be affected, and an alarm asks for the step (docs/releases.md).
 *
 * No state.
 */
#include "postgres.h"

#include "access/xact.h"
#include "executor/spi.h"
#include "fmgr.h"
#include "utils/guc.h"
#include "utils/snapmgr.h"

#include "base/alarm.h"
#include "base/require.h"
#include "base/settings.h"
#include "base/stand_aside.h"
#include "base/trial.h"
#include "base/version.h"
#include "ddl/apply/not_null.h"
#include "ddl/deparse/query.h"
#include "learner/upgrade.h"
#include "replicated/database.h"
#include "tables/table.h"

/* ---- the script ---- */

/* Released scripts create functions with these symbols, and that of 1.5 drops them. */
#define DROPPED_FUNCTION(symbol)   \
	PG_FUNCTION_INFO_V1(symbol);   \
	Datum symbol(PG_FUNCTION_ARGS) \
	{                              \
		PG_RETURN_NULL();          \
	}                              \
	extern int no_such_variable

DROPPED_FUNCTION(paxos_refresh_sequence);
DROPPED_FUNCTION(paxos_sql_compare_extension_tables);
DROPPED_FUNCTION(paxos_sql_compare_not_null);

/* A member of 1.4 would take a null for success. */
PG_FUNCTION_INFO_V1(paxos_sql_create_extension);
Datum
paxos_sql_create_extension(PG_FUNCTION_ARGS)
{
	ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					errmsg("an extension must be created on each node")));
}

/* Event triggers do not fire, because they could write to consensus tables. */
static void
run_scripts(void)
{
	SPI_connect();
	if (SPI_execute("SET LOCAL session_replication_role = replica; ALTER EXTENSION " PAXOS_EXTENSION
					" UPDATE",
					false, 0) != SPI_OK_UTILITY)
		elog(ERROR, "could not update extension \"%s\"", PAXOS_EXTENSION);
	SPI_finish();
}

/* An older version that is created while the server runs has been asked for. */
static bool
is_due_at_start(void)
{
	return paxos_membership_here() == PAXOS_NO_DATABASE && paxos_script_is_outdated();
}

/* Once the new protocol is in use, there is no way back anyway. */
static bool
is_due_when_stuck(void)
{
	return !OidIsValid(paxos_internal_relid(PAXOS_UNCHECKED_NOT_NULL)) &&
		   paxos_version_in_use() >= PAXOS_VERSION_1_5;
}

void
paxos_upgrade_script(bool is_stuck)
{
	bool is_due;

	StartTransactionCommand();
	PushActiveSnapshot(GetTransactionSnapshot());
	is_due = is_stuck ? is_due_when_stuck() : is_due_at_start();

	/* A session can hold a lock on a table of the extension while it waits for the log. */
	if (is_due && is_stuck)
		(void) set_config_option("lock_timeout", "1s", PGC_SUSET, PGC_S_OVERRIDE, GUC_ACTION_LOCAL,
								 true, 0, false);
	if (is_due)
		PAXOS_WITH_FLAG(paxos_refuses_user_code, false, run_scripts());
	PopActiveSnapshot();
	CommitTransactionCommand();
	if (is_due)
		ereport(LOG, (errmsg("paxos: updated extension \"%s\"", PAXOS_EXTENSION)));
}

/* ---- steps for the administrator ---- */

static const char *const extension_tables_query =
	"SELECT c.oid::regclass::text FROM pg_class c JOIN pg_depend d ON (classid, objid) = (c.tableoid, c.oid)"
	" JOIN pg_extension e ON e.oid = refobjid WHERE deptype = 'e' AND relkind = 'r'"
	" AND relpersistence = 'p' AND extname <> '" PAXOS_EXTENSION "' ORDER BY 1";

/* What has been dropped, or replaced by a snapshot, keeps its row. */
static const char *const not_null_query =
	"SELECT (pg_identify_object(classid, objid, 0)).identity FROM paxos." PAXOS_UNCHECKED_NOT_NULL
	" WHERE objid IN (SELECT conrelid FROM pg_constraint WHERE contype = 'n'"
	" UNION ALL SELECT contypid FROM pg_constraint WHERE contype = 'n') ORDER BY 1";

/* The alarm stands if the step can be due, and the query finds something. */
static bool
look(PaxosAlarmKind kind, bool can_be_due, const char *query, const char *what)
{
	List *names = NIL;

	if (can_be_due && !paxos_witness)
	{
		PaxosPowers before = paxos_take_powers();

		names = paxos_ddl_texts(query, 0, NULL, NULL, NULL);
		paxos_give_back(before);
	}
	if (names == NIL)
		(void) paxos_alarm_clear(kind, 0);
	else
		paxos_alarm_raise(kind, 0, psprintf("%s, such as %s", what, (char *) linitial(names)));
	return names != NIL;
}

bool
paxos_upgrade_steps_look(void)
{
	bool is_updated = OidIsValid(paxos_internal_relid(PAXOS_UNCHECKED_NOT_NULL));
	bool is_of_1_2 = paxos_database_lacks_kinds();
	bool has_constraints =
		look(PAXOS_ALARM_NOT_NULL, is_updated, not_null_query,
			 "version 1.3 has let each node name the not-null constraints of tables and domains");

	(void) look(PAXOS_ALARM_EXTENSION_TABLES, is_of_1_2, extension_tables_query,
				"version 1.2 has left tables of extensions local");
	return !is_updated || has_constraints || is_of_1_2;
}
