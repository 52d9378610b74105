/*
 * watchdog.c
 *	  Raises the alarm "held up", which names what a worker waits for or is busy with.
 *
 * Any role can hold up a worker, in more ways than can be prevented.  So the notifier looks at the others, and after
 * paxos.watchdog_timeout tells the operator whom to end: the holder of a lock, the process that fills the lock table, or the
 * tables and the function of a command.  It ends nobody itself; session/yield.c and session/unblock.c handle what
 * ordinary use causes.
 *
 * Workers give up a wait for a lock and try again later, some in a new process.  So the waits of one kind of worker for one lock
 * count as one.  There is one alarm at a time, for the most important worker.
 *
 * State: in shared memory, what each worker says of itself; in the notifier, since when it has seen what.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/xact.h"
#include "catalog/pg_class.h"
#include "catalog/pg_proc.h"
#include "miscadmin.h"
#include "postmaster/bgworker.h"
#include "storage/lmgr.h"
#include "storage/proc.h"
#include "storage/procarray.h"
#include "storage/shmem.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/regproc.h"
#include "utils/syscache.h"
#include "utils/timestamp.h"
#include "utils/wait_event.h"

#include "base/alarm.h"
#include "base/compat.h"
#include "base/own_objects.h"
#include "base/shmem.h"
#include "session/running_command.h"
#include "session/watchdog.h"
#include "session/yield.h"

#define SECOND_US UINT64CONST(1000000)
#define WAIT_CLASS_MASK 0xFF000000U

/* A shorter wait for a lock is not counted. */
#define BRIEF_WAIT_MS 100

/* The lock table counts as full unless it has room for this many locks, which is enough for a heartbeat. */
#define ROOM 32

#define MAX_TABLES_NAMED 3

int paxos_watchdog_timeout_ms = 30 * 1000;

/* Only its process writes it.  It is read without a lock, because a torn value can only spoil a message. */
typedef struct Doing
{
	int pid;
	LocalTransactionId transaction; /* for which the rest holds */
	Oid function;                   /* the outermost one that is running */
	TransactionId awaited;
} Doing;

static volatile Doing *doings = NULL; /* by process number */

/* In the order of importance. */
static const struct
{
	const char *type;
	px_usec pause_us; /* longer than the time between two attempts to get a lock */
} kinds[] = {{"paxos learner", 12 * SECOND_US},
			 {"paxos keeper", 2 * SECOND_US},
			 {"paxos parallel apply", 2 * SECOND_US},
			 {"paxos sweeper", 12 * SECOND_US}};

#define LEARNER 0
#define NO_KIND ((int) lengthof(kinds))

typedef struct Wait
{
	LOCKTAG tag;
	px_usec first_us;
	px_usec last_us;
} Wait;

typedef struct Busy
{
	int pid;
	LocalTransactionId transaction;
	px_usec since_us;
} Busy;

typedef struct Finding
{
	int kind;
	const PGPROC *proc; /* NULL: the worker pauses between two attempts */
	px_usec since_us;
	const LOCKTAG *awaited;  /* NULL: it is busy */
	PaxosCommandPlace place; /* of the learner */
} Finding;

static Wait waits[lengthof(kinds)];
static Busy *busy = NULL; /* by process number */
static px_usec full_since_us = 0;
static bool learner_lacks_room = false;

/* ---- workers ---- */

Size
paxos_watchdog_shmem_size(void)
{
	return MAXALIGN(mul_size(sizeof(Doing), MaxBackends));
}

void
paxos_watchdog_shmem_init(void)
{
	bool found;
	Doing *all = ShmemInitStruct("paxos watchdog", paxos_watchdog_shmem_size(), &found);

	if (!found)
		memset(all, 0, paxos_watchdog_shmem_size());
	doings = all;
}

static Doing
doing_of(const PGPROC *proc)
{
	Doing doing = doings[PaxosProcNumber(proc)];

	if (doing.pid != proc->pid || doing.transaction != PaxosTransactionOf(proc))
		return (Doing){.pid = proc->pid, .transaction = PaxosTransactionOf(proc)};
	return doing;
}

void
paxos_watchdog_awaits(TransactionId xid)
{
	Doing doing = doing_of(MyProc);

	doing.awaited = xid;
	doings[PaxosMyProcNumber()] = doing;
}

/* PostgreSQL calls this for users' functions in workers, because they are checked there. */
void
paxos_watchdog_on_call(FmgrHookEventType event, const FmgrInfo *function)
{
	Doing doing;

	if (MyBgworkerEntry == NULL || doings == NULL)
		return;
	doing = doing_of(MyProc);
	if (event == FHET_START && !OidIsValid(doing.function))
		doing.function = function->fn_oid;
	else if (event != FHET_START && doing.function == function->fn_oid)
		doing.function = InvalidOid;
	doings[PaxosMyProcNumber()] = doing;
}

