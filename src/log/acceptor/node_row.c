/*
 * node_row.c
 *	  The row paxos.node: who this node is, and whether it may vote.
 *
 * State: whether the node is to be loaded again when this transaction commits.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "catalog/indexing.h"
#include "utils/builtins.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"
#include "utils/uuid.h"

#include "acceptor/node_row.h"
#include "base/shmem.h"
#include "tables/table.h"

/* Columns; src/sql/10-schema.sql and 30-learner.sql. */
#define NODE_CLUSTER 1
#define NODE_ID 2
#define NODE_STATE 3
#define NODE_INCARNATION 4
#define NODE_SYSTEM 5
#define NODE_TIMELINE 6
#define NODE_SENTINEL 7
#define NODE_BACKUP_LABEL 8
#define NODE_DOUBT 9
#define NODE_OVERRULED_PROMISED 10
#define NODE_OVERRULED_ACCEPTED 11
#define NODE_COLUMNS 11

/*
 * ---- the tables ----
 */

bool
paxos_node_row_read(PaxosNodeRow *row)
{
	Relation node = paxos_open_internal("node", AccessShareLock);
	SysScanDesc scan = systable_beginscan(node, InvalidOid, false, GetActiveSnapshot(), 0, NULL);
	HeapTuple tuple = systable_getnext(scan);
	bool found = HeapTupleIsValid(tuple);

	if (found)
	{
		Datum values[NODE_COLUMNS];
		bool nulls[NODE_COLUMNS];
		char *state;

		heap_deform_tuple(tuple, RelationGetDescr(node), values, nulls);
		row->cluster_id = *DatumGetUUIDP(values[NODE_CLUSTER - 1]);
		row->node_id = (px_node) DatumGetInt32(values[NODE_ID - 1]);
		state = TextDatumGetCString(values[NODE_STATE - 1]);
		row->removed = strcmp(state, "removed") == 0;
		row->begun = row->removed || strcmp(state, "member") == 0;
		row->incarnation = (uint64) DatumGetInt64(values[NODE_INCARNATION - 1]);
		row->system_identifier = (uint64) DatumGetInt64(values[NODE_SYSTEM - 1]);
		row->timeline = (uint32) DatumGetInt32(values[NODE_TIMELINE - 1]);
		text_to_cstring_buffer(DatumGetTextPP(values[NODE_SENTINEL - 1]), row->sentinel,
							   sizeof(row->sentinel));
		text_to_cstring_buffer(DatumGetTextPP(values[NODE_BACKUP_LABEL - 1]), row->backup_label,
							   sizeof(row->backup_label));
		text_to_cstring_buffer(DatumGetTextPP(values[NODE_DOUBT - 1]), row->doubt,
							   sizeof(row->doubt));
		row->overruled_promised = (px_ballot) DatumGetInt64(values[NODE_OVERRULED_PROMISED - 1]);
		row->overruled_accepted = (px_slot) DatumGetInt64(values[NODE_OVERRULED_ACCEPTED - 1]);
	}
	systable_endscan(scan);
	table_close(node, NoLock);
	return found;
}

void
paxos_node_row_write(const PaxosNodeRow *row)
{
	Relation node = paxos_open_internal("node", RowExclusiveLock);
	SysScanDesc scan = systable_beginscan(node, InvalidOid, false, GetActiveSnapshot(), 0, NULL);
	HeapTuple old = systable_getnext(scan);
	Datum values[NODE_COLUMNS];
	bool nulls[NODE_COLUMNS] = {false};
	HeapTuple fresh;

	values[NODE_CLUSTER - 1] = UUIDPGetDatum(&row->cluster_id);
	values[NODE_ID - 1] = Int32GetDatum(row->node_id);
	values[NODE_STATE - 1] = CStringGetTextDatum(row->removed ? "removed"
												 : row->begun ? "member"
															  : "forming");
	values[NODE_INCARNATION - 1] = Int64GetDatum((int64) row->incarnation);
	values[NODE_SYSTEM - 1] = Int64GetDatum((int64) row->system_identifier);
	values[NODE_TIMELINE - 1] = Int32GetDatum((int32) row->timeline);
	values[NODE_SENTINEL - 1] = CStringGetTextDatum(row->sentinel);
	values[NODE_BACKUP_LABEL - 1] = CStringGetTextDatum(row->backup_label);
	values[NODE_DOUBT - 1] = CStringGetTextDatum(row->doubt);
	values[NODE_OVERRULED_PROMISED - 1] = Int64GetDatum((int64) row->overruled_promised);
	values[NODE_OVERRULED_ACCEPTED - 1] = Int64GetDatum((int64) row->overruled_accepted);
	fresh = heap_form_tuple(RelationGetDescr(node), values, nulls);
	if (HeapTupleIsValid(old))
		CatalogTupleUpdate(node, &old->t_self, fresh);
	else
		CatalogTupleInsert(node, fresh);
	systable_endscan(scan);
	table_close(node, NoLock);
}

/*
 * ---- telling the workers ----
 */

static bool reload_at_commit = false;

void
paxos_node_row_at_outcome(bool committed)
{
	if (committed && reload_at_commit)
	{
		/* The acceptor lock is still held, so the next load reads the new row. */
		LWLockAcquire(paxos_identity_lock, LW_EXCLUSIVE);
		paxos_shared->membership = PAXOS_NO_DATABASE;
		paxos_shared->identity_generation++;
		LWLockRelease(paxos_identity_lock);
		paxos_wake_proposer();
		paxos_wake_learner();
	}
	reload_at_commit = false;
}

void
paxos_node_reload_at_commit(void)
{
	reload_at_commit = true;
}
