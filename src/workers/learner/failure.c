/*
 * failure.c
 *	  The learner's way past a command that it cannot apply (protocol.md § 6.3).
 *
 * The errors that a command is known to cause are its result at once (apply/command.c).  Any other
 * error may be this node's alone, so the slot is retried.  If the error repeats and does not point
 * to the machine, the learner asks the other members, and promises not to apply the command.  Then
 * one of these ends the wait:
 *
 *	all have promised			the command fails, and the rest of its slot is applied
 *	an operator orders it		the same; learner/failure_order.c tells those who are away
 *	a member has applied it		the promise is released, and the slot retried; if that stays in
 *								vain, a snapshot takes its place
 *
 * The decisions are those of core/px_failure.c.  This file carries them out: it keeps the command
 * at hand, writes the records (acceptor/failure_record.c), and says what is going on.
 *
 * A command that does not end, or ends the learner, is made to raise an error (session/running_command.c).
 *
 * A restart of the learner finds its promise in the records, and goes on asking.
 *
 * The records are rows of paxos.verification, and the query is a call of paxos.verified(), both with a negative
 * table_id.  Everything except the operator's function therefore works with the extension script of any version.  A
 * witness that is down is known to be a witness only by nodes that have had contact with it since they started.
 */
#include "postgres.h"

#include "access/xlogrecovery.h"
#include "mb/pg_wchar.h"
#include "utils/memutils.h"

#include "acceptor/failure_record.h"
#include "acceptor/log.h"
#include "base/alarm.h"
#include "base/error.h"
#include "base/log_rate.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/version.h"
#include "learner/failure.h"
#include "learner/failure_ask.h"
#include "learner/failure_order.h"
#include "learner/state.h"
#include "session/running_command.h"
#include "tables/damage.h"

/* An error counts when so many attempts in a row have met it in the same command. */
#define REPEATS 3

/* The members are asked again after a pause that doubles. */
#define ASK_FIRST_US UINT64CONST(10000)
#define ASK_LAST_US UINT64CONST(1000000)

/* The members have so long to agree before this node calls itself stuck and refuses writes. */
#define GRACE_US UINT64CONST(3000000)

/* A command that another member has applied is retried for so long before a snapshot is loaded. */
#define BEHIND_US UINT64CONST(10000000)

/* An order that waits for a command to be interrupted is looked at so often. */
#define ORDER_AGAIN_US UINT64CONST(100000)

#define ALARM_STANDS_MS (24 * 60 * 60 * 1000)

StaticAssertDecl(PX_ERROR_MIXED == ERRCODE_INTERNAL_ERROR, "the core knows this SQLSTATE");

/* The command at which the learner fails. */
typedef struct Failing
{
	PaxosFailureRecord record; /* slot 0: there is none; state NONE or PROMISED */
	px_failure facts;
	int repeats;
	px_usec ask_at;
	px_usec pause_us;
	px_usec behind_since; /* 0: no member is known to have applied it */
	bool wants_snapshot;
} Failing;

static Failing failing;

static px_slot lost_up_to = 0; /* slots that this node may have applied before a crash */
static bool lost_is_stored = true;
static px_usec resume_at = 0; /* after an error in here */

/*
 * ---- which errors count ----
 */

/* PostgreSQL reports a missing role with the SQLSTATE of a missing type.  'message_id' is not translated. */
static bool
is_missing_role(const ErrorData *edata)
{
	return edata->sqlerrcode == ERRCODE_UNDEFINED_OBJECT && edata->message_id != NULL &&
		   strstr(edata->message_id, "role ") != NULL;
}

/*
 * With these PostgreSQL rejects a statement or a malformed binary value, although their classes are otherwise about locks,
 * connections and files.  The extension uses them for what is missing or in the way on this node.
 */
static bool
is_rejected_by_postgres(const ErrorData *edata)
{
	if (edata->sqlerrcode == ERRCODE_LOCK_NOT_AVAILABLE || paxos_error_is_own(edata))
		return false;

	/* A dictionary's options may not fit its file. */
	if (edata->sqlerrcode == ERRCODE_CONFIG_FILE_ERROR)
		return edata->message_id != NULL && strstr(edata->message_id, "could not open") == NULL;
	return ERRCODE_TO_CATEGORY(edata->sqlerrcode) == ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE ||
		   edata->sqlerrcode == ERRCODE_PROTOCOL_VIOLATION;
}

