/*
 * matview.c
 *	  CREATE and REFRESH MATERIALIZED VIEW, where they are issued.
 *
 * The query may use the clock, or any function, so it runs on the origin alone.  CREATE is replicated like that of a view,
 * WITH NO DATA, and is followed by a REFRESH in the same transaction.  PostgreSQL executes REFRESH itself, under its own
 * lock, which is taken on all nodes:
 *
 *	- CONCURRENTLY deletes and inserts the rows that differ, and the triggers capture that as in any table.
 *	- Otherwise it fills a new file.  The write set gets a TRUNCATE, and all rows of that file.
 *
 * All other statements treat a materialized view as the consensus table that it is (tables/matview.c).
 *
 * No state.
 */
#include "postgres.h"

#include "access/table.h"
#include "access/tableam.h"
#include "access/xact.h"
#include "catalog/namespace.h"
#include "commands/tablecmds.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "storage/lmgr.h"
#include "utils/fmgrprotos.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "base/error.h"
#include "ddl/catalog/object_name.h"
#include "ddl/deparse/object.h"
#include "ddl/deparse/table_query.h"
#include "ddl/deparse/table_rules.h"
#include "ddl/origin/clauses.h"
#include "ddl/origin/matview.h"
#include "ddl/origin/object.h"
#include "ddl/origin/retry.h"
#include "ddl/origin/rewrite.h"
#include "ddl/origin/statement.h"
#include "ddl/origin/transaction.h"
#include "indexes/entry.h"
#include "table_locks/table_lock.h"
#include "tables/matview.h"
#include "tables/normalize.h"
#include "tables/table.h"
#include "writeset/capture.h"

/* ---- REFRESH ---- */

static bool
send_state(PaxosUtility *u, void *arg)
{
	const RefreshMatViewStmt *stmt = castNode(RefreshMatViewStmt, u->pstmt->utilityStmt);
	Oid relid = *(Oid *) arg;
	PaxosAlter s;

	if (!paxos_alter_begin(&s, u, relid, relid, "REFRESH MATERIALIZED VIEW"))
		return false;
	paxos_ddl_in_transaction = true;
	appendStringInfoString(&s.sql, paxos_deparse_matview_state(relid, !stmt->skipData));
	return paxos_alter_send(&s, CMDTAG_REFRESH_MATERIALIZED_VIEW);
}

static void
capture_all_rows(Oid relid)
{
	MemoryContext row_cxt =
		AllocSetContextCreate(CurrentMemoryContext, "paxos refreshed row", ALLOCSET_DEFAULT_SIZES);
	Relation rel = table_open(relid, NoLock);
	TupleTableSlot *row = table_slot_create(rel, NULL);
	Snapshot snapshot = RegisterSnapshot(GetLatestSnapshot());
	TableScanDesc scan = table_beginscan_strat(rel, snapshot, 0, NULL, true, false);
	bool restarts = paxos_writeset_restarts(false);

	paxos_index_entry_check_table(relid);
	paxos_writeset_truncates(relid);
	(void) paxos_writeset_restarts(restarts);
	paxos_writeset_changes(relid);
	while (table_scan_getnextslot(scan, ForwardScanDirection, row))
	{
		MemoryContext old = MemoryContextSwitchTo(row_cxt);

		CHECK_FOR_INTERRUPTS();
		paxos_writeset_inserted(relid, row);
		MemoryContextSwitchTo(old);
		MemoryContextReset(row_cxt);
	}
	table_endscan(scan);
	UnregisterSnapshot(snapshot);
	ExecDropSingleTupleTableSlot(row);
	table_close(rel, NoLock);
	MemoryContextDelete(row_cxt);
}

static bool
is_replicated(Oid relid)
{
	return paxos_is_matview(relid) && paxos_is_consensus_table(relid);
}

/* While we wait, the name can pass to another relation. */
static Oid
lock_named(const RangeVar *name, LOCKMODE mode)
{
	Oid locked = InvalidOid;
	Oid relid;

	while ((relid = RangeVarGetRelidExtended(name, NoLock, 0, PaxosCallbackMayRefresh, NULL)) !=
		   locked)
	{
		if (is_replicated(relid))
			paxos_lock_table(relid, mode, false);
		if (paxos_is_matview(relid))
			LockRelationOid(relid, mode);
		locked = relid;
	}
	return relid;
}

static Oid
file_of(Oid relid)
{
	return paxos_is_matview(relid) ? DatumGetObjectId(DirectFunctionCall1(pg_relation_filenode,
																		  ObjectIdGetDatum(relid)))
								   : InvalidOid;
}

void
paxos_matview_refresh(PaxosUtility *u, void (*execute)(PaxosUtility *u))
{
	const RefreshMatViewStmt *stmt = castNode(RefreshMatViewStmt, u->pstmt->utilityStmt);
	Oid relid;
	Oid old_file;

	PreventCommandIfReadOnly("REFRESH MATERIALIZED VIEW");
	relid = lock_named(stmt->relation, stmt->concurrent ? ExclusiveLock : AccessExclusiveLock);
	if (is_replicated(relid))
	{
		paxos_writeset_changes(relid);
		paxos_writeset_whole(relid, ExclusiveLock);
		if (!stmt->concurrent && paxos_is_populated(relid) == stmt->skipData)
			paxos_ddl_until_done(u, send_state, &relid);
	}
	else if (paxos_is_matview(relid))
		paxos_writeset_local();

	old_file = file_of(relid);
	execute(u);
	CommandCounterIncrement();
	if (stmt->concurrent)
		return;

	/*
	 * PostgreSQL has looked up the name again, and no lock keeps a schema from being renamed.  It must not have filled a
	 * replicated view on this node alone.
	 */
	if (file_of(relid) == old_file)
		ereport(ERROR, (errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
						errmsg("the name \"%s\" has passed to another relation concurrently",
							   stmt->relation->relname),
						errhint("The statement might succeed if retried.")));
	if (is_replicated(relid))
		capture_all_rows(relid);
}

