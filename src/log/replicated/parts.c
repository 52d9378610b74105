/*
 * parts.c
 *	  Write sets that are too large for one command: their rows travel before them, in
 *	  parts, each a command and in a slot of its own or beside others'; every learner
 *	  keeps them in paxos.set_part.  The set itself comes last, says how many there
 *	  are, and is judged and applied whole or not at all (protocol.md § 6.1).
 *
 * So nobody holds all of a large set in memory, other origins' commands come between
 * its parts, and nothing of it is seen before it is certified.
 *
 * Whether the parts of a set are there decides what becomes of it.  So that is replicated
 * state, and follows from the table, the origins and log time alone: src/core/px_part.c says
 * which sets are *alive*, and what that means.  What ends one early, its own decision or that its
 * session has given up, deletes part 1 in the transaction of the slot that says so.  If it
 * were only forgotten in memory, a learner that has been started afterwards would find
 * all parts and certify what others refuse.
 *
 * The other parts of a set that is dead are deleted later, a few at a time; what
 * of them is there makes no difference any more.  So nothing of a session that was killed, or
 * of a node that was, is left for good: its incarnation ends, or the time does.
 *
 * The row of a large part only refers to its bytes in the log (replicated/part_reference.c).
 *
 * A part may hold tables (replicated/held.c).  A part with a large row arrives as several *fragments*,
 * each a part with its own number.  Readers get the whole as the last of them, and the others as empty.
 * The *announcement* of a heavy set is a fragment by itself, with a copy of the set (architecture.md § 6).
 *
 * The window has no room for the keys of such a set, so it counts as a change to each of its tables as a whole.
 * Locked rows of paxos.session and paxos.lock are an exception: the set repeats up to 256 keys of each.  From
 * version 4 on, if a set is lost because of a key, its parts stay until its session gives up, so that it can be
 * proposed again.
 *
 * The parts of a prepared set must outlive its origin and the log.  They are copied to origin 0, and are then no set of this file.
 *
 * Memory: a list of the sets there are, built from the table when the learner starts and
 * after an error; paxos.set_part has one entry in it for some hundred kilobytes.
 * A crash loses nothing.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/stratnum.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/indexing.h"
#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "base/error.h"
#include "base/own_scan.h"
#include "base/shmem.h"
#include "base/version.h"
#include "command/command.h"
#include "replicated/own_table.h"
#include "replicated/part_reference.h"
#include "replicated/parts.h"
#include "replicated/watermark.h"
#include "session/send_parts.h"
#include "tables/table.h"

/* Replicated constants: another value is another protocol. */
#define PART_KEPT_US (UINT64CONST(10) * 60 * 1000 * 1000)
#define HELD_US (UINT64CONST(40) * 1000 * 1000)

/* In the place of the number of keys: the part says what is held, and nothing else. */
#define HOLDS_TABLES (-1)

/* In the same place: the part is a fragment, and not the last. */
#define CONTINUES (-2)

/* Deleted in one transaction, at most. */
#define DELETED_AT_ONCE 8

static bool loaded = false;
static px_part_set *sets = NULL; /* in TopMemoryContext, as is what they point to */
static int n_sets = 0;
static int sets_room = 0;
static bool any_held = false;

void
paxos_part_reset(void)
{
	loaded = false;
	paxos_references_reset();
}

/* ---- the table ---- */

static Relation
open_parts(Relation *index)
{
	Oid index_oid;
	Relation parts = paxos_own_table("set_part", "set_part_pkey", &index_oid);

	if (index != NULL)
		*index = index_open(index_oid, AccessShareLock);
	return parts;
}

static px_part_set *
add(px_node origin, uint64 incarnation, uint64 set)
{
	if (n_sets == sets_room)
	{
		int room = Max(sets_room * 2, 8);

		sets = sets == NULL ? MemoryContextAlloc(TopMemoryContext, sizeof(px_part_set) * room)
							: repalloc(sets, sizeof(px_part_set) * room);
		sets_room = room;
	}
	sets[n_sets] = (px_part_set){origin, incarnation, set};
	return &sets[n_sets++];
}

static bool
holds(const PaxosWriteSet *body)
{
	return body->n_tables > 0 && (body->tables[0].hold & PAXOS_TABLE_HELD) != 0;
}

