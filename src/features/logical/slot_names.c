/*
 * slot_names.c
 *	  A logical slot cannot get the name of another member's.
 *
 * A consumer with a list of hosts would create its "missing" slot on the next node, and skip the rows in between.  It does so just when
 * the first node is down, so the names must be in the log.  They are the entries of paxos.logical_progress that have no subscription.
 *
 * PostgreSQL has no hook for a new slot, but each has to decode a record of running transactions before it becomes persistent.
 * An error there drops it, in a walsender as in a function.  That process must neither write nor take a snapshot, so it starts a database worker.
 * A copy decodes nothing, and is claimed when its transaction commits.
 *
 * Each node writes only its own entries, and looks for those of the others afterwards.  So of two concurrent claims, at least the later
 * one fails.  An entry can outlive its slot, and therefore counts only if its node does not deny it.  Nothing tells of a slot that is
 * dropped, or is older than this node's membership, so the notifier compares the entries with the slots every few seconds.
 *
 * State: the slot that this process has claimed last, those that were there before it made a copy, and when the notifier looks again.
 */
#include "postgres.h"

#include "access/xact.h"
#include "access/xlog.h"
#include "catalog/pg_class.h"
#include "common/hashfn.h"
#include "miscadmin.h"
#include "postmaster/bgworker.h"
#include "replication/slot.h"
#include "storage/lmgr.h"
#include "storage/proc.h"
#include "tcop/tcopprot.h"
#include "utils/fmgroids.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"

#include "acceptor/configuration.h"
#include "base/clusters.h"
#include "base/compat.h"
#include "base/database_worker.h"
#include "base/error.h"
#include "base/require.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/subtransaction.h"
#include "base/version.h"
#include "base/worker.h"
#include "logical/progress.h"
#include "logical/slot_names.h"
#include "net/connection.h"
#include "session/wait.h"
#include "tables/table.h"
#include "writeset/extra_rows.h"

#define LOOK_US UINT64CONST(3000000)

PGDLLEXPORT void paxos_slot_names_main(Datum arg);

/* A temporary slot is not meant to be found again, and that of a subscriber's initial copy begins anew in any case. */
static bool
needs_entry(const ReplicationSlot *slot)
{
	unsigned int subscription;
	unsigned int table;

	return slot->in_use && slot->data.database == MyDatabaseId &&
		   slot->data.persistency != RS_TEMPORARY &&
		   sscanf(NameStr(slot->data.name), "pg_%u_sync_%u_", &subscription, &table) != 2;
}

/* As String *. */
static List *
own_slots(void)
{
	List *names = NIL;

	LWLockAcquire(ReplicationSlotControlLock, LW_SHARED);
	for (int i = 0; i < max_replication_slots; i++)
	{
		const ReplicationSlot *slot = &ReplicationSlotCtl->replication_slots[i];

		if (needs_entry(slot))
			names = lappend(names, makeString(pstrdup(NameStr(slot->data.name))));
	}
	LWLockRelease(ReplicationSlotControlLock);
	return names;
}

static bool
keeps_names(void)
{
	return paxos_member_here() && !paxos_witness && paxos_version_reached(PAXOS_VERSION_1_5);
}

/* ---- this node's entries ---- */

static void
send_entries(const List *names, bool present)
{
	ListCell *lc;

	foreach (lc, names)
	{
		const char *name = strVal(lfirst(lc));
		PaxosLogicalProgress entry = {
			.table_id = (int64) hash_bytes_extended((const uint8 *) name, (int) strlen(name), 0),
			.lsn = present ? GetXLogInsertRecPtr() : InvalidXLogRecPtr};
		PaxosSetRow row = paxos_logical_progress_row(&entry, name);

		paxos_logical_progress_apply(&row);
		paxos_extra_row_add(&row, PAXOS_EXTRA_ALWAYS);
	}
}

/* The lock orders the workers of this node.  The learner does not take it. */
static void
update_entries(void)
{
	List *entries;
	List *slots;

	LockDatabaseObject(RelationRelationId, paxos_internal_relid(PAXOS_PROGRESS_TABLE), 1,
					   ExclusiveLock);
	paxos_wait_applied(paxos_wait_read_index());
	entries = paxos_logical_slots_of(paxos_shared->node_id, true);
	slots = own_slots();
	send_entries(list_difference(entries, slots), false);
	send_entries(list_difference(slots, entries), true);
}

void
paxos_slot_names_main(Datum arg)
{
	pqsignal(SIGTERM, die);
	BackgroundWorkerUnblockSignals();
	paxos_cluster_use(DatumGetInt32(arg));
	BackgroundWorkerInitializeConnection(paxos_database, NULL, BGWORKER_BYPASS_ALLOWCONN);
	paxos_worker_secure();
	StartTransactionCommand();
	PushActiveSnapshot(GetTransactionSnapshot());
	if (keeps_names())
		update_entries();
	PopActiveSnapshot();
	CommitTransactionCommand();
}

