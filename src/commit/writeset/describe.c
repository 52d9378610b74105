/*
 * describe.c
 *	  A captured row as it travels: it is found again by its key, as the transaction leaves it, and turned into text.
 *
 * No state.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/tableam.h"
#include "executor/executor.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "base/compat.h"
#include "session/send_parts.h"
#include "tables/parsed_text.h"
#include "values/exact_text.h"
#include "writeset/describe.h"
#include "writeset/kept_values.h"
#include "writeset/keyless.h"
#include "writeset/moved_rows.h"

void
paxos_describe_begin(PaxosOpenTable *o, const PaxosCapture *set, const PaxosCaptureTable *t,
					 bool recorded)
{
	o->rel = table_open(t->relid, NoLock);
	o->row = table_slot_create(o->rel, NULL);
	paxos_next_row_begin(&o->next, o->rel);
	o->old = recorded ? table_slot_create(o->rel, NULL) : NULL;
	o->output = paxos_exact_outputs(RelationGetDescr(o->rel));
	o->parsed = paxos_parsed_arguments(o->rel, PAXOS_PARSED_BY_ANY);
	o->pk = OidIsValid(t->pk) ? index_open(t->pk, AccessShareLock) : NULL;
	if (o->pk == NULL && t->identifies)
		o->checked = paxos_keyless_checked_columns(RelationGetDescr(o->rel));
	if (o->pk != NULL && paxos_moved_rows_possible(t))
		o->before = paxos_moved_rows_snapshot(set);
	o->former = table_slot_create(o->rel, NULL);
	for (int i = 0; i < t->n_key; i++)
	{
		Oid op = get_opfamily_member(o->pk->rd_opfamily[i], o->pk->rd_opcintype[i],
									 o->pk->rd_opcintype[i], BTEqualStrategyNumber);

		if (!OidIsValid(op))
			elog(ERROR, "no equality operator for column %d of index %u", i + 1, t->pk);
		ScanKeyInit(&o->scankey[i], (AttrNumber) (i + 1), BTEqualStrategyNumber, get_opcode(op),
					(Datum) 0);
		o->scankey[i].sk_collation = o->pk->rd_indcollation[i];
	}
}

void
paxos_describe_end(PaxosOpenTable *o)
{
	ExecDropSingleTupleTableSlot(o->row);
	if (o->old != NULL)
		ExecDropSingleTupleTableSlot(o->old);
	if (o->before != NULL)
		UnregisterSnapshot(o->before);
	if (o->original != NULL)
		UnregisterSnapshot(o->original);
	ExecDropSingleTupleTableSlot(o->former);
	if (o->pk != NULL)
		index_close(o->pk, NoLock);
	table_close(o->rel, NoLock);
}

bool
paxos_describe_look_up(PaxosOpenTable *o, const PaxosCaptureTable *t, Snapshot snapshot,
					   TupleTableSlot *row)
{
	IndexScanDesc scan = PaxosIndexBeginScan(o->rel, o->pk, snapshot, t->n_key);
	bool found;

	index_rescan(scan, o->scankey, t->n_key, NULL, 0);
	found = index_getnext_slot(scan, ForwardScanDirection, row);
	if (found)
		ExecMaterializeSlot(row);
	index_endscan(scan);
	return found;
}

/* Find a row by its key, as the transaction leaves it, and describe the key. */
static bool
find_by_key(PaxosSetRow *out, PaxosOpenTable *o, const PaxosCaptureTable *t,
			const PaxosCaptureChange *c, Size *bytes)
{
	Datum values[INDEX_MAX_KEYS];
	bool nulls[INDEX_MAX_KEYS];
	HeapTupleData key;

	key.t_len = c->len + MINIMAL_TUPLE_OFFSET;
	key.t_data = (HeapTupleHeader) (c->bytes - MINIMAL_TUPLE_OFFSET);
	heap_deform_tuple(&key, t->key_desc, values, nulls);
	out->n_key = t->n_key;
	out->key = palloc(sizeof(PaxosColumn) * t->n_key);
	for (int i = 0; i < t->n_key; i++)
	{
		*bytes += paxos_part_put_column(&out->key[i], t->key[i], o->output, values[i], false);
		paxos_part_check_key(TupleDescAttr(RelationGetDescr(o->rel), t->key[i] - 1), values[i],
							 out->key[i].text);
		o->scankey[i].sk_argument = values[i];
	}

	/* Of a locked row only the key is sent, and a deleted one cannot have come back. */
	if (c->what >= PAXOS_ROW_LOCKED || !t->more_than_deleted)
		return false;
	if (paxos_next_row_find(&o->next, o->rel, t->n_key, t->key, values, o->row))
		return true;
	if (!paxos_describe_look_up(o, t, SnapshotSelf, o->row))
		return false;
	paxos_next_row_after(&o->next, o->row);
	return true;
}

