/*
 * lock_request.c
 *	  Taking a place in the queue of a lock, and waiting there until it holds the lock.
 *
 * A lock is a queue of places (leases/lock_queue.c).  To ask for one is to take a place at its end,
 * by one command, on the condition that the session lives at that slot.  After that the caller waits
 * until those before it have gone, and sends nothing: the learner wakes the first in line
 * (leases/lock_wait.c).  Handing over is the former holder's one command.  Of a session that has ended the
 * places count no more, and are deleted a moment later (leases/sweep.c).
 *
 * The lock counts as taken only while this node vouches for the session.  That it has held the lock at
 * some slot says nothing of a moment at which the session may have ended.
 *
 * A session has one place in a queue.  Who calls again, because the answer was lost, finds the place it
 * has.  Every call leaves its own number there, and what gives the place up names the number it has
 * seen.  So a withdrawal, or a release, that arrives late does nothing to a later call.
 *
 * A place can go while its session lives: another call of the session has given up, or somebody has
 * called paxos_unlock().  Who waits there takes another one, at the end of the queue.
 *
 * Who gives up (time-out, cancel, a connection that is cut) gives the place up.  A place that nobody
 * waits at would block all behind it.  If that is not decided in time the caller hears 40003: a "no"
 * could prove wrong.  But a lock that the session held before the call it keeps: its client relies on it.
 *
 * A caller whose transaction may hold locks (PaxosPlaceCall) has to make way for the learner at any moment,
 * and hears 40001 then.  Its place is given up without waiting, for the learner waits for its locks.  It
 * hears if that has not even been sent, and sends it again when the transaction is over.
 *
 * Owns: this.  Not its business: what clients call (leases/lock.c, leases/advisory.c), sessions and their
 * promises (leases/session.h).
 *
 * State: none outside of the tables.  After a crash of this node the place stands, and goes with its
 * session, or the client's next call finds it.
 */
#include "postgres.h"

#include "access/table.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "rewrite/rewriteHandler.h"
#include "storage/condition_variable.h"
#include "storage/ipc.h"
#include "storage/proc.h"
#include "utils/snapmgr.h"
#include "utils/timestamp.h"

#include "base/error.h"
#include "base/shmem.h"
#include "command/result.h"
#include "deadlocks/local_waits.h"
#include "deadlocks/session.h"
#include "leases/keyed_op.h"
#include "leases/lease_table.h"
#include "leases/lock_request.h"
#include "leases/lock_wait.h"
#include "leases/session.h"
#include "session/cells.h"
#include "session/late_cancel.h"
#include "session/wait.h"
#include "session/wait_state.h"
#include "tables/table.h"
#include "values/expression_write.h"
#include "values/value_text.h"

/*
 * So often a waiting session shows its client's signs of life; and so often it looks at the lock although
 * nobody has called it (leases/lock_wait.c).
 */
#define CLIENT_US UINT64CONST(1000000)
#define LOOK_US UINT64CONST(10000000)

/* It looks so often whether it is the victim of a deadlock. */
#define DEADLOCK_CHECK_MS 100

/* ------------------------------------------------------------------
 * Commands
 * ------------------------------------------------------------------
 */

/* The operation is about this place. */
static PaxosKeyedOp *
add_op(PaxosKeyedList *list, PaxosVerb verb, const PaxosPlace *place)
{
	PaxosKeyedOp *op = paxos_row_op(list, verb, PAXOS_LOCK_TABLE_ID);

	paxos_row_key(op, PAXOS_LOCK_SESSION, paxos_row_int(place->session));
	paxos_row_key(op, PAXOS_LOCK_NAME, place->name);
	return op;
}

void
paxos_place_give_up(PaxosTxn *txn, const PaxosPlace *place)
{
	paxos_row_where(add_op(&txn->then_ops, PAXOS_VERB_DELETE, place), PAXOS_LOCK_CALL,
					paxos_row_int(place->call));
}