/* ---- CREATE ---- */

/* '*created' stays NULL if the view exists already. */
static bool
create_empty(PaxosUtility *u, void *arg)
{
	RangeVar **created = arg;
	PaxosUtility empty = *u;
	CreateTableAsStmt *stmt = (CreateTableAsStmt *) paxos_utility_copy(&empty);
	RangeVar *name = stmt->into->rel;
	Oid nsp = RangeVarGetCreationNamespace(name);

	paxos_ddl_begin_statement(u, "CREATE MATERIALIZED VIEW");
	paxos_ddl_check_tablespace(stmt->into->tableSpaceName);
	if (isAnyTempNamespace(nsp))
		paxos_ddl_not_supported("TEMPORARY", "Add USING heap to create a local one.");
	if (stmt->if_not_exists && OidIsValid(get_relname_relid(name->relname, nsp)))
	{
		paxos_ddl_notice_exists(name->relname);
		return true;
	}

	/* The parser has locked what the query reads, so the statement cannot wait for a slot. */
	paxos_ddl_in_transaction = true;
	stmt->if_not_exists = false;
	stmt->into->skipData = true;
	stmt->into->accessMethod = pstrdup("paxos");
	*created = makeRangeVar(paxos_schema_name(nsp), name->relname, -1);
	return paxos_object_create(
		&empty, OBJECT_MATVIEW,
		(Node *) list_make2(makeString((*created)->schemaname), makeString(name->relname)),
		InvalidOid, false);
}

void
paxos_matview_create(PaxosUtility *u, void (*execute)(PaxosUtility *u))
{
	RefreshMatViewStmt *refresh = makeNode(RefreshMatViewStmt);
	PaxosUtility fill = *u;

	paxos_ddl_until_done(u, create_empty, &refresh->relation);
	if (refresh->relation == NULL ||
		castNode(CreateTableAsStmt, u->pstmt->utilityStmt)->into->skipData)
		return;

	(void) paxos_utility_copy(&fill);
	fill.pstmt->utilityStmt = (Node *) refresh;
	fill.context = PROCESS_UTILITY_SUBCOMMAND; /* which fires no event triggers */
	paxos_matview_refresh(&fill, execute);
	if (u->qc)
		u->qc->commandTag = CMDTAG_SELECT;
}

/* The source was found by name after the query had run, whose functions can have renamed it, or changed a type. */
static void
check_source(Relation from, Relation to)
{
	TupleDesc computed = RelationGetDescr(from);
	TupleDesc desc = RelationGetDescr(to);
	bool fits = from->rd_rel->relkind == RELKIND_RELATION && computed->natts == desc->natts;

	if (fits)
		paxos_check_computed_types(computed, to);
	for (int i = 0; fits && i < desc->natts; i++)
		fits = TupleDescAttr(computed, i)->atttypmod == TupleDescAttr(desc, i)->atttypmod;
	if (!fits)
		ereport(ERROR,
				(errcode(ERRCODE_DATATYPE_MISMATCH),
				 errmsg("the computed rows do not fit materialized view \"%s\"",
						RelationGetRelationName(to)),
				 errdetail("A type or a temporary table was changed during the statement.")));
}

/* The view is new, so it has no indexes.  The heap is called directly, because the rows are captured afterwards. */
static void
copy_rows(Oid source, Oid relid)
{
	Relation from = table_open(source, AccessShareLock);
	Relation to = table_open(relid, AccessExclusiveLock);
	TupleTableSlot *row = table_slot_create(from, NULL);
	TupleTableSlot *copy = MakeSingleTupleTableSlot(RelationGetDescr(to), &TTSOpsVirtual);
	Snapshot snapshot = RegisterSnapshot(GetLatestSnapshot());
	TableScanDesc scan;

	check_source(from, to);
	scan = table_beginscan(from, snapshot, 0, NULL);
	while (table_scan_getnextslot(scan, ForwardScanDirection, row))
	{
		CHECK_FOR_INTERRUPTS();
		paxos_normalize_row(to, ExecCopySlot(copy, row), NULL);
		GetHeapamTableAmRoutine()->tuple_insert(to, copy, GetCurrentCommandId(true),
												TABLE_INSERT_NO_LOGICAL, NULL);
	}
	table_endscan(scan);
	UnregisterSnapshot(snapshot);
	ExecDropSingleTupleTableSlot(copy);
	ExecDropSingleTupleTableSlot(row);
	table_close(to, NoLock);
	table_close(from, NoLock);
	CommandCounterIncrement();
}

void
paxos_matview_create_from(PaxosUtility *u, Oid source)
{
	RefreshMatViewStmt *refresh = makeNode(RefreshMatViewStmt);
	PaxosUtility fill = *u;
	Oid relid;

	paxos_ddl_until_done(u, create_empty, &refresh->relation);
	if (refresh->relation == NULL ||
		castNode(CreateTableAsStmt, u->pstmt->utilityStmt)->into->skipData)
		return;

	relid = paxos_created_relation(refresh->relation);
	(void) paxos_utility_copy(&fill);
	fill.pstmt->utilityStmt = (Node *) refresh;
	fill.context = PROCESS_UTILITY_SUBCOMMAND;
	paxos_ddl_until_done(&fill, send_state, &relid);
	copy_rows(source, relid);
	capture_all_rows(relid);
}
