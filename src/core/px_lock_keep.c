/*
 * px_lock_keep.c
 *	  Locks that a node keeps between transactions: which are worth it, and which it has (protocol.md § 6.4).
 *
 * A kept lock is an ordinary lock whose owner is no transaction.  Its node grants the locks that it includes without a
 * message.  That saves a round trip each time, and costs one when the lock is recalled.  So the manager counts
 * *runs* of requests that would not have caused a recall, and advises a node to keep a lock after a long enough run:
 *
 *	- a row, with the intent lock on its table, if only that node has requested the row;
 *	- all rows of a table FOR KEY SHARE, or all its drawn numbers, if nobody has requested a conflicting mode.  All nodes
 *	  can keep these at once, so that foreign keys and serial keys need no message;
 *	- all rows of a table for keyed operations, if no transaction has requested a conflicting mode.  All nodes can keep
 *	  these, too.  A recall delays a transaction, so it starts a *pause*, which lasts while such transactions keep coming.
 *
 * A transaction that knows its next rows can also have them kept *ahead*, without advice.  These locks serve only that
 * transaction and end with it.  It still takes its own locks one by one, so other transactions cannot tell.
 *
 * One that does not know them can have the table kept ahead, as an implicit lock.  That is granted beside the row locks of other
 * nodes, but costs each of their further rows an inquiry.  So it is given back when it has caused more round trips than it has saved.
 *
 * A run has one place, which its key gives, and is forgotten if another needs that.  Nothing depends on advice.
 *
 * Not its business: the messages by which locks are kept and recalled (px_lock_manager.c).
 */
#include <string.h>

#include "px_lock_keep.h"
#include "px_table.h"

/* The modes that do not conflict with themselves, and that transactions take in passing. */
static const uint8_t shared_modes[] = {PX_LOCK_KEY_SHARE, PX_LOCK_DRAWN};

/* A new lock takes the place of the least recently used of so many. */
#define CANDIDATES 8

typedef struct run
{
	uint32_t tag; /* more bits of the key */
	px_node node; /* 0 for a table */
	uint16_t length;
	uint32_t paused_at; /* in milliseconds, which may wrap around; 0: never */
} run;

_Static_assert(sizeof(px_lock_keep) % sizeof(px_usec) == 0, "the times of use are aligned");

static uint32_t
places_for(uint32_t capacity)
{
	return capacity / 16 + 1;
}

size_t
px_lock_keep_bytes(uint32_t capacity)
{
	return sizeof(px_lock_keep) + sizeof(px_usec) * places_for(capacity) + sizeof(run) * capacity;
}

void
px_lock_keep_init(px_lock_keep *k, uint32_t capacity)
{
	memset(k, 0, px_lock_keep_bytes(capacity));
	k->n_places = places_for(capacity);
	k->n_runs = capacity;
}

px_usec *
px_lock_keep_used_at(px_lock_keep *k, uint32_t owner)
{
	PX_ASSERT(owner - PX_LOCK_KEEPER < k->n_places);
	return (px_usec *) (k + 1) + (owner - PX_LOCK_KEEPER);
}

/* ---- the manager ---- */

/* The current run of this node on the key.  Any other run in its place ends. */
static run *
run_of(px_lock_keep *k, const px_lock_table *t, uint64_t key, px_node node)
{
	run *runs = (run *) ((px_usec *) (k + 1) + k->n_places);
	run *r = &runs[(key * t->secret >> 32) * k->n_runs >> 32];
	uint32_t tag = (uint32_t) (key ^ key >> 32);

	if (r->tag != tag || r->node != node)
		*r = (run){.tag = tag, .node = node};
	return r;
}

static run *
run_of_table(px_lock_keep *k, const px_lock_table *t, int64_t table, uint8_t mode)
{
	return run_of(k, t, px_key_any(table) + mode, 0);
}

static bool
reaches(run *r, uint16_t length)
{
	r->length += r->length < length;
	return r->length == length;
}

