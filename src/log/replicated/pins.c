/*
 * pins.c
 *	  The keys that prepared transactions have pinned, in shared memory (protocol.md § 6.8).
 *
 * Owns: which keys a command brings to the pins, and the wait for a prepared transaction.  Not its business: the rule
 * (core/px_pins.c), and the stored transactions from which the pins follow (prepared/apply.c).
 *
 * Verdicts and sessions use the same copy.  The learner adds pins before their slot commits, and removes them after the
 * slot that finishes them has committed.  So a session that gets a row finds either its pin or its new version.
 *
 * Guard: PAXOS_LWLOCK_PINS.  Only the learner writes while it runs, so it reads without the lock.  The number of sets is
 * also read without it.
 *
 * A crash clears the pins, and the learner rebuilds them before it publishes its watermark.
 */
#include "postgres.h"

#include "lib/qunique.h"
#include "miscadmin.h"
#include "storage/condition_variable.h"
#include "storage/proc.h"
#include "storage/shmem.h"
#include "utils/builtins.h"
#include "utils/memutils.h"

#include "base/clusters.h"
#include "base/compat.h"
#include "base/idle_node.h"
#include "base/shmem.h"
#include "command/ddl_option.h"
#include "replicated/parts.h"
#include "replicated/pins.h"
#include "replicated/set_feature.h"
#include "replicated/window.h"
#include "session/late_cancel.h"
#include "session/wait_state.h"

#define LOOK_MS 100

typedef struct Shared
{
	pg_atomic_uint32 n_sets;
	ConditionVariable finished;
	PaxosPinned at[PX_PINS_SETS]; /* by their places in the pins */
} Shared;

static pg_atomic_uint32 none; /* where the library is not preloaded */

pg_atomic_uint32 *paxos_pinned_sets = &none;

static Shared *shared = NULL;
static px_pins *pins = NULL; /* behind it */
static LWLock *lock = NULL;
static const Shared *shared_of[PAXOS_MAX_ALL_CLUSTERS];

Size
paxos_pins_shmem_size(void)
{
	return MAXALIGN(sizeof(Shared)) + MAXALIGN(px_pins_bytes(PX_PINS_KEYS));
}

static void
make_empty(void)
{
	(void) px_pins_init(pins, px_pins_bytes(PX_PINS_KEYS), PX_PINS_SETS, PX_PINS_KEYS);
}

void
paxos_pins_shmem_init(void)
{
	bool found;

	shared = paxos_shmem_part("paxos pins", paxos_pins_shmem_size(), &found);
	pins = (px_pins *) ((char *) shared + MAXALIGN(sizeof(Shared)));
	lock = paxos_lock_of(paxos_cluster, PAXOS_LWLOCK_PINS);
	paxos_pinned_sets = &shared->n_sets;
	shared_of[paxos_cluster] = shared;
	if (found)
		return;
	pg_atomic_init_u32(&shared->n_sets, 0);
	ConditionVariableInit(&shared->finished);
	make_empty();
}

/* ---- the keys of commands ---- */

/* Not DDL that only refers to its tables, such as GRANT and CREATE VIEW. */
static px_tables
altered_by(const PaxosDdlOp *op)
{
	uint64 *keys = palloc_array(uint64, (2 * op->n_tables) + 1);
	bool alters = paxos_window_keys_of_ddl(op, keys) > keys || paxos_ddl_leaves_writers_alone(op);

	pfree(keys);
	return (px_tables){op->table_ids, alters ? op->n_tables : 0};
}

/* As much as a set needs that commits at once. */
static px_claim
changes_of(const PaxosWriteSet *set)
{
	int n;
	uint64 *changes = paxos_window_keys_of_set(set, &n);
	int64 *alters;
	Size n_alters = 0;

	for (int i = 0; i < set->n_steps; i++)
		n_alters += set->steps[i].ddl.n_tables;
	alters = palloc_array(int64, n_alters + 1);
	n_alters = 0;
	for (int i = 0; i < set->n_steps; i++)
	{
		px_tables of_step = altered_by(&set->steps[i].ddl);

		for (Size j = 0; j < of_step.n; j++)
			alters[n_alters++] = of_step.at[j];
	}
	return (px_claim){.changes = {changes, n}, .alters = {alters, n_alters}};
}

