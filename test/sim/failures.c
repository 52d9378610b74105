/*
 * failures.c
 *	  Commands that cannot be applied, in a world of their own: the decisions of px_failure.h against
 *	  errors that come and go, crashes that lose commits, stale answers, cuts, truncation, snapshots,
 *	  and an operator who does not care what absent members have done.
 *
 * What the rest of the simulator proves is taken for granted: there is one log, and every node gets
 * it.  A node does what src/workers/learner/failure.c does, one small step at a time.  In particular it
 * asks one member in a step, so that its reports are stale when it acts on them.
 *
 * At no moment
 *	- has a command failed that some node has ever applied, unless an operator ordered it;
 *	- has a write set failed that its session has committed, whoever decided;
 *	- has a command failed with two different results, unless an operator ordered it;
 *	- has a command failed for an error of the machine, unless an operator ordered it;
 *	- has an order been taken without a majority, or against a member that was seen to have applied.
 * And when the faults have stopped, with some commands still failing on every node:
 *	- all nodes reach the end of the log without an operator, unless one of them has crashed with
 *	  such a command in its log, or has been overruled;
 *	- they agree on which commands have failed.
 *
 * usage: failures [--verbose] [--stop] FIRST [LAST]	the seeds; --stop: until one fails.  Ends
 * with "N passed, N failed".
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "px_failure.h"

#define NODES 6
#define SLOTS 5
#define COMMANDS 3
#define CHAOS_STEPS 1500
#define END_STEPS 20000

/* What an attempt meets: nothing, one of two errors of the command, or one of the machine. */
#define ERROR_NONE 0
#define ERROR_MACHINE 3

typedef struct Record
{
	px_record state;
	uint32_t error;
} Record;

/* What a crash leaves, but for the end of 'applied'. */
typedef struct Disk
{
	px_slot applied;
	px_slot durable;
	px_slot truncated;
	px_slot log_end;
	px_slot lost_up_to;
	bool failed[SLOTS + 1][COMMANDS]; /* the tables */
	Record records[SLOTS + 1][COMMANDS];
} Disk;

/* The learner's private state. */
typedef struct Learner
{
	px_slot slot; /* of the command at hand; 0: there is none */
	int command;
	px_failure facts;
	bool for_operator; /* the round of questions that is under way */
	int asked;         /* members so far; 0: no round is under way */
	int n_reports;
	px_report reports[NODES];
	px_slot wants_snapshot;
	bool confirmed[SLOTS + 1][COMMANDS][NODES + 1];
} Learner;

typedef struct Node
{
	px_node id;
	bool up;
	bool cut;
	bool witness;
	px_slot joined_at; /* it is in the configurations above this slot */
	uint32_t meets[SLOTS + 1][COMMANDS];
	Disk disk;
	Learner learner;
} Node;

/* A command, and what has ever happened to it on any node. */
typedef struct Command
{
	uint32_t poison; /* the error that it gives every node in the end */
	bool applied;
	bool committed;  /* by its session */
	bool own_error;  /* it has met an error that is not the machine's */
	uint32_t result; /* 0: it has not failed */
	bool ordered;
} Command;

typedef struct Slot
{
	int n_commands;
	px_node set_origin; /* 0: it holds no write set */
	bool session_waits;
	Command commands[COMMANDS];
} Slot;

typedef struct World
{
	uint64_t random;
	int n_nodes;
	px_config config; /* the last one */
	bool has_operator;
	Node nodes[NODES + 1];
	Slot slots[SLOTS + 1];
	const char *wrong;
} World;

#define SITUATIONS(X)                                 \
	X(failed, "a command failed by all")              \
	X(failed_set, "a write set failed")               \
	X(mixed, "different errors")                      \
	X(joined, "different commands of one slot")       \
	X(released, "a promise released")                 \
	X(passed, "a snapshot in the place of a promise") \
	X(ordered, "an order taken")                      \
	X(refused, "an order refused")                    \
	X(overruled, "a member overruled")                \
	X(doubt, "no promise after a crash")

#define AS_ENUM(name, text) SEEN_##name,
#define AS_TEXT(name, text) text,
enum
{
	SITUATIONS(AS_ENUM) N_SITUATIONS
};
static const char *const situations[] = {SITUATIONS(AS_TEXT)};
static uint64_t seen[N_SITUATIONS];