static void
note_held(px_part_set *e, const PaxosWriteSet *body)
{
	MemoryContext old = MemoryContextSwitchTo(TopMemoryContext);
	int n = e->n_held + body->n_tables;

	e->held =
		e->held == NULL ? palloc(sizeof(int64_t) * n) : repalloc(e->held, sizeof(int64_t) * n);
	for (int i = 0; i < body->n_tables; i++)
		e->held[e->n_held++] = body->tables[i].table_id;
	any_held = true;
	MemoryContextSwitchTo(old);
}

static void
forget_set(int at)
{
	if (sets[at].held != NULL)
		pfree(sets[at].held);
	n_sets--;
	memmove(&sets[at], &sets[at + 1], sizeof(px_part_set) * (n_sets - at));
	any_held = false;
	for (int i = 0; i < n_sets; i++)
		any_held |= sets[i].n_held > 0;
}

/* By its number alone, while the table is read. */
static px_part_set *
find_or_add(px_node origin, uint64 incarnation, uint64 set)
{
	for (int i = 0; i < n_sets; i++)
	{
		if (sets[i].origin == origin && sets[i].incarnation == incarnation && sets[i].set == set)
			return &sets[i];
	}
	return add(origin, incarnation, set);
}

void
paxos_part_begin(void)
{
	Relation parts;
	SysScanDesc scan;
	HeapTuple tuple;

	if (loaded)
		return;
	while (n_sets > 0)
		forget_set(n_sets - 1);
	parts = open_parts(NULL);
	scan = systable_beginscan(parts, InvalidOid, false, SnapshotSelf, 0, NULL);
	while (HeapTupleIsValid(tuple = systable_getnext(scan)))
	{
		px_node origin = (px_node) DatumGetInt32(paxos_own_value(parts, tuple, PAXOS_PART_ORIGIN));
		uint64 incarnation = (uint64) paxos_own_int64(parts, tuple, PAXOS_PART_INCARNATION);
		uint64 set = (uint64) paxos_own_int64(parts, tuple, PAXOS_PART_SET);
		px_part_set *e;

		if (origin == PAXOS_NO_ORIGIN)
			continue;
		e = find_or_add(origin, incarnation, set);
		e->n++;
		if (DatumGetInt32(paxos_own_value(parts, tuple, PAXOS_PART_KEYS)) == HOLDS_TABLES)
		{
			bytea *bytes = DatumGetByteaPP(paxos_own_value(parts, tuple, PAXOS_PART_COMMAND));
			PaxosCommand command;

			if (!paxos_command_decode(VARDATA_ANY(bytes), VARSIZE_ANY_EXHDR(bytes), &command))
				elog(ERROR, "a part of a write set is damaged");
			note_held(e, &command.u.part.body);
		}
		e->begins |= DatumGetInt32(paxos_own_value(parts, tuple, PAXOS_PART_NUMBER)) == 1;
		e->log_time_us =
			Max(e->log_time_us, (uint64) paxos_own_int64(parts, tuple, PAXOS_PART_LOG_TIME));
	}
	systable_endscan(scan);
	table_close(parts, NoLock);
	loaded = true;
}

void
paxos_part_load(void)
{
	if (loaded)
		return;
	StartTransactionCommand();
	PushActiveSnapshot(GetTransactionSnapshot());
	paxos_part_begin();
	PopActiveSnapshot();
	CommitTransactionCommand();
}

/* Rows of one set from a part number on, in order. */
static SysScanDesc
begin_scan(Relation parts, Relation index, ScanKeyData *keys, px_node origin, uint64 incarnation,
		   uint64 set, uint32 from)
{
	ScanKeyInit(&keys[0], PAXOS_PART_ORIGIN, BTEqualStrategyNumber, F_INT4EQ,
				Int32GetDatum((int32) origin));
	ScanKeyInit(&keys[1], PAXOS_PART_INCARNATION, BTEqualStrategyNumber, F_INT8EQ,
				Int64GetDatum((int64) incarnation));
	ScanKeyInit(&keys[2], PAXOS_PART_SET, BTEqualStrategyNumber, F_INT8EQ,
				Int64GetDatum((int64) set));
	ScanKeyInit(&keys[3], PAXOS_PART_NUMBER, BTGreaterEqualStrategyNumber, F_INT4GE,
				Int32GetDatum((int32) from));
	return systable_beginscan_ordered(parts, index, SnapshotSelf, 4, keys);
}

