/*
 * availability.c
 *	  One node's trouble stays its own (protocol.md § 6.6): row locks and ordered sequences beside a faulty node.
 *
 * Each node has a client that draws a number, locks a row and commits, again and again.  The seed chooses one fault,
 * its victim, and whether that is the leader, has the roles, or shares its row with the others.  The log is taken for
 * granted, and an election takes one to two timeouts.  Connections have a direction, as in src/workers/proposer/mail.c.
 *
 * On each healthy node
 *	- commits never pause for more than three election timeouts, and then keep at least half their rate;
 *	- no lock is lost.
 * No node commits under a lock that it has lost, or is granted a row that another holds.  The victim is known to be
 * unfit if it should be, and commits again when the fault has ended.  A leader that loses packets gets more time, because
 * it learns of that only from chance delays of a majority.  At the end, one node drains (§ 6.7).
 *
 * This file also compiles with the core of release 1.2, which must fail (make check-1.2).
 *
 * usage: availability [--stop] FIRST [LAST]	the seeds; --stop: until one fails.  Ends with "N passed, N failed".
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "px_lock_manager.h"
#include "px_quorum.h"
#include "px_sequence.h"

#define NODES 5
#define CAPACITY 64
#define QUEUE 4096
#define MOST_SLOTS 100000
#define MS UINT64_C(1000)
#define HEARTBEAT_US (100 * MS)
#define TIMEOUT_US (1000 * MS)
#define LONGEST_PAUSE_US (3 * TIMEOUT_US)
#define THINK_US (20 * MS)

typedef enum Fault
{
	CANNOT_LOG_IN,
	JOINS,
	REFUSES_LOGINS,
	SENDS_NOTHING,
	CUT_OFF,
	CRASHES,
	HANGS,
	STALLS,
	THROTTLED,
	STOPS_APPLYING,
	APPLIES_RARELY,
	LARGE_COMMAND,
	TRAILS,
	FALLS_BEHIND,
	CONGESTED,
	LOSES_PACKETS,
	N_FAULTS,
	NO_FAULT
} Fault;

static const char *const fault_names[N_FAULTS] = {
	"cannot log in",  "joins",          "refuses logins",
	"sends nothing",  "is cut off",     "crashes",
	"hangs",          "stalls",         "is throttled",
	"stops applying", "applies rarely", "applies a large command",
	"trails",         "falls behind",   "has a congested link",
	"loses packets"};

typedef struct Message
{
	enum
	{
		LOCKS,
		REQUEST,
		ANSWER
	} kind;
	px_usec sent_at;
	px_lock_message locks;
	px_counter_request request;
	px_counter_answer answer;
	px_usec asked_at; /* names the request */
} Message;

typedef struct Queue
{
	int first;
	int n;
	px_usec resent_at;
	px_usec back_off_us;
	Message messages[QUEUE];
} Queue;

typedef enum Phase
{
	THINKING,
	DRAWING,
	ASKING,
	USING_LOG,
	REQUESTING,
	LOCKING,
	HOLDING,
	RELEASING
} Phase;

typedef struct Client
{
	Phase phase;
	px_usec since; /* in that phase */
	px_usec until; /* it does nothing before this time, */
	px_slot slot;  /* and before its node has applied this */
	px_call call;
	px_call_step step;
	px_range range;
} Client;

typedef struct Node
{
	px_locks *locks;
	px_counters counters;
	px_range range;
	px_slot applied;
	px_node leader;
	px_ballot ballot;
	px_usec tick_at;
	px_usec committed_at;
	int commits;
	Client client;
} Node;

static struct
{
	uint64_t random;
	px_usec now;
	px_config config;
	px_node leader;
	px_ballot ballot;
	px_usec election_us;
	px_usec led_at; /* when the leader was last heard */
	px_slot last;
	Fault fault;
	px_usec fault_at;
	px_node victim;
	px_node draining;
	bool eager;   /* the victim's client does not think, and so attracts the roles */
	bool hot_row; /* all clients want the same row */
	bool
		misjudges; /* the leader cannot be called, and takes the healthy nodes for unfit at first */
	const char *wrong;
	Node nodes[NODES + 1];
} world;