/* ---- finding ---- */

static bool
is_overdue(px_usec since_us, px_usec now)
{
	return since_us != 0 && now >= since_us + (px_usec) paxos_watchdog_timeout_ms * 1000;
}

/* The size of the table is not fixed: it grows into whatever shared memory is left. */
static bool
lock_table_is_full(void)
{
	LOCKTAG tag = {.locktag_field1 = MyDatabaseId,
				   .locktag_field3 = (uint32) MyProcPid,
				   .locktag_type = LOCKTAG_USERLOCK,
				   .locktag_lockmethodid = USER_LOCKMETHOD};
	bool is_full;

	while (tag.locktag_field2 < ROOM &&
		   PaxosLockIfRoom(&tag, AccessShareLock) != LOCKACQUIRE_NOT_AVAIL)
		tag.locktag_field2++;
	is_full = tag.locktag_field2 < ROOM;
	while (tag.locktag_field2 > 0)
	{
		tag.locktag_field2--;
		(void) LockRelease(&tag, AccessShareLock, true);
	}
	return is_full;
}

/* A command can need more room than is left, and frees it again when it fails. */
static void
look_at_lock_table(px_usec now)
{
	learner_lacks_room |= pg_atomic_exchange_u32(&paxos_shared->lacks_lock_space, 0) != 0;
	if (!learner_lacks_room && !lock_table_is_full())
		full_since_us = 0;
	else if (full_since_us == 0)
		full_since_us = now;
}

static int
kind_of(const PGPROC *proc)
{
	const char *type = GetBackgroundWorkerTypeByPid(proc->pid);
	int kind = 0;

	while (kind < NO_KIND && (type == NULL || strcmp(type, kinds[kind].type) != 0))
		kind++;
	return kind;
}

/* Without the partition's lock, the tag can be that of another lock.  That only restarts the count. */
static bool
waits_for_lock(PGPROC *proc, LOCKTAG *tag)
{
	const LOCK *lock = *(LOCK *volatile *) &proc->waitLock;
	TimestampTz since = (TimestampTz) pg_atomic_read_u64(&proc->waitStart);
	TransactionId xid = doing_of(proc).awaited;

	if (TransactionIdIsValid(xid))
	{
		SET_LOCKTAG_TRANSACTION(*tag, xid);
		return true;
	}
	if (lock == NULL || since == 0 ||
		!TimestampDifferenceExceeds(since, GetCurrentTimestamp(), BRIEF_WAIT_MS))
		return false;
	*tag = lock->tag;
	return true;
}

static void
note_wait(Wait *wait, const LOCKTAG *tag, px_usec now)
{
	if (wait->first_us == 0 || memcmp(&wait->tag, tag, sizeof(LOCKTAG)) != 0)
		*wait = (Wait){.tag = *tag, .first_us = now};
	wait->last_us = now;
}

/* The start of its transaction, or of the work that has followed a wait for the log.  0 if it has none. */
static px_usec
busy_since(const PGPROC *proc, px_usec now)
{
	Busy *seen = &busy[PaxosProcNumber(proc)];
	LocalTransactionId transaction = PaxosTransactionOf(proc);

	if (seen->pid != proc->pid || seen->transaction != transaction ||
		(proc->wait_event_info & WAIT_CLASS_MASK) == PG_WAIT_EXTENSION)
		*seen = (Busy){proc->pid, transaction, now};
	return LocalTransactionIdIsValid(transaction) ? seen->since_us : 0;
}

/* One that names a process is better than one that does not. */
static void
consider(Finding *best, Finding finding, px_usec now)
{
	if (is_overdue(finding.since_us, now) &&
		(finding.kind < best->kind || (finding.kind == best->kind && best->proc == NULL)))
		*best = finding;
}

static void
look_at_process(PGPROC *proc, Finding *best, px_usec now)
{
	Finding finding = {.proc = proc, .since_us = busy_since(proc, now)};
	LOCKTAG tag;
	bool is_waiting = waits_for_lock(proc, &tag);

	if (!is_waiting && !is_overdue(finding.since_us, now) &&
		PaxosProcNumber(proc) != *(volatile int *) &paxos_shared->learner_procno)
		return;
	finding.kind = kind_of(proc);
	if (finding.kind == NO_KIND)
		return;

	/* Loading a snapshot is no command. */
	if (finding.kind == LEARNER)
	{
		finding.place = paxos_running_command(&finding.since_us);
		if (finding.place.slot == 0)
			finding.since_us = 0;
	}
	if (is_waiting)
	{
		note_wait(&waits[finding.kind], &tag, now);
		finding.awaited = &waits[finding.kind].tag;
		if (!is_overdue(finding.since_us, now))
			finding.since_us = waits[finding.kind].first_us;
	}
	consider(best, finding, now);
}