/* It may pass, or an operator can fix it, and the command is not to blame. */
static bool
is_of_machine(const PaxosAttempt *attempt, const ErrorData *edata)
{
	/* A command can need more locks than a server has room for.  lower() reports a lack of memory for 512 MB. */
	if (paxos_error_of_lock_table(edata) ||
		(edata->sqlerrcode == ERRCODE_OUT_OF_MEMORY && paxos_error_of_data_type(edata)))
		return false;

	if (is_missing_role(edata))
		return true;

	/* An operator's order needs the promise of a write set's origin, and no other. */
	if (edata->sqlerrcode == ERRCODE_QUERY_CANCELED && paxos_running_barred().slot == attempt->slot)
		return attempt->set_origin != paxos_shared->node_id;

	/*
	 * A command can need a privilege, an object or a state that no node has, and only the vote tells whether one does.  The
	 * origin of a write set has had them, so a promise could only keep this node from retrying while the origin is away.
	 */
	if (edata->sqlerrcode == ERRCODE_INSUFFICIENT_PRIVILEGE ||
		edata->sqlerrcode == ERRCODE_UNDEFINED_OBJECT ||
		edata->sqlerrcode == ERRCODE_INVALID_SCHEMA_NAME || is_rejected_by_postgres(edata))
		return attempt->set_origin != 0;
	switch (ERRCODE_TO_CATEGORY(edata->sqlerrcode))
	{
		case ERRCODE_CONNECTION_EXCEPTION:                /* class 08 */
		case ERRCODE_INVALID_AUTHORIZATION_SPECIFICATION: /* 28 */
		case ERRCODE_TRANSACTION_ROLLBACK:                /* 40: deadlock */
		case ERRCODE_INSUFFICIENT_RESOURCES:              /* 53: disk, memory */
		case ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE:    /* 55: locks, versions, collations */
		case ERRCODE_OPERATOR_INTERVENTION:               /* 57 */
		case ERRCODE_SYSTEM_ERROR:                        /* 58: I/O, missing files */
		case ERRCODE_CONFIG_FILE_ERROR:                   /* F0 */
			return true;
		default:
			return edata->sqlerrcode == ERRCODE_DATA_CORRUPTED ||
				   edata->sqlerrcode == ERRCODE_INDEX_CORRUPTED;
	}
}

/* A local object that is missing or in the way would stop a snapshot, too. */
static bool
snapshot_may_help(int sqlstate)
{
	return ERRCODE_TO_CATEGORY(sqlstate) != ERRCODE_SYNTAX_ERROR_OR_ACCESS_RULE_VIOLATION &&
		   sqlstate != ERRCODE_INVALID_SCHEMA_NAME &&
		   ERRCODE_TO_CATEGORY(sqlstate) != ERRCODE_DEPENDENT_PRIVILEGE_DESCRIPTORS_STILL_EXIST;
}

/*
 * Builds before 1.2 did not record their crashes.  A cluster that they have left stuck is to come
 * free, so their commands are taken as never applied, except where that would be no accident: a
 * write set is committed on its origin without being applied from the log.
 */
static bool
may_have_applied(const PaxosAttempt *attempt)
{
	bool restarted;

	if (attempt->version >= PAXOS_VERSION_1_2)
		return attempt->slot <= lost_up_to;
	LWLockAcquire(paxos_proposer_lock, LW_SHARED);
	restarted = attempt->incarnation != paxos_shared->incarnation;
	LWLockRelease(paxos_proposer_lock);
	return attempt->set_origin == paxos_shared->node_id && restarted;
}

/*
 * ---- the command at hand ----
 */

static void
begin_failing(const PaxosFailureRecord *record)
{
	memset(&failing, 0, sizeof(failing));
	paxos_learner.quiet_until = 0;
	if (record != NULL)
	{
		failing.record = *record;
		failing.facts.self = paxos_shared->node_id;
		failing.facts.error = (uint32) record->sqlstate;
		failing.facts.set_origin = record->set_origin;
		failing.facts.promised = record->state == PX_RECORD_PROMISED;
	}
	LWLockAcquire(paxos_learner_lock, LW_EXCLUSIVE);
	paxos_shared->failure.failing_slot = failing.record.slot;
	paxos_shared->failure.failing_command = failing.record.command;
	LWLockRelease(paxos_learner_lock);
}