static Queue queues[NODES + 1][NODES + 1]
				   [2]; /* by who has connected, to whom, and is it for replies */
static px_range_command commands[MOST_SLOTS]; /* without an action for a write set */
static px_usec chosen_at[MOST_SLOTS];
static void *memory[NODES + 1];

static const px_sequence sequence = {
	.options = {1, 1, INT64_MAX, false}, .version = 1, .restarted = 1, .start = {1, false}};

#define EACH_NODE(n) for (px_node n = 1; n <= world.config.n_members; n++)

void
px_assert_failed(const char *fact, const char *file, int line)
{
	printf("%s:%d: %s does not hold\n0 passed, 1 failed\n", file, line, fact);
	exit(1);
}

static uint64_t
below(uint64_t n)
{
	return px_random(&world.random) % n;
}

static void
expect(bool fact, const char *otherwise)
{
	if (!fact && world.wrong == NULL)
		world.wrong = otherwise;
}

/* ---- faults ---- */

static bool
has(px_node n, Fault fault)
{
	return n == world.victim && world.fault == fault;
}

/* True for the last tenth of each period. */
static bool
now_and_then(px_usec period_us)
{
	return (world.now - world.fault_at) % period_us >= period_us / 10 * 9;
}

static bool
runs(px_node n)
{
	if (has(n, STALLS) || has(n, THROTTLED))
		return now_and_then(has(n, STALLS) ? 900 * MS : 100 * MS);
	return !has(n, CRASHES) && !has(n, HANGS);
}

static bool
is_refused(px_node from, px_node to)
{
	return has(from, CANNOT_LOG_IN) || has(to, REFUSES_LOGINS) || has(from, CRASHES) ||
		   has(to, CRASHES);
}

/* A node that joins has no proposer yet, so it only answers. */
static bool
works(px_node from, px_node to)
{
	return from == to || !(is_refused(from, to) || has(from, SENDS_NOTHING) || has(from, JOINS) ||
						   has(from, CUT_OFF) || has(to, CUT_OFF));
}

static bool
applies(px_node n)
{
	px_usec since_us = world.now - world.fault_at;

	/* Both work at a third of the speed, the first only until it is two timeouts behind. */
	if (has(n, TRAILS) || has(n, FALLS_BEHIND))
		return world.now - chosen_at[world.nodes[n].applied + 1] >=
			   px_min64(since_us * 2 / 3, has(n, TRAILS) ? 2 * TIMEOUT_US : since_us);
	if (has(n, APPLIES_RARELY))
		return now_and_then(TIMEOUT_US);
	return works(world.leader, n) && !has(n, JOINS) && !has(n, STOPS_APPLYING) &&
		   !has(n, LARGE_COMMAND);
}

static bool
reaches_log(px_node n)
{
	return world.led_at == world.now && works(n, world.leader);
}

static void
elect(px_node n)
{
	world.leader = n;
	world.ballot++;
	world.led_at = world.now;
}

/* ---- what differs in release 1.2 ---- */

#ifdef PX_FITNESS_H

static px_grade
grade(px_node at, px_node of)
{
	return px_roster_get(px_locks_roster(world.nodes[at].locks), of, world.now).grade;
}

static bool
is_fit(px_node at, px_node of)
{
	return px_is_fit(grade(at, of));
}

static void
observe(px_node n)
{
	Node *node = &world.nodes[n];

	px_locks_observe(node->locks, node->applied,
					 has(n, LARGE_COMMAND) ? world.now - world.fault_at : 0, world.now);
	node->client.call.own_grade = grade(n, n);
	node->client.call.holder_grade = grade(n, node->range.holder);
}

static px_usec
tick_locks(px_node n, px_lock_view view)
{
	EACH_NODE(other)
	{
		if (n == world.leader && works(n, other) &&
			px_locks_prefers(world.nodes[n].locks, world.ballot, other))
			elect(other);
	}
	view.draining = n == world.draining;
	view.lag_us = TIMEOUT_US;
	view.heartbeat_us = HEARTBEAT_US;
	view.config = &world.config;
	return px_locks_tick(world.nodes[n].locks, &view);
}

