/*
 * equality.h
 *	  Equality without the collation library (apply/equality.c).
 */
#ifndef PAXOS_APPLY_EQUALITY_H
#define PAXOS_APPLY_EQUALITY_H

/* The result of the operator = for jsonb, in linear time. */
extern bool paxos_jsonb_equal(Datum a, Datum b);

/* Does the operator = sort strings within values of this type?  It is false for jsonb itself. */
extern bool paxos_equality_collates(Oid type);

#endif /* PAXOS_APPLY_EQUALITY_H */
