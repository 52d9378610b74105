/*
 * sequences.c
 *	  Ordered sequences, in a world of their own: px_sequence.h against lost and late messages, lost and
 *	  late commands, crashes, cuts, lagging nodes, canceled calls, and counters that make room.
 *
 * What the rest of the simulator proves is taken for granted: there is one log, and every node gets it.  A
 * session does what src/features/sequences/nextval.c does, one step at a time.
 *
 * At no moment
 *	- is a number returned twice;
 *	- does a call return a lower number than one that had returned before it began;
 *	- is last_value below a number that had been returned when its node was last up to date.
 * In a run without faults, and in every run once the faults have stopped for a while,
 *	- the numbers have no gap;
 *	- every call ends.
 *
 * usage: sequences [--verbose] [--stop] FIRST [LAST]	the seeds; --stop: until one fails.  Ends
 * with "N passed, N failed".
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "px_sequence.h"

#define NODES 3
#define SESSIONS 6
#define SEQUENCES (PX_COUNTER_WAYS + 2)
#define CHAOS_STEPS 12000
#define CALM_STEPS 3000
#define END_STEPS 20000
#define MAX_STEPS (CHAOS_STEPS + 2 * CALM_STEPS + 3 * END_STEPS)
#define MAX_IN_FLIGHT 256
#define TIMEOUT_US 600000

typedef enum Waiting
{
	IDLE,
	READY,
	FOR_ANSWER,
	FOR_COMMAND, /* to be chosen */
	FOR_INDEX,   /* a read index */
	FOR_APPLIED,
	FOR_TIME
} Waiting;

typedef struct Session
{
	int node;
	Waiting waiting;
	uint64_t serial; /* of its last request or command */
	px_usec until;
	int slot;
	int sequence;
	px_call call;
	px_range ranges[SEQUENCES]; /* its copies */
	px_usec stamp;              /* of its last answer, about this sequence and term */
	int stamp_sequence;
	uint64_t stamp_term;
	int stamp_slot; /* the end of the log when that answer came */
	int64_t floor;  /* its result must be above this */
} Session;

typedef struct Node
{
	px_counters counters;
	px_range ranges[SEQUENCES];
	int applied;
	bool cut;
	int64_t known[SEQUENCES]; /* the highest numbers when it was last up to date */
} Node;

typedef enum Kind
{
	REQUEST,
	ANSWER,
	COMMAND
} Kind;

typedef struct Message
{
	Kind kind;
	int from;
	int to;
	int session;
	uint64_t serial;
	int sequence;
	px_counter_request request;
	px_counter_answer answer;
	px_range_command command;
} Message;

typedef struct Entry
{
	int sequence;
	px_range_command command;
} Entry;

typedef struct Number
{
	int sequence;
	int64_t value;
} Number;

static struct
{
	uint64_t random;
	uint64_t serial;
	px_usec now;
	bool faults;
	bool many_sequences;
	int favorite; /* the only node whose sessions begin calls, or -1 */
	const char *wrong;
	Node nodes[NODES];
	Session sessions[SESSIONS];
	Message in_flight[MAX_IN_FLIGHT];
	int n_in_flight;
	int n_log;
	int n_numbers;
	int64_t highest[SEQUENCES];
	int64_t returned[SEQUENCES];
} world;

static Entry chosen[MAX_STEPS];
static Number numbers[MAX_STEPS];

static const px_sequence definition = {
	.options = {1, 1, INT64_MAX, false}, .version = 1, .restarted = 1, .start = {1, false}};

static bool verbose = false;
static uint64_t answers_seen[PX_COUNTER_SILENT + 1];
static uint64_t evictions_seen;

void
px_assert_failed(const char *fact, const char *file, int line)
{
	printf("%s:%d: assertion failed: %s\n", file, line, fact);
	exit(1);
}

static void
wrong(const char *what)
{
	if (world.wrong == NULL)
		world.wrong = what;
}

