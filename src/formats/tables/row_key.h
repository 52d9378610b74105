/*
 * row_key.h
 *	  The keys of rows, as write sets and the window know them (tables/row_key.c).
 */
#ifndef PAXOS_TABLES_ROW_KEY_H
#define PAXOS_TABLES_ROW_KEY_H

#include "executor/tuptable.h"
#include "utils/relcache.h"

/* The unique keys of one table. */
typedef struct PaxosKeys PaxosKeys;

/* Of an open, locked table; lives in the current memory context. */
extern PaxosKeys *paxos_keys_of(Relation rel, int64 table_id);

/* Only the keys that no rows share but duplicates.  For paxos_keys_of_row(). */
extern PaxosKeys *paxos_exact_keys_of(Relation rel, int64 table_id);

/* None is an expression, or of a type whose values are not told apart. */
extern bool paxos_keys_are_plain(const PaxosKeys *keys);

/* Is one of them checked by a trigger? */
extern bool paxos_keys_are_deferrable(const PaxosKeys *keys);

/* Are all columns that the indexes use the same, byte by byte?  Equal keys do not show that. */
extern bool paxos_keys_unchanged(const PaxosKeys *keys, TupleTableSlot *before,
								 TupleTableSlot *after);

/* How many keys a row of it has at most. */
extern int paxos_keys_max(const PaxosKeys *keys);

/* The keys of one row, into 'out'; returns how many. */
extern int paxos_keys_of_row(const PaxosKeys *keys, TupleTableSlot *row, uint64 *out);

/* That in the primary key, by which a row is known. */
extern uint64 paxos_key_of_row(const PaxosKeys *keys, TupleTableSlot *row);
extern uint64 paxos_key_of_values(const PaxosKeys *keys, const Datum *values);

/* Do all rows share one key in this unique index?  And the key of values that are not null. */
extern bool paxos_key_is_coarse(Relation rel, Relation index);
extern uint64 paxos_key_in_index(const PaxosKeys *keys, Relation rel, Relation index,
								 const Datum *values);

/* ---- for other keys of rows (row_locks/lock_key.c) ---- */

/* Adds the columns that an index uses to a set, as pull_varattnos() would; and compares such columns. */
extern Bitmapset *paxos_key_columns(Bitmapset *columns, Relation index);
extern bool paxos_key_columns_differ(const Bitmapset *columns, TupleTableSlot *before,
									 TupleTableSlot *after);

/* Adds a value to a digest in a form that equal values share.  Only some types have one. */
extern uint64 paxos_key_fold(uint64 digest, Oid type, Datum value);
extern bool paxos_key_tells_apart(Oid type);
extern bool paxos_key_opclass_is_built_in(Relation index, int column);

#endif /* PAXOS_TABLES_ROW_KEY_H */
