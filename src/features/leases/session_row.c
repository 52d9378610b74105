/*
 * session_row.c
 *	  Row locks on paxos.session, and DDL that takes them in place of a table lock.
 *
 * PostgreSQL locks the referenced table until the commit when a foreign key is added or dropped.  Every lock of
 * the cluster needs paxos.session, so an open migration must not keep that lock, nor hold the table against other
 * nodes (table_locks/hold_tables.c).  The lock is released as soon as the statement has been executed.  It had three
 * purposes, which are met in other ways:
 *
 *	- The referenced rows stay while a new key is uncommitted.  Here the rows that it was validated against are
 *	  locked FOR KEY SHARE, like those that later statements refer to.
 *	- Deletes fire the right triggers.  Only the keeper deletes sessions.  It fires no triggers, and it lists the
 *	  keys after it has locked the rows (leases/removal.c).
 *	- Such DDL statements run one after the other.  They take an object lock for that (session/yield.c).
 *
 * No state.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/stratnum.h"
#include "access/table.h"
#include "access/tableam.h"
#include "access/xact.h"
#include "catalog/pg_class.h"
#include "catalog/pg_constraint.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "utils/fmgroids.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "base/compat.h"
#include "base/own_scan.h"
#include "leases/session_key.h"
#include "leases/session_row.h"
#include "tables/foreign_key.h"
#include "tables/table.h"
#include "writeset/capture.h"

/* Columns of paxos.session; src/sql/1.1/70-session.sql. */
#define SESSION_ID 1
#define SESSION_ENDED 2

static bool
has_ended(Datum ended)
{
	return VARSIZE_ANY_EXHDR(DatumGetPointer(ended)) > 0;
}

static bool
find_row(Relation rel, int64 session, Snapshot snapshot, bool only_ended, ItemPointer tid)
{
	ScanKeyData key;
	SysScanDesc scan;
	HeapTuple tuple;
	bool found;

	ScanKeyInit(&key, SESSION_ID, BTEqualStrategyNumber, F_INT8EQ, Int64GetDatum(session));
	scan = systable_beginscan(rel, PaxosPrimaryKeyIndex(rel), true, snapshot, 1, &key);
	tuple = systable_getnext(scan);
	found = HeapTupleIsValid(tuple) &&
			(!only_ended || has_ended(paxos_own_value(rel, tuple, SESSION_ENDED)));
	if (found)
		*tid = tuple->t_self;
	systable_endscan(scan);
	return found;
}

PaxosSessionLock
paxos_session_row_lock(int64 session, LockTupleMode mode, LockWaitPolicy wait, bool only_ended)
{
	Relation rel = table_open(paxos_table_relid(PAXOS_SESSION_TABLE_ID), RowShareLock);
	Snapshot snapshot = RegisterSnapshot(GetLatestSnapshot());
	PaxosSessionLock result = PAXOS_SESSION_NOT_LOCKED;
	ItemPointerData tid;

	Assert(mode == LockTupleKeyShare || mode == LockTupleExclusive);
	if (find_row(rel, session, snapshot, only_ended, &tid))
	{
		TupleTableSlot *row = table_slot_create(rel, NULL);
		TM_FailureData failure;
		bool isnull;

		paxos_writeset_locks(RelationGetRelid(rel));
		if (table_tuple_lock(rel, &tid, snapshot, row, GetCurrentCommandId(false), mode, wait,
							 TUPLE_LOCK_FLAG_FIND_LAST_VERSION, &failure) == TM_Ok)
		{
			paxos_writeset_row_lock(RelationGetRelid(rel), row,
									mode == LockTupleKeyShare ? PAXOS_HOLD_KEY_SHARE
															  : PAXOS_HOLD_UPDATE);
			result = has_ended(slot_getattr(row, SESSION_ENDED, &isnull))
						 ? PAXOS_SESSION_LOCKED_ENDED
						 : PAXOS_SESSION_LOCKED_ALIVE;
		}
		ExecDropSingleTupleTableSlot(row);
	}
	UnregisterSnapshot(snapshot);
	table_close(rel, NoLock);
	return result;
}

/* ------------------------------------------------------------------
 * DDL in transaction blocks
 * ------------------------------------------------------------------
 */

