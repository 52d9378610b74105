/*
 * journal_row.c
 *	  The row of paxos.journal_file: which journal file this node needs, and how much of it is in the log table.
 *
 * Without the row, a missing file or an old copy would look like an empty journal.  The row changes in the
 * transaction that moves the journal to the log table, so it costs no flush of its own.
 *
 * That is several updates a second, whose old versions stay while any transaction is open for long.  So a writer
 * looks first at the page where the last one has put the row.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/table.h"
#include "access/tableam.h"
#include "access/xact.h"
#include "catalog/indexing.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "acceptor/journal_row.h"
#include "base/settings.h"
#include "tables/table.h"

/* src/sql/1.2/45-journal.sql */
#define JOURNAL_TABLE "journal_file"
#define JOURNAL_SALT 1
#define JOURNAL_MOVED 2
#define JOURNAL_COLUMNS 2

/* Looks for the row in the pages from .. to. */
static bool
search_pages(Relation rel, BlockNumber from, BlockNumber to, PaxosJournalRow *row, ItemPointer tid)
{
	Snapshot snapshot = RegisterSnapshot(GetLatestSnapshot());
	TupleTableSlot *tuple = table_slot_create(rel, NULL);
	ItemPointerData low;
	ItemPointerData high;
	TableScanDesc scan;
	bool found;
	bool isnull;

	ItemPointerSet(&low, from, FirstOffsetNumber);
	ItemPointerSet(&high, to, MaxOffsetNumber);
	scan = table_beginscan_tidrange(rel, snapshot, &low, &high);
	found = table_scan_getnextslot_tidrange(scan, ForwardScanDirection, tuple);
	if (found)
	{
		row->salt = (uint64) DatumGetInt64(slot_getattr(tuple, JOURNAL_SALT, &isnull));
		row->moved = (uint64) DatumGetInt64(slot_getattr(tuple, JOURNAL_MOVED, &isnull));
		*tid = tuple->tts_tid;
	}
	ExecDropSingleTupleTableSlot(tuple);
	table_endscan(scan);
	UnregisterSnapshot(snapshot);
	return found;
}

static PaxosJournalRow
find_row(Relation rel, BlockNumber expected_page, ItemPointer tid)
{
	PaxosJournalRow row;

	if (!search_pages(rel, expected_page, expected_page, &row, tid) &&
		!search_pages(rel, 0, MaxBlockNumber, &row, tid))
		ereport(ERROR, (errcode(ERRCODE_DATA_CORRUPTED),
						errmsg("table %s.%s is empty", PAXOS_SCHEMA, JOURNAL_TABLE)));
	return row;
}

PaxosJournalRow
paxos_journal_row_read(void)
{
	Relation rel = paxos_open_internal(JOURNAL_TABLE, AccessShareLock);
	ItemPointerData tid;
	PaxosJournalRow row = find_row(rel, 0, &tid);

	table_close(rel, NoLock);
	return row;
}

void
paxos_journal_row_write(PaxosJournalRow row, BlockNumber *page)
{
	Relation rel = paxos_open_internal(JOURNAL_TABLE, RowExclusiveLock);
	Datum values[JOURNAL_COLUMNS];
	bool nulls[JOURNAL_COLUMNS] = {false};
	ItemPointerData tid;
	HeapTuple tuple;

	(void) find_row(rel, *page, &tid);
	values[JOURNAL_SALT - 1] = Int64GetDatum((int64) row.salt);
	values[JOURNAL_MOVED - 1] = Int64GetDatum((int64) row.moved);
	tuple = heap_form_tuple(RelationGetDescr(rel), values, nulls);
	CatalogTupleUpdate(rel, &tid, tuple);
	*page = ItemPointerGetBlockNumber(&tuple->t_self);
	heap_freetuple(tuple);
	table_close(rel, NoLock);
	CommandCounterIncrement();
}
