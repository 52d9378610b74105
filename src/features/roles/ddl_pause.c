/*
 * ddl_pause.c
 *	  Who waits for the order of roles on a replicated server: DDL at its origin, learners, and snapshots.  roles/order.c has the protocol.
 *
 * State: how long the learner has been waiting.
 */
#include "postgres.h"

#include "access/table.h"

#include "base/error.h"
#include "base/own_scan.h"
#include "base/places.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/sleep.h"
#include "replicated/closed.h"
#include "replicated/server.h"
#include "roles/change.h"
#include "roles/ddl_pause.h"
#include "roles/replicated.h"
#include "session/missed_ddl.h"
#include "session/wait.h"
#include "tables/table.h"

#define LOOK_MS 2

/* So long a learner waits inside of its transaction. */
#define LEARNER_WAIT_US UINT64CONST(1000000)

/* So long the root waits for a further database that makes no progress. */
#define PATIENCE_US UINT64CONST(10000000)

void
paxos_order_sleep(void)
{
	PAXOS_SLEEP(LOOK_MS, "PaxosRoleOrder");
}

px_usec
paxos_order_deadline(void)
{
	return paxos_statement_timeout_ms == 0
			   ? PG_UINT64_MAX
			   : paxos_now_us() + 2 * (px_usec) paxos_statement_timeout_ms * 1000;
}

bool
paxos_has_data_of(int cluster)
{
	return cluster >= 0 && paxos_shared_of(cluster)->membership == PAXOS_MEMBER &&
		   pg_atomic_read_u64(paxos_closed_mark_of(cluster)) > PAXOS_MARK_CLOSED;
}

/* ---- definitions of a further database, at their origin ---- */

static bool
is_released(int64 pause_epoch)
{
	PaxosListing listing;

	return paxos_listing_copy(&listing) && listing.epochs.released >= pause_epoch &&
		   paxos_stamp_of_roles() != 0;
}

int64
paxos_await_release(void)
{
	px_usec deadline = paxos_order_deadline();

	for (;;)
	{
		int64 pause_epoch = paxos_epochs_read(NULL).announced;

		if (is_released(pause_epoch))
			return pause_epoch;
		if (paxos_now_us() > deadline)
			ereport(ERROR, (errcode(ERRCODE_CANNOT_CONNECT_NOW),
							errmsg("the roles of this node are not up to date"),
							errdetail("They are replicated through database \"%s\".",
									  paxos_cluster_database(PAXOS_ROOT)),
							errhint("Check paxos.alarms there, or connect to another node.")));
		paxos_order_sleep();
	}
}

/* Every text mentions the empty name. */
static List *
roles_of_epoch(int64 pause_epoch)
{
	PaxosReplicatedRole *all = palloc0(sizeof(PaxosReplicatedRole));

	all->id = pause_epoch + 1;
	return list_make1(all);
}

List *
paxos_roles_before_trial(void)
{
	return roles_of_epoch(paxos_await_release());
}

List *
paxos_roles_of_pause(void)
{
	return roles_of_epoch(paxos_epochs_read(NULL).announced);
}

/* ---- learners ---- */

bool paxos_order_has_waited = false;

/* Before the error that lets the learner look after other things, and try again. */
static bool
must_pause(px_usec since)
{
	return paxos_order_has_waited = paxos_now_us() > since + LEARNER_WAIT_US;
}

/* It is expensive to begin a snapshot again, so that 'outlasts' a root that is catching up. */
static void
await_root(uint64 stamp, bool outlasts)
{
	px_usec since = paxos_now_us();
	px_slot applied = 0;

	while (!paxos_stamp_is_applied(PAXOS_ROOT, stamp))
	{
		if (outlasts && applied != paxos_shared_of(PAXOS_ROOT)->applied)
			since = paxos_now_us();
		applied = paxos_shared_of(PAXOS_ROOT)->applied;
		if (must_pause(since))
			ereport(ERROR, (errcode(ERRCODE_LOCK_NOT_AVAILABLE),
							errmsg("waiting for database \"%s\" to apply changes of roles",
								   paxos_cluster_database(PAXOS_ROOT))));
		paxos_order_sleep();
	}
}

