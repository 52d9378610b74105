/*
 * prepared.c
 *	  Prepared write sets (px_pins.c) among other sets, keyed operations and DDL, with crashes and snapshots.
 *
 * What the rest of the simulator proves is taken for granted: there is one log, and every node applies it at its own pace.
 * A command is made from what its node has applied, and reaches the log later.  No session waits for a lock, so the checks
 * at the slot are alone in guarding the promise.  The keys of rows are those of replicated/window.c.
 *
 * Rows, tables and the schema have versions, and a set knows those that it has relied on.  After every slot
 *	- each prepared set could be applied: nothing that it has changed, locked or read has another version;
 *	- all nodes have the same verdict and name the same blocker, although they rebuild their pins at different times;
 *	- a command is stopped only by a set that is prepared and has one of its tables, or DDL.
 *
 * usage: prepared [--stop | --unpinned] FIRST [LAST]
 *
 * With --stop it runs until a seed fails.  With --unpinned, prepared sets stop no command.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "px_pins.h"
#include "px_table.h"

#define NODES 3
#define TABLES 3
#define ROWS 6
#define STEPS 1500
#define UNDER_WAY 4
#define MOST_SETS 5
#define MOST_PINS 96
#define MOST_KEYS 128
#define WINDOW_SLOTS 64
#define WINDOW_KEYS 1024

typedef enum Kind
{
	SET,
	PREPARE,
	KEYED,
	DDL,
	COMMIT,
	ROLLBACK
} Kind;

typedef enum Hold
{
	NONE,
	READ,
	KEY_SHARE,
	SHARE,
	UPDATE,
	DELETE
} Hold;

typedef enum Definition
{
	UNDEFINED,
	ALTER,
	KEYLESS, /* changes a table, but notes none of its keys */
	OBJECT   /* concerns no table */
} Definition;

/* Each is the slot of the last change of its kind. */
typedef struct Table
{
	px_slot changed[ROWS];
	px_slot deleted[ROWS];
	px_slot shared[ROWS];
	px_slot kept[ROWS];
	px_slot any_changed;
	px_slot any_locked;
	px_slot altered;
	px_slot altered_keyless;
} Table;

typedef struct Data
{
	Table tables[TABLES];
	px_slot defined;
} Data;

typedef enum Verdict
{
	UNJUDGED,
	DONE,
	LOST,
	STOPPED,
	REFUSED
} Verdict;

typedef struct Command
{
	Kind kind;
	px_slot base;
	Hold rows[TABLES][ROWS];
	uint32_t table_lock[TABLES]; /* PX_TABLE_SHARE or PX_TABLE_EXCLUSIVE */
	bool reads_all[TABLES];
	bool is_large;
	bool locks_reads; /* its reads are among its locks: a conflict that only one side sees */
	Definition definition;
	int defined_table;
	px_slot finishes;

	Verdict verdict;
	px_slot blocker;
} Command;

/* What a crash keeps, and a snapshot carries. */
typedef struct Stored
{
	px_slot applied;
	Data data;
	px_window_span span;
	int n_prepared;
	px_slot prepared[MOST_SETS];
	Data relied_on[MOST_SETS];
} Stored;

typedef struct Node
{
	Stored stored;
	px_window *window;
	px_pins *pins;
} Node;

typedef struct Claim
{
	px_claim is;
	uint64_t changes[MOST_KEYS];
	uint64_t locks[MOST_KEYS];
	uint64_t reads[MOST_KEYS];
	int64_t uses[TABLES];
	int64_t alters;
	bool by_rows;
	uint64_t rows[PX_PINS_HOLDS][TABLES * ROWS];
} Claim;

static struct
{
	uint64_t random;
	Node nodes[NODES];
	Command log[STEPS + 1];
	px_slot end;
	Command under_way[UNDER_WAY];
	bool is_under_way[UNDER_WAY];
	const char *wrong;
} world;

static bool unpinned = false;

enum
{
	SEEN_STOPPED, /* and one more for each kind up to DDL */
	SEEN_FULL = SEEN_STOPPED + DDL + 1,
	SEEN_UNKNOWN,
	SEEN_COMMIT,
	SEEN_BESIDE,
	SEEN_REBUILT,
	N_SITUATIONS
};