/* The promise for the first command that is not applied; NULL: there is none. */
static const PaxosFailureRecord *
first_promise(void)
{
	const PaxosFailureRecord *first = NULL;
	ListCell *lc;

	foreach (lc, paxos_failure_records)
	{
		const PaxosFailureRecord *record = lfirst(lc);

		if (record->state == PX_RECORD_PROMISED && record->slot > paxos_learner.committed.applied &&
			(first == NULL || record->slot < first->slot ||
			 (record->slot == first->slot && record->command < first->command)))
			first = record;
	}
	return first;
}

px_slot
paxos_failure_limit(void)
{
	const PaxosFailureRecord *promise;

	if (paxos_failure_records == NIL || paxos_witness)
		return PG_INT64_MAX;
	if (paxos_orders_overruling() != NULL)
		return 0;
	promise = first_promise();
	return promise != NULL ? promise->slot - 1 : PG_INT64_MAX;
}

void
paxos_failure_note(const PaxosAttempt *attempt, const ErrorData *edata)
{
	PaxosFailureRecord record = {
		.slot = attempt->slot,
		.command = attempt->command,
		.sqlstate = edata->sqlerrcode,
		.set_origin = attempt->set_origin,
	};
	const char *message = edata->message != NULL ? edata->message : "";

	/* It is failed already, and still throws. */
	if (paxos_failure_record_find(record.slot, record.command) != NULL)
		return;
	memcpy(record.message, message,
		   pg_mbcliplen(message, (int) strlen(message), sizeof(record.message) - 1));
	if (record.slot != failing.record.slot || record.command != failing.record.command ||
		record.sqlstate != failing.record.sqlstate)
	{
		begin_failing(&record);
		if (!is_of_machine(attempt, edata))
			paxos_learner.quiet_until = paxos_now_us() + GRACE_US;
	}
	failing.facts.of_machine = is_of_machine(attempt, edata);
	failing.facts.may_have_applied = may_have_applied(attempt);
	failing.repeats++;
}

void
paxos_failure_load(void)
{
	px_slot applied = paxos_learner.committed.applied;
	const PaxosFailureRecord *promise;
	px_slot log_end;

	lost_up_to = paxos_failure_records_load(applied);
	lost_is_stored = true;
	promise = paxos_witness ? NULL : first_promise();
	begin_failing(promise);
	paxos_orders_begin();

	LWLockAcquire(paxos_learner_lock, LW_SHARED);
	log_end = paxos_shared->failure.log_end_at_start;
	LWLockRelease(paxos_learner_lock);

	/* No WAL was replayed if the server had been shut down cleanly. */
	if (log_end != 0 && !paxos_witness && GetXLogReplayRecPtr(NULL) != InvalidXLogRecPtr)
	{
		px_slot lost = px_failure_lost_up_to(applied, log_end,
											 promise != NULL && promise->slot == applied + 1);

		lost_is_stored = lost <= Max(applied, lost_up_to);
		lost_up_to = Max(lost_up_to, lost);
	}
	paxos_running_load(lost_up_to, paxos_acceptor_look().chosen);
	if (lost_is_stored)
	{
		LWLockAcquire(paxos_learner_lock, LW_EXCLUSIVE);
		paxos_shared->failure.log_end_at_start = 0;
		LWLockRelease(paxos_learner_lock);
	}
}

/* Not while loading: the learner must get going on a full disk, to truncate the log. */
static void
store_lost(void)
{
	paxos_failure_store_lost(lost_up_to);
	lost_is_stored = true;
	LWLockAcquire(paxos_learner_lock, LW_EXCLUSIVE);
	paxos_shared->failure.log_end_at_start = 0;
	LWLockRelease(paxos_learner_lock);
}

/*
 * ---- decisions ----
 */

