/*
 * in_order.c
 *	  A write set that has each change, in the order in which the transaction has made them, for logical decoding.
 *
 * The net effect would lack a row that was inserted and deleted again, and is applied in another order.  So if a member can decode
 * (logical/decoding.c), each change is also captured by the places of its two row versions.  These stay until the
 * transaction ends (writeset/keyless.c), and are read when the set is assembled.
 *
 * Other nodes can repeat the changes one by one.  Unique indexes have admitted each on the origin, and the set is certified
 * with the keys of all versions.  A change feed still gets the net effect, from rows that are sent only for that.
 *
 * TRUNCATE removes the earlier versions, so only the changes after it are sent.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/tableam.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "session/send_parts.h"
#include "tables/table.h"
#include "writeset/extra_rows.h"
#include "writeset/in_order.h"
#include "writeset/kept_values.h"
#include "writeset/keyless.h"

void
paxos_in_order_capture(PaxosOrderedChange *change, int table, const TupleTableSlot *before,
					   const TupleTableSlot *after)
{
	memset(change, 0, sizeof(*change));
	if (before != NULL)
		change->place.before = before->tts_tid;
	if (after != NULL)
		change->place.after = after->tts_tid;
	change->place.n_truncations = paxos_capture_truncations(table);
	change->serial = paxos_next_serial();
}

/* Triggers do not fire in the order of the changes.  And the extension's own code reads the net rows of its tables. */
bool
paxos_in_order(const PaxosCaptureTable *table)
{
	return !table->has_trigger && !PaxosTableIsOwn(table->table_id);
}

static void
fetch_version(Relation rel, ItemPointerData tid, TupleTableSlot *row)
{
	ExecClearTuple(row);
	if (ItemPointerIsValid(&tid) && !table_tuple_fetch_row_version(rel, &tid, SnapshotAny, row))
		elog(ERROR, "a row of table \"%s\" is not where it was put", RelationGetRelationName(rel));
}

bool
paxos_in_order_fetch(Relation rel, int table, const PaxosOrderedChange *change,
					 TupleTableSlot *before, TupleTableSlot *after)
{
	if (change->place.n_truncations != paxos_capture_truncations(table))
		return false;
	fetch_version(rel, change->place.before, before);
	fetch_version(rel, change->place.after, after);
	return true;
}

static Size
put_key(PaxosSetRow *out, const PaxosCaptureTable *table, TupleTableSlot *row, FmgrInfo *outputs)
{
	Size bytes = 0;

	out->n_key = table->n_key;
	out->key = palloc(sizeof(PaxosColumn) * table->n_key);
	for (int i = 0; i < table->n_key; i++)
	{
		bool isnull;
		Datum value = slot_getattr(row, table->key[i], &isnull);

		bytes += paxos_part_put_column(&out->key[i], table->key[i], outputs, value, false);
		paxos_part_check_key(TupleDescAttr(row->tts_tupleDescriptor, table->key[i] - 1), value,
							 out->key[i].text);
	}
	return bytes;
}

/* Never 0, because offsets begin with 1. */
static uint64
name_of(const TupleTableSlot *version)
{
	return (uint64) ItemPointerGetBlockNumber(&version->tts_tid) << 16 |
		   ItemPointerGetOffsetNumber(&version->tts_tid);
}

/* Without a primary key: names those of the versions that the step both creates and removes. */
static Size
put_versions(PaxosSetRow *out, Relation rel, int table, HTAB *created, TupleTableSlot *before,
			 TupleTableSlot *after)
{
	if (!TTS_EMPTY(before) && paxos_keyless_was_created(created, table, &before->tts_tid))
		out->old_version = name_of(before);
	if (!TTS_EMPTY(after) && !table_tuple_satisfies_snapshot(rel, after, SnapshotSelf))
		out->new_version = name_of(after);
	return out->old_version != 0 || out->new_version != 0 ? 2 * sizeof(uint64) : 0;
}

static PaxosRowFate
fate_of(TupleTableSlot *before)
{
	return HeapTupleHeaderIndicatesMovedPartitions(
			   ExecFetchSlotHeapTuple(before, false, NULL)->t_data)
			   ? PAXOS_FATE_NEW_PARTITION
			   : PAXOS_FATE_DELETED;
}

Size
paxos_in_order_describe(PaxosSetRow *out, PaxosOpenTable *o, const PaxosCaptureTable *t, int table,
						HTAB *created)
{
	bool inserts = TTS_EMPTY(o->former);
	Size bytes = PAXOS_PART_ROW_BYTES;

	*out = (PaxosSetRow){.what = TTS_EMPTY(o->row) ? PAXOS_ROW_GONE : PAXOS_ROW_PRESENT};
	if (o->pk != NULL)
		bytes += put_key(out, t, inserts ? o->row : o->former, o->output);
	else
		bytes += put_versions(out, o->rel, table, created, o->former, o->row);
	if (o->pk == NULL && !inserts)
		bytes += paxos_keyless_put_key(out, t, o->former, o->output, o->checked);
	if (out->what == PAXOS_ROW_GONE)
		out->fate = fate_of(o->former);
	else
		bytes += paxos_part_put_row(out, o->rel, o->row, o->output, o->parsed,
									inserts ? NULL : paxos_kept_by_update(o->former, o->row));
	return bytes;
}
