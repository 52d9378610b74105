/*
 * wait_exchange.c
 *	  Collecting the other nodes' reports of lock waits.
 *
 * In a *round* this node sends a request to every other member, whose keeper answers with its report.  One round
 * runs at a time, and serves everybody who has asked before it began.  So the traffic does not grow with the
 * number of sessions that wait, or that read paxos.lock_waits.
 *
 * A round ends when all members have answered, or after paxos.election_timeout.  Members that are not connected
 * are not asked.  One that has missed a round is still asked, but not waited for until it has
 * been heard again.  A missing or incomplete report can hide a deadlock for a while, but not feign one.
 *
 * A message is a type byte and the number of the round.  An answer goes on with a part of the report.
 *
 * State: in shared memory under its own lock.  The numbers of rounds begin at the time of the start, so an
 * answer from before a crash is ignored.
 */
#include "postgres.h"

#include "port/pg_bswap.h"
#include "storage/condition_variable.h"
#include "storage/shmem.h"
#include "utils/timestamp.h"

#include "base/clusters.h"
#include "base/compat.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "deadlocks/wait_exchange.h"
#include "session/mailbox.h"

#define MESSAGE_REQUEST 'Q'
#define MESSAGE_PART 'P'
#define MESSAGE_LAST_PART 'L'
#define MESSAGE_TRUNCATED 'T' /* the last part of an incomplete report */
#define HEADER_BYTES ((int) (1 + sizeof(uint64)))

/* For the reports of one round: about 10,000 waits, or 130,000 blockers.  The other members have equal shares. */
#define REPORTS_BYTES (1024 * 1024)

/* With the lengths of the parts. */
#define ANSWERS_BYTES (REPORTS_BYTES + 1024)

/* A set of nodes, each with a number. */
typedef struct Nodes
{
	int n;
	px_node nodes[PX_MAX_MEMBERS];
	uint64 rounds[PX_MAX_MEMBERS];
} Nodes;

typedef struct Answers
{
	Nodes missing;
	Nodes truncated; /* a part did not fit */
	uint32 used;
	char parts[ANSWERS_BYTES]; /* each after its length */
} Answers;

typedef struct Exchange
{
	uint64 begun; /* a round is running if this is above 'ended' */
	uint64 ended;
	uint64 wanted;
	uint64 wanted_by_keeper;
	px_usec deadline;
	Nodes awaited;
	Nodes silent;
	Nodes askers; /* who wait for this node's report, in which of their rounds */
	ConditionVariable round_ended;
	Answers answers[2]; /* by the parity of the round */
} Exchange;

static Exchange *exchange = NULL;
static LWLock *exchange_lock = NULL;

Size
paxos_wait_exchange_shmem_size(void)
{
	return MAXALIGN(sizeof(Exchange));
}

void
paxos_wait_exchange_shmem_init(void)
{
	bool found;

	exchange = paxos_shmem_part("paxos wait reports", sizeof(Exchange), &found);
	exchange_lock = paxos_lock_of(paxos_cluster, PAXOS_LWLOCK_DEADLOCKS);
	if (found)
		return;
	memset(exchange, 0, offsetof(Exchange, answers));
	exchange->begun = exchange->ended = (uint64) GetCurrentTimestamp();
	ConditionVariableInit(&exchange->round_ended);
}

/* -1 if it is not in the set. */
static int
find_node(const Nodes *set, px_node node)
{
	for (int i = 0; i < set->n; i++)
	{
		if (set->nodes[i] == node)
			return i;
	}
	return -1;
}

static void
remove_node(Nodes *set, px_node node)
{
	int i = find_node(set, node);

	if (i < 0)
		return;
	set->n--;
	set->nodes[i] = set->nodes[set->n];
	set->rounds[i] = set->rounds[set->n];
}

static void
add_node(Nodes *set, px_node node, uint64 round)
{
	remove_node(set, node);
	if (set->n == PX_MAX_MEMBERS)
		remove_node(set, set->nodes[0]); /* some are members no longer */
	set->nodes[set->n] = node;
	set->rounds[set->n++] = round;
}

static void
put_header(char *message, char type, uint64 round)
{
	uint64 number = pg_hton64(round);

	message[0] = type;
	memcpy(message + 1, &number, sizeof(number));
}

