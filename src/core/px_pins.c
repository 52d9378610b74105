/*
 * px_pins.c
 *	  The keys that prepared write sets depend on, and which commands they stop (protocol.md § 6.8).
 *
 * A prepared set has been certified, and is applied at some later slot without another verdict.  That is right as long as
 * no key has changed by which it could have lost.  So these keys are *pinned*: a command that would change one has no effect.
 *
 * The commit of a prepared set cannot be stopped.  So no set is prepared that would change a pinned key, and none that would
 * pin a key which a prepared set will change.  The second does not follow from the first, because a read notes no key.
 *
 * Some DDL notes no key, and relies on waiting for the transactions that use its table.  A prepared set therefore also pins
 * a key that stands for its use of each table.
 *
 * A row has up to five keys, which all follow from one.  A large set keeps only that one, with its hold, in a *row pin*.
 *
 * Owns: what is pinned, and who is stopped.  Not its business: the keys of a set (replicated/window.c), and where sets
 * are stored (prepared/table.c).
 *
 * Invariant: every answer depends on the sets that are there, and not on the order in which others came and went.  So a
 * node that has rebuilt its pins answers like all others.  Of several sets in the way, the oldest is named.
 *
 * Pins are numbered from 1.  Each is in the chain of its hash bucket, and in that of its set.
 */
#include <string.h>

#include "px_pins.h"
#include "px_table.h"

typedef enum pin_kind
{
	PIN_LOCK,
	PIN_READ,
	PIN_CHANGE,
	PIN_ROW
} pin_kind;

typedef struct pin
{
	uint64_t key;
	uint32_t next;    /* in the bucket */
	uint32_t sibling; /* in the set, or among the free ones */
	uint16_t place;
	uint8_t kind;
	uint8_t hold; /* of a row pin: one of the bits below */
} pin;

typedef struct pinned_set
{
	px_slot slot; /* 0: the place is free */
	uint32_t first;
} pinned_set;

struct px_pins
{
	uint32_t max_sets;
	uint32_t max_keys;
	uint32_t n_sets;
	uint32_t n_keys; /* without row pins */
	uint32_t n_rows;
	uint32_t buckets; /* a power of two */
	uint32_t touched; /* pins above this have never been used */
	uint32_t free;
	pinned_set sets[PX_PINS_SETS];
	pin pins[]; /* and behind them the buckets */
};

_Static_assert(PX_PINS_SETS <= UINT16_MAX, "a pin has room for a place");

enum
{
	KEY_SHARE = 1,
	SHARE = 2,
	NO_KEY_UPDATE = 4,
	UPDATE = 8,
	READ = 16
};

/* The keys of a row, and the holds that give each of them a pin of each kind. */
static const struct
{
	uint64_t (*of_row)(uint64_t key); /* NULL: the row's key itself */
	uint8_t holds[PIN_ROW];
} row_keys[] = {
	{NULL,
	 {[PIN_LOCK] = SHARE | NO_KEY_UPDATE | UPDATE,
	  [PIN_READ] = READ,
	  [PIN_CHANGE] = NO_KEY_UPDATE | UPDATE}},
	{px_key_shared, {[PIN_LOCK] = NO_KEY_UPDATE | UPDATE, [PIN_CHANGE] = SHARE}},
	{px_key_kept, {[PIN_LOCK] = UPDATE, [PIN_CHANGE] = KEY_SHARE}},
	{px_key_gone, {[PIN_LOCK] = KEY_SHARE, [PIN_CHANGE] = UPDATE}},
};

static uint32_t
max_pins(uint32_t max_keys)
{
	return max_keys + PX_PINS_ROWS(max_keys);
}

static uint32_t
buckets_for(uint32_t max_keys)
{
	uint32_t n = 1;

	while (n < max_pins(max_keys) / 4)
		n *= 2;
	return n;
}

/* The kind is part of the hash, because all writers of a table have some keys in common. */
static size_t
bucket_of(const px_pins *p, uint64_t key, pin_kind kind)
{
	return (px_fold(kind, key) * UINT64_C(0x9E3779B97F4A7C15) >> 32) * p->buckets >> 32;
}

static uint32_t *
chains(px_pins *p)
{
	return (uint32_t *) (p->pins + max_pins(p->max_keys) + 1);
}

static uint32_t
first_in_chain(const px_pins *p, uint64_t key, pin_kind kind)
{
	return ((const uint32_t *) (p->pins + max_pins(p->max_keys) + 1))[bucket_of(p, key, kind)];
}