void
paxos_place_share(PaxosTxn *txn, const PaxosPlace *place)
{
	PaxosKeyedOp *op = add_op(&txn->then_ops, PAXOS_VERB_UPDATE, place);

	paxos_row_where(op, PAXOS_LOCK_CALL, paxos_row_int(place->call));
	paxos_row_set(op, PAXOS_LOCK_PLACES, PAXOS_SET_ASSIGN, psprintf("%d", PG_INT32_MAX));
}

char *
paxos_place_command(const PaxosTxn *txn, Size *len)
{
	PaxosCommand command = {.kind = PAXOS_COMMAND_TXN, .u.txn = *txn};

	return paxos_command_encode(&command, len);
}

/* The token's default: paxos_position(). */
static char *
position(void)
{
	static Oid known = InvalidOid; /* the table whose default it is */
	static char *text = NULL;
	Oid relid = paxos_internal_relid("lock");
	Relation rel;
	char *encoded;

	if (known == relid)
		return text;
	rel = paxos_open_internal("lock", AccessShareLock);
	encoded = paxos_expr_encode(build_column_default(rel, PAXOS_LOCK_TOKEN), NULL, NULL);
	known = InvalidOid;
	if (text != NULL)
		pfree(text);
	text = NULL;
	text = MemoryContextStrdup(TopMemoryContext, encoded);
	known = relid;
	table_close(rel, AccessShareLock);
	return text;
}

static void
require_lease(PaxosTxn *txn, int64 session)
{
	paxos_session_require(
		paxos_row_op(&txn->comparisons, PAXOS_VERB_EXISTS, PAXOS_SESSION_TABLE_ID), session);
}

static void
make_request(PaxosTxn *txn, const PaxosPlaceCall *call)
{
	const char *places = psprintf("%d", call->place.places);
	const char *number = paxos_row_int(call->place.call);
	const char *stays = call->stay ? "t" : "f";
	const char *delay = psprintf("%d", call->place.delay_ms);
	PaxosKeyedOp *op;

	memset(txn, 0, sizeof(*txn));
	require_lease(txn, call->place.session);

	op = add_op(&txn->then_ops, PAXOS_VERB_UPSERT, &call->place);
	paxos_row_value(op, PAXOS_LOCK_SESSION, paxos_row_int(call->place.session));
	paxos_row_value(op, PAXOS_LOCK_NAME, call->place.name);
	paxos_row_value(op, PAXOS_LOCK_TOKEN, position());
	op->row[op->n_row - 1].op = PAXOS_VALUE_EXPRESSION;
	paxos_row_value(op, PAXOS_LOCK_PLACES, places);
	paxos_row_value(op, PAXOS_LOCK_CALL, number);
	paxos_row_value(op, PAXOS_LOCK_STAYS, stays);
	paxos_row_value(op, PAXOS_LOCK_SINCE,
					paxos_fixed_text(TIMESTAMPTZOID, TimestampTzGetDatum(GetCurrentTimestamp())));
	paxos_row_value(op, PAXOS_LOCK_VALUE, call->value);
	paxos_row_value(op, PAXOS_LOCK_DELAY_MS, delay);

	/* A place that is there stays what it is: those behind it rely on that. */
	paxos_row_set(op, PAXOS_LOCK_CALL, PAXOS_SET_ASSIGN, number);
	paxos_row_set(op, PAXOS_LOCK_STAYS, PAXOS_SET_ASSIGN, stays);
	paxos_row_set(op, PAXOS_LOCK_DELAY_MS, PAXOS_SET_ASSIGN, delay);
	if (call->value != NULL)
		paxos_row_set(op, PAXOS_LOCK_VALUE, PAXOS_SET_ASSIGN, call->value);
}

/* Every call finds what the one before has done, so a client without an answer calls again. */
static void
send(const char *function, const PaxosTxn *txn, PaxosCommandResult *result)
{
	MemoryContext caller = CurrentMemoryContext;

	PG_TRY();
	{
		paxos_row_submit(txn, result);
	}
	PG_CATCH();
	{
		ErrorData *edata;

		if (geterrcode() != ERRCODE_T_R_STATEMENT_COMPLETION_UNKNOWN)
			PG_RE_THROW();
		MemoryContextSwitchTo(caller);
		edata = CopyErrorData();
		FlushErrorState();
		edata->detail = pstrdup("The command was sent and may or may not take effect.");
		edata->hint = psprintf("Call %s again until it returns a result.", function);
		ReThrowError(edata);
	}
	PG_END_TRY();
}