/* And what it depends on. */
static px_claim
claim_of(const PaxosWriteSet *set)
{
	px_claim claim = changes_of(set);
	int n;
	int n_read;
	uint64 *checked = paxos_window_checked(set, &n, &n_read);

	claim.reads = (px_keys){checked, n_read};
	claim.locks = (px_keys){checked + n_read, n - n_read};
	return claim;
}

static PaxosWriteSet
with_own_tables(const PaxosWriteSet *set)
{
	PaxosWriteSet copy = *set;

	copy.tables = palloc_array(PaxosSetTable, set->n_tables + 1);
	for (int i = 0; i < set->n_tables; i++)
		copy.tables[i] = set->tables[i];
	return copy;
}

static int
count_keys(const PaxosWriteSet *set)
{
	int n = 0;

	for (int i = 0; i < PAXOS_HOLDS; i++)
		n += set->n_keys[i];
	return n;
}

static bool
is_small(const PaxosWriteSet *set)
{
	return set->first_part == 0 && count_keys(set) <= PX_PINS_SET_KEYS;
}

/* The set itself, or one that has tables in the place of its many keys. */
static PaxosWriteSet
as_pinned(const PaxosWriteSet *set)
{
	PaxosWriteSet coarse = with_own_tables(set);

	if (is_small(set))
		return coarse;
	if (count_keys(set) > PX_PINS_SET_KEYS)
		memset(coarse.n_keys, 0, sizeof(coarse.n_keys));
	for (PaxosSetTable *t = coarse.tables; t < coarse.tables + coarse.n_tables; t++)
	{
		if ((t->hold & ~PAXOS_TABLE_ONLY_READ) != 0)
			t->hold = (uint16) px_pins_coarse(t->hold);
		if ((t->hold & PAXOS_TABLE_LOOKED_UP) != 0)
			t->hold |= PAXOS_TABLE_READ;

		/* Large objects name their owners, and so depend on a key that belongs to no table. */
		if (paxos_feature_of_table(t->table_id) != NULL && coarse.n_keys[PAXOS_HOLD_SHARE] == 0)
		{
			coarse.keys[PAXOS_HOLD_SHARE] = palloc_object(uint64);
			coarse.keys[PAXOS_HOLD_SHARE][coarse.n_keys[PAXOS_HOLD_SHARE]++] = px_key_definitions();
		}
	}
	return coarse;
}

static PaxosPinsOfSet *
pins_of(const PaxosPrepareOp *op, const PaxosWriteSet *set, px_slot slot, px_node origin)
{
	PaxosPinsOfSet *of = palloc0_object(PaxosPinsOfSet);
	int64 *uses = palloc_array(int64, set->n_tables + 1);

	of->is = (PaxosPinned){slot, origin, op->as->time};
	strlcpy(of->is.gid, op->as->gid, sizeof(of->is.gid));
	of->claim = claim_of(set);
	of->claim.scans = (px_tables){op->as->tables, op->as->n_tables};
	of->claim.uses.at = uses;
	for (int i = 0; i < set->n_tables; i++)
	{
		if ((set->tables[i].hold & ~PAXOS_TABLE_ONLY_READ) != 0)
			uses[of->claim.uses.n++] = set->tables[i].table_id;
	}
	return of;
}

PaxosPinsOfSet *
paxos_pins_of(const PaxosPrepareOp *op, px_slot slot, px_node origin)
{
	PaxosWriteSet set = as_pinned(&op->set);

	return pins_of(op, &set, slot, origin);
}

StaticAssertDecl(PAXOS_HOLDS == PX_PINS_HOLDS, "a row pin has a PaxosHold");

static int
compare_keys(const void *a, const void *b)
{
	uint64 x = *(const uint64 *) a;
	uint64 y = *(const uint64 *) b;

	return (x > y) - (x < y);
}

