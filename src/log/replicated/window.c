/*
 * window.c
 *	  The window where the learner keeps it: in memory, and in paxos.window.
 *
 * Owns: persistence, and which keys of a set count.  What is in the window, how far
 * back it reaches and what follows for a set is src/core/px_window.c.
 *
 * Locks are changes of a kind.  Who has locked a row takes it that whoever locks it next,
 * in a way that PostgreSQL would have made wait, sees what he has done; if
 * both go on at once, on two nodes, that is not so (two sessions lock one row
 * FOR UPDATE, find that there is no child, and both insert one; or one inserts a child,
 * which locks its parent FOR KEY SHARE, while the other finds that the parent has
 * none, and deletes it).  So the second loses.  Each lock is noted under a key of its own
 * strength, and looks for the keys of those it conflicts with:
 *
 *		held				looks for			notes
 *		KEY SHARE			gone				kept
 *		SHARE				key					shared
 *		NO KEY UPDATE		key, shared			key
 *		UPDATE				key, shared, kept	key, gone
 *
 * and alike for tables.  (A transaction that merely held a conflicting lock at the time
 * another was applied has been ended, for who applies a set takes its locks:
 * apply/write_set.c.  So here too only what is between base and slot counts.)
 *
 * What a serializable transaction has read is looked for from its snapshot on, not
 * from its base.
 *
 * A transaction that has changed definitions depends on all others of the cluster, by one more
 * key: a type that its new table uses may have been dropped, and a name taken.  Its tables it
 * holds as by LOCK TABLE, and moves as a definition of its own does.
 *
 * Release 1.0 did not know that key, and a node that has not heard of the end of an upgrade still
 * writes definitions as that did.  They move the key as well, but only where it is in the window
 * already: some later build has put it there, so no node is left that applies slots as 1.0 did,
 * and would not note it.  A transaction with definitions that does not find the key below its base
 * is therefore "too old", and puts it there; the next proposal finds it.
 *
 * paxos.window changes in the transactions that apply; the numbers that say whether
 * the window is kept at all stand in paxos.replicated.  A row holds the entries of one
 * transaction, and goes when px_window_over() says so.
 *
 * After an error of the learner's transaction all is read again from the table.  A
 * crash loses nothing.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/stratnum.h"
#include "access/table.h"
#include "catalog/indexing.h"
#include "catalog/namespace.h"
#include "catalog/pg_type.h"
#include "lib/stringinfo.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "base/own_scan.h"
#include "base/settings.h"
#include "command/command.h"
#include "command/ddl_option.h"
#include "replicated/history.h"
#include "replicated/own_table.h"
#include "replicated/watermark.h"
#include "replicated/window.h"

/* Columns of paxos.window; src/sql/30-learner.sql. */
#define WINDOW_SLOT 1
#define WINDOW_BYTES 2
#define WINDOW_COLUMNS 2

/* Rows too old deleted in one transaction, at most. */
#define DELETED_AT_ONCE 8

static bool loaded = false;
static px_window *window = NULL;
static StringInfoData unsaved;
static px_slot oldest_row = 0; /* no row of the table is below; PG_UINT64_MAX: none is there */

static void
make_empty(void)
{
	Size bytes = px_window_bytes(PX_WINDOW_KEYS);
	MemoryContext old = MemoryContextSwitchTo(TopMemoryContext);
	uint64 secret;

	if (window == NULL)
	{
		initStringInfo(&unsaved);
		window = palloc_extended(bytes, MCXT_ALLOC_HUGE);
	}
	MemoryContextSwitchTo(old);
	resetStringInfo(&unsaved);
	(void) px_window_init(window, bytes, PX_WINDOW_SLOTS, PX_WINDOW_KEYS);
	if (!pg_strong_random(&secret, sizeof(secret)))
		elog(ERROR, "could not generate a random number");
	px_window_set_secret(window, secret);
}

void
paxos_window_reset(void)
{
	loaded = false;
}

/* ---- the table ---- */