static px_node
own_node(void)
{
	return *(volatile px_node *) &paxos_shared->node_id;
}

/* ------------------------------------------------------------------
 * Rounds
 * ------------------------------------------------------------------
 */

static void
find_members(Nodes *all, Nodes *reachable)
{
	LWLockAcquire(paxos_proposer_lock, LW_SHARED);
	for (int i = 0; i < paxos_shared->n_peers; i++)
	{
		const PaxosPeerStatus *peer = &paxos_shared->peers[i];

		if (peer->node == own_node())
			continue;
		add_node(all, peer->node, 0);
		if (peer->connected)
			add_node(reachable, peer->node, 0);
	}
	LWLockRelease(paxos_proposer_lock);
}

static void
begin_round(const Nodes *members, const Nodes *reachable)
{
	Answers *answers = &exchange->answers[++exchange->begun % 2];
	char request[HEADER_BYTES];

	answers->missing = *members;
	answers->truncated.n = 0;
	answers->used = 0;
	exchange->deadline = paxos_now_us() + (px_usec) paxos_election_timeout_ms * 1000;
	put_header(request, MESSAGE_REQUEST, exchange->begun);
	for (int i = 0; i < reachable->n; i++)
	{
		px_node node = reachable->nodes[i];

		if (paxos_mailbox_send(node, PAXOS_MAIL_DEADLOCKS, request, sizeof(request)) &&
			find_node(&exchange->silent, node) < 0)
			add_node(&exchange->awaited, node, 0);
	}
}

static void
end_round(void)
{
	for (int i = 0; i < exchange->awaited.n; i++)
		add_node(&exchange->silent, exchange->awaited.nodes[i], 0);
	exchange->awaited.n = 0;
	exchange->ended = exchange->begun;
}

/* Ends the running round if it is complete or overdue, and begins the next one if that is wanted. */
static void
advance(void)
{
	Nodes members = {0};
	Nodes reachable = {0};
	uint64 before;
	bool ended;
	bool for_keeper;

	find_members(&members, &reachable);
	LWLockAcquire(exchange_lock, LW_EXCLUSIVE);
	before = exchange->ended;
	while (exchange->wanted > exchange->ended)
	{
		if (exchange->begun == exchange->ended)
			begin_round(&members, &reachable);
		if (exchange->awaited.n > 0 && paxos_now_us() < exchange->deadline)
			break;
		end_round();
	}
	ended = exchange->ended > before;
	for_keeper = exchange->wanted_by_keeper > before;
	LWLockRelease(exchange_lock);
	if (ended)
		ConditionVariableBroadcast(&exchange->round_ended);
	if (ended && for_keeper)
		paxos_wake_keeper();
}

uint64
paxos_wait_exchange_request(void)
{
	uint64 round;

	LWLockAcquire(exchange_lock, LW_EXCLUSIVE);
	round = exchange->wanted = exchange->begun + 1;
	if (PaxosMyProcNumber() == paxos_shared->keeper_procno)
		exchange->wanted_by_keeper = round;
	LWLockRelease(exchange_lock);
	advance();
	return round;
}

bool
paxos_wait_exchange_done(uint64 round, px_usec *poll_at)
{
	bool done;

	advance();
	LWLockAcquire(exchange_lock, LW_SHARED);
	done = exchange->ended >= round;
	*poll_at = exchange->deadline;
	LWLockRelease(exchange_lock);
	return done;
}

void
paxos_wait_exchange_await(uint64 round)
{
	static uint32 wait_event = 0;
	px_usec poll_at;

	/* A broadcast by advance() cancels the preparation, and then the next sleep returns at once. */
	while (!paxos_wait_exchange_done(round, &poll_at))
	{
		px_usec now = paxos_now_us();

		(void) ConditionVariableTimedSleep(&exchange->round_ended,
										   (long) ((Max(poll_at, now) - now) / 1000 + 1),
										   paxos_wait_event(&wait_event, "PaxosNodeQuery"));
	}
	(void) ConditionVariableCancelSleep();
}

