/*
 * sweep.c
 *	  What the keeper does about sessions that have ended.
 *
 * The end of a session is a change of one column, which nothing can prevent and which frees its locks.  Three
 * things remain to be deleted, and the keeper must neither run user code for them nor wait for any:
 *
 *	- its rows in paxos.lock, at once or after their delay (leases/lock_delay.c);
 *	- the rows of users' tables that refer to it.  Each owner of such tables has a *task* for the session, which
 *	  a sweeper executes as that role (leases/sweeper.c).  Owners do not wait for one another;
 *	- its own row, when the other two are gone (leases/removal.c).  The keeper deletes it if it can search the
 *	  referencing tables quickly.  Otherwise that is a task, too, without an owner.
 *
 * So a session that nothing refers to needs no further process.  A task that fails is retried every 10 seconds,
 * in a transaction of its own and after its owner's new ones.  If worker slots are short, owners take turns.
 *
 * The node that has ended a session sweeps it.  If the session is still there after 10 seconds, the leader helps,
 * and later every node.  Concurrent sweeps conflict like any transactions, so one of them takes effect.
 *
 * State: the ended sessions and their tasks, in the keeper's memory.  After a crash they are found again in
 * paxos.session.
 */
#include "postgres.h"

#include "lib/stringinfo.h"
#include "miscadmin.h"
#include "utils/hsearch.h"
#include "utils/memutils.h"

#include "base/alarm.h"
#include "base/log_rate.h"
#include "base/secret_hash.h"
#include "base/shmem.h"
#include "leases/expiry.h"
#include "leases/lock_delay.h"
#include "leases/removal.h"
#include "leases/sweep.h"
#include "leases/sweep_jobs.h"

#define NEVER PG_UINT64_MAX

#define TAKE_OVER_US UINT64CONST(10000000)
#define AFTER_FAILURE_US UINT64CONST(10000000)
#define AFTER_LOCK_US UINT64CONST(1000000)
#define AFTER_CONFLICT_US UINT64CONST(20000) /* doubles each time */
#define AFTER_NO_SLOT_US UINT64CONST(250000)

/* A command is full with this many deletions of locks, or when the search for them has taken this long. */
#define RELEASE_OPS 200
#define RELEASE_US UINT64CONST(50000)

typedef struct Task
{
	Oid owner;   /* InvalidOid: delete the session's own row */
	bool wanted; /* a sweeper is to be started at 'due_us' */
	bool tried;  /* one has succeeded or failed */
	bool failed; /* the last one did */
	bool alarms; /* rows stay because of an error, or for lack of a worker */
	bool singly; /* it was in a batch that failed */
	int conflicts;
	px_usec due_us;
} Task;

typedef struct Ended
{
	int64 id;       /* hash key */
	uint64 reading; /* the last one of paxos.session that had it */
	bool ours;      /* this node has ended it */
	px_usec seen_us;
	PaxosDelay delay;
	px_usec release_us; /* when to look at its locks; NEVER: they are gone */
	px_usec examine_us; /* when to search for references */
	List *tasks;
} Ended;

typedef struct LastSweep
{
	Oid owner;          /* hash key */
	px_usec started_us; /* of its last sweeper */
} LastSweep;

static HTAB *ended = NULL;
static HTAB *last_sweeps = NULL;
static px_node this_node = 0;

/* The sessions that were examined last. */
static int64 batch[PAXOS_SWEEP_AT_ONCE];
static int n_batch = 0;

/* No sweeper could be started, and none is tried until then or until another has ended. */
static px_usec no_slot_until = 0;

/* ------------------------------------------------------------------
 * The ended sessions
 * ------------------------------------------------------------------
 */

static Ended *
find(int64 id)
{
	return hash_search(ended, &id, HASH_FIND, NULL);
}