#define patience_us(n, holder) px_call_patience_us(grade(n, holder), TIMEOUT_US)
#else
#define is_fit(at, of) true
#define observe(n) (void) (n)
#define tick_locks(n, view) \
	(px_locks_tick(world.nodes[n].locks, &(view), world.now), world.now + HEARTBEAT_US)
#define patience_us(n, holder) (2 * TIMEOUT_US)
#define px_locks_receive(l, from, m) px_locks_receive(l, from, m, world.now)
#endif

/* ---- the network ---- */

static void
post(Queue *q, Message m)
{
	PX_ASSERT(q->n < QUEUE);
	m.sent_at = world.now;
	q->messages[(q->first + q->n++) % QUEUE] = m;
}

/* 'caller' is the node whose call is being answered, or 0. */
static void
flush(px_node n, px_node caller)
{
	px_lock_action a;

	while (px_locks_next(world.nodes[n].locks, &a))
	{
		if (a.kind != PX_LOCK_WAKE)
			post(a.kind == PX_LOCK_REPLY && a.to == caller ? &queues[caller][n][1]
														   : &queues[n][a.to][0],
				 (Message){.kind = LOCKS, .locks = a.message});
	}
}

static void
enter(Client *c, Phase phase)
{
	c->phase = phase;
	c->since = world.now;
}

static void
take_answer(Client *c, px_counter_answer answer)
{
	px_call_answered(&c->call, &c->range, &answer);
	enter(c, DRAWING);
}

/* A fifth of the packets is lost, and TCP sends them again. */
static bool
gets_through(Queue *q)
{
	if (q->n == 0 || world.now < q->resent_at || q->messages[q->first].sent_at == world.now)
		return false;
	q->back_off_us = below(5) == 0 ? px_max64(2 * q->back_off_us, 200 * MS) : 0;
	q->resent_at = world.now + q->back_off_us;
	return q->back_off_us == 0;
}

static void
deliver(Queue *q, px_node from, px_node to, px_node caller)
{
	Node *node = &world.nodes[to];
	px_usec delay_us =
		has(to, CONGESTED) ? px_min64((world.now - world.fault_at) * 2 / 3, 3 * TIMEOUT_US) : 0;

	if ((has(from, LOSES_PACKETS) || has(to, LOSES_PACKETS)) && !gets_through(q))
		return;
	for (; q->n > 0 && q->messages[q->first].sent_at + delay_us < world.now;
		 q->n--, q->first = (q->first + 1) % QUEUE)
	{
		const Message *m = &q->messages[q->first];

		if (m->kind == LOCKS)
			px_locks_receive(node->locks, from, &m->locks);
		else if (m->kind == REQUEST)
			post(&queues[from][to][1],
				 (Message){.kind = ANSWER,
						   .asked_at = m->asked_at,
						   .answer =
							   px_counters_serve(&node->counters, &m->request, from, world.now)});
		else if (node->client.phase == ASKING && node->client.since == m->asked_at)
			take_answer(&node->client, m->answer);
		flush(to, caller);
	}
}

/* Messages that are not refused wait, and arrive when the network has healed. */
static void
tick(px_node n)
{
	Node *node = &world.nodes[n];
	px_lock_view view = {.leader = node->leader, .ballot = node->ballot, .timeout_us = TIMEOUT_US};

	if (n == world.leader)
		view.chosen = world.last;
	EACH_NODE(other)
	{
		Queue *q = queues[n][other];

		if (q->n > 0 &&
			(is_refused(n, other) || world.now > q->messages[q->first].sent_at + TIMEOUT_US))
			px_locks_lost(node->locks, other);
		if (other != n && is_refused(n, other))
			q[0].n = q[1].n = 0;
		else
			view.connected[view.n_connected++] = other;
	}
	node->tick_at = tick_locks(n, view);
	flush(n, 0);
}