/* Delete part 1; false if it is not there. */
static bool
delete_first(Relation parts, Relation index, px_node origin, uint64 incarnation, uint64 set)
{
	ScanKeyData keys[4];
	SysScanDesc scan = begin_scan(parts, index, keys, origin, incarnation, set, 1);
	HeapTuple tuple = systable_getnext_ordered(scan, ForwardScanDirection);
	bool there = HeapTupleIsValid(tuple) &&
				 DatumGetInt32(paxos_own_value(parts, tuple, PAXOS_PART_NUMBER)) == 1;

	if (there)
		CatalogTupleDelete(parts, &tuple->t_self);
	systable_endscan_ordered(scan);
	return there;
}

/* ---- what the learner calls ---- */

static px_parts
as_of(const PaxosReplicated *r)
{
	return (px_parts){n_sets, sets, &r->origins, r->log_time_us, PART_KEPT_US, HELD_US};
}

static uint64
incarnation_of(const PaxosReplicated *r, px_node origin)
{
	return px_origins_get(&r->origins, origin).incarnation;
}

/* Alive or not; NULL: there is none. */
static px_part_set *
find(const PaxosReplicated *r, px_node origin, uint64 set)
{
	px_parts p = as_of(r);
	int at = px_part_find(&p, origin, set);

	return at < 0 ? NULL : &sets[at];
}

bool
paxos_part_any_held(void)
{
	return any_held;
}

bool
paxos_part_holder(const PaxosReplicated *r, int64 table_id, PaxosHolder *holder)
{
	px_parts p = as_of(r);
	int at = px_part_holder(&p, table_id);

	if (at < 0)
		return false;
	*holder = (PaxosHolder){sets[at].origin, sets[at].set};
	return true;
}

bool
paxos_part_loses(const PaxosReplicated *r, px_node origin, int64 table_id)
{
	px_parts p = as_of(r);

	return px_part_loses(&p, origin, table_id);
}

int
paxos_part_held(const PaxosReplicated *r, int64 *table_ids, int room)
{
	px_parts p = as_of(r);
	int n = 0;

	for (int at = 0; at < n_sets; at++)
	{
		for (int i = 0; i < sets[at].n_held && px_part_holds(&p, &sets[at]); i++, n++)
		{
			if (n < room)
				table_ids[n] = sets[at].held[i];
		}
	}
	return n;
}

bool
paxos_part_next_own(const PaxosReplicated *r, int *at, PaxosOwnSet *own)
{
	px_parts p = as_of(r);

	while (loaded && *at < n_sets)
	{
		const px_part_set *e = &sets[(*at)++];

		if (e->origin != paxos_shared->node_id || !px_part_alive(&p, e))
			continue;
		*own = (PaxosOwnSet){e->set, e->n_held > 0};
		return true;
	}
	return false;
}

/* The first part has another log time from now on. */
static void
keep(const PaxosReplicated *r, px_part_set *e)
{
	Relation index;
	Relation parts = open_parts(&index);
	ScanKeyData keys[4];
	SysScanDesc scan = begin_scan(parts, index, keys, e->origin, e->incarnation, e->set, 1);
	HeapTuple tuple = systable_getnext_ordered(scan, ForwardScanDirection);
	Datum values[PAXOS_PART_COLUMNS] = {0};
	bool nulls[PAXOS_PART_COLUMNS] = {false};
	bool replaces[PAXOS_PART_COLUMNS] = {false};

	if (!HeapTupleIsValid(tuple) ||
		DatumGetInt32(paxos_own_value(parts, tuple, PAXOS_PART_NUMBER)) != 1)
		elog(ERROR, "the first part of a write set is missing");
	values[PAXOS_PART_LOG_TIME - 1] = Int64GetDatum((int64) r->log_time_us);
	replaces[PAXOS_PART_LOG_TIME - 1] = true;
	CatalogTupleUpdate(parts, &tuple->t_self,
					   heap_modify_tuple(tuple, RelationGetDescr(parts), values, nulls, replaces));
	paxos_end_ordered(scan, NoLock);
	e->log_time_us = r->log_time_us;
}