/* Keeps those of 'all' sorted, and each once. */
static void
merge_keys(PaxosWriteSet *all, const PaxosWriteSet *more)
{
	for (int i = 0; i < PAXOS_HOLDS; i++)
	{
		int n = all->n_keys[i] + more->n_keys[i];

		if (more->n_keys[i] == 0)
			continue;
		all->keys[i] = repalloc(all->keys[i], n * sizeof(uint64));
		memcpy(all->keys[i] + all->n_keys[i], more->keys[i], more->n_keys[i] * sizeof(uint64));
		qsort(all->keys[i], n, sizeof(uint64), compare_keys);
		all->n_keys[i] = (int) qunique(all->keys[i], n, sizeof(uint64), compare_keys);
	}
}

/* The keys of a set and of its parts.  Stops when they exceed the room. */
static PaxosWriteSet
all_keys(const PaxosWriteSet *set, const PaxosReplicated *r, px_node parts_at, int room)
{
	PaxosWriteSet all = {0};
	MemoryContext cxt =
		AllocSetContextCreate(CurrentMemoryContext, "paxos part", ALLOCSET_DEFAULT_SIZES);
	MemoryContext old;

	for (int i = 0; i < PAXOS_HOLDS; i++)
		all.keys[i] = palloc_object(uint64);
	merge_keys(&all, set);
	old = MemoryContextSwitchTo(cxt);
	for (uint32 number = 1; number <= set->n_parts && count_keys(&all) <= room; number++)
	{
		PaxosWriteSet body;

		if (paxos_part_read(r, parts_at, set->parts_of, number, true, &body))
			merge_keys(&all, &body);
		MemoryContextReset(cxt);
	}
	MemoryContextSwitchTo(old);
	MemoryContextDelete(cxt);
	return all;
}

PaxosPinsOfSet *
paxos_pins_of_rows(const PaxosPrepareOp *op, px_slot slot, px_node origin, const PaxosReplicated *r,
				   px_node parts_at, uint32 room)
{
	PaxosWriteSet keys;
	PaxosWriteSet tables;
	PaxosPinsOfSet *of;

	/* Of DDL in parts, the set knows only the tables. */
	if (is_small(&op->set) || op->set.first_steps > 0)
		return NULL;
	keys = all_keys(&op->set, r, parts_at, (int) room);
	if (count_keys(&keys) > (int) room)
		return NULL;

	/* The window will note its tables as wholes, but no other prepared set is judged by that any more. */
	tables = with_own_tables(&op->set);
	memset(tables.n_keys, 0, sizeof(tables.n_keys));
	for (int i = 0; i < tables.n_tables; i++)
		tables.tables[i].hold &= ~PAXOS_TABLE_MANY;
	of = pins_of(op, &tables, slot, origin);
	for (int i = 0; i < PAXOS_HOLDS; i++)
		of->claim.rows[i] = (px_keys){keys.keys[i], keys.n_keys[i]};
	return of;
}

uint32
paxos_pins_room_for_rows(void)
{
	return px_pins_room_for_rows(pins);
}

/* ---- at a slot ---- */

static px_slot
stop_body(const PaxosWriteSet *body)
{
	px_claim claim = changes_of(body);

	return px_pins_stop_set(pins, &claim);
}

/* The window notes the tables of a large set as wholes.  By that, it would have to wait until none of their rows is pinned. */
static px_slot
stop_parts(const PaxosReplicated *r, px_node origin, const PaxosWriteSet *set)
{
	MemoryContext cxt =
		AllocSetContextCreate(CurrentMemoryContext, "paxos part", ALLOCSET_DEFAULT_SIZES);
	MemoryContext old = MemoryContextSwitchTo(cxt);
	PaxosWriteSet body = with_own_tables(set);
	px_slot blocker;

	for (int i = 0; i < body.n_tables; i++)
		body.tables[i].hold &= ~PAXOS_TABLE_MANY;
	blocker = stop_body(&body);
	for (uint32 number = 1; number <= set->n_parts && blocker == 0; number++)
	{
		MemoryContextReset(cxt);
		if (paxos_part_read(r, origin, set->parts_of, number, true, &body))
			blocker = stop_body(&body);
	}
	MemoryContextSwitchTo(old);
	MemoryContextDelete(cxt);
	return blocker;
}

