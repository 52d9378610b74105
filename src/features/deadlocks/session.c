/*
 * session.c
 *	  The part of deadlock detection across nodes that runs in sessions.
 *
 * A session publishes that it waits, and looks whether it has been chosen as a victim.  The keeper does the
 * rest (deadlocks/detector.c), because a cycle can consist of sessions that all sleep in PostgreSQL's lock
 * manager, where no code of ours runs.  For the same reason every backend publishes its deadlock_timeout
 * whenever that is set.
 *
 * State: an entry in shared memory for each backend of the server, whatever its database.  It needs no lock.
 * A wait is identified by the time at which it began, so a verdict that comes late does not hit the next one.
 */
#include "postgres.h"

#include "mb/pg_wchar.h"
#include "miscadmin.h"
#include "pgstat.h"
#include "port/atomics.h"
#include "storage/ipc.h"
#include "storage/shmem.h"
#include "utils/guc_tables.h"
#include "utils/timestamp.h"

#include "base/compat.h"
#include "base/once.h"
#include "base/shmem.h"
#include "deadlocks/session.h"

/* A shorter wait does not wake the keeper, unless deadlock_timeout is shorter, too. */
#define WAKE_KEEPER_MS 100

#define DETAIL_BYTES 2048

typedef struct Entry
{
	/* written by the backend */
	pg_atomic_uint64 since; /* 0 while 'token' changes */
	pg_atomic_uint64 token;
	pg_atomic_uint64 timeout;   /* pid << 32 | milliseconds: void if that is another process */
	pg_atomic_uint64 principal; /* node << 32 | pid */

	/* written by the keeper */
	pg_atomic_uint64 victim; /* the 'since' of a wait that has to end; written after 'detail' */
	int detail_for;          /* a pid: what the detail shows depends on that session's privileges */
	char detail[DETAIL_BYTES];
} Entry;

static Entry *entries = NULL;

static TimestampTz wait_began = 0;
static bool keeper_woken = false;

Size
paxos_deadlock_shmem_size(void)
{
	return MAXALIGN(mul_size(sizeof(Entry), MaxBackends));
}

void
paxos_deadlock_shmem_init(void)
{
	bool found;

	entries = ShmemInitStruct("paxos deadlock waits", paxos_deadlock_shmem_size(), &found);
	for (int i = 0; i < MaxBackends && !found; i++)
	{
		pg_atomic_init_u64(&entries[i].since, 0);
		pg_atomic_init_u64(&entries[i].token, 0);
		pg_atomic_init_u64(&entries[i].timeout, 0);
		pg_atomic_init_u64(&entries[i].principal, 0);
		pg_atomic_init_u64(&entries[i].victim, 0);
	}
}

static bool
has_entry(void)
{
	return entries != NULL && MyProc != NULL && PaxosMyProcNumber() < MaxBackends;
}

static void
clear_entry(int code, Datum arg)
{
	Entry *entry = &entries[PaxosMyProcNumber()];

	pg_atomic_write_u64(&entry->since, 0);
	pg_atomic_write_u64(&entry->principal, 0);
}

static Entry *
my_entry(void)
{
	PAXOS_ONCE(on_shmem_exit(clear_entry, 0));
	return &entries[PaxosMyProcNumber()];
}

void
paxos_deadlock_wait_begin_queued(int64 token)
{
	Entry *entry = my_entry();
	TimestampTz now = GetCurrentTimestamp();

	wait_began = now == wait_began ? now + 1 : now;
	keeper_woken = false;
	pg_atomic_write_u64(&entry->since, 0);
	pg_write_barrier();
	pg_atomic_write_u64(&entry->token, (uint64) token);
	pg_write_barrier();
	pg_atomic_write_u64(&entry->since, (uint64) wait_began);
}

void
paxos_deadlock_wait_begin(void)
{
	paxos_deadlock_wait_begin_queued(0);
}

void
paxos_deadlock_wait_end(void)
{
	pg_atomic_write_u64(&my_entry()->since, 0);
}