/* The run of keyed operations in the lowest of these modes. */
static run *
run_of_keyed(px_lock_keep *k, const px_lock_table *t, int64_t table, unsigned modes)
{
	return run_of(k, t, px_key_any(table) - (modes & -modes), 0);
}

static bool
is_paused(const run *r, px_usec now)
{
	return r->paused_at != 0 && (uint32_t) (now / 1000) - r->paused_at < PX_KEEP_PAUSE_US / 1000;
}

static void
end_keyed_runs(px_lock_keep *k, const px_lock_table *t, int64_t table, unsigned modes, bool pauses,
			   px_usec now)
{
	for (; modes != 0; modes &= modes - 1)
	{
		run *r = run_of_keyed(k, t, table, modes);

		r->length = 0;
		if (pauses || is_paused(r, now))
			r->paused_at = (uint32_t) (now / 1000);
	}
}

static bool
keyed_runs_reach(px_lock_keep *k, const px_lock_table *t, const px_lock *request, px_usec now)
{
	bool all = k->for_keyed;

	for (unsigned modes = request->modes; modes != 0; modes &= modes - 1)
	{
		run *r = run_of_keyed(k, t, request->table, modes);

		all &= reaches(r, PX_KEEP_TABLE_AFTER) && !is_paused(r, now);
	}
	return all;
}

uint8_t
px_lock_keep_advise(px_lock_keep *k, const px_lock_table *t, const px_lock *request, px_usec now)
{
	bool keepable = (request->flags & (PX_LOCK_KEYED | PX_LOCK_BRIEF)) == 0;
	bool is_keyed = (request->flags & PX_LOCK_KEYED) != 0;
	bool is_row = request->scope == PX_LOCK_ROW;

	if (!is_keyed)
		end_keyed_runs(k, t, request->table, px_lock_conflicting(request->modes), false, now);
	for (size_t i = 0; i < sizeof(shared_modes); i++)
	{
		uint8_t mode = shared_modes[i];

		if ((px_lock_conflicting(request->modes) & mode) != 0)
			run_of_table(k, t, request->table, mode)->length = 0;
		else if (is_row && keepable && request->modes == mode &&
				 reaches(run_of_table(k, t, request->table, mode), PX_KEEP_TABLE_AFTER))
			return PX_LOCK_KEEP_TABLE;
	}

	/* The intent lock of a keyed operation has the modes of all its rows. */
	if (is_keyed && !is_row && keyed_runs_reach(k, t, request, now))
		return PX_LOCK_KEEP_TABLE;
	if (!is_row || request->modes == PX_LOCK_DRAWN)
		return 0;
	return reaches(run_of(k, t, request->key, keepable ? request->node : 0), PX_KEEP_ROW_AFTER) &&
				   keepable
			   ? PX_LOCK_KEEP_ROW
			   : 0;
}

void
px_lock_keep_discourage(px_lock_keep *k, const px_lock_table *t, const px_lock *kept, px_usec now)
{
	if ((kept->flags & PX_LOCK_KEYED) != 0)
		end_keyed_runs(k, t, kept->table, kept->modes, true, now);
	else if (kept->scope == PX_LOCK_TABLE)
		run_of_table(k, t, kept->table, kept->modes)->length = 0;
	else if (kept->scope == PX_LOCK_ROW)
		run_of(k, t, kept->key, kept->node)->length = 0;
}

/* Without its intent lock, another node could keep the table, and have a private lock on the row. */
static bool
lacks_intent(px_lock_table *t, const px_lock *kept)
{
	px_lock intent = *kept;

	intent.key = px_key_any(kept->table);
	intent.scope = PX_LOCK_INTENT;
	return px_lock_is_ahead(kept) && kept->scope == PX_LOCK_ROW &&
		   px_lock_keep_find_of(t, kept->owner, &intent, PX_LOCK_GRANTED) == 0;
}

