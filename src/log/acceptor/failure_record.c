/*
 * failure_record.c
 *	  This node's durable records of commands that cannot be applied (protocol.md § 6.3).
 *
 * The records are rows of paxos.verification, which holds the outcomes that a node keeps for
 * other members to ask about.  A negative table_id tells them from verifications:
 *
 *	slot		of the command
 *	table_id	-1 - the index of the command in the slot
 *	row_count	the state, a px_record
 *	digest		the SQLSTATE and the origin of a write set, as two numbers
 *	error		this node's error message
 *
 * The row of slot 0 is no record: its row_count is the highest slot that this node may have
 * applied before a crash.
 *
 * Every change is flushed before it is visible, and with it all slots applied before.  A record
 * outlives the application of its slot, which a crash may undo and which other members ask about.
 * It is deleted when a later record is written and the log has been truncated past it.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/indexing.h"
#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "acceptor/failure_record.h"
#include "acceptor/lock.h"
#include "acceptor/log.h"
#include "base/compat.h"
#include "base/settings.h"
#include "replicated/own_table.h"
#include "tables/table.h"

/* Columns of paxos.verification; src/sql/55-integrity.sql. */
#define COLUMN_SLOT 1
#define COLUMN_TABLE_ID 2
#define COLUMN_ROW_COUNT 3
#define COLUMN_DIGEST 4
#define COLUMN_ERROR 5
#define COLUMNS 5

List *paxos_failure_records = NIL;

static int64
table_id_of(uint32 command)
{
	return -1 - (int64) command;
}

/* False if the row is a verification.  *number is its row_count. */
static bool
decode(HeapTuple tuple, Relation rel, PaxosFailureRecord *record, int64 *number)
{
	Datum values[COLUMNS];
	bool nulls[COLUMNS];
	char *rest;

	heap_deform_tuple(tuple, RelationGetDescr(rel), values, nulls);
	if (DatumGetInt64(values[COLUMN_TABLE_ID - 1]) >= 0)
		return false;
	if (nulls[COLUMN_ROW_COUNT - 1] || nulls[COLUMN_DIGEST - 1] || nulls[COLUMN_ERROR - 1])
		ereport(ERROR, (errcode(ERRCODE_DATA_CORRUPTED),
						errmsg("table %s.verification has an invalid record of a failed command",
							   PAXOS_SCHEMA)));
	*number = DatumGetInt64(values[COLUMN_ROW_COUNT - 1]);
	record->slot = (px_slot) DatumGetInt64(values[COLUMN_SLOT - 1]);
	record->command = (uint32) (-1 - DatumGetInt64(values[COLUMN_TABLE_ID - 1]));
	record->state = record->slot == 0 ? PX_RECORD_NONE : (px_record) *number;
	record->sqlstate = (int) strtol(TextDatumGetCString(values[COLUMN_DIGEST - 1]), &rest, 10);
	record->set_origin = (px_node) strtol(rest, NULL, 10);
	text_to_cstring_buffer(DatumGetTextPP(values[COLUMN_ERROR - 1]), record->message,
						   sizeof(record->message));
	return true;
}

/* The rows with first <= slot <= last, as committed now. */
static SysScanDesc
begin_scan(Relation rel, px_slot first, px_slot last)
{
	ScanKeyData keys[2];

	ScanKeyInit(&keys[0], COLUMN_SLOT, BTGreaterEqualStrategyNumber, F_INT8GE,
				Int64GetDatum((int64) first));
	ScanKeyInit(&keys[1], COLUMN_SLOT, BTLessEqualStrategyNumber, F_INT8LE,
				Int64GetDatum((int64) last));
	PushActiveSnapshot(GetLatestSnapshot());
	return systable_beginscan(rel, PaxosPrimaryKeyIndex(rel), true, GetActiveSnapshot(), 2, keys);
}

static void
end_scan(SysScanDesc scan)
{
	systable_endscan(scan);
	PopActiveSnapshot();
}

void
paxos_failure_record_read(px_slot slot, uint32 command, PaxosFailureRecord *record,
						  PaxosFailureRecord *earlier)
{
	Relation rel = paxos_open_internal("verification", AccessShareLock);
	SysScanDesc scan = begin_scan(rel, slot, slot);
	HeapTuple tuple;

	*record = *earlier = (PaxosFailureRecord){.slot = slot, .command = command};
	while (HeapTupleIsValid(tuple = systable_getnext(scan)))
	{
		PaxosFailureRecord row;
		int64 number;

		if (!decode(tuple, rel, &row, &number))
			continue;
		if (row.command == command)
			*record = row;
		else if (row.state == PX_RECORD_PROMISED && row.command < earlier->command)
			*earlier = row;
	}
	end_scan(scan);
	table_close(rel, AccessShareLock);
}

/* ---- the learner's copy ---- */

/* Orders are kept for when another member tells of them again. */
static bool
is_needed(const PaxosFailureRecord *record, px_slot applied)
{
	return record->state != PX_RECORD_NONE &&
		   !px_record_expired(record->state, record->slot, applied);
}

