/*
 * advisory.c
 *	  PostgreSQL's advisory locks over the whole cluster: pg_advisory_lock() and its kin.
 *
 * Programs take them to keep others out, above all those that migrate; and the others may be at other
 * nodes.  So in plans their calls become calls of ours (hooks/call_rewrite.c).  These take PostgreSQL's own lock
 * first, and then a place in a queue that all nodes have (leases/lock_request.c).
 *
 * The lock manager arbitrates on this node, so of those who want one lock here one at a time stands in the
 * queue.  And it keeps the books: how often a session has the lock, which of it ends with the transaction
 * or a savepoint, what DISCARD ALL and pg_advisory_unlock_all() do.  When anything may have been released
 * we ask it what is still held, and give up the places of what is not.  So there is no second set of
 * rules to go wrong, and pg_locks shows what happens here.
 *
 * Invariant: when a function has returned with such a lock, its session has a place that holds it as long
 * as PostgreSQL says that the process does; or nobody can vouch for the session any more, and then the
 * keeper ends the connection before any other node can end the session.  Writes that the connection has
 * sent by then are fenced (leases/advisory_fence.c).
 *
 * The places of a transaction are deleted by its write set if possible (leases/release_in_set.c).  Otherwise they
 * are given up when its locks have been released: its changes have been decided by then, so who has the lock next sees
 * them.  That is waited for, a little, so that a client that has heard of its COMMIT finds the lock free on any node.
 *
 * An upgrade of a shared lock waits for the sharers on this node first, and then for those on others
 * (leases/lock_queue.c).  A session that shares the local lock, but still waits in the queue, may be behind
 * somebody who waits for the upgrader.  So it steps back, and requests both again.
 *
 * The lock that paxos.connection_lock names is one of them, under a tag that no function makes.  When it is
 * taken is the business of leases/connection_lock.c.
 *
 * Not its business: locks under a setting of "local", and those of
 * C code that calls the lock manager.  They are PostgreSQL's alone.  On this node they and ours keep each
 * other out, for the lock is the same.
 *
 * A place that may be there although nobody here has the lock, because it could not be given up, is tried
 * again at the end of each transaction, and goes with the session if that has nothing else.
 *
 * State: the places of this process, which go with its session when it ends; and which lock it has had last
 * that is known by a name.
 */
#include "postgres.h"

#include "access/transam.h"
#include "access/xact.h"
#include "access/xlog.h"
#include "catalog/pg_type.h"
#include "commands/dbcommands.h"
#include "fmgr.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "storage/ipc.h"
#include "storage/lock.h"
#include "storage/proc.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/memutils.h"
#include "utils/resowner.h"

#include "base/builtin_call.h"
#include "base/compat.h"
#include "base/require.h"
#include "base/secret_hash.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/stand_aside.h"
#include "base/trial.h"
#include "leases/advisory.h"
#include "leases/advisory_fence.h"
#include "leases/advisory_undo.h"
#include "leases/lock_request.h"
#include "leases/release_in_set.h"
#include "leases/session.h"
#include "row_locks/manager.h"
#include "session/wait.h"
#include "tables/table.h"
#include "writeset/repeat.h"

PG_FUNCTION_INFO_V1(paxos_advisory);

int paxos_advisory_locks = PAXOS_ADVISORY_CLUSTER;

/* The fourth field of the tag, as PostgreSQL has it. */
#define BY_BIGINT 1
#define BY_PAIR 2
#define BY_NAME 3 /* ours */

/* Added to that field for the request for an upgrade.  Nobody holds such a lock, so settle() withdraws it. */
#define UPGRADE 4

/* Only one command can stay queued while the session is idle, so it has as many places as safely fit. */
#define AT_ONCE 2000

typedef enum Act
{
	TAKE,
	TRY,
	RELEASE,
	RELEASE_ALL
} Act;