static World world;
static bool verbose = false;

#define SAY(...) (verbose ? (void) (printf(__VA_ARGS__), putchar('\n')) : (void) 0)

#define EACH_NODE(n) for (Node *n = &world.nodes[1]; n <= &world.nodes[world.n_nodes]; n++)
#define EACH_COMMAND(s, c)               \
	for (px_slot s = 1; s <= SLOTS; s++) \
		for (int c = 0; c < world.slots[s].n_commands; c++)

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

static bool
one_in(int n)
{
	return below(n) == 0;
}

static Node *
some_node(void)
{
	return &world.nodes[1 + below(world.n_nodes)];
}

static void
wrong(const char *what)
{
	if (world.wrong == NULL)
		world.wrong = what;
}

static bool
reaches(const Node *from, const Node *to)
{
	return to->up && !to->cut && !from->cut;
}

/* ---- records ---- */

static void
store(Node *n, px_slot slot, int command, px_record state, uint32_t error)
{
	Disk *d = &n->disk;

	SAY("node %d: record %d, error %u for %" PRIu64 ".%d", n->id, state, error, slot, command);
	EACH_COMMAND(s, c)
	{
		if (px_record_expired(d->records[s][c].state, s, d->truncated))
			d->records[s][c].state = PX_RECORD_NONE;
	}
	d->records[slot][command] = (Record){state, error};
	d->durable = d->applied;
}

/* The first promise for that slot; COMMANDS: there is none. */
static int
first_promise(const Node *n, px_slot slot)
{
	int c = 0;

	while (c < COMMANDS && (slot > SLOTS || n->disk.records[slot][c].state != PX_RECORD_PROMISED))
		c++;
	return c;
}

static bool
is_overruled(const Node *n)
{
	EACH_COMMAND(s, c)
	{
		if (n->disk.records[s][c].state == PX_RECORD_OVERRULED)
			return true;
	}
	return false;
}

static void
begin_failing(Node *n, px_slot slot, int command, uint32_t error)
{
	Learner *l = &n->learner;

	l->slot = slot;
	l->command = command;
	l->facts = (px_failure){
		.self = n->id,
		.error = error,
		.set_origin = world.slots[slot].set_origin,
		.of_machine = error == ERROR_MACHINE,
		.may_have_applied = slot <= n->disk.lost_up_to,
		.promised = n->disk.records[slot][command].state == PX_RECORD_PROMISED,
	};
}

/* The command at hand is the one of the first promise, if there is any. */
static void
resume(Node *n)
{
	px_slot slot = n->disk.applied + 1;
	int command = first_promise(n, slot);

	n->learner.slot = n->learner.wants_snapshot = 0;
	n->learner.asked = 0;
	if (command < COMMANDS)
		begin_failing(n, slot, command, n->disk.records[slot][command].error);
}

static void
record_failure(Node *n, px_slot slot, int command, px_record state, uint32_t error)
{
	Command *c = &world.slots[slot].commands[command];

	if (!c->ordered && c->result != 0 && c->result != error)
		wrong("a command has failed with two results");
	if (!c->ordered && !c->own_error)
		wrong("a command has failed for an error of the machine");
	c->result = error;
	seen[SEEN_failed_set] += world.slots[slot].set_origin != 0;
	store(n, slot, command, state, error);
	resume(n);
}

static void
check_history(void)
{
	EACH_COMMAND(s, i)
	{
		const Command *c = &world.slots[s].commands[i];

		if (c->result != 0 && c->committed)
			wrong("a write set has failed that its session has committed");
		if (c->result != 0 && c->applied && !c->ordered)
			wrong("a command has failed that a node has applied");
	}
}

/* ---- applying ---- */

