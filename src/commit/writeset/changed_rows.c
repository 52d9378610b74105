/*
 * changed_rows.c
 *	  What is captured when a row is changed or locked, or a table is emptied.
 *
 * Changes are reported by the access method, or by an AFTER ROW trigger (tables/own_triggers.c): see
 * writeset/announce.c.  What is captured are primary keys, not rows.  The row is looked up when
 * the set is put together, by its key, as this transaction sees it last: there or not, and how.  So
 * the order in which triggers fire does not matter, savepoints are easy, and large rows cost nothing
 * before the commit.
 * Besides, the keys (tables/row_key.h) of every row before and after each change: by them the
 * set is judged.
 *
 * Rows that were locked without being changed (row_locks/locking_clause.c) are in the set by their
 * key and the lock's strength; so are tables that were locked as a whole.  A
 * transaction that has locked, and changed nothing, goes through the log all the same:
 * it is told at its COMMIT whether nobody else changed what it had locked.
 *
 * In a table without a primary key, changes are captured by the places of row versions (writeset/keyless.c).  For logical
 * decoding, those of all tables are captured in that way, too (writeset/in_order.c).
 *
 * TRUNCATE is announced by the statement trigger of the backstop, which fires for tables it
 * reaches by CASCADE too.  It is captured once the table is empty: see paxos_note_emptied().
 *
 * State: whether the running TRUNCATE restarts sequences.
 */
#include "postgres.h"

#include "access/heapam.h"
#include "access/table.h"
#include "access/tableam.h"
#include "access/xact.h"
#include "commands/trigger.h"
#include "fmgr.h"
#include "miscadmin.h"
#include "storage/bufmgr.h"
#include "utils/datum.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "base/compat.h"
#include "base/require.h"
#include "feed/capture.h"
#include "feed/subscription.h"
#include "leases/kv_expiry.h"
#include "tables/own_triggers.h"
#include "tables/table.h"
#include "writeset/captured.h"
#include "writeset/in_order.h"
#include "writeset/keyless.h"
#include "writeset/lease_keys.h"
#include "writeset/moved_rows.h"

PG_FUNCTION_INFO_V1(paxos_capture);

static bool restarting = false; /* a TRUNCATE ... RESTART IDENTITY is running */

/* ---- rows ---- */

/* By what a change is found again if the table has no primary key; palloc'd.  Either version may be NULL. */
static char *
locate(int table, const TupleTableSlot *before, const TupleTableSlot *after, uint32 *len)
{
	PaxosCapturePlace *place = palloc0(sizeof(PaxosCapturePlace));

	if (before != NULL)
		place->before = before->tts_tid;
	if (after != NULL)
		place->after = after->tts_tid;
	place->n_truncations = paxos_capture_truncations(table);
	*len = sizeof(PaxosCapturePlace);
	return (char *) place;
}

/* By what the row is found again; palloc'd. */
static char *
identify(int table, TupleTableSlot *row, uint32 *len)
{
	const PaxosCaptureTable *t = &paxos_captured->tables[table];
	Datum values[INDEX_MAX_KEYS];
	bool nulls[INDEX_MAX_KEYS];
	MinimalTuple tuple;

	for (int i = 0; i < t->n_key; i++)
	{
		values[i] = slot_getattr(row, t->key[i], &nulls[i]);
		if (TupleDescAttr(t->key_desc, i)->attlen == -1)
			values[i] = PointerGetDatum(PG_DETOAST_DATUM(values[i]));
	}
	tuple = PaxosFormMinimalTuple(t->key_desc, values, nulls);
	*len = tuple->t_len;
	return (char *) tuple;
}

static void
add_change(int table, TupleTableSlot *row, uint8 what)
{
	uint32 len;
	char *bytes = identify(table, row, &len);

	paxos_capture_entry(table, what, bytes, len);
}

