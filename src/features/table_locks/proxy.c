/*
 * proxy.c
 *	  The backend that holds table locks on this node for a session of another node.
 *
 * That session connects like a client, and calls paxos.lock_table() and paxos.unlock_tables()
 * (table_locks/proxy_link.c).  It numbers its requests, and releases them from some number on, which
 * serves both savepoints and the end of its transaction.
 *
 * The locks are session-level locks.  So the proxy keeps no transaction or snapshot open, and its
 * locks go when the connection does.  PostgreSQL also releases them when a transaction aborts.
 * Therefore a wait runs in a subtransaction, and the errors that can end it become answers.
 *
 * The learner does not wait for these locks (table_locks/bypass.c).
 *
 * State: the locks of this backend.  Losing them makes other transactions fail with 40001 at worst.
 */
#include "postgres.h"

#include "access/xact.h"
#include "fmgr.h"
#include "storage/ipc.h"
#include "utils/guc.h"
#include "utils/inval.h"
#include "utils/memutils.h"
#include "utils/resowner.h"

#include "acceptor/caller.h"
#include "base/compat.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "deadlocks/session.h"
#include "session/command_lock.h"
#include "session/draining.h"
#include "session/wait.h"
#include "table_locks/bypass.h"
#include "table_locks/proxy.h"
#include "tables/table.h"

/* A proxy without locks stays so long for the next statement of a migration. */
#define IDLE_TIMEOUT "3s"

/* How long to wait for the learner: usually, and if that was not enough the last time. */
#define CATCH_UP_US UINT64CONST(10000000)
#define CATCH_UP_AGAIN_US UINT64CONST(100000)

PG_FUNCTION_INFO_V1(paxos_sql_lock_table);
PG_FUNCTION_INFO_V1(paxos_sql_unlock_tables);

typedef struct ProxyLock
{
	uint64 request;
	LOCKTAG tag;
	LOCKMODE mode;
} ProxyLock;

static List *locks = NIL; /* in the order of their requests */
static px_node origin = 0;
static uint64 last_request = 0;
static bool lagging = false;

static void
set_option(const char *name, const char *value)
{
	(void) set_config_option(name, value, PGC_SUSET, PGC_S_SESSION, GUC_ACTION_SET, true, DEBUG1,
							 false);
}

/* The session keeps its connection, but an idle proxy frees its slot, without a message in the log. */
static void
set_busy(bool busy)
{
	paxos_bypass_proxy(origin, last_request, busy);
	if (!busy)
		paxos_deadlock_act_for(0, 0);
	set_option("idle_session_timeout", busy ? "0" : IDLE_TIMEOUT);
	set_option("log_min_messages", busy ? NULL : "panic");
}

void
paxos_proxy_at_abort(void)
{
	if (origin == 0)
		return;
	list_free_deep(locks);
	locks = NIL;
	paxos_bypass_proxy(origin, last_request, false);
}

/* PostgreSQL does that only for a backend that exits in a transaction. */
static void
release_locks_at_exit(int code, Datum arg)
{
	AbortOutOfAnyTransaction();
	LockReleaseAll(DEFAULT_LOCKMETHOD, true);
}

static void
begin_call(FunctionCallInfo fcinfo)
{
	px_node sender = paxos_peer_check(fcinfo, NULL);

	for (int i = 0; i < PG_NARGS(); i++)
	{
		if (PG_ARGISNULL(i))
			ereport(ERROR, (errcode(ERRCODE_NULL_VALUE_NOT_ALLOWED),
							errmsg("arguments must not be null")));
	}
	if (origin == 0)
		before_shmem_exit(release_locks_at_exit, (Datum) 0);
	origin = sender;

	/* A strong lock assigns a transaction ID, but there is nothing to make durable. */
	set_option("synchronous_commit", "off");
	set_busy(true);
}

static px_usec
catch_up_deadline(void)
{
	return paxos_now_us() + (lagging ? CATCH_UP_AGAIN_US : CATCH_UP_US);
}

/* The lock is recorded first: it can be granted just as the wait is canceled. */
static bool
acquire(const LOCKTAG *tag, LOCKMODE mode, bool nowait)
{
	MemoryContext old;
	ProxyLock *lock;

	if (PaxosLockHeldByMe(tag, mode))
		return true;
	old = MemoryContextSwitchTo(TopMemoryContext);
	lock = palloc(sizeof(ProxyLock));
	*lock = (ProxyLock){last_request, *tag, mode};
	locks = lappend(locks, lock);
	MemoryContextSwitchTo(old);
	return LockAcquire(tag, mode, true, nowait) != LOCKACQUIRE_NOT_AVAIL;
}

static Oid
find_relation(int64 id, AttrNumber sequence_of)
{
	Oid relid = paxos_lockable_relid(id);

	return OidIsValid(relid) && sequence_of != 0 ? paxos_ddl_sequence_of(relid, sequence_of)
												 : relid;
}

static PaxosLockAnswer
lock_table(int64 id, AttrNumber sequence_of, px_slot applied, LOCKMODE mode, bool arbiter,
		   bool nowait)
{
	Oid relid = find_relation(id, sequence_of);
	LOCKTAG tag;

	/* While a sequence is locked, the rows that the learner inserts do not advance it (sequences/follow.c). */
	if (!OidIsValid(relid) || sequence_of != 0)
	{
		lagging = !paxos_applied_in_time(applied, catch_up_deadline());
		AcceptInvalidationMessages();
		relid = find_relation(id, sequence_of);
	}
	if (!OidIsValid(relid))
		return PAXOS_LOCK_NO_TABLE;
	if (arbiter)
		PaxosSetArbiterLockTag(tag, relid);
	else
	{
		SET_LOCKTAG_RELATION(tag, MyDatabaseId, relid);
		if (!acquire(&tag, mode, nowait))
			return PAXOS_LOCK_BUSY;
		PaxosSetCommandLockTag(tag, relid);
	}
	return acquire(&tag, mode, nowait) ? PAXOS_LOCK_GRANTED : PAXOS_LOCK_BUSY;
}

