/*
 * clauses.c
 *	  Clauses of CREATE TABLE and of constraints that consensus tables do not have.
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/pg_class.h"

#include "base/version.h"
#include "ddl/clauses.h"
#include "ddl/foreign_key.h"
#include "deparse/table_rules.h"

/* What can be seen in the statement before it is tried. */
void
paxos_ddl_check_constraint_clauses(List *constraints)
{
	ListCell *lc;

	foreach (lc, constraints)
	{
		Constraint *c = lfirst_node(Constraint, lc);

		if (c->contype == CONSTR_FOREIGN)
			paxos_ddl_not_supported("a foreign key among other clauses",
									"Use ALTER TABLE ... ADD FOREIGN KEY in a separate statement.");
		if (c->indexspace != NULL)
			paxos_ddl_not_supported("a tablespace", "Tablespaces are local to a node.");
	}
}

static void
check_constraints(CreateStmt *stmt, List *constraints)
{
	List *others = paxos_fkey_leave_out(constraints);

	paxos_ddl_check_constraint_clauses(stmt->partbound != NULL ? constraints : others);
}

void
paxos_ddl_check_create_clauses(CreateStmt *stmt, bool partition)
{
	ListCell *lc;

	if (stmt->relation->relpersistence == RELPERSISTENCE_TEMP)
		paxos_ddl_not_supported("TEMPORARY", "Add USING heap to create a local temporary table.");
	if (stmt->partbound != NULL && !partition)
		ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						errmsg("a consensus table cannot be a partition of a local table"),
						errhint("Add USING heap to create a local partition.")));
	if (stmt->ofTypename != NULL)
		paxos_version_require(PAXOS_VERSION_1_2, "typed consensus tables");
	if (stmt->tablespacename != NULL)
		paxos_ddl_not_supported("a tablespace", "Tablespaces are local to a node.");
	if (stmt->oncommit != ONCOMMIT_NOOP)
		paxos_ddl_not_supported("ON COMMIT", NULL);

	paxos_ddl_check_constraint_clauses(stmt->constraints);
	foreach (lc, stmt->tableElts)
	{
		Node *element = lfirst(lc);

		if (IsA(element, ColumnDef))
			check_constraints(stmt, ((ColumnDef *) element)->constraints);
		else if (IsA(element, Constraint))
			check_constraints(stmt, list_make1(element));
	}
}

void
paxos_ddl_notice_logged(const char *table)
{
	ereport(NOTICE, (errmsg("UNLOGGED is ignored for consensus table \"%s\"", table),
					 errdetail("Its rows are replicated, and survive a crash.")));
}

static RangeVar *
created_table(Node *stmt)
{
	return IsA(stmt, CreateStmt) ? ((CreateStmt *) stmt)->relation
								 : castNode(CreateTableAsStmt, stmt)->into->rel;
}

/* Applications share state through unlogged tables, too.  A crash of one node must not empty its copy. */
Node *
paxos_ddl_make_logged(PaxosUtility *u, Node *stmt)
{
	if (created_table(stmt)->relpersistence != RELPERSISTENCE_UNLOGGED)
		return stmt;
	paxos_ddl_notice_logged(created_table(stmt)->relname);
	created_table(paxos_utility_copy(u))->relpersistence = RELPERSISTENCE_PERMANENT;
	return u->pstmt->utilityStmt;
}
