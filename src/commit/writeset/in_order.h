/*
 * in_order.h
 *	  A write set that has each change, for logical decoding (writeset/in_order.c).
 */
#ifndef PAXOS_WRITESET_IN_ORDER_H
#define PAXOS_WRITESET_IN_ORDER_H

#include "writeset/describe.h"

/* The bytes of a captured change with PAXOS_CAPTURED_IN_ORDER. */
typedef struct PaxosOrderedChange
{
	PaxosCapturePlace place; /* first, as writeset/keyless.c expects */
	uint64 serial;           /* paxos_next_serial() */
} PaxosOrderedChange;

/* Either row may be NULL. */
extern void paxos_in_order_capture(PaxosOrderedChange *change, int table,
								   const TupleTableSlot *before, const TupleTableSlot *after);

/* Are the changes of this table, which has been described, sent one by one? */
extern bool paxos_in_order(const PaxosCaptureTable *table);

/* Fetches the two versions.  A slot is left empty if there is none.  Returns false if the table has been truncated since. */
extern bool paxos_in_order_fetch(Relation rel, int table, const PaxosOrderedChange *change,
								 TupleTableSlot *before, TupleTableSlot *after);

/* Describes the change whose versions are in o->former and o->row, and returns its bytes.  'created' is paxos_keyless_versions(). */
extern Size paxos_in_order_describe(PaxosSetRow *out, PaxosOpenTable *o, const PaxosCaptureTable *t,
									int table, HTAB *created);

#endif /* PAXOS_WRITESET_IN_ORDER_H */
