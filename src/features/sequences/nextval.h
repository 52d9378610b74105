/*
 * nextval.h
 *	  nextval() and its kin for ordered sequences (sequences/nextval.c).
 */
#ifndef PAXOS_SEQUENCES_NEXTVAL_H
#define PAXOS_SEQUENCES_NEXTVAL_H

#include "core/px_sequence.h"

/* setval().  Returns false, and does nothing, if the sequence is not ordered. */
extern bool paxos_ordered_setval(Oid relid, int64 value, bool called);

/*
 * Where an ordered sequence stands; or the end of its range, if the holder cannot be asked.  Returns false if it is the
 * local relation that has the position.
 */
extern bool paxos_ordered_position(Oid relid, px_sequence_position *position);

/* If the sequence has just become ordered, determine where it starts. */
extern void paxos_ordered_find_start(Oid relid);

/* Is this the session's currval() of an ordered sequence? */
extern bool paxos_ordered_drew_last(Oid relid, int64 number);

/* False if the sequence is known not to be ordered.  Reads no catalog for that one. */
extern bool paxos_may_be_ordered(Oid relid);

/* Returns the unused numbers of all sequences that this node holds, so that none is skipped if it stops. */
extern void paxos_ordered_release_all(void);

/* The same for those of all nodes that answer, so that the log has the exact positions. */
extern void paxos_ordered_recall_all(void);

/* DISCARD SEQUENCES */
extern void paxos_ordered_discard(void);

#endif /* PAXOS_SEQUENCES_NEXTVAL_H */