/* Where a further database of this node is, relative to a DDL pause in its log. */
typedef enum Approach
{
	NEEDS_NO_WAIT, /* it is past the DDL pause, or will get a snapshot that is */
	APPROACHES,
	LOADS /* a snapshot from before the DDL pause, which the change would make useless */
} Approach;

static Approach
approach_of(int cluster, uint64 pause_at)
{
	const PaxosShared *of = paxos_shared_of(cluster);
	PaxosSnapshotState state;
	px_slot loaded;
	px_slot applied;

	LWLockAcquire(paxos_lock_of(cluster, PAXOS_LWLOCK_LEARNER), LW_SHARED);
	state = of->snapshot.state;
	loaded = of->snapshot.slot;
	applied = of->applied;
	LWLockRelease(paxos_lock_of(cluster, PAXOS_LWLOCK_LEARNER));
	if (paxos_stamp_is_applied(cluster, pause_at))
		return NEEDS_NO_WAIT;

	/* A snapshot from after the DDL pause is waiting for the root. */
	if (state == PAXOS_SNAPSHOT_COPYING || state == PAXOS_SNAPSHOT_FINISHING)
		return paxos_stamp_covers(cluster, pause_at, loaded + 1) ? LOADS : NEEDS_NO_WAIT;

	/* All but the first will have their data, or know their snapshot, in a moment. */
	return paxos_has_data_of(cluster) || state == PAXOS_SNAPSHOT_ASKING ||
				   (state == PAXOS_SNAPSHOT_LOADED && applied <= loaded &&
					paxos_takes_part(of->membership)) ||
				   of->membership == PAXOS_NO_DATABASE ||
				   pg_atomic_read_u64(paxos_closed_mark_of(cluster)) == PAXOS_MARK_UNKNOWN
			   ? APPROACHES
			   : NEEDS_NO_WAIT;
}

/*
 * Patience belongs to a database, not to a change.  Otherwise a backlog of changes would spend it again for each.  Nor does
 * another attempt at a snapshot renew it, because that can be waiting for the root.
 */
static bool
is_worth_waiting_for(int cluster, int64 number, uint64 pause_at)
{
	static struct
	{
		int64 number; /* 0 unless it is behind */
		px_slot applied;
		px_usec since;
	} progress[PAXOS_MAX_ALL_CLUSTERS];
	Approach approach = approach_of(cluster, pause_at);
	px_slot applied = paxos_shared_of(cluster)->applied;

	if (approach == NEEDS_NO_WAIT)
	{
		if (paxos_stamp_is_applied(cluster, pause_at))
			progress[cluster].number = 0;
		return false;
	}
	if (approach == LOADS || progress[cluster].number != number ||
		progress[cluster].applied != applied)
		progress[cluster].since = paxos_now_us();
	progress[cluster].number = number;
	progress[cluster].applied = applied;
	return paxos_now_us() <= progress[cluster].since + PATIENCE_US;
}

static void
await_pauses(const PaxosServerOp *op)
{
	px_usec since = paxos_now_us();

	for (;;)
	{
		int behind = -1;

		for (int i = 0; i < op->n_awaited; i++)
		{
			int64 number = (int64) op->awaited[2 * i];
			int cluster = paxos_place_numbered(number);

			if (cluster >= 0 && is_worth_waiting_for(cluster, number, op->awaited[2 * i + 1]))
				behind = cluster;
		}
		if (behind < 0)
			return;
		if (must_pause(since))
			ereport(ERROR, (errcode(ERRCODE_LOCK_NOT_AVAILABLE),
							errmsg("waiting for database \"%s\" before a role is changed",
								   paxos_cluster_database(behind))));
		paxos_order_sleep();
	}
}

static bool
is_overtaken(px_slot slot)
{
	PaxosListing listing;
	PaxosDatabasePlace place;
	const PaxosListed *row;

	if (!paxos_listing_copy(&listing) || !paxos_place_get(paxos_cluster, &place))
		return false;
	row = paxos_listed(&listing, place.number, NULL);
	return row != NULL && paxos_stamp_covers(paxos_cluster, row->awaited, slot);
}