px_part_fate
paxos_part_store(const PaxosReplicated *r, px_node origin, const PaxosSetPart *part, int version,
				 px_bytes bytes, uint32 offset)
{
	px_parts p = as_of(r);
	px_part_set *e = find(r, origin, part->set);
	px_part_fate fate;
	int n_wanted = holds(&part->body) ? part->body.n_tables : 0;
	int64_t *wanted = palloc(sizeof(int64_t) * Max(n_wanted, 1));
	Relation parts;
	Datum values[PAXOS_PART_COLUMNS];
	bool nulls[PAXOS_PART_COLUMNS] = {false};
	bytea *command = NULL;
	int n_keys = 0;

	if (part->number == PAXOS_PARTS_FORGET)
	{
		paxos_part_finish(r, origin, part->set);
		return PX_PART_KEPT;
	}
	if (part->number == PAXOS_PARTS_KEEP)
	{
		if (!px_part_goes_on(&p, origin, part->set))
			return PX_PART_ALONE;
		keep(r, e);
		return PX_PART_KEPT;
	}
	for (int i = 0; i < n_wanted; i++)
		wanted[i] = part->body.tables[i].table_id;
	fate = px_part_judge(&p, origin, part->set, part->number, wanted, n_wanted);
	if (fate == PX_PART_KEPT &&
		part->number > (version < PAXOS_VERSION_1_2 ? PAXOS_MAX_PARTS_1_1 : PAXOS_MAX_PARTS))
		fate = PX_PART_ALONE;
	if (fate != PX_PART_KEPT)
		return fate;
	if (part->number == 1)
	{
		e = add(origin, incarnation_of(r, origin), part->set);
		e->begins = true;
	}

	/* what the set is judged by */
	n_keys = part->body.n_steps;
	for (int i = 0; i < PAXOS_HOLDS; i++)
		n_keys += part->body.n_keys[i];
	if (holds(&part->body))
	{
		n_keys = HOLDS_TABLES;
		note_held(e, &part->body);
	}
	if (part->fragment != NULL && part->first_fragment == 0)
		n_keys = CONTINUES;

	/* Parts in an older format are copied, as their release did. */
	if (version >= PAXOS_VERSION_1_4 && n_keys != HOLDS_TABLES)
		command = paxos_reference_make(e, r->applied, offset, bytes);
	if (command == NULL)
		command = cstring_to_text_with_len((const char *) bytes.data, (int) bytes.len);
	values[PAXOS_PART_ORIGIN - 1] = Int32GetDatum((int32) origin);
	values[PAXOS_PART_INCARNATION - 1] = Int64GetDatum((int64) e->incarnation);
	values[PAXOS_PART_SET - 1] = Int64GetDatum((int64) e->set);
	values[PAXOS_PART_NUMBER - 1] = Int32GetDatum((int32) part->number);
	values[PAXOS_PART_LOG_TIME - 1] = Int64GetDatum((int64) r->log_time_us);
	values[PAXOS_PART_KEYS - 1] = Int32GetDatum(n_keys);
	values[PAXOS_PART_COMMAND - 1] = PointerGetDatum(command);
	parts = open_parts(NULL);
	paxos_own_insert(parts, values, nulls);
	table_close(parts, NoLock);
	pfree(command);
	e->n = part->number;
	e->log_time_us = r->log_time_us;
	return PX_PART_KEPT;
}

bool
paxos_part_complete(const PaxosReplicated *r, px_node origin, uint64 set, uint32 n_parts)
{
	px_parts p = as_of(r);

	return px_part_complete(&p, origin, set, n_parts);
}

static void report_missing(uint32 number) pg_attribute_noreturn();

/* A session reads its parts before it proposes the set, and so can find that they have been dropped. */
static void
report_missing(uint32 number)
{
	if (MyBackendType != B_BACKEND)
		elog(ERROR, "part %u of a write set is missing", number);
	ereport(ERROR, (errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
					errmsg("parts of the transaction's write set were lost"),
					errhint("The transaction might succeed if retried.")));
}

static HeapTuple
next_part(SysScanDesc scan, Relation parts, uint32 number)
{
	HeapTuple tuple = systable_getnext_ordered(scan, ForwardScanDirection);

	if (!HeapTupleIsValid(tuple) ||
		(uint32) DatumGetInt32(paxos_own_value(parts, tuple, PAXOS_PART_NUMBER)) != number)
		report_missing(number);
	return tuple;
}