static void
insert_row(Relation rel, px_slot slot, const char *bytes, Size len)
{
	Datum values[WINDOW_COLUMNS];
	bool nulls[WINDOW_COLUMNS] = {false};
	bytea *keys = cstring_to_text_with_len(bytes, (int) len);

	/*
	 * Keys are hashes, and trying to compress them takes longer than applying their rows.  SET STORAGE in the update script
	 * would lock the learner out, so only this process is told.
	 */
	TupleDescAttr(RelationGetDescr(rel), WINDOW_BYTES - 1)->attstorage = TYPSTORAGE_EXTERNAL;
	values[WINDOW_SLOT - 1] = Int64GetDatum((int64) slot);
	values[WINDOW_BYTES - 1] = PointerGetDatum(keys);
	paxos_own_insert(rel, values, nulls);
	pfree(keys);
}

static void
load(void)
{
	Oid index_oid;
	Relation rel = paxos_own_table("window", "window_pkey", &index_oid);
	Relation index = index_open(index_oid, AccessShareLock);
	SysScanDesc scan = systable_beginscan_ordered(rel, index, SnapshotSelf, 0, NULL);
	HeapTuple tuple;

	make_empty();
	oldest_row = PG_UINT64_MAX;
	while (HeapTupleIsValid(tuple = systable_getnext_ordered(scan, ForwardScanDirection)))
	{
		px_slot row = (px_slot) paxos_own_int64(rel, tuple, WINDOW_SLOT);
		bytea *bytes = DatumGetByteaPP(paxos_own_value(rel, tuple, WINDOW_BYTES));
		px_bytes entries = {(const uint8 *) VARDATA_ANY(bytes), VARSIZE_ANY_EXHDR(bytes)};

		oldest_row = Min(oldest_row, row);
		if (!px_window_load(window, entries))
			ereport(ERROR, (errcode(ERRCODE_DATA_CORRUPTED),
							errmsg("row " UINT64_FORMAT " of %s.%s is damaged", row, PAXOS_SCHEMA,
								   "window")));
	}
	systable_endscan_ordered(scan);
	index_close(index, AccessShareLock);
	table_close(rel, NoLock);
	loaded = true;
}

/* ---- what the learner calls ---- */

void
paxos_window_begin(void)
{
	if (!loaded)
		load();
}

void
paxos_window_slot(PaxosReplicated *r, px_slot slot)
{
	px_window_slot(window, &r->window, slot);
}

bool
paxos_window_knows_definitions(px_slot slot)
{
	return px_window_last(window, slot, px_key_definitions()) != 0;
}

px_certificate
paxos_window_judge(PaxosReplicated *r, px_slot slot, const PaxosWriteSet *set, bool *overtaken)
{
	px_depends depends[2];
	px_certificate verdict;
	uint64 *checked;
	uint64 met;
	int n;
	int n_read;

	checked = paxos_window_checked(set, &n, &n_read);
	depends[0] = (px_depends){set->base, true, {checked + n_read, n - n_read}};
	depends[1] = (px_depends){set->snapshot, false, {checked, n_read}};
	verdict = px_window_judge(window, &r->window, slot, depends, n_read > 0 ? 2 : 1, &met);
	pfree(checked);
	*overtaken = met != 0;
	if (verdict == PX_CERTIFIED && PaxosSetDefines(set) && !paxos_window_knows_definitions(slot))
		return PX_TOO_OLD;
	return verdict;
}

int
paxos_window_changes(const PaxosReplicated *r, px_slot slot, px_slot since, uint64 *keys, int room)
{
	return px_window_changes(window, &r->window, slot, since, keys, room);
}

static void
append_entries(StringInfo to, px_slot slot, const uint64 *keys, int n)
{
	for (int i = 0; i < n; i++)
	{
		uint8 bytes[PX_WINDOW_ENTRY_BYTES];

		px_window_put(bytes, slot, keys[i]);
		appendBinaryStringInfo(to, (const char *) bytes, PX_WINDOW_ENTRY_BYTES);
	}
}

void
paxos_window_note(const PaxosReplicated *r, px_slot slot, const uint64 *keys, int n)
{
	paxos_history_add(slot, keys, n);
	if (px_window_record(window, &r->window, slot, (px_keys){keys, n}))
		append_entries(&unsaved, slot, keys, n);
}

