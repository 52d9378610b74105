/*
 * change.c
 *	  paxos.change: what became of the rows of recorded tables, in the order of the log.
 *
 * Owns: how changes are written.  Not its business: which tables are recorded (tables/change_feed.c), who
 * reads them (changes/read.c), and when they go.
 *
 * Whoever changes a row of a recorded table writes down the row before and after, in the transaction
 * that changes it.  So the table and its history are never apart, whatever happens to that transaction.
 * A learner knows the position of the change.  A session that commits its own write set does not know
 * it yet: it writes the rows under a number of its transaction, which is negative, and in its turn one
 * row for each table that says at which position they are to be read.  That is all that its turn takes
 * longer.
 *
 * What is recorded is the same on every node, though it may stand otherwise: of each row that a
 * transaction has changed, how it was before the transaction and how the transaction left it, in the
 * order of the write set.
 *
 * A transaction that changes definitions is another matter.  Its rows may have been of other columns
 * half way, so of its tables nothing is said but that they have changed.
 *
 * State: the position at hand, in memory.  A crash loses it with the transaction.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/indexing.h"
#include "nodes/pg_list.h"
#include "utils/builtins.h"
#include "utils/memutils.h"
#include "utils/rel.h"

#include "base/shmem.h"
#include "base/stand_aside.h"
#include "command/row_json.h"
#include "replicated/change.h"
#include "replicated/own_table.h"
#include "tables/readable.h"
#include "tables/change_feed.h"
#include "tables/table.h"

/* Bits of a transaction's number in that of its changes; the node's is above them. */
#define XID_BITS 46

static int64 at = 0; /* 0: nothing is recorded */
static uint64 log_time = 0;
static int32 number = 0; /* of the next change at this position */

/* Session: tables for which it has recorded something. */
static int n_changed = 0;
static int64 *changed = NULL;

/* ------------------------------------------------------------------
 * Where it is recorded
 * ------------------------------------------------------------------
 */

/* Commands that take no position of their own share that of the next one. */
void
paxos_change_begin(int64 position, uint64 log_time_us)
{
	if (position != at)
		number = 0;
	at = position;
	log_time = log_time_us;
}

int64
paxos_change_position(void)
{
	return at;
}

void
paxos_change_begin_here(void)
{
	uint64 xid = U64FromFullTransactionId(GetTopFullTransactionId());

	at = -(int64) ((uint64) paxos_shared->node_id << XID_BITS |
				   (xid & ((UINT64CONST(1) << XID_BITS) - 1)));
	log_time = 0;
	number = 0;
	n_changed = 0;
	changed = NULL;
}

/* The learner waits for nobody; a session waits as others do. */
static Relation
open_changes(void)
{
	Oid index;

	if (paxos_applying)
		return paxos_own_table("change", "change_pkey", &index);
	return table_open(paxos_internal_relid("change"), RowExclusiveLock);
}

/*
 * What jsonb cannot hold even as a string would keep everybody from reading on, and twice that is no row.
 * No statement makes such rows; a definition can.
 */
static Datum
image(TupleTableSlot *row)
{
	char *json = paxos_row_json(row);

	if (strlen(json) > PAXOS_MAX_JSONB_STRING)
		ereport(ERROR, (errcode(ERRCODE_PROGRAM_LIMIT_EXCEEDED),
						errmsg("row is too large for its change to be recorded"),
						errdetail("As JSON it has %zu bytes; it may have %d.", strlen(json),
								  PAXOS_MAX_JSONB_STRING),
						errhint("paxos_record_changes() can end the recording of the table.")));
	return CStringGetTextDatum(json);
}

static void
put(int64 table_id, char op, TupleTableSlot *old, TupleTableSlot *new, int64 rows)
{
	Relation rel = open_changes();
	Datum values[PAXOS_CHANGE_COLUMNS] = {0};
	bool nulls[PAXOS_CHANGE_COLUMNS] = {false};
	HeapTuple tuple;

	values[PAXOS_CHANGE_TABLE_ID - 1] = Int64GetDatum(table_id);
	values[PAXOS_CHANGE_POSITION - 1] = Int64GetDatum(at);
	values[PAXOS_CHANGE_NUMBER - 1] = Int32GetDatum(number++);
	values[PAXOS_CHANGE_OP - 1] = CharGetDatum(op);
	values[PAXOS_CHANGE_LOG_TIME - 1] = Int64GetDatum((int64) log_time);
	if (old != NULL)
		values[PAXOS_CHANGE_OLD - 1] = image(old);
	if (new != NULL)
		values[PAXOS_CHANGE_NEW - 1] = image(new);
	values[PAXOS_CHANGE_ROWS - 1] = Int64GetDatum(rows);
	nulls[PAXOS_CHANGE_OLD - 1] = old == NULL;
	nulls[PAXOS_CHANGE_NEW - 1] = new == NULL;
	nulls[PAXOS_CHANGE_ROWS - 1] = rows == 0;
	tuple = heap_form_tuple(RelationGetDescr(rel), values, nulls);
	CatalogTupleInsert(rel, tuple);
	heap_freetuple(tuple);
	table_close(rel, NoLock);
}