static PaxosSetPart
decode(const char *bytes, Size len, uint32 number)
{
	PaxosCommand command;

	if (!paxos_command_decode(bytes, len, &command) || command.kind != PAXOS_COMMAND_PART)
		elog(ERROR, "part %u of a write set is damaged", number);
	return command.u.part;
}

/* Decodes a stored part.  If it is a fragment, its bytes are appended to 'whole', unless that is NULL. */
static PaxosSetPart
decode_tuple(HeapTuple tuple, Relation parts, uint32 number, StringInfo whole)
{
	Datum stored = paxos_own_value(parts, tuple, PAXOS_PART_COMMAND);
	bytea *bytes = paxos_reference_follow(stored, SnapshotSelf);
	PaxosSetPart part;

	if (bytes == NULL)
		report_missing(number);
	part = decode(VARDATA_ANY(bytes), VARSIZE_ANY_EXHDR(bytes), number);
	if (whole != NULL)
		appendBinaryStringInfo(whole, part.fragment, (int) part.fragment_len);
	if ((Pointer) bytes != DatumGetPointer(stored))
		pfree(bytes);
	return part;
}

/* Puts together the part whose last fragment is given. */
static PaxosSetPart
join_fragments(Relation parts, Relation index, px_node origin, uint64 incarnation,
			   const PaxosSetPart *last)
{
	MemoryContext cxt =
		AllocSetContextCreate(CurrentMemoryContext, "paxos fragment", ALLOCSET_DEFAULT_SIZES);
	ScanKeyData keys[4];
	SysScanDesc scan =
		begin_scan(parts, index, keys, origin, incarnation, last->set, last->first_fragment);
	StringInfoData whole;
	PaxosSetPart part;

	initStringInfo(&whole);
	for (uint32 number = last->first_fragment; number <= last->number; number++)
	{
		HeapTuple tuple = next_part(scan, parts, number);
		MemoryContext old = MemoryContextSwitchTo(cxt);

		(void) decode_tuple(tuple, parts, number, &whole);
		MemoryContextSwitchTo(old);
		MemoryContextReset(cxt);
	}
	systable_endscan_ordered(scan);
	MemoryContextDelete(cxt);
	part = decode(whole.data, whole.len, last->number);
	pfree(whole.data);
	return part;
}

bool
paxos_part_read(const PaxosReplicated *r, px_node origin, uint64 set, uint32 number, bool keys,
				PaxosWriteSet *body)
{
	Relation index;
	Relation parts = open_parts(&index);
	uint64 incarnation = incarnation_of(r, origin);
	ScanKeyData scankeys[4];
	SysScanDesc scan = begin_scan(parts, index, scankeys, origin, incarnation, set, number);
	HeapTuple tuple = next_part(scan, parts, number);
	int n_keys = DatumGetInt32(paxos_own_value(parts, tuple, PAXOS_PART_KEYS));
	bool wanted = keys ? n_keys > 0 : n_keys != CONTINUES;
	PaxosSetPart part = {0};

	if (wanted)
		part = decode_tuple(tuple, parts, number, NULL);
	systable_endscan_ordered(scan);
	if (part.first_fragment != 0)
		part = join_fragments(parts, index, origin, incarnation, &part);
	*body = part.body;
	index_close(index, NoLock);
	table_close(parts, NoLock);
	return wanted;
}

PaxosWriteSet
paxos_part_read_announcement(const PaxosReplicated *r, px_node origin, uint64 set, uint32 number,
							 int *version)
{
	Relation index;
	Relation parts = open_parts(&index);
	ScanKeyData keys[4];
	SysScanDesc scan =
		begin_scan(parts, index, keys, origin, incarnation_of(r, origin), set, number);
	StringInfoData bytes;
	PaxosCommand command;

	initStringInfo(&bytes);
	(void) decode_tuple(next_part(scan, parts, number), parts, number, &bytes);
	paxos_end_ordered(scan, NoLock);
	if (!paxos_command_decode(bytes.data, bytes.len, &command) ||
		command.kind != PAXOS_COMMAND_SET || command.u.set.parts_of != set ||
		command.u.set.n_parts != number)
		elog(ERROR, "part %u of a write set is not its announcement", number);
	*version = command.version;
	return command.u.set;
}

