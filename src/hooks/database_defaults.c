/*
 * database_defaults.c
 *	  The defaults of settings in a replicated database.
 *
 * paxos_replicate_database() changes nothing but the defaults that this file sets; each feature reads its own
 * setting.  They are set with PGC_S_DYNAMIC_DEFAULT, the source just above the built-in value.  So SHOW
 * and RESET work as usual, a rollback does not undo them, and a value from the configuration file, or
 * for a database, role or session, takes precedence.
 *
 * A session brings its defaults up to date at login, and then once in each transaction.  PostgreSQL
 * has no hook at the start of a transaction, so that is done by whichever hook its first statement
 * reaches first.  The defaults never change later in a transaction.
 *
 * The built-in defaults stay in force for the extension's workers and for connections between nodes,
 * and where no node can be at work: on a physical standby, during pg_upgrade, and in a copy of the
 * database under another name.  Parallel workers get their settings from their leader.
 *
 * A quarantined node keeps the defaults, so that it refuses reads and gives no application old rows.  The
 * exception is pg_dump on a server that was started from a base backup: that is how a point-in-time recovery ends.
 *
 * State: of this process.
 */
#include "postgres.h"

#include "access/parallel.h"
#include "access/xact.h"
#include "access/xlog.h"
#include "commands/dbcommands.h"
#include "executor/executor.h"
#include "miscadmin.h"
#include "postmaster/bgworker.h"
#include "utils/guc.h"
#include "utils/timestamp.h"

#include "base/settings.h"
#include "base/shmem.h"
#include "hooks/database_defaults.h"
#include "hooks/login_triggers.h"
#include "net/connection.h"
#include "replicated/database.h"
#include "roles/delegate.h"

static const struct
{
	const char *name;
	const char *built_in;
	const char *replicated;
} defaults[] = {
	{"paxos.advisory_lock_upgrade", "off", "on"},
	{"paxos.ddl", "tables", "database"},
	{"paxos.notify_always", "off", "on"},
	{"paxos.read_consistency", "local", "linearizable"},
	{"paxos.report_read_only", "off", "on"},
	{"paxos.row_locks", "local", "cluster"},
	{"paxos.sequences", "interleaved", "ordered"},
	{"paxos.table_locks", "local", "cluster"},
	{"paxos.transparent_reads", "off", "on"},
};

static bool in_force = false; /* the defaults of a replicated database are set */
static bool leases_in_force = false;
static TimestampTz reload_time = 0; /* PgReloadTime when they were set */
static bool checked = false;        /* in this transaction */
static bool logged_in = false;

/* Workers of other extensions, such as job schedulers, run users' statements.  So does one of ours. */
static bool
runs_user_statements(void)
{
	if (!OidIsValid(MyDatabaseId) || IsBinaryUpgrade)
		return false;
	if (MyBackendType == B_BG_WORKER)
		return !IsParallelWorker() &&
			   (strcmp(MyBgworkerEntry->bgw_library_name, PAXOS_EXTENSION) != 0 ||
				strcmp(MyBgworkerEntry->bgw_type, PAXOS_DELEGATE_TYPE) == 0);
	return MyBackendType == B_BACKEND && !paxos_client_is_node();
}

/* Any client can claim the name.  It gains nothing that SET would not give it. */
static bool
dumps_base_backup(void)
{
	static bool warned = false;
	bool restored;

	if (strcmp(paxos_client_application(), "pg_dump") != 0)
		return false;
	LWLockAcquire(paxos_identity_lock, LW_SHARED);
	restored = paxos_shared->membership == PAXOS_FENCED && paxos_shared->from_base_backup;
	LWLockRelease(paxos_identity_lock);
	if (restored && !warned)
	{
		warned = true;
		ereport(WARNING, (errmsg("this server was started from a base backup, and is quarantined"),
						  errdetail("The dump lacks what the cluster has written since.")));
	}
	return restored;
}

static pg_noinline void
update_defaults(void)
{
	bool wanted;
	bool leases;

	if (!IsTransactionState() || IsInParallelMode())
		return;
	checked = true;
	if (!runs_user_statements())
		return;
	wanted = paxos_database_replicated() && !RecoveryInProgress() && !dumps_base_backup();
	leases = wanted && paxos_database_replicates_all_kinds();

	/* A reload restores the built-in value of a setting that has been removed from the file. */
	if (wanted == in_force && leases == leases_in_force && (!wanted || reload_time == PgReloadTime))
		return;
	if (wanted && get_database_oid(paxos_database, true) != MyDatabaseId)
		return;
	for (int i = 0; i < lengthof(defaults); i++)
		SetConfigOption(defaults[i].name, wanted ? defaults[i].replicated : defaults[i].built_in,
						PGC_USERSET, PGC_S_DYNAMIC_DEFAULT);
	SetConfigOption("paxos.lease_reads", leases ? "on" : "off", PGC_SIGHUP, PGC_S_DYNAMIC_DEFAULT);
	in_force = wanted;
	leases_in_force = leases;
	reload_time = PgReloadTime;
}

void
paxos_database_defaults_update(void)
{
	if (!checked)
		update_defaults();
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