size_t
px_pins_bytes(uint32_t max_keys)
{
	return sizeof(px_pins) + (((size_t) max_pins(max_keys) + 1) * sizeof(pin)) +
		   (buckets_for(max_keys) * sizeof(uint32_t));
}

px_pins *
px_pins_init(void *memory, size_t bytes, uint32_t max_sets, uint32_t max_keys)
{
	px_pins *p = memory;

	PX_ASSERT(max_sets <= PX_PINS_SETS && bytes >= px_pins_bytes(max_keys));
	memset(p, 0, sizeof(px_pins));
	p->max_sets = max_sets;
	p->max_keys = max_keys;
	p->buckets = buckets_for(max_keys);
	memset(chains(p), 0, p->buckets * sizeof(uint32_t));
	return p;
}

/* ---- who is in the way ---- */

static uint64_t
key_of_use(int64_t table)
{
	return px_fold(px_key_whole(table), UINT64_MAX - 6);
}

static px_slot
older(px_slot a, px_slot b)
{
	return a == 0 || b == 0 ? a | b : px_min64(a, b);
}

/* Undoes the steps of px_fold() that follow its exclusive or. */
static uint64_t
unfold(uint64_t h)
{
	h = (h - px_fold(0, 0)) * UINT64_C(0xCCCCCCCCCCCCCCCD); /* the inverse of 5 */
	return h >> 27 | h << 37;
}

/* The row for which the function gives this key. */
static uint64_t
row_of(uint64_t key, uint64_t (*of_row)(uint64_t))
{
	uint64_t row = of_row == NULL ? key : unfold(key) ^ unfold(of_row(0));

	PX_ASSERT(of_row == NULL || key == 0 || of_row(row) == key);
	return row;
}

static px_slot
holder_of_row(const px_pins *p, uint64_t key, pin_kind kind)
{
	px_slot oldest = 0;

	for (size_t i = 0; p->n_rows > 0 && i < sizeof(row_keys) / sizeof(row_keys[0]); i++)
	{
		uint64_t row = row_of(key, row_keys[i].of_row);

		for (uint32_t at = first_in_chain(p, row, PIN_ROW); at != 0; at = p->pins[at].next)
		{
			const pin *one = &p->pins[at];

			if (one->key == row && (one->hold & row_keys[i].holds[kind]) != 0)
				oldest = older(oldest, p->sets[one->place].slot);
		}
	}
	return oldest;
}

static px_slot
holder(const px_pins *p, px_keys keys, pin_kind kind)
{
	px_slot found = 0;

	for (size_t i = 0; i < keys.n && found == 0; i++)
	{
		found = holder_of_row(p, keys.at[i], kind);
		for (uint32_t at = first_in_chain(p, keys.at[i], kind); at != 0; at = p->pins[at].next)
		{
			if (p->pins[at].key == keys.at[i] && p->pins[at].kind == kind)
				found = older(found, p->sets[p->pins[at].place].slot);
		}
	}
	return found;
}

static px_slot
holder_of_tables(const px_pins *p, px_tables tables, pin_kind kind)
{
	px_slot found = 0;

	for (size_t i = 0; i < tables.n && found == 0; i++)
	{
		uint64_t key = key_of_use(tables.at[i]);

		found = holder(p, (px_keys){&key, 1}, kind);
	}
	return found;
}

static px_slot
dependent(const px_pins *p, px_keys changes)
{
	return older(holder(p, changes, PIN_LOCK), holder(p, changes, PIN_READ));
}

px_slot
px_pins_stop_set(const px_pins *p, const px_claim *claim)
{
	px_slot by_keys = dependent(p, claim->changes);

	return older(by_keys, holder_of_tables(p, claim->alters, PIN_LOCK));
}

px_slot
px_pins_stop_keyed(const px_pins *p, px_keys changes)
{
	return dependent(p, changes);
}

px_slot
px_pins_stop_ddl(const px_pins *p, px_keys changes, px_tables alters)
{
	px_slot by_tables = holder_of_tables(p, alters, PIN_LOCK);

	return older(by_tables, dependent(p, changes));
}

px_slot
px_pins_stop_prepare(const px_pins *p, const px_claim *claim)
{
	px_slot found = px_pins_stop_set(p, claim);

	found = older(found, holder(p, claim->locks, PIN_CHANGE));
	found = older(found, holder(p, claim->reads, PIN_CHANGE));
	return older(found, holder_of_tables(p, claim->uses, PIN_CHANGE));
}