/* ---- clients, as in src/features/sequences/nextval.c and src/features/row_locks/transaction.c ---- */

static void
append(Client *c, px_range_command command)
{
	PX_ASSERT(world.last + 1 < MOST_SLOTS);
	c->slot = ++world.last;
	c->until = world.now + 2 * MS;
	commands[c->slot] = command;
	chosen_at[c->slot] = world.now;
}

static void
draw(px_node n, Client *c)
{
	c->range = world.nodes[n].range;
	c->step = px_call_next(&c->call, &sequence, &c->range);
	if (c->step.action == PX_CALL_DONE)
		enter(c, REQUESTING);
	else if (c->step.action == PX_CALL_SLEEP)
		c->until = world.now + c->step.sleep_us;
	else if (c->step.action != PX_CALL_ASK)
		enter(c, USING_LOG);
	else if (c->range.holder == n)
		take_answer(c, px_counters_serve(&world.nodes[n].counters, &c->step.request, 0, world.now));
	else
	{
		enter(c, ASKING);
		post(queues[n][c->range.holder],
			 (Message){.kind = REQUEST, .request = c->step.request, .asked_at = c->since});
	}
}

static void
use_log(px_node n, Client *c)
{
	px_range_command command = c->step.command;
	px_eviction eviction;

	if (!reaches_log(n) || (command.action == PX_RANGE_CLAIM && !is_fit(n, n)))
		return;
	if (command.action == PX_RANGE_CLAIM)
		command.token = px_counters_expect(&world.nodes[n].counters, 1, command.term, world.now,
										   world.now, &eviction);
	append(c, command);
	enter(c, DRAWING);
}

static void
release(px_node n, Client *c, px_slot committed, Phase next)
{
	px_locks_release(world.nodes[n].locks, 1, 0, committed);
	enter(c, next);
}

static bool
is_held_by_healthy_node(px_node except)
{
	EACH_NODE(n)
	{
		if (n != except && n != world.victim && world.nodes[n].client.phase == HOLDING)
			return world.hot_row && !world.misjudges;
	}
	return false;
}

static void
use_lock(px_node n, Client *c)
{
	px_slot slot;
	px_lock_state state = px_locks_state(world.nodes[n].locks, 1, 0, &slot);

	if (state > PX_LOCK_GRANTED)
	{
		expect(n == world.victim || world.misjudges, "a healthy node has lost a lock");
		release(n, c, 0, REQUESTING);
	}
	else if (state == PX_LOCK_WAITING)
		c->since = world.now;
	else if (c->phase == HOLDING)
	{
		if (!is_fit(n, n) || !reaches_log(n))
			return;
		expect(!is_held_by_healthy_node(n), "a node commits under a lock that another holds");
		append(c, (px_range_command){0});
		enter(c, RELEASING);
	}
	else if (world.nodes[n].applied >= slot)
	{
		enter(c, HOLDING);
		c->until = world.now + 3 * MS;
	}
	else if (world.now > c->since + TIMEOUT_US / 2)
	{
		c->slot = slot;
		release(n, c, 0, REQUESTING);
	}
}

static void
request(px_node n, Client *c)
{
	px_locks *locks = world.nodes[n].locks;
	px_slot slot;

	/* An eager client should attract the manager, so it must not get by with a lock that its node keeps. */
	uint64_t own_row = world.eager && n == world.victim ? world.now : n;

	(void) px_locks_request(
		locks, &(px_lock){.key = world.hot_row ? 1 : own_row, .owner = 1, .modes = PX_LOCK_UPDATE});
	expect(px_locks_state(locks, 1, 0, &slot) != PX_LOCK_GRANTED || !is_held_by_healthy_node(n),
		   "a former manager grants a row that another node holds");
	enter(c, LOCKING);
}

