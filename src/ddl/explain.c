/*
 * explain.c
 *	  EXPLAIN ANALYZE of CREATE TABLE AS and of CREATE MATERIALIZED VIEW.
 *
 * What EXPLAIN executes passes no utility hook.  So the query is explained into a temporary table.  The consensus table
 * is created afterwards, in the same transaction, and gets those rows.
 *
 * No state.
 */
#include "postgres.h"

#include "access/tableam.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/namespace.h"
#include "catalog/pg_class.h"
#include "commands/defrem.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "storage/lmgr.h"
#include "tcop/utility.h"

#include "ddl/become.h"
#include "ddl/clauses.h"
#include "ddl/explain.h"
#include "ddl/matview.h"
#include "ddl/retry.h"
#include "ddl/transaction.h"
#include "tables/table.h"

CreateTableAsStmt *
paxos_explained_creation(const ExplainStmt *stmt)
{
	Query *query = (Query *) stmt->query;
	bool analyze = false;
	ListCell *lc;

	if (!IsA(query, Query) || query->commandType != CMD_UTILITY ||
		!IsA(query->utilityStmt, CreateTableAsStmt))
		return NULL;
	foreach (lc, stmt->options)
	{
		if (strcmp(lfirst_node(DefElem, lc)->defname, "analyze") == 0)
			analyze = defGetBoolean(lfirst(lc));
	}
	return analyze ? (CreateTableAsStmt *) query->utilityStmt : NULL;
}

/* Returns the temporary table. */
static Oid
explain_aside(const PaxosUtility *u)
{
	PaxosUtility aside = *u;
	CreateTableAsStmt *stmt = paxos_explained_creation((ExplainStmt *) paxos_utility_copy(&aside));

	paxos_create_aside(stmt);
	paxos_utility_next(&aside);
	CommandCounterIncrement();
	return RangeVarGetRelid(stmt->into->rel, NoLock, false);
}

static bool
create_table(PaxosUtility *u, void *arg)
{
	const IntoClause *into = castNode(CreateTableAsStmt, u->pstmt->utilityStmt)->into;

	paxos_ddl_in_transaction = true;
	paxos_create_from(*(Oid *) arg, into, RangeVarGetCreationNamespace(into->rel));
	return true;
}

void
paxos_explain_creation(PaxosUtility *u)
{
	PaxosUtility create = *u;
	CreateTableAsStmt *stmt = paxos_explained_creation((ExplainStmt *) paxos_utility_copy(&create));
	ObjectAddress rows = {RelationRelationId, InvalidOid, 0};
	Oid nsp;
	Oid existing;

	create.pstmt->utilityStmt = (Node *) stmt;
	create.qc = NULL;
	PreventCommandIfReadOnly(CreateCommandName((Node *) stmt));
	nsp = RangeVarGetAndCheckCreationNamespace(stmt->into->rel, NoLock, NULL);
	stmt->into->rel->schemaname = paxos_schema_name(nsp);

	/* PostgreSQL then raises a notice or an error.  The lock keeps it from creating the table on this node alone. */
	existing = RangeVarGetRelid(stmt->into->rel, AccessShareLock, true);
	if (OidIsValid(existing))
	{
		PaxosUtility same = *u;

		paxos_explained_creation((ExplainStmt *) paxos_utility_copy(&same))->into->rel =
			stmt->into->rel;
		paxos_utility_next(&same);
		UnlockRelationOid(existing, AccessShareLock);
		return;
	}

	paxos_ddl_check_into(stmt->into, nsp);
	(void) paxos_ddl_make_logged(&create, (Node *) stmt);
	rows.objectId = explain_aside(u);
	if (stmt->objtype == OBJECT_MATVIEW)
		paxos_matview_create_from(&create, rows.objectId);
	else
		paxos_ddl_until_done(&create, create_table, &rows.objectId);
	performDeletion(&rows, DROP_RESTRICT, PERFORM_DELETION_INTERNAL);
}
