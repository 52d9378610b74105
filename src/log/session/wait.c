/*
 * wait.c
 *	  A session sends a command through its cell of the queue, and waits for the outcome.
 *
 * As in syncrep.c, the process that answers changes the cell and then sets the latch.  The session resets its latch and then
 * looks at the cell.  It holds interrupts and checks them itself, because CHECK_FOR_INTERRUPTS() would report "canceled" for a
 * command that may still take effect.  Reads wait in the same way (session/read_wait.c).
 *
 * State: whether a command of the current statement has been decided, and whether a part of a write set is in the cell.
 */
#include "postgres.h"

#include "access/xact.h"
#include "miscadmin.h"
#include "storage/pmsignal.h"
#include "storage/proc.h"
#include "storage/procsignal.h"
#include "tcop/tcopprot.h"
#include "utils/dsa.h"
#include "utils/timeout.h"
#include "utils/uuid.h"

#include "base/compat.h"
#include "base/confidential.h"
#include "base/error.h"
#include "base/require.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/sql_function.h"
#include "command/compress.h"
#include "net/node_ids.h"
#include "session/cells.h"
#include "session/doomed.h"
#include "session/fitness.h"
#include "session/group_commit.h"
#include "session/late_cancel.h"
#include "session/own_cell.h"
#include "session/wait.h"
#include "session/wait_state.h"

/* How long a session that needs no result waits for the proposer to take its command. */
#define LEAVE_US UINT64CONST(500000)

/* A command with row locks is not given up sooner after it was sent. */
#define STAY_US UINT64CONST(1000000)
#define STAY_LOOK_US 10000

/* How often a command looks for room in a full queue. */
#define MEMORY_RETRY_US 20000

/* A session's command that is larger, because of the value of its lock, waits like a write. */
#define MOST_URGENT_BYTES 16384

bool paxos_command_decided = false;
bool paxos_part_ahead = false;

static TimestampTz sent_in = 0; /* work_began_at() of the last command */

static uint32 command_event = 0;

static bool set_left = false; /* the transaction has failed, but its set is still on its way */

/* Is the learner behind, but making progress?  One slot, such as that of an index on a large table, can take long. */
static bool
learner_at_work(void)
{
	px_slot chosen;
	bool at_work;

	LWLockAcquire(paxos_acceptor_lock, LW_SHARED);
	chosen = paxos_shared->acceptor.chosen;
	LWLockRelease(paxos_acceptor_lock);
	LWLockAcquire(paxos_learner_lock, LW_SHARED);
	at_work =
		paxos_shared->learner_procno >= 0 && !paxos_shared->stuck && chosen > paxos_shared->applied;
	LWLockRelease(paxos_learner_lock);
	return at_work && paxos_is_fit(paxos_shared->node_id);
}

/* May a wait outlast its timeout?  A learner that hangs makes its node unfit only if the leader grades the nodes. */
bool
paxos_may_wait_on(void)
{
	paxos_fitness_want();
	return learner_at_work();
}

static bool
knows_leader(void)
{
	px_node leader;

	LWLockAcquire(paxos_proposer_lock, LW_SHARED);
	leader = paxos_shared->leader;
	LWLockRelease(paxos_proposer_lock);
	return leader != 0;
}

char *
paxos_why_undecided(void)
{
	px_node leader;
	px_node self;
	bool running;
	bool ready;
	bool connected = false;

	LWLockAcquire(paxos_identity_lock, LW_SHARED);
	self = paxos_shared->node_id;
	LWLockRelease(paxos_identity_lock);

	LWLockAcquire(paxos_proposer_lock, LW_SHARED);
	running = paxos_shared->proposer_procno >= 0;
	leader = paxos_shared->leader;
	ready = paxos_shared->ready;
	for (int i = 0; i < paxos_shared->n_peers; i++)
	{
		if (paxos_shared->peers[i].node == leader)
			connected = paxos_shared->peers[i].connected;
	}
	LWLockRelease(paxos_proposer_lock);

	if (!running)
		return pstrdup("The paxos proposer process of this node is not running.");
	if (leader == 0)
		return pstrdup("This node knows of no leader: fewer than a majority of the "
					   "members can be reached, or an election is under way.");
	if (leader == self)
		return pstrdup(
			ready ? "This node leads, but a majority of the members does not answer in time."
				  : "This node has just become leader and is not ready yet.");
	if (!connected)
		return psprintf("The leader, node %d, cannot be reached from this node.",
						paxos_shown_id(leader));
	return psprintf("The leader, node %d, did not answer in time.", paxos_shown_id(leader));
}

