/*
 * counter.c
 *	  The counters of ordered sequences in shared memory, and requests to those of other nodes.
 *
 * A node has room for N_SETS * PX_COUNTER_WAYS counters, however many sequences there are.  The least
 * recently used counter of a set makes room for a new one, and its unused numbers go back through the log.
 *
 * A request to another node is sent once, since each one that arrives takes a number.  It is repeated
 * only if the mailbox has reported a loss.  A holder counts as silent if it does not answer within two
 * election timeouts, or sooner if it is unfit or has been out of reach for one.
 *
 * A crash forgets all counters.  The next user of each sequence then skips the rest of its range.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "port/pg_bswap.h"
#include "storage/latch.h"
#include "storage/proc.h"
#include "storage/shmem.h"
#include "storage/spin.h"
#include "utils/timestamp.h"

#include "base/clusters.h"
#include "base/compat.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/sleep.h"
#include "sequences/counter.h"
#include "session/fitness.h"
#include "session/mailbox.h"

#define N_SETS 512

/* After a loss, the connection needs time to come back. */
#define RESEND_US UINT64CONST(50000)

typedef struct Set
{
	slock_t mutex;
	px_counters counters;
} Set;

/* Where a backend receives its answer.  All fields are protected by the mutex. */
typedef struct Waiter
{
	slock_t mutex;
	uint64 serial; /* of the request that it waits for; 0: none */
	px_node holder;
	bool lost;
	px_counter_answer answer; /* result 0: none yet */
} Waiter;

typedef struct Counters
{
	pg_atomic_uint64 next_serial; /* for tokens and requests; starts at random */
	Set sets[N_SETS];
	Waiter waiters[FLEXIBLE_ARRAY_MEMBER]; /* by process number */
} Counters;

/* A message is a fixed number of 64-bit words in network byte order.  These begin both kinds. */
enum
{
	WORD_KIND,
	WORD_BACKEND,
	WORD_SERIAL,
	WORD_BODY,
	MESSAGE_WORDS = WORD_BODY + 9
};

enum
{
	KIND_REQUEST = 1,
	KIND_ANSWER
};

static Counters *shared = NULL;

Size
paxos_counter_shmem_size(void)
{
	return MAXALIGN(offsetof(Counters, waiters) + sizeof(Waiter) * MaxBackends);
}

void
paxos_counter_shmem_init(void)
{
	bool found;

	shared = paxos_shmem_part("paxos sequence counters", paxos_counter_shmem_size(), &found);
	if (found)
		return;
	memset(shared, 0, paxos_counter_shmem_size());
	pg_atomic_init_u64(&shared->next_serial, paxos_shared->instance);
	for (int i = 0; i < N_SETS; i++)
		SpinLockInit(&shared->sets[i].mutex);
	for (int i = 0; i < MaxBackends; i++)
		SpinLockInit(&shared->waiters[i].mutex);
}

/* ------------------------------------------------------------------
 * This node's counters
 * ------------------------------------------------------------------
 */

/* Ids are odd, and otherwise random. */
static Set *
set_of(uint64 id)
{
	return &shared->sets[(id >> 1) % N_SETS];
}

uint64
paxos_counter_expect(uint64 id, uint64 term, px_eviction *eviction)
{
	uint64 token = pg_atomic_fetch_add_u64(&shared->next_serial, 1);
	px_usec now = paxos_now_us();
	Set *set = set_of(id);

	SpinLockAcquire(&set->mutex);
	token = px_counters_expect(&set->counters, id, term, token, now, eviction);
	SpinLockRelease(&set->mutex);
	return token;
}

int
paxos_counter_ids(uint64 **ids)
{
	int n = 0;

	*ids = palloc(sizeof(uint64) * N_SETS * PX_COUNTER_WAYS);
	for (Set *set = shared->sets; set < shared->sets + N_SETS; set++)
	{
		SpinLockAcquire(&set->mutex);
		for (int i = 0; i < PX_COUNTER_WAYS; i++)
		{
			if (set->counters.ways[i].id != 0)
				(*ids)[n++] = set->counters.ways[i].id;
		}
		SpinLockRelease(&set->mutex);
	}
	return n;
}

/* The clock is read after the request has come, which is all that the lease needs. */
static px_counter_answer
serve(const px_counter_request *request, px_node from)
{
	px_usec now = paxos_now_us();
	Set *set = set_of(request->id);
	px_counter_answer answer;

	SpinLockAcquire(&set->mutex);
	answer = px_counters_serve(&set->counters, request, from, now);
	SpinLockRelease(&set->mutex);
	return answer;
}

/* ------------------------------------------------------------------
 * Messages
 * ------------------------------------------------------------------
 */

static void
swap_words(uint64 *words)
{
	for (int i = 0; i < MESSAGE_WORDS; i++)
		words[i] = pg_hton64(words[i]);
}

static bool
send_request(px_node to, uint64 serial, const px_counter_request *r)
{
	uint64 words[MESSAGE_WORDS] = {KIND_REQUEST, (uint64) PaxosMyProcNumber(),
								   serial,       r->id,
								   r->verb,      r->count,
								   r->term,      r->token,
								   r->reserved,  r->forced,
								   r->fresh,     r->stamp};

	swap_words(words);
	return paxos_mailbox_send(to, PAXOS_MAIL_SEQUENCES, words, sizeof(words));
}

