/*
 * kept_values.c
 *	  The TOASTed values that a transaction has left unchanged, and that its write set therefore leaves out.
 *
 * An update copies the TOAST pointer of an unchanged value, and stores every other value anew, even one that it takes
 * from another row.  Two versions with the same pointer are therefore versions of one row, and the value has not
 * changed between them.  Nothing is read from the TOAST table to find that out.
 *
 * Other nodes take the value from the row that they find under the key (apply/write_set.c).  Certification ensures that
 * this is the version which the transaction has replaced.  A row that gets another primary key is sent whole.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/tableam.h"
#include "access/xact.h"
#include "miscadmin.h"
#include "utils/snapmgr.h"

#include "writeset/kept_values.h"

static HeapTupleHeader
header_of(TupleTableSlot *row)
{
	return ExecFetchSlotHeapTuple(row, false, NULL)->t_data;
}

/* COPY FREEZE stores rows that every snapshot shows, but they are not the result of an update. */
bool
paxos_kept_values_possible(TupleTableSlot *row)
{
	const uint16 needed = HEAP_HASEXTERNAL | HEAP_UPDATED;

	return (header_of(row)->t_infomask & needed) == needed;
}

/* Not as of the last step: a statement that has run DDL in a function goes on changing rows with its older command id. */
Snapshot
paxos_kept_values_snapshot(void)
{
	Snapshot snapshot = RegisterSnapshot(GetLatestSnapshot());

	snapshot->curcid = FirstCommandId; /* it is a copy */
	return snapshot;
}

static bool
has_same_pointer(TupleTableSlot *former, TupleTableSlot *row, int column)
{
	const FormData_pg_attribute *att = TupleDescAttr(row->tts_tupleDescriptor, column);
	const char *before = DatumGetPointer(former->tts_values[column]);
	const char *after = DatumGetPointer(row->tts_values[column]);

	return !att->attisdropped && att->attlen == -1 && !former->tts_isnull[column] &&
		   !row->tts_isnull[column] && VARATT_IS_EXTERNAL_ONDISK(before) &&
		   VARATT_IS_EXTERNAL_ONDISK(after) && memcmp(before, after, VARSIZE_EXTERNAL(after)) == 0;
}

Bitmapset *
paxos_kept_by_update(TupleTableSlot *former, TupleTableSlot *row)
{
	Bitmapset *kept = NULL;

	slot_getallattrs(former);
	slot_getallattrs(row);
	for (int i = 0; i < row->tts_tupleDescriptor->natts; i++)
	{
		if (has_same_pointer(former, row, i))
			kept = bms_add_member(kept, i + 1);
	}
	return kept;
}

/* A version that is older than the primary key need not have one. */
static bool
has_key_of(const PaxosCaptureTable *table, TupleTableSlot *version, TupleTableSlot *row)
{
	for (int i = 0; i < table->n_key; i++)
	{
		if (slot_attisnull(version, table->key[i]))
			return false;
	}
	return !paxos_capture_key_differs(table, version, row);
}

/* Follows 'version' to 'row'.  An earlier step may have sent the row under another key, and deleted this one. */
static bool
never_left_key(const PaxosCaptureTable *table, Relation rel, TupleTableSlot *version,
			   TupleTableSlot *row)
{
	while (!ItemPointerEquals(&version->tts_tid, &row->tts_tid))
	{
		ItemPointerData next = header_of(version)->t_ctid;

		CHECK_FOR_INTERRUPTS();
		if (!has_key_of(table, version, row) || ItemPointerEquals(&next, &version->tts_tid) ||
			!table_tuple_fetch_row_version(rel, &next, SnapshotAny, version))
			return false;
	}
	return true;
}

Bitmapset *
paxos_kept_values(const PaxosCapture *set, const PaxosCaptureTable *table, Relation rel,
				  TupleTableSlot *former, TupleTableSlot *row)
{
	Bitmapset *kept;

	/* It was frozen when the transaction inserted it. */
	if (table->n_key > 0 &&
		TransactionIdIsCurrentTransactionId(HeapTupleHeaderGetRawXmin(header_of(former))))
		return NULL;
	kept = paxos_kept_by_update(former, row);
	if (kept != NULL && table->n_key > 0 && set->n_steps > 0 &&
		!never_left_key(table, rel, former, row))
		return NULL;
	return kept;
}
