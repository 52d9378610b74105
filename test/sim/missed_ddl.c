/*
 * missed_ddl.c
 *	  The freshness of definitions (px_missed.h, and the marks of px_window.h) against lost announcements, slow
 *	  learners, crashes and snapshots.
 *
 * What the rest of the simulator proves is taken for granted: there is one log, every node applies it at its own pace, and a
 * read index covers all that was acknowledged.  One session issues DDL, and gives up on members at random.  The sessions of
 * the other nodes read and write, and take turns with their learners between any two steps.
 *
 * At no moment
 *	- does a read return, or a write take effect, with a plan that lacks DDL which had returned before it began;
 *	- do two nodes come to different verdicts, although their windows are small and are read again after a crash;
 *	- is a statement planned again, or does it fail, on a node that has confirmed all DDL and has never crashed.
 *
 * usage: missed_ddl [--stop | --unrecorded] FIRST [LAST]
 *
 * With --stop it runs until a seed fails.  With --unrecorded, DDL returns without a log entry for the members that have missed it.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "px_missed.h"
#include "px_table.h"
#include "px_window.h"

#define NODES 3
#define SESSIONS 3
#define STEPS 2000
#define WINDOW_SLOTS 12
#define WINDOW_KEYS 4

typedef enum Kind
{
	DDL,
	MISSED,
	WRITE
} Kind;

typedef struct Entry
{
	Kind kind;
	px_slot slot;          /* MISSED: of the DDL; WRITE: its condition, or 0 */
	bool names[NODES];     /* MISSED */
	bool announced[NODES]; /* MISSED */
	int origin;            /* WRITE */
	bool is_outdated;      /* WRITE: it must not take effect */
	bool is_judged;
	bool is_rejected;
} Entry;

typedef enum Phase
{
	IDLE,
	PLANNED,
	WAITING,
	WRITTEN,
	SENT
} Phase;

typedef struct Session
{
	Phase phase;
	bool writes;
	px_slot must_see; /* the last DDL that had returned when it began */
	px_slot planned_at;
	px_slot awaited;
} Session;

typedef struct Node
{
	px_slot applied;
	px_slot defined; /* since its start */
	px_slot announced;
	px_missed missed;
	bool has_had_fault;
	int slowness;
	px_window *window;
	Session sessions[SESSIONS];
} Node;

typedef enum Situation
{
	REPLANNED,
	FAILED,
	SENT_AGAIN,
	SURVIVED,
	N_SITUATIONS
} Situation;

static const char *const situations[] = {"a statement is planned again", "a write fails",
										 "a write is sent again", "a write outlasts late DDL"};

static struct
{
	uint64_t random;
	Entry log[STEPS + 2];
	px_slot end;
	Node nodes[NODES];
	px_slot pending; /* DDL that has not returned, or 0 */
	px_slot returned;
	int patience;
	int calm;
	const char *wrong;
} world;

static bool unrecorded = false;
static uint64_t seen[N_SITUATIONS];

void
px_assert_failed(const char *fact, const char *file, int line)
{
	printf("%s:%d: assertion failed: %s\n", file, line, fact);
	exit(1);
}

static int
below(int n)
{
	return (int) (px_random(&world.random) % (uint64_t) n);
}

static void
wrong(const char *what)
{
	if (world.wrong == NULL)
		world.wrong = what;
}

static px_slot
append(Entry entry)
{
	world.log[++world.end] = entry;
	return world.end;
}

/* ---- learners ---- */

static void
mark(Node *n, px_slot slot)
{
	const Entry *e = &world.log[slot];

	for (int i = 0; e->kind == MISSED && i < NODES; i++)
	{
		if (e->names[i] && !e->announced[i])
			px_window_mark(n->window, slot, px_key_missed((px_node) i + 1));
	}
}

static void
judge(Node *n, px_slot slot)
{
	Entry *e = &world.log[slot];
	bool rejected = e->slot != 0 && px_window_marked(n->window, slot, e->slot,
													 px_key_missed((px_node) e->origin + 1));

	if (e->is_judged && rejected != e->is_rejected)
		wrong("the verdicts differ");
	if (!rejected && e->is_outdated)
		wrong("a write takes effect with an outdated plan");
	e->is_judged = true;
	e->is_rejected = rejected;
}

static void
apply_next(Node *n)
{
	px_slot slot = ++n->applied;
	const Entry *e = &world.log[slot];
	int self = (int) (n - world.nodes);

	mark(n, slot);
	if (e->kind == DDL)
		n->defined = slot;
	else if (e->kind == WRITE)
		judge(n, slot);
	else if (e->names[self])
		px_missed_record(&n->missed, e->slot, e->announced[self]);
}

/* The state behind that slot, from the disk or from a snapshot.  It has the marks that may not be deleted yet. */
static void
load(Node *n, px_slot applied)
{
	px_window_init(n->window, px_window_bytes(WINDOW_KEYS), WINDOW_SLOTS, WINDOW_KEYS);
	for (px_slot slot = 1; slot <= applied; slot++)
	{
		if (!px_window_over(n->window, slot, applied))
			mark(n, slot);
	}
	n->applied = applied;
	n->has_had_fault = true;
}

static void
crash(Node *n)
{
	load(n, n->applied - px_min64(n->applied - 1, (px_slot) below(6)));
	n->defined = n->announced = 0;
	n->missed = (px_missed){0};
	memset(n->sessions, 0, sizeof(n->sessions));
}

