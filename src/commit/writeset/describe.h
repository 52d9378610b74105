/*
 * describe.h
 *	  A captured row as it travels (writeset/describe.c).
 */
#ifndef PAXOS_WRITESET_DESCRIBE_H
#define PAXOS_WRITESET_DESCRIBE_H

#include "access/skey.h"
#include "fmgr.h"

#include "base/next_row.h"
#include "writeset/capture.h"

typedef struct PaxosOpenTable
{
	Relation rel;
	Relation pk; /* NULL: rows are found by their place */
	TupleTableSlot *row;
	TupleTableSlot *old; /* as the transaction found it; NULL: changes are not recorded */
	FmgrInfo *output;    /* by column */
	List *parsed;        /* tables/parsed_text.c */
	ScanKeyData scankey[INDEX_MAX_KEYS];
	PaxosNextRow next;
	Snapshot before;   /* shows the former rows; NULL: their fate is not needed */
	Snapshot original; /* paxos_kept_values_snapshot(), once it is needed */
	TupleTableSlot *former;
	PaxosRowFate fate;  /* without a primary key: of the row in 'former' */
	Bitmapset *checked; /* paxos_keyless_checked_columns() */
	bool in_order;      /* PAXOS_TABLE_IN_ORDER */
} PaxosOpenTable;

extern void paxos_describe_begin(PaxosOpenTable *o, const PaxosCapture *set,
								 const PaxosCaptureTable *t, bool recorded);
extern void paxos_describe_end(PaxosOpenTable *o);

/* Returns the bytes that it takes.  The row, if there is one, is left in o->row. */
extern Size paxos_describe_row(PaxosSetRow *out, const PaxosCapture *set, PaxosOpenTable *o,
							   const PaxosCaptureChange *c);

/* Fetches the version that the snapshot shows, by the key that was described last. */
extern bool paxos_describe_look_up(PaxosOpenTable *o, const PaxosCaptureTable *t, Snapshot snapshot,
								   TupleTableSlot *row);

#endif /* PAXOS_WRITESET_DESCRIBE_H */
