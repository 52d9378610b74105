/*
 * px_lock_table.c
 *	  Row locks that are held or awaited, and the rules by which they are granted (protocol.md § 6.4).
 *
 * A request waits for the holders that block it.  It also queues behind earlier requests that block it, but
 * only if it conflicts with a holder, as in PostgreSQL: a sharer joins other sharers at once.  So a node whose
 * sessions keep passing a row among themselves does not starve the other nodes.  A transaction that holds the key
 * already never queues, because the earlier requests may be waiting for it.
 *
 * A transaction that escalates takes an *implicit* lock on the table.  From then on only its own node knows which rows
 * it locks.  A request for a row that is otherwise free is therefore granted only after an *inquiry* there.  Meanwhile
 * it blocks later requests, so that the answer stays true.
 *
 * A grant names the last slot at which a transaction that held the key has committed.  That is remembered for
 * each hash bucket, so it may be later than necessary, but never earlier.
 *
 * Not its business: which node decides, and how requests get there (px_lock_manager.c).
 */
#include <string.h>

#include "px_lock_table.h"
#include "px_table.h"

static px_lock_entry *
entry(px_lock_table *t, px_lock_ref ref)
{
	PX_ASSERT(ref >= 1 && ref <= t->highest);
	return (px_lock_entry *) (t + 1) + (ref - 1);
}

/* Users can choose their keys.  Without the secret they cannot fill one bucket, which would stall the proposer. */
static uint32_t
bucket(const px_lock_table *t, uint64_t key)
{
	return (uint32_t) (key * t->secret >> (64 - PX_LOCK_BUCKET_BITS));
}

static px_lock_ref *
owner_chain(px_lock_table *t, px_node node, uint32_t owner)
{
	return &t->of_owner[(owner + node * 331U) % PX_LOCK_OWNER_BUCKETS];
}

size_t
px_lock_table_bytes(uint32_t capacity)
{
	return sizeof(px_lock_table) + sizeof(px_lock_entry) * (capacity + PX_LOCK_KEPT_ROOM(capacity));
}

void
px_lock_table_init(px_lock_table *t, uint32_t capacity, uint64_t secret)
{
	memset(t, 0, sizeof(*t));
	t->capacity = capacity;
	t->secret = secret | 1;
}

px_lock *
px_lock_at(px_lock_table *t, px_lock_ref ref)
{
	return &entry(t, ref)->lock;
}

px_lock_inquiry *
px_lock_inquiry_at(px_lock_table *t, px_lock_ref ref)
{
	return &entry(t, ref)->inquiry;
}

/* A lock that was granted in an earlier epoch has had its room. */
static bool
has_room(const px_lock_table *t, const px_lock *lock)
{
	bool stays_on_row = lock->scope == PX_LOCK_ROW && (lock->flags & PX_LOCK_BRIEF) == 0;

	if (px_lock_is_kept(lock))
		return t->n_kept < PX_LOCK_KEPT_ROOM(t->capacity) &&
			   (!px_lock_is_ahead(lock) || t->unreserved < t->capacity / 2);
	if (t->used == t->capacity)
		return false;
	return (lock->flags & PX_LOCK_RESERVED) != 0 || lock->state == PX_LOCK_GRANTED ||
		   t->unreserved < t->capacity / 2 + (stays_on_row ? 0 : t->capacity / 16);
}

static void
count(px_lock_table *t, const px_lock *lock, uint32_t by)
{
	*(px_lock_is_kept(lock) ? &t->n_kept : &t->used) += by;
	if (px_lock_is_kept(lock) ? px_lock_is_ahead(lock) : (lock->flags & PX_LOCK_RESERVED) == 0)
		t->unreserved += by;
	if (lock->scope == PX_LOCK_IMPLICIT)
		t->n_implicit += by;
}