typedef struct Function
{
	Oid by_bigint;
	Oid by_pair;
	Act act;
	LOCKMODE mode;
	bool of_session;
} Function;

static const Function functions[] = {
	{F_PG_ADVISORY_LOCK_INT8, F_PG_ADVISORY_LOCK_INT4_INT4, TAKE, ExclusiveLock, true},
	{F_PG_ADVISORY_LOCK_SHARED_INT8, F_PG_ADVISORY_LOCK_SHARED_INT4_INT4, TAKE, ShareLock, true},
	{F_PG_TRY_ADVISORY_LOCK_INT8, F_PG_TRY_ADVISORY_LOCK_INT4_INT4, TRY, ExclusiveLock, true},
	{F_PG_TRY_ADVISORY_LOCK_SHARED_INT8, F_PG_TRY_ADVISORY_LOCK_SHARED_INT4_INT4, TRY, ShareLock,
	 true},
	{F_PG_ADVISORY_XACT_LOCK_INT8, F_PG_ADVISORY_XACT_LOCK_INT4_INT4, TAKE, ExclusiveLock, false},
	{F_PG_ADVISORY_XACT_LOCK_SHARED_INT8, F_PG_ADVISORY_XACT_LOCK_SHARED_INT4_INT4, TAKE, ShareLock,
	 false},
	{F_PG_TRY_ADVISORY_XACT_LOCK_INT8, F_PG_TRY_ADVISORY_XACT_LOCK_INT4_INT4, TRY, ExclusiveLock,
	 false},
	{F_PG_TRY_ADVISORY_XACT_LOCK_SHARED_INT8, F_PG_TRY_ADVISORY_XACT_LOCK_SHARED_INT4_INT4, TRY,
	 ShareLock, false},
	{F_PG_ADVISORY_UNLOCK_INT8, F_PG_ADVISORY_UNLOCK_INT4_INT4, RELEASE, ExclusiveLock, true},
	{F_PG_ADVISORY_UNLOCK_SHARED_INT8, F_PG_ADVISORY_UNLOCK_SHARED_INT4_INT4, RELEASE, ShareLock,
	 true},
	{F_PG_ADVISORY_UNLOCK_ALL, InvalidOid, RELEASE_ALL, NoLock, true}};

/* What takes the lock that a connection has by its name. */
static const Function of_connection = {InvalidOid, InvalidOid, TAKE, ExclusiveLock, true};

/*
 * A place in a queue.  The outcome of a command can be unknown, so its mode is kept as two bounds.  They move apart
 * before a command is sent, and together on its result.  PostgreSQL's lock never raises "least", because it may have
 * been taken under the setting "local".
 */
typedef struct Taken
{
	LOCKTAG tag;
	LOCKMODE least;      /* NoLock, ShareLock or ExclusiveLock */
	LOCKMODE most;       /* ShareLock or ExclusiveLock */
	bool of_transaction; /* perhaps */
	bool outlasts_set; /* perhaps: the session holds it, too, or a command about it is on its way */
	TransactionId deleted_by; /* the transaction whose write set releases it, or invalid */
	PaxosPlace place;         /* its name is in TopMemoryContext */
} Taken;

static Taken *taken = NULL;
static int n_taken = 0;
static int room = 0;
static bool set_releases = false; /* the last write set that was assembled */

static char *named = NULL; /* NULL: there has been none */
static LOCKTAG named_tag;

static const Function *
find_function(Oid id, int n_keys)
{
	for (int i = 0; i < lengthof(functions); i++)
	{
		if (OidIsValid(id) && id == (n_keys == 1 ? functions[i].by_bigint : functions[i].by_pair))
			return &functions[i];
	}
	return NULL;
}

/* ------------------------------------------------------------------
 * Giving places up
 * ------------------------------------------------------------------
 */

