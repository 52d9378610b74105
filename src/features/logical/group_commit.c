/*
 * group_commit.c
 *	  Transactions of a publisher that have already arrived are committed together, in one write set.
 *
 * PostgreSQL's worker has no hook for this, but it gets its messages through WalReceiverFunctions.  When a COMMIT is due and all
 * of the next transaction has arrived, the COMMIT is withheld.  The worker then goes on in the same local transaction, and
 * commits the *group* with the LSN of its last member.  It sees every BEGIN, from which it takes the LSN for its errors and
 * for tables that are being synchronized.  Nothing here waits for the publisher.
 *
 * The worker confirms all that it has received when it gets a keepalive or finds no message.  So a group withholds
 * keepalives, too, and takes only complete transactions.
 *
 * An error takes the earlier members with it.  It is therefore not reported as the subscription's, and does not disable that.  The
 * worker exits, and its successor commits one transaction at a time until it has passed the failed one.
 *
 * Triggers and change feeds could tell that transactions are merged: by now(), by the transaction ID, or by a row that is
 * inserted and deleted again.  So a transaction that meets either is the last of its group.
 *
 * State: of this process, and the failures in shared memory.  If one of those is lost, its group fails once more.
 */
#include "postgres.h"

#include "access/relation.h"
#include "access/xact.h"
#include "commands/trigger.h"
#include "replication/logicallauncher.h"
#include "replication/logicalproto.h"
#include "replication/logicalworker.h"
#include "replication/walreceiver.h"
#include "replication/worker_internal.h"
#include "storage/ipc.h"
#include "storage/proc.h"
#include "storage/shmem.h"
#include "storage/spin.h"
#include "utils/guc.h"
#include "utils/inval.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/syscache.h"

#include "base/compat.h"
#include "base/shmem.h"
#include "feed/capture.h"
#include "logical/group_commit.h"
#include "logical/subscribed.h"
#include "writeset/capture.h"
#include "writeset/propose.h"

/* A group takes no further member beyond these.  They bound the time for which it holds locks and answers no keepalive. */
#define MAX_MEMBERS 1000
#define MAX_GROUP_US 200000

/* A larger transaction begins a group of its own. */
#define MAX_AHEAD_BYTES (1024 * 1024)

/* The streaming protocol.  A logical message follows a header with two positions and a time. */
#define XLOG_DATA 'w'
#define KEEPALIVE 'k'
#define DATA_HEADER_BYTES (1 + 3 * (int) sizeof(int64))

typedef struct Message
{
	int len; /* negative: the stream has ended */
	char data[FLEXIBLE_ARRAY_MEMBER];
} Message;

typedef struct Failure
{
	Oid subscription;
	Oid relid; /* as in LogicalRepWorker */
	int n_withheld;
} Failure;

typedef struct Failures
{
	slock_t mutex; /* guards the rest */
	int next;      /* the oldest, which is replaced next */
	Failure of[FLEXIBLE_ARRAY_MEMBER];
} Failures;

static Failures *failures;

static walrcv_receive_fn receive_from_publisher = NULL;
static List *ahead = NIL;             /* messages that the worker has not got yet */
static ErrorData *error_ahead = NULL; /* what has come after them */
static Message *delivered = NULL;     /* valid until the worker asks for the next */
static int n_singly = 0;              /* COMMIT messages that are still to pass after a failure */
static bool knows_tables = false;
static bool fills_local_table;

static struct
{
	int n_withheld;   /* COMMIT messages */
	px_usec began;    /* when the first was */
	int lock_timeout; /* the setting before that */
	bool has_run_statement;
	bool has_failed; /* it was aborted with more than one */
} group;

/* ---- failures ---- */

static int
n_failures(void)
{
	return Max(max_logical_replication_workers, 1);
}

Size
paxos_group_shmem_size(void)
{
	return offsetof(Failures, of) + sizeof(Failure) * n_failures();
}

void
paxos_group_shmem_init(void)
{
	bool found;

	failures = ShmemInitStruct("paxos failed groups", paxos_group_shmem_size(), &found);
	if (found)
		return;
	memset(failures, 0, paxos_group_shmem_size());
	SpinLockInit(&failures->mutex);
}

/* Under the mutex.  NULL if there is none. */
static Failure *
own_failure(void)
{
	for (int i = 0; i < n_failures(); i++)
	{
		if (failures->of[i].subscription == MyLogicalRepWorker->subid &&
			failures->of[i].relid == MyLogicalRepWorker->relid)
			return &failures->of[i];
	}
	return NULL;
}

/* Returns its n_withheld, or 0. */
static int
take_failure(void)
{
	Failure *failure;
	int n = 0;

	SpinLockAcquire(&failures->mutex);
	if ((failure = own_failure()) != NULL)
	{
		n = failure->n_withheld;
		failure->n_withheld = 0;
	}
	SpinLockRelease(&failures->mutex);
	return n;
}