/* ------------------------------------------------------------------
 * Looking
 * ------------------------------------------------------------------
 */

static void
raise_ended(int64 session)
{
	ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
					errmsg("session " INT64_FORMAT " has ended", session),
					errdetail("Its locks were released, and it cannot acquire new ones."),
					errhint("Open another session, and acquire the lock with it.")));
}

typedef enum RequestStatus
{
	WAITS,
	HOLDS,
	GONE, /* the place, and not the session */
	ENDED /* the session */
} RequestStatus;

static RequestStatus
look(const PaxosPlace *place)
{
	Snapshot snapshot = RegisterSnapshot(GetLatestSnapshot());
	bool lives = paxos_place_owner(place->session, snapshot, NULL);
	RequestStatus status = GONE;
	PaxosPlace found;

	if (lives && paxos_place_of_token(place->token, snapshot, &found))
		status = paxos_place_holds(place, snapshot) ? HOLDS : WAITS;
	UnregisterSnapshot(snapshot);
	return lives ? status : ENDED;
}

/* Would a new place at the end of the queue have to wait? */
static bool
is_taken(const PaxosPlace *wanted)
{
	Snapshot snapshot = RegisterSnapshot(GetLatestSnapshot());
	PaxosPlace last = *wanted;
	bool taken;

	last.token = PG_INT64_MAX;
	taken = !paxos_place_of_session(wanted->name, wanted->session, snapshot, &last) &&
			!paxos_place_holds(&last, snapshot);
	UnregisterSnapshot(snapshot);
	return taken;
}

/* ------------------------------------------------------------------
 * Taking a place, waiting, giving up
 * ------------------------------------------------------------------
 */

/* As an argument of paxos_lock(). */
static const char *
in_words(int32 places)
{
	return places == PG_INT32_MAX ? "shared => true" : psprintf("places => %d", places);
}

static bool
held_already(const PaxosPlace *wanted)
{
	Snapshot snapshot = RegisterSnapshot(GetLatestSnapshot());
	PaxosPlace place;
	bool held = paxos_place_of_session(wanted->name, wanted->session, snapshot, &place) &&
				paxos_place_holds(&place, snapshot);

	UnregisterSnapshot(snapshot);
	return held;
}

/* False: the session has ended. */
static bool
ask(PaxosPlaceCall *call)
{
	PaxosPlace *place = &call->place;
	int32 places = place->places;
	PaxosTxn txn;
	PaxosCommandResult result;
	Snapshot snapshot;

	call->held = paxos_kept_asks(place->session) && !call->holds_locks && held_already(place);
	make_request(&txn, call);
	call->asked = true;
	call->decided = false;
	if (call->holds_locks)
		paxos_row_submit_part(&txn, &result);
	else
		send(call->function, &txn, &result);
	call->decided = true;
	snapshot = RegisterSnapshot(GetLatestSnapshot());
	call->free = paxos_place_first(place->name, place->session, snapshot, place) ||
				 (paxos_place_of_session(place->name, place->session, snapshot, place) &&
				  paxos_place_holds(place, snapshot));
	UnregisterSnapshot(snapshot);
	if (!result.applied)
		return false;
	if (place->places != places)
	{
		call->asked = false;
		call->left = true;
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("session " INT64_FORMAT
							   " already holds or waits for lock \"%s\" in another mode",
							   place->session, place->name),
						errdetail("It has requested the lock with %s, and now requests it with %s.",
								  in_words(place->places), in_words(places)),
						errhint("Call paxos_unlock(" INT64_FORMAT ") first.", place->token)));
	}

	/* The cancellation gives the place up; it must not be left waiting without its timeout. */
	if (!call->free)
		paxos_cancel_resume();
	return true;
}