static void
end_alarm_if_over(void)
{
	HASH_SEQ_STATUS seq;
	Ended *e;
	bool stands = false;

	if (!paxos_alarm_stands(PAXOS_ALARM_NOT_DELETED))
		return;
	hash_seq_init(&seq, ended);
	while ((e = hash_seq_search(&seq)) != NULL)
	{
		ListCell *lc;

		foreach (lc, e->tasks)
			stands |= ((Task *) lfirst(lc))->alarms && ((Task *) lfirst(lc))->wanted;
	}
	if (!stands)
		(void) paxos_alarm_clear(PAXOS_ALARM_NOT_DELETED, 0);
}

void
paxos_sweep_note(const PaxosSessionRow *rows, int n, px_node self)
{
	static uint64 reading = 0;
	px_usec now = paxos_now_us();
	HASH_SEQ_STATUS seq;
	Ended *e;

	if (ended == NULL)
	{
		HASHCTL ctl = {
			.keysize = sizeof(int64), .entrysize = sizeof(Ended), .hash = paxos_secret_hash};
		HASHCTL last_sweep_ctl = {.keysize = sizeof(Oid), .entrysize = sizeof(LastSweep)};

		last_sweeps =
			hash_create("paxos sweepers' turns", 16, &last_sweep_ctl, HASH_ELEM | HASH_BLOBS);
		ended = hash_create("paxos ended sessions", 64, &ctl, HASH_ELEM | HASH_FUNCTION);
	}
	this_node = self;
	reading++;
	for (int i = 0; i < n; i++)
	{
		bool found;

		CHECK_FOR_INTERRUPTS();
		if (!rows[i].ended)
			continue;
		e = hash_search(ended, &rows[i].id, HASH_ENTER, &found);
		if (!found)
			*e = (Ended){.id = rows[i].id, .seen_us = now, .release_us = now, .examine_us = now};
		e->ours = rows[i].node == self;
		e->reading = reading;
	}
	hash_seq_init(&seq, ended);
	while ((e = hash_seq_search(&seq)) != NULL)
	{
		CHECK_FOR_INTERRUPTS();
		if (e->reading != reading)
		{
			list_free_deep(e->tasks);
			(void) hash_search(ended, &e->id, HASH_REMOVE, NULL);
		}
	}
	end_alarm_if_over();
}

bool
paxos_sweep_node_leads(void)
{
	bool leads;

	LWLockAcquire(paxos_proposer_lock, LW_SHARED);
	leads = paxos_shared->leader == this_node;
	LWLockRelease(paxos_proposer_lock);
	return leads;
}

/* How long this node leaves a session to the node that has ended it. */
static px_usec
takeover_delay(void)
{
	return paxos_sweep_node_leads() ? TAKE_OVER_US : 2 * TAKE_OVER_US;
}

/* When this node acts on something that is due at 'due_us'. */
static px_usec
due_here(const Ended *e, px_usec due_us, px_usec takeover_us)
{
	return e->ours ? due_us : Max(due_us, e->seen_us + takeover_us);
}

static px_usec
release_time(const Ended *e)
{
	return e->release_us;
}

static px_usec
examine_time(const Ended *e)
{
	return e->examine_us;
}

/* Find at most 'most' sessions that have been due longest, in that order.  There may be too many to sort them all. */
static int
longest_due(px_usec (*time_of)(const Ended *), px_usec now, Ended **due, int most)
{
	px_usec takeover_us = takeover_delay();
	HASH_SEQ_STATUS seq;
	Ended *e;
	int n = 0;

	hash_seq_init(&seq, ended);
	while ((e = hash_seq_search(&seq)) != NULL)
	{
		px_usec due_us = time_of(e);
		int at;

		CHECK_FOR_INTERRUPTS();
		if (due_here(e, due_us, takeover_us) > now || (n == most && due_us >= time_of(due[n - 1])))
			continue;
		n = Min(n + 1, most);
		for (at = n - 1; at > 0 && time_of(due[at - 1]) > due_us; at--)
			due[at] = due[at - 1];
		due[at] = e;
	}
	return n;
}

static Task *
task_of(Ended *e, Oid owner)
{
	MemoryContext old;
	Task *task;
	ListCell *lc;

	foreach (lc, e->tasks)
	{
		if (((Task *) lfirst(lc))->owner == owner)
			return lfirst(lc);
	}
	old = MemoryContextSwitchTo(TopMemoryContext);
	task = palloc0(sizeof(Task));
	task->owner = owner;
	task->due_us = paxos_now_us();
	e->tasks = lappend(e->tasks, task);
	MemoryContextSwitchTo(old);
	return task;
}

