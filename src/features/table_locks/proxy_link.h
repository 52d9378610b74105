/*
 * proxy_link.h
 *	  A session's connections to its lock proxies on the other nodes (table_locks/proxy_link.c).
 */
#ifndef PAXOS_TABLE_LOCKS_PROXY_LINK_H
#define PAXOS_TABLE_LOCKS_PROXY_LINK_H

#include "storage/lockdefs.h"

#include "access/attnum.h"

#include "core/px_base.h"
#include "table_locks/proxy.h"

typedef struct PaxosLockRequest
{
	uint64 number; /* rises in a session */
	int64 relation;
	LOCKMODE mode;
	PaxosLockTarget target;
	bool nowait;
	AttrNumber sequence_of; /* if not 0, the sequence of this column is locked instead */

	/* Unless NULL, array literals that replace 'relation' and 'sequence_of'.  They must stay until the answer is there. */
	const char *relations;
	const char *sequences_of;
} PaxosLockRequest;

/* The members, this node included, in the order of their numbers.  Returns how many there are. */
extern int paxos_link_members(px_node *nodes);

/* Sends a request to another member.  Returns false if that is left out until the transaction ends. */
extern bool paxos_link_request(px_node node, const PaxosLockRequest *request);

/*
 * Waits for the answers to the requests that have been sent, but returns the first refusal at once.
 * Returns PAXOS_LOCK_NO_TABLE if no node has granted anything.  A node that fails or falls silent is left out.
 * Raises 55P03 at the deadline, unless that is 0, and 40P01 for a deadlock across nodes.
 */
extern PaxosLockAnswer paxos_link_await(px_usec deadline);

/*
 * Releases or withdraws that request and all later ones, and waits a moment for the proxies to confirm.
 * 'catch_up': something may have entered the log under these locks.  Never raises an error.
 */
extern void paxos_link_release(uint64 first, bool catch_up);

/* Has this transaction left out a node although that responds, and so may be writing? */
extern bool paxos_link_refused(void);

/* After the last release of a transaction. */
extern void paxos_link_end_transaction(void);

#endif /* PAXOS_TABLE_LOCKS_PROXY_LINK_H */
