/*
 * expiry.c
 *	  What the keeper does about rows that expire, and keys of paxos.kv with a time to live.
 *
 * Once a second, the leader searches the tables of paxos.expiring_tables, and paxos.kv_expiry.  If one has expired rows, or cannot be
 * searched quickly, a sweeper makes a *pass* over them as the table's owner (leases/sweeper.c).  A pass that outlasts the sweeper's
 * time slice is continued by another.  Two nodes that both believe that they lead only conflict.
 *
 * State: the tables and their passes, in the keeper's memory.  After a crash or an election, passes begin again.
 */
#include "postgres.h"

#include "catalog/pg_inherits.h"
#include "executor/spi.h"
#include "storage/lmgr.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"

#include "base/alarm.h"
#include "leases/expire_rows.h"
#include "leases/expiry.h"
#include "leases/sweep.h"
#include "leases/sweep_jobs.h"
#include "tables/table.h"

#define LOOK_US UINT64CONST(1000000)
#define AFTER_FAILURE_US UINT64CONST(10000000)

/* The pause after a pass is at least this many times its last batch, which may have read the whole table. */
#define PAUSE_FACTOR 10

#define FIRST_BATCH 16

typedef struct Expiring
{
	PaxosExpiryPass pass;
	px_usec due_us;
	bool runs;
	char problem[PAXOS_ERROR_TEXT]; /* why rows stay, or empty */
} Expiring;

static List *tables = NIL; /* in TopMemoryContext; the first has waited longest for a sweeper */
static bool may_have_changed = true;
static px_usec look_at = 0;

void
paxos_expiry_may_have_changed(void)
{
	may_have_changed = true;
}

px_usec
paxos_expiry_next(void)
{
	return tables != NIL || may_have_changed ? Max(look_at, 1) : 0;
}

static Expiring *
find(Oid table)
{
	ListCell *lc;

	foreach (lc, tables)
	{
		if (((Expiring *) lfirst(lc))->pass.table == table)
			return lfirst(lc);
	}
	return NULL;
}

static void
append(Expiring *e)
{
	MemoryContext caller = MemoryContextSwitchTo(TopMemoryContext);

	tables = lappend(list_delete_ptr(tables, e), e);
	MemoryContextSwitchTo(caller);
}

static void
read_tables(void)
{
	List *listed = NIL;
	ListCell *lc;

	PushActiveSnapshot(GetTransactionSnapshot());
	SPI_connect();
	if (SPI_execute("TABLE paxos.expiring_tables UNION ALL SELECT 'paxos.kv_expiry', 'expires'"
					" WHERE pg_relation_size('paxos.kv_expiry') > 0",
					true, 0) != SPI_OK_SELECT)
		elog(ERROR, "could not list the tables whose rows expire");
	for (uint64 i = 0; i < SPI_processed; i++)
	{
		Datum values[2];
		bool nulls[2];
		Expiring *e;

		heap_deform_tuple(SPI_tuptable->vals[i], SPI_tuptable->tupdesc, values, nulls);
		e = find(DatumGetObjectId(values[0]));
		if (e == NULL)
		{
			e = MemoryContextAllocZero(TopMemoryContext, sizeof(Expiring));
			e->pass = (PaxosExpiryPass){.table = DatumGetObjectId(values[0]), .batch = FIRST_BATCH};
			e->pass.may_be_restored = !PaxosTableIsOwn(paxos_table_id(e->pass.table));
			append(e);
		}
		e->pass.column = *DatumGetName(values[1]);
		e->pass.policy = paxos_expiry_policy(e->pass.table);
		listed = lappend(listed, e);
	}
	foreach (lc, tables)
	{
		if (list_member_ptr(listed, lfirst(lc)))
			continue;
		pfree(lfirst(lc));
		tables = foreach_delete_current (tables, lc);
	}
	SPI_finish();
	PopActiveSnapshot();
}

/* A table that is locked against readers is left for later. */
static bool
may_have_expired(const PaxosExpiryPass *pass, px_usec deadline)
{
	ListCell *lc;

	foreach (lc, find_all_inheritors(pass->table, NoLock, NULL))
	{
		Oid relid = lfirst_oid(lc);
		bool may;

		if (!ConditionalLockRelationOid(relid, AccessShareLock))
			return false;
		may = paxos_now_us() >= deadline ||
			  (get_rel_relkind(relid) == RELKIND_RELATION &&
			   paxos_may_have_passed_time(relid, NameStr(pass->column)));
		UnlockRelationOid(relid, AccessShareLock);
		if (may)
			return true;
	}
	return false;
}

static void
start(Expiring *e, px_usec now)
{
	PaxosSweepJob job = {.owner = paxos_ddl_owner_of(e->pass.table), .n = 1, .pass = e->pass};

	e->runs = paxos_sweep_job_start(&job, false);
	if (e->runs)
		append(e);
	else if (now >= e->due_us + AFTER_FAILURE_US)
		strlcpy(e->problem, "there is no free background worker slot", sizeof(e->problem));
}

static void
update_alarm(void)
{
	ListCell *lc;

	foreach (lc, tables)
	{
		const Expiring *e = lfirst(lc);

		if (e->problem[0] == '\0')
			continue;
		paxos_alarm_raise(PAXOS_ALARM_NOT_EXPIRED, 0,
						  psprintf("could not delete expired rows of table %s: %s",
								   paxos_qualified_name(e->pass.table), e->problem));
		return;
	}
	(void) paxos_alarm_clear(PAXOS_ALARM_NOT_EXPIRED, 0);
}

void
paxos_expiry_dispatch(void)
{
	px_usec now = paxos_now_us();
	px_usec deadline = paxos_probe_deadline();
	bool leads = paxos_sweep_node_leads();
	ListCell *lc;

	look_at = now + LOOK_US;
	if (OidIsValid(paxos_internal_relid("kv_expiry")))
		read_tables();
	may_have_changed = false;
	foreach (lc, list_copy(tables))
	{
		Expiring *e = lfirst(lc);

		if (e->runs || now < e->due_us)
			continue;
		if (e->due_us == 0)
			e->due_us = now;
		if (leads && may_have_expired(&e->pass, deadline))
			start(e, now);
		else
		{
			e->due_us = now;
			e->pass.passed = 0;
			e->pass.has_failed = false;
			e->problem[0] = '\0';
		}
	}
	update_alarm();
}

void
paxos_expiry_note_result(const PaxosSweepJob *job)
{
	Expiring *e = find(job->pass.table);
	PaxosExpiryPass *pass;
	px_usec now = paxos_now_us();

	if (e == NULL)
		return;
	pass = &e->pass;
	*pass = job->pass;
	e->runs = false;
	if (job->results[0] == PAXOS_SWEEP_NOT_BEGUN || pass->has_failed)
		strlcpy(e->problem,
				job->error[0] != '\0'   ? job->error
				: e->problem[0] != '\0' ? pstrdup(e->problem)
										: "the sweeper was terminated, or could not be started",
				sizeof(e->problem));
	else if (pass->is_over)
		e->problem[0] = '\0';

	if (pass->has_deleted && !pass->is_over)
		e->due_us = look_at = now;
	else
		e->due_us =
			now + Max(PAUSE_FACTOR * pass->batch_us, e->problem[0] != '\0' ? AFTER_FAILURE_US : 0);
	if (pass->is_over)
	{
		pass->passed = 0;
		pass->has_failed = false;
	}
	pass->has_deleted = pass->is_over = false;
}