static void
run_client(px_node n, Client *c)
{
	switch (c->phase)
	{
		case THINKING:
			c->call = (px_call){.kind = PX_CALL_NEXTVAL, .id = 1, .self = n, .count = 1};
			enter(c, DRAWING);
			break;
		case DRAWING:
			draw(n, c);
			break;
		case ASKING:
			if (world.now >= c->since + patience_us(n, c->range.holder))
				take_answer(c, (px_counter_answer){.result = PX_COUNTER_SILENT});
			break;
		case USING_LOG:
			use_log(n, c);
			break;
		case REQUESTING:
			request(n, c);
			break;
		case LOCKING:
		case HOLDING:
			use_lock(n, c);
			break;
		case RELEASING:
			release(n, c, c->slot, THINKING);
			world.nodes[n].commits++;
			world.nodes[n].committed_at = world.now;
			c->until = world.now + (world.eager && n == world.victim ? 0 : below(2 * THINK_US));
			break;
	}
	flush(n, 0);
}

/* ---- a run ---- */

static void
start(px_node n)
{
	world.nodes[n] =
		(Node){.locks = px_locks_init(memory[n], CAPACITY, n, px_random(&world.random) >> 2 | 1, 1),
			   .committed_at = world.now};
}

static void
run_node(px_node n)
{
	Node *node = &world.nodes[n];

	/* A leader without a majority steps down, and the others hear of the next one. */
	if (node->ballot != world.ballot && works(world.leader, n))
	{
		node->leader = world.leader;
		node->ballot = world.ballot;
		node->tick_at = world.now;
	}
	else if (node->ballot != world.ballot || world.now > world.led_at + TIMEOUT_US)
		node->leader = 0;
	while (node->applied < world.last && applies(n))
	{
		if (commands[++node->applied].action != 0)
			(void) px_range_apply(&node->range, &sequence, &commands[node->applied]);
	}
	observe(n);

	/* The client comes first, so that it meets the state from before a pause. */
	if (!has(n, JOINS) && world.now >= node->client.until && node->applied >= node->client.slot)
		run_client(n, &node->client);
	EACH_NODE(other)
	{
		if (works(other, n))
			deliver(&queues[other][n][0], other, n, other);
		if (works(n, other))
			deliver(&queues[n][other][1], other, n, 0);
	}
	if (!has(n, JOINS) && world.now >= node->tick_at)
		tick(n);
}

/* Returns the fewest commits of a healthy node. */
static int
run_for(px_usec duration_us)
{
	px_usec end = world.now + duration_us;
	int fewest = MOST_SLOTS;

	EACH_NODE(n)
	{
		world.nodes[n].commits = 0;
	}
	for (; world.now < end && world.wrong == NULL; world.now += MS)
	{
		px_node healthy = world.victim == 1 ? 2 : 1;

		if (runs(world.leader) && works(world.leader, healthy))
			world.led_at = world.now;
		else if (world.now > world.led_at + world.election_us)
			elect(healthy);
		EACH_NODE(n)
		{
			if (runs(n))
				run_node(n);
			expect(n == world.victim ||
					   world.now <= world.nodes[n].committed_at +
										LONGEST_PAUSE_US * (has(1, LOSES_PACKETS) ? 2 : 1),
				   "commits pause on a healthy node");
		}
	}
	EACH_NODE(n)
	{
		if (n != world.victim && world.nodes[n].commits < fewest)
			fewest = world.nodes[n].commits;
	}
	return fewest;
}

static bool
stays_fit(Fault fault)
{
	return fault == THROTTLED || fault == LARGE_COMMAND || fault == TRAILS;
}

static void
set_up(uint64_t seed, Fault fault)
{
	px_node n_nodes;

	memset(&world, 0, sizeof(world));
	world.random = seed;
	world.now = 100 * TIMEOUT_US;
	world.fault = NO_FAULT;
	world.election_us = TIMEOUT_US + below(TIMEOUT_US);
	n_nodes = below(3) == 0 ? NODES : 3;
	world.victim = fault == JOINS || fault == CONGESTED ? n_nodes : (px_node) (1 + below(n_nodes));
	world.eager = below(2) == 0;

	/* A node that stays fit may keep a row for as long as it needs. */
	world.hot_row = below(2) == 0 && !stays_fit(fault) && fault != FALLS_BEHIND;
	world.config.n_members = (uint8_t) (n_nodes - (fault == JOINS));
	for (px_node n = 1; n <= n_nodes; n++)
	{
		world.config.members[n - 1] = (px_member){n, n <= world.config.n_members};
		start(n);
		if (world.eager && n != world.victim)
			world.nodes[n].client.until = world.now + TIMEOUT_US;
		for (px_node other = 1; other <= n_nodes; other++)
		{
			memset(&queues[n][other][0], 0, offsetof(Queue, messages));
			memset(&queues[n][other][1], 0, offsetof(Queue, messages));
		}
	}
	elect(1);
}

