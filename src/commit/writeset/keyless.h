/*
 * keyless.h
 *	  The rows of tables without a primary key, when a write set is assembled (writeset/keyless.c).
 */
#ifndef PAXOS_WRITESET_KEYLESS_H
#define PAXOS_WRITESET_KEYLESS_H

#include "nodes/bitmapset.h"
#include "utils/hsearch.h"

#include "writeset/capture.h"

/* Appends the identifying values of a row that is locked FOR KEY SHARE to its palloc'd place of '*len' bytes. */
extern char *paxos_keyless_add_identity(char *place, uint32 *len, const PaxosCaptureTable *table,
										TupleTableSlot *row);

/*
 * The row versions that the transaction has created since its last step, in the current memory context.  NULL if
 * no captured change can refer to one.
 */
extern HTAB *paxos_keyless_versions(PaxosCapture *set);
extern bool paxos_keyless_was_created(HTAB *versions, int table, ItemPointer tid);

/*
 * Fetches what a captured change sends: into 'before' the row that other nodes have, and into 'after' the row as the
 * transaction leaves it.  A slot is left empty if there is no such row.  Returns false if there is nothing to send.
 */
extern bool paxos_keyless_fetch(Relation rel, HTAB *versions, const PaxosCaptureChange *change,
								TupleTableSlot *before, TupleTableSlot *after, PaxosRowFate *fate);

/* The numbers of the columns whose stored values other nodes may be unable to read. */
extern Bitmapset *paxos_keyless_checked_columns(TupleDesc desc);

/*
 * Describes the identity of 'before' as the key of the row.  Returns the bytes that this takes.  Raises an error if
 * other nodes could not read its value in one of the 'checked' columns.
 */
extern Size paxos_keyless_put_key(PaxosSetRow *out, const PaxosCaptureTable *table,
								  TupleTableSlot *before, FmgrInfo *outputs,
								  const Bitmapset *checked);

/* Before a step ends: an error if a statement is still changing such a table. */
extern void paxos_keyless_check_idle(const PaxosCapture *set);
extern void paxos_keyless_refuse_step(Relation rel);

#endif /* PAXOS_WRITESET_KEYLESS_H */