static void
apply(Node *n)
{
	Disk *d = &n->disk;
	px_slot s = d->applied + 1;
	Slot *slot = &world.slots[s];
	bool turn;

	if (s > d->log_end || s <= n->joined_at || first_promise(n, s) < COMMANDS || is_overruled(n))
		return;
	turn = slot->set_origin == n->id && slot->session_waits;
	slot->session_waits = slot->session_waits && !turn;
	for (int c = 0; c < slot->n_commands && !n->witness; c++)
	{
		uint32_t error = n->meets[s][c];
		Learner *l = &n->learner;

		d->failed[s][c] = px_record_fails(d->records[s][c].state);
		if (d->failed[s][c] || turn || error == ERROR_NONE)
			continue;
		slot->commands[c].own_error |= error != ERROR_MACHINE;
		if (l->slot != s || l->command != c || l->facts.error != error)
			begin_failing(n, s, c, error);
		return;
	}
	for (int c = 0; c < slot->n_commands && !n->witness; c++)
	{
		slot->commands[c].applied |= !d->failed[s][c];
		slot->commands[c].committed |= !d->failed[s][c] && turn;
	}
	SAY("node %d: applies %" PRIu64 "%s", n->id, s, turn ? " in its session's turn" : "");
	d->applied = s;
	resume(n);
}

/* ---- asking and telling ---- */

static px_report
report_of(const Node *n, px_slot slot, int command)
{
	const Disk *d = &n->disk;
	int earlier = first_promise(n, slot);
	px_failure_status status = {
		.witness = n->witness,
		.failing = n->learner.slot == slot,
		.durable = d->durable,
		.applied = d->applied,
		.record = d->records[slot][command].state,
		.promised_earlier = earlier < command,
		.truncated = d->truncated,
	};
	px_report r = {
		.answered = true, .overruled = is_overruled(n), .stance = px_failure_stance(&status, slot)};

	r.earlier = (uint32_t) (r.stance == PX_STANCE_EARLIER ? earlier : command);
	r.error = d->records[slot][r.earlier].error;
	return r;
}

static void
take_order(Node *n)
{
	Learner *l = &n->learner;
	uint32_t error = 0;
	px_node who;
	int voters = px_config_is_voter(&world.config, n->id);

	if (px_failure_order(&l->facts, l->reports, l->n_reports, &world.config, &error, &who) !=
		PX_ORDER_TAKEN)
	{
		seen[SEEN_refused]++;
		return;
	}
	seen[SEEN_ordered]++;
	for (int i = 0; i < l->n_reports; i++)
		voters += l->reports[i].answered && px_config_is_voter(&world.config, l->reports[i].node);
	if (world.slots[l->slot].commands[l->command].result == 0)
	{
		if (2 * voters <= px_config_voters(&world.config))
			wrong("an order was taken without a majority");
		for (int i = 0; i < l->n_reports; i++)
		{
			if (!l->reports[i].overruled && (l->reports[i].stance == PX_STANCE_APPLIED ||
											 l->reports[i].stance == PX_STANCE_UNFLUSHED))
				wrong("an order was taken against a member that has applied the command");
		}
	}
	world.slots[l->slot].commands[l->command].ordered = true;
	record_failure(n, l->slot, l->command, PX_RECORD_ORDERED, error);
}

static void
join(Node *n)
{
	Learner *l = &n->learner;
	const px_report *r = px_failure_earliest(l->reports, l->n_reports);

	if (n->disk.records[l->slot][r->earlier].state != PX_RECORD_NONE)
		return;
	seen[SEEN_joined]++;
	store(n, l->slot, (int) r->earlier, PX_RECORD_PROMISED, r->error);
	resume(n);
}

static void
conclude(Node *n)
{
	Learner *l = &n->learner;
	uint32_t error = 0;
	px_failure_step step = px_failure_next(&l->facts, l->reports, l->n_reports, &error);

	if (step == PX_FAILURE_PROMISE)
	{
		store(n, l->slot, l->command, PX_RECORD_PROMISED, l->facts.error);
		l->facts.promised = true;
		step = px_failure_next(&l->facts, l->reports, l->n_reports, &error);
	}
	switch (step)
	{
		case PX_FAILURE_RETRY:
			seen[SEEN_doubt] += l->facts.may_have_applied;
			break;
		case PX_FAILURE_PROMISE:
		case PX_FAILURE_WAIT:
			break;
		case PX_FAILURE_JOIN:
			join(n);
			break;
		case PX_FAILURE_RELEASE:
			seen[SEEN_released]++;
			store(n, l->slot, l->command, PX_RECORD_NONE, 0);
			l->facts.promised = false;
			if (first_promise(n, l->slot) < COMMANDS)
				resume(n);
			l->facts.applied_elsewhere = true;
			break;
		case PX_FAILURE_BEHIND:
			l->facts.applied_elsewhere = true;
			if (one_in(4))
				l->wants_snapshot = l->slot;
			break;
		case PX_FAILURE_SNAPSHOT:
			seen[SEEN_passed]++;
			l->wants_snapshot = l->slot;
			break;
		case PX_FAILURE_FAIL:
			seen[SEEN_failed]++;
			seen[SEEN_mixed] += error == PX_ERROR_MIXED;
			record_failure(n, l->slot, l->command, PX_RECORD_FAILED, error);
			break;
		case PX_FAILURE_FOLLOW:
			record_failure(n, l->slot, l->command, PX_RECORD_ORDERED, error);
			break;
	}
}