static void
add_place(int table, TupleTableSlot *before, const TupleTableSlot *after, uint8 what)
{
	uint32 len;
	char *bytes = locate(table, before, after, &len);

	if (what == PAXOS_ROW_LOCKED + PAXOS_HOLD_KEY_SHARE)
		bytes = paxos_keyless_add_identity(bytes, &len, &paxos_captured->tables[table], before);
	paxos_capture_entry(table, what, bytes, len);
}

/* Either row may be NULL. */
static void
add_in_order(const PaxosCaptureTable *t, const TupleTableSlot *before, const TupleTableSlot *after)
{
	int table = (int) (t - paxos_captured->tables);
	PaxosOrderedChange change;

	if (!paxos_captured->in_order || !paxos_in_order(t))
		return;
	paxos_in_order_capture(&change, table, before, after);
	paxos_capture_entry(table, PAXOS_CAPTURED_IN_ORDER, (char *) &change, sizeof(change));
}

/*
 * One more row of a large load.  Its keys are unique and nothing else was done to the table, so memory has
 * none of them; to look would cost a tenth of a COPY.  False: it is no such row.
 */
static bool
spill_new_row(int table, TupleTableSlot *row, const uint64 *keys, int n_keys)
{
	PaxosCaptureTable *t = &paxos_captured->tables[table];
	uint32 len;
	char *bytes;

	if (t->more_than_new || !t->plain_keys || paxos_captured->more_changes == NULL ||
		paxos_spill_count(paxos_captured->more_changes) == 0 ||
		(n_keys > 0 && paxos_captured->more_keys == NULL))
		return false;
	paxos_capture_take(t, PAXOS_TABLE_CHANGED);
	for (int i = 0; i < n_keys; i++)
		paxos_spill_put(paxos_captured->more_keys, PAXOS_HOLD_NO_KEY_UPDATE, &keys[i],
						sizeof(uint64));
	bytes = t->n_key > 0 ? identify(table, row, &len) : locate(table, NULL, row, &len);
	paxos_spill_put(paxos_captured->more_changes, (uint32) table | PAXOS_ROW_PRESENT << 16, bytes,
					len);
	return true;
}

/* In a table without a primary key.  Either row may be NULL; 'keys' are the unique values of both. */
static void
capture_keyless(int table, TupleTableSlot *before, TupleTableSlot *after, const uint64 *keys,
				int n_keys)
{
	PaxosCaptureTable *t = &paxos_captured->tables[table];
	bool same_values =
		before != NULL && after != NULL && paxos_keys_unchanged(t->keys, before, after);

	if (before != NULL)
	{
		bool same_identity = same_values && paxos_identity_columns(t->identity, before)->unique;

		paxos_writeset_needs_key(t->relid);
		paxos_capture_key(paxos_identity_key(t->identity, before),
						  same_identity ? PAXOS_HOLD_NO_KEY_UPDATE : PAXOS_HOLD_UPDATE);
	}
	if (!same_values || t->plain_keys || !paxos_row_locks_wanted())
	{
		for (int i = 0; i < n_keys; i++)
			paxos_capture_key(keys[i], PAXOS_HOLD_NO_KEY_UPDATE);
	}
	add_place(table, before, after, PAXOS_ROW_PRESENT);
}

bool
paxos_capture_key_differs(const PaxosCaptureTable *t, TupleTableSlot *before, TupleTableSlot *after)
{
	for (int i = 0; i < t->n_key; i++)
	{
		Form_pg_attribute column = TupleDescAttr(t->key_desc, i);
		bool isnull;

		if (!datum_image_eq(slot_getattr(before, t->key[i], &isnull),
							slot_getattr(after, t->key[i], &isnull), column->attbyval,
							column->attlen))
			return true;
	}
	return false;
}

/* Has the transaction created or emptied it?  The set is then judged by the whole table, and new rows need no keys. */
static bool
has_only_own_rows(int table)
{
	return px_number_is_open(paxos_captured->tables[table].table_id) ||
		   paxos_capture_truncations(table) > 0;
}

