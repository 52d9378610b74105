/*
 * row_size.h
 *	  Limits on the size of a row (values/row_size.c).
 */
#ifndef PAXOS_VALUES_ROW_SIZE_H
#define PAXOS_VALUES_ROW_SIZE_H

#include "executor/tuptable.h"
#include "utils/relcache.h"

#include "core/px_base.h"

/* What a row takes in a command beside its columns, and a column beside its text. */
#define PAXOS_PART_ROW_BYTES 16
#define PAXOS_PART_COLUMN_BYTES 7

/* The largest row that fits one command, with its key counted twice.  A keyed operation stores none larger. */
#define PAXOS_COMMAND_ROW_BYTES (PX_MAX_COMMAND_BYTES - 1024)

/* The largest row that a keyed operation reads. */
#define PAXOS_KEYED_READ_BYTES ((Size) 16 * 1024 * 1024)

/* The largest row: a value of 256 MB, and 1 MB of other columns. */
#define PAXOS_MAX_ROW_BYTES ((Size) 257 * 1024 * 1024)

/* What a value counts towards PAXOS_MAX_ROW_BYTES. */
extern Size paxos_value_bytes(Oid type, Datum value);

/* The size of a row in a command. */
extern Size paxos_row_command_bytes(Relation rel, TupleTableSlot *row);

/* The same as if all but these columns were null. */
extern Size paxos_row_columns_bytes(Relation rel, TupleTableSlot *row, const Bitmapset *columns);

/* Is a value of this type sent as the bytes that it consists of? */
extern bool paxos_is_sent_as_stored(Oid type);

/* A lower bound of paxos_row_command_bytes() for a stored row, which reads no value.  It is the same on every node. */
extern Size paxos_row_least_bytes(TupleTableSlot *row);

/* These raise 54000 if 'bytes' exceeds the limit of the fast path, or that of any row. */
extern void paxos_row_check_fast_path(const char *table, Size bytes, Size limit,
									  bool has_slow_path);
extern void paxos_row_check_bytes(Relation rel, Size bytes);

/* Measures a row, and raises 54000 if it exceeds PAXOS_MAX_ROW_BYTES.  'texts' has, for each column, its text or NULL; or is NULL. */
extern void paxos_row_check_size(Relation rel, TupleTableSlot *row, char *const *texts);

/*
 * Raises 54000 unless the row fits into a page however another node stores it.  This node can have values compressed or
 * out of line, from another table or an earlier storage mode, that the others have not.
 */
extern void paxos_row_check_fits(Relation rel, TupleTableSlot *row);

/* Those of TOAST that this build has, up to a zero byte. */
extern const char paxos_compression_methods[];

/* Could no row fail that check?  Does a row's null bitmap take more room with so many columns? */
extern bool paxos_row_always_fits(TupleDesc desc);
extern bool paxos_row_header_grows(int natts, int new_natts);

#endif /* PAXOS_VALUES_ROW_SIZE_H */
