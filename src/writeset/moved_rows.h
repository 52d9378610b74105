/*
 * moved_rows.h
 *	  Rows that an UPDATE has given another primary key, or moved to another partition (writeset/moved_rows.c).
 */
#ifndef PAXOS_WRITESET_MOVED_ROWS_H
#define PAXOS_WRITESET_MOVED_ROWS_H

#include "executor/tuptable.h"
#include "utils/relcache.h"

#include "writeset/capture.h"

/* A row has been updated, or deleted if 'after' is NULL. */
extern void paxos_moved_rows_note(PaxosCapture *set, PaxosCaptureTable *t, TupleTableSlot *before,
								  TupleTableSlot *after);

/*
 * The transaction leaves no row with this primary key.  Returns whether it has moved that row.  'row' then has its
 * newest version if that is known and in the same table, and is empty otherwise.
 */
extern bool paxos_moved_rows_find(const PaxosCaptureTable *t, Relation rel, const Datum *key,
								  TupleTableSlot *row);

#endif /* PAXOS_WRITESET_MOVED_ROWS_H */