/* ------------------------------------------------------------------
 * Their locks
 * ------------------------------------------------------------------
 */

/* Those that have been due longest come first, so a session with many locks takes turns with the others. */
bool
paxos_sweep_release(PaxosTxn *txn)
{
	px_usec now = paxos_now_us();
	Ended *due[RELEASE_OPS];
	int n = longest_due(release_time, now, due, lengthof(due));
	px_usec deadline = paxos_now_us() + RELEASE_US;

	for (int i = 0; i < n && txn->then_ops.n < RELEASE_OPS && paxos_now_us() < deadline; i++)
	{
		Ended *e = due[i];

		e->release_us = paxos_delay_release(e->id, &e->delay, deadline, txn);
		if (e->release_us == 0)
		{
			e->release_us = NEVER;
			e->examine_us = Min(e->examine_us, now);
		}
	}
	return txn->then_ops.n > 0;
}

/* ------------------------------------------------------------------
 * What refers to them
 * ------------------------------------------------------------------
 */

/* The owners of the tables that could not be searched, by the reason. */
typedef struct Unsearched
{
	List *locked;
	List *slow;
	List *with_cast;
} Unsearched;

/* Take those that have been due longest.  Whatever happens now, they are examined again after a while. */
static void
choose_batch(px_usec now)
{
	Ended *due[PAXOS_SWEEP_AT_ONCE];

	n_batch = 0; /* in case of an error */
	n_batch = longest_due(examine_time, now, due, lengthof(due));
	for (int i = 0; i < n_batch; i++)
	{
		due[i]->examine_us = now + AFTER_FAILURE_US;
		batch[i] = due[i]->id;
	}
	qsort(batch, n_batch, sizeof(int64), paxos_compare_sessions);
}

/* referring[i] gets the owners of the tables with rows that refer to batch[i]. */
static Unsearched
search_tables(List **referring)
{
	px_usec deadline = paxos_probe_deadline();
	Unsearched unsearched = {0};
	ListCell *lc;

	foreach (lc, paxos_session_keys())
	{
		const PaxosSessionKey *key = lfirst(lc);
		bool found[PAXOS_SWEEP_AT_ONCE] = {0};
		PaxosProbe probe = paxos_probe(key, batch, n_batch, deadline, found);

		if (probe == PAXOS_PROBE_LOCKED)
			unsearched.locked = lappend_oid(unsearched.locked, key->owner);
		else if (probe == PAXOS_PROBE_TOO_SLOW)
			unsearched.slow = lappend_oid(unsearched.slow, key->owner);
		else if (probe == PAXOS_PROBE_NEEDS_CAST)
			unsearched.with_cast = lappend_oid(unsearched.with_cast, key->owner);
		for (int i = 0; i < n_batch; i++)
		{
			if (found[i])
				referring[i] = lappend_oid(referring[i], key->owner);
		}
	}
	return unsearched;
}

/* Each of these owners sweeps the session once, in case it has rows.  Returns whether one has yet to. */
static bool
sweep_blindly(Ended *e, List *owners)
{
	bool pending = false;
	ListCell *lc;

	foreach (lc, owners)
	{
		Task *task = task_of(e, lfirst_oid(lc));

		task->wanted = !task->tried || task->failed;
		pending |= !task->tried;
	}
	return pending;
}

/* Decide which tasks are wanted.  Returns whether the keeper can delete the session now. */
static bool
plan_tasks(Ended *e, List *referring, const Unsearched *unsearched)
{
	bool waits = referring != NIL || unsearched->locked != NIL || e->release_us != NEVER;
	ListCell *lc;

	foreach (lc, e->tasks)
		((Task *) lfirst(lc))->wanted = false;
	waits |= sweep_blindly(e, unsearched->with_cast);

	/* Usually nothing refers to it, which one process can find out for all owners. */
	if (unsearched->slow != NIL && (waits || task_of(e, InvalidOid)->tried))
		waits |= sweep_blindly(e, unsearched->slow);
	foreach (lc, referring)
		task_of(e, lfirst_oid(lc))->wanted = true;
	if (unsearched->slow != NIL && !waits)
		task_of(e, InvalidOid)->wanted = true;
	return !waits && unsearched->slow == NIL;
}