px_lock_ref
px_lock_add(px_lock_table *t, const px_lock *lock)
{
	px_lock_ref *of_owner = owner_chain(t, lock->node, lock->owner);
	px_lock_ref *last = &t->of_key[bucket(t, lock->key)];
	px_lock_ref ref = t->free;

	PX_ASSERT(lock->node != 0);
	if (!has_room(t, lock))
		return 0;
	if (ref != 0)
		t->free = entry(t, ref)->next_of_key;
	else
		ref = ++t->highest;
	count(t, lock, 1);

	/* A private lock can reach the manager after later ones. */
	for (px_lock_ref r = 0; (r = px_lock_next_of_owner(t, lock->node, lock->owner, r)) != 0 &&
							entry(t, r)->lock.id > lock->id;)
		of_owner = &entry(t, r)->next_of_owner;
	*entry(t, ref) = (px_lock_entry){.lock = *lock, .next_of_owner = *of_owner};
	*of_owner = ref;
	while (*last != 0)
		last = &entry(t, *last)->next_of_key;
	*last = ref;
	return ref;
}

/* Commits under intent locks concern only a lock on the whole table, so they are noted apart. */
static px_slot *
released_at(px_lock_table *t, uint64_t key, bool of_intents)
{
	return &t->released_at[bucket(t, key) ^ (of_intents ? 1 : 0)];
}

void
px_lock_remove(px_lock_table *t, px_lock_ref ref, px_slot committed)
{
	px_lock_entry *e = entry(t, ref);
	px_slot *slot = released_at(t, e->lock.key, e->lock.scope == PX_LOCK_INTENT);
	px_lock_ref *link = &t->of_key[bucket(t, e->lock.key)];

	/* The rows that were granted under it have their own releases. */
	if (e->lock.scope == PX_LOCK_IMPLICIT && px_lock_is_kept(&e->lock))
		committed = 0;
	*slot = px_max64(*slot, committed);

	/* Its intent lock may have been private. */
	if (e->lock.scope == PX_LOCK_ROW)
	{
		px_slot *of_table = released_at(t, px_key_any(e->lock.table), true);

		*of_table = px_max64(*of_table, committed);
	}

	/* Its rows are not known here, so every later grant names the slot. */
	if (e->lock.scope == PX_LOCK_IMPLICIT)
		t->floor = px_max64(t->floor, committed);
	count(t, &e->lock, (uint32_t) -1);
	while (*link != ref)
		link = &entry(t, *link)->next_of_key;
	*link = e->next_of_key;
	link = owner_chain(t, e->lock.node, e->lock.owner);
	while (*link != ref)
		link = &entry(t, *link)->next_of_owner;
	*link = e->next_of_owner;
	e->lock.node = 0;
	e->next_of_key = t->free;
	t->free = ref;
}

px_lock_ref
px_lock_next_of_key(px_lock_table *t, uint64_t key, px_lock_ref ref)
{
	ref = ref == 0 ? t->of_key[bucket(t, key)] : entry(t, ref)->next_of_key;
	while (ref != 0 && entry(t, ref)->lock.key != key)
		ref = entry(t, ref)->next_of_key;
	return ref;
}

px_lock_ref
px_lock_next_of_owner(px_lock_table *t, px_node node, uint32_t owner, px_lock_ref ref)
{
	ref = ref == 0 ? *owner_chain(t, node, owner) : entry(t, ref)->next_of_owner;
	while (ref != 0 && (entry(t, ref)->lock.node != node || entry(t, ref)->lock.owner != owner))
		ref = entry(t, ref)->next_of_owner;
	return ref;
}

px_lock_ref
px_lock_next(px_lock_table *t, px_lock_ref ref)
{
	while (++ref <= t->highest)
	{
		if (entry(t, ref)->lock.node != 0)
			return ref;
	}
	return 0;
}

/* ---- the rules ---- */

unsigned
px_lock_conflicting(unsigned modes)
{
	unsigned with = 0;

	if (modes & PX_LOCK_UNIQUE)
		with |= PX_LOCK_UNIQUE | PX_LOCK_DRAWN;
	if (modes & PX_LOCK_DRAWN)
		with |= PX_LOCK_UNIQUE;
	if (modes & PX_LOCK_KEY_SHARE)
		with |= PX_LOCK_UPDATE;
	if (modes & PX_LOCK_SHARE)
		with |= PX_LOCK_UPDATE | PX_LOCK_NO_KEY_UPDATE;
	if (modes & PX_LOCK_NO_KEY_UPDATE)
		with |= PX_LOCK_UPDATE | PX_LOCK_NO_KEY_UPDATE | PX_LOCK_SHARE;
	if (modes & PX_LOCK_UPDATE)
		with |= PX_LOCK_UPDATE | PX_LOCK_NO_KEY_UPDATE | PX_LOCK_SHARE | PX_LOCK_KEY_SHARE;
	return with;
}

