/*
 * known.c
 *	  Conditions of paxos_update_if(), paxos_txn() and their kin that nodes might decide
 *	  differently: '{"name <": "m"}' under a collation of the operating system.
 *
 * Every node carries out a command by itself, so a comparison in it must come out alike
 * everywhere; the order of text does not, while one node has a newer C library or ICU than
 * another (values/portable.c).  So the session compares, once, and what travels is the outcome
 * for the values it knows: "if the column has this value the condition is true; if that, false;
 * with any other begin anew".  At the slot only bytes are compared.
 *
 * What it knows first is the row as it is on this node.  If another value is there at the slot,
 * the command has no effect and answers with that value.  The session learns it, looks at the row
 * again, which may have changed further, and sends the command once more (keyed/call_fast.c).
 * The answer is needed besides the look: in a transaction an operation may meet what one before it
 * in the same command has written, and no look at the table would ever find that.
 *
 * A value is named by a digest of its text, for it may be larger than a command.
 *
 * Owns: op->known.  Not its business: which comparisons these are (values/portable.c); going
 * through a group at the slot (keyed/column.c).
 *
 * Invariants:
 * - What is known of a value is true for ever, by this session's library.  So a look may be as
 *	 old or as wrong as it likes, and costs no more than another round.
 * - Nothing is locked when it is done: the session is about to wait for the learner.
 *
 * No state.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/relation.h"
#include "access/tableam.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"
#include "utils/typcache.h"

#include "apply/open_table.h"
#include "base/compat.h"
#include "command/command.h"
#include "command/result.h"
#include "keyed/columns.h"
#include "keyed/known.h"
#include "keyed/known_row.h"
#include "tables/table.h"
#include "values/value_text.h"

/* The longest list of conditions that decodes (command/command.c). */
#define MAX_ENTRIES (MaxHeapAttributeNumber * (PAXOS_MAX_KNOWN + 1))

/* ------------------------------------------------------------------
 * What is known
 * ------------------------------------------------------------------
 */

/* A comparison with a null needs no library. */
static bool
is_doubtful(const PaxosApiTable *t, const PaxosColumn *condition)
{
	const PaxosApiColumn *c = &t->columns[condition->attnum - 1];

	if (condition->isnull || condition->op == PAXOS_COND_EXPRESSION)
		return false;
	return condition->op == PAXOS_COND_EQ || condition->op == PAXOS_COND_NE ? !c->equal_alike
																			: !c->ordered_alike;
}

/* Not by the column's own input function: a domain may have become stricter than its values. */
static bool
holds(const PaxosApiColumn *c, const PaxosColumn *condition, const char *text)
{
	Oid type = getBaseType(c->type);
	TypeCacheEntry *entry = lookup_type_cache(type, TYPECACHE_CMP_PROC_FINFO);
	Datum have = paxos_fixed_input(type, -1, text);
	Datum want = paxos_fixed_input(type, -1, condition->text);

	return paxos_known_meets(condition->op, DatumGetInt32(FunctionCall2Coll(
												&entry->cmp_proc_finfo, c->collation, have, want)));
}

/* At the head of its group; the oldest goes when there are too many. */
static void
put_known(PaxosKeyedOp *op, PaxosColumn *group, AttrNumber attnum, bool true_with, char *digest)
{
	int n = 0;

	while (!group[n].isnull)
		n++;
	if (n == PAXOS_MAX_KNOWN)
		memmove(group + 1, group, sizeof(PaxosColumn) * (n - 1));
	else if (op->n_known >= MAX_ENTRIES)
		ereport(ERROR,
				(errcode(ERRCODE_PROGRAM_LIMIT_EXCEEDED), errmsg("too many conditions on one row"),
				 errhint("Use fewer conditions, or UPDATE or DELETE.")));
	else
	{
		memmove(group + 1, group, sizeof(PaxosColumn) * (op->known + op->n_known - group));
		op->n_known++;
	}
	group->attnum = attnum;
	group->op = true_with ? PAXOS_COND_KNOWN_TRUE : PAXOS_COND_KNOWN_FALSE;
	group->isnull = false;
	group->text = digest;
}

static bool
is_known(const PaxosColumn *group, const char *digest)
{
	for (; !group->isnull; group++)
	{
		if (strcmp(group->text, digest) == 0)
			return true;
	}
	return false;
}

/* What this value of the column means for each condition on it. */
static void
learn_value(PaxosKeyedOp *op, const PaxosApiTable *t, const PaxosApiColumn *c, const char *text,
			MemoryContext keep)
{
	char *digest = paxos_known_digest(text);
	PaxosColumn *group = op->known;

	/* the groups stand behind the others, in the order of their conditions */
	while (group->op != PAXOS_COND_KNOWN_TRUE && group->op != PAXOS_COND_KNOWN_FALSE)
		group++;
	for (int i = 0; i < op->n_conditions; i++)
	{
		const PaxosColumn *condition = &op->conditions[i];

		if (!is_doubtful(t, condition))
			continue;
		if (condition->attnum == c->attnum && !is_known(group, digest))
			put_known(op, group, c->attnum, holds(c, condition, text),
					  MemoryContextStrdup(keep, digest));
		while (!group->isnull)
			group++;
		group++;
	}
}

/* ------------------------------------------------------------------
 * The row
 * ------------------------------------------------------------------
 */