/* A node that drains keeps its locks, and the others take its roles. */
static void
drain(px_node n)
{
#ifdef PX_FITNESS_H
	world.draining = n;
	expect(run_for(TIMEOUT_US) > 0, "nothing is committed while a node drains");
	expect(world.leader != n, "a draining node leads");
	EACH_NODE(other)
	{
		expect(px_locks_manager(world.nodes[other].locks) != n, "a draining node grants locks");
		expect(grade(other, n) == PX_FIT_BUT_SLOW, "a draining node is not graded as slow");
	}
#endif
}

static const char *
run(uint64_t seed, Fault fault)
{
	const px_usec counted_us = 4 * TIMEOUT_US;
	int before;

	set_up(seed, fault);
	(void) run_for(TIMEOUT_US + below(TIMEOUT_US));
	before = run_for(counted_us);
	expect(before > 0, "nothing is committed");

	world.fault = fault;
	world.fault_at = world.now;
	world.config.n_members += fault == JOINS;
	world.misjudges = has(world.leader, REFUSES_LOGINS) || has(world.leader, LOSES_PACKETS);
	(void) run_for(TIMEOUT_US / 2);
	expect(world.misjudges || is_fit(1, 2) || is_fit(1, 3),
		   "the leader takes a majority for unfit");
	(void) run_for(LONGEST_PAUSE_US - TIMEOUT_US / 2);
	if (has(1, LOSES_PACKETS))
		(void) run_for(2 * LONGEST_PAUSE_US);
	expect(2 * run_for(counted_us) >= before, "the rate of a healthy node is halved");
	if (fault == FALLS_BEHIND)
		(void) run_for(25 * TIMEOUT_US);
	EACH_NODE(n)
	{
		expect(!runs(n) || fault == LOSES_PACKETS || is_fit(n, world.victim) == stays_fit(fault),
			   "a node is wrong about the victim's fitness");
	}

	world.fault = NO_FAULT;
	if (fault == CRASHES)
		start(world.victim);
	if (below(2) == 0)
	{
		observe(world.victim);
		release(world.victim, &world.nodes[world.victim].client, 0, REQUESTING);
		flush(world.victim, 0);
	}
	expect(2 * run_for(counted_us) >= before,
		   "the rate of a healthy node is halved when the victim returns");
	expect(world.nodes[world.victim].commits > 1, "the victim does not return");
	drain((px_node) (1 + below(world.config.n_members)));
	return world.wrong;
}

int
main(int argc, char **argv)
{
	bool stop = argc > 1 && strcmp(argv[1], "--stop") == 0;
	int passed = 0;
	int failed = 0;

	if (argc < 2 + stop)
	{
		fprintf(stderr, "usage: availability [--stop] FIRST [LAST]\n");
		return 2;
	}
	for (int n = 1; n <= NODES; n++)
		memory[n] = malloc(px_locks_bytes(CAPACITY));
	for (uint64_t seed = strtoull(argv[1 + stop], NULL, 10);
		 seed <= strtoull(argv[argc - 1], NULL, 10) && !(stop && failed > 0); seed++)
	{
		const char *what = run(seed, (Fault) (seed % N_FAULTS));

		passed += what == NULL;
		failed += what != NULL;
		if (what != NULL)
			printf("seed %" PRIu64 ": node %u %s: %s\n", seed, world.victim,
				   fault_names[seed % N_FAULTS], what);
	}
	printf("%d passed, %d failed\n", passed, failed);
	return failed != 0;
}
