/*
 * wait.c
 *	  The session's side of the queue: a command is sent and its outcome awaited, a read index is asked
 *	  for, a watermark is waited for.
 *
 * Waiting is done in the manner of syncrep.c: the one who answers changes the cell first and sets the
 * latch afterwards; the session resets its latch first and looks at the cell afterwards.  Interrupts
 * are held off while waiting and looked at by hand: an ordinary CHECK_FOR_INTERRUPTS() would tell the
 * client "canceled" of a command that may well take effect.
 *
 * State: whether a command of the statement at hand has been decided; whether a part of a write set is
 * in this session's cell while the session prepares the next one.
 */
#include "postgres.h"

#include "access/xact.h"
#include "miscadmin.h"
#include "storage/latch.h"
#include "storage/ipc.h"
#include "storage/pmsignal.h"
#include "storage/proc.h"
#include "storage/procsignal.h"
#include "tcop/tcopprot.h"
#include "utils/builtins.h"
#include "utils/dsa.h"
#include "utils/timeout.h"
#include "utils/uuid.h"

#include "base/compat.h"
#include "base/confidential.h"
#include "base/early_exit.h"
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
#include "session/missed_ddl.h"
#include "session/read_lease.h"
#include "session/wait.h"
#include "session/wait_state.h"

/* libpq/libpq.h, where this stands, wants the headers of GSSAPI installed. */
extern bool pq_check_connection(void);

/* Who does not wait for a result waits so long for the proposer to take the command. */
#define LEAVE_US UINT64CONST(500000)

/* A command with row locks is not given up sooner after it was sent. */
#define STAY_US UINT64CONST(1000000)
#define STAY_LOOK_US 10000

/* How often a command looks for room in a full queue. */
#define MEMORY_RETRY_US 20000

/* A session's command that is larger, because of the value of its lock, waits like a write. */
#define MOST_URGENT_BYTES 16384

bool paxos_command_decided = false;

static TimestampTz sent_in = 0; /* work_began_at() of the last command */

static uint32 command_event = 0;

static bool part_ahead = false; /* its answer has not been taken */
static bool set_left = false;   /* to the log, by the transaction that has just failed */
static uint32 read_event = 0;

/* ---- attaching ---- */

/*
 * This session's cell, free.  It is not free if an error of the surroundings
 * (out of memory, say) threw an earlier wait out of this file.
 */
static int
my_cell(void)
{
	int number = PaxosMyProcNumber();

	paxos_queue_attach();
	if (number < 0 || number >= paxos_queue->n_cells)
		elog(ERROR, "process number %d has no cell in the paxos queue", number);
	part_ahead = false;
	if (paxos_queue->cells[number].state != PAXOS_CELL_FREE)
	{
		LWLockAcquire(paxos_queue_lock, LW_EXCLUSIVE);
		paxos_cell_release(number);
		LWLockRelease(paxos_queue_lock);
	}
	return number;
}

/* ---- errors ---- */

/*
 * Does the learner apply what has been decided, without being stuck or unfit?  Then what waits for a slot
 * has been decided, or will be found not to be, when the learner is through: an index on a large
 * table takes its time, on this node and in front of everybody.
 */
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
static bool
may_wait_on(void)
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

/* A process that is exiting ignores further requests, so nothing could end its wait. */
static bool
is_terminating(void)
{
	return ProcDiePending || ClientConnectionLost || proc_exit_inprogress;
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
static char *
why_stuck(void)
{
	char why[PAXOS_ERROR_TEXT];
	px_slot slot;
	bool stuck;

	/* Without the lock: a write that just misses the change is like one that came earlier. */
	if (!*(volatile bool *) &paxos_shared->stuck)
		return NULL;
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
	char *why = why_stuck();

	if (why == NULL || MyBackendType == B_BG_WORKER)
		return;
	pg_atomic_fetch_add_u64(&paxos_shared->n_not_sent, 1);
	ereport(ERROR, (errcode(ERRCODE_CANNOT_CONNECT_NOW),
					errmsg("cannot write on a node that is stuck"), errdetail("%s", why),
					errhint("The command was not sent.  Retry it on another node, or later.")));
}

/* This node is no member any more; nothing was done, nor will be. */
static void
raise_no_member(const char *what)
{
	ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
					errmsg("this node is no longer an active member of its cluster"),
					errdetail("%s", what), errhint("See the column state of paxos.status.")));
}