static const char *const situations[N_SITUATIONS] = {"a set is stopped",
													 "a PREPARE is stopped",
													 "a keyed operation is stopped",
													 "DDL is stopped",
													 "the pins are full",
													 "a set is finished twice",
													 "a prepared set commits",
													 "two prepared sets change one table",
													 "pins are rebuilt"};
static uint64_t seen[N_SITUATIONS];

void
px_assert_failed(const char *fact, const char *file, int line)
{
	printf("seed: %s:%d: %s\n", file, line, fact);
	exit(1);
}

static int
below(int n)
{
	return (int) (px_random(&world.random) % (uint64_t) n);
}

static void
fail(const char *what)
{
	if (world.wrong == NULL)
		world.wrong = what;
}

/* ---- keys ---- */

static uint32_t
says(const Command *c, int table)
{
	uint32_t bits = c->table_lock[table];

	for (int row = 0; row < ROWS; row++)
	{
		if (c->rows[table][row] >= KEY_SHARE)
			bits |= c->rows[table][row] >= UPDATE ? PX_TABLE_CHANGED : PX_TABLE_LOCKED;
	}
	return bits;
}

static bool
reads(const Command *c, int table)
{
	bool any = c->reads_all[table];

	for (int row = 0; row < ROWS; row++)
		any |= c->rows[table][row] == READ;
	return any;
}

static void
claim_row(Claim *claim, uint64_t key, Hold hold)
{
	size_t *n_changes = &claim->is.changes.n;
	size_t *n_locks = &claim->is.locks.n;

	if (claim->by_rows && hold != NONE)
	{
		int at = hold == READ ? PX_PINS_HOLDS - 1 : (int) hold - KEY_SHARE;

		claim->is.rows[at].at = claim->rows[at];
		claim->rows[at][claim->is.rows[at].n++] = key;
		return;
	}
	if (hold == READ)
		claim->reads[claim->is.reads.n++] = key;
	if (hold < KEY_SHARE)
		return;
	claim->changes[(*n_changes)++] = hold == KEY_SHARE ? px_key_kept(key)
									 : hold == SHARE   ? px_key_shared(key)
													   : key;
	claim->locks[(*n_locks)++] = hold == KEY_SHARE ? px_key_gone(key) : key;
	if (hold >= UPDATE)
		claim->locks[(*n_locks)++] = px_key_shared(key);
	if (hold == DELETE)
	{
		claim->changes[(*n_changes)++] = px_key_gone(key);
		claim->locks[(*n_locks)++] = px_key_kept(key);
	}
}

static void
claim_table(Claim *claim, const Command *c, int table, bool coarse)
{
	uint32_t bits = says(c, table);
	uint64_t *changes = claim->changes + claim->is.changes.n;
	uint64_t *locks = claim->locks + claim->is.locks.n;

	if (reads(c, table))
		claim->reads[claim->is.reads.n++] = px_key_whole(table);
	if (c->reads_all[table] || (coarse && reads(c, table)))
		claim->reads[claim->is.reads.n++] = px_key_any(table);
	if (bits != 0)
	{
		bits = coarse ? px_pins_coarse(bits) : bits;
		changes = px_table_changes(table, bits, changes);
		locks = px_table_depends(table, bits, locks);
		claim->uses[claim->is.uses.n++] = table;
	}
	if (c->definition == ALTER && c->defined_table == table)
	{
		changes = px_definition_changes(table, changes);
		locks = px_definition_depends(table, locks);
	}
	claim->is.changes.n = (size_t) (changes - claim->changes);
	claim->is.locks.n = (size_t) (locks - claim->locks);
	for (int row = 0; row < ROWS && !coarse; row++)
		claim_row(claim, px_fold((uint64_t) table + 1, (uint64_t) row), c->rows[table][row]);
}

static void
make_claim(Claim *claim, const Command *c, bool coarse, bool by_rows)
{
	claim->by_rows = by_rows;
	claim->is = (px_claim){.changes = {claim->changes, 0},
						   .locks = {claim->locks, 0},
						   .reads = {claim->reads, 0},
						   .uses = {claim->uses, 0},
						   .alters = {&claim->alters, 0}};
	for (int table = 0; table < TABLES; table++)
		claim_table(claim, c, table, coarse);
	while (c->locks_reads && claim->is.reads.n > 0)
		claim->locks[claim->is.locks.n++] = claim->reads[--claim->is.reads.n];
	if (c->definition == UNDEFINED)
		return;
	claim->changes[claim->is.changes.n++] = px_key_definitions();
	claim->locks[claim->is.locks.n++] = px_key_definitions();
	claim->alters = c->defined_table;
	claim->is.alters.n = c->definition != OBJECT;
}

