/*
 * row.c
 *	  The blocks that the change of one row will read.
 *
 * Each is found in the one before:
 *
 *	1. the leaf with the row's key;
 *	2. the heap blocks to which that points;
 *	3. the leaves that get new entries.  An update needs none if it is HOT, and only the old row can tell.
 *
 * A row remembers its stage and no place, so DDL between two steps does no harm.  Each step repeats the earlier ones,
 * which by then read nothing.
 *
 * An index is often in the kernel's cache when its table is not.  Its leaves are then read at once, so that the request
 * for the heap is not delayed.
 *
 * State: whether leaves have lately come from the disk.
 */
#include "postgres.h"

#include "access/tableam.h"
#include "executor/instrument.h"
#include "executor/tuptable.h"
#include "storage/bufmgr.h"
#include "utils/datum.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "prefetch/btree.h"
#include "prefetch/row.h"
#include "values/value_text.h"

/* Versions of a row that have their own index entries. */
#define MOST_PLACES 4

/* A longer text counts as unknown.  Few of them fit into an index. */
#define MOST_TEXT_BYTES (BLCKSZ / 2)

/* Leaves that were requested in time do not make the process sleep either. */
#define LEAVES_AFTER_WAIT 32

static int slow_leaves = 0; /* so many are still expected to come from the disk */

/* The indexed columns of a row, by attribute number. */
typedef struct Values
{
	NullableDatum *of;
	Bitmapset *known;
} Values;

PaxosPrefetchRow
paxos_prefetch_row_of_op(const PaxosKeyedOp *op)
{
	bool inserts = op->n_row > 0;

	return (PaxosPrefetchRow){.table_id = op->table_id,
							  .n_key = op->verb == PAXOS_VERB_INSERT_NEW ? 0 : op->n_key,
							  .key = op->key,
							  .n_values = inserts ? op->n_row : op->n_sets,
							  .values = inserts ? op->row : op->sets,
							  .given = inserts ? PAXOS_VALUE_GIVEN : PAXOS_SET_ASSIGN,
							  .inserts = inserts,
							  .updates = op->n_sets > 0};
}

PaxosPrefetchRow
paxos_prefetch_row_of_set(const PaxosWriteSet *body, int number)
{
	const PaxosSetRow *row = &body->rows[number];
	bool present = row->what == PAXOS_ROW_PRESENT;
	bool is_new;

	if (row->table == PAXOS_NO_TABLE)
		return (PaxosPrefetchRow){0};
	is_new = present && (body->tables[row->table].hold & PAXOS_TABLE_NEW_ROWS) != 0;
	return (PaxosPrefetchRow){.table_id = body->tables[row->table].table_id,
							  .n_key = is_new ? 0 : row->n_key,
							  .key = row->key,
							  .n_values = row->n_row,
							  .values = row->row,
							  .given = PAXOS_VALUE_GIVEN,
							  .inserts = present,
							  .updates = present};
}

/* ---- values ---- */

static bool
is_indexed(const PaxosLookTable *table, const PaxosColumn *column)
{
	return bms_is_member(column->attnum, table->columns) &&
		   strnlen(column->text, MOST_TEXT_BYTES) < MOST_TEXT_BYTES;
}

static Values
read_values(const PaxosLookTable *table, int n, const PaxosColumn *columns, uint8 given)
{
	TupleDesc desc = RelationGetDescr(table->rel);
	Values values = {.of = palloc0(sizeof(NullableDatum) * desc->natts)};

	for (const PaxosColumn *c = columns; c < columns + n; c++)
	{
		if (c->op != given || !is_indexed(table, c))
			continue;
		values.known = bms_add_member(values.known, c->attnum);
		values.of[c->attnum - 1].isnull = c->isnull;
		if (!c->isnull)
			values.of[c->attnum - 1].value = paxos_fixed_input(
				getBaseType(TupleDescAttr(desc, c->attnum - 1)->atttypid), -1, c->text);
	}
	return values;
}

static bool
has_key_of(const Values *values, Relation index)
{
	for (int i = 0; i < IndexRelationGetNumberOfKeyAttributes(index); i++)
	{
		if (!bms_is_member(index->rd_index->indkey.values[i], values->known))
			return false;
	}
	return true;
}

/* An unknown value counts as a change. */
static bool
changes_index(const PaxosLookTable *table, const PaxosPrefetchRow *row, const Values *new,
			  TupleTableSlot *old)
{
	for (const PaxosColumn *c = row->values; c < row->values + row->n_values; c++)
	{
		const FormData_pg_attribute *att;
		const NullableDatum *after;
		Datum before;
		bool isnull;

		if (!is_indexed(table, c))
			continue;
		att = TupleDescAttr(RelationGetDescr(table->rel), c->attnum - 1);
		after = &new->of[c->attnum - 1];
		before = slot_getattr(old, c->attnum, &isnull);
		if (c->op != row->given || isnull != after->isnull ||
			(!isnull && !datum_image_eq(before, after->value, att->attbyval, att->attlen)))
			return true;
	}
	return false;
}

/* The old value also stands in for one that is computed at the slot, and is often close to it. */
static void
complete_from(const PaxosLookTable *table, Values *values, TupleTableSlot *old)
{
	int attnum = -1;

	while ((attnum = bms_next_member(table->columns, attnum)) >= 0)
	{
		NullableDatum *column = &values->of[attnum - 1];

		if (!bms_is_member(attnum, values->known))
			column->value = slot_getattr(old, attnum, &column->isnull);
	}
	values->known = table->columns;
}

/* ---- the stages ---- */