static PaxosLockAnswer
lock_object(int64 key, LOCKMODE mode, bool nowait)
{
	LOCKTAG tag = paxos_object_lock_tag(key);

	return acquire(&tag, mode, nowait) ? PAXOS_LOCK_GRANTED : PAXOS_LOCK_BUSY;
}

/*
 * paxos.lock_table(cluster, version, sender, pid, request, relation, applied, mode, target, nowait,
 *					sequence_of)
 *
 * Takes the lock that 'target' names, and returns a PaxosLockAnswer.  'relation' is the number of a relation
 * that the sender knows as of slot 'applied', or the key of an object lock.  Whatever the answer, the sender
 * has to release the request.  The sequence of a column has no number, so it is named by its table, and by
 * the column's number in sequence_of.
 */
Datum
paxos_sql_lock_table(PG_FUNCTION_ARGS)
{
	MemoryContext context = CurrentMemoryContext;
	ResourceOwner owner = CurrentResourceOwner;
	volatile PaxosLockAnswer answer = PAXOS_LOCK_CANCELED;
	int64 id;
	px_slot applied;
	LOCKMODE mode;
	int32 target;

	begin_call(fcinfo);
	last_request = paxos_arg_u64(fcinfo, 4, "request");
	id = PG_GETARG_INT64(5);
	applied = paxos_arg_u64(fcinfo, 6, "applied");
	mode = PG_GETARG_INT32(7);
	if (mode < AccessShareLock || mode > AccessExclusiveLock)
		ereport(ERROR, (errcode(ERRCODE_INVALID_PARAMETER_VALUE),
						errmsg("unrecognized lock mode: %d", mode)));
	target = PG_GETARG_INT32(8);
	if (target < PAXOS_TARGET_TABLE || target > PAXOS_TARGET_OBJECT)
		ereport(ERROR, (errcode(ERRCODE_INVALID_PARAMETER_VALUE),
						errmsg("unrecognized lock target: %d", target)));

	/* The sender would block the table on all other nodes until the rebuild has ended. */
	if (target == PAXOS_TARGET_TABLE && paxos_is_draining() && paxos_bypass_has_rebuild())
		PG_RETURN_INT32(PAXOS_LOCK_NO_TABLE);
	if (paxos_witness || (target != PAXOS_TARGET_OBJECT && !paxos_is_lockable(id)))
		PG_RETURN_INT32(PAXOS_LOCK_NO_TABLE);
	paxos_bypass_proxy(origin, last_request, true);
	paxos_deadlock_act_for(origin, PG_GETARG_INT32(3));

	BeginInternalSubTransaction(NULL);
	PG_TRY();
	{
		paxos_bypass_allow_interrupt();
		if (target == PAXOS_TARGET_OBJECT)
			answer = lock_object(id, mode, PG_GETARG_BOOL(9));
		else
			answer = lock_table(id, (AttrNumber) PG_GETARG_INT32(10), applied, mode,
								target == PAXOS_TARGET_ARBITER, PG_GETARG_BOOL(9));
		(void) paxos_bypass_forbid_interrupt();
		ReleaseCurrentSubTransaction();
	}
	PG_CATCH();
	{
		PaxosLockInterrupt interrupt = paxos_bypass_forbid_interrupt();
		ErrorData *error;

		MemoryContextSwitchTo(context);
		error = CopyErrorData();
		FlushErrorState();
		RollbackAndReleaseCurrentSubTransaction();
		CurrentResourceOwner = owner;
		if (error->sqlerrcode == ERRCODE_T_R_DEADLOCK_DETECTED)
			answer = PAXOS_LOCK_DEADLOCK;
		else if (error->sqlerrcode != ERRCODE_QUERY_CANCELED)
			ReThrowError(error);
		else if (interrupt == PAXOS_INTERRUPT_REQUEUE)
			answer = PAXOS_LOCK_REQUEUE;
	}
	PG_END_TRY();
	MemoryContextSwitchTo(context);
	CurrentResourceOwner = owner;
	PG_RETURN_INT32(answer);
}

/*
 * paxos.unlock_tables(cluster, version, sender, request, catch_up)
 *
 * Releases the locks of that request and all later ones.  With catch_up it first waits until this node
 * has applied what was done under them, so that the sessions in the queue see the result.
 */
Datum
paxos_sql_unlock_tables(PG_FUNCTION_ARGS)
{
	uint64 first;

	begin_call(fcinfo);
	first = paxos_arg_u64(fcinfo, 3, "request");
	if (PG_GETARG_BOOL(4) && locks != NIL)
		lagging = !paxos_caught_up_in_time(catch_up_deadline());
	while (locks != NIL && ((ProxyLock *) llast(locks))->request >= first)
	{
		ProxyLock *lock = llast(locks);

		if (PaxosLockHeldByMe(&lock->tag, lock->mode))
			(void) LockRelease(&lock->tag, lock->mode, true);
		locks = list_delete_last(locks);
		pfree(lock);
	}
	set_busy(locks != NIL);
	PG_RETURN_VOID();
}