/* The mode in which this process surely holds the lock on all nodes, or NoLock. */
static LOCKMODE
mode_held(const Taken *t)
{
	if (t == NULL || t->least == NoLock)
		return NoLock;
	if (t->least == ExclusiveLock && PaxosLockHeldByMe(&t->tag, ExclusiveLock))
		return ExclusiveLock;
	return PaxosLockHeldByMe(&t->tag, ShareLock) ? ShareLock : NoLock;
}

static void
forget(Taken *t)
{
	pfree(t->place.name);
	*t = taken[--n_taken];
}

static void
forget_all(void)
{
	while (n_taken > 0)
		forget(&taken[n_taken - 1]);
	paxos_advisory_lease = 0;
	paxos_session_discard_locks();
}

/*
 * Send what is due, 'n' places.  Commands of a node keep their order, so the last one speaks for all.  False:
 * it has not been heard of in time, or one before it was not even taken.
 */
static bool
send_due(int n, bool wait)
{
	MemoryContext caller = CurrentMemoryContext;
	uint32 holdoff = InterruptHoldoffCount;
	volatile bool sent = true;

	PG_TRY();
	{
		HOLD_INTERRUPTS(); /* a cancellation would be swallowed below */
		for (int i = 0; n > 0 && sent;)
		{
			PaxosTxn txn = {0};
			char *command;
			Size len;

			for (; n > 0 && txn.then_ops.n < AT_ONCE; i++)
			{
				if (taken[i].least == taken[i].most)
					continue;
				if (taken[i].least == ShareLock)
					paxos_place_share(&txn, &taken[i].place);
				else
					paxos_place_give_up(&txn, &taken[i].place);
				n--;
			}
			command = paxos_place_command(&txn, &len);
			sent = paxos_submit_and_leave(command, len, wait && n == 0);
		}
		RESUME_INTERRUPTS();
	}
	PG_CATCH();
	{
		/* no memory; and the transaction may have committed */
		InterruptHoldoffCount = holdoff;
		MemoryContextSwitchTo(caller);
		FlushErrorState();
		sent = false;
	}
	PG_END_TRY();
	return sent;
}

static bool
ends_with_set(const Taken *t)
{
	return t->of_transaction && !t->outlasts_set && t->least == t->most;
}

void
paxos_advisory_put_releases(PaxosPartRows *rows)
{
	const PaxosPlace *places[PAXOS_RELEASES_IN_SET];
	int n = 0;

	set_releases = false;
	for (int i = 0; i < n_taken; i++)
	{
		if (!ends_with_set(&taken[i]))
			continue;
		if (n == PAXOS_RELEASES_IN_SET)
			return;
		places[n++] = &taken[i].place;
	}
	set_releases = n > 0 && paxos_release_in_set(rows, places, n);
}

/* The next holder can be on a node that applies the set sooner.  NOWAIT and SKIP LOCKED must not find these rows locked there. */
void
paxos_advisory_before_submit(void)
{
	if (set_releases)
		paxos_lock_manager_ending(true);
}

/* The transaction may now wait for a prepared one. */
void
paxos_advisory_after_failure(void)
{
	if (set_releases)
		paxos_lock_manager_ending(false);
}

void
paxos_advisory_turn_begins(void)
{
	for (int i = 0; set_releases && i < n_taken; i++)
	{
		if (!ends_with_set(&taken[i]))
			continue;
		paxos_release_in_turn(&taken[i].place);
		taken[i].deleted_by = GetCurrentTransactionId();
	}
}

void
paxos_advisory_hold_past_set(void)
{
	for (int i = 0; i < n_taken; i++)
		taken[i].outlasts_set = true;
}

static void
forget_released_by_set(void)
{
	for (int i = n_taken - 1; i >= 0; i--)
	{
		if (TransactionIdIsValid(taken[i].deleted_by) &&
			TransactionIdDidCommit(taken[i].deleted_by))
			forget(&taken[i]);
		else
			taken[i].deleted_by = InvalidTransactionId;
	}
}