static void
set_promise(bool promised)
{
	PaxosFailureRecord record = failing.record;

	record.state = promised ? PX_RECORD_PROMISED : PX_RECORD_NONE;
	paxos_failure_record_store(&record, paxos_learner.committed.applied);
	failing.record = record;
	failing.facts.promised = promised;
	failing.pause_us = 0;
	if (promised)
		ereport(
			LOG,
			(errmsg("paxos learner: promised not to apply command %u of slot " UINT64_FORMAT ": %s",
					record.command, record.slot, record.message)));
	else
		ereport(LOG, (errmsg("paxos learner: retrying command %u of slot " UINT64_FORMAT
							 ", which another member has applied",
							 record.command, record.slot)));
}

/* This node gets past that command, but not past the slot. */
static void
join_promise(const px_report *earliest)
{
	PaxosFailureRecord record = {
		.slot = failing.record.slot,
		.command = earliest->earlier,
		.state = PX_RECORD_PROMISED,
		.sqlstate = (int) earliest->error,
	};

	/* That member has yet to hear that the command has failed. */
	if (paxos_failure_record_find(record.slot, record.command) != NULL)
		return;
	snprintf(record.message, sizeof(record.message), "node %u could not apply the command",
			 earliest->node);
	paxos_failure_record_store(&record, paxos_learner.committed.applied);
	begin_failing(&record);
}

/* Everybody may read the alarm.  The message may quote values, so it goes to the log alone. */
static void
announce(const PaxosFailureRecord *record)
{
	char *what = psprintf("command %u of slot " UINT64_FORMAT " failed with SQLSTATE %s, %s",
						  record->command, record->slot, unpack_sql_state(record->sqlstate),
						  record->state == PX_RECORD_FAILED ? "because no member could apply it"
															: "at the request of an operator");

	ereport(LOG, (errmsg("paxos learner: %s", what),
				  record->message[0] != '\0'
					  ? errdetail("The error on this node was: %s", record->message)
					  : 0));
	paxos_alarm_clear_range(PAXOS_ALARM_FAILED, 0, record->slot - 1);
	paxos_alarm_raise(PAXOS_ALARM_FAILED, record->slot, what);
}

/* The command has failed: make that durable, and go on with its slot at once. */
static void
record_failure(PaxosFailureRecord record, px_record state, int sqlstate)
{
	record.state = state;
	record.sqlstate = sqlstate;
	paxos_failure_record_store(&record, paxos_learner.committed.applied);
	if (state != PX_RECORD_FAILED)
		paxos_orders_begin();
	announce(&record);
	if (record.slot == failing.record.slot && record.command == failing.record.command)
	{
		begin_failing(first_promise());
		paxos_learner_forget_trouble();
	}
}

static void
ask_members(PaxosReports *reports)
{
	paxos_reports_begin(failing.record.slot, reports);
	for (int i = 0; i < reports->n; i++)
		paxos_report_ask(&failing.record, &reports->of[i]);
}

/* The node is stuck for want of these promises. */
static void
report_waiting(const PaxosReports *reports)
{
	StringInfoData why;
	const char *separator = "waiting for node ";

	initStringInfo(&why);
	for (int i = 0; i < reports->n; i++)
	{
		const px_report *r = &reports->of[i];

		if (r->elector && r->stance != PX_STANCE_PROMISED &&
			(r->stance != PX_STANCE_WITNESS || r->node == failing.record.set_origin))
		{
			appendStringInfo(&why, "%s%u", separator, r->node);
			separator = ", ";
		}
	}
	appendStringInfo(&why, "%s%s", why.len > 0 ? " to confirm the error: " : "",
					 failing.record.message);
	paxos_learner_stuck(failing.record.slot, why.data);
}

static void
fall_behind(void)
{
	px_usec now = paxos_now_us();

	failing.facts.applied_elsewhere = true;
	paxos_learner.quiet_until = 0;
	if (failing.behind_since == 0)
		failing.behind_since = now;
	else if (now >= failing.behind_since + BEHIND_US && snapshot_may_help(failing.record.sqlstate))
		failing.wants_snapshot = true;
}

