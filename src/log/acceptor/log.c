/*
 * log.c
 *	  The log: the table paxos.log_entry, and behind it the journal (acceptor/journal.c).  Also the one
 *	  row of paxos.acceptor.
 *
 * Owns: how entries are found, put and read.  Not its business: whether they
 * may be (acceptor/transition.c asks the core), and when shared memory learns of it.
 *
 * Tables are read and written through the heap and index routines, not
 * through SPI: an accept is on the path of every write, and the callers, members
 * of paxos_peer, have no rights on the tables.
 *
 * Who may read what, and why that is right:
 *
 * - A writer holds the acceptor lock, and takes its snapshot after it has it.
 *	 Taken before, the snapshot would not see what the former holder committed,
 *	 and the second of two Accepts for one slot (a stale stream's and the new
 *	 one's) would not find the entry that the first put there: two rows for one
 *	 slot, stopped only by the unique index.
 *
 * - A reader of entries known chosen needs no lock.  px_acceptor.chosen moves
 *	 after the entries are committed, so a snapshot taken after reading it
 *	 sees them all; an entry at or below it, and one marked chosen, is never
 *	 replaced.  Truncation may delete them meanwhile: then the first one is
 *	 missing, which fetch reports as truncated rather than skipping it.
 *
 * - Entries move from the journal to the table, never back.  So a reader looks into the journal
 *	 first, and takes its snapshot then.
 *
 * A crash: an entry is in the log if its record in the journal, or its transaction's commit
 * record, was flushed, and only then was it answered (protocol.md §§ 2, 4, 8).
 */
#include "postgres.h"

#include "access/detoast.h"
#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/tableam.h"
#include "access/xact.h"
#include "catalog/index.h"
#include "catalog/indexing.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "acceptor/configuration.h"
#include "acceptor/journal.h"
#include "acceptor/log.h"
#include "base/alarm.h"
#include "base/compat.h"
#include "base/own_scan.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "tables/table.h"

/*
 * ---- the shared value ----
 */

px_acceptor
paxos_acceptor_look(void)
{
	px_acceptor a;

	LWLockAcquire(paxos_acceptor_lock, LW_SHARED);
	a = paxos_shared->acceptor;
	LWLockRelease(paxos_acceptor_lock);
	return a;
}

/* Columns of paxos.log_entry and paxos.acceptor; src/sql/10-schema.sql. */
#define PAXOS_LOG_SLOT 1
#define PAXOS_LOG_BALLOT 2
#define PAXOS_LOG_CHOSEN 3
#define PAXOS_LOG_VALUE 4
#define PAXOS_LOG_COLUMNS 4

#define ACCEPTOR_PROMISED 1
#define ACCEPTOR_TRUNCATED 2
#define ACCEPTOR_LEASE 3
#define ACCEPTOR_COLUMNS 3

/* What one transaction deletes: voting waits for its end. */
#define DELETE_ENTRIES 512
#define DELETE_BYTES (4 * 1024 * 1024)

/*
 * ---- tables ----
 */

static px_bytes
copy_value(Datum value)
{
	bytea *v = DatumGetByteaPP(value);
	px_bytes bytes;
	uint8_t *data;

	bytes.len = VARSIZE_ANY_EXHDR(v);
	data = palloc(Max(bytes.len, 1));
	memcpy(data, VARDATA_ANY(v), bytes.len);
	bytes.data = data;
	if ((Pointer) v != DatumGetPointer(value))
		pfree(v);
	return bytes;
}

static px_entry
entry_of_tuple(HeapTuple tuple, TupleDesc desc)
{
	Datum values[PAXOS_LOG_COLUMNS];
	bool nulls[PAXOS_LOG_COLUMNS];
	px_entry entry;

	heap_deform_tuple(tuple, desc, values, nulls);
	entry.slot = (px_slot) DatumGetInt64(values[PAXOS_LOG_SLOT - 1]);
	entry.ballot = (px_ballot) DatumGetInt64(values[PAXOS_LOG_BALLOT - 1]);
	entry.chosen = DatumGetBool(values[PAXOS_LOG_CHOSEN - 1]);
	entry.value = copy_value(values[PAXOS_LOG_VALUE - 1]);
	return entry;
}

