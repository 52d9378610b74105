/*
 * lock_key.h
 *	  The keys by which rows and unique values are locked across nodes (row_locks/lock_key.c).
 */
#ifndef PAXOS_ROW_LOCKS_LOCK_KEY_H
#define PAXOS_ROW_LOCKS_LOCK_KEY_H

#include "access/genam.h"
#include "executor/tuptable.h"
#include "utils/relcache.h"

/* The unique indexes and exclusion constraints of one table. */
typedef struct PaxosLockKeys PaxosLockKeys;

/*
 * Returns NULL if no other node can lock rows of the table: it is the extension's own, or is being created.  The
 * result is valid until the next call.
 */
extern PaxosLockKeys *paxos_lock_keys(Relation rel);

extern int64 paxos_lock_keys_table_id(const PaxosLockKeys *keys);

/* The number of indexes.  The primary key is the first, if there is one. */
extern int paxos_lock_keys_count(const PaxosLockKeys *keys);
extern bool paxos_lock_keys_have_primary(const PaxosLockKeys *keys);

/* Does one of the indexes use this column? */
extern bool paxos_lock_keys_use(const PaxosLockKeys *keys, AttrNumber attnum);

/* Do two versions of a row differ in such a column? */
extern bool paxos_lock_keys_change(const PaxosLockKeys *keys, TupleTableSlot *before,
								   TupleTableSlot *after);

/* If so: can the change matter to this index? */
extern bool paxos_lock_key_is_affected(const PaxosLockKeys *keys, int index, TupleTableSlot *before,
									   TupleTableSlot *after);

/* The key of the row in one index, or 0 if it can conflict with no other row there. */
extern uint64 paxos_lock_key(PaxosLockKeys *keys, int index, TupleTableSlot *row);

/* The key of the value for which PostgreSQL looks for a duplicate with this scan, or 0. */
extern uint64 paxos_lock_key_of_search(const PaxosLockKeys *keys, IndexScanDesc search);

/* The key by which a stored row is locked; and is that its whole content, which any update changes? */
extern uint64 paxos_lock_key_of_row(PaxosLockKeys *keys, TupleTableSlot *row);
extern bool paxos_lock_key_is_content(const PaxosLockKeys *keys, TupleTableSlot *row);

/* Can no other row have the same key in that index, even for a time? */
extern bool paxos_lock_key_is_exact(const PaxosLockKeys *keys, int index);

/* Are all indexes exact, and is each of these columns a key column of each? */
extern bool paxos_lock_keys_all_have(const PaxosLockKeys *keys, const AttrNumber *columns, int n);

/* Does the key of a new row in that index contain a number that no other node draws from the column's sequence? */
extern bool paxos_lock_key_is_drawn(const PaxosLockKeys *keys, int index, Relation rel,
									TupleTableSlot *row);

/* Answers that for one column.  It is set by sequences/drawn.c. */
extern bool (*paxos_number_is_drawn_hook)(Relation rel, AttrNumber attnum, int64 number);

/* An empty slot for a stored row of the table.  The caller clears it. */
extern TupleTableSlot *paxos_lock_keys_slot(PaxosLockKeys *keys);

#endif /* PAXOS_ROW_LOCKS_LOCK_KEY_H */
