/*
 * read_lease.c
 *	  This node's read lease: reading under it, and whether it is worth holding (protocol.md § 9.3).
 *
 * The lease and its mark are part of the acceptor's state (core/px_acceptor.c).  Sessions only look at them.
 *
 * Every commit waits for every holder.  So a node asks for a lease only while its sessions read, and not if
 * there are far more writes than reads.  paxos.lease_reads takes effect in sessions: only those that have it on use
 * the lease, and count as readers.
 *
 * State: counters in shared memory, and the current interval in the backend of the leader's stream.
 */
#include "postgres.h"

#include "base/settings.h"
#include "base/shmem.h"
#include "session/draining.h"
#include "session/read_lease.h"

/* Reads and slots are compared in intervals of at least this length. */
#define INTERVAL_US 50000

#define MOST_SLOTS_PER_READ 10

/* The lease is returned so long after the last interval with enough reads. */
#define LINGER_US UINT64CONST(1000000)

int paxos_lease_reads = PX_LEASE_IF_NEAR;

static PaxosLeaseCover
look(px_slot *mark)
{
	const px_acceptor *acceptor = &paxos_shared->acceptor;
	px_read_offer offer;
	PaxosLeaseCover cover = PAXOS_LEASE_ABSENT;

	LWLockAcquire(paxos_proposer_lock, LW_SHARED);
	offer = paxos_shared->read_offer;
	LWLockRelease(paxos_proposer_lock);

	LWLockAcquire(paxos_acceptor_lock, LW_SHARED);
	if (px_read_leased(acceptor, &offer, paxos_now_us(), mark))
		cover = *mark <= acceptor->chosen ? PAXOS_LEASE_COVERS : PAXOS_LEASE_PENDING;
	LWLockRelease(paxos_acceptor_lock);
	return cover;
}

bool
paxos_read_lease_is_held(void)
{
	px_slot mark;

	return look(&mark) != PAXOS_LEASE_ABSENT;
}

PaxosLeaseCover
paxos_read_lease_use(px_slot *mark)
{
	PaxosLeaseCover cover;

	if (paxos_lease_reads == PX_LEASE_NONE || paxos_witness)
		return PAXOS_LEASE_ABSENT;
	if (pg_atomic_read_u32(&paxos_shared->lease_wish) != (uint32) paxos_lease_reads)
		pg_atomic_write_u32(&paxos_shared->lease_wish, paxos_lease_reads);
	cover = look(mark);
	pg_atomic_fetch_add_u64(cover == PAXOS_LEASE_COVERS ? &paxos_shared->n_lease_reads
														: &paxos_shared->n_lease_misses,
							1);
	return cover;
}

px_lease_wish
paxos_read_lease_wish(px_slot chosen, px_usec now)
{
	static px_usec began_at = 0;
	static uint64 reads_before = 0;
	static px_slot chosen_before = 0;
	static px_usec wanted_until = 0;

	if (now >= began_at + INTERVAL_US)
	{
		uint64 reads = pg_atomic_read_u64(&paxos_shared->n_lease_reads) +
					   pg_atomic_read_u64(&paxos_shared->n_lease_misses);

		if (now < began_at + LINGER_US + (px_usec) paxos_heartbeat_interval_ms * 1000 &&
			reads > reads_before &&
			(reads - reads_before) * MOST_SLOTS_PER_READ >= chosen - Min(chosen, chosen_before))
			wanted_until = now + LINGER_US;
		began_at = now;
		reads_before = reads;
		chosen_before = chosen;
	}
	if (now >= wanted_until || paxos_is_draining())
		return PX_LEASE_NONE;
	return (px_lease_wish) pg_atomic_read_u32(&paxos_shared->lease_wish);
}