static void
raise_not_sent(void)
{
	pg_atomic_fetch_add_u64(&paxos_shared->n_not_sent, 1);
	ereport(ERROR,
			(errcode(ERRCODE_CANNOT_CONNECT_NOW),
			 errmsg("command was not sent within %d ms", paxos_statement_timeout_ms),
			 errdetail("%s", knows_leader() && learner_at_work()
								 ? "This node is still applying earlier commands."
								 : paxos_why_undecided()),
			 errhint("The command did not take effect and never will: it is safe to retry.  See "
					 "paxos.members for the members that this node can reach, and "
					 "paxos.statement_timeout.")));
}

/* Why this node cannot apply the log, as a sentence; NULL: it is not stuck. */
char *
paxos_why_stuck(void)
{
	char why[PAXOS_ERROR_TEXT];
	px_slot slot;
	bool stuck;

	LWLockAcquire(paxos_learner_lock, LW_SHARED);
	stuck = paxos_shared->stuck;
	slot = paxos_shared->stuck_slot;
	strlcpy(why, paxos_shared->stuck_why, sizeof(why));
	LWLockRelease(paxos_learner_lock);
	if (!stuck)
		return NULL;
	return psprintf("This node cannot apply slot " UINT64_FORMAT ": %s.", slot,
					paxos_confidential_message(why));
}

/*
 * The other members would apply the command, but its result comes from this node's learner.
 * Workers go on sending: they expect to be left without an answer.
 */
void
paxos_refuse_if_stuck(void)
{
	/* Without the lock: a write that just misses the change is like one that came earlier. */
	char *why = *(volatile bool *) &paxos_shared->stuck ? paxos_why_stuck() : NULL;

	if (why == NULL || MyBackendType == B_BG_WORKER)
		return;
	pg_atomic_fetch_add_u64(&paxos_shared->n_not_sent, 1);
	ereport(ERROR, (errcode(ERRCODE_CANNOT_CONNECT_NOW),
					errmsg("cannot write on a node that is stuck"), errdetail("%s", why),
					errhint("The command was not sent.  Retry it on another node, or later.")));
}

/* This node is no member any more; nothing was done, nor will be. */
void
paxos_raise_no_member(const char *what)
{
	ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
					errmsg("this node is no longer an active member of its cluster"),
					errdetail("%s", what), errhint("See the column state of paxos.status.")));
}

/*
 * This decides what a timeout means.  A command that the proposer has numbered may still take effect, and so may a write set
 * that is not known to conflict.  A part of a write set has no effect by itself.  A definition may take long at its slot.
 */
typedef enum Submitted
{
	COMMAND,
	DEFINITION,
	WRITE_SET,
	LEFT_SET, /* a write set that the learner can apply after its transaction has been rolled back */
	SET_PART
} Submitted;

static bool
is_command(Submitted what)
{
	return what == COMMAND || what == DEFINITION;
}