/*
 * What is submitted, and so what giving up means: a command that has been numbered may
 * take effect; so may a write set, but one that has certainly lost.  A part of one has no
 * effect by itself: who gives up has done nothing.  A definition is a command that may take long
 * at its slot.
 */
typedef enum Submitted
{
	COMMAND,
	DEFINITION,
	WRITE_SET,
	LEFT_SET, /* the same, if its session can do without the transaction */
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

/* ---- session side ---- */

/*
 * Sleep until the latch is set or 'deadline' (0: none) comes.  Called with
 * interrupts held off: the caller looks at them by itself.
 */
static void
sleep_until(px_usec deadline, uint32 wait_event)
{
	long timeout_ms = -1;
	int events = WL_LATCH_SET | WL_POSTMASTER_DEATH;

	if (deadline != 0)
	{
		px_usec now = paxos_now_us();

		timeout_ms = now >= deadline ? 0 : (long) ((deadline - now + 999) / 1000);
		events |= WL_TIMEOUT;
	}
	events = WaitLatch(MyLatch, events, timeout_ms, wait_event);

	/* an exit within an exit leaves out what the first has yet to do */
	if ((events & WL_POSTMASTER_DEATH) != 0 && !proc_exit_inprogress)
		paxos_exit_without_postmaster();
	ResetLatch(MyLatch);

	/*
	 * A barrier must not wait for us, however long we wait: DROP DATABASE,
	 * among others, stands until every process has taken notice.
	 */
	if (ProcSignalBarrierPending)
		ProcessProcSignalBarrier();

	/*
	 * client_connection_check_interval holds here as anywhere: who waits without
	 * a bound for a majority must not keep a connection nobody is behind.
	 */
	if (CheckClientConnectionPending)
	{
		CheckClientConnectionPending = false;
		if (client_connection_check_interval > 0)
		{
			if (pq_check_connection())
				enable_timeout_after(CLIENT_CONNECTION_CHECK_TIMEOUT,
									 client_connection_check_interval);
			else
				ClientConnectionLost = InterruptPending = true;
		}
	}
}

static PaxosCellState
look(int number)
{
	PaxosCellState state;

	LWLockAcquire(paxos_queue_lock, LW_SHARED);
	state = paxos_queue->cells[number].state;
	LWLockRelease(paxos_queue_lock);
	return state;
}

/*
 * The session gives up.  Returns the state its cell was in; DONE and TURN leave the
 * cell alone, for then there is an answer after all.
 */
static PaxosCellState
give_up(int number)
{
	PaxosCellState state;

	LWLockAcquire(paxos_queue_lock, LW_EXCLUSIVE);
	state = paxos_queue->cells[number].state;
	if (state != PAXOS_CELL_DONE && state != PAXOS_CELL_TURN)
		paxos_cell_release(number);
	LWLockRelease(paxos_queue_lock);
	return state;
}

/*
 * False if the learner has not waited for it.  It is not woken: it has nothing to do
 * before the transaction has ended.
 */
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

static px_usec
deadline_from(px_usec start)
{
	return paxos_statement_timeout_ms == 0 ? 0
										   : start + (px_usec) paxos_statement_timeout_ms * 1000;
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

	/*
	 * A cancel request that came with the answer came too late: left alone, the
	 * next CHECK_FOR_INTERRUPTS() would say "canceled", which from here means
	 * "never sent", of a command that has been decided.
	 */
	paxos_cancel_postpone();

	reply = cell->reply;
	if (reply == PAXOS_REPLY_RESULT)
	{
		/* write sets have no effect yet, and a definition may begin anew (ddl/origin/retry.c) */
		paxos_command_decided = what == COMMAND;
		if (paxos_command_decided)
			paxos_doomed_decided();
		/* for want of memory here it has not failed either */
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
		raise_no_member("The command did not take effect and never will.");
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

/*
 * It is numbered, and its session stands in the way of an earlier slot: it gives back what it has
 * locked, and hears of the set when the log has come there.  False: it has its turn, or an answer.
 */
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

/* The patience is with a cluster that decides nothing, not with its work. */
static bool
extends_timeout(Submitted what)
{
	return (what == DEFINITION || paxos_row_locks == PAXOS_LOCKS_CLUSTER) && may_wait_on();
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

/* What becomes of it.  start: when it was sent; time counts from then on. */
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

	/*
	 * Made to give way.  Not sent, or one of its keys is among those of what it made
	 * way for, which stands at an earlier slot: then it has lost for certain.
	 */
	if (!is_command(what) &&
		((state == PAXOS_CELL_QUEUED && paxos_is_doomed() != PAXOS_NOT_DOOMED) ||
		 (state == PAXOS_CELL_NUMBERED && paxos_is_doomed() == PAXOS_DOOMED_LOST)))
		raise_doomed();

	if (state == PAXOS_CELL_QUEUED)
	{
		/*
		 * Withdrawn before it was numbered: it never takes effect, and an
		 * ordinary cancel says just that.
		 */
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
	part_ahead = true;
}

char *
paxos_submit_part_answer(Size *result_len)
{
	px_slot decided_at;

	if (!part_ahead)
		return NULL;
	part_ahead = false;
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

	/* What has no leader to go to stays: this session may be idle until long after there is one. */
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

/*
 * Wait for the cell, which is on its way to WAIT_APPLIED or there, to be DONE, and
 * return the state it was in last.  If that is another, it has been given up.
 */
static PaxosCellState
await_read(int number, px_usec deadline, bool outlasts_learner)
{
	bool waits = paxos_waits_begin(PAXOS_WAIT_CELL, 0);
	PaxosCellState state;

	while ((state = look(number)) != PAXOS_CELL_DONE)
	{
		if (outlasts_learner && state == PAXOS_CELL_WAIT_APPLIED && deadline != 0 &&
			paxos_now_us() >= deadline && may_wait_on())
			deadline = deadline_from(paxos_now_us());
		if (is_terminating() || QueryCancelPending || (deadline != 0 && paxos_now_us() >= deadline))
		{
			state = give_up(number);
			break;
		}
		sleep_until(deadline, paxos_wait_event(&read_event, "PaxosReadIndex"));
	}
	paxos_waits_end(waits);
	return state;
}

/* The answer to a read that is DONE; PAXOS_REPLY_RESULT: '*target' is applied here. */
static PaxosReplyKind
take_read(int number, px_slot *target)
{
	PaxosCell *cell = &paxos_queue->cells[number];
	PaxosReplyKind reply = cell->reply;

	*target = cell->target;
	LWLockAcquire(paxos_queue_lock, LW_EXCLUSIVE);
	paxos_cell_release(number);
	LWLockRelease(paxos_queue_lock);
	RESUME_INTERRUPTS();
	return reply;
}

/* A read that is given up has done nothing: an ordinary cancel will do. */
static px_slot
wait_for_read(int number, px_usec deadline)
{
	/* One server would be slow while it builds an index, but it would not fail. */
	PaxosCellState state = await_read(number, deadline, paxos_session_uses_cluster());
	px_slot target;

	if (state != PAXOS_CELL_DONE)
	{
		const char *why;

		RESUME_INTERRUPTS();
		if (!ProcDiePending && paxos_doomed_canceled())
			paxos_doomed_raise();
		CHECK_FOR_INTERRUPTS();
		why = why_stuck();
		if (state == PAXOS_CELL_WAIT_APPLIED)
			ereport(
				ERROR,
				(errcode(ERRCODE_CANNOT_CONNECT_NOW),
				 errmsg("this node did not catch up within %d ms", paxos_statement_timeout_ms),
				 errdetail(
					 "%s",
					 why != NULL
						 ? why
						 : "The read must wait until this node has applied what was acknowledged before it."),
				 errhint(
					 "See paxos.status for the lag of this node, and paxos.statement_timeout.")));
		ereport(
			ERROR,
			(errcode(ERRCODE_CANNOT_CONNECT_NOW),
			 errmsg("linearizable read was not confirmed within %d ms", paxos_statement_timeout_ms),
			 errdetail("%s", paxos_why_undecided()),
			 errhint("See paxos.members for the members that this node can reach, and "
					 "paxos.statement_timeout.  With paxos.read_consistency = local a SELECT reads "
					 "what this node has applied so far.")));
	}

	if (take_read(number, &target) != PAXOS_REPLY_RESULT)
		raise_no_member("What was acknowledged before the read may be missing here.");
	return target;
}

/* Its cell, with interrupts held off.  The read ends with the read index or with the mark, whichever is applied first. */
static int
begin_read(px_slot mark)
{
	int number = my_cell();

	HOLD_INTERRUPTS();
	LWLockAcquire(paxos_queue_lock, LW_EXCLUSIVE);
	paxos_queue->cells[number].generation++;
	paxos_queue->cells[number].mark = mark;
	paxos_cell_move(number, PAXOS_CELL_READ_WANTED);
	pg_memory_barrier();
	if (mark != 0 && pg_atomic_read_u64(&paxos_queue->applied) >= mark)
		paxos_cell_wait_applied(number, mark);
	LWLockRelease(paxos_queue_lock);
	paxos_wake_proposer();
	return number;
}

px_slot
paxos_wait_read_index(void)
{
	px_usec deadline = deadline_from(paxos_now_us());

	paxos_require_member();
	return wait_for_read(begin_read(0), deadline);
}

px_slot
paxos_wait_up_to_date(void)
{
	px_slot mark;
	PaxosLeaseCover cover;

	paxos_require_member();
	cover = paxos_read_lease_use(&mark);
	if (cover != PAXOS_LEASE_COVERS)
		mark = wait_for_read(begin_read(cover == PAXOS_LEASE_PENDING ? mark : 0),
							 deadline_from(paxos_now_us()));
	else if (pg_atomic_read_u64(&paxos_queue->applied) < mark)
		paxos_wait_applied(mark);
	paxos_missed_node_is_current();
	return mark;
}

px_slot
paxos_wait_for_mark(px_slot mark)
{
	if (pg_atomic_read_u64(&paxos_queue->applied) < mark)
		mark = wait_for_read(begin_read(mark), deadline_from(paxos_now_us()));
	paxos_missed_node_is_current();
	return mark;
}

/* Its cell, with interrupts held off; -1: nothing to wait for. */
static int
begin_wait_applied(px_slot upto)
{
	int number;

	if (pg_atomic_read_u64(&paxos_queue->applied) >= upto)
		return -1;
	number = my_cell();

	HOLD_INTERRUPTS();
	LWLockAcquire(paxos_queue_lock, LW_EXCLUSIVE);
	paxos_queue->cells[number].generation++;
	paxos_cell_wait_applied(number, upto);
	LWLockRelease(paxos_queue_lock);
	return number;
}

void
paxos_wait_applied(px_slot upto)
{
	px_usec deadline = deadline_from(paxos_now_us());
	int number;

	paxos_require_member();
	number = begin_wait_applied(upto);
	if (number >= 0)
		(void) wait_for_read(number, deadline);
}

static bool
read_in_time(int number, px_usec deadline)
{
	px_slot target;

	if (await_read(number, deadline, false) == PAXOS_CELL_DONE)
		return take_read(number, &target) == PAXOS_REPLY_RESULT;
	RESUME_INTERRUPTS();
	CHECK_FOR_INTERRUPTS();
	return false;
}

bool
paxos_applied_in_time(px_slot upto, px_usec deadline)
{
	int number;

	paxos_require_member();
	number = begin_wait_applied(upto);
	return number < 0 || read_in_time(number, deadline);
}

bool
paxos_up_to_date_in_time(px_usec deadline)
{
	px_slot mark;
	PaxosLeaseCover cover = paxos_read_lease_use(&mark);
	int number;

	if (cover != PAXOS_LEASE_COVERS)
		return read_in_time(begin_read(cover == PAXOS_LEASE_PENDING ? mark : 0), deadline);
	number = begin_wait_applied(mark);
	return number < 0 || read_in_time(number, deadline);
}

bool
paxos_caught_up_in_time(px_usec deadline)
{
	paxos_require_member();
	return read_in_time(begin_read(0), deadline);
}

bool
paxos_poll_read_index(void)
{
	static uint64 asked = 0; /* the generation of its cell */
	int number = PaxosMyProcNumber();
	PaxosCellState state = look(number);
	px_slot target;

	if (state == PAXOS_CELL_DONE && paxos_queue->cells[number].generation == asked)
	{
		HOLD_INTERRUPTS();
		return take_read(number, &target) == PAXOS_REPLY_RESULT;
	}
	if (state == PAXOS_CELL_FREE || state == PAXOS_CELL_DONE)
	{
		asked = paxos_queue->cells[begin_read(0)].generation;
		RESUME_INTERRUPTS();
	}
	return false;
}

bool
paxos_queue_fresh(px_usec since, px_slot *index)
{
	bool fresh;

	LWLockAcquire(paxos_queue_lock, LW_SHARED);
	*index = paxos_queue->fresh_index;
	fresh = paxos_queue->fresh_at != 0 && paxos_queue->fresh_at >= since;
	LWLockRelease(paxos_queue_lock);
	return fresh;
}

px_slot
paxos_queue_defined(void)
{
	return pg_atomic_read_u64(&paxos_queue->defined);
}