/* A row before and after; 'after' is NULL but for an update. */
static void
capture_rows(int table, TupleTableSlot *before, TupleTableSlot *after, bool inserted)
{
	PaxosCaptureTable *t = &paxos_captured->tables[table];
	int max = paxos_keys_max(t->keys);
	uint64 *keys = palloc(sizeof(uint64) * (2 * max + 1));
	int n = inserted && has_only_own_rows(table) ? 0 : paxos_keys_of_row(t->keys, before, keys);
	int m = after != NULL ? paxos_keys_of_row(t->keys, after, keys + n) : 0;
	uint64 gone = 0;

	t->noted_empty = false;
	t->more_than_deleted |= inserted || after != NULL;
	paxos_moved_rows_note(t, inserted ? NULL : before, inserted ? before : after);
	if (inserted && spill_new_row(table, before, keys, n))
		return;
	if (t->n_key == 0)
	{
		capture_keyless(table, inserted ? NULL : before, inserted ? before : after, keys, n + m);
		return;
	}

	/* All rows share the key of an expression index, but this update leaves the index alone. */
	if (after != NULL && !t->plain_keys && paxos_row_locks_wanted() &&
		paxos_keys_unchanged(t->keys, before, after))
	{
		paxos_capture_key(paxos_key_of_row(t->keys, before), PAXOS_HOLD_NO_KEY_UPDATE);
		add_change(table, before, PAXOS_ROW_PRESENT);
		return;
	}

	/* Is it still the row that somebody may have locked FOR KEY SHARE?  Who applies an update
	 * of another one will delete and insert. */
	if (!inserted &&
		!(after != NULL && t->plain_keys && paxos_keys_unchanged(t->keys, before, after)))
	{
		gone = paxos_key_of_row(t->keys, before);
		paxos_capture_key(gone, PAXOS_HOLD_UPDATE);
	}

	/* What goes to a file is not looked for there, so a key that the update keeps would be sent twice. */
	for (int i = 0; i < n + m; i++)
	{
		if (keys[i] != gone && (i < n || n != m || keys[i] != keys[i - n]))
			paxos_capture_key(keys[i], PAXOS_HOLD_NO_KEY_UPDATE);
	}
	add_change(table, before, PAXOS_ROW_PRESENT);
	if (after != NULL && paxos_capture_key_differs(t, before, after))
		add_change(table, after, PAXOS_ROW_PRESENT);
}

/*
 * What this transaction has changed itself is the others' business only as a change,
 * which no lock but FOR UPDATE goes beyond.
 */
void
paxos_writeset_row_lock(Oid relid, TupleTableSlot *row, PaxosHold hold)
{
	PaxosCaptureTable *t = paxos_capture_find(relid);
	bool isnull;
	Datum xmin = slot_getsysattr(row, MinTransactionIdAttributeNumber, &isnull);
	uint64 key;

	if (t == NULL || t->keys == NULL)
		elog(ERROR, "a row lock in table %u was not announced", relid);
	paxos_writeset_needs_key(relid);
	if (hold != PAXOS_HOLD_UPDATE &&
		TransactionIdIsCurrentTransactionId(DatumGetTransactionId(xmin)))
		return;
	paxos_capture_mark();
	if (t->n_key == 0)
	{
		paxos_capture_key(paxos_identity_key(t->identity, row), hold);
		add_place((int) (t - paxos_captured->tables), row, NULL, (uint8) (PAXOS_ROW_LOCKED + hold));
		return;
	}
	key = paxos_key_of_row(t->keys, row);
	paxos_capture_key(key, hold);
	if (PaxosTableOfSessions(t->table_id))
	{
		MemoryContext caller = MemoryContextSwitchTo(paxos_captured->cxt);

		t->lease_keys = paxos_lease_keys_note(t->lease_keys, key, hold);
		MemoryContextSwitchTo(caller);
	}
	add_change((int) (t - paxos_captured->tables), row, (uint8) (PAXOS_ROW_LOCKED + hold));
}

void
paxos_writeset_needs_key(Oid relid)
{
	PaxosCaptureTable *t = paxos_capture_find(relid);

	if (t != NULL && t->keys != NULL && t->n_key == 0)
		t->identifies = true;
}