static bool
same_owner(const px_lock *a, const px_lock *b)
{
	return a->node == b->node && a->owner == b->owner;
}

/* The key alone does not tell: a user can choose a row whose key is that of any other row or table. */
static bool
same_object(const px_lock *a, const px_lock *b)
{
	return a->key == b->key && a->table == b->table &&
		   (a->scope == PX_LOCK_ROW) == (b->scope == PX_LOCK_ROW);
}

/* Would they conflict on one server? */
static bool
conflict(const px_lock *a, const px_lock *b)
{
	if (same_owner(a, b) || (px_lock_conflicting(a->modes) & b->modes) == 0)
		return false;
	if (a->scope == PX_LOCK_IMPLICIT && b->scope == PX_LOCK_ROW)
		return a->table == b->table;
	if (a->scope == PX_LOCK_INTENT || b->scope == PX_LOCK_INTENT)
		return same_object(a, b) && (a->scope == PX_LOCK_TABLE || b->scope == PX_LOCK_TABLE);
	return same_object(a, b);
}

bool
px_lock_blocks(const px_lock *a, const px_lock *b)
{
	if (!conflict(a, b) || (a->flags & b->flags & PX_LOCK_KEYED) != 0)
		return false;
	return a->node != b->node || ((a->flags | b->flags) & PX_LOCK_KEYED) != 0;
}

bool
px_lock_is_taken(px_lock_table *t, px_lock_ref ref)
{
	const px_lock_entry *e = entry(t, ref);

	return e->lock.state == PX_LOCK_GRANTED ||
		   (e->lock.state == PX_LOCK_WAITING && e->inquiry.state == PX_INQUIRY_OPEN);
}

/* What a request meets at its key. */
typedef struct lock_status
{
	bool blocked;      /* by a holder */
	bool contended;    /* it conflicts with a holder, which may be on its own node */
	bool holds;        /* its transaction holds the key in some mode, or is escalating */
	bool behind;       /* an earlier request blocks it */
	bool behind_table; /* and that one is for the whole table */
} lock_status;

/* The next granted implicit lock on a requested row's table. */
static px_lock_ref
next_implicit(px_lock_table *t, const px_lock *request, px_lock_ref ref)
{
	if (t->n_implicit == 0 || request->scope != PX_LOCK_ROW)
		return 0;
	do
		ref = px_lock_next_of_key(t, px_key_any(request->table), ref);
	while (ref != 0 && (px_lock_at(t, ref)->scope != PX_LOCK_IMPLICIT ||
						px_lock_at(t, ref)->state != PX_LOCK_GRANTED));
	return ref;
}

static bool
is_known_to_include(px_lock_table *t, px_lock_ref implicit, px_lock_ref row)
{
	const px_lock_inquiry *inquiry = px_lock_inquiry_at(t, row);
	const px_lock *lock = px_lock_at(t, implicit);

	return inquiry->state == PX_INQUIRY_HELD && inquiry->node == lock->node &&
		   inquiry->id == lock->id;
}

static lock_status
look(px_lock_table *t, px_lock_ref ref)
{
	const px_lock *request = px_lock_at(t, ref);
	lock_status s = {0};
	bool earlier = true;

	for (px_lock_ref r = 0; (r = px_lock_next_of_key(t, request->key, r)) != 0;)
	{
		const px_lock *other = px_lock_at(t, r);

		earlier = earlier && r != ref;
		if (px_lock_is_taken(t, r))
		{
			s.blocked |= px_lock_blocks(other, request);
			s.contended |= conflict(other, request);
			s.holds |= same_owner(other, request) && same_object(other, request);
			if (s.blocked)
				break;
		}
		else if (other->state == PX_LOCK_WAITING && earlier && px_lock_blocks(other, request))
		{
			s.behind = true;
			s.behind_table |= other->scope == PX_LOCK_TABLE;
		}
	}
	s.holds |= request->scope == PX_LOCK_IMPLICIT;
	for (px_lock_ref r = 0; (r = next_implicit(t, request, r)) != 0;)
	{
		s.blocked |= is_known_to_include(t, r, ref);
		s.holds |= same_owner(px_lock_at(t, r), request);
	}
	return s;
}

