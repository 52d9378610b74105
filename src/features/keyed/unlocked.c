/*
 * unlocked.c
 *	  Rows on which a call depends although it has no lock on them: absent ones, and those that the caller may only read.
 *
 * They are treated like the lookups of a SERIALIZABLE transaction, by their key in the window (protocol.md § 6.1).
 *
 * No state.
 */
#include "postgres.h"

#include "access/table.h"
#include "access/xact.h"
#include "catalog/pg_inherits.h"
#include "executor/executor.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "base/require.h"
#include "core/px_table.h"
#include "keyed/unlocked.h"
#include "replicated/history.h"
#include "replicated/turn.h"
#include "replicated/watermark.h"
#include "row_locks/lock_key.h"
#include "row_locks/transaction.h"
#include "tables/table.h"
#include "values/value_text.h"
#include "writeset/capture.h"

px_slot
paxos_unlocked_since(void)
{
	Relation rel;
	px_slot shown;

	if (!IsolationUsesXactSnapshot())
		return paxos_turn_base();
	rel = paxos_open_internal("replicated", AccessShareLock);
	shown = paxos_replicated_applied(rel, GetTransactionSnapshot());
	table_close(rel, AccessShareLock);
	return shown;
}

/* A row with nothing but the key.  The columns of a partition can be in another order. */
static TupleTableSlot *
row_of_key(const PaxosCallOp *op, Relation rel)
{
	TupleTableSlot *row =
		MakeSingleTupleTableSlot(CreateTupleDescCopy(RelationGetDescr(rel)), &TTSOpsVirtual);

	ExecStoreAllNullTuple(row);
	for (int i = 0; i < op->key.n; i++)
	{
		int at = get_attnum(RelationGetRelid(rel), op->key.column[i]->name) - 1;

		row->tts_values[at] = paxos_fixed_input(op->key.column[i]->base, -1, op->key.at[i].text);
		row->tts_isnull[at] = false;
	}
	return row;
}

static bool
belongs_in(Relation partition, TupleTableSlot *row)
{
	EState *estate = CreateExecutorState();
	ResultRelInfo target = {.type = T_ResultRelInfo, .ri_RelationDesc = partition};
	bool belongs = ExecPartitionCheck(&target, row, estate, false);

	FreeExecutorState(estate);
	return belongs;
}

/*
 * Opens the table that would have the row, or returns NULL.  The primary key includes the partition key.  Versions of
 * keys change with paxos.kv, and are not in the window themselves.
 */
static Relation
open_home(const PaxosCallOp *op, Oid relid, TupleTableSlot **row)
{
	bool is_version = op->table->table_id == PAXOS_KV_VERSION_TABLE_ID;
	Relation rel =
		table_open(is_version ? paxos_table_relid(PAXOS_KV_TABLE_ID) : relid, AccessShareLock);
	Relation home = NULL;
	ListCell *lc;

	*row = row_of_key(op, rel);
	if (relid != op->table->relid && !belongs_in(rel, *row))
	{
		table_close(rel, AccessShareLock);
		return NULL;
	}
	if (rel->rd_rel->relkind != RELKIND_PARTITIONED_TABLE)
		return rel;
	foreach (lc, find_inheritance_children(relid, NoLock))
	{
		if (home == NULL)
			home = open_home(op, lfirst_oid(lc), row);
	}
	table_close(rel, NoLock);
	return home;
}

void
paxos_unlocked_reserve(const PaxosCallOp *op)
{
	TupleTableSlot *row;
	Relation rel = paxos_row_locks_wanted() ? open_home(op, op->table->relid, &row) : NULL;
	PaxosLockKeys *keys = rel != NULL ? paxos_lock_keys(rel) : NULL;

	if (keys != NULL)
	{
		PaxosRowLocks wanted = {paxos_lock_keys_table_id(keys), op->table->name};

		paxos_row_locks_add(&wanted, paxos_lock_key(keys, 0, row),
							PX_LOCK_UNIQUE | PX_LOCK_NO_KEY_UPDATE);
		paxos_writeset_locks(RelationGetRelid(rel));
		(void) paxos_row_locks_acquire(&wanted, LockWaitBlock);
	}
	if (rel != NULL)
		table_close(rel, NoLock);
}

/* Returns false if no partition could have the row. */
static bool
find_key(const PaxosCallOp *op, Oid *relid, uint64 *key)
{
	TupleTableSlot *row;
	Relation rel = open_home(op, op->table->relid, &row);

	if (rel == NULL)
		return false;
	*relid = RelationGetRelid(rel);
	*key = paxos_key_of_row(paxos_keys_of(rel, paxos_table_id(*relid)), row);
	table_close(rel, NoLock);
	return true;
}

bool
paxos_unlocked_has_changed(const PaxosCallOp *op, px_slot since)
{
	px_slot base = paxos_turn_base();
	uint64 keys[2];
	Oid relid;

	if (base <= since || !find_key(op, &relid, &keys[0]))
		return false;
	keys[1] = px_key_whole(paxos_table_id(relid));
	return paxos_history_search(since, base, keys, lengthof(keys)) != PX_HISTORY_UNCHANGED;
}

void
paxos_unlocked_rely_on(const PaxosCallOp *op, px_slot since)
{
	uint64 key;
	Oid relid;

	if (find_key(op, &relid, &key))
		paxos_writeset_relies_on(relid, key, since);
}
