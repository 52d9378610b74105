/*
 * ordered_catalog.h
 *	  The catalog of ordered sequences, and their ranges (sequences/ordered_catalog.c).
 */
#ifndef PAXOS_SEQUENCES_ORDERED_CATALOG_H
#define PAXOS_SEQUENCES_ORDERED_CATALOG_H

#include "nodes/pg_list.h"

#include "core/px_sequence.h"

typedef struct PaxosOrdered
{
	uint64 id;
	Oid relid;
	px_sequence state;
	TransactionId restarted_by;
	bool altered_here;   /* by the current transaction */
	bool restarted_here; /* the same: until it commits, it draws from the local relation */
} PaxosOrdered;

/* Does this database have any?  Cached; plans are invalidated when the answer becomes true. */
extern bool paxos_ordered_any(void);

/* False if there is no such ordered sequence.  No lock on the sequence is needed. */
extern bool paxos_ordered_find(Oid relid, PaxosOrdered *sequence);
extern bool paxos_ordered_find_id(uint64 id, PaxosOrdered *sequence);
extern bool paxos_is_ordered(Oid relid);
extern List *paxos_ordered_relids(void);

/* Stores the row, or removes it.  The sequence is locked against other DDL. */
extern void paxos_ordered_store(const PaxosOrdered *sequence);
extern void paxos_ordered_forget(Oid relid);

/* All zeroes if the sequence has not been used.  Only the learner writes. */
extern px_range paxos_range_read(uint64 id);
extern void paxos_range_write(uint64 id, const px_range *range);

/* ---- DDL ---- */

/* While a command is executed whose new sequences are ordered, their ids are made from this. */
extern uint64 paxos_ordered_seed;

/* Is it ordered, or not yet replicated and about to be ordered?  Then any options are allowed. */
extern bool paxos_ordered_or_to_be(Oid relid);

/* It becomes ordered, and starts here; NULL: above the numbers that the nodes have drawn. */
extern void paxos_ordered_create(Oid relid, const px_sequence_position *start);

/* ALTER SEQUENCE with these options. */
extern void paxos_ordered_alter(Oid relid, List *options);
extern void paxos_ordered_restart(PaxosOrdered *sequence, px_sequence_position start);

/* The sequence 'to' takes the place of 'from'. */
extern void paxos_ordered_move(Oid from, Oid to);

/* It is ordered no more, and its relation stands after all numbers that may have been handed out. */
extern void paxos_ordered_end(Oid relid);

/* TRUNCATE or setval() has set the position, in a file of the sequence that only this transaction has. */
extern void paxos_ordered_repositioned(Oid relid);

/*
 * The sequences that this transaction has restarted, where other nodes would not arrive at the position
 * of the local relation.  A list of PaxosOrdered.
 */
extern List *paxos_ordered_to_publish(void);

#endif /* PAXOS_SEQUENCES_ORDERED_CATALOG_H */