/*
 * Give up the places of locks that PostgreSQL says are held no more.  If that is not heard of in time it is
 * sent again at the next occasion; and if nothing else is held the session goes at once, which the keeper repeats
 * until it is decided.  Raises nothing.
 */
static void
settle(bool wait)
{
	bool holds = false;
	int n = 0;

	if (n_taken == 0 || proc_exit_inprogress || paxos_retry_awaits_set)
		return;
	forget_released_by_set();
	for (int i = 0; i < n_taken; i++)
	{
		taken[i].least = mode_held(&taken[i]);
		n += taken[i].least != taken[i].most;
		holds = holds || taken[i].least != NoLock;
	}
	if (!holds)
		paxos_advisory_lease = 0;
	if (n == 0 || send_due(n, wait))
	{
		for (int i = n_taken - 1; i >= 0; i--)
		{
			if (taken[i].least == NoLock)
				forget(&taken[i]);
			else
				taken[i].most = taken[i].least;
		}
	}
	else if (!holds)
		forget_all();
	if (n_taken == 0)
		paxos_session_holds_locks(false);
}

void
paxos_advisory_after_locks(bool committed, bool top_level)
{
	if (n_taken == 0 || (committed && !top_level))
		return;

	/* This is called for each cursor, too, and every call could wait with interrupts held. */
	if (CurrentResourceOwner != CurTransactionResourceOwner)
		return;

	/*
	 * The lease ends with the process.  And the learner may be canceling the whole transaction; it would wait for a
	 * command of every savepoint.
	 */
	if (ProcDiePending || (!top_level && QueryCancelPending))
		return;

	/* the transaction around a savepoint has locks still, for which the learner may wait */
	settle(top_level);
	for (int i = 0; top_level && i < n_taken; i++)
		taken[i].of_transaction = false;
}

static void
before_retry(void)
{
	paxos_advisory_undo();
	settle(false);
}

/* A prepared transaction belongs to no session. */
void
paxos_advisory_before_prepare(void)
{
	for (int i = 0; i < n_taken; i++)
	{
		if (taken[i].of_transaction)
			ereport(
				ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("cannot PREPARE a transaction that has taken cluster-wide advisory "
						"locks"),
				 errhint(
					 "With paxos.advisory_locks = local, advisory locks apply to this node only.")));
	}
}

/* A pooler does this after every client, so the lease is kept unless that client has chosen its time to live. */
void
paxos_advisory_discard(void)
{
	settle(true);
	if (n_taken == 0 && paxos_session_locks_have_other_ttl())
		paxos_session_discard_locks();
}

/* ------------------------------------------------------------------
 * Taking
 * ------------------------------------------------------------------
 */

/*
 * Does the lock belong to the cluster?  A member that is kept out of it says so: it must not take a
 * lock that others may have.
 */
bool
paxos_advisory_is_cluster_wide(void)
{
	PaxosMembership membership;

	if (paxos_advisory_locks == PAXOS_ADVISORY_LOCAL || paxos_shared == NULL ||
		paxos_runs_replicated_ddl() || !paxos_extension_here() || RecoveryInProgress())
		return false;
	membership = paxos_await_membership();
	if (membership == PAXOS_NO_EXTENSION || membership == PAXOS_NO_CLUSTER ||
		(membership == PAXOS_NO_DATABASE && get_database_oid(paxos_database, true) != MyDatabaseId))
		return false;
	paxos_require_tables();
	return true;
}

static char *
name_of(const LOCKTAG *tag)
{
	uint64 key = (uint64) tag->locktag_field2 << 32 | tag->locktag_field3;

	if (tag->locktag_field4 == BY_BIGINT)
		return psprintf(PAXOS_ADVISORY_NAME INT64_FORMAT ")", (int64) key);
	return psprintf(PAXOS_ADVISORY_NAME "%d, %d)", (int32) tag->locktag_field2,
					(int32) tag->locktag_field3);
}

