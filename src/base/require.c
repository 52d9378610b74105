/*
 * require.c
 *	  Errors for who asks for something that this server cannot do: it is no member, or not yet, or the
 *	  library is not preloaded.  And the same as a question.
 *
 * State: whether this process is a user's session.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "access/xlog.h"
#include "catalog/pg_extension.h"
#include "commands/dbcommands.h"
#include "miscadmin.h"
#include "postmaster/bgworker.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/rel.h"

#include "base/alarm.h"
#include "base/clusters.h"
#include "base/error.h"
#include "base/idle_node.h"
#include "base/require.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/stand_aside.h"
#include "base/trial.h"

void (*paxos_no_member_hook)(void) = NULL;
bool paxos_is_user_session = false;

/* The library works with its own script and that of the previous release (learner/upgrade.c). */
static const char *const outdated_versions[] = {"1.0", "1.1", "1.2", "1.3"};

/* The installed version if it is one of those, or NULL. */
static const char *
outdated_version(void)
{
	const char *found = NULL;
	Relation catalog;
	ScanKeyData key;
	SysScanDesc scan;
	HeapTuple row;

	if (!IsTransactionState() || paxos_in_own_script())
		return NULL;
	catalog = table_open(ExtensionRelationId, AccessShareLock);
	ScanKeyInit(&key, Anum_pg_extension_extname, BTEqualStrategyNumber, F_NAMEEQ,
				CStringGetDatum(PAXOS_EXTENSION));
	scan = systable_beginscan(catalog, ExtensionNameIndexId, true, NULL, 1, &key);
	row = systable_getnext(scan);
	if (HeapTupleIsValid(row))
	{
		bool isnull;
		char *version = TextDatumGetCString(
			heap_getattr(row, Anum_pg_extension_extversion, RelationGetDescr(catalog), &isnull));

		for (size_t i = 0; i < lengthof(outdated_versions); i++)
		{
			if (strcmp(version, outdated_versions[i]) == 0)
				found = outdated_versions[i];
		}
		pfree(version);
	}
	systable_endscan(scan);
	table_close(catalog, AccessShareLock);
	return found;
}

bool
paxos_script_is_outdated(void)
{
	return outdated_version() != NULL;
}

void
paxos_require_script(void)
{
	const char *version = outdated_version();

	if (version != NULL)
		ereport(
			ERROR,
			(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			 errmsg("version %s of extension \"%s\" is too old for its library", version,
					PAXOS_EXTENSION),
			 errdetail(
				 "A node updates it when it starts.  If that fails, the server log says why."),
			 errhint(
				 "Try again in a moment, or run ALTER EXTENSION paxos_ext UPDATE in this database.")));
}

static void
refuse_before_start(void)
{
	if (!RecoveryInProgress())
		paxos_require_script();
	ereport(
		ERROR,
		(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
		 errmsg("the paxos workers have not started yet"),
		 RecoveryInProgress()
			 ? errhint("This server is a physical standby; paxos workers run on a primary.")
			 : errhint("Try again in a moment.  If the problem persists, check the server log.")));
}

/* They would wait for themselves. */
static bool
is_own_worker(void)
{
	return MyBgworkerEntry != NULL &&
		   strcmp(MyBgworkerEntry->bgw_library_name, PAXOS_EXTENSION) == 0;
}

/* PostgreSQL starts none on a standby, in single-user mode, for pg_upgrade, and for "paxosctl open". */
static bool
workers_will_come(void)
{
	return IsUnderPostmaster && !IsBinaryUpgrade && !RecoveryInProgress() &&
		   max_worker_processes > 0 && paxos_in_named_database();
}

void
paxos_require_started(void)
{
	/* Without the lock: a look that comes too early costs one more. */
	if (*(volatile PaxosMembership *) &paxos_shared->membership != PAXOS_NO_DATABASE ||
		is_own_worker() || !IsTransactionState() || !workers_will_come())
		return;

	/* The script may have locked what the workers read. */
	if (paxos_extension_here() && !paxos_in_own_script() &&
		paxos_await_membership() == PAXOS_NO_DATABASE)
		refuse_before_start();
}