uint32_t
px_pins_room_for_rows(const px_pins *p)
{
	return PX_PINS_ROWS(p->max_keys) - p->n_rows;
}

uint32_t
px_pins_coarse(uint32_t says)
{
	return says | PX_TABLE_EXCLUSIVE | PX_TABLE_MANY;
}

px_slot
px_pins_locker(const px_pins *p, px_keys keys)
{
	return holder(p, keys, PIN_LOCK);
}

px_slot
px_pins_user(const px_pins *p, int64_t table)
{
	return holder_of_tables(p, (px_tables){&table, 1}, PIN_LOCK);
}

px_slot
px_pins_visitor(const px_pins *p, int64_t table)
{
	return older(px_pins_user(p, table), holder_of_tables(p, (px_tables){&table, 1}, PIN_READ));
}

/* ---- sets come and go ---- */

static void
add_pin(px_pins *p, int place, uint64_t key, pin_kind kind, uint8_t hold)
{
	uint32_t *chain = chains(p) + bucket_of(p, key, kind);
	uint32_t at = p->free != 0 ? p->free : ++p->touched;

	PX_ASSERT(at <= max_pins(p->max_keys));
	if (at == p->free)
		p->free = p->pins[at].sibling;
	p->pins[at] = (pin){key, *chain, p->sets[place].first, (uint16_t) place, (uint8_t) kind, hold};
	*chain = p->sets[place].first = at;
	if (kind == PIN_ROW)
		p->n_rows++;
	else
		p->n_keys++;
}

static void
add_keys(px_pins *p, int place, px_keys keys, pin_kind kind)
{
	for (size_t i = 0; i < keys.n; i++)
		add_pin(p, place, keys.at[i], kind, 0);
}

static void
add_tables(px_pins *p, int place, px_tables tables, pin_kind kind)
{
	for (size_t i = 0; i < tables.n; i++)
		add_pin(p, place, key_of_use(tables.at[i]), kind, 0);
}

int
px_pins_add(px_pins *p, px_slot slot, const px_claim *claim)
{
	size_t n = claim->changes.n + claim->locks.n + claim->reads.n + claim->uses.n + claim->scans.n +
			   claim->alters.n;
	size_t n_rows = 0;
	int place = px_pins_place(p, 0);

	for (int hold = 0; hold < PX_PINS_HOLDS; hold++)
		n_rows += claim->rows[hold].n;
	PX_ASSERT(slot != 0 && px_pins_place(p, slot) < 0);
	if (place < 0 || n > p->max_keys - p->n_keys || n_rows > px_pins_room_for_rows(p))
		return -1;
	p->sets[place].slot = slot;
	p->n_sets++;
	add_keys(p, place, claim->changes, PIN_CHANGE);
	add_keys(p, place, claim->locks, PIN_LOCK);
	add_keys(p, place, claim->reads, PIN_READ);
	add_tables(p, place, claim->alters, PIN_CHANGE);
	add_tables(p, place, claim->uses, PIN_LOCK);
	add_tables(p, place, claim->scans, PIN_READ);
	for (int hold = 0; hold < PX_PINS_HOLDS; hold++)
	{
		for (size_t i = 0; i < claim->rows[hold].n; i++)
			add_pin(p, place, claim->rows[hold].at[i], PIN_ROW, (uint8_t) (1 << hold));
	}
	return place;
}

void
px_pins_remove(px_pins *p, int place)
{
	pinned_set *set = &p->sets[place];

	PX_ASSERT(set->slot != 0);
	while (set->first != 0)
	{
		uint32_t at = set->first;
		pin *gone = &p->pins[at];
		uint32_t *link = chains(p) + bucket_of(p, gone->key, (pin_kind) gone->kind);

		while (*link != at)
			link = &p->pins[*link].next;
		*link = gone->next;
		set->first = gone->sibling;
		gone->sibling = p->free;
		p->free = at;
		if (gone->kind == PIN_ROW)
			p->n_rows--;
		else
			p->n_keys--;
	}
	set->slot = 0;
	p->n_sets--;
}

int
px_pins_place(const px_pins *p, px_slot slot)
{
	for (uint32_t place = 0; place < p->max_sets; place++)
	{
		if (p->sets[place].slot == slot)
			return (int) place;
	}
	return -1;
}

px_slot
px_pins_slot(const px_pins *p, int place)
{
	return p->sets[place].slot;
}

uint32_t
px_pins_count(const px_pins *p)
{
	return p->n_sets;
}