static Taken *
find_taken(const LOCKTAG *tag)
{
	for (int i = 0; i < n_taken; i++)
	{
		if (memcmp(&taken[i].tag, tag, sizeof(LOCKTAG)) == 0)
			return &taken[i];
	}
	return NULL;
}

/* So that nothing can fail between the lock and its entry. */
static void
make_room(void)
{
	int more = Max(2 * room, 8);

	if (n_taken < room)
		return;
	taken = taken == NULL ? MemoryContextAlloc(TopMemoryContext, sizeof(Taken) * more)
						  : repalloc_huge(taken, sizeof(Taken) * more);
	room = more;
}

/* Replaces what there was of the same lock. */
static void
enter(const LOCKTAG *tag, const PaxosPlaceCall *call, bool acquired)
{
	LOCKMODE mode = call->place.places == PG_INT32_MAX ? ShareLock : ExclusiveLock;
	Taken new = {
		.tag = *tag, .least = acquired ? mode : NoLock, .most = mode, .place = call->place};

	new.place.name = MemoryContextStrdup(TopMemoryContext, call->place.name);
	if (find_taken(tag) != NULL)
		forget(find_taken(tag));
	taken[n_taken++] = new;
}

static px_usec
deadline_of(const Function *f)
{
	px_usec now = paxos_now_us();

	if (f->act == TRY)
		return now;
	return LockTimeout > 0 ? now + (px_usec) LockTimeout * 1000 : PG_UINT64_MAX;
}

/* One request under the current lease.  A place that could not be given up earlier is taken over. */
static bool
request_place(PaxosPlaceCall *call, const LOCKTAG *tag, px_usec deadline)
{
	volatile bool got = false;

	call->place.session = paxos_session_for_locks(paxos_advisory_lease != 0);
	make_room();
	PG_TRY();
	{
		got = paxos_place_take(call, deadline);
	}
	PG_FINALLY();
	{
		if (call->left)
			enter(tag, call, false);
	}
	PG_END_TRY();
	return got;
}

typedef enum Outcome
{
	ACQUIRED,
	NOT_AVAILABLE, /* for a try */
	STEPPED_BACK
} Outcome;

static Outcome
take_place(const LOCKTAG *tag, char *name, const Function *f, px_usec deadline)
{
	PaxosPlaceCall call;
	bool got;

	for (;;)
	{
		call = (PaxosPlaceCall){.function = "pg_advisory_lock()",
								.holds_locks = true,
								.others_decided = paxos_command_decided};
		call.place.name = name;
		call.place.places = f->mode == ShareLock ? PG_INT32_MAX : 1;
		call.shared_here = f->mode == ShareLock ? tag : NULL;
		got = request_place(&call, tag, deadline);
		if (!call.expired)
			break;

		/* A connection that only waits has lost nothing with its lease, and queues again. */
		if (paxos_advisory_lease != 0)
			paxos_advisory_fence_terminate();
		forget_all();
	}
	if (!got && f->act == TRY)
		return NOT_AVAILABLE;
	if (!got && call.steps_back)
		return STEPPED_BACK;
	if (!got)
		ereport(ERROR, (errcode(ERRCODE_LOCK_NOT_AVAILABLE),
						errmsg("canceling statement due to lock timeout")));
	enter(tag, &call, true);
	paxos_advisory_lease = call.place.session;
	paxos_session_holds_locks(true);
	(void) paxos_session_for_locks(true); /* it may have been lost just before that */
	return ACQUIRED;
}

static Outcome
upgrade_place(const LOCKTAG *tag, const char *name, const Function *f, px_usec deadline)
{
	char *request_name = psprintf("%s" PAXOS_UPGRADE_SUFFIX, name);
	LOCKTAG request = *tag;

	request.locktag_field4 += UPGRADE;
	while (take_place(&request, request_name, f, deadline) == ACQUIRED)
	{
		Taken *t = find_taken(tag);
		LOCKMODE most = t->most;

		/* After an error the place may be exclusive, and settle() must make it shared again. */
		t->most = ExclusiveLock;
		t->outlasts_set = true;
		if (paxos_place_upgrade(&t->place, &find_taken(&request)->place))
		{
			t->least = ExclusiveLock;
			forget(find_taken(&request));
			return ACQUIRED;
		}
		t->most = most;
	}
	return NOT_AVAILABLE;
}