static HeapTuple
tuple_of_entry(const px_entry *entry, TupleDesc desc)
{
	Datum values[PAXOS_LOG_COLUMNS];
	bool nulls[PAXOS_LOG_COLUMNS] = {false};
	bytea *value =
		cstring_to_text_with_len((const char *) entry->value.data, (int) entry->value.len);
	HeapTuple tuple;

	values[PAXOS_LOG_SLOT - 1] = Int64GetDatum((int64) entry->slot);
	values[PAXOS_LOG_BALLOT - 1] = Int64GetDatum((int64) entry->ballot);
	values[PAXOS_LOG_CHOSEN - 1] = BoolGetDatum(entry->chosen);
	values[PAXOS_LOG_VALUE - 1] = PointerGetDatum(value);
	tuple = heap_form_tuple(desc, values, nulls);
	pfree(value);
	return tuple;
}

/* The entries from .. to, in order.  paxos_end_ordered() closes the table. */
static SysScanDesc
scan_entries(Relation log, px_slot from, px_slot to)
{
	Relation index = index_open(PaxosPrimaryKeyIndex(log), AccessShareLock);
	ScanKeyData keys[2];

	ScanKeyInit(&keys[0], PAXOS_LOG_SLOT, BTGreaterEqualStrategyNumber, F_INT8GE,
				Int64GetDatum((int64) from));
	ScanKeyInit(&keys[1], PAXOS_LOG_SLOT, BTLessEqualStrategyNumber, F_INT8LE,
				Int64GetDatum((int64) to));
	return systable_beginscan_ordered(log, index, GetActiveSnapshot(), 2, keys);
}

static bool
same_value(px_bytes a, px_bytes b)
{
	return a.len == b.len && memcmp(a.data, b.data, a.len) == 0;
}

/*
 * Put one entry into the open log.
 *
 * What stands in the slot already may be: marked chosen, or of the same
 * ballot; then its value is the same, or consensus is lost (invariants 1 and
 * 3), which we would rather notice here than in somebody's table.  A value that
 * fails its checksum proves nothing: the disk did that, and this is the repair
 * (learner/slots.c fetches what it cannot read).
 *
 * The exception is an Accept of a lower ballot than a fetched entry's.  Fetching
 * promises nothing, and a crash forgets that the slot is chosen, so a deposed
 * leader can still get here.  Its value is dropped, as the core drops it for a
 * slot below the watermark.  Returns false in that case.
 */
static bool
put(Relation log, Oid index_relid, CatalogIndexState indexes, const px_entry *entry)
{
	ScanKeyData key;
	SysScanDesc scan;
	HeapTuple old = NULL;
	HeapTuple fresh;
	bool deposed = false;

	/* Under load every slot but a new leader's first ones is a new one: nothing to look for. */
	if (entry->slot <= paxos_shared->log_end || paxos_shared->log_end == 0)
	{
		ScanKeyInit(&key, PAXOS_LOG_SLOT, BTEqualStrategyNumber, F_INT8EQ,
					Int64GetDatum((int64) entry->slot));
		scan = systable_beginscan(log, index_relid, true, GetActiveSnapshot(), 1, &key);
		old = systable_getnext(scan);
		if (!HeapTupleIsValid(old))
			systable_endscan(scan);
	}
	if (!HeapTupleIsValid(old))
	{
		/* Raised before it is there: an insertion that fails costs a search, and no more. */
		paxos_shared->log_end = Max(paxos_shared->log_end, entry->slot);
		fresh = tuple_of_entry(entry, RelationGetDescr(log));
		CatalogTupleInsertWithInfo(log, fresh, indexes);
		heap_freetuple(fresh);
	}
	else
	{
		px_entry standing = entry_of_tuple(old, RelationGetDescr(log));
		bool same = same_value(standing.value, entry->value);
		px_value_view view;
		px_entry repaired;
		bool keep;

		deposed = standing.chosen && !entry->chosen && entry->ballot < standing.ballot;
		if (deposed)
			keep = true;
		else if (!same && !px_value_open(standing.value, &view))
		{
			repaired = *entry;
			repaired.chosen = entry->chosen || standing.chosen;
			entry = &repaired;
			keep = false;
		}
		else if (standing.chosen)
		{
			/* (a value proposed again in a higher ballot is the chosen one) */
			PX_ASSERT(same);
			keep = true;
		}
		else if (standing.ballot == entry->ballot)
		{
			PX_ASSERT(same);
			keep = !entry->chosen;
		}
		else
		{
			/* A lower ballot's Accept cannot come here: promised forbids it. */
			PX_ASSERT(entry->chosen || standing.ballot < entry->ballot);
			keep = false;
		}
		if (!keep)
		{
			fresh = tuple_of_entry(entry, RelationGetDescr(log));
			CatalogTupleUpdateWithInfo(log, &old->t_self, fresh, indexes);
			heap_freetuple(fresh);
		}
		pfree((void *) standing.value.data);
		systable_endscan(scan);
	}
	return !deposed;
}