void
paxos_part_finished(const PaxosReplicated *r, px_node origin, uint64 set)
{
	px_part_set *e = find(r, origin, set);

	if (e != NULL)
		e->begins = false;
}

void
paxos_part_finish(const PaxosReplicated *r, px_node origin, uint64 set)
{
	px_part_set *e = find(r, origin, set);
	Relation index;
	Relation parts;

	if (e == NULL || !e->begins)
		return;
	parts = open_parts(&index);
	(void) delete_first(parts, index, origin, e->incarnation, set);
	index_close(index, NoLock);
	table_close(parts, NoLock);
	e->begins = false;
}

void
paxos_part_keep_for_good(const PaxosReplicated *r, px_node origin, uint64 set)
{
	Relation index;
	Relation parts = open_parts(&index);
	ScanKeyData keys[4];
	SysScanDesc scan = begin_scan(parts, index, keys, origin, incarnation_of(r, origin), set, 1);
	MemoryContext cxt =
		AllocSetContextCreate(CurrentMemoryContext, "paxos part", ALLOCSET_DEFAULT_SIZES);
	HeapTuple tuple;

	while (HeapTupleIsValid(tuple = systable_getnext_ordered(scan, ForwardScanDirection)))
	{
		MemoryContext old = MemoryContextSwitchTo(cxt);
		Datum values[PAXOS_PART_COLUMNS];
		bool nulls[PAXOS_PART_COLUMNS];

		heap_deform_tuple(tuple, RelationGetDescr(parts), values, nulls);
		paxos_reference_expand(values, SnapshotSelf);
		values[PAXOS_PART_ORIGIN - 1] = Int32GetDatum(PAXOS_NO_ORIGIN);
		values[PAXOS_PART_INCARNATION - 1] = Int64GetDatum(0);
		paxos_own_insert(parts, values, nulls);
		MemoryContextSwitchTo(old);
		MemoryContextReset(cxt);
	}
	MemoryContextDelete(cxt);
	paxos_end_ordered(scan, NoLock);
	paxos_part_finish(r, origin, set);
}

void
paxos_part_delete_kept(uint64 set)
{
	Relation index;
	Relation parts = open_parts(&index);
	ScanKeyData keys[4];
	SysScanDesc scan = begin_scan(parts, index, keys, PAXOS_NO_ORIGIN, 0, set, 1);
	HeapTuple tuple;

	while (HeapTupleIsValid(tuple = systable_getnext_ordered(scan, ForwardScanDirection)))
		CatalogTupleDelete(parts, &tuple->t_self);
	paxos_end_ordered(scan, NoLock);
}

bool
paxos_part_sweep(const PaxosReplicated *r)
{
	px_parts p = as_of(r);
	int dead = -1;
	Relation index;
	Relation parts;
	ScanKeyData keys[4];
	SysScanDesc scan;
	HeapTuple tuple = NULL;
	int deleted = 0;

	if (!loaded)
		return false;
	for (int i = 0; i < n_sets; i++)
	{
		if (!px_part_alive(&p, &sets[i]))
			dead = i;
	}
	if (dead < 0)
		return false;

	SetCurrentStatementStartTimestamp();
	StartTransactionCommand();
	PushActiveSnapshot(GetTransactionSnapshot());
	parts = open_parts(&index);
	scan = begin_scan(parts, index, keys, sets[dead].origin, sets[dead].incarnation, sets[dead].set,
					  1);
	while (deleted < DELETED_AT_ONCE &&
		   HeapTupleIsValid(tuple = systable_getnext_ordered(scan, ForwardScanDirection)))
	{
		CatalogTupleDelete(parts, &tuple->t_self);
		deleted++;
	}
	paxos_end_ordered(scan, NoLock);
	PopActiveSnapshot();
	CommitTransactionCommand();
	if (deleted < DELETED_AT_ONCE)
	{
		paxos_references_release(&sets[dead]);
		forget_set(dead);
	}
	return true;
}

/* ---- what is called in a turn (replicated/turn.c) ---- */

void
paxos_part_finish_here(Relation parts, const PaxosReplicated *r, px_node origin, uint64 set)
{
	Relation index = index_open(paxos_internal_relid("set_part_pkey"), AccessShareLock);

	if (!delete_first(parts, index, origin, incarnation_of(r, origin), set))
		elog(ERROR, "the parts of the write set are not there");
	index_close(index, NoLock);
}