/* PostgreSQL's lock, and then the cluster's unless that is 'held' in a sufficient mode. */
static Outcome
take_both(const LOCKTAG *tag, char *name, const Function *f, LOCKMODE held, px_usec deadline)
{
	volatile Outcome outcome = NOT_AVAILABLE;

	if (LockAcquire(tag, f->mode, f->of_session, f->act == TRY) == LOCKACQUIRE_NOT_AVAIL)
		return NOT_AVAILABLE;
	if (held >= f->mode)
		return ACQUIRED;
	PG_TRY();
	{
		outcome = held == NoLock ? take_place(tag, name, f, deadline)
								 : upgrade_place(tag, name, f, deadline);
	}
	PG_FINALLY();
	{
		if (outcome != ACQUIRED)
			(void) LockRelease(tag, f->mode, f->of_session);
	}
	PG_END_TRY();
	return outcome;
}

static bool
take(const LOCKTAG *tag, char *name, const Function *f)
{
	px_usec deadline = deadline_of(f);
	LOCKMODE held;
	Outcome outcome;

	if (find_taken(tag) != NULL && mode_held(find_taken(tag)) == NoLock)
		settle(!IsTransactionBlock());
	held = mode_held(find_taken(tag));
	if (held < f->mode && IsInParallelMode())
		ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						errmsg("an advisory lock of the whole cluster cannot be taken in a "
							   "parallel operation"),
						errhint("Mark the function that takes it PARALLEL UNSAFE.")));
	do
		outcome = take_both(tag, name, f, held, deadline);
	while (outcome == STEPPED_BACK);
	if (outcome == ACQUIRED && f->of_session)
		find_taken(tag)->outlasts_set = true;
	else if (outcome == ACQUIRED)
		find_taken(tag)->of_transaction = true;
	return outcome == ACQUIRED;
}

/* ------------------------------------------------------------------
 * Functions
 * ------------------------------------------------------------------
 */

static Datum
call_postgres(FunctionCallInfo fcinfo, Oid function, int n_keys)
{
	if (function == F_PG_ADVISORY_UNLOCK_ALL)
		return OidFunctionCall0(function);
	if (n_keys == 1)
		return OidFunctionCall1(function, PG_GETARG_DATUM(0));
	return OidFunctionCall2(function, PG_GETARG_DATUM(0), PG_GETARG_DATUM(1));
}

/*
 * paxos.advisory_lock(), paxos.advisory_try(), and the same with _pair: the arguments of the function that was
 * called, and its number.  Whoever may call that one may do what it does.
 */
Datum
paxos_advisory(PG_FUNCTION_ARGS)
{
	int n_keys = PG_NARGS() - 1;
	Oid called = PG_GETARG_OID(n_keys);
	const Function *f = find_function(called, n_keys);
	LOCKTAG tag;
	Datum result;
	int change;

	if (f == NULL)
		ereport(ERROR, (errcode(ERRCODE_INVALID_PARAMETER_VALUE),
						errmsg("function %u takes no advisory locks of this kind", called)));
	paxos_builtin_check_execute(called);

	if (n_keys == 1)
	{
		uint64 key = (uint64) PG_GETARG_INT64(0);

		SET_LOCKTAG_ADVISORY(tag, MyDatabaseId, (uint32) (key >> 32), (uint32) key, BY_BIGINT);
	}
	else
		SET_LOCKTAG_ADVISORY(tag, MyDatabaseId, PG_GETARG_INT32(0), PG_GETARG_INT32(1), BY_PAIR);

	if ((f->act == TAKE || f->act == TRY) &&
		paxos_advisory_undo_let_go(f->act == TRY ? &tag : NULL))
		settle(false);
	change = !f->of_session || f->act == RELEASE_ALL ? 0 : f->act == RELEASE ? -1 : 1;
	if (change != 0)
		paxos_advisory_undo_prepare(&tag, f->mode, change);

	/* What this session has it gives back, whatever the setting says by now. */
	if ((f->act == TAKE || f->act == TRY) && paxos_advisory_is_cluster_wide())
		result = BoolGetDatum(take(&tag, name_of(&tag), f));
	else
		result = call_postgres(fcinfo, called, n_keys);

	if (f->act == RELEASE_ALL)
		paxos_advisory_undo_forget();
	else if (change != 0 && (f->act == TAKE || DatumGetBool(result)))
		paxos_advisory_undo_record(&tag, f->mode, change);
	if (f->act == RELEASE || f->act == RELEASE_ALL)
		settle(!IsTransactionBlock());
	return result;
}