px_lock_ref
px_lock_keep_next_row(px_lock_table *t, const px_lock *table, px_lock_ref ref)
{
	while (table->scope == PX_LOCK_TABLE && (ref = px_lock_next(t, ref)) != 0)
	{
		px_lock row = *px_lock_at(t, ref);

		if (!px_lock_is_kept(&row) || row.scope != PX_LOCK_ROW || row.state != PX_LOCK_GRANTED)
			continue;
		row.key = table->key;
		row.scope = PX_LOCK_INTENT;
		if (px_lock_blocks(table, &row))
			break;
	}
	return ref;
}

/* A kept row can outlast its kept intent lock.  Its node would grant it without knowing who has it under the table. */
bool
px_lock_keep_is_free(px_lock_table *t, px_lock_ref ref)
{
	const px_lock *kept = px_lock_at(t, ref);
	bool is_free = px_lock_inquire(t, ref) == 0;

	*px_lock_inquiry_at(t, ref) = (px_lock_inquiry){0};
	for (px_lock_ref r = 0; is_free && (r = px_lock_next_of_key(t, kept->key, r)) != 0;)
		is_free =
			px_lock_at(t, r)->state > PX_LOCK_GRANTED || !px_lock_blocks(kept, px_lock_at(t, r));
	return is_free && !lacks_intent(t, kept) && px_lock_keep_next_row(t, kept, 0) == 0;
}

/* ---- the other nodes ---- */

bool
px_lock_keep_includes(const px_lock *kept, const px_lock *lock)
{
	if (kept->table != lock->table || ((kept->flags ^ lock->flags) & PX_LOCK_KEYED) != 0 ||
		(px_lock_conflicting(lock->modes) & ~px_lock_conflicting(kept->modes)) != 0)
		return false;
	return (kept->key == lock->key && kept->scope == lock->scope) ||
		   (kept->scope == PX_LOCK_TABLE && lock->scope <= PX_LOCK_INTENT);
}

static px_lock_ref
find_at(px_lock_table *t, uint64_t key, const px_lock *lock, px_lock_state state)
{
	px_lock_ref ref = 0;

	while ((ref = px_lock_next_of_key(t, key, ref)) != 0)
	{
		const px_lock *kept = px_lock_at(t, ref);

		if (px_lock_is_kept(kept) && !px_lock_is_ahead(kept) && kept->state == state &&
			px_lock_keep_includes(kept, lock))
			break;
	}
	return ref;
}

px_lock_ref
px_lock_keep_find(px_lock_table *t, const px_lock *lock, px_lock_state state)
{
	px_lock_ref ref = find_at(t, lock->key, lock, state);

	if (ref != 0 || lock->scope != PX_LOCK_ROW)
		return ref;
	return find_at(t, px_key_any(lock->table), lock, state);
}

px_lock_ref
px_lock_keep_find_of(px_lock_table *t, uint32_t keeper, const px_lock *lock, px_lock_state state)
{
	px_lock_ref ref = 0;

	while ((ref = px_lock_next_of_key(t, lock->key, ref)) != 0)
	{
		const px_lock *kept = px_lock_at(t, ref);

		if (kept->node == lock->node && kept->owner == keeper && kept->state == state &&
			px_lock_keep_includes(kept, lock))
			break;
	}
	return ref;
}

px_lock_ref
px_lock_keep_table_ahead(px_lock_table *t, const px_lock *row)
{
	px_lock table = *row;

	if (t->n_implicit == 0 || row->scope != PX_LOCK_ROW)
		return 0;
	table.key = px_key_any(row->table);
	table.scope = PX_LOCK_IMPLICIT;
	return px_lock_keep_find_of(t, PX_LOCK_AHEAD_OF(row->owner), &table, PX_LOCK_GRANTED);
}

uint32_t
px_lock_keep_next_owner(px_lock_keep *k)
{
	const px_usec *used_at = px_lock_keep_used_at(k, PX_LOCK_KEEPER);
	uint32_t first = k->hand + 1;

	k->hand = first % k->n_places;
	for (uint32_t i = 1; i < CANDIDATES; i++)
	{
		if (used_at[(first + i) % k->n_places] < used_at[k->hand])
			k->hand = (first + i) % k->n_places;
	}
	return PX_LOCK_KEEPER + k->hand;
}