static void
report_locked(List *owners)
{
	static PaxosLogRate said;
	const char *role = GetUserNameFromId(linitial_oid(owners), true);

	if (role != NULL && paxos_may_log(&said, role))
		ereport(LOG, (errmsg("paxos keeper: ended sessions stay in paxos.session while a table of "
							 "role \"%s\" that refers to it is locked",
							 role),
					  errdetail("Their locks are released regardless.")));
}

bool
paxos_sweep_examine(void)
{
	px_usec now = paxos_now_us();
	List *referring[PAXOS_SWEEP_AT_ONCE] = {0};
	int64 unused[PAXOS_SWEEP_AT_ONCE];
	bool removed[PAXOS_SWEEP_AT_ONCE];
	int n_unused = 0;
	Unsearched unsearched;
	PaxosProbe probe;

	choose_batch(now);
	if (n_batch == 0)
		return false;
	unsearched = search_tables(referring);
	for (int i = 0; i < n_batch; i++)
	{
		Ended *e = find(batch[i]);

		if (plan_tasks(e, referring[i], &unsearched))
			unused[n_unused++] = e->id;
		if (unsearched.locked != NIL)
			e->examine_us = now + AFTER_LOCK_US;
		if (unsearched.locked != NIL && now >= e->seen_us + AFTER_LOCK_US)
			report_locked(unsearched.locked);
	}
	if (n_unused == 0)
		return true;
	probe = paxos_remove_sessions(unused, n_unused, paxos_probe_deadline(), removed);
	for (int i = 0; i < n_unused; i++)
	{
		Ended *e = find(unused[i]);

		/*
		 * It is locked, or has got a reference.  Or it is gone, and before the next reading shows that, its
		 * number may belong to another session that has ended.
		 */
		e->examine_us = e->release_us = now + AFTER_LOCK_US;
		if (probe == PAXOS_PROBE_TOO_SLOW)
			task_of(e, InvalidOid)->wanted = true;
	}
	return true;
}

void
paxos_sweep_conflict(void)
{
	for (int i = 0; i < n_batch; i++)
	{
		Ended *e = find(batch[i]);

		e->examine_us = paxos_now_us() + AFTER_CONFLICT_US;
		e->release_us = Min(e->release_us, e->examine_us);
	}
}

/* ------------------------------------------------------------------
 * Sweepers
 * ------------------------------------------------------------------
 */

static void
report_failure(const PaxosSweepJob *job, Task *task, int64 session, PaxosSweepResult result)
{
	static PaxosLogRate said;
	const char *role = OidIsValid(job->owner) ? GetUserNameFromId(job->owner, true) : NULL;
	const char *why = result == PAXOS_SWEEP_FAILED ? job->error
					  : result == PAXOS_SWEEP_RUNNING
						  ? "the sweeper took too long, and was terminated"
						  : "the sweeper could not be started";
	const char *message;

	if (why[0] == '\0')
		return; /* the session is still referred to */
	message = role != NULL
				  ? psprintf("could not delete the rows of session " INT64_FORMAT
							 " from tables of role \"%s\": %s",
							 session, role, why)
				  : psprintf("could not delete session " INT64_FORMAT ": %s", session, why);
	task->alarms = true;
	paxos_alarm_raise(PAXOS_ALARM_NOT_DELETED, 0, message);
	if (paxos_may_log(&said, message))
		ereport(LOG, (errmsg("paxos keeper: %s", message),
					  errdetail("The session has ended, and its locks are released regardless.  "
								"This is retried every 10 seconds.")));
}