void
paxos_change_decided(int64 position, uint64 log_time_us)
{
	int64 rows = at;

	at = position;
	log_time = log_time_us;
	for (int i = 0; i < n_changed; i++)
		put(changed[i], PAXOS_CHANGE_SET, NULL, NULL, rows);
	at = 0;
	n_changed = 0;
}

/* ------------------------------------------------------------------
 * What is recorded
 * ------------------------------------------------------------------
 */

static void
record(int64 table_id, char op, TupleTableSlot *old, TupleTableSlot *new)
{
	TupleTableSlot *row = new != NULL ? new : old;
	int i = 0;

	if (at == 0)
		return;
	put(table_id, op, old, new,
		row == NULL ? PAXOS_LAYOUT_UNKNOWN : paxos_layout_of(row->tts_tupleDescriptor));
	if (at > 0)
		return;
	while (i < n_changed && changed[i] != table_id)
		i++;
	if (i < n_changed)
		return;
	changed = changed == NULL ? MemoryContextAlloc(TopTransactionContext, sizeof(int64))
							  : repalloc(changed, sizeof(int64) * (n_changed + 1));
	changed[n_changed++] = table_id;
}

void
paxos_change_row(int64 table_id, TupleTableSlot *old, TupleTableSlot *new)
{
	if (old != NULL || new != NULL)
		record(table_id,
			   old == NULL   ? PAXOS_CHANGE_INSERT
			   : new == NULL ? PAXOS_CHANGE_DELETE
							 : PAXOS_CHANGE_UPDATE,
			   old, new);
}

void
paxos_change_note(int64 table_id, char op)
{
	Oid relid = at == 0 ? InvalidOid : paxos_table_relid(table_id);

	if (OidIsValid(relid) && paxos_is_recorded(relid))
		record(table_id, op, NULL, NULL);
}

void
paxos_change_truncates(const PaxosWriteSet *set)
{
	for (int i = 0; i < set->n_tables; i++)
	{
		if ((set->tables[i].hold & PAXOS_TABLE_TRUNCATED) != 0)
			paxos_change_note(set->tables[i].table_id, PAXOS_CHANGE_TRUNCATE);
	}
}

/* May rows be others than before, or have other names for their columns? */
static bool
changes_rows(const PaxosDdlOp *op)
{
	return op->kind == PAXOS_DDL_ALTER || op->kind == PAXOS_DDL_ALTER_KEYS ||
		   (op->kind == PAXOS_DDL_ALTER_OBJECT && (op->flags & PAXOS_DDL_VALUES) != 0);
}

void
paxos_change_defines(const PaxosDdlOp *op)
{
	for (int i = 0; changes_rows(op) && i < op->n_tables; i++)
		paxos_change_note(op->table_ids[i], PAXOS_CHANGE_ALTER);
}

/* Definitions that came in parts before have their tables among the set's. */
void
paxos_change_set_defines(const PaxosWriteSet *set)
{
	List *tables = NIL;
	ListCell *lc;

	for (int i = 0; i < set->n_tables; i++)
	{
		if ((set->tables[i].hold &
			 (PAXOS_TABLE_CHANGED | PAXOS_TABLE_TRUNCATED | PAXOS_TABLE_MANY)) != 0)
			tables = lappend(tables, &set->tables[i].table_id);
	}
	for (int i = 0; i < set->n_steps; i++)
	{
		const PaxosDdlOp *op = &set->steps[i].ddl;

		for (int j = 0; set->steps[i].defines && changes_rows(op) && j < op->n_tables; j++)
			tables = lappend(tables, &op->table_ids[j]);
	}
	foreach (lc, tables)
	{
		int64 table_id = *(int64 *) lfirst(lc);
		bool again = false;

		for (int i = 0; i < foreach_current_index(lc); i++)
			again |= *(int64 *) list_nth(tables, i) == table_id;
		if (!again)
			paxos_change_note(table_id, PAXOS_CHANGE_ALTER);
	}
}