void
paxos_deadlock_check(void)
{
	Entry *entry = my_entry();

	if (!keeper_woken && TimestampDifferenceExceeds(wait_began, GetCurrentTimestamp(),
													Min(DeadlockTimeout, WAKE_KEEPER_MS)))
	{
		keeper_woken = true;
		paxos_wake_keeper();
	}
	if (pg_atomic_read_u64(&entry->victim) != (uint64) wait_began)
		return;
	pg_read_barrier();
	paxos_deadlock_wait_end();
	pgstat_report_deadlock();
	ereport(ERROR, (errcode(ERRCODE_T_R_DEADLOCK_DETECTED), errmsg("deadlock detected"),
					errdetail_internal("%s", entry->detail)));
}

void
paxos_deadlock_act_for(px_node node, int pid)
{
	pg_atomic_write_u64(&my_entry()->principal, (uint64) node << 32 | (uint32) pid);
	if (node != 0)
		paxos_wake_keeper();
}

PaxosBackendWait
paxos_deadlock_wait_of(const PGPROC *proc)
{
	Entry *entry = &entries[PaxosProcNumber(proc)];
	uint64 timeout = pg_atomic_read_u64(&entry->timeout);
	uint64 principal = pg_atomic_read_u64(&entry->principal);
	PaxosBackendWait wait = {.for_node = (px_node) (principal >> 32), .for_pid = (int) principal};

	wait.timeout_ms = (int) (timeout >> 32) == proc->pid ? (int) timeout : DeadlockTimeout;
	wait.since = (TimestampTz) pg_atomic_read_u64(&entry->since);
	pg_read_barrier();
	wait.token = (int64) pg_atomic_read_u64(&entry->token);
	pg_read_barrier();
	if (pg_atomic_read_u64(&entry->since) != (uint64) wait.since)
		wait.since = 0;
	return wait;
}

void
paxos_deadlock_choose(PGPROC *proc, TimestampTz since, const char *detail)
{
	Entry *entry = &entries[PaxosProcNumber(proc)];

	/* The backend may be reading the text. */
	if (pg_atomic_read_u64(&entry->victim) == (uint64) since)
		return;
	strlcpy(entry->detail, detail,
			pg_mbcliplen(detail, (int) strlen(detail), DETAIL_BYTES - 1) + 1);
	entry->detail_for = proc->pid;
	pg_write_barrier();
	pg_atomic_write_u64(&entry->victim, (uint64) since);
	SetLatch(&proc->procLatch);
}

/*
 * A victim that sleeps in the lock manager raises PostgreSQL's own error.  Its DETAIL is empty, because
 * PostgreSQL has found no cycle.
 */
void
paxos_deadlock_add_detail(ErrorData *edata)
{
	if (edata->sqlerrcode == ERRCODE_T_R_DEADLOCK_DETECTED && has_entry() &&
		edata->detail != NULL && edata->detail[0] == '\0')
	{
		Entry *entry = &entries[PaxosMyProcNumber()];

		if (pg_atomic_read_u64(&entry->victim) != 0 && entry->detail_for == MyProcPid)
		{
			edata->detail = pstrdup(entry->detail);
			edata->detail_log = NULL;
			edata->hint = NULL;
		}
	}
}

static void
publish_timeout(int timeout_ms, void *extra)
{
	if (has_entry())
		pg_atomic_write_u64(&entries[PaxosMyProcNumber()].timeout,
							(uint64) MyProcPid << 32 | (uint32) timeout_ms);
}

void
paxos_deadlock_install(void)
{
	int n;
	struct config_generic **settings = PaxosAllSettings(&n);

	for (int i = 0; i < n; i++)
	{
		struct config_int *setting = (struct config_int *) settings[i];

		if (strcmp(settings[i]->name, "deadlock_timeout") == 0 && setting->assign_hook == NULL)
			setting->assign_hook = publish_timeout;
	}
}
