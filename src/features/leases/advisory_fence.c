/*
 * advisory_fence.c
 *	  What a connection writes while it holds an advisory lock takes effect before the next holder
 *	  gets the lock, or never (protocol.md § 9.2).
 *
 * Closing the connection of a node that is cut off is not enough: a write that it has sent stays
 * with the node's proposer, and reaches the log when the node is back.
 *
 * A connection loses a lock in one of two ways.  Its own node releases it, at an unlock, a commit
 * or a disconnection; commands of one node are applied in the order in which they were sent, so
 * an earlier write comes first even if its outcome is unknown.  Or another node ends the lease to
 * which all advisory locks of the connection belong.  It is therefore sufficient that the lease is
 * alive at the slot of the write, however many locks there are and whatever their mode.
 *
 * A single-row write, a function call or a DDL command names the lease in its header, and every
 * node looks it up at the slot (apply/command.c).
 *
 * A write set is certified without reading any row, since its own transaction may hold a lock on
 * paxos.session.  It includes the key of the lease's row, as if that were locked FOR KEY SHARE.
 * The origin checks that the lease is alive at the base of the set, and certification that it has
 * not ended since.
 *
 * Local tables need no fence, because PostgreSQL's own lock is held on this node.
 *
 * State: the lease, in this process.
 */
#include "postgres.h"

#include "utils/snapmgr.h"

#include "leases/advisory_fence.h"
#include "leases/lock_queue.h"
#include "writeset/lease_keys.h"

int64 paxos_advisory_lease = 0;

void
paxos_advisory_fence_terminate(void)
{
	ereport(FATAL,
			(errcode(ERRCODE_ADMIN_SHUTDOWN),
			 errmsg("terminating connection because it has lost its advisory locks"),
			 errdetail("Their lease has ended, and other connections may have held them since."),
			 errhint("Reconnect and acquire the locks again.")));
}

void
paxos_advisory_fence_put(PaxosPartRows *rows)
{
	paxos_lease_keys_fence(&rows->body, paxos_advisory_lease);
}

void
paxos_advisory_fence_check(void)
{
	if (paxos_advisory_lease != 0 &&
		!paxos_connection_lease_lives(paxos_advisory_lease, SnapshotSelf))
		paxos_advisory_fence_terminate();
}

void
paxos_advisory_fence_check_result(const PaxosCommandResult *result)
{
	if (result->failed && result->sqlstate == PAXOS_ERRCODE_LEASE_ENDED)
		paxos_advisory_fence_terminate();
}
