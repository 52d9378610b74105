/*
 * progress.c
 *	  How far the loading of a snapshot has come, for who watches: paxos.snapshot_progress.
 *
 * The learners of a replicated server watch each other here.  The root's snapshot comes first, because the others need its roles.
 * Those are loaded two at a time, so that the first databases can serve early, and the sources are not swamped.
 *
 * State: in shared memory, written by the learner alone; a restart of the server forgets it.
 */
#include "postgres.h"

#include "catalog/pg_authid.h"
#include "funcapi.h"
#include "mb/pg_wchar.h"
#include "miscadmin.h"
#include "storage/ipc.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/timestamp.h"

#include "base/places.h"
#include "base/require.h"
#include "base/shmem.h"
#include "base/sleep.h"
#include "base/sql_function.h"
#include "snapshot/progress.h"

#define MOST_FURTHER_LOADS 2
#define LOADING_LOOK_MS 20

/* Held to count the loads and begin one. */
#define LOADING_LOCK paxos_lock_of(PAXOS_ROOT, PAXOS_LWLOCK_INTEGRITY)

PG_FUNCTION_INFO_V1(paxos_snapshot_status);

static const char *const state_names[] = {
	[PAXOS_SNAPSHOT_NONE] = "none",       [PAXOS_SNAPSHOT_ASKING] = "asking",
	[PAXOS_SNAPSHOT_COPYING] = "copying", [PAXOS_SNAPSHOT_FINISHING] = "finishing",
	[PAXOS_SNAPSHOT_LOADED] = "loaded",   [PAXOS_SNAPSHOT_FAILED] = "failed"};

static bool
is_loading(int cluster)
{
	PaxosSnapshotState state = paxos_shared_of(cluster)->snapshot.state;

	return state >= PAXOS_SNAPSHOT_ASKING && state <= PAXOS_SNAPSHOT_FINISHING;
}

/* A statement is waiting for a database that is not ready yet. */
static bool
may_begin_loading(void)
{
	PaxosDatabasePlace place;
	int loads = 0;

	if (!paxos_place_get(paxos_cluster, &place))
		return true;
	for (int i = paxos_n_clusters; i < PaxosAllClusters(); i++)
		loads += i != paxos_cluster && is_loading(i);
	return !is_loading(PAXOS_ROOT) && (loads < MOST_FURTHER_LOADS || !place.ready);
}

/* Other learners would wait for ever. */
static void
end_at_exit(int code, Datum arg)
{
	LWLockReleaseAll();
	if (is_loading(paxos_cluster))
		paxos_progress_is(PAXOS_SNAPSHOT_FAILED, "the apply worker has ended");
}

void
paxos_progress_begins(void)
{
	static bool watches_exit = false;
	PaxosSnapshotProgress *p = &paxos_shared->snapshot;

	if (!watches_exit)
		before_shmem_exit(end_at_exit, (Datum) 0);
	watches_exit = true;
	LWLockAcquire(LOADING_LOCK, LW_EXCLUSIVE);
	while (!may_begin_loading())
	{
		LWLockRelease(LOADING_LOCK);
		PAXOS_SLEEP(LOADING_LOOK_MS, "PaxosSnapshotTurn");
		LWLockAcquire(LOADING_LOCK, LW_EXCLUSIVE);
	}
	LWLockAcquire(paxos_learner_lock, LW_EXCLUSIVE);
	p->state = PAXOS_SNAPSHOT_ASKING;
	p->source = 0;
	p->slot = 0;
	p->tables = p->tables_done = 0;
	p->rows = p->bytes = p->bytes_expected = 0;
	p->started = GetCurrentTimestamp();
	p->ended = 0;
	p->attempts++;
	LWLockRelease(paxos_learner_lock);
	LWLockRelease(LOADING_LOCK);
}

void
paxos_progress_copying(px_node source, px_slot at, int tables, uint64 bytes_expected)
{
	PaxosSnapshotProgress *p = &paxos_shared->snapshot;

	LWLockAcquire(paxos_learner_lock, LW_EXCLUSIVE);
	p->state = PAXOS_SNAPSHOT_COPYING;
	p->source = source;
	p->slot = at;
	p->tables = tables;
	p->bytes_expected = bytes_expected;
	LWLockRelease(paxos_learner_lock);
}

void
paxos_progress_adds(int tables, uint64 rows, uint64 bytes)
{
	PaxosSnapshotProgress *p = &paxos_shared->snapshot;

	LWLockAcquire(paxos_learner_lock, LW_EXCLUSIVE);
	p->tables_done += tables;
	p->rows += rows;
	p->bytes += bytes;
	LWLockRelease(paxos_learner_lock);
}

void
paxos_progress_is(PaxosSnapshotState state, const char *why)
{
	PaxosSnapshotProgress *p = &paxos_shared->snapshot;

	LWLockAcquire(paxos_learner_lock, LW_EXCLUSIVE);
	p->state = state;

	/* The error of the previous attempt remains visible until this one has ended. */
	if (state != PAXOS_SNAPSHOT_FINISHING)
	{
		p->ended = GetCurrentTimestamp();
		strlcpy(p->last_error, why,
				pg_mbcliplen(why, (int) strlen(why), sizeof(p->last_error) - 1) + 1);
	}
	LWLockRelease(paxos_learner_lock);
}

/* paxos.snapshot_status() */
Datum
paxos_snapshot_status(PG_FUNCTION_ARGS)
{
	PaxosSnapshotProgress p;
	Datum values[12];
	bool nulls[12] = {false};

	paxos_require_database();
	LWLockAcquire(paxos_learner_lock, LW_SHARED);
	p = paxos_shared->snapshot;
	LWLockRelease(paxos_learner_lock);

	values[0] = CStringGetTextDatum(state_names[p.state]);
	values[1] = Int32GetDatum(p.source);
	nulls[1] = p.source == 0;
	values[2] = Int64GetDatum((int64) p.slot);
	nulls[2] = p.slot == 0;
	values[3] = Int32GetDatum(p.tables);
	values[4] = Int32GetDatum(p.tables_done);
	values[5] = Int64GetDatum((int64) p.rows);
	values[6] = Int64GetDatum((int64) p.bytes);
	values[7] = Int64GetDatum((int64) p.bytes_expected);
	values[8] = TimestampTzGetDatum(p.started);
	nulls[8] = p.started == 0;
	values[9] = TimestampTzGetDatum(p.ended);
	nulls[9] = p.ended == 0;
	values[10] = Int64GetDatum((int64) p.attempts);
	values[11] = CStringGetTextDatum(p.last_error);

	/* It can name hosts and roles, and quote rows. */
	nulls[11] = p.last_error[0] == '\0' || !has_privs_of_role(GetUserId(), ROLE_PG_READ_ALL_STATS);
	return paxos_result_row(fcinfo, values, nulls);
}
