/*
 * part_reference.c
 *	  A large part of a write set is stored once: its row in paxos.set_part refers to the bytes in paxos.log_entry.
 *	  A second copy would go through the write-ahead log again.
 *
 * Owns: the form of a reference, and the list of slots that are referred to.  Not its business: which parts are
 * present (replicated/parts.c).  That follows from the rows alone, so each node may choose either form.
 *
 * Invariant: whoever sees a reference also sees its entry, after a crash and in a base backup as well.
 * - It is made only if the log *table* has these very bytes.  So the entry's commit precedes it in the write-ahead
 *   log, and the journal is not involved.  The slot is chosen, so no other value will replace the entry.
 * - Truncation spares the entry until the deletion of the reference is committed (acceptor/truncate.c).  Below the
 *   watermark it is no longer part of the log, and is sent to nobody.
 * - No reference leaves the node: a snapshot carries the command.
 *
 * State: the list, private to the learner, which alone stores parts.  It may have too many slots, never too few.
 * It is read from the table when it is first needed, so a crash loses nothing.
 */
#include "postgres.h"

#include "access/detoast.h"
#include "access/stratnum.h"
#include "access/table.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"

#include "base/alarm.h"
#include "base/compat.h"
#include "base/own_scan.h"
#include "base/shmem.h"
#include "core/px_value.h"
#include "replicated/part_reference.h"
#include "tables/table.h"

/* Columns of paxos.log_entry; src/sql/10-schema.sql. */
#define LOG_SLOT 1
#define LOG_VALUE 4

/* A smaller part is not worth keeping a whole entry for. */
#define MIN_BYTES 8192

typedef struct Reference
{
	uint32 zero; /* where a command has its version and its kind */
	uint32 offset;
	uint32 len;
	uint32 crc;
	px_slot slot;
} Reference;

typedef struct Use
{
	px_slot slot;
	px_node origin;
	uint64 incarnation;
	uint64 set;
} Use;

static bool loaded = false;
static Use *uses = NULL; /* in TopMemoryContext */
static Size n_uses = 0;
static Size room = 0;
static bool sorted = true;
static px_slot released = 0;

/* ---- reading ---- */

static bool
is_reference(Datum stored, Reference *reference)
{
	if (toast_raw_datum_size(stored) != VARHDRSZ + sizeof(Reference))
		return false;
	memcpy(reference, VARDATA_ANY(DatumGetByteaPP(stored)), sizeof(Reference));
	return reference->zero == 0;
}

/* NULL if the table has no such entry.  The lock is not kept: every vote would wait behind a VACUUM FULL that waits for it. */
static bytea *
read_from_log(const Reference *reference, Snapshot snapshot)
{
	Relation log = paxos_open_internal("log_entry", AccessShareLock);
	ScanKeyData key;
	SysScanDesc scan;
	HeapTuple tuple;
	bytea *bytes = NULL;

	ScanKeyInit(&key, LOG_SLOT, BTEqualStrategyNumber, F_INT8EQ,
				Int64GetDatum((int64) reference->slot));
	scan = systable_beginscan(log, PaxosPrimaryKeyIndex(log), true, snapshot, 1, &key);
	tuple = systable_getnext(scan);
	if (HeapTupleIsValid(tuple))
		bytes = DatumGetByteaPSlice(paxos_own_value(log, tuple, LOG_VALUE), reference->offset,
									reference->len);
	systable_endscan(scan);
	table_close(log, AccessShareLock);
	return bytes;
}

static bool
matches(const Reference *reference, const bytea *bytes)
{
	return VARSIZE_ANY_EXHDR(bytes) == reference->len &&
		   px_crc32c(0, VARDATA_ANY(bytes), reference->len) == reference->crc;
}

bytea *
paxos_reference_follow(Datum stored, Snapshot snapshot)
{
	Reference reference;
	bytea *bytes;
	char *why;

	if (!is_reference(stored, &reference))
		return DatumGetByteaPP(stored);
	bytes = read_from_log(&reference, snapshot);
	if (bytes == NULL || matches(&reference, bytes))
		return bytes;

	/* The learner fetches the entry again.  If it is truncated, the error ends in a snapshot (learner/failure.c). */
	why = psprintf("a part of a write set in slot " UINT64_FORMAT
				   " of this node's log fails its checksum",
				   reference.slot);
	paxos_alarm_raise(PAXOS_ALARM_CORRUPT_VALUE, reference.slot, why);
	paxos_wake_learner();
	elog(ERROR, "%s", why);
}

