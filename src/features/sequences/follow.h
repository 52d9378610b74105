/*
 * follow.h
 *	  Each node moves its sequences past the numbers in the rows that it stores.
 */
#ifndef PAXOS_SEQUENCES_FOLLOW_H
#define PAXOS_SEQUENCES_FOLLOW_H

#include "executor/tuptable.h"
#include "utils/relcache.h"

/* The numbers seen in the rows of one table. */
typedef struct PaxosFollower PaxosFollower;

/*
 * Start to collect them, in the current memory context.  The table is locked.  Returns NULL if
 * none of its columns draws from a sequence.
 */
extern PaxosFollower *paxos_follow_begin(Relation rel);

/* The sequence that a column draws from, in either mode; or InvalidOid. */
extern Oid paxos_followed_sequence(Relation rel, AttrNumber attnum);

/* A row is stored.  'old' is the row that it replaces, or NULL. */
extern void paxos_follow_row(PaxosFollower *follower, TupleTableSlot *old, TupleTableSlot *new);

/*
 * The same for a row of the table that this transaction has written.  A row that it has updated
 * is passed over: if that has a number from the sequence, this node has drawn it.
 */
extern void paxos_follow_inserted(PaxosFollower *follower, TupleTableSlot *row);

/* Move the sequences, before the transaction commits.  Never waits. */
extern void paxos_follow_end(PaxosFollower *follower);

/* Move the sequences of a table past all of its rows. */
extern void paxos_follow_table(Oid relid);

/*
 * A sequence has been restored from a dump: move it past the rows of the tables that draw from it
 * and that the current user can read.  One that stands far from any row has been put there on
 * purpose, and stays.
 */
extern void paxos_follow_sequence(Oid sequence);

#endif /* PAXOS_SEQUENCES_FOLLOW_H */
