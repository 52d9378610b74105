/*
 * progress.c
 *	  paxos.logical_progress: how far the subscriptions of all nodes have come.
 *
 * PostgreSQL advances a replication origin when the worker commits.  But the log can commit a write set without its worker:
 * after a crash, a timeout or a cancellation.  The worker's node then applies it from the log, or gets it with a snapshot.  So
 * each set has the publisher's LSN, and all nodes store that with its rows.
 *
 * Only one worker writes an entry, so it needs no key for certification.  The number of a node can be used again after a
 * recovery, and a system identifier by copies of one image, so an entry has both.
 *
 * An entry without a subscription stands for a logical slot, and has a hash of its name in place of a table (logical/slot_names.c).
 *
 * No state.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "access/xlog.h"
#include "catalog/indexing.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/pg_lsn.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "base/own_scan.h"
#include "base/shmem.h"
#include "logical/progress.h"
#include "replicated/own_table.h"
#include "tables/table.h"

/* The columns, from 0; src/sql/1.3/60-logical.sql.  The first four are the key. */
enum
{
	NODE_ID,
	SYSTEM_ID,
	SUBSCRIPTION,
	TABLE_ID,
	RELID,
	NAME,
	LSN
};

StaticAssertDecl(LSN + 1 == PAXOS_PROGRESS_COLUMNS, "a row of a write set has all columns");

static Relation
open_progress(Oid *index)
{
	return paxos_own_table(PAXOS_PROGRESS_TABLE, PAXOS_PROGRESS_TABLE "_pkey", index);
}

/* Of the entries that have the first 'n' of these values. */
static SysScanDesc
begin_scan(Relation rel, Oid index, const Datum *values, int n)
{
	static const RegProcedure equals[] = {F_INT4EQ, F_INT8EQ, F_OIDEQ, F_INT8EQ};
	ScanKeyData keys[lengthof(equals)];

	for (int i = 0; i < n; i++)
		ScanKeyInit(&keys[i], (AttrNumber) (i + 1), BTEqualStrategyNumber, equals[i], values[i]);
	return systable_beginscan(rel, index, true, SnapshotSelf, n, keys);
}

List *
paxos_logical_progress_of_node(void)
{
	Datum node[] = {Int32GetDatum(paxos_shared->node_id),
					Int64GetDatum((int64) GetSystemIdentifier())};
	List *entries = NIL;
	Relation rel;
	Oid index;
	SysScanDesc scan;
	HeapTuple tuple;

	rel = open_progress(&index);
	scan = begin_scan(rel, index, node, lengthof(node));
	while (HeapTupleIsValid(tuple = systable_getnext(scan)))
	{
		PaxosLogicalProgress *entry = palloc(sizeof(PaxosLogicalProgress));
		Datum values[PAXOS_PROGRESS_COLUMNS];
		bool nulls[PAXOS_PROGRESS_COLUMNS];

		heap_deform_tuple(tuple, RelationGetDescr(rel), values, nulls);
		*entry = (PaxosLogicalProgress){DatumGetObjectId(values[SUBSCRIPTION]),
										DatumGetInt64(values[TABLE_ID]),
										DatumGetObjectId(values[RELID]), DatumGetLSN(values[LSN])};
		if (OidIsValid(entry->subscription))
			entries = lappend(entries, entry);
	}
	systable_endscan(scan);
	table_close(rel, NoLock);
	return entries;
}

List *
paxos_logical_slots_of(px_node node, bool of_this_server)
{
	Datum key[] = {Int32GetDatum(node), Int64GetDatum((int64) GetSystemIdentifier())};
	Relation rel = paxos_open_internal(PAXOS_PROGRESS_TABLE, AccessShareLock);
	SysScanDesc scan = begin_scan(rel, paxos_internal_relid(PAXOS_PROGRESS_TABLE "_pkey"), key,
								  of_this_server ? 2 : 1);
	List *names = NIL;
	HeapTuple tuple;

	while (HeapTupleIsValid(tuple = systable_getnext(scan)))
	{
		if (!OidIsValid(DatumGetObjectId(paxos_own_value(rel, tuple, SUBSCRIPTION + 1))))
			names = lappend(names,
							makeString(TextDatumGetCString(paxos_own_value(rel, tuple, NAME + 1))));
	}
	systable_endscan(scan);
	table_close(rel, AccessShareLock);
	return names;
}

PaxosSetRow
paxos_logical_progress_row(const PaxosLogicalProgress *progress, const char *subscription_name)
{
	char *texts[PAXOS_PROGRESS_COLUMNS] = {
		[NODE_ID] = psprintf("%u", paxos_shared->node_id),
		[SYSTEM_ID] = psprintf(INT64_FORMAT, (int64) GetSystemIdentifier()),
		[SUBSCRIPTION] = psprintf("%u", progress->subscription),
		[TABLE_ID] = psprintf(INT64_FORMAT, progress->table_id),
		[RELID] = psprintf("%u", progress->relid),
		[NAME] = pstrdup(subscription_name),
		[LSN] = psprintf("%X/%X", LSN_FORMAT_ARGS(progress->lsn)),
	};
	PaxosColumn *columns = palloc(sizeof(PaxosColumn) * PAXOS_PROGRESS_COLUMNS);

	for (int i = 0; i < PAXOS_PROGRESS_COLUMNS; i++)
		columns[i] = (PaxosColumn){.attnum = (AttrNumber) (i + 1), .text = texts[i]};
	return (PaxosSetRow){.table = PAXOS_NO_TABLE,
						 .what = PAXOS_ROW_PROGRESS,
						 .n_row = PAXOS_PROGRESS_COLUMNS,
						 .row = columns};
}

void
paxos_logical_progress_apply(const PaxosSetRow *row)
{
	Oid index;
	Relation rel = open_progress(&index);
	Datum values[PAXOS_PROGRESS_COLUMNS];
	bool nulls[PAXOS_PROGRESS_COLUMNS] = {false};
	SysScanDesc scan;
	HeapTuple old;
	HeapTuple new;

	for (int i = 0; i < PAXOS_PROGRESS_COLUMNS; i++)
	{
		Oid input;
		Oid parameter;

		getTypeInputInfo(TupleDescAttr(RelationGetDescr(rel), i)->atttypid, &input, &parameter);
		values[i] = OidInputFunctionCall(input, row->row[i].text, parameter, -1);
	}
	new = XLogRecPtrIsInvalid(DatumGetLSN(values[LSN]))
			  ? NULL
			  : heap_form_tuple(RelationGetDescr(rel), values, nulls);
	scan = begin_scan(rel, index, values, TABLE_ID + 1);
	old = systable_getnext(scan);
	if (old != NULL && new != NULL)
		CatalogTupleUpdate(rel, &old->t_self, new);
	else if (old != NULL)
		CatalogTupleDelete(rel, &old->t_self);
	else if (new != NULL)
		CatalogTupleInsert(rel, new);
	systable_endscan(scan);
	table_close(rel, NoLock);
	CommandCounterIncrement();
}