static void
raise_unknown(const char *why, Submitted what, const pg_uuid_t *request_id)
{
	char *id = NULL;

	if (request_id != NULL)
		id = paxos_uuid_text(request_id);
	pg_atomic_fetch_add_u64(&paxos_shared->n_unknown_outcomes, 1);
	if (what == DEFINITION)
		ereport(ERROR,
				(errcode(ERRCODE_T_R_STATEMENT_COMPLETION_UNKNOWN),
				 errmsg("outcome of the statement is unknown: %s", why),
				 errdetail("It was sent with request id %s and may or may not take effect, on all "
						   "nodes or none.",
						   id),
				 errhint("Call paxos_outcome('%s') to learn the outcome.", id)));
	if (id != NULL)
		ereport(ERROR,
				(errcode(ERRCODE_T_R_STATEMENT_COMPLETION_UNKNOWN),
				 errmsg("outcome of the command is unknown: %s", why),
				 errdetail(
					 "The command with request id %s was sent and may or may not take effect.", id),
				 errhint("Call the same function again with this request id to learn the "
						 "outcome, or call paxos_outcome('%s').",
						 id)));
	if (what == WRITE_SET || what == LEFT_SET)
		ereport(ERROR,
				(errcode(ERRCODE_T_R_STATEMENT_COMPLETION_UNKNOWN),
				 errmsg("outcome of the transaction is unknown: %s", why),
				 errdetail("Its changes were sent and may or may not take effect, all or none."),
				 errhint("Call paxos_barrier(), and then check whether the changes are there.  "
						 "A row that identifies the transaction makes this check reliable.")));
	ereport(
		ERROR,
		(errcode(ERRCODE_T_R_STATEMENT_COMPLETION_UNKNOWN),
		 errmsg("outcome of the command is unknown: %s", why),
		 errdetail("The command was sent and may or may not take effect.  It had no request id."),
		 errhint("Call paxos_barrier(), and then read the row.  Pass a request_id to be able to "
				 "retry safely.")));
}

/* False if the learner has withdrawn the turn.  It is not woken, because it has nothing to do until the transaction ends. */
static bool
take_turn(int number)
{
	bool taken;

	LWLockAcquire(paxos_queue_lock, LW_EXCLUSIVE);
	taken = paxos_queue->cells[number].state == PAXOS_CELL_TURN;
	if (taken)
		paxos_cell_move(number, PAXOS_CELL_COMMITTING);
	LWLockRelease(paxos_queue_lock);
	return taken;
}

void
paxos_queue_end_turn(void)
{
	int number = PaxosMyProcNumber();

	LWLockAcquire(paxos_queue_lock, LW_EXCLUSIVE);
	if (paxos_queue->cells[number].state == PAXOS_CELL_COMMITTING)
		paxos_cell_release(number);
	LWLockRelease(paxos_queue_lock);
	paxos_wake_learner();
}

static bool
takes_part(void)
{
	bool does;

	LWLockAcquire(paxos_identity_lock, LW_SHARED);
	does = paxos_takes_part(paxos_shared->membership);
	LWLockRelease(paxos_identity_lock);
	return does;
}

static void
raise_doomed(void)
{
	RESUME_INTERRUPTS();
	paxos_doomed_raise();
}

/* Interrupts are held, and its cell is DONE. */
static char *
take_answer(int number, Submitted what, const pg_uuid_t *request_id, Size *result_len,
			px_slot *decided_at)
{
	PaxosCell *cell = &paxos_queue->cells[number];
	PaxosReplyKind reply;
	char *result = NULL;

	/* A cancellation is too late now.  Its error would tell the client that the command was never sent. */
	paxos_cancel_postpone();

	reply = cell->reply;
	if (reply == PAXOS_REPLY_RESULT)
	{
		/* write sets have no effect yet, and a definition may begin anew (ddl/origin/retry.c) */
		paxos_command_decided = what == COMMAND;
		if (paxos_command_decided)
			paxos_doomed_decided();
		/* An ordinary error for lack of memory would suggest that the command has failed. */
		result = palloc_extended(cell->len + 1, MCXT_ALLOC_HUGE | MCXT_ALLOC_NO_OOM);
		if (result != NULL)
		{
			memcpy(result, paxos_cell_bytes(cell), cell->len);
			result[cell->len] = '\0';
			*result_len = cell->len;
			*decided_at = cell->decided_at;
		}
	}
	LWLockAcquire(paxos_queue_lock, LW_EXCLUSIVE);
	if (what == COMMAND && reply == PAXOS_REPLY_RESULT)
		paxos_group_commit_woke(number, paxos_now_us());
	paxos_cell_release(number);
	LWLockRelease(paxos_queue_lock);
	RESUME_INTERRUPTS();

	if (reply == PAXOS_REPLY_NO_MEMBER)
		paxos_raise_no_member("The command did not take effect and never will.");
	if (reply == PAXOS_REPLY_NEVER)
		ereport(ERROR,
				(errcode(ERRCODE_CANNOT_CONNECT_NOW),
				 errmsg("command was lost by a restart of the paxos proposer"),
				 errdetail("Its batch never became part of the log."),
				 errhint("The command did not take effect and never will: it is safe to retry.")));
	if (what == SET_PART && result == NULL)
		ereport(ERROR,
				(errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
				 errmsg("the write set of the transaction was lost in transit"),
				 errdetail("A paxos worker of this node was restarted, or memory was short."),
				 errhint("The transaction might succeed if retried.")));
	if (reply == PAXOS_REPLY_UNKNOWN)
		raise_unknown(
			takes_part()
				? "its result was lost by a restart of a paxos worker, or did not fit into paxos.queue_memory"
				: "this node is no longer an active member of its cluster",
			what, request_id);
	if (result == NULL)
		raise_unknown("there is not enough memory for its result", what, request_id);

	return result;
}