/* Ask the members about the command at hand, and do what follows from their reports. */
static void
consult(void)
{
	PaxosReports reports;
	uint32 error = 0;
	px_failure_step step;

	ask_members(&reports);
	step = px_failure_next(&failing.facts, reports.of, reports.n, &error);
	if (step == PX_FAILURE_PROMISE)
	{
		set_promise(true);
		step = px_failure_next(&failing.facts, reports.of, reports.n, &error);
	}
	failing.pause_us = Min(Max(failing.pause_us * 2, ASK_FIRST_US), ASK_LAST_US);
	failing.ask_at = paxos_now_us() + failing.pause_us;

	switch (step)
	{
		case PX_FAILURE_PROMISE:
		case PX_FAILURE_RETRY:
			if (failing.facts.may_have_applied && failing.pause_us == ASK_FIRST_US)
				ereport(
					LOG,
					(errmsg(
						 "paxos learner: cannot promise not to apply command %u of slot " UINT64_FORMAT,
						 failing.record.command, failing.record.slot),
					 errdetail(
						 "This node may have applied it before a crash, and a client may have seen the result."),
					 errhint("If no member can apply it, call paxos_fail_command().")));
			break;
		case PX_FAILURE_JOIN:
			join_promise(px_failure_earliest(reports.of, reports.n));
			break;
		case PX_FAILURE_WAIT:
			report_waiting(&reports);
			break;
		case PX_FAILURE_RELEASE:
			set_promise(false);
			paxos_learner.retry_at = 0;
			if (first_promise() != NULL)
				begin_failing(first_promise());
			fall_behind();
			break;
		case PX_FAILURE_BEHIND:
			fall_behind();
			break;
		case PX_FAILURE_SNAPSHOT:
			failing.wants_snapshot = true;
			break;
		case PX_FAILURE_FAIL:
			record_failure(failing.record, PX_RECORD_FAILED, (int) error);
			break;
		case PX_FAILURE_FOLLOW:
			record_failure(failing.record, PX_RECORD_ORDERED, (int) error);
			break;
	}
}

static bool
consults(void)
{
	return failing.facts.promised || (failing.repeats >= REPEATS && !failing.facts.of_machine);
}

/*
 * ---- an operator's order ----
 */

/* Is the order refused only because that node is still in the command?  Then it is being interrupted. */
static bool
interrupts(px_order_result result, px_node node)
{
	if (result != PX_ORDER_PENDING && result != PX_ORDER_WRITE_SET)
		return false;
	if (node == paxos_shared->node_id)
		return paxos_running_barred().slot == failing.record.slot;
	return paxos_report_interrupt(&failing.record, node);
}

/* paxos_fail_command() has been called here.  Returns false if the answer has to wait. */
static bool
take_order(px_slot slot, uint64 number)
{
	PaxosFailureState *state = &paxos_shared->failure;
	PaxosCommandPlace barred = paxos_running_barred();
	const PaxosFailureRecord *known = paxos_failure_record_find(barred.slot, barred.command);
	bool is_failed = barred.slot == slot && known != NULL && px_record_fails(known->state);
	px_order_result result = PX_ORDER_NOT_STUCK;
	px_node who = 0;
	uint32 error = 0;
	bool waits = false;

	/* The interrupted command has yet to be tried alone, which tells that the error is its own. */
	if (barred.slot == slot && !is_failed && slot > paxos_learner.committed.applied &&
		(slot != failing.record.slot || barred.command != failing.record.command))
		return false;
	if (slot == failing.record.slot && paxos_orders_overruling() == NULL)
	{
		PaxosReports reports;

		ask_members(&reports);
		result =
			px_failure_order(&failing.facts, reports.of, reports.n, &reports.config, &error, &who);
		waits = interrupts(result, who);
		if (result == PX_ORDER_TAKEN)
			record_failure(failing.record, PX_RECORD_ORDERED, (int) error);
	}
	else if (is_failed)
		result = PX_ORDER_TAKEN; /* the members have been quicker */
	if (result == PX_ORDER_TAKEN)
		paxos_running_bar((PaxosCommandPlace){0});

	LWLockAcquire(paxos_learner_lock, LW_EXCLUSIVE);
	if (state->order_number == number)
	{
		if (!waits)
			state->order_slot = 0;
		state->order_result = result;
		state->order_node = who;
	}
	LWLockRelease(paxos_learner_lock);
	return !waits;
}

/* It has been called on another member, and one that knows of it has told this node. */
static void
hear_order(px_slot slot, uint32 command, int sqlstate)
{
	const PaxosFailureRecord *known = paxos_failure_record_find(slot, command);
	PaxosFailureRecord record;
	px_record state;

	if (known != NULL && known->state != PX_RECORD_PROMISED && known->state != PX_RECORD_FAILED)
		return;
	paxos_failure_record_reread(slot, command, &record);
	state = px_failure_told(record.state, slot, paxos_learner.committed.applied);
	if (slot == failing.record.slot && command == failing.record.command)
		record = failing.record;
	record_failure(record, state, sqlstate);
}