PaxosWaitReport
paxos_wait_exchange_result(void)
{
	PaxosWaitReport report = {0};
	const Answers *answers;
	Nodes missing;
	uint32 used;
	char *parts;

	LWLockAcquire(exchange_lock, LW_SHARED);
	answers = &exchange->answers[exchange->ended % 2];
	missing = answers->missing;
	used = answers->used;
	parts = memcpy(palloc(used), answers->parts, used);
	LWLockRelease(exchange_lock);

	for (int i = 0; i < missing.n; i++)
		report.missing = lappend_int(report.missing, missing.nodes[i]);
	for (uint32 at = 0, len; at < used; at += sizeof(len) + len)
	{
		memcpy(&len, parts + at, sizeof(len));
		paxos_wait_report_decode(&report, parts + at + sizeof(len), (int) len);
	}
	paxos_wait_report_collect(&report, own_node());
	return report;
}

/* ------------------------------------------------------------------
 * Messages
 * ------------------------------------------------------------------
 */

bool
paxos_wait_exchange_asked(void)
{
	return *(volatile int *) &exchange->askers.n > 0;
}

void
paxos_wait_exchange_answer(void)
{
	PaxosWaitReport report = {0};
	char *message = palloc(PAXOS_MAIL_MAX_BYTES);
	Nodes members = {0};
	Nodes reachable = {0};
	Nodes askers;
	bool is_complete;
	char last;
	List *parts;
	ListCell *lc;

	/* First, so that the report is later than every request that it answers. */
	LWLockAcquire(exchange_lock, LW_EXCLUSIVE);
	askers = exchange->askers;
	exchange->askers.n = 0;
	LWLockRelease(exchange_lock);

	paxos_wait_report_collect(&report, own_node());
	find_members(&members, &reachable);
	parts = paxos_wait_report_encode(&report, PAXOS_MAIL_MAX_BYTES - HEADER_BYTES,
									 REPORTS_BYTES / Max(members.n, 1), &is_complete);
	last = is_complete ? MESSAGE_LAST_PART : MESSAGE_TRUNCATED;
	foreach (lc, parts)
	{
		StringInfo part = lfirst(lc);

		memcpy(message + HEADER_BYTES, part->data, part->len);
		for (int i = 0; i < askers.n; i++)
		{
			put_header(message, part == llast(parts) ? last : MESSAGE_PART, askers.rounds[i]);
			(void) paxos_mailbox_send(askers.nodes[i], PAXOS_MAIL_DEADLOCKS, message,
									  HEADER_BYTES + part->len);
		}
	}
}

static void
store_part(px_node from, char type, const char *part, uint32 len)
{
	Answers *answers = &exchange->answers[exchange->begun % 2];

	if (answers->used + sizeof(len) + len > ANSWERS_BYTES)
		add_node(&answers->truncated, from, 0);
	else
	{
		memcpy(answers->parts + answers->used, &len, sizeof(len));
		memcpy(answers->parts + answers->used + sizeof(len), part, len);
		answers->used += sizeof(len) + len;
	}
	if (type != MESSAGE_PART)
		remove_node(&exchange->awaited, from);
	if (type == MESSAGE_LAST_PART && find_node(&answers->truncated, from) < 0)
		remove_node(&answers->missing, from);
}

void
paxos_wait_exchange_receive(px_node from, const char *data, uint32 len)
{
	uint64 round;

	if (len < HEADER_BYTES || (data[0] != MESSAGE_REQUEST && data[0] != MESSAGE_PART &&
							   data[0] != MESSAGE_LAST_PART && data[0] != MESSAGE_TRUNCATED))
		return;
	memcpy(&round, data + 1, sizeof(round));
	round = pg_ntoh64(round);

	LWLockAcquire(exchange_lock, LW_EXCLUSIVE);
	remove_node(&exchange->silent, from);
	if (data[0] == MESSAGE_REQUEST)
		add_node(&exchange->askers, from, round);
	else if (round == exchange->begun && round > exchange->ended)
		store_part(from, data[0], data + HEADER_BYTES, len - HEADER_BYTES);
	LWLockRelease(exchange_lock);

	if (data[0] == MESSAGE_REQUEST)
		paxos_wake_keeper();
	else
		advance();
}

void
paxos_wait_exchange_mail_lost(px_node node)
{
	LWLockAcquire(exchange_lock, LW_EXCLUSIVE);
	if (find_node(&exchange->awaited, node) >= 0)
		add_node(&exchange->silent, node, 0);
	remove_node(&exchange->awaited, node);
	LWLockRelease(exchange_lock);
	advance();
}