void
paxos_reference_expand(Datum *values, Snapshot snapshot)
{
	bytea *command = paxos_reference_follow(values[PAXOS_PART_COMMAND - 1], snapshot);

	if (command == NULL)
		elog(ERROR, "the log entry of a part of a write set is missing");
	values[PAXOS_PART_COMMAND - 1] = PointerGetDatum(command);
}

/* ---- the slots that are referred to ---- */

static void
add_use(Use use)
{
	if (n_uses == room)
	{
		Size more = Max(room * 2, 64);

		uses = uses == NULL ? MemoryContextAlloc(TopMemoryContext, sizeof(Use) * more)
							: repalloc_huge(uses, sizeof(Use) * more);
		room = more;
	}
	sorted = n_uses == 0 || (sorted && uses[n_uses - 1].slot <= use.slot);
	uses[n_uses++] = use;
}

static void
note_released(px_slot slot)
{
	released = released == 0 ? slot : Min(released, slot);
}

void
paxos_references_load(void)
{
	Relation parts;
	SysScanDesc scan;
	HeapTuple tuple;

	if (loaded)
		return;
	parts = paxos_open_internal("set_part", AccessShareLock);
	scan = systable_beginscan(parts, InvalidOid, false, SnapshotSelf, 0, NULL);
	n_uses = 0;
	while (HeapTupleIsValid(tuple = systable_getnext(scan)))
	{
		Reference reference;

		if (is_reference(paxos_own_value(parts, tuple, PAXOS_PART_COMMAND), &reference))
			add_use((Use){reference.slot,
						  (px_node) DatumGetInt32(paxos_own_value(parts, tuple, PAXOS_PART_ORIGIN)),
						  (uint64) paxos_own_int64(parts, tuple, PAXOS_PART_INCARNATION),
						  (uint64) paxos_own_int64(parts, tuple, PAXOS_PART_SET)});
	}
	systable_endscan(scan);
	table_close(parts, AccessShareLock);
	loaded = true;
}

static int
compare_slots(const void *a, const void *b)
{
	px_slot x = ((const Use *) a)->slot;
	px_slot y = ((const Use *) b)->slot;

	return (x > y) - (x < y);
}

bytea *
paxos_reference_make(const px_part_set *owner, px_slot slot, uint32 offset, px_bytes command)
{
	Reference reference = {.offset = offset, .len = command.len, .slot = slot};
	bytea *bytes = command.len < MIN_BYTES ? NULL : read_from_log(&reference, SnapshotSelf);
	bool same;

	if (bytes == NULL)
		return NULL;
	same = VARSIZE_ANY_EXHDR(bytes) == command.len &&
		   memcmp(VARDATA_ANY(bytes), command.data, command.len) == 0;
	pfree(bytes);
	if (!same)
		return NULL;
	reference.crc = px_crc32c(0, command.data, command.len);
	add_use((Use){slot, owner->origin, owner->incarnation, owner->set});
	return cstring_to_text_with_len((const char *) &reference, sizeof(reference));
}

void
paxos_references_release(const px_part_set *owner)
{
	Size n = 0;

	for (Size i = 0; i < n_uses; i++)
	{
		if (uses[i].origin == owner->origin && uses[i].incarnation == owner->incarnation &&
			uses[i].set == owner->set)
			note_released(uses[i].slot);
		else
			uses[n++] = uses[i];
	}
	n_uses = n;
}

void
paxos_references_reset(void)
{
	while (n_uses > 0)
		note_released(uses[--n_uses].slot);
	loaded = false;
}

bool
paxos_slot_is_referenced(px_slot slot)
{
	PX_ASSERT(loaded);
	if (n_uses == 0)
		return false;
	if (!sorted)
		qsort(uses, n_uses, sizeof(Use), compare_slots);
	sorted = true;
	return bsearch(&(Use){.slot = slot}, uses, n_uses, sizeof(Use), compare_slots) != NULL;
}

px_slot
paxos_references_take_released(void)
{
	px_slot slot = released;

	released = 0;
	return slot;
}