static bool
find_row(const PaxosKeyedOp *op, PaxosApiTable *t, Relation rel, TupleTableSlot *row)
{
	ScanKeyData keys[INDEX_MAX_KEYS];
	Relation index;
	IndexScanDesc scan;
	bool found;

	index = index_open(PaxosPrimaryKeyIndex(rel), AccessShareLock);
	paxos_primary_key_scan(index, keys);
	for (int i = 0; i < t->n_key; i++)
		keys[i].sk_argument =
			paxos_fixed_input(t->key[i]->type, t->key[i]->typmod, op->key[i].text);

	/*
	 * What is committed now, whatever the snapshot of the statement is.  It sees a row that is
	 * being replaced perhaps not at all, and leaves nothing for SERIALIZABLE to judge.
	 */
	scan = PaxosIndexBeginScan(rel, index, SnapshotSelf, t->n_key);
	index_rescan(scan, keys, t->n_key, NULL, 0);
	found = index_getnext_slot(scan, ForwardScanDirection, row);
	index_endscan(scan);
	index_close(index, AccessShareLock);
	return found;
}

static void
look_at_row(PaxosKeyedOp *op, PaxosApiTable *t, Relation rel, MemoryContext keep)
{
	TupleTableSlot *row = table_slot_create(rel, NULL);

	if (find_row(op, t, rel, row))
	{
		for (int i = 0; i < op->n_conditions; i++)
		{
			AttrNumber attnum = op->conditions[i].attnum;
			PaxosApiColumn *c = &t->columns[attnum - 1];
			bool isnull;
			Datum value;

			if (!is_doubtful(t, &op->conditions[i]))
				continue;
			value = slot_getattr(row, attnum, &isnull);
			if (!isnull)
				learn_value(op, t, c, paxos_fixed_output(&c->output, value), keep);
		}
	}
	ExecDropSingleTupleTableSlot(row);
}

void
paxos_known_look(PaxosKeyedOp *op, PaxosApiTable *t, Relation rel)
{
	MemoryContext caller = CurrentMemoryContext;
	MemoryContext cxt;
	int doubtful = 0;

	for (int i = 0; i < op->n_conditions; i++)
		doubtful += is_doubtful(t, &op->conditions[i]);
	if (doubtful == 0)
		return;

	op->known_for = t->generation;

	/* The others come first: where one of them is false nobody needs to know more. */
	op->known = palloc_array(PaxosColumn, op->n_conditions + doubtful * PAXOS_MAX_KNOWN);
	for (int i = 0; i < op->n_conditions; i++)
	{
		if (!is_doubtful(t, &op->conditions[i]))
			op->known[op->n_known++] = op->conditions[i];
	}
	for (int i = 0; i < op->n_conditions; i++)
	{
		PaxosColumn *null = &op->known[op->n_known];

		if (!is_doubtful(t, &op->conditions[i]))
			continue;
		paxos_api_put_null(null, &t->columns[op->conditions[i].attnum - 1]);
		null->op =
			op->conditions[i].op == PAXOS_COND_NE ? PAXOS_COND_KNOWN_TRUE : PAXOS_COND_KNOWN_FALSE;
		op->n_known++;
	}

	cxt = AllocSetContextCreate(caller, "paxos known", ALLOCSET_DEFAULT_SIZES);
	MemoryContextSwitchTo(cxt);
	look_at_row(op, t, rel, caller);
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(cxt);
}

/* ------------------------------------------------------------------
 * The answer
 * ------------------------------------------------------------------
 */

/*
 * 'met': what the answer says, if this is the operation that it speaks of.  False: its table may not be
 * what it was, so the key and the groups may no longer fit.
 */
static bool
learn_for(PaxosKeyedOp *op, const PaxosCommandResult *met, MemoryContext keep)
{
	Oid relid = paxos_table_relid(op->table_id);
	PaxosApiTable *t;
	Relation rel;
	bool same;

	if (op->known == NULL)
		return true;
	if (!OidIsValid(relid))
		return false;
	t = paxos_api_open(relid, &rel);
	same = t->generation == op->known_for;
	if (same)
	{
		PaxosApiColumn *c =
			met != NULL ? paxos_api_column(t, met->column_name, (int) strlen(met->column_name))
						: NULL;

		if (c != NULL && met->detail != NULL)
			learn_value(op, t, c, met->detail, keep);
		look_at_row(op, t, rel, keep);
	}
	relation_close(rel, AccessShareLock);
	return same;
}

bool
paxos_known_learn(PaxosCommand *command, const PaxosCommandResult *result)
{
	MemoryContext caller = CurrentMemoryContext;
	MemoryContext cxt;
	PaxosKeyedList single = {1, &command->u.keyed};
	PaxosKeyedList *lists[3] = {&single, NULL, NULL};
	int at = 0;
	int met;
	bool same = true;

	if (result->column_name == NULL || result->unreadable)
		return false;
	met = result->constraint_name != NULL ? atoi(result->constraint_name) : 0;
	if (command->kind == PAXOS_COMMAND_TXN)
	{
		lists[0] = &command->u.txn.comparisons;
		lists[1] = &command->u.txn.then_ops;
		lists[2] = &command->u.txn.else_ops;
	}

	cxt = AllocSetContextCreate(caller, "paxos known", ALLOCSET_DEFAULT_SIZES);
	MemoryContextSwitchTo(cxt);
	for (int i = 0; i < lengthof(lists) && lists[i] != NULL; i++)
	{
		for (int j = 0; j < lists[i]->n && same; j++)
			same = learn_for(&lists[i]->ops[j], at++ == met ? result : NULL, caller);
	}
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(cxt);
	return same;
}