/* May its client rely on what it is told of its locks? */
static bool
is_vouched_for(int64 session)
{
	return paxos_session_left(session) > 0 || paxos_session_waits(session) > 0;
}

/* WAITS: not in time, or it steps back. */
static RequestStatus
wait_for_lock(PaxosPlaceCall *call, px_usec deadline)
{
	/* It must step back before the upgrade is taken for a deadlock. */
	int nap_ms = call->shared_here == NULL ? DEADLOCK_CHECK_MS
										   : Min(DEADLOCK_CHECK_MS, DeadlockTimeout / 4 + 1);
	MemoryContext caller = CurrentMemoryContext;
	MemoryContext round = AllocSetContextCreate(caller, "paxos look", ALLOCSET_SMALL_SIZES);
	px_usec looks_at = 0; /* the first look comes at once: the lock may be free */
	bool joined = false;
	bool called = false;
	RequestStatus status = WAITS;

	for (;;)
	{
		px_usec now = paxos_now_us();

		MemoryContextReset(round);
		MemoryContextSwitchTo(round);
		if (called || now >= looks_at || now >= deadline)
		{
			RequestStatus seen = look(&call->place);

			if (seen == GONE || seen == ENDED ||
				(seen == HOLDS && is_vouched_for(call->place.session)))
			{
				status = seen;
				break;
			}
			looks_at = now + (seen == HOLDS ? CLIENT_US : LOOK_US);
		}
		if (now >= deadline)
			break;
		if (!joined)
		{
			paxos_lock_wait_join(paxos_lock_upgraded(call->place.name), call->place.token);
			paxos_deadlock_wait_begin_queued(call->place.token);
			joined = called = true;
			continue;
		}
		if (paxos_session_waits(call->place.session) == 0)
			looks_at = Min(looks_at, now + CLIENT_US); /* it may have ended */
		CHECK_FOR_INTERRUPTS();
		call->steps_back =
			call->shared_here != NULL && paxos_local_upgrade_waits(call->shared_here);
		if (call->steps_back)
			break;
		paxos_deadlock_check();
		called = paxos_lock_wait_wait(Min(deadline, now + (px_usec) nap_ms * 1000));
	}
	paxos_deadlock_wait_end();
	paxos_lock_wait_leave();
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(round);
	return status;
}

static void
withdraw(PaxosPlaceCall *call)
{
	MemoryContext caller = CurrentMemoryContext;
	Size len;
	px_slot decided_at;

	call->asked = false;
	if (call->holds_locks)
	{
		call->left = !paxos_submit_and_leave(call->release, call->release_len, false);
		return;
	}
	PG_TRY();
	{
		(void) paxos_submit(call->release, call->release_len, true, NULL, &len, &decided_at);
	}
	PG_CATCH();
	{
		MemoryContextSwitchTo(caller);
		FlushErrorState();
		ereport(ERROR,
				(errcode(ERRCODE_T_R_STATEMENT_COMPLETION_UNKNOWN),
				 errmsg("outcome of %s is unknown", call->function),
				 errdetail("The request could not be withdrawn in time, and may still acquire "
						   "the lock for session " INT64_FORMAT ".",
						   call->place.session),
				 errhint("Call %s again until it returns a result.", call->function)));
	}
	PG_END_TRY();
}

/* An error, after which the caller has no lock; or the end of the process. */
static void
give_up(int code, Datum arg)
{
	PaxosPlaceCall *call = (PaxosPlaceCall *) DatumGetPointer(arg);

	paxos_deadlock_wait_end();
	paxos_lock_wait_leave();
	if (!call->asked)
		return;
	(void) ConditionVariableCancelSleep();
	if (call->held)
		return;
	if (code == 0 && call->decided)
	{
		withdraw(call);
		paxos_command_decided = call->others_decided; /* a cancel is one */
	}
	else
		call->left = !paxos_submit_and_leave(call->release, call->release_len, false);
}

/* ------------------------------------------------------------------
 * For functions
 * ------------------------------------------------------------------
 */