/* The row with this key as the transaction leaves it.  Without a primary key it has been fetched already. */
static bool
find_row(PaxosSetRow *out, PaxosOpenTable *o, const PaxosCaptureTable *t,
		 const PaxosCaptureChange *c, Size *bytes)
{
	if (o->pk != NULL)
	{
		ExecClearTuple(o->row);
		return find_by_key(out, o, t, c, bytes);
	}
	if (!TTS_EMPTY(o->former))
		*bytes += paxos_keyless_put_key(out, t, o->former, o->output, o->checked);
	out->fate = o->fate;
	return !TTS_EMPTY(o->row);
}

/* Of the row that had the key which was looked for last.  Returns the bytes that this adds. */
static Size
describe_fate(PaxosSetRow *out, PaxosOpenTable *o, const PaxosCaptureTable *t)
{
	Size bytes = 0;

	if (!paxos_describe_look_up(o, t, o->before, o->former))
		return 0;
	out->fate = paxos_moved_rows_follow(o->rel, o->former, o->row);
	if (out->fate == PAXOS_FATE_NEW_KEY)
	{
		out->new_key = palloc(sizeof(PaxosColumn) * t->n_key);
		bytes += sizeof(uint16);
		for (int i = 0; i < t->n_key; i++)
		{
			bool isnull;
			Datum value = slot_getattr(o->former, t->key[i], &isnull);

			bytes += paxos_part_put_column(&out->new_key[i], t->key[i], o->output, value, false);
		}
	}
	ExecClearTuple(o->former);
	return bytes;
}

/* The columns of o->row that need not be sent. */
static Bitmapset *
find_kept_values(const PaxosCapture *set, PaxosOpenTable *o, const PaxosCaptureTable *t)
{
	Bitmapset *kept = NULL;

	if (!paxos_kept_values_possible(o->row))
		return NULL;
	if (o->pk == NULL)
		return TTS_EMPTY(o->former) ? NULL : paxos_kept_values(set, t, o->rel, o->former, o->row);
	if (o->original == NULL)
		o->original = paxos_kept_values_snapshot();
	if (paxos_describe_look_up(o, t, o->original, o->former))
		kept = paxos_kept_values(set, t, o->rel, o->former, o->row);
	ExecClearTuple(o->former);
	return kept;
}

Size
paxos_describe_row(PaxosSetRow *out, const PaxosCapture *set, PaxosOpenTable *o,
				   const PaxosCaptureChange *c)
{
	const PaxosCaptureTable *t = &set->tables[c->table];
	Size bytes = PAXOS_PART_ROW_BYTES;

	memset(out, 0, sizeof(*out));
	out->what = c->what;
	if (find_row(out, o, t, c, &bytes))
	{
		if (c->what < PAXOS_ROW_LOCKED)
			bytes += paxos_part_put_row(out, o->rel, o->row, o->output, o->parsed,
										find_kept_values(set, o, t));
	}
	else if (c->what < PAXOS_ROW_LOCKED)
		out->what = PAXOS_ROW_GONE;
	if (o->before != NULL && c->what < PAXOS_ROW_LOCKED)
		bytes += describe_fate(out, o, t);
	return bytes;
}
