/*
 * idle_node.c
 *	  Whether anybody uses the consensus tables of this node (protocol.md § 4, "Unused nodes").
 *
 * Often all clients are on one node, and the others are there for the day it fails.  Nobody sees how new
 * their tables are.  So they take writes in larger pieces, which costs less: a message, a flush and a
 * transaction serve several times as many.
 *
 * Monitoring does not count: it asks all nodes all the time, and reads no consensus table.
 *
 * Nothing depends on it.  State: paxos_shared->used_at, which sessions write without a lock.
 */
#include "postgres.h"

#include "base/shmem.h"
#include "base/idle_node.h"

#define UNUSED_AFTER_US UINT64CONST(1000000)

/* Sessions on many processors would fight for the word if each statement wrote it. */
#define NOTE_EVERY_US (UNUSED_AFTER_US / 10)

static bool
used_within(px_usec us)
{
	px_usec used_at = pg_atomic_read_u64(&paxos_shared->used_at);

	return used_at != 0 && paxos_now_us() < used_at + us;
}

bool
paxos_use_is_noted(void)
{
	return used_within(NOTE_EVERY_US);
}

bool
paxos_node_is_unused(void)
{
	return !used_within(UNUSED_AFTER_US);
}

void
paxos_use_note(void)
{
	if (!paxos_use_is_noted())
		pg_atomic_write_u64(&paxos_shared->used_at, paxos_now_us());
}
