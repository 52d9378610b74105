/*
 * in_order.h
 *	  A write set that has each change, for logical decoding (logical/in_order.c).
 */
#ifndef PAXOS_LOGICAL_IN_ORDER_H
#define PAXOS_LOGICAL_IN_ORDER_H

#include "fmgr.h"

#include "writeset/capture.h"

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

/* The primary key of the row.  Returns the bytes that it takes. */
extern Size paxos_in_order_put_key(PaxosSetRow *out, const PaxosCaptureTable *table,
								   TupleTableSlot *row, FmgrInfo *outputs);

/* Without a primary key: names those of the versions that the step both creates and removes.  'created' is paxos_keyless_versions(). */
extern Size paxos_in_order_put_versions(PaxosSetRow *out, Relation rel, int table, HTAB *created,
										TupleTableSlot *before, TupleTableSlot *after);

/* Of a row that the change deletes. */
extern PaxosRowFate paxos_in_order_fate(TupleTableSlot *before);

#endif /* PAXOS_LOGICAL_IN_ORDER_H */