static void
note_success(Ended *e, Task *task, px_usec now)
{
	ListCell *lc;

	*task = (Task){.owner = task->owner, .tried = true, .due_us = now + AFTER_CONFLICT_US};
	e->examine_us = OidIsValid(task->owner) ? now : now + AFTER_LOCK_US;
	foreach (lc, e->tasks)
	{
		if (!OidIsValid(((Task *) lfirst(lc))->owner))
			((Task *) lfirst(lc))->due_us = task->due_us;
	}
}

static void
note_failure(Ended *e, Task *task, px_usec now)
{
	ListCell *lc;

	task->tried = task->failed = true;
	task->due_us = now + AFTER_FAILURE_US;
	e->examine_us = now;
	if (OidIsValid(task->owner))
		return;

	/* Some large table still refers to the session.  An owner that has swept it may have added rows since. */
	foreach (lc, e->tasks)
	{
		Task *other = lfirst(lc);

		if (other->tried && !other->failed)
			*other = (Task){.owner = other->owner, .due_us = task->due_us};
	}
}

static void
note_results(const PaxosSweepJob *job)
{
	px_usec now = paxos_now_us();
	bool started = job->results[0] != PAXOS_SWEEP_NOT_BEGUN;
	bool batched = !job->singly && job->n > 1 && OidIsValid(job->owner);

	for (int i = 0; i < job->n; i++)
	{
		PaxosSweepResult result = job->results[i];
		Ended *e = find(job->sessions[i]);
		Task *task;

		if (e == NULL || (result == PAXOS_SWEEP_NOT_BEGUN && started))
			continue;
		task = task_of(e, job->owner);
		if (result == PAXOS_SWEEP_DONE)
			note_success(e, task, now);
		else if (result == PAXOS_SWEEP_CONFLICT && (!batched || task->conflicts < 3))
		{
			task->due_us = now + Min(AFTER_CONFLICT_US << task->conflicts, AFTER_FAILURE_US);
			task->conflicts = Min(task->conflicts + 1, 10);
		}
		else if (batched && started)
			task->singly = true; /* it may be another session that fails */
		else
		{
			task->singly = OidIsValid(job->owner);
			note_failure(e, task, now);
			report_failure(job, task, e->id, result);
		}
	}
}

typedef struct Candidate
{
	int64 session;
	Task *task;
	px_usec last_sweep_us; /* when its owner last had a sweeper; 0: never */
} Candidate;

static LastSweep *
last_sweep_of(Oid owner)
{
	bool found;
	LastSweep *last_sweep = hash_search(last_sweeps, &owner, HASH_ENTER, &found);

	if (!found)
		last_sweep->started_us = 0;
	return last_sweep;
}

/* New tasks first, then those of failed batches, then those that have failed themselves. */
static int
rank(const Task *task)
{
	return task->singly + task->failed;
}

/* The time of the owner's last sweep counts before the rank, because an owner can always have new tasks. */
static int
by_priority(const ListCell *a, const ListCell *b)
{
	const Candidate *x = lfirst(a);
	const Candidate *y = lfirst(b);

	CHECK_FOR_INTERRUPTS();
	if (x->last_sweep_us != y->last_sweep_us)
		return x->last_sweep_us > y->last_sweep_us ? 1 : -1;
	if (rank(x->task) != rank(y->task))
		return rank(x->task) - rank(y->task);
	return (x->task->due_us > y->task->due_us) - (x->task->due_us < y->task->due_us);
}

static bool
can_start(const Task *task)
{
	return task->wanted && !paxos_sweep_job_runs(task->owner);
}

static List *
due_tasks(px_usec now)
{
	List *due = NIL;
	HASH_SEQ_STATUS seq;
	Ended *e;

	hash_seq_init(&seq, ended);
	while ((e = hash_seq_search(&seq)) != NULL)
	{
		ListCell *lc;

		CHECK_FOR_INTERRUPTS();
		foreach (lc, e->tasks)
		{
			Candidate candidate = {e->id, lfirst(lc)};

			if (!can_start(candidate.task) || candidate.task->due_us > now)
				continue;
			candidate.last_sweep_us = last_sweep_of(candidate.task->owner)->started_us;
			due = lappend(due, memcpy(palloc(sizeof(candidate)), &candidate, sizeof(candidate)));
		}
	}
	list_sort(due, by_priority);
	return due;
}