static void
request_new_entries(PaxosLook *look, const PaxosLookTable *table, const Values *values)
{
	ListCell *lc;

	foreach (lc, table->indexes)
	{
		Relation index = lfirst(lc);
		BlockNumber leaf = InvalidBlockNumber;

		if (has_key_of(values, index))
			leaf = paxos_btree_leaf(index, paxos_btree_key(index, values->of, true));
		if (BlockNumberIsValid(leaf))
			(void) paxos_look_request(look, index, leaf);
	}
}

static bool
fetch_old_row(Relation rel, ItemPointerData *places, int n_places, TupleTableSlot *old)
{
	IndexFetchTableData *fetch = table_index_fetch_begin(rel);
	bool found = false;

	for (int i = 0; i < n_places && !found; i++)
	{
		bool again = false;

		found = table_index_fetch_tuple(fetch, &places[i], SnapshotSelf, old, &again, NULL);
	}
	table_index_fetch_end(fetch);
	return found;
}

/* For a new version of the same size.  An estimate needs no lock on the page. */
static bool
page_has_room(TupleTableSlot *old)
{
	const BufferHeapTupleTableSlot *stored = (const BufferHeapTupleTableSlot *) old;

	return PageGetFreeSpace(BufferGetPage(stored->buffer)) >= MAXALIGN(stored->base.tuple->t_len);
}

static void
request_for_change(PaxosLook *look, const PaxosLookTable *table, const PaxosPrefetchRow *row,
				   ItemPointerData *places, int n_places)
{
	Values new = read_values(table, row->n_values, row->values, row->given);
	TupleTableSlot *old = table_slot_create(table->rel, NULL);

	if (n_places == 0 || !fetch_old_row(table->rel, places, n_places, old))
	{
		if (row->inserts)
			request_new_entries(look, table, &new);
	}
	else if (row->updates && (!page_has_room(old) || changes_index(table, row, &new, old)))
	{
		complete_from(table, &new, old);
		request_new_entries(look, table, &new);
	}
	ExecDropSingleTupleTableSlot(old);
}

static int
read_leaf(Relation index, BTScanInsert key, BlockNumber leaf, ItemPointerData *places)
{
	int64 reads = pgBufferUsage.shared_blks_read;
	long sleeps = paxos_look_sleeps();
	int n_places = paxos_btree_places(index, key, leaf, places, MOST_PLACES);

	if (pgBufferUsage.shared_blks_read != reads)
		slow_leaves = paxos_look_sleeps() > sleeps ? LEAVES_AFTER_WAIT : Max(slow_leaves - 1, 0);
	return n_places;
}

/* Returns the number of places, or -1 if their leaf has just been requested. */
static int
find_places(PaxosLook *look, const PaxosLookTable *table, PaxosPrefetchRow *row,
			ItemPointerData *places)
{
	Values values = read_values(table, row->n_key, row->key, PAXOS_VALUE_GIVEN);
	ListCell *lc;

	foreach (lc, table->indexes)
	{
		Relation index = lfirst(lc);
		BTScanInsert key;
		BlockNumber leaf;

		if (!has_key_of(&values, index))
			continue;
		key = paxos_btree_key(index, values.of, false);
		leaf = paxos_btree_leaf(index, key);
		if (!BlockNumberIsValid(leaf))
			return 0;
		if (row->stage < PAXOS_PREFETCH_LEAF && slow_leaves > 0 &&
			paxos_look_request(look, index, leaf))
			return -1;
		return read_leaf(index, key, leaf, places);
	}
	return 0;
}

bool
paxos_prefetch_row_advance(PaxosLook *look, PaxosPrefetchRow *row)
{
	const PaxosLookTable *table;
	ItemPointerData places[MOST_PLACES];
	int n_places;
	bool requested = false;

	if (row->n_key == 0 && !row->inserts)
		return false;
	table = paxos_look_table(look, row->table_id);
	if (table->indexes == NIL)
		return false;
	n_places = find_places(look, table, row, places);
	if (n_places < 0)
	{
		row->stage = PAXOS_PREFETCH_LEAF;
		return true;
	}
	for (int i = 0; i < n_places && row->stage < PAXOS_PREFETCH_HEAP; i++)
		requested |= paxos_look_request(look, table->rel, ItemPointerGetBlockNumber(&places[i]));
	row->stage = PAXOS_PREFETCH_HEAP;

	/* With one index, a new entry goes where the key has been looked for. */
	if ((!row->inserts && !row->updates) || (row->n_key > 0 && list_length(table->indexes) == 1))
		return false;
	if (!requested)
		request_for_change(look, table, row, places, n_places);
	return requested;
}

/* ---- keeping a row ---- */

static const PaxosColumn *
copy_indexed(const PaxosLookTable *table, const PaxosColumn *columns, int *n)
{
	PaxosColumn *copy = palloc(sizeof(PaxosColumn) * Min(*n, bms_num_members(table->columns)));
	int copied = 0;

	for (int i = 0; i < *n && copied < bms_num_members(table->columns); i++)
	{
		if (!is_indexed(table, &columns[i]))
			continue;
		copy[copied] = columns[i];
		copy[copied++].text = pstrdup(columns[i].text);
	}
	*n = copied;
	return copy;
}

void
paxos_prefetch_row_keep(PaxosLook *look, PaxosPrefetchRow *row)
{
	const PaxosLookTable *table = paxos_look_table(look, row->table_id);

	row->key = copy_indexed(table, row->key, &row->n_key);
	row->values = copy_indexed(table, row->values, &row->n_values);
}
