/*
 * clauses.c
 *	  Clauses of CREATE TABLE and of constraints that consensus tables do not have.
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/namespace.h"
#include "catalog/pg_class.h"
#include "commands/tablespace.h"
#include "miscadmin.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"

#include "ddl/deparse/table_rules.h"
#include "ddl/origin/clauses.h"
#include "replicated/one_node.h"
#include "tables/table.h"

/* The catalogs do not record the default tablespace, so its name is never sent. */
void
paxos_ddl_check_tablespace(const char *name)
{
	const char *setting = GetConfigOption("default_tablespace", false, false);
	Oid by_default;

	if (name != NULL && get_tablespace_oid(name, false) != MyDatabaseTableSpace)
		paxos_ddl_not_supported(
			"a tablespace",
			"Tablespaces are local to a node.  Use the database's default tablespace.");

	/* PostgreSQL, too, passes over a default that does not exist. */
	by_default = name == NULL ? get_tablespace_oid(setting, true) : InvalidOid;
	if (OidIsValid(by_default) && by_default != MyDatabaseTableSpace)
		ereport(
			ERROR,
			(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			 errmsg("default_tablespace \"%s\" is not supported for consensus tables", setting),
			 errdetail("Tablespaces are local to a node."),
			 errhint(
				 "SET default_tablespace = '', or restore with --no-tablespaces.  " PAXOS_HINT_ONE_NODE)));
}

/* What can be seen in the statement before it is tried. */
void
paxos_ddl_check_constraint_clauses(List *constraints)
{
	ListCell *lc;

	foreach (lc, constraints)
	{
		const Constraint *c = lfirst_node(Constraint, lc);

		if ((c->contype == CONSTR_PRIMARY || c->contype == CONSTR_UNIQUE ||
			 c->contype == CONSTR_EXCLUSION) &&
			c->indexname == NULL)
			paxos_ddl_check_tablespace(c->indexspace);
	}
}

static void
check_on_commit(OnCommitAction action)
{
	if (action != ONCOMMIT_NOOP)
		ereport(ERROR, (errcode(ERRCODE_INVALID_TABLE_DEFINITION),
						errmsg("ON COMMIT can only be used on temporary tables")));
}

void
paxos_ddl_check_into(const IntoClause *into, Oid nsp)
{
	paxos_ddl_check_tablespace(into->tableSpaceName);
	if (isAnyTempNamespace(nsp))
		paxos_ddl_not_supported("TEMPORARY", "Add USING heap to create a local temporary table.");
	check_on_commit(into->onCommit);
}

/* PostgreSQL's rule, which makes more sense to the user than that the other table is local. */
static void
check_same_persistence(const CreateStmt *stmt)
{
	Oid parent = RangeVarGetRelid(linitial(stmt->inhRelations), NoLock, false);
	bool temporary = stmt->relation->relpersistence == RELPERSISTENCE_TEMP;

	if (temporary != paxos_is_temporary_relation(parent))
		ereport(ERROR, (errcode(ERRCODE_WRONG_OBJECT_TYPE),
						errmsg("cannot create a %s relation as partition of %s relation \"%s\"",
							   temporary ? "temporary" : "permanent",
							   temporary ? "permanent" : "temporary", get_rel_name(parent))));
}

void
paxos_ddl_check_create_clauses(CreateStmt *stmt, bool partition)
{
	ListCell *lc;

	if (stmt->partbound != NULL)
		check_same_persistence(stmt);
	if (stmt->relation->relpersistence == RELPERSISTENCE_TEMP)
		paxos_ddl_not_supported("TEMPORARY", "Add USING heap to create a local temporary table.");
	if (stmt->partbound != NULL && !partition)
		ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						errmsg("a consensus table cannot be a partition of a local table"),
						errhint("Add USING heap to create a local partition.")));
	paxos_ddl_check_tablespace(stmt->tablespacename);
	check_on_commit(stmt->oncommit);

	paxos_ddl_check_constraint_clauses(stmt->constraints);
	foreach (lc, stmt->tableElts)
	{
		Node *element = lfirst(lc);

		if (IsA(element, ColumnDef))
			paxos_ddl_check_constraint_clauses(((ColumnDef *) element)->constraints);
		else if (IsA(element, Constraint))
			paxos_ddl_check_constraint_clauses(list_make1(element));
	}
}