static Finding
find(px_usec now)
{
	static px_slot last_applied = 0;
	px_slot applied = paxos_applied_here();
	Finding best = {.kind = NO_KIND};

	if (busy == NULL)
		busy = MemoryContextAllocZero(TopMemoryContext, sizeof(Busy) * MaxBackends);
	if (applied != last_applied)
	{
		waits[LEARNER].first_us = 0;
		learner_lacks_room = false;
	}
	last_applied = applied;
	for (int kind = 0; kind < NO_KIND; kind++)
	{
		if (now > waits[kind].last_us + kinds[kind].pause_us)
			waits[kind].first_us = 0;
		if (is_overdue(waits[kind].first_us, waits[kind].last_us))
			consider(&best, (Finding){.kind = kind, .since_us = waits[kind].first_us}, now);
	}
	for (int i = 0; i < MaxBackends; i++)
	{
		PGPROC *proc = GetPGProcByNumber(i);

		if (proc->pid != 0 && proc->databaseId == MyDatabaseId)
			look_at_process(proc, &best, now);
	}
	return best;
}

/* ---- describing: with names in a transaction, and with OIDs otherwise ---- */

static void
append_role(StringInfo out, Oid role)
{
	char *name = OidIsValid(role) && IsTransactionState() ? GetUserNameFromId(role, true) : NULL;

	if (name != NULL)
		appendStringInfo(out, " of role %s", quote_identifier(name));
	else if (OidIsValid(role))
		appendStringInfo(out, " of the role with OID %u", role);
}

static void
append_process(StringInfo out, int pid)
{
	const PGPROC *proc = BackendPidGetProc(pid);
	const char *type = pid != 0 ? GetBackgroundWorkerTypeByPid(pid) : NULL;

	if (pid == 0)
		appendStringInfoString(out, "a prepared transaction");
	else
		appendStringInfo(out, "process %d", pid);
	if (type != NULL)
		appendStringInfo(out, " (%s)", type);
	append_role(out, proc != NULL ? proc->roleId : InvalidOid);
}

/* The row of a relation of this database that has been committed, or NULL. */
static Form_pg_class
relation_of(const LOCKTAG *tag)
{
	HeapTuple tuple;

	if (tag->locktag_type != LOCKTAG_RELATION || tag->locktag_field1 != MyDatabaseId ||
		!IsTransactionState())
		return NULL;
	tuple = SearchSysCacheCopy1(RELOID, ObjectIdGetDatum(tag->locktag_field2));
	return HeapTupleIsValid(tuple) ? (Form_pg_class) GETSTRUCT(tuple) : NULL;
}

static char *
name_of(Form_pg_class relation)
{
	return quote_qualified_identifier(get_namespace_name(relation->relnamespace),
									  NameStr(relation->relname));
}

/* Of several holders, the one with the strongest lock is in the way. */
static void
append_wait(StringInfo out, const LockData *locks, const LOCKTAG *tag, int waiter)
{
	Form_pg_class relation = relation_of(tag);
	const LockInstanceData *holder = NULL;

	appendStringInfoString(out, "; it waits for a lock on ");
	if (relation != NULL)
		appendStringInfoString(out, name_of(relation));
	else
		DescribeLockTag(out, tag);
	for (const LockInstanceData *lock = locks->locks; lock < locks->locks + locks->nelements;
		 lock++)
	{
		if (lock->pid != waiter && memcmp(&lock->locktag, tag, sizeof(LOCKTAG)) == 0 &&
			lock->holdMask > (holder != NULL ? holder->holdMask : 0))
			holder = lock;
	}
	if (holder == NULL)
		return;
	appendStringInfoString(out, ", held by ");
	append_process(out, holder->leaderPid);
}

static void
append_function(StringInfo out, Oid function)
{
	HeapTuple tuple =
		IsTransactionState() ? SearchSysCacheCopy1(PROCOID, ObjectIdGetDatum(function)) : NULL;

	if (!HeapTupleIsValid(tuple))
	{
		appendStringInfo(out, "; the function with OID %u", function);
		return;
	}
	appendStringInfo(out, "; function %s", format_procedure_qualified(function));
	append_role(out, ((Form_pg_proc) GETSTRUCT(tuple))->proowner);
}