static bool
names_table(const PaxosDdlOp *op, int64 table_id)
{
	for (int i = 0; i < op->n_tables; i++)
	{
		if (op->table_ids[i] == table_id)
			return true;
	}
	return false;
}

static bool
holds_lock(Oid table, LOCKMODE mode)
{
	LOCKTAG tag;

	SET_LOCKTAG_RELATION(tag, MyDatabaseId, table);
	return PaxosLockHeldByMe(&tag, mode);
}

static bool
may_change_keys(PaxosDdlKind kind)
{
	return kind == PAXOS_DDL_CREATE_TABLE || kind == PAXOS_DDL_DROP_TABLE ||
		   kind == PAXOS_DDL_FOREIGN_KEY || kind == PAXOS_DDL_ALTER ||
		   kind == PAXOS_DDL_ALTER_KEYS || kind == PAXOS_DDL_DROP_OBJECT;
}

PaxosSessionDdl
paxos_session_ddl_begin(const PaxosDdlOp *op)
{
	Oid table = may_change_keys(op->kind) ? paxos_internal_relid("session") : InvalidOid;
	PaxosSessionDdl before = {0};

	if (!OidIsValid(table))
		return before;
	if (names_table(op, PAXOS_SESSION_TABLE_ID))
	{
		/* Early, so that a statement that has had to wait is retried, and does not fail. */
		LockDatabaseObject(RelationRelationId, table, 0, ExclusiveLock);
		before.table = table;
	}
	for (int i = 0; i < op->n_tables; i++)
	{
		ListCell *lc;

		/* 0 stands for the table that is being created */
		foreach (lc, op->table_ids[i] != 0
						 ? paxos_fkey_at(paxos_table_relid(op->table_ids[i]), true)
						 : NIL)
		{
			Form_pg_constraint key = (Form_pg_constraint) GETSTRUCT((HeapTuple) lfirst(lc));

			if (key->confrelid != table)
				continue;
			before.table = table;
			before.keys = lappend_oid(before.keys, key->oid);
		}
	}
	if (!OidIsValid(before.table))
		return before;
	for (LOCKMODE mode = AccessShareLock; mode <= AccessExclusiveLock; mode++)
	{
		if (holds_lock(table, mode))
			before.held |= LOCKBIT_ON(mode);
	}
	return before;
}

static void
lock_referenced(int64 session, void *scratch)
{
	MemoryContext old = MemoryContextSwitchTo(scratch);

	(void) paxos_session_row_lock(session, LockTupleKeyShare, LockWaitBlock, false);
	MemoryContextSwitchTo(old);
	MemoryContextReset(scratch);
}

/* All locks that conflict with writers, except those in 'keep'. */
static void
release_locks(Oid relid, LOCKMASK keep)
{
	LOCKTAG tag;

	SET_LOCKTAG_RELATION(tag, MyDatabaseId, relid);
	for (LOCKMODE mode = ShareLock; mode <= AccessExclusiveLock; mode++)
	{
		while ((keep & LOCKBIT_ON(mode)) == 0 && holds_lock(relid, mode))
		{
			if (!LockRelease(&tag, mode, false))
				break;
		}
	}
}

void
paxos_session_ddl_end(const PaxosSessionDdl *before, const PaxosDdlOp *op)
{
	MemoryContext scratch;
	Relation rel;
	ListCell *lc;

	if (!OidIsValid(before->table))
		return;
	scratch = AllocSetContextCreate(CurrentMemoryContext, "paxos row lock", ALLOCSET_DEFAULT_SIZES);
	foreach (lc, paxos_session_keys())
	{
		const PaxosSessionKey *key = lfirst(lc);

		if (names_table(op, paxos_table_id(key->table)) && !key->needs_cast &&
			!list_member_oid(before->keys, key->constraint))
			paxos_session_key_scan(key, lock_referenced, scratch);
	}
	MemoryContextDelete(scratch);
	rel = table_open(before->table, AccessShareLock);
	foreach (lc, RelationGetIndexList(rel))
		release_locks(lfirst_oid(lc), before->held);
	release_locks(before->table, before->held);
	table_close(rel, AccessShareLock);
}