void
paxos_window_mark_missed(px_slot slot, px_node node)
{
	uint64 key = px_key_missed(node);

	px_window_mark(window, slot, key);
	append_entries(&unsaved, slot, &key, 1);
}

bool
paxos_window_has_missed(px_slot slot, px_slot since, px_node node)
{
	return px_window_marked(window, slot, since, px_key_missed(node));
}

/* Does it keep others away from its tables? */
static bool
keeps_away(const PaxosDdlOp *op)
{
	return op->kind != PAXOS_DDL_NOTE && op->kind != PAXOS_DDL_CREATE_OBJECT &&
		   op->kind != PAXOS_DDL_RAISE && !paxos_ddl_leaves_writers_alone(op) &&
		   (op->kind != PAXOS_DDL_ALTER_OBJECT || (op->flags & PAXOS_DDL_VALUES) != 0);
}

uint64 *
paxos_window_keys_of_ddl(const PaxosDdlOp *op, uint64 *keys)
{
	if (!keeps_away(op))
		return keys;
	for (int i = 0; i < op->n_tables; i++)
		keys = px_definition_changes(op->table_ids[i], keys);
	return keys;
}

/* Room for so many of each table and of each row. */
static uint64 *
key_array(const PaxosWriteSet *set, Size of_table, Size of_row)
{
	Size room = of_table * set->n_tables + 1;

	for (int i = 0; i < PAXOS_HOLDS; i++)
		room += of_row * set->n_keys[i];
	for (int i = 0; i < set->n_steps; i++)
		room += of_table * (set->steps[i].rows.n_tables + set->steps[i].ddl.n_tables);
	if (PaxosSetDefines(set))
		room++;
	return MemoryContextAllocHuge(CurrentMemoryContext, sizeof(uint64) * room);
}

static uint64 *
keys_of_tables(const PaxosWriteSet *set, uint64 *keys)
{
	for (int i = 0; i < set->n_tables; i++)
		keys = px_table_changes(set->tables[i].table_id, set->tables[i].hold, keys);
	return keys;
}

uint64 *
paxos_window_keys_of_set(const PaxosWriteSet *set, int *n)
{
	uint64 *keys = key_array(set, 4, 2);
	uint64 *end = keys_of_tables(set, keys);

	for (int i = 0; i < set->n_keys[PAXOS_HOLD_KEY_SHARE]; i++)
		*end++ = px_key_kept(set->keys[PAXOS_HOLD_KEY_SHARE][i]);
	for (int i = 0; i < set->n_keys[PAXOS_HOLD_SHARE]; i++)
		*end++ = px_key_shared(set->keys[PAXOS_HOLD_SHARE][i]);
	for (int i = 0; i < set->n_keys[PAXOS_HOLD_NO_KEY_UPDATE]; i++)
		*end++ = set->keys[PAXOS_HOLD_NO_KEY_UPDATE][i];
	for (int i = 0; i < set->n_keys[PAXOS_HOLD_UPDATE]; i++)
	{
		*end++ = set->keys[PAXOS_HOLD_UPDATE][i];
		*end++ = px_key_gone(set->keys[PAXOS_HOLD_UPDATE][i]);
	}
	for (int i = 0; i < set->n_steps; i++)
	{
		end = keys_of_tables(&set->steps[i].rows, end);
		end = paxos_window_keys_of_ddl(&set->steps[i].ddl, end);
	}
	if (PaxosSetDefines(set))
		*end++ = px_key_definitions();
	*n = (int) (end - keys);
	return keys;
}

static uint64 *
checked_of_tables(const PaxosWriteSet *set, uint64 *keys)
{
	for (int i = 0; i < set->n_tables; i++)
		keys = px_table_depends(set->tables[i].table_id, set->tables[i].hold, keys);
	return keys;
}

/* As who has locked its tables ACCESS EXCLUSIVE. */
static uint64 *
checked_of_ddl(const PaxosDdlOp *op, uint64 *keys)
{
	if (!keeps_away(op))
		return keys;
	for (int i = 0; i < op->n_tables; i++)
		keys = px_definition_depends(op->table_ids[i], keys);
	return keys;
}

