/*
 * staleness.c
 *	  How new a state this node's tables show, and whether its leader is heard.
 *
 * A leader says with every heartbeat up to which slot all is decided.  When the learner has applied
 * that slot, the tables show whatever was decided when the heartbeat came.  An idle node has applied
 * all it has heard of, so the last heartbeat counts.  A busy one never has: behind each slot comes
 * the next.  So a mark is kept, a slot and the moment when it was the last one told.  When the
 * watermark has passed the mark, that moment counts, and a new mark is set: whenever something has
 * been applied, and before each Accept, which may tell of a new slot after an hour without one.
 *
 * By this node's own clock alone.  A leader that has been deposed and does not know it yet is heard
 * for an election timeout more at most, since it steps down by itself then.
 *
 * State: the mark, in shared memory (base/shmem.h).  A crash loses it; the next heartbeat sets
 * another.
 */
#include "postgres.h"

#include "acceptor/log.h"
#include "acceptor/staleness.h"
#include "base/settings.h"
#include "base/shmem.h"

/* What this node has been told is decided, whether it has it or not. */
static px_slot
told(const px_acceptor *a)
{
	return Max(a->chosen, a->told_chosen);
}

void
paxos_fresh_note(const px_acceptor *a)
{
	if (paxos_shared->applied < paxos_shared->told_slot)
		return;
	paxos_shared->fresh_at = paxos_shared->told_at;
	paxos_shared->told_slot = told(a);
	paxos_shared->told_at = a->heard_at;
}

void
paxos_fresh_before_accept(void)
{
	px_acceptor a = paxos_acceptor_look();

	LWLockAcquire(paxos_learner_lock, LW_EXCLUSIVE);
	paxos_fresh_note(&a);
	LWLockRelease(paxos_learner_lock);
}

px_usec
paxos_fresh_at(const px_acceptor *a)
{
	px_usec at;

	LWLockAcquire(paxos_learner_lock, LW_SHARED);
	at = paxos_shared->applied >= paxos_shared->told_slot ? paxos_shared->told_at
														  : paxos_shared->fresh_at;
	if (paxos_shared->applied >= told(a))
		at = a->heard_at;
	LWLockRelease(paxos_learner_lock);
	return at;
}

bool
paxos_leader_heard(const px_acceptor *a, px_usec now)
{
	return pg_atomic_read_u64(&paxos_shared->accept_busy_since_us) != 0 ||
		   (a->open && now < a->heard_at + (px_usec) paxos_election_timeout_ms * 1000);
}
