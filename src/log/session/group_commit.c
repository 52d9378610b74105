/*
 * group_commit.c
 *	  Sessions that come back at once send their commands together (protocol.md § 4, "Gathering").
 *
 * The learner answers many sessions at a time.  The first of them is back with its next command while the
 * others have not had a processor yet.  If the proposer took that command at once, it would get a Forward and
 * a slot of its own, and the others would wait behind those.  So commands stay in the queue until the
 * *crowd* is back: the sessions that were just answered and are *prompt*.
 *
 * A session is prompt when it has lately come back within the node's *patience* nearly every time.  So
 * nobody waits for a client that writes now and then, and a lone client waits for nobody.
 *
 * The patience is paxos.gather_time, and more where processors are scarce.  A client that is slow and one
 * that waits for a processor both come late, but only the second is worth waiting for: the slots that are
 * saved would take its processor.  The time from the learner's answer until a session wakes up tells the
 * two apart, for no client has a part in it.
 *
 * Not its business: waiting for the crowds of other nodes (core/px_group_commit.c).
 *
 * Nothing depends on it.  State: in the queue and its cells, under paxos_queue_lock.  A session that
 * ends leaves its credit to the next one in its cell, which costs a few waits in vain.
 */
#include "postgres.h"

#include "base/settings.h"
#include "base/shmem.h"
#include "session/cells.h"
#include "session/group_commit.h"

/* Coming back in time earns one credit.  A session stays prompt if it is late less than one time in five. */
#define CREDIT_PROMPT 8
#define CREDIT_MOST 16
#define CREDIT_LATE 4

/* Each session that wakes up moves the mean by this part of the difference. */
#define WAKE_WEIGHT 32

/*
 * The last session of a crowd wakes twice as late as the average one.  Then its client, and the session
 * once more, stand in the same line for a processor.
 */
#define WAKES_TO_COME_BACK 8

#define MOST_PATIENCE_US UINT64CONST(10000)

static px_usec
patience_us(void)
{
	if (paxos_gather_time_ms == 0)
		return 0;
	return Min((px_usec) (paxos_gather_time_ms * 1000) + WAKES_TO_COME_BACK * paxos_queue->wake_us,
			   MOST_PATIENCE_US);
}

/* Who has not come back is expected no more. */
static void
disperse(void)
{
	paxos_queue->crowd++;
	paxos_queue->n_expected = 0;
}

px_usec
paxos_group_commit_back_in_us(int number)
{
	return paxos_queue->cells[number].credit >= CREDIT_PROMPT ? patience_us() : 0;
}

void
paxos_group_commit_answer(int number, px_usec now)
{
	PaxosCell *cell = &paxos_queue->cells[number];
	px_usec back_in_us = paxos_group_commit_back_in_us(number);

	cell->answered_at = now;
	if (back_in_us == 0)
		return;
	if (now >= paxos_queue->expected_until)
		disperse();
	cell->crowd = paxos_queue->crowd;
	paxos_queue->n_expected++;

	/* Not from the last answer on: under steady load a session that has left would be expected for ever. */
	if (paxos_queue->n_expected == 1)
		paxos_queue->expected_until = now + back_in_us;
}

void
paxos_group_commit_woke(int number, px_usec now)
{
	px_usec took = Min(now - paxos_queue->cells[number].answered_at, MOST_PATIENCE_US);

	paxos_queue->wake_us = (paxos_queue->wake_us * (WAKE_WEIGHT - 1) + took) / WAKE_WEIGHT;
}

bool
paxos_group_commit_arrive(int number, bool urgent, px_usec now)
{
	PaxosCell *cell = &paxos_queue->cells[number];
	bool held = paxos_queue->n_expected > 0;

	if (!urgent && now < cell->answered_at + patience_us())
		cell->credit = Min(cell->credit + 1, CREDIT_MOST);
	else
		cell->credit = Max(cell->credit - CREDIT_LATE, 0);
	if (held && cell->crowd == paxos_queue->crowd)
		paxos_queue->n_expected--;
	cell->crowd = 0;
	if (urgent)
		disperse();
	return held && (paxos_queue->n_expected == 0 ||
					pg_atomic_read_u32(&paxos_queue->n_queued) == PAXOS_GROUP_COMMIT_COMMANDS);
}

px_usec
paxos_group_commit_holds_until(px_usec now)
{
	px_usec until = 0;

	LWLockAcquire(paxos_queue_lock, LW_SHARED);
	if (paxos_queue->n_expected > 0 && now < paxos_queue->expected_until &&
		pg_atomic_read_u32(&paxos_queue->n_queued) < PAXOS_GROUP_COMMIT_COMMANDS)
		until = paxos_queue->expected_until;
	LWLockRelease(paxos_queue_lock);
	return until;
}