px_slot
paxos_pins_stop_set(const PaxosReplicated *r, px_node origin, const PaxosWriteSet *set)
{
	return set->n_parts > 0 ? stop_parts(r, origin, set) : stop_body(set);
}

px_slot
paxos_pins_stop_keyed(const uint64 *changes, int n)
{
	return px_pins_stop_keyed(pins, (px_keys){changes, n});
}

px_slot
paxos_pins_stop_ddl(const PaxosDdlOp *op, const uint64 *changes, int n)
{
	return px_pins_stop_ddl(pins, (px_keys){changes, n}, altered_by(op));
}

px_slot
paxos_pins_stop_prepare(const PaxosPinsOfSet *of)
{
	px_slot blocker = px_pins_stop_prepare(pins, &of->claim);
	PaxosWriteSet rows = {0};
	px_claim claim;

	if (blocker != 0)
		return blocker;
	for (int i = 0; i < PAXOS_HOLDS; i++)
	{
		rows.keys[i] = unconstify(uint64 *, (const uint64 *) of->claim.rows[i].at);
		rows.n_keys[i] = (int) of->claim.rows[i].n;
	}
	claim = claim_of(&rows);
	return px_pins_stop_prepare(pins, &claim);
}

/* A failed command has no row, so the blocker stands in its place. */
void
paxos_pins_result(px_slot blocker, PaxosCommandResult *result)
{
	*result =
		(PaxosCommandResult){.failed = true,
							 .sqlstate = ERRCODE_LOCK_NOT_AVAILABLE,
							 .message = pstrdup("canceling statement due to lock timeout"),
							 .detail = psprintf("The lock is held by prepared transaction \"%s\".",
												shared->at[px_pins_place(pins, blocker)].gid),
							 .current = psprintf(UINT64_FORMAT, blocker)};
}

px_slot
paxos_pins_blocker(const PaxosCommandResult *result)
{
	if (!result->failed || result->sqlstate != ERRCODE_LOCK_NOT_AVAILABLE ||
		result->current == NULL)
		return 0;
	return strtou64(result->current, NULL, 10);
}

/* ---- changes ---- */

static bool
add(const PaxosPinsOfSet *of)
{
	int place = px_pins_add(pins, of->is.slot, &of->claim);

	if (place >= 0)
		shared->at[place] = of->is;
	return place >= 0;
}

static void
end_change(void)
{
	pg_atomic_write_u32(&shared->n_sets, px_pins_count(pins));
	LWLockRelease(lock);
}

bool
paxos_pins_add(const PaxosPinsOfSet *of)
{
	bool added;

	LWLockAcquire(lock, LW_EXCLUSIVE);
	added = add(of);
	end_change();
	return added;
}

void
paxos_pins_remove(px_slot slot)
{
	LWLockAcquire(lock, LW_EXCLUSIVE);
	px_pins_remove(pins, px_pins_place(pins, slot));
	end_change();
	ConditionVariableBroadcast(&shared->finished);
}

void
paxos_pins_replace(const List *all)
{
	bool complete = true;
	ListCell *lc;

	if (all == NIL && !paxos_pins_exist())
		return;
	LWLockAcquire(lock, LW_EXCLUSIVE);
	make_empty();
	foreach (lc, all)
		complete &= add(lfirst(lc));
	end_change();
	if (!complete)
		elog(ERROR, "there are too many prepared transactions");
}

/* ---- sessions ---- */

px_slot
paxos_pins_locker(const uint64 *keys, int n)
{
	px_slot blocker;

	LWLockAcquire(lock, LW_SHARED);
	blocker = px_pins_locker(pins, (px_keys){keys, n});
	LWLockRelease(lock);
	return blocker;
}

px_slot
paxos_pins_user(int64 table_id)
{
	return paxos_pins_table_blocker(table_id, ExclusiveLock);
}