/* The users' tables that the process has locked. */
static void
append_tables(StringInfo out, const LockData *locks, int pid)
{
	List *named = NIL;

	for (const LockInstanceData *lock = locks->locks;
		 lock < locks->locks + locks->nelements && list_length(named) < MAX_TABLES_NAMED; lock++)
	{
		Form_pg_class table = lock->pid == pid ? relation_of(&lock->locktag) : NULL;

		if (table == NULL || table->oid < FirstNormalObjectId ||
			table->relnamespace == paxos_own_schema() || list_member_oid(named, table->oid) ||
			(table->relkind != RELKIND_RELATION && table->relkind != RELKIND_MATVIEW))
			continue;
		named = lappend_oid(named, table->oid);
		appendStringInfo(out, "; table %s", name_of(table));
		append_role(out, table->relowner);
	}
}

static void
describe_worker(StringInfo out, const Finding *finding, px_usec now)
{
	const LockData *locks = GetLockStatusData();
	Doing doing = doing_of(finding->proc);

	append_process(out, doing.pid);
	appendStringInfo(out, " has been held up for %d s",
					 (int) ((now - finding->since_us) / SECOND_US));
	if (finding->place.slot != 0)
		appendStringInfo(out, " in command %u of slot " UINT64_FORMAT, finding->place.command,
						 finding->place.slot);
	if (finding->awaited != NULL)
		append_wait(out, locks, finding->awaited, doing.pid);
	if (OidIsValid(doing.function))
		append_function(out, doing.function);
	append_tables(out, locks, doing.pid);
}

static int
compare_holders(const void *a, const void *b)
{
	return ((const LockInstanceData *) a)->leaderPid - ((const LockInstanceData *) b)->leaderPid;
}

static void
describe_lock_table(StringInfo out, px_usec now)
{
	LockData *locks = GetLockStatusData();
	int pid = 0;
	int most = 0;
	int n = 0;

	qsort(locks->locks, locks->nelements, sizeof(LockInstanceData), compare_holders);
	for (int i = 0; i < locks->nelements; i++)
	{
		n = i > 0 && compare_holders(&locks->locks[i - 1], &locks->locks[i]) == 0 ? n + 1 : 1;
		if (n > most)
			pid = locks->locks[i].leaderPid;
		most = Max(most, n);
	}
	appendStringInfo(out, "the lock table has had no room for the workers for %d s; ",
					 (int) ((now - full_since_us) / SECOND_US));
	append_process(out, pid);
	appendStringInfo(out, " holds %d of %d locks", most, locks->nelements);
}

/* ---- the alarm ---- */

/* A finding without a process is about the lock table. */
static void
raise_alarm(const Finding *finding, px_usec now)
{
	px_slot slot = finding->place.slot;
	StringInfoData detail;

	initStringInfo(&detail);
	if (finding->proc == NULL)
		describe_lock_table(&detail, now);
	else
		describe_worker(&detail, finding, now);
	if (slot > 0)
		paxos_alarm_clear_range(PAXOS_ALARM_HELD_UP, 0, slot - 1);
	paxos_alarm_clear_range(PAXOS_ALARM_HELD_UP, slot + 1, PG_INT64_MAX);
	paxos_alarm_raise(PAXOS_ALARM_HELD_UP, slot, detail.data);
}

/* Names need locks on the catalogs, and these may be what is not to be had. */
static void
report(const Finding *finding, px_usec now)
{
	MemoryContext scratch =
		AllocSetContextCreate(TopMemoryContext, "paxos watchdog", ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = CurrentMemoryContext;

	PG_TRY();
	{
		StartTransactionCommand();
		raise_alarm(finding, now);
		CommitTransactionCommand();
	}
	PG_CATCH();
	{
		FlushErrorState();
		AbortCurrentTransaction();
		MemoryContextSwitchTo(scratch);
		raise_alarm(finding, now);
	}
	PG_END_TRY();
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(scratch);
}

void
paxos_watchdog_look(px_usec now)
{
	static px_usec probe_at = 0;
	static px_usec report_at = 0;
	Finding finding = {.kind = NO_KIND};
	bool is_full;

	if (paxos_watchdog_timeout_ms == 0 || !paxos_takes_part(paxos_membership_here()) ||
		paxos_waiting_is_planned())
		full_since_us = 0;
	else
	{
		finding = find(now);
		if (now >= probe_at)
		{
			probe_at = now + SECOND_US;
			look_at_lock_table(now);
		}
	}
	is_full = is_overdue(full_since_us, now);
	if (is_full)
		finding = (Finding){.kind = NO_KIND};
	if (finding.kind == NO_KIND && !is_full)
		paxos_alarm_clear_range(PAXOS_ALARM_HELD_UP, 0, PG_INT64_MAX);
	else if (now >= report_at && (finding.proc != NULL || is_full))
	{
		report_at = now + SECOND_US;
		report(&finding, now);
	}
}