/* One more question of a round, or its end. */
static void
ask(Node *n)
{
	Learner *l = &n->learner;
	const Node *other;
	px_report r;

	if (l->asked == 0)
		l->n_reports = 0;
	if (l->asked == world.n_nodes)
	{
		l->asked = 0;
		if (l->for_operator)
			take_order(n);
		else
			conclude(n);
		return;
	}
	other = &world.nodes[++l->asked];
	if (other == n)
		return;
	if (reaches(n, other))
		r = report_of(other, l->slot, l->command);
	else
		r = (px_report){.stance = other->witness ? PX_STANCE_WITNESS : PX_STANCE_UNKNOWN};
	r.node = other->id;
	r.elector = other->joined_at < l->slot;
	l->reports[l->n_reports++] = r;
}

static bool
is_open(px_record state)
{
	return state == PX_RECORD_ORDERED || state == PX_RECORD_OVERRULED;
}

static bool
suspects(const Node *n, const Node *other)
{
	EACH_COMMAND(s, c)
	{
		if (is_open(n->disk.records[s][c].state) && other != n &&
			!n->learner.confirmed[s][c][other->id])
			return true;
	}
	return false;
}

static void
tell(Node *n, Node *other, px_slot s, int c)
{
	px_stance stance = report_of(other, s, c).stance;
	px_record had = other->disk.records[s][c].state;
	px_record state = px_failure_told(had, s, other->disk.applied);

	n->learner.confirmed[s][c][other->id] =
		stance == PX_STANCE_WITNESS || stance == PX_STANCE_FAILED || stance == PX_STANCE_ORDERED;

	/* A learner that is in a round of questions hears of it afterwards, if at all. */
	if (other->witness || other->learner.asked != 0 || state == had)
		return;
	seen[SEEN_overruled] += state == PX_RECORD_OVERRULED;
	record_failure(other, s, c, state, n->disk.records[s][c].error);
}

static void
tell_orders(Node *n)
{
	Node *other = some_node();
	bool any = false;

	EACH_COMMAND(s, c)
	{
		if (is_open(n->disk.records[s][c].state) && other != n &&
			!n->learner.confirmed[s][c][other->id] && reaches(n, other))
			tell(n, other, s, c);
	}
	EACH_NODE(m)
	{
		any |= suspects(n, m);
	}
	EACH_COMMAND(s, c)
	{
		if (!any && n->disk.records[s][c].state == PX_RECORD_ORDERED)
			store(n, s, c, PX_RECORD_SETTLED, n->disk.records[s][c].error);
	}
}

/* ---- snapshots ---- */

static void
load_snapshot(Node *n)
{
	Disk *d = &n->disk;
	const Node *from = some_node();
	px_slot at_least = px_max64(px_max64(d->applied, n->joined_at), n->learner.wants_snapshot);

	if (from == n || n->witness || from->witness || !reaches(n, from) || suspects(n, from) ||
		is_overruled(from) || from->disk.applied < px_max64(at_least, 1))
		return;
	SAY("node %d: snapshot of %" PRIu64 " from node %d", n->id, from->disk.applied, from->id);
	memcpy(d->failed, from->disk.failed, sizeof(d->failed));
	d->applied = d->durable = d->truncated = from->disk.applied;
	d->log_end = px_max64(d->log_end, d->applied);
	EACH_COMMAND(s, c)
	{
		if (d->records[s][c].state == PX_RECORD_OVERRULED)
			store(n, s, c, PX_RECORD_ORDERED, d->records[s][c].error);
	}
	memset(&n->learner, 0, sizeof(n->learner));
	resume(n);
}

