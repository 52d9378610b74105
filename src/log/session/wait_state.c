/*
 * wait_state.c
 *	  What each session waits for, and since when: said by the session, for the view paxos.activity, and
 *	  for those who could let news wait a little.
 *
 * One entry for each process, which is its only writer.  Readers take no lock: an entry that changes
 * while it is read shows a wait that has just begun, or has just ended.  A session that waits for one
 * thing in order to get another says the outer one: paxos_lock() also sends commands.
 *
 * An error thrown out of a wait ends it: the transaction, or a part of it, is aborted then.
 *
 * State: in shared memory.  A crash loses it, and all who wait.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "port/atomics.h"
#include "storage/proc.h"
#include "storage/shmem.h"
#include "utils/timestamp.h"

#include "base/clusters.h"
#include "base/compat.h"
#include "base/shmem.h"
#include "session/wait_state.h"

typedef struct Entry
{
	pg_atomic_uint32 kind; /* written last when a wait begins */
	pg_atomic_uint64 since;
	pg_atomic_uint64 subject;
} Entry;

static Entry *entries = NULL;
static bool has_waited = false;

/*
 * Who wait for what others change.  They come back as soon as they have dealt with a change, so for a while
 * they count as if they had not gone.
 */
#define COMES_BACK_US UINT64CONST(1000000)

typedef struct Watchers
{
	pg_atomic_uint32 n;
	pg_atomic_uint64 left_at;
} Watchers;

static Watchers *watchers = NULL; /* behind the entries */

Size
paxos_waits_shmem_size(void)
{
	return MAXALIGN(add_size(mul_size(sizeof(Entry), MaxBackends), sizeof(Watchers)));
}

void
paxos_waits_shmem_init(void)
{
	bool found;

	entries = paxos_shmem_part("paxos waits", paxos_waits_shmem_size(), &found);
	watchers = (Watchers *) (entries + MaxBackends);
	if (!found)
	{
		pg_atomic_init_u32(&watchers->n, 0);
		pg_atomic_init_u64(&watchers->left_at, 0);
	}
	for (int i = 0; i < MaxBackends && !found; i++)
	{
		pg_atomic_init_u32(&entries[i].kind, PAXOS_WAIT_NONE);
		pg_atomic_init_u64(&entries[i].since, 0);
		pg_atomic_init_u64(&entries[i].subject, 0);
	}
}

static bool
watches(PaxosWaitKind kind)
{
	return kind == PAXOS_WAIT_LOCK || kind == PAXOS_WAIT_CHANGE || kind == PAXOS_WAIT_ROW_LOCK ||
		   kind == PAXOS_WAIT_PREPARED;
}

static void
forget(void)
{
	Entry *e = &entries[PaxosMyProcNumber()];

	if (watches((PaxosWaitKind) pg_atomic_read_u32(&e->kind)))
	{
		pg_atomic_write_u64(&watchers->left_at, paxos_now_us());
		pg_atomic_fetch_sub_u32(&watchers->n, 1);
	}
	pg_atomic_write_u32(&e->kind, PAXOS_WAIT_NONE);
}

void
paxos_wait_state_forget(void)
{
	if (has_waited)
		forget();
}

bool
paxos_waits_begin(PaxosWaitKind kind, int64 subject)
{
	Entry *e = &entries[PaxosMyProcNumber()];

	has_waited = true;
	if (pg_atomic_read_u32(&e->kind) != PAXOS_WAIT_NONE)
		return false;
	pg_atomic_write_u64(&e->since, (uint64) GetCurrentTimestamp());
	pg_atomic_write_u64(&e->subject, (uint64) subject);
	if (watches(kind))
		pg_atomic_fetch_add_u32(&watchers->n, 1);
	pg_write_barrier();
	pg_atomic_write_u32(&e->kind, kind);
	return true;
}

bool
paxos_waits_watched(void)
{
	px_usec left_at = pg_atomic_read_u64(&watchers->left_at);

	return pg_atomic_read_u32(&watchers->n) > 0 ||
		   (left_at != 0 && paxos_now_us() < left_at + COMES_BACK_US);
}

void
paxos_waits_subject(int64 subject)
{
	pg_atomic_write_u64(&entries[PaxosMyProcNumber()].subject, (uint64) subject);
}

void
paxos_waits_end(bool begun)
{
	if (begun)
		forget();
}

PaxosWaits
paxos_waits_of(int number)
{
	Entry *e = &entries[number];
	PaxosWaits w;

	w.kind = (PaxosWaitKind) pg_atomic_read_u32(&e->kind);
	pg_read_barrier();
	w.since = (TimestampTz) pg_atomic_read_u64(&e->since);
	w.subject = (int64) pg_atomic_read_u64(&e->subject);
	return w;
}