px_slot
paxos_pins_table_blocker(int64 table_id, LOCKMODE mode)
{
	uint64 by_table_lock = px_key_any(table_id);
	uint64 by_writer = px_key_shared(by_table_lock);
	px_slot blocker;

	if (mode < ShareUpdateExclusiveLock || !paxos_pins_exist())
		return 0;
	if (mode == ShareUpdateExclusiveLock)
		return paxos_pins_locker(&by_table_lock, 1);
	if (mode == ShareLock)
		return paxos_pins_locker(&by_writer, 1);
	if (mode == ShareRowExclusiveLock)
		return paxos_pins_locker((uint64[]){by_table_lock, by_writer}, 2);
	LWLockAcquire(lock, LW_SHARED);
	blocker =
		mode == ExclusiveLock ? px_pins_user(pins, table_id) : px_pins_visitor(pins, table_id);
	LWLockRelease(lock);
	return blocker;
}

bool
paxos_pins_find(px_slot slot, PaxosPinned *found)
{
	int place;

	LWLockAcquire(lock, LW_SHARED);
	place = slot != 0 ? px_pins_place(pins, slot) : -1;
	if (place >= 0)
		*found = shared->at[place];
	LWLockRelease(lock);
	return place >= 0;
}

List *
paxos_pins_in(int cluster)
{
	const Shared *its = shared_of[cluster];
	const px_pins *its_pins = (const px_pins *) ((const char *) its + MAXALIGN(sizeof(Shared)));
	List *all = NIL;

	if (pg_atomic_read_u32(unconstify(pg_atomic_uint32 *, &its->n_sets)) == 0)
		return NIL;
	LWLockAcquire(paxos_lock_of(cluster, PAXOS_LWLOCK_PINS), LW_SHARED);
	for (int place = 0; place < PX_PINS_SETS; place++)
	{
		if (px_pins_slot(its_pins, place) != 0)
			all = lappend(all,
						  memcpy(palloc_object(PaxosPinned), &its->at[place], sizeof(PaxosPinned)));
	}
	LWLockRelease(paxos_lock_of(cluster, PAXOS_LWLOCK_PINS));
	return all;
}

int
paxos_pins_older_than(TimestampTz time, PaxosPinned *oldest)
{
	int n = 0;

	LWLockAcquire(lock, LW_SHARED);
	for (int place = 0; place < PX_PINS_SETS; place++)
	{
		const PaxosPinned *one = &shared->at[place];

		if (px_pins_slot(pins, place) != 0 && one->since < time &&
			(n++ == 0 || one->slot < oldest->slot))
			*oldest = *one;
	}
	LWLockRelease(lock);
	return n;
}

/* A prepared transaction waits for nothing, so this wait is in no deadlock. */
bool
paxos_pins_await(px_slot blocker, int timeout_ms, px_usec *waited_us)
{
	static uint32 wait_event = 0;
	px_usec began = paxos_now_us() - *waited_us;
	PaxosPinned pinned;
	bool there;
	bool shown;

	paxos_cancel_resume();
	shown = paxos_waits_begin(PAXOS_WAIT_PREPARED, (int64) blocker);
	ConditionVariablePrepareToSleep(&shared->finished);
	while ((there = paxos_pins_find(blocker, &pinned)))
	{
		int64 left_ms = timeout_ms > 0 ? timeout_ms - (int64) (*waited_us / 1000) : LOOK_MS;

		if (left_ms <= 0)
			break;
		paxos_use_note();
		(void) ConditionVariableTimedSleep(&shared->finished, Min(left_ms, LOOK_MS),
										   paxos_wait_event(&wait_event, "PaxosPrepared"));
		*waited_us = paxos_now_us() - began;
	}
	ConditionVariableCancelSleep();
	paxos_waits_end(shown);
	return !there;
}

void
paxos_pins_await_lock(px_slot blocker, px_usec *waited_us)
{
	PaxosPinned pinned;

	if (!paxos_pins_await(blocker, LockTimeout, waited_us) && paxos_pins_find(blocker, &pinned))
		ereport(ERROR, (errcode(ERRCODE_LOCK_NOT_AVAILABLE),
						errmsg("canceling statement due to lock timeout"),
						errdetail("The lock is held by prepared transaction \"%s\".", pinned.gid)));
}
