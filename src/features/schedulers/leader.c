/*
 * leader.c
 *	  Which node runs the jobs of other extensions' background workers.
 *
 * The leader does, because the cluster already replaces it when it fails.  One that is cut off steps down, and cannot write
 * until then.  A job that is due during an election is skipped, as it would be during the restart of one server.
 *
 * No state.
 */
#include "postgres.h"

#include "postmaster/bgworker.h"

#include "base/shmem.h"
#include "schedulers/leader.h"

bool
paxos_node_runs_jobs(void)
{
	bool leads;

	LWLockAcquire(paxos_proposer_lock, LW_SHARED);
	leads = paxos_shared->role == PX_LEADER;
	LWLockRelease(paxos_proposer_lock);
	return leads;
}

bool
paxos_is_worker_named(const char *prefix)
{
	return MyBgworkerEntry != NULL &&
		   strncmp(MyBgworkerEntry->bgw_name, prefix, strlen(prefix)) == 0;
}
