/*
 * lock.c
 *	  The lock that guards the log and the acceptor's row for the length of a transaction.
 *
 * It is a heavyweight lock, for its holder writes and flushes.  A holder that keeps it too long is
 * ended by the one who waits.
 *
 * State: how often this backend has it.  A crash of the server releases it.
 */
#include "postgres.h"

#include <signal.h>

#include "access/xact.h"
#include "miscadmin.h"
#include "storage/lock.h"
#include "utils/guc.h"
#include "utils/timeout.h"

#include "acceptor/lock.h"
#include "base/once.h"
#include "base/shmem.h"

/*
 * ---- durable transitions ----
 */

/*
 * The answer must wait for our own disk whatever synchronous_commit says, and
 * for no physical standby: one that is away would stop the node from voting.
 */
void
paxos_commit_locally(void)
{
	ForceSyncCommit();
	if (synchronous_commit > SYNCHRONOUS_COMMIT_LOCAL_FLUSH)
		(void) set_config_option("synchronous_commit", "local", PGC_USERSET, PGC_S_SESSION,
								 GUC_ACTION_LOCAL, true, ERROR, false);
}

/*
 * ---- the acceptor lock ----
 *
 * A heavyweight lock, because it must last until after the commit record is
 * flushed: a lightweight one would hold off interrupts over the disk's time.
 * Field 4 is ours alone: users' advisory locks have 1 or 2 there, and
 * autovacuum, which takes relation locks, never meets it.
 */
/* A holder that keeps the lock this long while others wait is ended. */
#define LOCK_HELD_TOO_LONG_US (UINT64CONST(10) * 1000 * 1000)
#define LOCK_LOOK_MS 1000

static int lock_depth = 0;

static void
set_lock_tag(LOCKTAG *tag)
{
	SET_LOCKTAG_ADVISORY(*tag, MyDatabaseId, 0, PAXOS_LOCK_ACCEPTOR, PAXOS_LOCK_FIELD4);
}

/*
 * In a signal handler, while this process sleeps for the lock.  The holder may
 * have changed between the two reads: then a younger one is ended, its peer
 * sees the stream close and opens another.
 */
static void
end_overdue_holder(void)
{
	uint64 since = pg_atomic_read_u64(&paxos_shared->lock_held_since_us);
	int pid = (int) pg_atomic_read_u64(&paxos_shared->lock_holder_pid);

	if (pid != 0 && pid != MyProcPid && since != 0 &&
		paxos_now_us() > since + LOCK_HELD_TOO_LONG_US)
		kill(pid, SIGTERM);
}

/* End-of-transaction bookkeeping of the lock, before it is released. */
void
paxos_acceptor_lock_forget(void)
{
	if (lock_depth == 0)
		return;
	lock_depth = 0;
	pg_atomic_write_u64(&paxos_shared->lock_holder_pid, 0);
	pg_atomic_write_u64(&paxos_shared->lock_held_since_us, 0);
}

void
paxos_acceptor_lock_acquire(void)
{
	static TimeoutId look;
	LOCKTAG tag;

	set_lock_tag(&tag);
	if (LockAcquire(&tag, ExclusiveLock, false, true) == LOCKACQUIRE_NOT_AVAIL)
	{
		PAXOS_ONCE(look = RegisterTimeout(USER_TIMEOUT, end_overdue_holder));
		enable_timeout_every(look, TimestampTzPlusMilliseconds(GetCurrentTimestamp(), LOCK_LOOK_MS),
							 LOCK_LOOK_MS);
		PG_TRY();
		{
			(void) LockAcquire(&tag, ExclusiveLock, false, false);
		}
		PG_FINALLY();
		{
			disable_timeout(look, false);
		}
		PG_END_TRY();
	}
	if (lock_depth++ == 0)
	{
		pg_atomic_write_u64(&paxos_shared->lock_held_since_us, paxos_now_us());
		pg_atomic_write_u64(&paxos_shared->lock_holder_pid, MyProcPid);
	}
}

void
paxos_acceptor_lock_release(void)
{
	LOCKTAG tag;

	Assert(lock_depth > 0);
	if (lock_depth == 1)
		paxos_acceptor_lock_forget();
	else
		lock_depth--;
	set_lock_tag(&tag);
	(void) LockRelease(&tag, ExclusiveLock, false);
}