/* Sessions do not learn the results of the slots that it skips. */
static void
load_snapshot(Node *n)
{
	load(n, world.end);
	px_missed_record(&n->missed, n->applied, false);
	for (Session *s = n->sessions; s < n->sessions + SESSIONS; s++)
	{
		if (s->phase == SENT)
			s->phase = IDLE;
	}
}

/* ---- the session that issues DDL ---- */

static void
run_origin(void)
{
	Entry missed = {.kind = MISSED, .slot = world.pending};
	bool all_have_it = true;

	if (world.pending == 0)
	{
		if (below(8) == 0)
			world.pending = append((Entry){.kind = DDL});
		return;
	}
	for (int i = 0; i < NODES; i++)
	{
		Node *n = &world.nodes[i];

		if (below(4) == 0)
			n->announced = world.pending;
		missed.names[i] = n->applied < world.pending;
		missed.announced[i] = n->announced == world.pending && below(4) != 0;
		all_have_it &= !missed.names[i];
	}
	if (!all_have_it && (world.patience == 0 || below(world.patience) != 0))
		return;
	for (int i = 0; i < NODES; i++)
		world.nodes[i].has_had_fault |= missed.names[i];
	if (!all_have_it && !unrecorded)
		(void) append(missed);
	world.returned = world.pending;
	world.pending = 0;
}

/* ---- other sessions ---- */

static void
note_trouble(const Node *n, Situation situation)
{
	if (!n->has_had_fault)
		wrong("a statement is troubled on a healthy node");
	seen[situation]++;
}

static void
send(Node *n, Session *s, px_slot as_of)
{
	s->awaited = append((Entry){.kind = WRITE,
								.slot = as_of,
								.origin = (int) (n - world.nodes),
								.is_outdated = s->planned_at < s->must_see});
	s->phase = SENT;
}

static void
run_after_wait(Node *n, Session *s)
{
	px_missed_caught_up(&n->missed, n->defined);
	if (px_missed_outdates_plan(&n->missed, s->planned_at))
	{
		note_trouble(n, REPLANNED);
		s->planned_at = n->applied;
	}
	if (s->writes)
		send(n, s, 0);
	else if (s->planned_at < s->must_see)
		wrong("a read returns with an outdated plan");
	else
		s->phase = IDLE;
}

static void
commit(Node *n, Session *s, px_slot as_of)
{
	if (px_missed_outdates_write(&n->missed, s->planned_at))
	{
		note_trouble(n, FAILED);
		s->phase = IDLE;
		return;
	}
	seen[SURVIVED] += n->missed.any > s->planned_at;
	seen[SENT_AGAIN] += as_of == 0;
	send(n, s, as_of);
}

static void
run_session(Node *n, Session *s)
{
	switch (s->phase)
	{
		case IDLE:
			*s = (Session){PLANNED, below(2) == 0, world.returned, n->applied, 0};
			break;
		case PLANNED:
			s->awaited = world.end;
			s->phase = s->writes && !px_missed_doubts(&n->missed, n->announced, s->planned_at)
						   ? WRITTEN
						   : WAITING;
			break;
		case WAITING:
			if (n->applied >= s->awaited)
				run_after_wait(n, s);
			break;
		case WRITTEN:
			commit(n, s, n->applied);
			break;
		case SENT:
			if (n->applied >= s->awaited && world.log[s->awaited].is_rejected)
				commit(n, s, 0);
			else if (n->applied >= s->awaited)
				s->phase = IDLE;
			break;
	}
}

/* ---- a run ---- */

static void
step(void)
{
	Node *n = &world.nodes[below(NODES)];
	int what = below(8);

	if (world.calm != 0 && below(world.calm) == 0)
		(below(2) == 0 ? crash : load_snapshot)(n);
	else if (what == 0)
		run_origin();
	else if (what < 4)
		run_session(n, &n->sessions[below(SESSIONS)]);
	else if (n->applied < world.end && below(n->slowness) == 0)
		apply_next(n);
}

/* Returns what went wrong, or NULL. */
static const char *
run(uint64_t seed)
{
	memset(&world, 0, sizeof(world));
	world.random = seed;
	world.patience = below(4) * 3;
	world.calm = below(3) * 200;
	(void) append((Entry){.kind = DDL});
	for (Node *n = world.nodes; n < world.nodes + NODES; n++)
	{
		n->window = malloc(px_window_bytes(WINDOW_KEYS));
		if (n->window == NULL)
			abort();
		load(n, 1);
		n->has_had_fault = false;
		n->missed.is_known = true;
		n->slowness = 1 + below(3);
	}
	for (int i = 0; i < STEPS && world.wrong == NULL; i++)
		step();
	for (Node *n = world.nodes; n < world.nodes + NODES; n++)
		free(n->window);
	return world.wrong;
}

int
main(int argc, char **argv)
{
	bool stop = argc > 1 && strcmp(argv[1], "--stop") == 0;
	int failed = 0;
	int passed = 0;
	int a;

	unrecorded = argc > 1 && strcmp(argv[1], "--unrecorded") == 0;
	a = stop || unrecorded ? 2 : 1;
	if (a >= argc)
	{
		(void) fprintf(stderr, "usage: missed_ddl [--stop | --unrecorded] FIRST [LAST]\n");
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