static void
claim_of(Claim *claim, const Command *c, bool coarse)
{
	make_claim(claim, c, coarse, false);
}

/* ---- what is true, whatever the keys say ---- */

static void
change_table(Table *t, const Command *c, int table, px_slot slot)
{
	for (int row = 0; row < ROWS; row++)
	{
		Hold hold = c->rows[table][row];

		if (hold >= UPDATE)
			t->any_changed = t->changed[row] = slot;
		if (hold == DELETE)
			t->deleted[row] = slot;
		if (hold == SHARE)
			t->any_locked = t->shared[row] = slot;
		if (hold == KEY_SHARE)
			t->any_locked = t->kept[row] = slot;
	}
	if (c->definition == ALTER && c->defined_table == table)
		t->altered = slot;
	if (c->definition == KEYLESS && c->defined_table == table)
		t->altered_keyless = slot;
}

static bool
row_stands(const Table *then, const Table *now, int row, Hold hold)
{
	if (hold == NONE)
		return true;
	if (hold == KEY_SHARE)
		return then->deleted[row] == now->deleted[row];
	return then->changed[row] == now->changed[row] &&
		   (hold < UPDATE || then->shared[row] == now->shared[row]) &&
		   (hold < DELETE || then->kept[row] == now->kept[row]);
}

static bool
table_stands(const Table *then, const Table *now, const Command *c, int table)
{
	bool alters = c->definition == ALTER && c->defined_table == table;
	bool excludes = alters || c->table_lock[table] == PX_TABLE_EXCLUSIVE;

	if ((says(c, table) != 0 || reads(c, table) || alters) && then->altered != now->altered)
		return false;
	if (says(c, table) != 0 && then->altered_keyless != now->altered_keyless)
		return false;
	if ((excludes || c->table_lock[table] != 0 || c->reads_all[table]) &&
		then->any_changed != now->any_changed)
		return false;
	if (excludes && then->any_locked != now->any_locked)
		return false;
	for (int row = 0; row < ROWS; row++)
	{
		if (!row_stands(then, now, row, c->rows[table][row]))
			return false;
	}
	return true;
}

static void
check_prepared(const Stored *s)
{
	for (int i = 0; i < s->n_prepared; i++)
	{
		const Command *c = &world.log[s->prepared[i]];
		bool stands = c->definition == UNDEFINED || s->relied_on[i].defined == s->data.defined;

		for (int table = 0; table < TABLES; table++)
			stands &=
				table_stands(&s->relied_on[i].tables[table], &s->data.tables[table], c, table);
		if (!stands)
			fail("a prepared set can no longer be applied (§ 6.8)");
	}
}

static bool
has_table(const Command *c, int table)
{
	return says(c, table) != 0 || reads(c, table) ||
		   ((c->definition == ALTER || c->definition == KEYLESS) && c->defined_table == table);
}

static int
find_prepared(const Stored *s, px_slot slot)
{
	for (int i = 0; i < s->n_prepared; i++)
	{
		if (s->prepared[i] == slot)
			return i;
	}
	return -1;
}

static void
check_blocker(const Stored *s, const Command *c, px_slot blocker)
{
	const Command *other = &world.log[blocker];
	bool related = c->definition != UNDEFINED && other->definition != UNDEFINED;

	for (int table = 0; table < TABLES; table++)
		related |= has_table(c, table) && has_table(other, table);
	if (!related || find_prepared(s, blocker) < 0)
		fail("a command is stopped without a reason");
}

/* ---- a slot ---- */

static void
commit(Node *n, const Command *c, px_slot slot)
{
	Claim claim;

	claim_of(&claim, c, false);
	for (int table = 0; table < TABLES; table++)
		change_table(&n->stored.data.tables[table], c, table, slot);
	if (c->definition != UNDEFINED)
		n->stored.data.defined = slot;
	(void) px_window_record(n->window, &n->stored.span, slot, claim.is.changes);
}

static bool
is_certified(Node *n, const Command *c, px_slot slot)
{
	Claim claim;
	px_depends depends[2];
	uint64_t met;

	claim_of(&claim, c, false);
	depends[0] = (px_depends){c->base, true, claim.is.locks};
	depends[1] = (px_depends){c->base, false, claim.is.reads};
	return px_window_judge(n->window, &n->stored.span, slot, depends, 2, &met) == PX_CERTIFIED;
}