static int
below(int n)
{
	return (int) (px_random(&world.random) % (uint64_t) n);
}

/* ---- the network and the log ---- */

static void
post(Message message)
{
	if (world.n_in_flight < MAX_IN_FLIGHT)
		world.in_flight[world.n_in_flight++] = message;
}

static void
apply_one(Node *node)
{
	const Entry *entry = &chosen[node->applied];

	if (node->cut)
		return;
	if (node->applied == world.n_log)
	{
		memcpy(node->known, world.highest, sizeof(node->known));
		return;
	}
	(void) px_range_apply(&node->ranges[entry->sequence], &definition, &entry->command);
	node->applied++;
}

static void
take_answer(Session *s, const px_counter_answer *answer)
{
	if (verbose)
		printf("%" PRIu64 ": node %d, sequence %d, term %" PRIu64 ": result %d, used %" PRIu64 "\n",
			   world.now, s->node + 1, s->sequence, s->ranges[s->sequence].term, answer->result,
			   answer->used);
	answers_seen[answer->result]++;
	s->stamp = answer->stamp;
	s->stamp_sequence = s->sequence;
	s->stamp_term = s->ranges[s->sequence].term;
	s->stamp_slot = world.n_log;
	px_call_answered(&s->call, &s->ranges[s->sequence], answer);
	s->waiting = READY;
}

static void
deliver(Message m)
{
	Session *s = &world.sessions[m.session];
	bool awaited = s->serial == m.serial;

	switch (m.kind)
	{
		case REQUEST:
			m.answer = px_counters_serve(&world.nodes[m.to].counters, &m.request,
										 (px_node) (m.from + 1), world.now);
			post((Message){ANSWER, m.to, m.from, m.session, m.serial, .answer = m.answer});
			break;
		case ANSWER:
			if (awaited && s->waiting == FOR_ANSWER)
				take_answer(s, &m.answer);
			break;
		case COMMAND:
			chosen[world.n_log++] = (Entry){m.sequence, m.command};
			if (awaited && s->waiting == FOR_COMMAND)
			{
				s->waiting = FOR_APPLIED;
				s->slot = world.n_log;
			}
			break;
	}
}

/* Messages overtake each other.  Those of a node that is cut off are lost, or wait. */
static void
move_message(void)
{
	int i = below(world.n_in_flight);
	Message m = world.in_flight[i];
	bool cut = world.nodes[m.from].cut || world.nodes[m.to].cut;

	if (cut && below(20) != 0)
		return;
	world.in_flight[i] = world.in_flight[--world.n_in_flight];
	if (!cut && !(world.faults && below(300) == 0))
		deliver(m);
}

/* ---- sessions ---- */

static void
begin_call(Session *s)
{
	bool peeks = below(10) == 0;

	s->sequence = world.many_sequences ? below(SEQUENCES) : 0;
	s->call = (px_call){.kind = peeks ? PX_CALL_LAST_VALUE : PX_CALL_NEXTVAL,
						.id = (uint64_t) s->sequence + 1,
						.self = (px_node) (s->node + 1),
						.count = 1};
	s->floor = peeks ? world.nodes[s->node].known[s->sequence] - 1 : world.highest[s->sequence];
	if (peeks || s->ranges[s->sequence].holder == 0)
		s->ranges[s->sequence] = world.nodes[s->node].ranges[s->sequence];

	/* It may have committed a write since its last answer. */
	if (!peeks && s->stamp_sequence == s->sequence &&
		world.nodes[s->node].applied >= s->stamp_slot && below(2) == 0)
	{
		s->ranges[s->sequence] = world.nodes[s->node].ranges[s->sequence];
		if (s->ranges[s->sequence].term == s->stamp_term)
			s->call.stamp = s->stamp;
	}
}