void
paxos_order_await(const PaxosCommand *command, px_slot slot)
{
	if (command->kind == PAXOS_COMMAND_SERVER && command->u.server.step == PAXOS_SERVER_ORDER)
		await_pauses(&command->u.server);
	if (command->after == 0 || !PaxosIsFurther(paxos_cluster))
		return;
	await_root(command->after, false);
	if (command->kind == PAXOS_COMMAND_MISSED || !is_overtaken(slot))
		return;
	LWLockAcquire(paxos_learner_lock, LW_EXCLUSIVE);
	paxos_shared->snapshot_ordered = true;
	LWLockRelease(paxos_learner_lock);
	ereport(ERROR, (errcode(ERRCODE_LOCK_NOT_AVAILABLE),
					errmsg("roles have changed since this definition was decided"),
					errdetail("The database is going to load a snapshot.")));
}

void
paxos_order_look_after_start(void)
{
	if (!paxos_shared->ddl_progress.missed.is_known && paxos_cluster == PAXOS_ROOT &&
		paxos_server_is_whole() && !paxos_witness && paxos_poll_read_index())
		paxos_missed_node_is_current();
}

/* ---- snapshots ---- */

/* While a DDL pause lasts, or the root is ahead of this database, its objects and the names of roles may not belong together. */
List *
paxos_order_describe(List *changes, Snapshot snapshot)
{
	int64 pause_epoch = paxos_epochs_read(snapshot).announced;
	PaxosListing listing;
	PaxosDatabasePlace place;
	const PaxosListed *row = NULL;

	if (paxos_listing_copy(&listing) && paxos_place_get(paxos_cluster, &place))
		row = paxos_listed(&listing, place.number, NULL);
	if (row == NULL || !is_released(pause_epoch) ||
		listing.epochs.announced > listing.epochs.released ||
		(paxos_stamp_covers(paxos_cluster, row->awaited, 1) &&
		 pause_epoch < listing.epochs.announced))
		ereport(ERROR, (errcode(ERRCODE_CANNOT_CONNECT_NOW),
						errmsg("roles are being changed, or are not up to date on this node")));
	return paxos_role_change_add(changes, PAXOS_ROLE_STAMP, NULL,
								 psprintf(UINT64_FORMAT, paxos_stamp_of_roles()),
								 psprintf(INT64_FORMAT, listing.epochs.released));
}

void
paxos_order_await_snapshot(const char *description)
{
	ListCell *lc;

	if (description == NULL || !PaxosIsFurther(paxos_cluster))
		return;
	foreach (lc, paxos_role_changes_decode(description))
	{
		const PaxosRoleChange *c = lfirst(lc);
		PaxosListing listing;

		if (c->kind != PAXOS_ROLE_STAMP)
			continue;
		await_root(strtou64(c->name, NULL, 10), true);
		if (!paxos_listing_copy(&listing) ||
			listing.epochs.announced > strtoi64(c->value, NULL, 10))
			ereport(ERROR, (errcode(ERRCODE_LOCK_NOT_AVAILABLE),
							errmsg("roles have changed since the snapshot was taken")));
	}
}

/* ---- roles that are dropped late ---- */

/* A server that joins again knows itself to be whole only after the snapshot, and still has its former databases. */
static bool
may_drop_databases(void)
{
	PaxosDatabasePlace place;

	for (int cluster = paxos_n_clusters; cluster < PaxosAllClusters(); cluster++)
	{
		if (paxos_place_get(cluster, &place))
			return true;
	}
	return paxos_server_is_whole();
}

void
paxos_role_drop_later(Oid role)
{
	Relation rel;
	SysScanDesc scan;
	HeapTuple row;
	bool known = false;

	if (paxos_cluster != PAXOS_ROOT || !may_drop_databases())
		return;
	rel = table_open(paxos_internal_relid(PAXOS_DROPPED_ROLES), RowExclusiveLock);
	scan = paxos_own_scan(rel, InvalidOid, 0, NULL);
	while (HeapTupleIsValid(row = systable_getnext(scan)))
		known |= DatumGetObjectId(paxos_own_value(rel, row, 1)) == role;
	systable_endscan(scan);
	if (!known)
		paxos_own_insert(rel, (Datum[]){ObjectIdGetDatum(role)}, (bool[]){false});
	table_close(rel, NoLock);
}