void
paxos_writeset_inserted(Oid relid, TupleTableSlot *row)
{
	PaxosCaptureTable *t = paxos_capture_find(relid);

	if (t == NULL || !t->changes)
		elog(ERROR, "a change of table %u was not announced", relid);
	paxos_capture_mark();
	add_in_order(t, NULL, row);
	capture_rows((int) (t - paxos_captured->tables), row, NULL, true);
}

/*
 * A deferrable key is checked by a trigger, which this setting switches off.  What is there
 * twice then could not be indexed by a node that loads a snapshot.
 */
static void
require_check(const PaxosCaptureTable *t)
{
	if (SessionReplicationRole == SESSION_REPLICATION_ROLE_REPLICA &&
		paxos_keys_are_deferrable(t->keys))
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("cannot change table \"%s\" while session_replication_role is replica",
						get_rel_name(t->relid)),
				 errdetail("Its deferrable constraints would not be checked.")));
}

/* The owner rows of a subscription are written without triggers (feed/subscription.c). */
static void
capture_owner_rows(int table, const TriggerData *data)
{
	bool inserted = TRIGGER_FIRED_BY_INSERT(data->tg_event);
	TupleTableSlot *new = inserted                                  ? data->tg_trigslot
						  : TRIGGER_FIRED_BY_UPDATE(data->tg_event) ? data->tg_newslot
																	: NULL;
	List *rows =
		paxos_subscription_changed(data->tg_relation, inserted ? NULL : data->tg_trigslot, new);
	TupleTableSlot *row =
		MakeSingleTupleTableSlot(RelationGetDescr(data->tg_relation), &TTSOpsHeapTuple);
	ListCell *lc;

	paxos_capture_mark();
	paxos_captured->tables[table].more_than_new = paxos_captured->tables[table].more_than_deleted =
		true;
	foreach (lc, rows)
		capture_rows(table, ExecStoreHeapTuple(lfirst(lc), row, false), NULL, false);
	ExecDropSingleTupleTableSlot(row);
}

/* Either row may be NULL. */
static void
capture_change(PaxosCaptureTable *t, TupleTableSlot *before, TupleTableSlot *after)
{
	if (after != NULL)
		require_check(t);
	t->more_than_new |= before != NULL;
	paxos_capture_mark();
	add_in_order(t, before, after);
	if (before != NULL)
		capture_rows((int) (t - paxos_captured->tables), before, after, false);
	else if (after != NULL)
		capture_rows((int) (t - paxos_captured->tables), after, NULL, true);
}

/*
 * The backstop has rejected the change of a table that was not announced.  The table can have become stale since, by
 * DDL that a function of the running statement has executed, so that is not asked.
 */
void
paxos_capture_row_change(Relation rel, CommandId command, ItemPointer before, TupleTableSlot *after)
{
	PaxosCaptureTable *t = paxos_capture_find(RelationGetRelid(rel));
	TupleTableSlot *old = NULL;
	MemoryContext caller;

	paxos_recording_note(rel, command, before, after);
	if (t == NULL || t->keys == NULL || t->has_trigger)
		return;
	caller = MemoryContextSwitchTo(paxos_captured->row_cxt);
	if (before != NULL)
	{
		old = table_slot_create(rel, NULL);
		if (!table_tuple_fetch_row_version(rel, before, SnapshotAny, old))
			elog(ERROR, "could not fetch the changed row of table \"%s\"",
				 RelationGetRelationName(rel));
	}
	capture_change(t, old, after);
	if (old != NULL)
		ExecDropSingleTupleTableSlot(old);
	MemoryContextSwitchTo(caller);
	MemoryContextReset(paxos_captured->row_cxt);
}

