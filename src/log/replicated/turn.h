/*
 * turn.h
 *	  A session's turn: it writes the replicated state of its own slot.
 */
#ifndef PAXOS_REPLICATED_TURN_H
#define PAXOS_REPLICATED_TURN_H

#include "storage/itemptr.h"

#include "command/command.h"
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

/* What is written in a turn.  The tables are locked before it, so that the learner waits for no lock. */
typedef struct PaxosTurnTables
{
	Relation replicated;
	Relation window;
	Relation parts;
} PaxosTurnTables;

extern PaxosTurnTables paxos_turn_open_tables(void);
extern void paxos_turn_close_tables(const PaxosTurnTables *tables);

/*
 * In its turn: makes the running transaction, which has the changes of the set, stand for the set's slot.  Returns
 * that slot.
 */
extern px_slot paxos_turn_write_slot(const PaxosTurnTables *tables, px_node origin,
									 const PaxosWriteSet *set, const uint64 *changed,
									 int n_changed);

/* ---- learner ---- */

/* What is committed has been read anew. */
extern void paxos_turn_begin(px_slot applied);

/* Before a turn is given. */
extern void paxos_turn_write(px_slot slot, const PaxosReplicated *before,
							 const PaxosReplicated *after);

/* Has its session said, in its commit, that the slot is committed?  And where the row is. */
extern bool paxos_turn_committed(px_slot slot, ItemPointer tid, PaxosRequests *requests);

extern Size paxos_turn_shmem_size(void);
extern void paxos_turn_shmem_init(void);

extern void paxos_turn_at_outcome(bool committed);

#endif /* PAXOS_REPLICATED_TURN_H */