static void
remember(const PaxosFailureRecord *record)
{
	MemoryContext old = MemoryContextSwitchTo(TopMemoryContext);
	PaxosFailureRecord *copy = palloc(sizeof(PaxosFailureRecord));

	*copy = *record;
	paxos_failure_records = lappend(paxos_failure_records, copy);
	MemoryContextSwitchTo(old);
}

px_slot
paxos_failure_records_load(px_slot applied)
{
	MemoryContext caller = CurrentMemoryContext;
	px_slot lost_up_to = 0;
	Relation rel;
	SysScanDesc scan;
	HeapTuple tuple;

	list_free_deep(paxos_failure_records);
	paxos_failure_records = NIL;

	StartTransactionCommand();
	rel = paxos_open_internal("verification", AccessShareLock);
	scan = begin_scan(rel, 0, PG_INT64_MAX);
	while (HeapTupleIsValid(tuple = systable_getnext(scan)))
	{
		PaxosFailureRecord record;
		int64 number;

		if (!decode(tuple, rel, &record, &number))
			continue;
		if (record.slot == 0)
			lost_up_to = (px_slot) number;
		else if (is_needed(&record, applied))
			remember(&record);
	}
	end_scan(scan);
	table_close(rel, AccessShareLock);
	CommitTransactionCommand();
	MemoryContextSwitchTo(caller);
	return lost_up_to;
}

void
paxos_failure_record_reread(px_slot slot, uint32 command, PaxosFailureRecord *record)
{
	MemoryContext caller = CurrentMemoryContext;
	PaxosFailureRecord earlier;

	StartTransactionCommand();
	paxos_failure_record_read(slot, command, record, &earlier);
	CommitTransactionCommand();
	MemoryContextSwitchTo(caller);
}

PaxosFailureRecord *
paxos_failure_record_find(px_slot slot, uint32 command)
{
	ListCell *lc;

	foreach (lc, paxos_failure_records)
	{
		PaxosFailureRecord *record = lfirst(lc);

		if (record->slot == slot && record->command == command)
			return record;
	}
	return NULL;
}

/* ---- writing ---- */

/* Delete the row that 'new' replaces, and those that have expired. */
static void
delete_old(Relation rel, const PaxosFailureRecord *new)
{
	px_slot truncated = paxos_acceptor_look().truncated;
	SysScanDesc scan = begin_scan(rel, 0, Max(new->slot, truncated));
	HeapTuple tuple;

	while (HeapTupleIsValid(tuple = systable_getnext(scan)))
	{
		PaxosFailureRecord old;
		int64 number;

		if (decode(tuple, rel, &old, &number) &&
			((old.slot == new->slot &&old.command == new->command) ||
			 px_record_expired(old.state, old.slot, truncated)))
			CatalogTupleDelete(rel, &tuple->t_self);
	}
	end_scan(scan);
}

/* A number of 0 only deletes. */
static void
write_row(const PaxosFailureRecord *record, int64 number)
{
	MemoryContext caller = CurrentMemoryContext;
	Relation rel;
	Oid index;

	StartTransactionCommand();
	PushActiveSnapshot(GetTransactionSnapshot());
	rel = paxos_own_table("verification", "verification_pkey", &index);
	delete_old(rel, record);
	if (number != 0)
	{
		Datum values[COLUMNS];
		bool nulls[COLUMNS] = {false};

		values[COLUMN_SLOT - 1] = Int64GetDatum((int64) record->slot);
		values[COLUMN_TABLE_ID - 1] = Int64GetDatum(table_id_of(record->command));
		values[COLUMN_ROW_COUNT - 1] = Int64GetDatum(number);
		values[COLUMN_DIGEST - 1] =
			CStringGetTextDatum(psprintf("%d %u", record->sqlstate, record->set_origin));
		values[COLUMN_ERROR - 1] = CStringGetTextDatum(record->message);
		CatalogTupleInsert(rel, heap_form_tuple(RelationGetDescr(rel), values, nulls));
	}
	table_close(rel, NoLock);
	PopActiveSnapshot();
	paxos_commit_locally();
	CommitTransactionCommand();
	MemoryContextSwitchTo(caller);
}

void
paxos_failure_record_store(const PaxosFailureRecord *record, px_slot applied)
{
	PaxosFailureRecord new = *record; /* it may be one of the list */
	ListCell *lc;

	write_row(&new, new.state);

	/* An error would leave the copy without the record.  The next learner reads it anew. */
	ExitOnAnyError = true;
	foreach (lc, paxos_failure_records)
	{
		PaxosFailureRecord *old = lfirst(lc);

		if ((old->slot == new.slot && old->command == new.command) || !is_needed(old, applied))
		{
			paxos_failure_records = foreach_delete_current (paxos_failure_records, lc);
			pfree(old);
		}
	}
	if (is_needed(&new, applied))
		remember(&new);
	ExitOnAnyError = false;
}

void
paxos_failure_store_lost(px_slot up_to)
{
	PaxosFailureRecord none = {0};

	write_row(&none, (int64) up_to);
}