static void
receive_request(px_node from, const uint64 *words)
{
	const uint64 *body = words + WORD_BODY;
	px_counter_request request = {.id = body[0],
								  .verb = (px_counter_verb) body[1],
								  .count = body[2],
								  .term = body[3],
								  .token = body[4],
								  .reserved = body[5],
								  .forced = body[6] != 0,
								  .fresh = body[7] != 0,
								  .stamp = body[8]};
	px_counter_answer a = serve(&request, from);
	uint64 reply[MESSAGE_WORDS] = {
		KIND_ANSWER, words[WORD_BACKEND], words[WORD_SERIAL], a.result, a.used, a.count, a.stamp};

	swap_words(reply);
	(void) paxos_mailbox_reply(from, PAXOS_MAIL_SEQUENCES, reply, sizeof(reply));
}

static void
receive_answer(px_node from, const uint64 *words)
{
	const uint64 *body = words + WORD_BODY;
	Waiter *waiter;
	bool awaited;

	if (words[WORD_BACKEND] >= (uint64) MaxBackends || body[0] < PX_COUNTER_GRANTED ||
		body[0] > PX_COUNTER_UNKNOWN)
		return;
	waiter = &shared->waiters[words[WORD_BACKEND]];
	SpinLockAcquire(&waiter->mutex);
	awaited = waiter->serial == words[WORD_SERIAL] && waiter->holder == from &&
			  waiter->answer.result == 0;
	if (awaited)
		waiter->answer =
			(px_counter_answer){(px_counter_result) body[0], body[1], body[2], body[3]};
	SpinLockRelease(&waiter->mutex);
	if (awaited)
		SetLatch(PaxosProcLatch(words[WORD_BACKEND]));
}

void
paxos_counter_receive(px_node from, const char *data, uint32 len)
{
	uint64 words[MESSAGE_WORDS];

	if (len != sizeof(words))
		return;
	memcpy(words, data, sizeof(words));
	swap_words(words);
	if (words[WORD_KIND] == KIND_REQUEST)
		receive_request(from, words);
	else if (words[WORD_KIND] == KIND_ANSWER)
		receive_answer(from, words);
}

/* Waiters look at this by themselves, every RESEND_US. */
void
paxos_counter_mail_lost(px_node node)
{
	for (int i = 0; i < MaxBackends; i++)
	{
		Waiter *waiter = &shared->waiters[i];

		SpinLockAcquire(&waiter->mutex);
		waiter->lost |= waiter->holder == node;
		SpinLockRelease(&waiter->mutex);
	}
}

/* ------------------------------------------------------------------
 * Asking
 * ------------------------------------------------------------------
 */

static void
wait_for_latch(px_usec duration_us)
{
	PAXOS_SLEEP((long) ((duration_us + 999) / 1000), "PaxosSequence");
}

void
paxos_counter_sleep(px_usec duration_us)
{
	px_usec until = paxos_now_us() + duration_us;

	for (px_usec now = paxos_now_us(); now < until; now = paxos_now_us())
		wait_for_latch(until - now);
}

/* Is it no member any more, or has it been out of reach for an election timeout? */
static bool
is_gone(px_node node)
{
	TimestampTz now = GetCurrentTimestamp();
	bool gone;

	LWLockAcquire(paxos_proposer_lock, LW_SHARED);
	gone = paxos_shared->n_peers > 0;
	for (int i = 0; i < paxos_shared->n_peers; i++)
	{
		const PaxosPeerStatus *peer = &paxos_shared->peers[i];

		if (peer->node == node)
			gone = !peer->connected && peer->last_contact != 0 &&
				   TimestampDifferenceExceeds(peer->last_contact, now, paxos_election_timeout_ms);
	}
	LWLockRelease(paxos_proposer_lock);
	return gone;
}

static px_counter_answer
ask_other(px_node holder, const px_counter_request *request)
{
	Waiter *waiter = &shared->waiters[PaxosMyProcNumber()];
	uint64 serial = pg_atomic_fetch_add_u64(&shared->next_serial, 1);
	px_usec timeout_us = (px_usec) paxos_election_timeout_ms * 1000;
	px_usec began = paxos_now_us();
	px_usec sent_at = 0;
	px_counter_answer answer = {0};
	bool lost = true;

	SpinLockAcquire(&waiter->mutex);
	waiter->serial = serial;
	waiter->holder = holder;
	waiter->lost = false;
	waiter->answer = answer;
	SpinLockRelease(&waiter->mutex);

	for (px_usec now = began; answer.result == 0; now = paxos_now_us())
	{
		if (now >= began + px_call_patience_us(paxos_grade(holder), timeout_us) ||
			(now >= began + RESEND_US && is_gone(holder)))
			return (px_counter_answer){.result = PX_COUNTER_SILENT};
		if (lost && now >= sent_at + RESEND_US)
		{
			lost = !send_request(holder, serial, request);
			sent_at = now;
		}
		wait_for_latch(RESEND_US);

		SpinLockAcquire(&waiter->mutex);
		answer = waiter->answer;
		lost |= waiter->lost;
		waiter->lost = false;
		SpinLockRelease(&waiter->mutex);
	}
	return answer;
}

px_counter_answer
paxos_counter_ask(px_node holder, const px_counter_request *request)
{
	return holder == paxos_shared->node_id ? serve(request, 0) : ask_other(holder, request);
}