static void
end_call(Session *s)
{
	int64_t value;

	s->waiting = IDLE;
	if (s->call.kind == PX_CALL_LAST_VALUE)
	{
		if (s->call.position.value - !s->call.position.called <= s->floor)
			wrong("last_value is below a number that was returned");
		return;
	}
	value = px_range_number(&s->ranges[s->sequence], s->call.index);
	if (value <= s->floor)
		wrong("a later call has returned a number that is not higher");
	numbers[world.n_numbers++] = (Number){s->sequence, value};
	world.returned[s->sequence]++;
	if (value > world.highest[s->sequence])
		world.highest[s->sequence] = value;
}

static void
ask(Session *s, const px_counter_request *request)
{
	int holder = s->ranges[s->sequence].holder - 1;
	px_counter_answer answer;

	if (holder != s->node)
	{
		s->waiting = FOR_ANSWER;
		post((Message){REQUEST, s->node, holder, (int) (s - world.sessions), s->serial,
					   .request = *request});
		return;
	}
	answer = px_counters_serve(&world.nodes[holder].counters, request, 0, world.now);
	take_answer(s, &answer);
}

static void
submit(Session *s, px_range_command command)
{
	Message m = {COMMAND, s->node, s->node, (int) (s - world.sessions), .serial = 0};
	px_eviction eviction = {0};

	if (command.action == PX_RANGE_CLAIM)
		command.token = px_counters_expect(&world.nodes[s->node].counters, s->call.id, command.term,
										   s->serial, world.now, &eviction);
	if (eviction.id != 0)
	{
		evictions_seen++;
		m.sequence = (int) eviction.id - 1;
		m.command = eviction.command;
		post(m);
	}
	m.serial = s->serial;
	m.sequence = s->sequence;
	m.command = command;
	post(m);
	s->waiting = FOR_COMMAND;
}

static void
next_step(Session *s)
{
	px_call_step step = px_call_next(&s->call, &definition, &s->ranges[s->sequence]);

	s->serial = ++world.serial;
	s->until = world.now + TIMEOUT_US;
	switch (step.action)
	{
		case PX_CALL_ASK:
			ask(s, &step.request);
			break;
		case PX_CALL_CATCH_UP:
			s->waiting = FOR_INDEX;
			break;
		case PX_CALL_SUBMIT:
			submit(s, step.command);
			break;
		case PX_CALL_SLEEP:
			s->waiting = FOR_TIME;
			s->until = world.now + step.sleep_us;
			break;
		case PX_CALL_DONE:
			end_call(s);
			break;
		default:
			wrong("a step that this sequence cannot need");
	}
}

static void
run_session(Session *s, bool may_begin)
{
	Node *node = &world.nodes[s->node];
	bool late = world.now >= s->until;

	switch (s->waiting)
	{
		case IDLE:
			if (!may_begin || (world.favorite >= 0 && world.favorite != s->node))
				break;
			begin_call(s);
			next_step(s);
			break;
		case READY:
			if (!s->call.done)
				s->ranges[s->sequence] = node->ranges[s->sequence];
			next_step(s);
			break;
		case FOR_ANSWER:
			if (late)
				take_answer(s, &(px_counter_answer){.result = PX_COUNTER_SILENT});
			break;
		case FOR_COMMAND:
			s->waiting = late ? IDLE : FOR_COMMAND;
			break;
		case FOR_INDEX:
			s->slot = world.n_log;
			s->waiting = node->cut ? FOR_INDEX : FOR_APPLIED;
			break;
		case FOR_APPLIED:
			s->waiting = node->applied >= s->slot ? READY : FOR_APPLIED;
			break;
		case FOR_TIME:
			s->waiting = late ? READY : FOR_TIME;
			break;
	}
}

/* ---- faults ---- */

/* A crash loses the node's memory, and perhaps the last slots that it had applied. */
static void
crash(int n)
{
	Node *node = &world.nodes[n];
	int applied = node->applied - below(node->applied < 3 ? node->applied + 1 : 4);
	bool cut = node->cut;

	memset(node, 0, sizeof(*node));
	while (node->applied < applied)
		apply_one(node);
	node->cut = cut;
	for (int i = 0; i < SESSIONS; i++)
	{
		if (world.sessions[i].node == n)
			world.sessions[i] = (Session){.node = n};
	}
}