/* This node has applied the command, and stays out of service until it has loaded a snapshot. */
static void
report_overruled(const PaxosFailureRecord *order)
{
	char *why = psprintf("an operator has failed command %u of slot " UINT64_FORMAT
						 ", which this node may have applied; its tables are being replaced",
						 order->command, order->slot);

	if (paxos_alarm_highest(PAXOS_ALARM_DIVERGENCE) == 0)
		paxos_damage_diverged(order->slot, why);
	if (!paxos_shared->stuck)
		paxos_learner_stuck(paxos_learner.committed.applied + 1, why);
}

px_slot
paxos_failure_wants_snapshot(void)
{
	if (paxos_failure_records != NIL && paxos_orders_overruling() != NULL)
		return paxos_learner.committed.applied;
	return failing.wants_snapshot ? failing.record.slot : 0;
}

void
paxos_failure_snapshot_done(bool loaded)
{
	/* The slot is retried in between: the operator may have fixed the cause. */
	failing.wants_snapshot = false;
	failing.behind_since = 0;
	if (loaded && paxos_orders_overruling() != NULL)
	{
		paxos_orders_rebuilt();
		paxos_damage_agrees();
	}
}

/*
 * ---- the learner's loop ----
 */

static px_usec
earlier(px_usec a, px_usec b)
{
	return a == 0 || (b != 0 && b < a) ? b : a;
}

static px_usec
work(void)
{
	PaxosFailureState shared;
	const PaxosFailureRecord *overruling;
	px_usec next = 0;

	LWLockAcquire(paxos_learner_lock, LW_EXCLUSIVE);
	shared = paxos_shared->failure;
	paxos_shared->failure.told_slot = 0;
	LWLockRelease(paxos_learner_lock);

	if (!lost_is_stored)
		store_lost();
	if (failing.record.slot != 0 && failing.record.slot <= paxos_learner.committed.applied)
		begin_failing(first_promise());
	if (shared.told_slot != 0)
		hear_order(shared.told_slot, shared.told_command, shared.told_sqlstate);
	if (consults() && paxos_now_us() >= failing.ask_at)
		consult();
	if (shared.order_slot != 0 && !take_order(shared.order_slot, shared.order_number))
		next = paxos_now_us() + ORDER_AGAIN_US;
	next = earlier(next, paxos_orders_tell());

	overruling = paxos_orders_overruling();
	if (overruling != NULL)
		report_overruled(overruling);
	return consults() ? earlier(next, Max(failing.ask_at, 1)) : next;
}

px_usec
paxos_failure_work(void)
{
	static PaxosLogRate said;
	const volatile PaxosFailureState *shared = &paxos_shared->failure;
	volatile px_usec next = 0;

	paxos_alarm_expire(PAXOS_ALARM_FAILED, ALARM_STANDS_MS);

	/* Without the lock: who writes these sets the latch afterwards. */
	if (failing.record.slot == 0 && lost_is_stored && !paxos_orders_open() &&
		shared->told_slot == 0 && shared->order_slot == 0)
		return 0;

	/* While a session has its turn, the watermark is not known. */
	if (paxos_learner.turn_given || !paxos_learner.loaded)
		return paxos_now_us() + ASK_FIRST_US;
	if (paxos_now_us() < resume_at)
		return resume_at;

	MemoryContextReset(paxos_learner.batch_cxt);
	MemoryContextSwitchTo(paxos_learner.batch_cxt);
	PG_TRY();
	{
		next = work();
	}
	PG_CATCH();
	{
		ErrorData *edata = paxos_learner_take_error();

		paxos_report_close();
		if (paxos_may_log(&said, edata->message))
			ereport(LOG, (errmsg("paxos learner: could not decide about a failed command: %s",
								 edata->message)));
		FreeErrorData(edata);
		next = resume_at = paxos_now_us() + ASK_LAST_US;
	}
	PG_END_TRY();
	MemoryContextSwitchTo(TopMemoryContext);
	return next;
}