static bool
pin(Node *n, px_slot slot)
{
	const Command *c = &world.log[slot];
	Claim claim;

	make_claim(&claim, c, c->is_large, slot % 2 == 0 && !c->locks_reads);
	return px_pins_add(n->pins, slot, &claim.is) >= 0;
}

static Verdict
prepare(Node *n, px_slot slot)
{
	Stored *s = &n->stored;

	if (!pin(n, slot))
	{
		seen[SEEN_FULL]++;
		return REFUSED;
	}
	for (int i = 0; i < s->n_prepared; i++)
		seen[SEEN_BESIDE] += (says(&world.log[slot], 0) & says(&world.log[s->prepared[i]], 0) &
							  PX_TABLE_CHANGED) != 0;
	s->prepared[s->n_prepared] = slot;
	s->relied_on[s->n_prepared++] = s->data;
	return DONE;
}

static Verdict
finish(Node *n, const Command *c, px_slot slot)
{
	Stored *s = &n->stored;
	int at = find_prepared(s, c->finishes);

	seen[SEEN_UNKNOWN] += at < 0;
	if (at < 0)
		return REFUSED;
	px_pins_remove(n->pins, px_pins_place(n->pins, c->finishes));
	s->n_prepared--;
	s->prepared[at] = s->prepared[s->n_prepared];
	s->relied_on[at] = s->relied_on[s->n_prepared];
	seen[SEEN_COMMIT] += c->kind == COMMIT;
	if (c->kind == COMMIT)
		commit(n, &world.log[c->finishes], slot);
	return DONE;
}

static px_slot
blocker_of(const Node *n, const Command *c)
{
	Claim claim;

	claim_of(&claim, c, c->kind == PREPARE && c->is_large);
	if (unpinned)
		return 0;
	if (c->kind == KEYED)
		return px_pins_stop_keyed(n->pins, claim.is.changes);
	if (c->kind == DDL)
		return px_pins_stop_ddl(n->pins, claim.is.changes, claim.is.alters);
	return c->kind == SET ? px_pins_stop_set(n->pins, &claim.is)
						  : px_pins_stop_prepare(n->pins, &claim.is);
}

static Verdict
execute(Node *n, const Command *c, px_slot slot, px_slot *blocker)
{
	if (c->kind == COMMIT || c->kind == ROLLBACK)
		return finish(n, c, slot);
	if ((c->kind == SET || c->kind == PREPARE) && !is_certified(n, c, slot))
		return LOST;
	*blocker = blocker_of(n, c);
	if (*blocker != 0)
	{
		seen[SEEN_STOPPED + c->kind]++;
		check_blocker(&n->stored, c, *blocker);
		return STOPPED;
	}
	if (c->kind == PREPARE)
		return prepare(n, slot);
	commit(n, c, slot);
	return DONE;
}

static void
apply_next(Node *n)
{
	px_slot slot = ++n->stored.applied;
	Command *c = &world.log[slot];
	px_slot blocker = 0;
	Verdict verdict;

	px_window_slot(n->window, &n->stored.span, slot);
	verdict = execute(n, c, slot, &blocker);
	if (c->verdict != UNJUDGED && (c->verdict != verdict || c->blocker != blocker))
		fail("two nodes come to different verdicts");
	c->verdict = verdict;
	c->blocker = blocker;
	if (px_pins_count(n->pins) != (uint32_t) n->stored.n_prepared)
		fail("the pins are not those of the prepared sets");
	check_prepared(&n->stored);
}

/* ---- faults ---- */

/* After a crash.  The table of prepared sets is read in no particular order. */
static void
rebuild(Node *n)
{
	int first = below(MOST_SETS);

	(void) px_pins_init(n->pins, px_pins_bytes(MOST_PINS), MOST_SETS, MOST_PINS);
	for (int i = 0; i < n->stored.n_prepared; i++)
	{
		seen[SEEN_REBUILT]++;
		if (!pin(n, n->stored.prepared[(first + i) % n->stored.n_prepared]))
			fail("there is no room for pins that had room before");
	}
}

static void
load_snapshot(Node *n)
{
	const Node *source = &world.nodes[below(NODES)];

	if (source->stored.applied <= n->stored.applied)
		return;
	n->stored = source->stored;
	memcpy(n->window, source->window, px_window_bytes(WINDOW_KEYS));
	rebuild(n);
}

