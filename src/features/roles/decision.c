/*
 * decision.c
 *	  The table paxos.role_decision: whether a mixed transaction (roles/mixed.c) has committed.
 *
 * It follows from the root's log, and is part of a snapshot.  A verdict travels as a change of roles, so a commit and the roles
 * that it creates are one write set.  The row of a commit goes when the transaction is complete.  That of an abort stays,
 * because nobody knows how late a commit may still be proposed.
 *
 * State: the verdict that this process proposes.
 */
#include "postgres.h"

#include "access/table.h"
#include "access/xact.h"
#include "catalog/indexing.h"
#include "catalog/pg_authid.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"

#include "base/own_scan.h"
#include "replicated/own_table.h"
#include "replicated/server.h"
#include "roles/decision.h"
#include "session/yield.h"
#include "tables/table.h"

#define INDEX PAXOS_DECISION_TABLE "_pkey"

/* As the objsubid of a lock.  It is no PaxosRolePart. */
#define LOCK_OF_DECISION PG_UINT16_MAX

enum
{
	COLUMN_ID = 1,
	COLUMN_DATABASE,
	COLUMN_COMMITTED,
	COLUMN_REST,
	COLUMNS = COLUMN_REST
};

PaxosVerdict paxos_proposed_verdict = PAXOS_VERDICT_NONE;

void
paxos_decision_lock(int64 id)
{
	paxos_lock_shared_for_apply(AuthIdRelationId, (Oid) (id >> 16), LOCK_OF_DECISION,
								ExclusiveLock);
}

/* Over the row of this transaction, or over all if it is 0. */
static SysScanDesc
begin_scan(Relation rel, int64 id)
{
	ScanKeyData key;

	ScanKeyInit(&key, COLUMN_ID, BTEqualStrategyNumber, F_INT8EQ, Int64GetDatum(id));
	return paxos_own_scan(rel, id != 0 ? paxos_internal_relid(INDEX) : InvalidOid, id != 0, &key);
}

static List *
read_rows(int64 id, bool only_commits)
{
	Oid relid = paxos_internal_relid(PAXOS_DECISION_TABLE);
	List *decisions = NIL;
	Relation rel;
	SysScanDesc scan;
	HeapTuple row;

	if (!OidIsValid(relid))
		return NIL;
	rel = table_open(relid, AccessShareLock);
	scan = begin_scan(rel, id);
	while (HeapTupleIsValid(row = systable_getnext(scan)))
	{
		bool committed = DatumGetBool(paxos_own_value(rel, row, COLUMN_COMMITTED));
		PaxosDecision *decision;

		if (only_commits && !committed)
			continue;
		decision = palloc(sizeof(PaxosDecision));
		*decision = (PaxosDecision){
			{paxos_own_int64(rel, row, COLUMN_ID), paxos_own_int64(rel, row, COLUMN_DATABASE)},
			committed ? PAXOS_VERDICT_COMMIT : PAXOS_VERDICT_ABORT,
			TextDatumGetCString(paxos_own_value(rel, row, COLUMN_REST))};
		decisions = lappend(decisions, decision);
	}
	systable_endscan(scan);
	table_close(rel, AccessShareLock);
	return decisions;
}

PaxosDecision *
paxos_decision_find(int64 id)
{
	List *decisions = read_rows(id, false);

	return decisions != NIL ? linitial(decisions) : NULL;
}

List *
paxos_decisions_to_complete(void)
{
	return read_rows(0, true);
}

List *
paxos_decision_describe(List *changes, const PaxosDecision *decision)
{
	return paxos_role_change_add(
		changes, PAXOS_ROLE_DECISION, psprintf("%c", decision->verdict),
		psprintf(INT64_FORMAT " " INT64_FORMAT, decision->of.id, decision->of.database),
		decision->rest);
}

void
paxos_decision_apply(const PaxosRoleChange *change)
{
	PaxosVerdict verdict = (PaxosVerdict) change->role[0];
	char *database;
	int64 id = strtoi64(change->name, &database, 10);
	Datum values[COLUMNS] = {Int64GetDatum(id), Int64GetDatum(strtoi64(database, NULL, 10)),
							 BoolGetDatum(verdict == PAXOS_VERDICT_COMMIT),
							 CStringGetTextDatum(change->value)};
	Oid index;
	Relation rel;
	SysScanDesc scan;
	HeapTuple row;

	paxos_decision_lock(id);
	rel = paxos_own_table(PAXOS_DECISION_TABLE, INDEX, &index);
	scan = begin_scan(rel, id);
	row = systable_getnext(scan);
	if (row != NULL && verdict == PAXOS_VERDICT_COMPLETE)
		CatalogTupleDelete(rel, &row->t_self);
	else if (row == NULL && verdict != PAXOS_VERDICT_COMPLETE)
		paxos_own_insert(rel, values, (bool[COLUMNS]){false});
	systable_endscan(scan);
	table_close(rel, NoLock);
	CommandCounterIncrement();
}
