/*
 * release_in_set.c
 *	  A write set that releases its transaction's advisory locks, which saves a log entry (protocol.md § 9.2).
 *
 * The set deletes the places like any other rows.  So on every node the next holder gets the lock in the transaction that
 * stores this one's changes.  If the set is lost, the places stay.
 *
 * They are deleted after the set has been assembled, and are not captured.  By then the transaction has left PostgreSQL's SSI,
 * which would see a conflict with all that wait for the lock.  It is also known whether the set has parts or DDL.  Such a
 * set would count as a change of all locks, so it releases none.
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
#include "tables/recorded.h"
#include "tables/row_key.h"
#include "tables/table.h"
#include "writeset/lease_keys.h"
#include "writeset/sent.h"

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
		   set->n_tables < PAXOS_NO_TABLE && rows->bytes <= PAXOS_PART_BYTES / 2 &&
		   paxos_version_in_use() >= PAXOS_VERSION_1_5;
}

/* It does not wait for a transaction that has locked the row.  A command of its own has the learner deal with that. */
static bool
delete_here(Relation rel, const PaxosPlace *place)
{
	PaxosPlace found;
	TM_FailureData failure;

	return paxos_place_of_session(place->name, place->session, GetActiveSnapshot(), &found) &&
		   heap_delete(rel, &found.tid, GetCurrentCommandId(true), InvalidSnapshot, false, &failure,
					   false) == TM_Ok;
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

int
paxos_release_in_set(PaxosPartRows *rows, const PaxosPlace *const *places, int n)
{
	PaxosWriteSet *set = &rows->body;
	MemoryContext caller;
	PaxosKeys *keys;
	Relation rel;
	int done = 0;

	if (n == 0 || !can_release(rows))
		return 0;
	rel = paxos_open_internal("lock", RowExclusiveLock);

	/* This node's change feed would lack the rows. */
	if (paxos_is_recorded(RelationGetRelid(rel)))
		n = 0;
	caller = MemoryContextSwitchTo(rows->cxt);
	keys = paxos_keys_of(rel, PAXOS_LOCK_TABLE_ID);
	for (; done < n && delete_here(rel, places[done]); done++)
		delete_in_set(rows, keys, places[done]);
	if (done > 0)
	{
		set->tables = repalloc(set->tables, sizeof(PaxosSetTable) * (set->n_tables + 1));
		set->tables[set->n_tables++] = (PaxosSetTable){PAXOS_LOCK_TABLE_ID, PAXOS_TABLE_CHANGED};
	}
	table_close(rel, NoLock);
	MemoryContextSwitchTo(caller);
	return done;
}