static void
note_failure(void)
{
	Failure *failure;

	group.has_failed = true;
	SpinLockAcquire(&failures->mutex);
	if ((failure = own_failure()) == NULL)
	{
		failure = &failures->of[failures->next];
		failures->next = (failures->next + 1) % n_failures();
	}
	*failure = (Failure){MyLogicalRepWorker->subid, MyLogicalRepWorker->relid, group.n_withheld};
	SpinLockRelease(&failures->mutex);
}

/* A SKIP with the LSN of this error would be cleared by the first member, so the LSN is not logged yet. */
void
paxos_group_note_error(const ErrorData *error)
{
	if (group.n_withheld == 0 || error->elevel != ERROR)
		return;
	error_context_stack = NULL;
	AbortOutOfAnyTransaction();
	ereport(
		LOG,
		(errmsg(
			 "logical replication worker for subscription \"%s\" will restart to apply %d transactions one at a time",
			 MySubscription->name, group.n_withheld + 1),
		 errdetail("Applying them together has failed: %s.", error->message)));
	proc_exit(0);
}

/* ---- reading ahead ---- */

/* The type of a logical message, or 0. */
static char
type_of(const char *data, int len)
{
	return len > DATA_HEADER_BYTES && data[0] == XLOG_DATA ? data[DATA_HEADER_BYTES] : 0;
}

static bool
is_keepalive(const Message *message)
{
	return message->len > 0 && message->data[0] == KEEPALIVE;
}

static Message *
copy_message(const char *data, int len)
{
	Message *message = MemoryContextAlloc(ApplyContext, offsetof(Message, data) + Max(len, 0));

	message->len = len;
	if (len > 0)
		memcpy(message->data, data, len);
	return message;
}

/* Returns false if nothing more has arrived.  An error must not keep the worker from the transactions before it. */
static bool
read_ahead(void)
{
	MemoryContext caller;
	char *data = NULL;
	pgsocket socket;
	volatile int len = 0;

	if (error_ahead != NULL)
		return false;
	caller = MemoryContextSwitchTo(ApplyContext);
	PG_TRY();
	{
		len = receive_from_publisher(LogRepWorkerWalRcvConn, &data, &socket);
	}
	PG_CATCH();
	{
		MemoryContextSwitchTo(ApplyContext);
		error_ahead = CopyErrorData();
		FlushErrorState();
	}
	PG_END_TRY();
	if (len != 0)
		ahead = lappend(ahead, copy_message(data, len));
	MemoryContextSwitchTo(caller);
	return len != 0;
}

/* Is the next thing a complete transaction that only changes rows? */
static bool
has_next_member(void)
{
	Size bytes = 0;

	for (int i = 0; bytes < MAX_AHEAD_BYTES && (i < list_length(ahead) || read_ahead()); i++)
	{
		const Message *message = list_nth(ahead, i);

		switch (type_of(message->data, message->len))
		{
			case LOGICAL_REP_MSG_COMMIT:
				return true;
			case LOGICAL_REP_MSG_BEGIN:
			case LOGICAL_REP_MSG_ORIGIN:
			case LOGICAL_REP_MSG_RELATION:
			case LOGICAL_REP_MSG_TYPE:
			case LOGICAL_REP_MSG_INSERT:
			case LOGICAL_REP_MSG_UPDATE:
			case LOGICAL_REP_MSG_DELETE:
				break;
			default:
				if (!is_keepalive(message))
					return false;
		}
		bytes += message->len;
	}
	return false;
}

/* ---- groups ---- */

static void
forget_tables(Datum arg, int cache, uint32 hash)
{
	knows_tables = false;
}

/* One transaction cannot change both kinds of tables (logical/subscriber.c). */
static bool
may_change_local_table(void)
{
	ListCell *lc;

	if (knows_tables || OidIsValid(MyLogicalRepWorker->relid))
		return fills_local_table;
	knows_tables = true;
	fills_local_table = false;
	foreach (lc, paxos_subscription_entries(MySubscription->oid))
		fills_local_table |= ((PaxosSubscribed *) lfirst(lc))->table_id == 0;
	return fills_local_table;
}

/* Ours are internal and no constraint's. */
static bool
has_replica_trigger(Oid relid)
{
	Relation rel = relation_open(relid, AccessShareLock);
	bool found = false;

	for (int i = 0; rel->trigdesc != NULL && i < rel->trigdesc->numtriggers; i++)
	{
		const Trigger *t = &rel->trigdesc->triggers[i];

		found |=
			(t->tgenabled == TRIGGER_FIRES_ALWAYS || t->tgenabled == TRIGGER_FIRES_ON_REPLICA) &&
			(!t->tgisinternal || OidIsValid(t->tgconstraint));
	}
	relation_close(rel, NoLock);
	return found;
}

