/*
 * matview.c
 *	  Materialized views at the slot, and in a snapshot.  Their queries never run here.
 *
 * REFRESH, in a command, says only whether the view is populated.  Its rows come in the same write set.
 *
 * Views and materialized views can read each other in any order, but a snapshot loads all rows before it creates views.
 * So a materialized view comes as a table, which a REFRESH turns into one after its rows are loaded.  It gets its query
 * last, from a CREATE MATERIALIZED VIEW.  The old ones are taken apart in the opposite order.
 *
 * No state; all of it is part of the caller's transaction.
 */
#include "postgres.h"

#include "access/table.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/namespace.h"
#include "catalog/pg_class.h"
#include "catalog/pg_rewrite.h"
#include "commands/matview.h"
#include "commands/view.h"
#include "parser/analyze.h"
#include "rewrite/rewriteSupport.h"
#include "utils/builtins.h"

#include "ddl/apply/matview.h"
#include "ddl/deparse/query.h"
#include "session/yield.h"
#include "tables/matview.h"

CreateTableAsStmt *
paxos_matview_analyze(Node *stmt, const char *sql)
{
	RawStmt *raw = makeNode(RawStmt);

	raw->stmt = stmt;
	return castNode(CreateTableAsStmt,
					parse_analyze_fixedparams(raw, sql, NULL, 0, NULL)->utilityStmt);
}

void
paxos_matview_set_state(const RefreshMatViewStmt *stmt)
{
	Oid relid = RangeVarGetRelid(stmt->relation, AccessExclusiveLock, false);
	Relation rel;

	if (!paxos_is_matview(relid))
		paxos_set_relkind(relid, RELKIND_MATVIEW);
	rel = table_open(relid, NoLock);
	SetMatViewPopulatedState(rel, !stmt->skipData);
	table_close(rel, NoLock);
}

void
paxos_matview_set_query(Oid relid, Node *stmt, const char *sql)
{
	StoreViewQuery(relid, (Query *) paxos_matview_analyze(stmt, sql)->into->viewQuery, false);
	CommandCounterIncrement();
}

void
paxos_matviews_to_tables(void)
{
	ListCell *lc;

	foreach (lc, paxos_ddl_texts("SELECT c.oid FROM paxos.tables t JOIN pg_class c"
								 " ON c.oid = t.relid WHERE c.relkind = 'm'",
								 0, NULL, NULL, NULL))
	{
		Oid relid = atooid(lfirst(lc));
		ObjectAddress rule;

		if (!paxos_lock_for_apply(relid, AccessExclusiveLock))
			continue;
		ObjectAddressSet(rule, RewriteRelationId,
						 get_rewrite_oid(relid, ViewSelectRuleName, false));
		(void) deleteDependencyRecordsFor(rule.classId, rule.objectId, false);
		CommandCounterIncrement();
		performDeletion(&rule, DROP_RESTRICT, PERFORM_DELETION_INTERNAL);
		CommandCounterIncrement();
		paxos_set_relkind(relid, RELKIND_RELATION);
	}
}