/* Leaves a numbered set to the learner, so that the session can release locks that block an earlier slot.  False: too late. */
static bool
leave_set(int number)
{
	bool left;

	LWLockAcquire(paxos_queue_lock, LW_EXCLUSIVE);
	left = paxos_queue->cells[number].state == PAXOS_CELL_NUMBERED;
	if (left)
		paxos_queue->cells[number].alone = false;
	LWLockRelease(paxos_queue_lock);
	return left;
}

/* Copy a command to a free cell, which only its session touches.  False: there is no room in the queue's memory. */
static bool
copy_command(PaxosCell *cell, const char *command, Size len, dsa_pointer *bytes)
{
	*bytes = InvalidDsaPointer;
	if (len <= PAXOS_CELL_BYTES)
	{
		memcpy(cell->here, command, len);
		return true;
	}
	*bytes = dsa_allocate_extended(paxos_queue_area, len, DSA_ALLOC_NO_OOM | DSA_ALLOC_HUGE);
	if (*bytes == InvalidDsaPointer)
		return false;
	memcpy(dsa_get_address(paxos_queue_area, *bytes), command, len);
	return true;
}

/* The timeout is meant for a cluster that decides nothing, and not for a learner that is busy. */
static bool
extends_timeout(Submitted what)
{
	return (what == DEFINITION || paxos_row_locks == PAXOS_LOCKS_CLUSTER) && paxos_may_wait_on();
}

/* Half of the memory is left for urgent commands, results, and what other nodes forward. */
static bool
may_use_memory(Size len)
{
	return len <= PAXOS_CELL_BYTES ||
		   pg_atomic_read_u64(&paxos_queue->queued_bytes) + len <= paxos_queue->area_bytes / 2;
}

static void
wait_for_memory(Size len, Submitted what, px_usec *deadline)
{
	paxos_refuse_if_stuck();
	if (extends_timeout(what))
		*deadline = deadline_from(paxos_now_us());
	if (!INTERRUPTS_CAN_BE_PROCESSED() || (*deadline != 0 && paxos_now_us() >= *deadline))
		ereport(
			ERROR,
			(errcode(ERRCODE_CONFIGURATION_LIMIT_EXCEEDED),
			 errmsg("queue of the replicated log is full"),
			 errdetail("There is no room for a command of %zu bytes in paxos.queue_memory.", len),
			 errhint("The command was not sent.  Retry later, or raise paxos.queue_memory.")));
	sleep_until(paxos_now_us() + MEMORY_RETRY_US, paxos_wait_event(&command_event, "PaxosCommand"));
	if (!is_command(what) && paxos_is_doomed() != PAXOS_NOT_DOOMED)
		paxos_doomed_raise();
	CHECK_FOR_INTERRUPTS();
}

/* A procedure can have many transactions in one statement. */
static TimestampTz
work_began_at(void)
{
	return Max(GetCurrentStatementStartTimestamp(), GetCurrentTransactionStartTimestamp());
}

bool
paxos_statement_has_sent(void)
{
	return sent_in == work_began_at();
}