/* ---- the world ---- */

static void
work(Node *n)
{
	Disk *d = &n->disk;
	Learner *l = &n->learner;

	if (!n->up)
		return;
	if (one_in(12))
		d->durable = d->applied;
	if (one_in(6) && !n->cut && d->log_end < SLOTS)
		d->log_end++;

	if (l->asked != 0)
		ask(n);
	else if (one_in(4))
		tell_orders(n);
	else if (l->wants_snapshot != 0 || is_overruled(n) || d->applied < n->joined_at)
	{
		load_snapshot(n);
		l->wants_snapshot = 0;
	}
	else if (l->slot != 0 && (l->facts.promised || !l->facts.of_machine) && one_in(2))
	{
		l->for_operator = false;
		ask(n);
	}
	else
		apply(n);
}

static void
crash(Node *n, bool cleanly)
{
	Disk *d = &n->disk;

	if (!n->up)
		return;
	n->up = false;
	for (px_slot s = 1; s <= d->log_end; s++)
		world.slots[s].session_waits &= world.slots[s].set_origin != n->id;
	if (!cleanly)
	{
		d->applied -= (px_slot) below((int) (d->applied - d->durable) + 1);
		d->lost_up_to = px_max64(
			d->lost_up_to, px_failure_lost_up_to(d->applied, d->log_end,
												 first_promise(n, d->applied + 1) < COMMANDS));
	}
	SAY("node %d: %s with %" PRIu64 " applied", n->id, cleanly ? "stops" : "crashes", d->applied);
	d->durable = d->applied;
	memset(&n->learner, 0, sizeof(n->learner));
	resume(n);
}

static void
call_operator(Node *n)
{
	if (n->up && n->learner.slot != 0 && n->learner.asked == 0 && !is_overruled(n))
	{
		n->learner.for_operator = true;
		ask(n);
	}
}

static void
fault(int crash_weight)
{
	Node *n = some_node();
	px_slot s = px_min64(n->disk.applied + 1, SLOTS);
	int kind = below(24 + crash_weight);

	if (kind < 6)
		n->meets[s][below(COMMANDS)] = (uint32_t) (one_in(2) ? ERROR_NONE : 1 + below(3));
	else if (kind < 12)
		n->up = true;
	else if (kind < 15)
		n->cut = one_in(3);
	else if (kind < 17)
		n->disk.truncated = n->disk.durable;
	else if (kind < 18)
		crash(n, true);
	else if (kind < 19)
		world.slots[s].session_waits = false;
	else if (kind < 20 && n->up && n->learner.asked == 0)
		load_snapshot(n);
	else if (kind < 24 && world.has_operator)
		call_operator(n);
	else if (kind >= 24)
		crash(n, false);
}

static void
create(uint64_t seed)
{
	int founders;

	memset(&world, 0, sizeof(world));
	world.random = seed;
	world.has_operator = one_in(3);
	founders = 1 + below(NODES - 1);
	world.n_nodes = founders + one_in(3);
	EACH_NODE(n)
	{
		n->id = (px_node) (n - world.nodes);
		n->up = true;
		n->witness = n->id > 1 && n->id == founders && one_in(3);
		n->joined_at = n->id > founders ? (px_slot) (1 + below(SLOTS - 1)) : 0;
		world.config.members[world.config.n_members++] =
			(px_member){.node = n->id, .voter = n->id == 1 || !one_in(5)};
	}
	for (px_slot s = 1; s <= SLOTS; s++)
	{
		Slot *slot = &world.slots[s];
		Node *origin = some_node();

		if (one_in(3) && !origin->witness && origin->joined_at < s)
			slot->set_origin = origin->id;
		slot->session_waits = one_in(2);
		slot->n_commands = slot->set_origin != 0 ? 1 : 1 + below(COMMANDS);
	}
	EACH_COMMAND(s, c)
	{
		bool widespread = one_in(2);

		world.slots[s].commands[c].poison = widespread && one_in(2);
		EACH_NODE(n)
		{
			if (widespread ? !one_in(6) : one_in(10))
				n->meets[s][c] = (uint32_t) (one_in(6) ? 1 + below(3) : 1);
		}
	}
}