static void
index_row(CatalogIndexState indexes, TupleTableSlot *row)
{
	for (int i = 0; i < indexes->ri_NumIndices; i++)
	{
		IndexInfo *info = indexes->ri_IndexRelationInfo[i];
		Datum values[INDEX_MAX_KEYS];
		bool nulls[INDEX_MAX_KEYS];

		FormIndexDatum(info, row, NULL, values, nulls);
		(void) index_insert(indexes->ri_IndexRelationDescs[i], values, nulls, &row->tts_tid,
							indexes->ri_RelationDesc,
							info->ii_Unique ? UNIQUE_CHECK_YES : UNIQUE_CHECK_NO, false, info);
	}
}

/* Many rows to a page and a record of the write-ahead log.  None of the slots is in the table. */
static void
insert_new(Relation log, const px_entry *entries, int n)
{
	CatalogIndexState indexes = CatalogOpenIndexes(log);
	TupleTableSlot **rows = palloc(sizeof(TupleTableSlot *) * n);

	paxos_shared->log_end = Max(paxos_shared->log_end, entries[n - 1].slot);
	for (int i = 0; i < n; i++)
	{
		rows[i] = MakeSingleTupleTableSlot(RelationGetDescr(log), &TTSOpsHeapTuple);
		ExecStoreHeapTuple(tuple_of_entry(&entries[i], RelationGetDescr(log)), rows[i], true);
	}

	/* CatalogTuplesMultiInsertWithInfo() loses the place of a row that goes through TOAST. */
	table_multi_insert(log, rows, n, GetCurrentCommandId(true), 0, NULL);
	for (int i = 0; i < n; i++)
	{
		index_row(indexes, rows[i]);
		ExecDropSingleTupleTableSlot(rows[i]);
	}
	pfree(rows);
	CatalogCloseIndexes(indexes);
}

void
paxos_log_absorb(void)
{
	Relation log = paxos_open_internal("log_entry", RowExclusiveLock);
	px_entry entries[PX_JOURNAL_ENTRIES];
	int n = paxos_journal_hand_over(RelationGetRelid(log), entries);

	if (n > 0)
	{
		insert_new(log, entries, n);
		CommandCounterIncrement();
	}
	table_close(log, NoLock);
}

void
paxos_log_accept_journal_loss(void)
{
	if (paxos_journal_state() != PAXOS_JOURNAL_LOST)
		return;
	if (IsSubTransaction())
		ereport(ERROR, (errcode(ERRCODE_ACTIVE_SQL_TRANSACTION),
						errmsg("cannot give up a lost journal inside a subtransaction")));
	paxos_log_absorb();
	paxos_journal_release();
}

