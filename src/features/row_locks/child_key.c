/*
 * child_key.c
 *	  New keys that contain the key of a new parent row, like those of the lines of a new order.
 *
 * While a transaction has the lock on a new primary key, no other one can commit a row that refers to it.  The last such
 * row was deleted no later than its parent, so this node has applied that.  A unique value that contains the foreign key
 * is therefore free, and the transaction need not wait for its lock.
 *
 * The lock is still requested.  Another transaction with the same value then waits for this one, and its node applies the
 * commit first, so that it gets 23505 and not 40001.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/table.h"
#include "catalog/pg_constraint.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/syscache.h"

#include "core/px_table.h"
#include "row_locks/child_key.h"
#include "row_locks/lock_key.h"
#include "row_locks/transaction.h"
#include "tables/table.h"

#define NEW_VALUE (PX_LOCK_UNIQUE | PX_LOCK_DRAWN)

static bool
allows_no_orphans(Oid constraint)
{
	HeapTuple tuple = SearchSysCache1(CONSTROID, ObjectIdGetDatum(constraint));
	bool result;

	if (!HeapTupleIsValid(tuple))
		return false;
	result = ((Form_pg_constraint) GETSTRUCT(tuple))->convalidated &&
			 !((Form_pg_constraint) GETSTRUCT(tuple))->condeferrable;
	ReleaseSysCache(tuple);
	return result;
}

/* The primary key of the row that 'child' refers to, or 0 if the foreign key does not tell it. */
static uint64
key_of_parent(Relation parent, Relation rel, const ForeignKeyCacheInfo *fk, TupleTableSlot *child)
{
	PaxosLockKeys *keys = paxos_lock_keys(parent);
	TupleTableSlot *row;
	uint64 key;

	if (keys == NULL || !paxos_lock_keys_have_primary(keys) || !paxos_lock_key_is_exact(keys, 0))
		return 0;
	row = ExecStoreAllNullTuple(paxos_lock_keys_slot(keys));
	for (int i = 0; i < fk->nkeys; i++)
	{
		int to = fk->confkey[i] - 1;

		if (getBaseType(TupleDescAttr(RelationGetDescr(parent), to)->atttypid) ==
			getBaseType(TupleDescAttr(RelationGetDescr(rel), fk->conkey[i] - 1)->atttypid))
			row->tts_values[to] = slot_getattr(child, fk->conkey[i], &row->tts_isnull[to]);
	}
	key = paxos_lock_key(keys, 0, row);
	ExecClearTuple(row);
	return key;
}

static bool
refers_to_new_row(Relation rel, const ForeignKeyCacheInfo *fk, TupleTableSlot *child)
{
	Relation parent;
	uint64 key;
	uint8 modes;

	if ((paxos_row_locks_modes(px_key_any(paxos_table_id(fk->confrelid)), PX_LOCK_INTENT) &
		 NEW_VALUE) == 0)
		return false;

	/* The transaction has written to the table, so this does not wait. */
	parent = table_open(fk->confrelid, AccessShareLock);
	key = key_of_parent(parent, rel, fk, child);
	table_close(parent, AccessShareLock);

	/* A key that the transaction has removed is also locked as a row. */
	modes = key != 0 ? paxos_row_locks_modes(key, PX_LOCK_ROW) : 0;
	return modes != 0 && (modes & ~NEW_VALUE) == 0 && allows_no_orphans(fk->conoid);
}

bool
paxos_has_new_parent(Relation rel, TupleTableSlot *row)
{
	/* Any access to the catalogs can free the list. */
	for (int i = 0; paxos_row_locks_mark() > 0 && i < list_length(RelationGetFKeyList(rel)); i++)
	{
		ForeignKeyCacheInfo fk = *list_nth_node(ForeignKeyCacheInfo, RelationGetFKeyList(rel), i);

		if (paxos_lock_keys_all_have(paxos_lock_keys(rel), fk.conkey, fk.nkeys) &&
			refers_to_new_row(rel, &fk, row))
			return true;
	}
	return false;
}
