/*
 * new_rows.c
 *	  Rows of a write set that no table has yet, stored many at a time: a page of the table is
 *	  filled and logged at once, as by COPY.
 *
 * Owns: the rows that wait to be stored, and how they are.  Not its business: which rows are new,
 * which their set says of a table (PAXOS_TABLE_NEW_ROWS), and what they contain
 * (apply/write_set.c).
 *
 * A row that is new is not looked for, and no other row has to leave before it comes.  If one is
 * there all the same, then this node's tables differ from those of others, and the unique index says
 * so.  The slot is tried again then, and each row is looked for and replaced, so that a node is not
 * stopped for ever by what it has too much.
 *
 * State: with the open table, which an error takes along with the transaction; and whether the last
 * attempt ended in one.
 */
#include "postgres.h"

#include "access/heapam.h"
#include "access/hio.h"
#include "access/tableam.h"
#include "access/xact.h"
#include "executor/executor.h"
#include "storage/bufmgr.h"
#include "utils/rel.h"

#include "apply/new_rows.h"
#include "apply/store.h"
#include "apply/write_set.h"
#include "base/compat.h"

/* So many fill several pages; more save no more. */
#define MOST_ROWS 256

/* From so many on it is worth while to remember the page for the next ones. */
#define MANY_ROWS 32

struct PaxosNewRows
{
	int n;
	int made;
	TupleTableSlot *rows[MOST_ROWS];
	BulkInsertState bulk;
};

static bool storing = false;

bool
paxos_new_rows_failed(void)
{
	return storing;
}

void
paxos_new_rows_forgive(void)
{
	storing = false;
}

bool
paxos_new_rows_full(const PaxosApplyTable *t)
{
	return t->new_rows != NULL && t->new_rows->n == MOST_ROWS;
}

TupleTableSlot *
paxos_new_rows_next(PaxosApply *apply, PaxosApplyTable *t)
{
	MemoryContext old = MemoryContextSwitchTo(apply->cxt);
	PaxosNewRows *new = t->new_rows;

	if (new == NULL)
		new = t->new_rows = palloc0(sizeof(PaxosNewRows));
	if (new->n == new->made)
		new->rows[new->made++] = table_slot_create(t->rel, NULL);
	MemoryContextSwitchTo(old);
	return new->rows[new->n++];
}

/*
 * Its ring of buffers is for who loads a table beside others' work: it has WAL flushed whenever it
 * comes round, which the learner need not wait for.
 */
static BulkInsertState
begin_bulk(PaxosApply *apply)
{
	MemoryContext old = MemoryContextSwitchTo(apply->cxt);
	BulkInsertState bulk = GetBulkInsertState();

	FreeAccessStrategy(bulk->strategy);
	bulk->strategy = NULL;
	MemoryContextSwitchTo(old);
	return bulk;
}

/* As on the origin, older snapshots see the new rows of a materialized view, and not an empty one. */
static bool
is_being_refreshed(Relation rel)
{
	return rel->rd_rel->relkind == RELKIND_MATVIEW &&
		   PaxosNewFileSubid(rel) == GetCurrentSubTransactionId();
}

/* The heap can hide rows from logical decoding only one at a time. */
static void
insert_rows(const PaxosApplyTable *t, PaxosNewRows *new)
{
	int options = t->insert_options | (is_being_refreshed(t->rel) ? TABLE_INSERT_FROZEN : 0);

	if ((options & TABLE_INSERT_NO_LOGICAL) == 0)
	{
		table_multi_insert(t->rel, new->rows, new->n, GetCurrentCommandId(true), options,
						   new->bulk);
		return;
	}
	for (int i = 0; i < new->n; i++)
		table_tuple_insert(t->rel, new->rows[i], GetCurrentCommandId(true), options, new->bulk);
}

void
paxos_new_rows_store(PaxosApply *apply, PaxosApplyTable *t)
{
	PaxosNewRows *new = t->new_rows;

	if (new == NULL || new->n == 0)
		return;
	if (new->bulk == NULL &&new->n >= MANY_ROWS)
		new->bulk = begin_bulk(apply);
	storing = true;
	for (int i = 0; i < new->n; i++)
		paxos_apply_clear_keys(apply, t, new->rows[i]);
	insert_rows(t, new);
	for (int i = 0; i < new->n; i++)
	{
		paxos_apply_before_row(NULL, 0);
		ResetPerTupleExprContext(apply->estate);
		paxos_apply_index(apply, t, new->rows[i]);
		ExecClearTuple(new->rows[i]);
	}
	new->n = 0;
	CommandCounterIncrement();
	storing = false;
}

void
paxos_new_rows_end(PaxosApplyTable *t)
{
	PaxosNewRows *new = t->new_rows;

	if (new == NULL || new->bulk == NULL)
		return;
	FreeBulkInsertState(new->bulk);
	new->bulk = NULL;
}

void
paxos_new_rows_drop(PaxosApplyTable *t)
{
	PaxosNewRows *new = t->new_rows;

	for (int i = 0; new != NULL &&i < new->made; i++)
		ExecDropSingleTupleTableSlot(new->rows[i]);
}