uint64 *
paxos_window_checked(const PaxosWriteSet *set, int *n, int *n_read)
{
	uint64 *keys = key_array(set, 6, 3);
	uint64 *end = keys;

	for (int i = 0; i < set->n_tables; i++)
	{
		if ((set->tables[i].hold & PAXOS_TABLE_ONLY_READ) != 0)
			*end++ = px_key_whole(set->tables[i].table_id);
		if ((set->tables[i].hold & PAXOS_TABLE_READ) != 0)
			*end++ = px_key_any(set->tables[i].table_id);
	}
	for (int i = 0; i < set->n_keys[PAXOS_HOLD_READ]; i++)
		*end++ = set->keys[PAXOS_HOLD_READ][i];
	*n_read = (int) (end - keys);

	end = checked_of_tables(set, end);
	for (int i = 0; i < set->n_keys[PAXOS_HOLD_KEY_SHARE]; i++)
		*end++ = px_key_gone(set->keys[PAXOS_HOLD_KEY_SHARE][i]);
	for (int i = 0; i < set->n_keys[PAXOS_HOLD_SHARE]; i++)
		*end++ = set->keys[PAXOS_HOLD_SHARE][i];
	for (int hold = PAXOS_HOLD_NO_KEY_UPDATE; hold <= PAXOS_HOLD_UPDATE; hold++)
	{
		for (int i = 0; i < set->n_keys[hold]; i++)
		{
			*end++ = set->keys[hold][i];
			*end++ = px_key_shared(set->keys[hold][i]);
			if (hold == PAXOS_HOLD_UPDATE)
				*end++ = px_key_kept(set->keys[hold][i]);
		}
	}
	for (int i = 0; i < set->n_steps; i++)
	{
		end = checked_of_tables(&set->steps[i].rows, end);
		end = checked_of_ddl(&set->steps[i].ddl, end);
	}
	if (PaxosSetDefines(set))
		*end++ = px_key_definitions();
	*n = (int) (end - keys);
	return keys;
}

void
paxos_window_save(const PaxosReplicated *r)
{
	Oid index_oid;
	Relation rel;
	bool delete = oldest_row != PG_UINT64_MAX && px_window_over(window, oldest_row, r->applied);

	if (unsaved.len == 0 && !delete)
		return;
	rel = paxos_own_table("window", "window_pkey", &index_oid);
	if (delete)
	{
		Relation index = index_open(index_oid, AccessShareLock);
		ScanKeyData key;
		SysScanDesc scan;
		HeapTuple tuple;
		int deleted = 0;

		/* from the hint on: the entries of deleted rows pile up in front */
		ScanKeyInit(&key, WINDOW_SLOT, BTGreaterEqualStrategyNumber, F_INT8GE,
					Int64GetDatum((int64) oldest_row));
		scan = systable_beginscan_ordered(rel, index, SnapshotSelf, 1, &key);
		oldest_row = PG_UINT64_MAX;
		while (HeapTupleIsValid(tuple = systable_getnext_ordered(scan, ForwardScanDirection)))
		{
			px_slot slot = (px_slot) paxos_own_int64(rel, tuple, WINDOW_SLOT);

			if (!px_window_over(window, slot, r->applied) || deleted == DELETED_AT_ONCE)
			{
				oldest_row = slot;
				break;
			}
			CatalogTupleDelete(rel, &tuple->t_self);
			deleted++;
		}
		systable_endscan_ordered(scan);
		index_close(index, AccessShareLock);
	}
	if (unsaved.len > 0)
	{
		insert_row(rel, r->applied, unsaved.data, unsaved.len);
		oldest_row = Min(oldest_row, r->applied);
		resetStringInfo(&unsaved);
	}
	table_close(rel, NoLock);
}

void
paxos_window_row(Relation rel, px_slot slot, const uint64 *keys, int n)
{
	StringInfoData bytes;

	initStringInfo(&bytes);
	append_entries(&bytes, slot, keys, n);
	insert_row(rel, slot, bytes.data, bytes.len);
	pfree(bytes.data);
}

void
paxos_window_row_committed(const PaxosReplicated *r, px_slot slot, const uint64 *keys, int n)
{
	if (!loaded)
		return;
	(void) px_window_record(window, &r->window, slot, (px_keys){keys, n});
	oldest_row = Min(oldest_row, slot);
}