/* No other call of any node has it: this process counts from where chance has put it. */
static int64
number_of_call(void)
{
	static uint64 last = 0;

	if (last == 0 && !pg_strong_random(&last, sizeof(last)))
		ereport(ERROR,
				(errcode(ERRCODE_INTERNAL_ERROR), errmsg("could not generate random numbers")));
	return (int64) ++last;
}

bool
paxos_place_take(PaxosPlaceCall *call, px_usec deadline)
{
	PaxosPlace *place = &call->place;
	bool tries = paxos_now_us() >= deadline;
	bool got = false;
	PaxosTxn txn = {0};
	PaxosPlace wanted;
	RequestStatus status;
	bool waits;

	/* Who only tries takes no place that others would see before them. */
	if (tries && !call->stay && is_taken(place))
	{
		(void) paxos_wait_read_index();
		if (is_taken(place))
			return false;
	}

	place->call = number_of_call();
	wanted = *place;
	paxos_place_give_up(&txn, place);
	call->release = paxos_place_command(&txn, &call->release_len);
	waits = paxos_waits_begin(PAXOS_WAIT_LOCK, 0);
	paxos_queue_attach(); /* or it would leave a callback of its own behind ours */
	PG_ENSURE_ERROR_CLEANUP(give_up, PointerGetDatum(call));
	{
		do
		{
			*place = wanted;
			status = ENDED;
			if (!ask(call))
				break;
			paxos_waits_subject(place->token);
			status = call->free && is_vouched_for(place->session) ? HOLDS
																  : wait_for_lock(call, deadline);
		} while (status == GONE);
		got = status == HOLDS;
		if (status == ENDED)
		{
			/* Its places are gone with it.  An advisory lock is requested under a new session. */
			call->asked = false;
			call->expired = true;
			if (!call->holds_locks)
				raise_ended(place->session);
		}
		else if (!got && !call->stay && !call->held)
			withdraw(call);
	}
	PG_END_ENSURE_ERROR_CLEANUP(give_up, PointerGetDatum(call));
	paxos_waits_end(waits);
	if (!got)
		paxos_command_decided = call->others_decided;
	return got;
}

bool
paxos_place_upgrade(const PaxosPlace *place, const PaxosPlace *upgrade)
{
	Snapshot snapshot = RegisterSnapshot(GetLatestSnapshot());
	PaxosPlace barrier;
	bool ready = paxos_upgrade_is_ready(upgrade, snapshot, &barrier);
	PaxosTxn txn = {0};
	PaxosCommandResult result;
	PaxosKeyedOp *op;

	UnregisterSnapshot(snapshot);
	if (!ready)
		return false;
	require_lease(&txn, place->session);

	/* If that request leaves before this command's slot, the shared ones behind it get the lock. */
	if (barrier.token != 0)
	{
		op = paxos_row_op(&txn.comparisons, PAXOS_VERB_EXISTS, PAXOS_SESSION_TABLE_ID);
		paxos_row_key(op, PAXOS_SESSION_ID, paxos_row_int(barrier.session));
		paxos_row_where(op, PAXOS_SESSION_ENDED, "");
		paxos_row_where(add_op(&txn.comparisons, PAXOS_VERB_EXISTS, &barrier), PAXOS_LOCK_TOKEN,
						paxos_row_int(barrier.token));
	}
	op = add_op(&txn.then_ops, PAXOS_VERB_UPDATE, place);
	paxos_row_set(op, PAXOS_LOCK_PLACES, PAXOS_SET_ASSIGN, "1");
	paxos_place_give_up(&txn, upgrade);
	paxos_row_submit_part(&txn, &result);
	return result.applied;
}

bool
paxos_place_release(const PaxosPlace *place, const char *function)
{
	PaxosTxn txn = {0};
	PaxosCommandResult result;

	paxos_place_give_up(&txn, place);
	send(function, &txn, &result);
	if (!result.parts[0].applied)
		return false;
	paxos_kept_gave_back(place->session);
	return true;
}