/* Put a command into this session's cell, for the proposer. */
static void
enqueue(const char *command, Size len, Submitted what, bool urgent)
{
	px_usec deadline = deadline_from(paxos_now_us());
	const char *packed;
	bool waits = false;
	bool released;
	int number;
	PaxosCell *cell;
	dsa_pointer bytes;

	paxos_require_member();
	paxos_refuse_if_stuck();
	if (len > PX_MAX_COMMAND_BYTES)
		ereport(ERROR,
				(errcode(ERRCODE_PROGRAM_LIMIT_EXCEEDED),
				 errmsg("command is too large for the replicated log"),
				 errdetail("It has %zu bytes; the limit is %d.", len, PX_MAX_COMMAND_BYTES)));

	/* The keeper sends no heartbeat while it waits. */
	urgent =
		(urgent && len <= MOST_URGENT_BYTES) || PaxosMyProcNumber() == paxos_shared->keeper_procno;
	if (!urgent && paxos_shared->full_witness != 0)
		ereport(
			ERROR,
			(errcode(ERRCODE_DISK_FULL), errmsg("the witness has no room for more writes"),
			 errdetail("It keeps all writes that a data node lacks."),
			 errhint(
				 "Bring back or remove the data node that is down or lags; see paxos.alarms.")));
	packed = paxos_command_pack(command, &len);
	number = my_cell();
	cell = &paxos_queue->cells[number];
	while (!((urgent || may_use_memory(len)) && copy_command(cell, packed, len, &bytes)))
	{
		waits |= paxos_waits_begin(PAXOS_WAIT_MEMORY, 0);
		wait_for_memory(len, what, &deadline);
	}
	paxos_waits_end(waits);
	if (packed != command)
		pfree(unconstify(char *, packed));

	sent_in = work_began_at();
	LWLockAcquire(paxos_queue_lock, LW_EXCLUSIVE);
	cell->generation++;
	cell->len = len;
	cell->bytes = bytes;
	cell->alone = what == WRITE_SET || what == LEFT_SET;
	cell->urgent = urgent;
	paxos_cell_move(number, PAXOS_CELL_QUEUED);
	released = paxos_group_commit_arrive(number, what != COMMAND, paxos_now_us());
	LWLockRelease(paxos_queue_lock);
	if (released)
		paxos_wake_proposer_for_crowd();
	else
		paxos_wake_proposer_for_commands();
}

static px_usec caught_up_at = 0;

/* A part can have been sent before 'start'. */
static void
note_caught_up(Submitted what, px_usec start)
{
	if (what != SET_PART)
		caught_up_at = start;
}

px_usec
paxos_caught_up_at(void)
{
	return caught_up_at;
}

/*
 * A session that gives up releases its row locks.  If its command then takes effect, the next holder has read an old
 * row, and fails.  So it stays a moment for the outcome.  Without a proposer, no release is sent.
 */
static bool
stays_for_outcome(Submitted what, PaxosCellState state, px_usec start)
{
	return state == PAXOS_CELL_NUMBERED && what != SET_PART &&
		   paxos_row_locks == PAXOS_LOCKS_CLUSTER && paxos_is_doomed() == PAXOS_NOT_DOOMED &&
		   *(volatile int *) &paxos_shared->proposer_procno >= 0 &&
		   paxos_now_us() < start + STAY_US;
}