bool
paxos_member_here(void)
{
	bool member;

	if (paxos_shared == NULL)
		return false;
	paxos_require_started();
	LWLockAcquire(paxos_identity_lock, LW_SHARED);
	member =
		paxos_shared->database_oid == MyDatabaseId && paxos_takes_part(paxos_shared->membership);
	LWLockRelease(paxos_identity_lock);
	return member;
}

static void
refuse_other_database(void)
{
	ereport(
		ERROR,
		(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
		 errmsg("paxos_ext works in %s of this server, not in \"%s\"", paxos_databases_text(),
				get_database_name(MyDatabaseId)),
		 errhint("Connect to that database, or change paxos.database and restart the server.")));
}

bool
paxos_cluster_is_elsewhere(void)
{
	Oid database = *(volatile Oid *) &paxos_shared->database_oid;

	return OidIsValid(database) && database != MyDatabaseId &&
		   get_database_oid(paxos_database, true) == database;
}

void
paxos_require_database(void)
{
	paxos_require_preload();
	if (paxos_cluster_is_elsewhere())
		refuse_other_database();
}

void
paxos_require_member(void)
{
	char why[PAXOS_ERROR_TEXT];
	PaxosAlarmKind kind;
	PaxosMembership membership;

	paxos_require_preload();
	membership = paxos_await_membership();
	if (membership == PAXOS_NO_EXTENSION)
		paxos_require_script();
	if (membership != PAXOS_MEMBER && paxos_no_member_hook != NULL)
		paxos_no_member_hook();
	switch (membership)
	{
		case PAXOS_MEMBER:
			paxos_use_note(); /* who asks is about to read or write */
			return;
		case PAXOS_NO_DATABASE:
			if (!paxos_in_named_database())
				refuse_other_database();
			refuse_before_start();
			break;
		case PAXOS_NO_EXTENSION:
		case PAXOS_NO_CLUSTER:
			ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
							errmsg("this node is not in a cluster"),
							errhint("Call paxos_create_cluster() on one of the nodes.")));
			break;
		case PAXOS_FORMING:
			ereport(
				ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("the cluster of this node has not been formed completely"),
				 errhint("Call paxos_create_cluster() again with the same connection strings.")));
			break;
		case PAXOS_JOINING:
			ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
							errmsg("this node is still joining its cluster"),
							errhint("Wait; paxos.status shows the progress.  If "
									"paxos_add_member() failed, call it again.")));
			break;
		case PAXOS_REMOVED:
			ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
							errmsg("this node has been removed from its cluster"),
							errhint("Call paxos_leave_cluster() here; then it can be added again, "
									"as a new node.")));
			break;
		case PAXOS_QUARANTINED:
			LWLockAcquire(paxos_identity_lock, LW_SHARED);
			kind = paxos_shared->quarantine_kind;
			strlcpy(why, paxos_shared->why_quarantined, sizeof(why));
			LWLockRelease(paxos_identity_lock);
			ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
							errmsg("this node is quarantined"), errdetail("%s.", why),
							errhint("%s", paxos_alarm_hint(kind))));
			break;
	}
}

void
paxos_require_tables(void)
{
	paxos_require_member();
	if (paxos_witness)
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("this node is a witness"),
						errdetail("It votes, and has no consensus tables."),
						errhint("Connect to another member.")));
}

/* Without the lock, because every statement asks. */
bool
paxos_session_uses_cluster(void)
{
	PaxosMembership membership;

	if (!paxos_is_user_session)
		return false;
	membership = *(volatile PaxosMembership *) &paxos_shared->membership;
	return membership != PAXOS_NO_EXTENSION && membership != PAXOS_NO_CLUSTER;
}

bool
paxos_row_locks_wanted(void)
{
	return paxos_row_locks == PAXOS_LOCKS_CLUSTER && !paxos_runs_replicated_ddl() &&
		   !IsBinaryUpgrade && !paxos_in_own_script();
}

bool
paxos_locks_tables_everywhere(void)
{
	return paxos_row_locks == PAXOS_LOCKS_CLUSTER && paxos_shared != NULL && !paxos_witness &&
		   !RecoveryInProgress() && paxos_member_here();
}