/* Start a sweeper for this task and those like it. */
static bool
start_job(const Task *task, List *due)
{
	PaxosSweepJob job = {.owner = task->owner, .singly = task->singly};
	bool new_task_waits = false;
	ListCell *lc;

	foreach (lc, due)
	{
		const Candidate *other = lfirst(lc);

		CHECK_FOR_INTERRUPTS();
		new_task_waits |= rank(other->task) == 0 && can_start(other->task);
		if (job.n < lengthof(job.sessions) && other->task->owner == task->owner &&
			rank(other->task) == rank(task))
			job.sessions[job.n++] = other->session;
	}

	/* One by one, they keep their order, or one that hangs would always come first. */
	if (!task->singly)
		qsort(job.sessions, job.n, sizeof(int64), paxos_compare_sessions);
	if (!paxos_sweep_job_start(&job, new_task_waits))
		return false;
	last_sweep_of(task->owner)->started_us = paxos_now_us();
	return true;
}

static void
report_no_slot(List *due)
{
	static PaxosLogRate said;
	List *owners = NIL;
	bool overdue = false;
	StringInfoData tables;
	ListCell *lc;

	foreach (lc, due)
	{
		Task *task = ((Candidate *) lfirst(lc))->task;

		CHECK_FOR_INTERRUPTS();
		owners = list_append_unique_oid(owners, task->owner);
		if (paxos_now_us() >= task->due_us + AFTER_FAILURE_US)
			overdue = task->alarms = true;
	}
	if (overdue)
		paxos_alarm_raise(PAXOS_ALARM_NOT_DELETED, 0, "there is no free background worker slot");
	list_sort(owners, list_oid_cmp);
	initStringInfo(&tables);
	foreach (lc, owners)
	{
		const char *role = GetUserNameFromId(lfirst_oid(lc), true);

		appendStringInfo(&tables, "%s%s", tables.len > 0 ? ", " : "",
						 role != NULL ? psprintf("tables of role \"%s\"", role) : "paxos.session");
	}
	if (paxos_may_log(&said, tables.data))
		ereport(LOG,
				(errcode(ERRCODE_CONFIGURATION_LIMIT_EXCEEDED),
				 errmsg("paxos keeper: rows of ended sessions are waiting for a free background "
						"worker slot"),
				 errdetail("They are in %s.  The locks of the sessions are released regardless.",
						   tables.data),
				 errhint("Raise max_worker_processes and restart the server.")));
}

bool
paxos_sweep_dispatch(void)
{
	PaxosSweepJob job;
	bool any = false;
	List *due;
	ListCell *lc;

	while (paxos_sweep_job_collect(&job))
	{
		if (OidIsValid(job.pass.table))
			paxos_expiry_note_result(&job);
		else
			note_results(&job);
		no_slot_until = 0;
		any = true;
	}
	end_alarm_if_over();
	if (paxos_now_us() < no_slot_until)
		return any;
	due = due_tasks(paxos_now_us());
	foreach (lc, due)
	{
		const Task *task = ((const Candidate *) lfirst(lc))->task;

		CHECK_FOR_INTERRUPTS();
		if (can_start(task) && !start_job(task, due))
		{
			no_slot_until = paxos_now_us() + AFTER_NO_SLOT_US;
			if (!paxos_sweep_jobs_run())
				report_no_slot(due);
			break;
		}
	}
	return any;
}

px_usec
paxos_sweep_next(void)
{
	px_usec takeover_us = takeover_delay();
	px_usec next = NEVER;
	HASH_SEQ_STATUS seq;
	Ended *e;

	hash_seq_init(&seq, ended);
	while ((e = hash_seq_search(&seq)) != NULL)
	{
		ListCell *lc;

		CHECK_FOR_INTERRUPTS();
		next = Min(next, due_here(e, Min(e->release_us, e->examine_us), takeover_us));
		foreach (lc, e->tasks)
		{
			const Task *task = lfirst(lc);

			if (can_start(task))
				next = Min(next, Max(task->due_us, no_slot_until));
		}
	}
	return next;
}