static bool
is_finished(void)
{
	EACH_NODE(n)
	{
		if (n->disk.applied < SLOTS || is_overruled(n))
			return false;
		EACH_COMMAND(s, c)
		{
			if (is_open(n->disk.records[s][c].state))
				return false;
		}
	}
	return true;
}

static bool
finishes(void)
{
	for (int i = 0; i < END_STEPS && world.wrong == NULL && !is_finished(); i++)
	{
		work(some_node());

		/* The others may be stuck again before the slot from which it needs a snapshot. */
		if (i > END_STEPS / 4 && one_in(10) && is_overruled(some_node()))
			call_operator(some_node());
		check_history();
	}
	return is_finished();
}

/* The excuse for being stuck when all nodes are there. */
static bool
some_node_may_have_applied(void)
{
	EACH_NODE(n)
	{
		if (n->learner.slot != 0 && n->learner.facts.may_have_applied && !n->learner.facts.promised)
			return true;
		if (is_overruled(n))
			return true;
	}
	return false;
}

/* The two ways in which wrong orders leave no source for a snapshot: protocol.md § 6.3, "Limits". */
static bool
is_beyond_repair(void)
{
	EACH_NODE(n)
	{
		const Node *origin = &world.nodes[n->learner.facts.set_origin];

		if (n->learner.slot != 0 && n->learner.facts.promised && is_overruled(origin) &&
			origin->disk.truncated >= n->learner.slot)
			return true;
	}
	EACH_NODE(n)
	{
		if (!n->witness && n->disk.applied >= n->joined_at && !is_overruled(n))
			return false;
	}
	return true;
}

static void
cure(bool poison_too)
{
	EACH_NODE(n)
	{
		n->up = true;
		n->cut = false;
		EACH_COMMAND(s, c)
		{
			n->meets[s][c] = poison_too ? ERROR_NONE : world.slots[s].commands[c].poison;
		}
	}
}

static const char *
run(uint64_t seed)
{
	int crash_weight;

	create(seed);
	crash_weight = below(5);
	for (int i = below(CHAOS_STEPS); i > 0 && world.wrong == NULL; i--)
	{
		if (one_in(5))
			fault(crash_weight);
		else
			work(some_node());
		check_history();
	}

	SAY("the faults stop");
	cure(false);
	if (!finishes())
	{
		if (!some_node_may_have_applied())
			wrong("the cluster stays stuck");
		SAY("the cause is fixed");
		cure(true);
		if (!finishes() && is_beyond_repair())
			return world.wrong;
		if (!is_finished())
			wrong("the cluster stays stuck although every command can be applied");
	}
	EACH_NODE(n)
	{
		EACH_COMMAND(s, c)
		{
			if (!n->witness && n->disk.failed[s][c] != (world.slots[s].commands[c].result != 0))
				wrong("the tables of a node differ");
		}
	}
	return world.wrong;
}

int
main(int argc, char **argv)
{
	uint64_t first;
	uint64_t last;
	int passed = 0;
	int failed = 0;
	int a = 1;
	bool stop = false;

	for (; a < argc && strncmp(argv[a], "--", 2) == 0; a++)
	{
		verbose = verbose || strcmp(argv[a], "--verbose") == 0;
		stop = stop || strcmp(argv[a], "--stop") == 0;
	}
	if (a == argc)
	{
		fprintf(stderr, "usage: failures [--verbose] [--stop] FIRST [LAST]\n");
		return 2;
	}
	first = strtoull(argv[a], NULL, 10);
	last = a + 1 < argc ? strtoull(argv[a + 1], NULL, 10) : first;
	for (uint64_t seed = first; seed <= last && !(stop && failed > 0); seed++)
	{
		const char *what = run(seed);

		passed += what == NULL;
		failed += what != NULL;
		if (what != NULL)
			printf("seed %" PRIu64 ": %s\n", seed, what);
	}

	/* A set of this size reaches every situation many times. */
	for (int i = 0; i < N_SITUATIONS && passed >= 1000; i++)
	{
		if (verbose || seen[i] == 0)
			printf("%s: %" PRIu64 " times\n", situations[i], seen[i]);
		failed += seen[i] == 0;
	}
	printf("%d passed, %d failed\n", passed, failed);
	return failed != 0;
}
