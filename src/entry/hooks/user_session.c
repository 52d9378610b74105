/*
 * user_session.c
 *	  Which processes count as the sessions of users.
 *
 * Those wait for the log, so that their statements see all acknowledged rows and DDL.  The extension's own workers and the
 * connections between nodes do not.  Neither does a session where no node can be at work: on a physical standby, during
 * pg_upgrade, and in a copy of the database under another name.  Parallel workers rely on their leader.
 *
 * The sessions of a quarantined node do count, so that it refuses reads and gives no application old rows.  The
 * exception is pg_dump on a server that was started from a base backup: that is how a point-in-time recovery ends.
 *
 * No state.
 */
#include "postgres.h"

#include "access/parallel.h"
#include "access/xlog.h"
#include "miscadmin.h"
#include "postmaster/bgworker.h"

#include "base/require.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/stand_aside.h"
#include "hooks/user_session.h"
#include "net/connection.h"
#include "roles/delegate.h"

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

	if (!*(volatile bool *) &paxos_shared->from_base_backup ||
		strcmp(paxos_client_application(), "pg_dump") != 0)
		return false;
	LWLockAcquire(paxos_identity_lock, LW_SHARED);
	restored = paxos_shared->membership == PAXOS_QUARANTINED && paxos_shared->from_base_backup;
	LWLockRelease(paxos_identity_lock);
	if (restored && !warned)
	{
		warned = true;
		ereport(WARNING, (errmsg("this server was started from a base backup, and is quarantined"),
						  errdetail("The dump lacks what the cluster has written since.")));
	}
	return restored;
}

void
paxos_user_session_update(void)
{
	paxos_is_user_session =
		runs_user_statements() && !RecoveryInProgress() && paxos_extension_here() &&
		(paxos_in_cluster_database() || paxos_in_named_database()) && !dumps_base_backup();
}