/* The timeout counts from 'start', when the command was sent. */
static char *
await_outcome(Submitted what, px_usec start, const pg_uuid_t *request_id, Size *result_len,
			  px_slot *decided_at)
{
	int number = PaxosMyProcNumber();
	px_usec deadline = deadline_from(start);
	PaxosCellState state;
	char *result;
	const char *why = NULL;
	bool waits = paxos_waits_begin(PAXOS_WAIT_CELL, 0);

	HOLD_INTERRUPTS();
	for (;;)
	{
		state = look(number);
		if (state == PAXOS_CELL_TURN && take_turn(number))
		{
			paxos_waits_end(waits);
			note_caught_up(what, start);
			return NULL; /* interrupts stay held */
		}
		if (state == PAXOS_CELL_TURN)
			continue;
		if (state == PAXOS_CELL_DONE)
			break;
		if (what == LEFT_SET && paxos_is_doomed() == PAXOS_DOOMED_UNKNOWN && leave_set(number))
		{
			set_left = true;
			raise_doomed();
		}
		if (!is_command(what) && paxos_is_doomed() != PAXOS_NOT_DOOMED)
			why = "the transaction blocked a change from another node";
		else if (is_terminating())
			why = "the connection is being terminated";
		else if (QueryCancelPending)
		{
			if (!get_timeout_indicator(STATEMENT_TIMEOUT, false) &&
				paxos_doomed_canceled_in_vain(is_command(what) ? start
															   : paxos_doomed_registered_at()))
			{
				QueryCancelPending = false;
				continue;
			}
			why = "the wait for it was canceled";
		}
		else if (deadline != 0 && paxos_now_us() >= deadline)
		{
			if (extends_timeout(what))
			{
				deadline = deadline_from(paxos_now_us());
				continue;
			}
			why = psprintf("no result came within %d ms", paxos_statement_timeout_ms);
		}
		if (why != NULL && stays_for_outcome(what, state, start))
		{
			sleep_until(paxos_now_us() + STAY_LOOK_US,
						paxos_wait_event(&command_event, "PaxosCommand"));
			continue;
		}
		if (why != NULL)
		{
			state = give_up(number);
			if (state == PAXOS_CELL_TURN)
			{
				why = NULL;
				continue;
			}
			break;
		}
		sleep_until(deadline, paxos_wait_event(&command_event, "PaxosCommand"));
	}
	paxos_waits_end(waits);

	if (what == SET_PART && state == PAXOS_CELL_NUMBERED)
		state = PAXOS_CELL_QUEUED;

	/* The learner has ended the transaction.  Its set has certainly failed if it is unsent, or conflicts with the earlier slot. */
	if (!is_command(what) &&
		((state == PAXOS_CELL_QUEUED && paxos_is_doomed() != PAXOS_NOT_DOOMED) ||
		 (state == PAXOS_CELL_NUMBERED && paxos_is_doomed() == PAXOS_DOOMED_LOST)))
		raise_doomed();

	if (state == PAXOS_CELL_QUEUED)
	{
		/* It was withdrawn before it was numbered, so it never takes effect. */
		RESUME_INTERRUPTS();
		CHECK_FOR_INTERRUPTS();
		raise_not_sent();
	}
	if (state == PAXOS_CELL_NUMBERED)
	{
		/*
		 * An ordinary cancel would let the client believe that nothing
		 * happened.  So this error takes its place; a request to
		 * terminate stays and ends the session after this error.
		 */
		paxos_cancel_postpone();
		RESUME_INTERRUPTS();
		raise_unknown(why, what, request_id);
	}
	PX_ASSERT(state == PAXOS_CELL_DONE);

	result = take_answer(number, what, request_id, result_len, decided_at);
	paxos_histogram_add(&paxos_shared->commit_us, paxos_now_us() - start);
	note_caught_up(what, start);
	return result;
}

static char *
submit(const char *command, Size len, const pg_uuid_t *request_id, Submitted what, bool urgent,
	   Size *result_len, px_slot *decided_at)
{
	px_usec start = paxos_now_us();

	enqueue(command, len, what, urgent);
	return await_outcome(what, start, request_id, result_len, decided_at);
}

char *
paxos_submit(const char *command, Size len, bool urgent, const pg_uuid_t *request_id,
			 Size *result_len, px_slot *decided_at)
{
	return submit(command, len, request_id, COMMAND, urgent, result_len, decided_at);
}

char *
paxos_submit_definition(const char *command, Size len, const pg_uuid_t *request_id,
						Size *result_len, px_slot *decided_at)
{
	return submit(command, len, request_id, DEFINITION, false, result_len, decided_at);
}

char *
paxos_submit_set(const char *command, Size len, bool may_be_left, void (*meanwhile)(void),
				 Size *result_len, px_slot *decided_at)
{
	Submitted what = may_be_left ? LEFT_SET : WRITE_SET;
	px_usec start = paxos_now_us();

	enqueue(command, len, what, false);
	meanwhile();
	return await_outcome(what, start, NULL, result_len, decided_at);
}