static bool
queues(lock_status s)
{
	return s.behind && !s.holds && (s.contended || s.behind_table);
}

/*
 * A row is requested together with its intent lock, to save a round trip.  If it were granted first, the holder
 * of the table, for which the intent lock waits, could need the row.  If the table is kept, a private lock
 * could have it already.
 */
bool
px_lock_awaits_intent(px_lock_table *t, px_lock_ref ref)
{
	const px_lock *request = px_lock_at(t, ref);

	if (request->scope != PX_LOCK_ROW)
		return false;
	while ((ref = px_lock_next_of_owner(t, request->node, request->owner, ref)) != 0 &&
		   px_lock_at(t, ref)->state == PX_LOCK_WAITING)
	{
		if (px_lock_at(t, ref)->scope == PX_LOCK_INTENT)
			return true;
	}
	return false;
}

bool
px_lock_is_free(px_lock_table *t, px_lock_ref ref)
{
	lock_status s = look(t, ref);

	PX_ASSERT(px_lock_at(t, ref)->state == PX_LOCK_WAITING);
	return !s.blocked && !queues(s) && !px_lock_awaits_intent(t, ref);
}

/* Implicit locks are asked about in this order, which does not change when some are released. */
static bool
precedes(px_lock_inquiry a, px_lock_inquiry b)
{
	return a.node != b.node ? a.node < b.node : a.id < b.id;
}

px_lock_ref
px_lock_inquire(px_lock_table *t, px_lock_ref ref)
{
	const px_lock *request = px_lock_at(t, ref);
	px_lock_inquiry *inquiry = px_lock_inquiry_at(t, ref);
	px_lock_inquiry last = inquiry->state == PX_INQUIRY_OPEN ? *inquiry : (px_lock_inquiry){0};
	px_lock_ref next = 0;

	*inquiry = (px_lock_inquiry){0};
	for (px_lock_ref r = 0; (r = next_implicit(t, request, r)) != 0;)
	{
		const px_lock *implicit = px_lock_at(t, r);
		px_lock_inquiry about = {implicit->id, implicit->node, PX_INQUIRY_OPEN};

		if (px_lock_blocks(implicit, request) && precedes(last, about) &&
			(next == 0 || precedes(about, *inquiry)))
		{
			*inquiry = about;
			next = r;
		}
	}
	return next;
}

void
px_lock_grant(px_lock_table *t, px_lock *request, px_slot least)
{
	request->state = PX_LOCK_GRANTED;
	request->slot = px_max64(px_max64(least, t->floor), *released_at(t, request->key, false));
	if (request->scope >= PX_LOCK_TABLE)
		request->slot = px_max64(request->slot, *released_at(t, request->key, true));
}

static bool
is_earlier(px_lock_table *t, px_lock_ref a, px_lock_ref b)
{
	while (a != 0 && a != b)
		a = entry(t, a)->next_of_key;
	return a != 0;
}

px_lock_ref
px_lock_next_blocker(px_lock_table *t, px_lock_ref waiter, px_lock_ref after)
{
	const px_lock *request = px_lock_at(t, waiter);
	lock_status s = look(t, waiter);
	bool at_table = after != 0 && px_lock_at(t, after)->key != request->key;

	if (px_lock_is_taken(t, waiter))
		return 0;
	while (!at_table && (after = px_lock_next_of_key(t, request->key, after)) != 0)
	{
		const px_lock *other = px_lock_at(t, after);

		if (!px_lock_blocks(other, request))
			continue;
		if (px_lock_is_taken(t, after) ||
			(other->state == PX_LOCK_WAITING && !s.blocked && is_earlier(t, after, waiter)))
			return after;
	}
	do
		after = next_implicit(t, request, after);
	while (after != 0 && !is_known_to_include(t, after, waiter));
	return after;
}