/* paxos.capture(): the trigger function; runs in per-tuple memory. */
Datum
paxos_capture(PG_FUNCTION_ARGS)
{
	TriggerData *data = (TriggerData *) fcinfo->context;
	PaxosCaptureTable *t;

	if (!CALLED_AS_TRIGGER(fcinfo) || !TRIGGER_FIRED_AFTER(data->tg_event) ||
		!TRIGGER_FIRED_FOR_ROW(data->tg_event))
		ereport(ERROR, (errcode(ERRCODE_E_R_I_E_TRIGGER_PROTOCOL_VIOLATED),
						errmsg("paxos.capture() must be called as an AFTER ROW trigger")));
	t = paxos_capture_find(RelationGetRelid(data->tg_relation));
	if (t == NULL || t->keys == NULL)
		elog(ERROR, "a change of table \"%s\" was not announced",
			 RelationGetRelationName(data->tg_relation));
	if (!t->has_trigger)
		return PointerGetDatum(NULL);
	if (t->table_id == PAXOS_SUBSCRIPTION_TABLE_ID)
		capture_owner_rows((int) (t - paxos_captured->tables), data);
	if (TRIGGER_FIRED_BY_INSERT(data->tg_event))
		capture_change(t, NULL, data->tg_trigslot);
	else
		capture_change(t, data->tg_trigslot,
					   TRIGGER_FIRED_BY_UPDATE(data->tg_event) ? data->tg_newslot : NULL);
	if (t->table_id == PAXOS_KV_TABLE_ID)
		paxos_kv_expiry_forget(data);
	return PointerGetDatum(NULL);
}

/* ---- changes whose trigger has not fired yet ---- */

/* Has this transaction created or removed the row version? */
static bool
is_changed_here(TupleTableSlot *row)
{
	BufferHeapTupleTableSlot *slot = (BufferHeapTupleTableSlot *) row;
	HeapTupleHeader header = slot->base.tuple->t_data;
	bool changed;

	LockBuffer(slot->buffer, BUFFER_LOCK_SHARE);
	changed = TransactionIdIsCurrentTransactionId(HeapTupleHeaderGetXmin(header)) ||
			  (!HeapTupleHeaderIsOnlyLocked(header) &&
			   TransactionIdIsCurrentTransactionId(HeapTupleHeaderGetUpdateXid(header)));
	LockBuffer(slot->buffer, BUFFER_LOCK_UNLOCK);
	return changed;
}

/* A version that is older than the primary key need not have one. */
static bool
has_key(const PaxosCaptureTable *t, TupleTableSlot *row)
{
	for (int i = 0; i < t->n_key; i++)
	{
		if (slot_attisnull(row, t->key[i]))
			return false;
	}
	return true;
}

/* Only the primary keys.  The trigger adds the keys by which the set is judged when it fires. */
static void
capture_by_scan(int table, Relation rel)
{
	TupleTableSlot *row = table_slot_create(rel, NULL);
	TableScanDesc scan = table_beginscan_strat(rel, SnapshotAny, 0, NULL, true, false);

	paxos_capture_mark();
	paxos_captured->tables[table].more_than_new = paxos_captured->tables[table].more_than_deleted =
		true;
	while (table_scan_getnextslot(scan, ForwardScanDirection, row))
	{
		MemoryContext old = MemoryContextSwitchTo(paxos_captured->row_cxt);

		CHECK_FOR_INTERRUPTS();
		if (is_changed_here(row) && has_key(&paxos_captured->tables[table], row))
			add_change(table, row, PAXOS_ROW_PRESENT);
		MemoryContextSwitchTo(old);
		MemoryContextReset(paxos_captured->row_cxt);
	}
	table_endscan(scan);
	ExecDropSingleTupleTableSlot(row);
}

/*
 * A step without these changes could have a row with a unique value that one of them has freed, or DDL that needs one of
 * their rows.  PostgreSQL does not show its queue of trigger events, so the table is scanned.  While a WHEN
 * condition is evaluated, the event for that row may not even be queued.
 */