void
paxos_log_put_many(const px_entry *entries, int n)
{
	Relation log = paxos_open_internal("log_entry", RowExclusiveLock);
	Oid index_relid = PaxosPrimaryKeyIndex(log);
	CatalogIndexState indexes;

	paxos_log_absorb();
	PushActiveSnapshot(GetLatestSnapshot());
	indexes = CatalogOpenIndexes(log);
	for (int i = 0; i < n; i++)
	{
		if (put(log, index_relid, indexes, &entries[i]))
			paxos_configuration_note(&entries[i]);
	}
	CatalogCloseIndexes(indexes);
	PopActiveSnapshot();
	table_close(log, NoLock);
}

bool
paxos_log_append(const px_acceptor_todo *todo, const px_entry *entries)
{
	/* An entry in the slot of a configuration would have to delete its row. */
	return paxos_journal_append(
		todo, entries, Max(paxos_shared->log_end, pg_atomic_read_u64(&paxos_shared->config_last)));
}

bool
paxos_log_get(px_slot position, px_entry *entry)
{
	Relation log;
	ScanKeyData key;
	SysScanDesc scan;
	HeapTuple tuple;
	px_slot last;
	bool found;

	if (paxos_journal_copy(paxos_internal_relid("log_entry"), position, position, entry, &last) > 0)
		return true;

	log = paxos_open_internal("log_entry", AccessShareLock);
	PushActiveSnapshot(GetLatestSnapshot());
	ScanKeyInit(&key, PAXOS_LOG_SLOT, BTEqualStrategyNumber, F_INT8EQ,
				Int64GetDatum((int64) position));
	scan = systable_beginscan(log, PaxosPrimaryKeyIndex(log), true, GetActiveSnapshot(), 1, &key);
	tuple = systable_getnext(scan);
	found = HeapTupleIsValid(tuple);
	if (found)
		*entry = entry_of_tuple(tuple, RelationGetDescr(log));
	systable_endscan(scan);
	PopActiveSnapshot();
	table_close(log, NoLock);
	return found;
}

px_slot
paxos_log_table_end(void)
{
	Relation log = paxos_open_internal("log_entry", AccessShareLock);
	SysScanDesc scan = scan_entries(log, 1, PG_INT64_MAX);
	HeapTuple tuple = systable_getnext_ordered(scan, BackwardScanDirection);
	px_slot end = 0;

	if (HeapTupleIsValid(tuple))
		end = (px_slot) paxos_own_int64(log, tuple, PAXOS_LOG_SLOT);
	paxos_end_ordered(scan, NoLock);
	return end;
}

int
paxos_log_above(px_slot w, int max, px_entry *entries, px_slot *last)
{
	Relation log = paxos_open_internal("log_entry", AccessShareLock);
	px_entry *young = palloc(sizeof(px_entry) * max);
	int n_young = paxos_journal_copy(RelationGetRelid(log), w + 1, w + max, young, last);
	SysScanDesc scan;
	HeapTuple tuple;
	px_slot table_end;
	int n = 0;

	PushActiveSnapshot(GetLatestSnapshot());
	scan = scan_entries(log, w + 1, w + max);
	while (n < max &&
		   HeapTupleIsValid(tuple = systable_getnext_ordered(scan, ForwardScanDirection)))
		entries[n++] = entry_of_tuple(tuple, RelationGetDescr(log));
	paxos_end_ordered(scan, NoLock);
	table_end = paxos_log_table_end();
	PopActiveSnapshot();

	/* They may have moved since we looked. */
	for (int i = 0; i < n_young; i++)
	{
		if (young[i].slot > table_end)
			entries[n++] = young[i];
	}
	*last = Max(*last, table_end);

	pfree(young);
	return n;
}

uint64
paxos_log_bytes(px_slot from, px_slot to)
{
	Relation log = paxos_open_internal("log_entry", AccessShareLock);
	SysScanDesc scan = scan_entries(log, from, to);
	HeapTuple tuple;
	uint64 bytes = 0;

	while (HeapTupleIsValid(tuple = systable_getnext_ordered(scan, ForwardScanDirection)))
		bytes += toast_raw_datum_size(paxos_own_value(log, tuple, PAXOS_LOG_VALUE));
	paxos_end_ordered(scan, NoLock);
	return bytes;
}