bool
paxos_set_was_left(void)
{
	bool left = set_left;

	set_left = false;
	return left;
}

char *
paxos_submit_hear(Size *result_len, px_slot *decided_at)
{
	int number = PaxosMyProcNumber();
	px_usec start = paxos_now_us();
	px_usec deadline = deadline_from(start);
	const char *why = NULL;

	HOLD_INTERRUPTS();
	while (look(number) != PAXOS_CELL_DONE)
	{
		if (is_terminating())
			why = "the connection is being terminated";
		else if (QueryCancelPending && !get_timeout_indicator(STATEMENT_TIMEOUT, false) &&
				 paxos_doomed_canceled_in_vain(start))
			QueryCancelPending = false;
		else if (QueryCancelPending)
			why = "the wait for it was canceled";
		else if (deadline != 0 && paxos_now_us() >= deadline)
			why = psprintf("no result came within %d ms", paxos_statement_timeout_ms);
		if (why != NULL && give_up(number) == PAXOS_CELL_DONE)
			break;
		if (why != NULL)
		{
			paxos_cancel_postpone();
			RESUME_INTERRUPTS();
			raise_unknown(why, LEFT_SET, NULL);
		}
		sleep_until(deadline, paxos_wait_event(&command_event, "PaxosCommand"));
	}
	return take_answer(number, LEFT_SET, NULL, result_len, decided_at);
}

char *
paxos_submit_part(const char *command, Size len, bool urgent, Size *result_len)
{
	px_slot decided_at;

	return submit(command, len, NULL, SET_PART, urgent, result_len, &decided_at);
}

void
paxos_submit_part_ahead(const char *command, Size len)
{
	enqueue(command, len, SET_PART, false);
	paxos_part_ahead = true;
}

char *
paxos_submit_part_answer(Size *result_len)
{
	px_slot decided_at;

	if (!paxos_part_ahead)
		return NULL;
	paxos_part_ahead = false;
	return await_outcome(SET_PART, paxos_now_us(), NULL, result_len, &decided_at);
}

bool
paxos_submit_and_leave(const char *command, Size len, bool decided)
{
	px_usec deadline = paxos_now_us() + LEAVE_US;
	int number;
	PaxosCell *cell;
	PaxosCellState state;
	dsa_pointer bytes;
	bool done;

	if (len > PX_MAX_COMMAND_BYTES || paxos_queue == NULL)
		return false;
	HOLD_INTERRUPTS();
	number = my_cell();
	cell = &paxos_queue->cells[number];
	if (!copy_command(cell, command, len, &bytes))
	{
		RESUME_INTERRUPTS();
		return false;
	}
	LWLockAcquire(paxos_queue_lock, LW_EXCLUSIVE);
	cell->generation++;
	cell->len = len;
	cell->bytes = bytes;
	cell->alone = false;
	cell->urgent = true;
	paxos_cell_move(number, PAXOS_CELL_QUEUED);
	LWLockRelease(paxos_queue_lock);
	paxos_wake_proposer_for_commands();
	while (((state = look(number)) == PAXOS_CELL_QUEUED ||
			(decided && state == PAXOS_CELL_NUMBERED)) &&
		   paxos_now_us() < deadline && PostmasterIsAlive())
		sleep_until(deadline, paxos_wait_event(&command_event, "PaxosCommand"));
	LWLockAcquire(paxos_queue_lock, LW_EXCLUSIVE);
	if (decided)
		done = cell->state == PAXOS_CELL_DONE && cell->reply == PAXOS_REPLY_RESULT;
	else
		done = cell->state != PAXOS_CELL_QUEUED;

	/* Without a leader the command stays queued, because this session may be idle when there is one. */
	if (cell->state == PAXOS_CELL_QUEUED)
		cell->abandoned = true;
	else
		paxos_cell_release(number);
	LWLockRelease(paxos_queue_lock);
	RESUME_INTERRUPTS();
	return done;
}

bool
paxos_submit_is_queued(void)
{
	return look(PaxosMyProcNumber()) == PAXOS_CELL_QUEUED;
}
