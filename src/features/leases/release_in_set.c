/*
 * release_in_set.c
 *	  A write set that releases its transaction's advisory locks, which saves a log entry (protocol.md § 9.2).
 *
 * The set deletes the places like any other rows.  So on every node the next holder gets the lock in the transaction that
 * stores this one's changes.  If the set is lost, the places stay.
 *
 * They are added when the set has been assembled, because one with parts or DDL would count as a change of all locks, and so
 * releases none.  The origin deletes them only in its turn.  Until then the end of the lease must not find them locked.
 *
 * No state.
 */
#include "postgres.h"

#include "access/heapam.h"
#include "access/table.h"
#include "access/xact.h"
#include "utils/builtins.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "base/version.h"
#include "leases/keyed_op.h"
#include "leases/release_in_set.h"
#include "table_locks/table_lock.h"
#include "tables/recorded.h"
#include "tables/row_key.h"
#include "tables/table.h"
#include "writeset/lease_keys.h"
#include "writeset/sent.h"

/* Table locks on other nodes are released only after the commit, so the next holder would still find them. */
static bool
can_release(const PaxosPartRows *rows)
{
	const PaxosWriteSet *set = &rows->body;

	for (int i = 0; i < set->n_tables; i++)
	{
		if (set->tables[i].table_id == PAXOS_LOCK_TABLE_ID)
			return false;
	}
	return paxos_sent.n == 0 && !paxos_sent.heavy && !PaxosSetDefines(set) &&
		   !paxos_holds_locks_everywhere() && set->n_tables < PAXOS_NO_TABLE &&
		   rows->bytes <= PAXOS_PART_BYTES / 2 && paxos_version_in_use() >= PAXOS_VERSION_1_5;
}

/* The table will be the next one of the set. */
static void
delete_in_set(PaxosPartRows *rows, const PaxosKeys *keys, const PaxosPlace *place)
{
	Datum values[2] = {Int64GetDatum(place->session), CStringGetTextDatum(place->name)};
	PaxosSetRow row = {.table = (uint16) rows->body.n_tables,
					   .what = PAXOS_ROW_GONE,
					   .n_key = lengthof(values),
					   .key = palloc_array(PaxosColumn, lengthof(values)),
					   .fate = PAXOS_FATE_DELETED};
	Size bytes = PAXOS_PART_ROW_BYTES;

	row.key[0] = (PaxosColumn){PAXOS_LOCK_SESSION, .text = paxos_row_int(place->session)};
	row.key[1] = (PaxosColumn){PAXOS_LOCK_NAME, .text = pstrdup(place->name)};
	for (int i = 0; i < row.n_key; i++)
		bytes += PAXOS_PART_COLUMN_BYTES + paxos_command_text_bytes(row.key[i].text);
	paxos_part_add_row(rows, &row, bytes);
	paxos_lease_keys_add(&rows->body, paxos_key_of_values(keys, values), PAXOS_HOLD_UPDATE);
}

bool
paxos_release_in_set(PaxosPartRows *rows, const PaxosPlace *const *places, int n)
{
	PaxosWriteSet *set = &rows->body;
	Relation rel;
	bool recorded;

	if (!can_release(rows))
		return false;
	rel = paxos_open_internal("lock", RowExclusiveLock);

	/* This node's change feed would lack the rows. */
	recorded = paxos_is_recorded(RelationGetRelid(rel));
	if (!recorded)
	{
		MemoryContext caller = MemoryContextSwitchTo(rows->cxt);
		PaxosKeys *keys = paxos_keys_of(rel, PAXOS_LOCK_TABLE_ID);

		for (int i = 0; i < n; i++)
			delete_in_set(rows, keys, places[i]);
		set->tables = repalloc(set->tables, sizeof(PaxosSetTable) * (set->n_tables + 1));
		set->tables[set->n_tables++] = (PaxosSetTable){PAXOS_LOCK_TABLE_ID, PAXOS_TABLE_CHANGED};
		MemoryContextSwitchTo(caller);
	}
	table_close(rel, NoLock);
	return !recorded;
}

/* A turn must not wait.  After the error, the learner applies the set, and cancels the transaction that is in its way. */
void
paxos_release_in_turn(const PaxosPlace *place)
{
	Relation rel = paxos_open_internal("lock", RowExclusiveLock);
	PaxosPlace found;
	TM_FailureData failure;

	if (paxos_place_of_session(place->name, place->session, SnapshotSelf, &found) &&
		heap_delete(rel, &found.tid, GetCurrentCommandId(true), InvalidSnapshot, false, &failure,
					false) != TM_Ok)
		elog(ERROR, "another transaction has locked the row of %s in paxos.lock", place->name);
	table_close(rel, NoLock);
}