px_slot
paxos_log_delete(px_slot from, px_slot to, bool (*is_spared)(px_slot))
{
	Relation log = paxos_open_internal("log_entry", RowExclusiveLock);
	SysScanDesc scan = scan_entries(log, from, to);
	HeapTuple tuple;
	px_slot reached = to;
	int n = 0;
	uint64 bytes = 0;

	while (HeapTupleIsValid(tuple = systable_getnext_ordered(scan, ForwardScanDirection)))
	{
		px_slot at = (px_slot) paxos_own_int64(log, tuple, PAXOS_LOG_SLOT);

		if (n >= DELETE_ENTRIES || bytes >= DELETE_BYTES)
		{
			reached = at - 1;
			break;
		}
		n++;
		if (is_spared(at))
			continue;
		bytes += toast_raw_datum_size(paxos_own_value(log, tuple, PAXOS_LOG_VALUE));
		CatalogTupleDelete(log, &tuple->t_self);
	}
	paxos_end_ordered(scan, NoLock);
	return reached;
}

void
paxos_log_damaged(px_slot position)
{
	char why[PAXOS_ERROR_TEXT];

	snprintf(why, sizeof(why),
			 "the value of slot " UINT64_FORMAT " in this node's log fails its checksum", position);
	paxos_alarm_raise(PAXOS_ALARM_CORRUPT_VALUE, position, why);
	paxos_wake_learner();
}

/*
 * The acceptor's row.  The extension script put it there; nobody ever adds or
 * removes one.
 */
static HeapTuple
acceptor_tuple(Relation acceptor, SysScanDesc *scan)
{
	HeapTuple tuple;

	*scan = systable_beginscan(acceptor, InvalidOid, false, GetActiveSnapshot(), 0, NULL);
	tuple = systable_getnext(*scan);
	if (!HeapTupleIsValid(tuple))
		ereport(ERROR, (errcode(ERRCODE_DATA_CORRUPTED),
						errmsg("table %s.acceptor is empty", PAXOS_SCHEMA),
						errdetail("The promises of this node are lost, so it must not vote.")));
	return tuple;
}

PaxosAcceptorRow
paxos_acceptor_row_read(void)
{
	Relation acceptor = paxos_open_internal("acceptor", AccessShareLock);
	Datum values[ACCEPTOR_COLUMNS];
	bool nulls[ACCEPTOR_COLUMNS];
	SysScanDesc scan;
	PaxosAcceptorRow row;

	heap_deform_tuple(acceptor_tuple(acceptor, &scan), RelationGetDescr(acceptor), values, nulls);
	row.promised = (px_ballot) DatumGetInt64(values[ACCEPTOR_PROMISED - 1]);
	row.truncated = (px_slot) DatumGetInt64(values[ACCEPTOR_TRUNCATED - 1]);
	row.longest_lease_us = (px_usec) DatumGetInt64(values[ACCEPTOR_LEASE - 1]);
	systable_endscan(scan);
	table_close(acceptor, NoLock);
	return row;
}

void
paxos_acceptor_row_write(const PaxosAcceptorRow *row)
{
	Relation acceptor = paxos_open_internal("acceptor", RowExclusiveLock);
	Datum values[ACCEPTOR_COLUMNS];
	bool nulls[ACCEPTOR_COLUMNS] = {false};
	SysScanDesc scan;
	HeapTuple old = acceptor_tuple(acceptor, &scan);
	HeapTuple fresh;

	values[ACCEPTOR_PROMISED - 1] = Int64GetDatum((int64) row->promised);
	values[ACCEPTOR_TRUNCATED - 1] = Int64GetDatum((int64) row->truncated);
	values[ACCEPTOR_LEASE - 1] = Int64GetDatum((int64) row->longest_lease_us);
	fresh = heap_form_tuple(RelationGetDescr(acceptor), values, nulls);
	CatalogTupleUpdate(acceptor, &old->t_self, fresh);
	systable_endscan(scan);
	table_close(acceptor, NoLock);
}
