/*
 * lock_space.c
 *	  Terminates the sessions that keep PostgreSQL's lock table full.
 *
 * Any role can fill the table, from any database, and session-level locks outlast the error that it then gets.  On one
 * server that only keeps others from taking locks.  A node could neither apply the log nor renew leases, so other roles would
 * lose the locks that they hold.
 *
 * A transaction that merely needs too many locks fails, and releases them at once.  So nothing is done unless the table stays
 * full, or the learner keeps failing for lack of room.  Nothing shows who has come last.  The ordinary role that holds most
 * loses about half of its locks, and that is repeated while necessary.  A session that is slow to exit keeps counting for its role.
 * The notifiers of several clusters on a server come to the same choice, so owners of databases are not spared.
 *
 * Reading pg_authid needs a lock, so the roles of all sessions are looked up while there is room.
 *
 * State: when the table was found full; those roles.
 */
#include "postgres.h"

#include <signal.h>

#include "access/twophase.h"
#include "access/xact.h"
#include "miscadmin.h"
#include "postmaster/bgworker.h"
#include "storage/lock.h"
#include "storage/proc.h"
#include "storage/procarray.h"
#include "utils/memutils.h"

#include "base/compat.h"
#include "base/require.h"
#include "base/shmem.h"
#include "session/lock_bypass.h"
#include "session/lock_space.h"
#include "session/owner_code.h"
#include "session/terminate.h"
#include "session/unblock.h"

/* The table counts as full unless it has room for this many locks, which is enough for a heartbeat. */
#define ROOM 32

/* It may be full for this long.  It must have room for as long before that is forgotten. */
#define PATIENCE_US UINT64CONST(1000000)

/* A role is looked up again after this time. */
#define ROLE_US (60 * PATIENCE_US)

typedef struct Role
{
	Oid oid;
	bool is_trusted;
	px_usec due_us;
} Role;

typedef struct Holder
{
	int pid;  /* that of the leader for a parallel worker */
	Oid role; /* InvalidOid for autovacuum */
	int n_locks;
} Holder;

static List *roles = NIL; /* in TopMemoryContext */

/* ---- is it full? ---- */