static void
cause_fault(void)
{
	int n = below(NODES);
	int dice = below(10);

	if (dice < 2)
		crash(n);
	else if (dice < 4)
		world.sessions[below(SESSIONS)].waiting = IDLE;
	else if (dice < 6)
		world.now += (px_usec) below(2 * TIMEOUT_US);
	else
	{
		for (int i = 0; i < NODES; i++)
			world.nodes[i].cut = i == n && dice < 9;
	}
}

/* ---- a run ---- */

static void
step(bool may_begin)
{
	int dice = below(100);

	world.now += (px_usec) below(500);
	if (below(1500) == 0)
		world.favorite = below(NODES + 2) - 2;
	if (world.faults && below(250) == 0)
		cause_fault();
	else if (dice < 45)
		run_session(&world.sessions[below(SESSIONS)], may_begin);
	else if (dice < 65)
		apply_one(&world.nodes[below(NODES)]);
	else if (world.n_in_flight > 0)
		move_message();
}

static bool
is_quiet(void)
{
	for (int i = 0; i < SESSIONS; i++)
	{
		if (world.sessions[i].waiting != IDLE)
			return false;
	}
	return world.n_in_flight == 0;
}

static void
work(int steps)
{
	for (int i = 0; i < steps; i++)
		step(true);
	world.faults = false;
	for (int i = 0; i < NODES; i++)
		world.nodes[i].cut = false;
	for (int i = 0; i < END_STEPS && !is_quiet(); i++)
		step(false);
	if (!is_quiet())
		wrong("a call does not end");
}

static int
compare_numbers(const void *a, const void *b)
{
	const Number *x = a;
	const Number *y = b;

	if (x->sequence != y->sequence)
		return x->sequence - y->sequence;
	return (x->value > y->value) - (x->value < y->value);
}

static const char *
run(uint64_t seed)
{
	int64_t skipped = 0;

	memset(&world, 0, sizeof(world));
	world.random = seed;
	world.now = 10 * PX_SEQUENCE_LEASE_US;
	world.favorite = -1;
	world.faults = seed % 4 != 0;
	for (int i = 0; i < SESSIONS; i++)
		world.sessions[i].node = i % NODES;

	/* A request can meet a counter while it is being returned, which skips numbers. */
	world.many_sequences = seed % 4 == 1;
	work(CHAOS_STEPS);
	world.many_sequences = false;
	if (seed % 4 != 0)
	{
		int64_t before = world.returned[0];

		world.favorite = -1;
		work(CALM_STEPS);
		if (world.returned[0] == before)
			wrong("no number is returned after the faults have stopped");
		skipped = world.highest[0] - world.returned[0];
	}
	work(CALM_STEPS);
	if (world.highest[0] - world.returned[0] != skipped)
		wrong("numbers were skipped without a fault");

	qsort(numbers, (size_t) world.n_numbers, sizeof(Number), compare_numbers);
	for (int i = 1; i < world.n_numbers; i++)
	{
		if (compare_numbers(&numbers[i - 1], &numbers[i]) == 0)
			wrong("a number was returned twice");
	}
	return world.wrong;
}

/* A large set of seeds reaches every kind of answer. */
static int
count_unseen(void)
{
	int unseen = evictions_seen == 0;

	for (int result = PX_COUNTER_GRANTED; result <= PX_COUNTER_SILENT; result++)
	{
		if (answers_seen[result] == 0)
			printf("no answer had result %d\n", result);
		unseen += answers_seen[result] == 0;
	}
	return unseen;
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
		fprintf(stderr, "usage: sequences [--verbose] [--stop] FIRST [LAST]\n");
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
	if (passed >= 500)
		failed += count_unseen();
	printf("%d passed, %d failed\n", passed, failed);
	return failed != 0;
}
