/*
 * database_defaults.c
 *	  In a replicated database, paxos.ddl defaults to "database".
 *
 * It is set with PGC_S_DYNAMIC_DEFAULT, the source just above the built-in value.  So SHOW
 * and RESET work as usual, a rollback does not undo it, and a value from the configuration file, or
 * for a database, role or session, takes precedence.
 *
 * A session brings the default up to date at login, and then once in each transaction.  PostgreSQL
 * has no hook at the start of a transaction, so that is done by whichever hook its first statement
 * reaches first.  The default never changes later in a transaction.
 *
 * State: of this process.
 */
#include "postgres.h"

#include "access/xact.h"
#include "utils/guc.h"
#include "utils/timestamp.h"

#include "base/require.h"
#include "hooks/database_defaults.h"
#include "hooks/login_triggers.h"
#include "hooks/user_session.h"
#include "replicated/database.h"

static bool in_force = false;
static TimestampTz reload_time = 0; /* PgReloadTime when it was set */
static bool checked = false;        /* in this transaction */
static bool logged_in = false;

static pg_noinline void
update_default(void)
{
	bool wanted;

	if (!IsTransactionState() || IsInParallelMode())
		return;
	checked = true;
	paxos_user_session_update();
	wanted = paxos_is_user_session && paxos_database_replicated();

	/* A reload restores the built-in value of a setting that has been removed from the file. */
	if (wanted == in_force && (!wanted || reload_time == PgReloadTime))
		return;
	SetConfigOption("paxos.ddl", wanted ? "database" : "tables", PGC_USERSET,
					PGC_S_DYNAMIC_DEFAULT);
	in_force = wanted;
	reload_time = PgReloadTime;
}

void
paxos_database_defaults_update(void)
{
	if (!checked)
		update_default();
}

/* The first transaction of a process is that of its login, which ends with all settings in place. */
void
paxos_database_defaults_before_commit(void)
{
	if (logged_in)
		return;
	logged_in = true;
	paxos_database_defaults_update();
	paxos_login_triggers_decide();
}

void
paxos_database_defaults_forget(void)
{
	checked = false;
}