/* ---- sessions ---- */

static void
draw_definition(Command *c)
{
	c->definition = (Definition) (ALTER + below(3));
	c->defined_table = below(TABLES);
}

static void
draw_set(Command *c)
{
	for (int i = below(4); i > 0; i--)
		c->rows[below(TABLES)][below(ROWS)] = (Hold) (READ + below(DELETE));
	if (below(12) == 0)
		c->table_lock[below(TABLES)] = below(2) == 0 ? PX_TABLE_SHARE : PX_TABLE_EXCLUSIVE;
	if (below(12) == 0)
		c->reads_all[below(TABLES)] = true;
	if (below(12) == 0)
		draw_definition(c);
	c->is_large = below(12) == 0;
	c->locks_reads = below(4) == 0;
}

static Command
draw_command(const Stored *s)
{
	Command c = {.base = s->applied};
	int what = below(16);

	if (what < 3 && s->n_prepared > 0)
	{
		c.kind = what == 0 ? ROLLBACK : COMMIT;
		c.finishes = s->prepared[below(s->n_prepared)];
	}
	else if (what < 6)
	{
		c.kind = KEYED;
		c.rows[below(TABLES)][below(ROWS)] = below(2) == 0 ? UPDATE : DELETE;
	}
	else if (what == 6)
	{
		c.kind = DDL;
		draw_definition(&c);
	}
	else
	{
		c.kind = what < 11 ? SET : PREPARE;
		draw_set(&c);
	}
	return c;
}

static void
run_session(const Node *n, int session)
{
	if (world.is_under_way[session])
		world.log[++world.end] = world.under_way[session];
	else
		world.under_way[session] = draw_command(&n->stored);
	world.is_under_way[session] = !world.is_under_way[session];
}

static void
step(void)
{
	Node *n = &world.nodes[below(NODES)];
	int what = below(100);

	if (what == 0)
		rebuild(n);
	else if (what == 1)
		load_snapshot(n);
	else if (what < 30)
		run_session(n, below(UNDER_WAY));
	else if (n->stored.applied < world.end)
		apply_next(n);
}

static void *
allocate(size_t bytes)
{
	void *memory = malloc(bytes);

	if (memory == NULL)
		abort();
	return memory;
}

/* Returns what went wrong, or NULL. */
static const char *
run(uint64_t seed)
{
	size_t bytes = px_window_bytes(WINDOW_KEYS);

	memset(world.nodes, 0, sizeof(world.nodes));
	memset(world.is_under_way, 0, sizeof(world.is_under_way));
	world.end = 0;
	world.wrong = NULL;
	world.random = seed;
	for (Node *n = world.nodes; n < world.nodes + NODES; n++)
	{
		n->window = px_window_init(allocate(bytes), bytes, WINDOW_SLOTS, WINDOW_KEYS);
		n->pins = allocate(px_pins_bytes(MOST_PINS));
		rebuild(n);
	}
	for (int i = 0; i < STEPS && world.wrong == NULL; i++)
		step();
	for (Node *n = world.nodes; n < world.nodes + NODES; n++)
	{
		free(n->window);
		free(n->pins);
	}
	return world.wrong;
}

int
main(int argc, char **argv)
{
	bool stop = argc > 1 && strcmp(argv[1], "--stop") == 0;
	int failed = 0;
	int passed = 0;
	int a;

	unpinned = argc > 1 && strcmp(argv[1], "--unpinned") == 0;
	a = stop || unpinned ? 2 : 1;
	if (a >= argc)
	{
		(void) fprintf(stderr, "usage: prepared [--stop | --unpinned] FIRST [LAST]\n");
		return 2;
	}
	for (uint64_t seed = strtoull(argv[a], NULL, 10);
		 seed <= strtoull(argv[argc - 1], NULL, 10) && !(stop && failed > 0); seed++)
	{
		const char *what = run(seed);

		passed += what == NULL;
		failed += what != NULL;
		if (what != NULL)
			printf("seed %" PRIu64 ": %s\n", seed, what);
	}
	for (int i = 0; i < N_SITUATIONS && passed >= 1000; i++)
	{
		if (seen[i] == 0)
			printf("never seen: %s\n", situations[i]);
		failed += seen[i] == 0;
	}
	printf("%d passed, %d failed\n", passed, failed);
	return failed != 0;
}
