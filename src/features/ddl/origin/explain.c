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
#include "commands/prepare.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "storage/lmgr.h"
#include "tcop/utility.h"

#include "convert/become.h"
#include "ddl/origin/clauses.h"
#include "ddl/origin/explain.h"
#include "ddl/origin/matview.h"
#include "ddl/origin/retry.h"
#include "ddl/origin/transaction.h"
#include "ddl/origin/unlogged.h"
#include "tables/table.h"

/* The utility statement of this type that EXPLAIN executes, or NULL. */
static Node *
executed_by(const ExplainStmt *stmt, NodeTag type)
{
	Query *query = (Query *) stmt->query;
	bool analyze = false;
	ListCell *lc;

	if (!IsA(query, Query) || query->commandType != CMD_UTILITY ||
		nodeTag(query->utilityStmt) != type)
		return NULL;
	foreach (lc, stmt->options)
	{
		if (strcmp(lfirst_node(DefElem, lc)->defname, "analyze") == 0)
			analyze = defGetBoolean(lfirst(lc));
	}
	return analyze ? query->utilityStmt : NULL;
}

CreateTableAsStmt *
paxos_explained_creation(const ExplainStmt *stmt)
{
	return (CreateTableAsStmt *) executed_by(stmt, T_CreateTableAsStmt);
}

/* The protocol can prepare any statement.  What a further EXECUTE names can change until it is reached. */
static IntoClause *
prepared_into(const ExecuteStmt *execute)
{
	PreparedStatement *prepared =
		execute != NULL ? FetchPreparedStatement(execute->name, false) : NULL;
	const RawStmt *raw = prepared != NULL ? prepared->plansource->raw_parse_tree : NULL;
	const CreateTableAsStmt *creation =
		raw != NULL && IsA(raw->stmt, CreateTableAsStmt) ? (CreateTableAsStmt *) raw->stmt : NULL;
	const SelectStmt *select;

	if (raw != NULL && IsA(creation != NULL ? creation->query : raw->stmt, ExecuteStmt))
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("cannot use EXPLAIN ANALYZE on a prepared statement that executes another"),
				 errhint("Explain the other prepared statement.")));
	if (creation != NULL)
		return creation->into;
	if (raw == NULL || !IsA(raw->stmt, SelectStmt))
		return NULL;
	for (select = (SelectStmt *) raw->stmt; select->op != SETOP_NONE;)
		select = select->larg;
	return select->intoClause;
}

IntoClause *
paxos_explained_prepared_into(const ExplainStmt *stmt)
{
	const CreateTableAsStmt *creation = paxos_explained_creation(stmt);
	Node *source = creation != NULL ? castNode(Query, creation->query)->utilityStmt
									: executed_by(stmt, T_ExecuteStmt);

	return prepared_into(castNode(ExecuteStmt, source));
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
	rows.objectId = explain_aside(u);
	if (stmt->objtype == OBJECT_MATVIEW)
		paxos_matview_create_from(&create, rows.objectId);
	else if (!paxos_unlogged_create(&create, create_table, &rows.objectId))
		paxos_ddl_until_done(&create, create_table, &rows.objectId);
	performDeletion(&rows, DROP_RESTRICT, PERFORM_DELETION_INTERNAL);
}
