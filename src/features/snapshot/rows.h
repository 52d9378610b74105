/*
 * rows.h
 *	  The rows of a snapshot, on the node that gives it.
 */
#ifndef PAXOS_SNAPSHOT_ROWS_H
#define PAXOS_SNAPSHOT_ROWS_H

#include "utils/resowner.h"
#include "utils/snapshot.h"

#include "core/px_base.h"

/* A piece of rows in text begins with this byte.  One in binary begins with the number of columns, as an int16. */
#define PAXOS_TEXT_PIECE '\377'

/* What is read of one table. */
typedef struct PaxosRowsSpec
{
	Oid relid;
	Snapshot snapshot;
	bool may_use_text; /* for a table whose values may have no binary form */
	bool has_limit;    /* the first column is a slot, */
	px_slot limit;     /* and rows above this one are left out */
	void (*rewrite)(Datum *values,
					Snapshot snapshot); /* if not NULL, changes each row that leaves */
} PaxosRowsSpec;

typedef struct PaxosRows PaxosRows;

/* Locks the table, if the caller has not.  The reader lasts until paxos_rows_end(). */
extern PaxosRows *paxos_rows_open(PaxosRowsSpec spec);

/* The next piece, in the current memory context, and its number of rows.  NULL after the last. */
extern bytea *paxos_rows_next(PaxosRows *rows, int64 *count);

/* Locks each table under this owner, and releases it when it has been read. */
extern void paxos_rows_hold_tables(ResourceOwner owner);

/* The table is to be spooled.  Returns false if it is not held. */
extern bool paxos_rows_want(Oid relid);

/* Spools one more piece of each such table, or else prepares the next piece.  Returns false if there was nothing to do. */
extern bool paxos_rows_work(void);

/* Ends all readers.  An abort releases their resources by itself. */
extern void paxos_rows_end(bool aborted);

#endif /* PAXOS_SNAPSHOT_ROWS_H */
