/*
 * turn.h
 *	  A session's turn: it writes the replicated state of its own slot.
 */
#ifndef PAXOS_REPLICATED_TURN_H
#define PAXOS_REPLICATED_TURN_H

#include "storage/itemptr.h"

#include "replicated/watermark.h"

/* ---- session ---- */

/*
 * A set's base: the highest slot of which everything is committed here.  It is said by
 * whoever commits it, in the commit: the learner's own word (paxos_shared->applied) comes a
 * moment later, and a transaction that has seen a change would be judged as if it had
 * not.
 */
extern px_slot paxos_turn_base(void);

/* The base, or the slot that this transaction is committing.  For callbacks that may run before that is published. */
extern px_slot paxos_turn_last_slot(void);

/* The running transaction commits everything up to this slot. */
extern void paxos_turn_commits(px_slot slot);

/* In its turn: the row of paxos.replicated before and after; and where it is now. */
extern void paxos_turn_read(px_slot *slot, PaxosReplicated *before, PaxosReplicated *after);
extern void paxos_turn_wrote(const PaxosReplicated *after);

/* ---- learner ---- */

/* What is committed has been read anew. */
extern void paxos_turn_begin(px_slot applied);

/* Before a turn is given. */
extern void paxos_turn_write(px_slot slot, const PaxosReplicated *before,
							 const PaxosReplicated *after);

/* Has its session said, in its commit, that the slot is committed?  And where the row is. */
extern bool paxos_turn_committed(px_slot slot, ItemPointer tid);

extern Size paxos_turn_shmem_size(void);
extern void paxos_turn_shmem_init(void);

#endif /* PAXOS_REPLICATED_TURN_H */
