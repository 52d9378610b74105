/*
 * row_lock.c
 *	  Cluster-wide row locks for keyed operations.
 *
 * A keyed operation is executed at its slot, where it would cancel a transaction that holds its row.  So it waits
 * for such transactions before it is sent.  Keyed operations do not wait for each other.
 *
 * Only the primary key is known before the slot.  An operation that may change another unique value locks all
 * unique values of the table.  SQL statements avoid that by taking the ordinary path.
 *
 * No state.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/relation.h"
#include "executor/tuptable.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"

#include "base/compat.h"
#include "base/require.h"
#include "ddl/catalog/definition.h"
#include "keyed/recheck.h"
#include "keyed/row_lock.h"
#include "row_locks/access_method.h"
#include "row_locks/lock_key.h"
#include "row_locks/transaction.h"
#include "session/command_lock.h"
#include "tables/table.h"
#include "values/value_text.h"

static bool
sets_unique_column(const PaxosLockKeys *keys, Relation rel, const PaxosKeyedOp *op)
{
	TupleDesc desc = RelationGetDescr(rel);

	for (int i = 0; i < op->n_sets; i++)
	{
		if (paxos_lock_keys_use(keys, op->sets[i].attnum))
			return true;
	}
	for (int i = 0; i < desc->natts; i++)
	{
		if (TupleDescAttr(desc, i)->attgenerated && paxos_lock_keys_use(keys, (AttrNumber) (i + 1)))
			return true;
	}
	return false;
}

static bool
changes_other_unique_values(const PaxosLockKeys *keys, Relation rel, const PaxosKeyedOp *op)
{
	return paxos_lock_keys_count(keys) > 1 &&
		   (op->verb != PAXOS_VERB_UPDATE || sets_unique_column(keys, rel, op));
}

bool
paxos_keyed_can_lock(Relation rel, const PaxosKeyedOp *op)
{
	const PaxosLockKeys *keys = paxos_row_locks_wanted() ? paxos_lock_keys(rel) : NULL;

	return keys == NULL || !changes_other_unique_values(keys, rel, op);
}

/* Returns 0 if the key is not known before the slot, or names no row. */
static uint64
primary_key(PaxosLockKeys *keys, Relation rel, const PaxosKeyedOp *op)
{
	TupleDesc desc = RelationGetDescr(rel);
	TupleTableSlot *row = ExecStoreAllNullTuple(paxos_lock_keys_slot(keys));
	uint64 key;

	for (int i = 0; i < op->n_key; i++)
	{
		const PaxosColumn *column = &op->key[i];

		if (column->isnull || column->op == PAXOS_VALUE_EXPRESSION ||
			column->attnum > desc->natts || TupleDescAttr(desc, column->attnum - 1)->attisdropped)
			continue;
		row->tts_values[column->attnum - 1] = paxos_fixed_input(
			getBaseType(TupleDescAttr(desc, column->attnum - 1)->atttypid), -1, column->text);
		row->tts_isnull[column->attnum - 1] = false;
	}
	key = paxos_lock_key(keys, 0, row);
	ExecClearTuple(row);
	return key;
}

static uint8
modes_of(const PaxosLockKeys *keys, Relation rel, const PaxosKeyedOp *op)
{
	uint8 modes = op->verb == PAXOS_VERB_UPDATE ? 0 : PX_LOCK_UNIQUE;

	if (op->verb == PAXOS_VERB_DELETE || sets_unique_column(keys, rel, op))
		return modes | PX_LOCK_UPDATE;
	return modes | PX_LOCK_NO_KEY_UPDATE;
}

/* If so, the operation fails at its slot, and its values may not be of the columns' types. */
static bool
is_outdated(const PaxosKeyedOp *op, Relation rel)
{
	Oid primary = PaxosPrimaryKeyIndex(rel);
	Relation index;
	uint32 definition;

	if (op->definition == 0 || !OidIsValid(primary))
		return false;
	index = index_open(primary, AccessShareLock);
	definition = paxos_definition_of(rel, index);
	index_close(index, AccessShareLock);
	return definition != op->definition;
}

/* These operations are for one definition of a table.  Its lock is not kept during the wait. */
static List *
add_rows(List *rows, const PaxosKeyedOp *ops, int n)
{
	Relation rel = try_relation_open(paxos_table_relid(ops[0].table_id), AccessShareLock);
	PaxosRowLocks wanted = {.table_id = ops[0].table_id, .keyed = true};
	PaxosLockKeys *keys;

	if (rel == NULL)
		return rows; /* the slot will say so */
	keys = is_outdated(&ops[0], rel) ? NULL : paxos_lock_keys(rel);
	wanted.table_name = pstrdup(RelationGetRelationName(rel));
	for (int i = 0; keys != NULL && paxos_lock_keys_have_primary(keys) && i < n; i++)
	{
		uint64 key = PaxosVerbWrites(ops[i].verb) ? primary_key(keys, rel, &ops[i]) : 0;

		if (key != 0)
			paxos_row_locks_add(&wanted, key, modes_of(keys, rel, &ops[i]));
		if (PaxosVerbWrites(ops[i].verb) && changes_other_unique_values(keys, rel, &ops[i]))
			wanted.table_modes = PX_LOCK_UNIQUE;
	}
	relation_close(rel, AccessShareLock);
	return lappend(rows, memcpy(palloc(sizeof(wanted)), &wanted, sizeof(wanted)));
}

static List *
add_list(List *rows, const PaxosKeyedOp *ops, int n)
{
	for (int first = 0, next = 1; first < n; first = next++)
	{
		while (next < n && ops[next].table_id == ops[first].table_id &&
			   ops[next].definition == ops[first].definition)
			next++;
		if (!PaxosTableIsKept(ops[first].table_id))
			rows = add_rows(rows, ops + first, next - first);
	}
	return rows;
}

static List *
rows_of(const PaxosCommand *command)
{
	List *rows;

	if (command->kind == PAXOS_COMMAND_KEYED)
		return add_list(NIL, &command->u.keyed, 1);
	if (command->kind == PAXOS_COMMAND_LIST)
		return add_list(NIL, command->u.list.ops, command->u.list.n);
	if (command->kind != PAXOS_COMMAND_TXN)
		return NIL;
	rows = add_list(NIL, command->u.txn.then_ops.ops, command->u.txn.then_ops.n);
	return add_list(rows, command->u.txn.else_ops.ops, command->u.txn.else_ops.n);
}

/* LOCK TABLE takes the table, then its command lock, and then rows.  Any other order could deadlock. */
List *
paxos_keyed_lock(const PaxosCommand *command)
{
	List *rows = paxos_row_locks_wanted() ? rows_of(command) : NIL;
	List *command_locks = paxos_command_lock(command);
	ListCell *lc;

	/* A command whose privileges have changed will not be sent, so it must not make others wait. */
	foreach (lc, rows != NIL && paxos_recheck(command) == NULL ? rows : NIL)
		(void) paxos_row_locks_acquire(lfirst(lc), LockWaitBlock);
	list_free_deep(rows);
	return command_locks;
}