/* ------------------------------------------------------------------
 * The lock of a connection
 * ------------------------------------------------------------------
 */

char *
paxos_advisory_named(const char *name)
{
	return psprintf(PAXOS_ADVISORY_NAME "\"%s\")", name);
}

bool
paxos_advisory_has_named(const char *name)
{
	if (named != NULL && PaxosLockHeldByMe(&named_tag, ExclusiveLock))
		return strcmp(named, name) == 0;
	return name[0] == '\0';
}

void
paxos_advisory_take_named(const char *name)
{
	uint64 key = paxos_secret_digest("connection lock", name);

	if (named != NULL && PaxosLockHeldByMe(&named_tag, ExclusiveLock))
	{
		(void) LockRelease(&named_tag, ExclusiveLock, true);
		settle(true);
	}
	if (name[0] == '\0')
		return;
	if (named != NULL)
		pfree(named);
	named = NULL;
	named = MemoryContextStrdup(TopMemoryContext, name);
	SET_LOCKTAG_ADVISORY(named_tag, MyDatabaseId, (uint32) (key >> 32), (uint32) key, BY_NAME);
	if (paxos_advisory_is_cluster_wide())
		(void) take(&named_tag, paxos_advisory_named(name), &of_connection);
	else
		(void) LockAcquire(&named_tag, ExclusiveLock, true, false);
}

bool
paxos_advisory_acquires(Oid function)
{
	const Function *f;

	if (function < F_PG_ADVISORY_LOCK_INT8 ||
		function > F_PG_TRY_ADVISORY_XACT_LOCK_SHARED_INT4_INT4)
		return false;
	f = find_function(function, 1);
	if (f == NULL)
		f = find_function(function, 2);
	return f != NULL && (f->act == TAKE || f->act == TRY);
}

void
paxos_advisory_replace(FuncExpr *call)
{
	Oid pair[3] = {INT4OID, INT4OID, OIDOID};
	Oid bigint[2] = {INT8OID, OIDOID};
	int n_keys = Max(list_length(call->args), 1);
	const Function *f = find_function(call->funcid, n_keys);
	const char *name;
	Oid own;

	if (f == NULL)
		return;
	name = psprintf("advisory_%s%s", call->funcresulttype == BOOLOID ? "try" : "lock",
					n_keys == 1 ? "" : "_pair");
	own = paxos_internal_function(name, n_keys + 1, n_keys == 1 ? bigint : pair);
	if (call->args == NIL)
		call->args = list_make1(makeConst(INT8OID, -1, InvalidOid, sizeof(int64), Int64GetDatum(0),
										  false, FLOAT8PASSBYVAL));
	call->args = lappend(call->args, makeConst(OIDOID, -1, InvalidOid, sizeof(Oid),
											   ObjectIdGetDatum(call->funcid), false, true));
	call->funcid = own;
}

void
paxos_advisory_install(void)
{
	paxos_retry_hook = before_retry;
}