static void
look(void)
{
	List *entries;
	List *slots;

	StartTransactionCommand();
	PushActiveSnapshot(GetTransactionSnapshot());
	entries = paxos_logical_slots_of(paxos_shared->node_id, true);
	slots = own_slots();
	if ((list_difference(entries, slots) != NIL || list_difference(slots, entries) != NIL) &&
		paxos_version_in_use() >= PAXOS_VERSION_1_5)
		(void) paxos_worker_launch("paxos slot names", "paxos_slot_names_main");
	PopActiveSnapshot();
	CommitTransactionCommand();
}

void
paxos_slot_names_watch(void)
{
	static px_usec look_at = 0;

	if (paxos_now_us() < look_at)
		return;
	look_at = paxos_now_us() + LOOK_US;
	if (paxos_shared->membership != PAXOS_MEMBER || paxos_witness || !paxos_shared->reaches_leader)
		return;
	PG_TRY();
	{
		look();
	}
	PG_CATCH();
	{
		/* A lock was not free, or the extension is being dropped.  The next look will do. */
		MemoryContextSwitchTo(TopMemoryContext);
		FlushErrorState();
		AbortCurrentTransaction();
	}
	PG_END_TRY();
	MemoryContextSwitchTo(TopMemoryContext);
}

/* ---- a new slot ---- */

static bool
denies(const PaxosMember *member, const char *name)
{
	char *error;

	return paxos_conn_ask_once(
			   paxos_conn_open_as(member->conninfo, PAXOS_STATEMENT_APPLICATION "slot",
								  paxos_connect_timeout_ms, false, &error),
			   "SELECT true WHERE NOT EXISTS (SELECT FROM pg_catalog.pg_replication_slots"
			   " WHERE slot_name = $1::name AND database = current_database() AND NOT temporary)",
			   1, &name, paxos_connect_timeout_ms) != NULL;
}

static void
check_other_members(const char *name)
{
	ListCell *lc;

	paxos_wait_applied(paxos_wait_read_index());
	foreach (lc, paxos_node_members())
	{
		const PaxosMember *member = lfirst(lc);

		if (member->node != paxos_shared->node_id &&
			list_member(paxos_logical_slots_of(member->node, false), makeString(pstrdup(name))) &&
			!denies(member, name))

			/* Not 42710, which consumers take for "it is here already". */
			ereport(
				ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("replication slot \"%s\" exists on member \"%s\"", name, member->name),
				 errdetail("A new slot would skip the changes that its consumer has not read."),
				 errhint("Connect to that member.  To begin anew here, choose another name, drop "
						 "that slot, or remove the member.")));
	}
}

/* The first check keeps a consumer that retries from filling the log. */
static char *
claim(const void *name)
{
	if (!keeps_names())
		return NULL;
	check_other_members(name);
	update_entries();
	paxos_database_worker_commit();
	check_other_members(name);
	return NULL;
}

static void
send_claim(void *name)
{
	for (int cluster = 0; cluster < PaxosAllClusters(); cluster++)
	{
		if (paxos_shared_of(cluster)->database_oid == MyDatabaseId &&
			paxos_takes_part(paxos_shared_of(cluster)->membership))
			(void) paxos_database_worker_call(cluster, MyDatabaseId, claim, name, strlen(name) + 1);
	}
}

void
paxos_slot_name_claim(void)
{
	static XLogRecPtr claimed_at = InvalidXLogRecPtr; /* no two slots begin at the same record */
	const ReplicationSlot *slot = MyReplicationSlot;

	if (slot == NULL || slot->data.persistency != RS_EPHEMERAL || !needs_entry(slot) ||
		slot->data.restart_lsn == claimed_at || RecoveryInProgress())
		return;
	send_claim(NameStr(MyReplicationSlot->data.name));
	claimed_at = slot->data.restart_lsn;
}

/* ---- a copy ---- */

/* In TopTransactionContext, if 'copies_in' is the current transaction. */
static List *before_copies = NIL;
static LocalTransactionId copies_in = InvalidLocalTransactionId;

void
paxos_slot_names_access(ObjectAccessType access, Oid class_id, Oid object_id, int sub_id, void *arg)
{
	MemoryContext caller;

	if (access != OAT_FUNCTION_EXECUTE ||
		(object_id != F_PG_COPY_LOGICAL_REPLICATION_SLOT_NAME_NAME &&
		 object_id != F_PG_COPY_LOGICAL_REPLICATION_SLOT_NAME_NAME_BOOL &&
		 object_id != F_PG_COPY_LOGICAL_REPLICATION_SLOT_NAME_NAME_BOOL_NAME) ||
		copies_in == PaxosMyTransaction() || RecoveryInProgress())
		return;
	caller = MemoryContextSwitchTo(TopTransactionContext);
	before_copies = own_slots();
	copies_in = PaxosMyTransaction();
	MemoryContextSwitchTo(caller);
}

void
paxos_slot_names_before_commit(void)
{
	ListCell *lc;

	if (likely(copies_in != PaxosMyTransaction()))
		return;
	foreach (lc, list_difference(own_slots(), before_copies))
	{
		ErrorData *error = paxos_intercept_error(send_claim, strVal(lfirst(lc)));

		if (error == NULL)
			continue;
		ReplicationSlotDrop(strVal(lfirst(lc)), true);
		ReThrowError(error);
	}
}