void
paxos_capture_pending_changes(void)
{
	for (int i = 0; i < paxos_captured->n_tables; i++)
	{
		PaxosCaptureTable *t = &paxos_captured->tables[i];
		LOCKTAG tag;
		Relation rel;

		SET_LOCKTAG_RELATION(tag, MyDatabaseId, t->relid);
		if (!t->has_trigger || !PaxosLockHeldByMe(&tag, RowExclusiveLock) ||
			(rel = try_table_open(t->relid, NoLock)) == NULL)
			continue;
		if (rel->rd_refcnt > 1 &&
			(AfterTriggerPendingOnRel(t->relid) || paxos_events_with_when(rel->trigdesc) != 0))
		{
			paxos_capture_describe(t);
			if (t->n_key == 0)
				paxos_keyless_refuse_step(rel);
			capture_by_scan(i, rel);
		}
		table_close(rel, NoLock);
	}
}

/* ---- TRUNCATE ---- */

int
paxos_capture_truncations(int table)
{
	int n = 0;

	for (int i = 0; i < paxos_captured->n_truncations; i++)
		n += paxos_captured->truncations[i].table == table;
	return n;
}

static void
add_truncation(PaxosCaptureTruncation truncation)
{
	PaxosCaptureTable *t = &paxos_captured->tables[truncation.table];

	/* rows of before and of after it may have one key */
	t->more_than_new |= (t->rows & PAXOS_TABLE_CHANGED) != 0;
	PAXOS_MAKE_ROOM(paxos_captured->n_truncations, paxos_captured->truncations_room,
					paxos_captured->truncations);
	paxos_captured->truncations[paxos_captured->n_truncations++] = truncation;
}

/*
 * TRUNCATE removes the rows that its BEFORE triggers write, and keeps those of its AFTER triggers.  No hook lies between
 * them if the table has the heap's handler.  So its file is looked at before anything else is added to the set, and
 * when the statement ends.  A table that is empty from the start may be noted twice, which does no harm.
 *
 * The truncation belongs to the subtransaction of the statement, also if a trigger has begun another.
 */
void
paxos_note_emptied(void)
{
	for (int i = 0; i < paxos_captured->n_truncating; i++)
	{
		PaxosCaptureTruncation truncation = paxos_captured->truncating[i].truncation;
		PaxosCaptureTable *t = &paxos_captured->tables[truncation.table];
		Relation rel;

		if (t->noted_empty)
			continue;
		rel = table_open(t->relid, NoLock);
		if (RelationGetNumberOfBlocks(rel) == 0)
		{
			add_truncation(truncation);
			t->noted_empty = true;
		}
		table_close(rel, NoLock);
	}
}

static PaxosCaptureTruncation
begin_truncation(Oid relid)
{
	PaxosCaptureTable *t;

	paxos_capture_begin(true);
	t = paxos_capture_table(relid);
	if (t->table_id == PAXOS_SUBSCRIPTION_TABLE_ID)
		paxos_subscription_check_truncate(relid);
	return (PaxosCaptureTruncation){GetCurrentSubTransactionId(),
									(int) (t - paxos_captured->tables), restarting};
}

void
paxos_writeset_will_truncate(Oid relid, int depth)
{
	PaxosCaptureTruncation truncation = begin_truncation(relid);

	paxos_captured->tables[truncation.table].noted_empty = false;
	PAXOS_MAKE_ROOM(paxos_captured->n_truncating, paxos_captured->truncating_room,
					paxos_captured->truncating);
	paxos_captured->truncating[paxos_captured->n_truncating++] =
		(PaxosCaptureTruncating){truncation, depth};
}

void
paxos_writeset_trial_writes(void)
{
	if (paxos_captured != NULL)
		paxos_note_emptied();
}

void
paxos_writeset_truncate_done(int depth)
{
	if (paxos_captured == NULL)
		return;
	paxos_note_emptied();
	while (paxos_captured->n_truncating > 0 &&
		   paxos_captured->truncating[paxos_captured->n_truncating - 1].depth >= depth)
		paxos_captured->n_truncating--;
}

void
paxos_writeset_truncates(Oid relid)
{
	PaxosCaptureTruncation truncation = begin_truncation(relid);

	paxos_note_emptied();
	add_truncation(truncation);
}

bool
paxos_writeset_restarts(bool restarts)
{
	bool before = restarting;

	restarting = restarts;
	return before;
}