/* This also finds a trigger that has skipped its row, so that its table is not in the write set. */
void
paxos_group_note_statement(void)
{
	group.has_run_statement = true;
}

/* At the COMMIT of a member.  SKIP concerns the first transaction, and ends with its commit. */
static bool
may_grow(void)
{
	const PaxosCapture *set = paxos_capture_current();

	if (!paxos_writeset_pending() || set->n_truncations > 0 || set->n_truncating > 0)
		return false;
	if (group.has_run_statement || group.n_withheld + 1 >= MAX_MEMBERS ||
		(group.n_withheld > 0 && paxos_now_us() - group.began > MAX_GROUP_US) ||
		!XLogRecPtrIsInvalid(MySubscription->skiplsn))
		return false;
	for (int i = 0; i < set->n_tables; i++)
	{
		if (has_replica_trigger(set->tables[i].relid))
			return false;
	}
	return !paxos_recording_is_needed() && !may_change_local_table();
}

static void
set_lock_timeout(int ms, GucAction action)
{
	(void) set_config_option("lock_timeout", psprintf("%d", ms), PGC_SUSET, PGC_S_SESSION, action,
							 true, 0, false);
}

/* A group holds locks that its members would have released.  It must fail before another session takes that for a deadlock. */
static void
begin_group(void)
{
	int ms = Max(DeadlockTimeout / 2, 1);

	group.began = paxos_now_us();
	group.lock_timeout = LockTimeout;
	if (LockTimeout == 0 || LockTimeout > ms)
		set_lock_timeout(ms, GUC_ACTION_LOCAL);
}

/* The exception handler of a trigger would swallow that error, and the trigger's work with it. */
static void
lift_lock_timeout(SubXactEvent event, SubTransactionId own, SubTransactionId parent, void *arg)
{
	if (event == SUBXACT_EVENT_START_SUB && group.n_withheld > 0)
		set_lock_timeout(group.lock_timeout, GUC_ACTION_SAVE);
}

/* Returns its length.  The worker's next message, if there is one. */
static int
next_message(char **data, pgsocket *socket)
{
	int at = 0;

	if (delivered != NULL)
		pfree(delivered);
	delivered = NULL;
	if (ahead == NIL && error_ahead != NULL)
		ReThrowError(error_ahead);
	if (ahead == NIL)
		return receive_from_publisher(LogRepWorkerWalRcvConn, data, socket);

	/* A group has its last COMMIT ahead. */
	while (group.n_withheld > 0 && is_keepalive(list_nth(ahead, at)))
		at++;
	delivered = list_nth(ahead, at);
	ahead = list_delete_nth_cell(ahead, at);
	*data = delivered->data;
	return delivered->len;
}

static int
receive(WalReceiverConn *conn, char **data, pgsocket *socket)
{
	if (conn != LogRepWorkerWalRcvConn)
		return receive_from_publisher(conn, data, socket);
	for (;;)
	{
		int len = next_message(data, socket);
		char type = type_of(*data, len);

		/* The worker ignores its content, but rejects it in a running transaction. */
		if (type == LOGICAL_REP_MSG_ORIGIN && group.n_withheld > 0)
			continue;
		if (type != LOGICAL_REP_MSG_COMMIT)
			return len;
		if (n_singly > 0)
		{
			n_singly--;
			return len;
		}
		if (!may_grow())
			return len;

		/* Reading ahead frees libpq's buffer. */
		if (delivered == NULL)
			delivered = copy_message(*data, len);
		*data = delivered->data;
		if (!has_next_member())
			return len;
		if (group.n_withheld++ == 0)
			begin_group();
		in_remote_transaction = false; /* as the COMMIT would have left it for the next BEGIN */
	}
}

/* After the first write set from the stream, so that the worker is past its initial copy and between two transactions. */
static void
install(void)
{
	static WalReceiverFunctionsType functions;

	n_singly = take_failure();
	CacheRegisterSyscacheCallback(SUBSCRIPTIONRELMAP, forget_tables, (Datum) 0);
	RegisterSubXactCallback(lift_lock_timeout, NULL);
	functions = *WalReceiverFunctions;
	receive_from_publisher = functions.walrcv_receive;
	functions.walrcv_receive = receive;
	WalReceiverFunctions = &functions;
}

void
paxos_group_before_commit(void)
{
	/* This commit is that of disable_on_error, and log_min_messages has hidden the error. */
	if (group.has_failed)
		proc_exit(0);
	if (receive_from_publisher == NULL && in_remote_transaction && !PaxosIsParallelSubscriber() &&
		paxos_writeset_pending())
		install();
}

void
paxos_group_at_end(bool aborted)
{
	group.has_run_statement = false;
	if (!aborted)
		group.n_withheld = 0;
	else if (group.n_withheld > 0 && !proc_exit_inprogress)
		note_failure();
}