static LOCKTAG
probe(int i)
{
	return (LOCKTAG){.locktag_field1 = MyDatabaseId,
					 .locktag_field2 = (uint32) i,
					 .locktag_field3 = (uint32) MyProcPid,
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

static bool
has_stayed_full(px_usec now)
{
	static px_usec first_us = 0;
	static px_usec last_us = 0;

	if (now > last_us + PATIENCE_US)
		first_us = now;
	last_us = now;
	return now >= first_us + PATIENCE_US;
}

/* ---- roles ---- */

static Role *
find_role(Oid oid)
{
	ListCell *lc;

	foreach (lc, roles)
	{
		if (((Role *) lfirst(lc))->oid == oid)
			return lfirst(lc);
	}
	return NULL;
}

/* If the lookup fails, the role keeps its last state until it is due again. */
static void
look_up_role(Oid oid, px_usec now)
{
	MemoryContext caller = MemoryContextSwitchTo(TopMemoryContext);
	Role *role = find_role(oid);

	if (role == NULL)
	{
		role = palloc(sizeof(Role));
		*role = (Role){.oid = oid};
		roles = lappend(roles, role);
	}
	role->due_us = now + ROLE_US;
	StartTransactionCommand();
	role->is_trusted = paxos_role_acts_as_superuser(oid);
	CommitTransactionCommand();
	MemoryContextSwitchTo(caller);
}

static void
look_up_roles(px_usec now)
{
	ListCell *lc;

	for (int i = 0; i < MaxBackends; i++)
	{
		const volatile PGPROC *proc = GetPGProcByNumber(i);
		Oid oid = proc->pid != 0 ? proc->roleId : InvalidOid;

		if (OidIsValid(oid) && (find_role(oid) == NULL || now > find_role(oid)->due_us))
			look_up_role(oid, now);
	}
	foreach (lc, roles)
	{
		Role *role = lfirst(lc);

		if (now > role->due_us) /* it has no session */
		{
			roles = foreach_delete_current (roles, lc);
			pfree(role);
		}
	}
}

/* ---- making room ---- */

/* A role that has not been looked up counts as an ordinary one.  Sweepers and lock proxies work for any role. */
static bool
is_spared(const PGPROC *proc)
{
	const char *worker = proc != NULL ? GetBackgroundWorkerTypeByPid(proc->pid) : NULL;
	const Role *role = proc != NULL ? find_role(proc->roleId) : NULL;

	if (proc == NULL)
		return true; /* it has gone, or is a prepared transaction */
	if ((worker != NULL && strcmp(worker, "paxos sweeper") == 0) || paxos_bypass_is_proxy(proc) ||
		OidIsValid(paxos_owner_code_of(proc)))
		return false;
	return OidIsValid(proc->roleId) ? role != NULL && role->is_trusted : worker != NULL;
}

/* An ordinary role answers for whatever it runs. */
static Oid
role_of(const PGPROC *proc)
{
	const Role *role = find_role(proc->roleId);
	Oid owner = paxos_owner_code_of(proc);

	return role != NULL && role->is_trusted && OidIsValid(owner) ? owner : proc->roleId;
}

static List *
count_lock(List *holders, int pid)
{
	Holder *holder;
	ListCell *lc;

	foreach (lc, holders)
	{
		holder = lfirst(lc);
		if (holder->pid == pid)
		{
			holder->n_locks++;
			return holders;
		}
	}
	holder = palloc(sizeof(Holder));
	*holder = (Holder){.pid = pid, .n_locks = 1};
	return lappend(holders, holder);
}

/* The sessions that can be terminated. */
static List *
list_holders(void)
{
	const LockData *locks = GetLockStatusData();
	List *holders = NIL;
	ListCell *lc;

	for (int i = 0; i < locks->nelements; i++)
	{
		if (!locks->locks[i].fastpath)
			holders = count_lock(holders, locks->locks[i].leaderPid);
	}
	foreach (lc, holders)
	{
		Holder *holder = lfirst(lc);
		const PGPROC *proc = BackendPidGetProc(holder->pid);

		if (is_spared(proc))
			holders = foreach_delete_current (holders, lc);
		else
			holder->role = role_of(proc);
	}
	return holders;
}

static int
locks_of_role(const List *holders, Oid role)
{
	int sum = 0;
	ListCell *lc;

	foreach (lc, holders)
	{
		const Holder *holder = lfirst(lc);

		sum += holder->role == role ? holder->n_locks : 0;
	}
	return sum;
}

static Oid
role_with_most(const List *holders)
{
	Oid role = InvalidOid;
	int most = 0;
	ListCell *lc;

	foreach (lc, holders)
	{
		const Holder *holder = lfirst(lc);
		int sum = locks_of_role(holders, holder->role);

		if (sum > most)
		{
			role = holder->role;
			most = sum;
		}
	}
	return role;
}

static int
largest_first(const ListCell *a, const ListCell *b)
{
	return ((const Holder *) lfirst(b))->n_locks - ((const Holder *) lfirst(a))->n_locks;
}

/* Returns false if it has been terminated before, and is slow to exit. */
static bool
terminate(const Holder *holder)
{
	PaxosTermination state;

	(void) kill(holder->pid, SIGTERM);
	state = paxos_terminate_waits(holder->pid);
	if (state == PAXOS_TERMINATION_NEW)
		ereport(LOG, (errmsg("paxos: terminating process %d, which keeps the lock table full",
							 holder->pid),
					  errdetail("It holds %d locks.", holder->n_locks),
					  errhint("You might need to increase max_locks_per_transaction.")));
	return state != PAXOS_TERMINATION_OVERDUE;
}

/* A command can be too large for any lock table, so the learner's errors alone cost only a role with an eighth of it. */
static void
make_room(bool full)
{
	int64 harmless =
		full ? ROOM : (int64) max_locks_per_xact * (MaxBackends + max_prepared_xacts) / 8;
	List *holders = list_holders();
	Oid role = role_with_most(holders);
	int held = locks_of_role(holders, role);
	int freed = 0;
	ListCell *lc;

	list_sort(holders, largest_first);
	foreach (lc, holders)
	{
		const Holder *holder = lfirst(lc);

		if (holder->role != role || held <= harmless || freed >= held / 2)
			continue;
		if (terminate(holder))
			freed += holder->n_locks;
		else
			held -= holder->n_locks;
	}
}

void
paxos_lock_space_watch(px_usec now)
{
	bool learner_fails = pg_atomic_exchange_u32(&paxos_shared->lacks_lock_space, 0) != 0;
	MemoryContext scratch;
	MemoryContext caller;
	bool full;

	if (!paxos_member_here())
		return;
	full = is_full();
	if (!(full && has_stayed_full(now)) && !learner_fails)
	{
		if (!full)
			look_up_roles(now);
		return;
	}
	scratch =
		AllocSetContextCreate(CurrentMemoryContext, "paxos lock holders", ALLOCSET_DEFAULT_SIZES);
	caller = MemoryContextSwitchTo(scratch);
	make_room(full);
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(scratch);
}
