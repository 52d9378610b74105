/*
 * lock_space.c
 *	  Terminates the sessions that keep PostgreSQL's lock table full.
 *
 * Any role can fill the table, from any database, and session-level locks outlast the error that it then gets.  On one
 * server that only keeps others from taking locks.  A node could neither vote nor renew leases, so other roles would lose
 * the locks that they hold.
 *
 * A transaction that merely needs too many locks fails, and releases them at once.  So nothing is done unless the table stays full.
 * The role that holds most of it then loses the sessions that have more than max_locks_per_transaction.  Superusers are no
 * exception, because reading pg_authid needs a lock.
 *
 * State: when the table was found full.
 */
#include "postgres.h"

#include <signal.h>

#include "miscadmin.h"
#include "postmaster/bgworker.h"
#include "storage/lock.h"
#include "storage/proc.h"
#include "storage/procarray.h"
#include "utils/memutils.h"

#include "acceptor/lock.h"
#include "base/compat.h"
#include "base/require.h"
#include "session/lock_space.h"
#include "session/terminate.h"

/* The table counts as full unless it has room for this many locks, which is enough for a heartbeat. */
#define ROOM 32

/* It may be full for this long.  It must have room for as long before that is forgotten. */
#define PATIENCE_US UINT64CONST(1000000)

typedef struct Holder
{
	int pid;  /* that of the leader for a parallel worker; 0 for all prepared transactions */
	Oid role; /* InvalidOid if it cannot be terminated */
	int n_locks;
} Holder;

static LOCKTAG
probe(int i)
{
	return (LOCKTAG){.locktag_field1 = MyDatabaseId,
					 .locktag_field2 = (uint32) i,
					 .locktag_field4 = PAXOS_LOCK_FIELD4,
					 .locktag_type = LOCKTAG_USERLOCK,
					 .locktag_lockmethodid = USER_LOCKMETHOD};
}

/* The size of the table is not fixed: it grows into whatever shared memory is left. */
static bool
is_full(void)
{
	LOCKTAG tag;
	int n = 0;

	for (; n < ROOM; n++)
	{
		tag = probe(n);
		if (PaxosLockIfRoom(&tag, AccessShareLock) == LOCKACQUIRE_NOT_AVAIL)
			break;
	}
	for (int i = 0; i < n; i++)
	{
		tag = probe(i);
		(void) LockRelease(&tag, AccessShareLock, true);
	}
	return n < ROOM;
}

/* Workers are left alone, except for the sweeper, which runs users' triggers. */
static Oid
role_of(int pid)
{
	const PGPROC *proc = BackendPidGetProc(pid);
	const char *worker = GetBackgroundWorkerTypeByPid(pid);

	if (proc == NULL)
		return InvalidOid;
	if (worker != NULL && strncmp(worker, "paxos ", strlen("paxos ")) == 0)
		return strcmp(worker, "paxos sweeper") == 0 ? OID_MAX : InvalidOid;
	return proc->roleId;
}

static Holder *
find_holder(List **holders, int pid)
{
	Holder *holder;
	ListCell *lc;

	foreach (lc, *holders)
	{
		if (((Holder *) lfirst(lc))->pid == pid)
			return lfirst(lc);
	}
	holder = palloc(sizeof(Holder));
	*holder = (Holder){.pid = pid, .role = role_of(pid)};
	*holders = lappend(*holders, holder);
	return holder;
}

static List *
list_holders(void)
{
	const LockData *locks = GetLockStatusData();
	List *holders = NIL;

	for (int i = 0; i < locks->nelements; i++)
	{
		if (!locks->locks[i].fastpath)
			find_holder(&holders, locks->locks[i].leaderPid)->n_locks++;
	}
	return holders;
}

static Oid
role_with_most(const List *holders)
{
	Oid role = InvalidOid;
	int most = 0;
	ListCell *lc;
	ListCell *lo;

	foreach (lc, holders)
	{
		const Holder *holder = lfirst(lc);
		int sum = 0;

		foreach (lo, holders)
		{
			const Holder *other = lfirst(lo);

			sum += other->role == holder->role ? other->n_locks : 0;
		}
		if (sum > most)
		{
			most = sum;
			role = holder->role;
		}
	}
	return role;
}

static void
make_room(void)
{
	List *holders = list_holders();
	Oid role = role_with_most(holders);
	ListCell *lc;

	foreach (lc, OidIsValid(role) ? holders : NIL)
	{
		const Holder *holder = lfirst(lc);

		if (holder->role != role || holder->n_locks <= max_locks_per_xact)
			continue;
		ereport(LOG, (errmsg("paxos: terminating process %d, which keeps the lock table full",
							 holder->pid),
					  errdetail("It holds %d locks.", holder->n_locks),
					  errhint("You might need to increase max_locks_per_transaction.")));
		(void) kill(holder->pid, SIGTERM);
		paxos_terminate_waits(holder->pid);
	}
}

void
paxos_lock_space_watch(px_usec now)
{
	static px_usec first_full_us = 0;
	static px_usec last_full_us = 0;
	MemoryContext scratch;
	MemoryContext caller;

	if (!paxos_member_here() || !is_full())
		return;
	if (now > last_full_us + PATIENCE_US)
		first_full_us = now;
	last_full_us = now;
	if (now < first_full_us + PATIENCE_US)
		return;
	scratch =
		AllocSetContextCreate(CurrentMemoryContext, "paxos lock holders", ALLOCSET_DEFAULT_SIZES);
	caller = MemoryContextSwitchTo(scratch);
	make_room();
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(scratch);
}
