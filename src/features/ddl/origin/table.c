/*
 * table.c
 *	  CREATE TABLE ... USING paxos, where it is issued.
 *
 * A statement is first tried in a subtransaction that is rolled back, so that every
 * ordinary error and every missing privilege comes up before anything is sent.  What
 * was tried is then written down anew from the catalogs (ddl/deparse/table.c).  Before it is sent, the other
 * members are asked whether they have what it needs (ddl/origin/members.c).  Who is
 * overtaken begins anew (ddl/origin/retry.c).  What is done at the slot: ddl/apply/definition.c.
 *
 * State: none beyond a flag; a crash between the slot and the end of the
 * session's wait leaves the statement done or not done on all nodes alike, and
 * the session is told that it does not know.
 */
#include "postgres.h"

#include "access/relation.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/namespace.h"
#include "catalog/pg_class.h"
#include "catalog/pg_constraint.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"

#include "base/trial.h"
#include "base/utility.h"
#include "command/command.h"
#include "ddl/bindings/loadable.h"
#include "ddl/deparse/query.h"
#include "ddl/deparse/table.h"
#include "ddl/deparse/table_query.h"
#include "ddl/deparse/table_rules.h"
#include "ddl/origin/clauses.h"
#include "ddl/origin/copied_statistics.h"
#include "ddl/origin/foreign_key.h"
#include "ddl/origin/inheritance.h"
#include "ddl/origin/members.h"
#include "ddl/origin/partition.h"
#include "ddl/origin/retry.h"
#include "ddl/origin/split_table.h"
#include "ddl/origin/statement.h"
#include "ddl/origin/table.h"
#include "ddl/origin/transaction.h"
#include "ddl/origin/unlogged.h"
#include "ddl/trial/rehearse.h"
#include "ddl/trial/scratch_storage.h"
#include "table_locks/trial_locks.h"
#include "tables/object.h"
#include "tables/table.h"

static bool
copies_definition(const CreateStmt *stmt)
{
	ListCell *lc;

	foreach (lc, stmt->tableElts)
	{
		if (IsA(lfirst(lc), TableLikeClause))
			return true;
	}
	return stmt->inhRelations != NIL;
}

/* Most new tables have no such parts, and the query for them takes longer than creating the table. */
static bool
may_have_rest(const CreateStmt *stmt, Oid relid)
{
	bool may = copies_definition(stmt) || stmt->ofTypename != NULL;
	Relation rel = table_open(relid, NoLock);
	ListCell *lc;

	foreach (lc, paxos_ddl_constraints(relid))
	{
		const PaxosConstraint *c = lfirst(lc);

		may |= !c->validated || c->type == CONSTRAINT_EXCLUSION;
	}
	for (int i = 0; i < RelationGetNumberOfAttributes(rel); i++)
	{
		Form_pg_attribute att = TupleDescAttr(RelationGetDescr(rel), i);

		may |= att->attstorage != get_typstorage(att->atttypid);
	}
	table_close(rel, NoLock);
	return may;
}

/* What a column's clauses and LIKE have brought, and CREATE TABLE cannot say. */
static void
append_rest(PaxosDdlOp *op, const CreateStmt *stmt, Oid relid)
{
	List *rest = may_have_rest(stmt, relid) ? paxos_deparse_rest(relid) : NIL;
	StringInfoData sql;
	ListCell *lc;

	paxos_ddl_check_parts(relid);
	if (rest == NIL)
		return;
	initStringInfo(&sql);
	appendStringInfoString(&sql, op->sql);
	foreach (lc, rest)
		appendStringInfo(&sql, ";\n%s", (char *) lfirst(lc));
	op->sql = sql.data;
}

/* Completes the command from the table that the trial has created.  Returns its name and those of its indexes. */
static List *
deparse_new_table(PaxosDdlOp *op, const CreateStmt *stmt, Oid relid, PaxosChild *child,
				  List **statistics)
{
	int nest_level;

	paxos_ddl_check_column_names(relid);
	nest_level = paxos_deparse_begin();
	*statistics = paxos_copied_statistics_postpone(relid);
	if (stmt->inhRelations != NIL)
		paxos_child_tried(child, relid);
	op->sql = paxos_deparse_table(relid, NULL, stmt->if_not_exists, false, false);
	paxos_rehearse_table(relid, op->sql);
	paxos_deparse_fkeys(op, relid);
	AtEOXact_GUC(true, nest_level);
	paxos_ddl_check_dependencies(op, relid, NIL);
	append_rest(op, stmt, relid);

	/* Its expressions can be older than an overload that their text would mean. */
	if (copies_definition(stmt))
		paxos_loadable_check_altered(&(ObjectAddress){RelationRelationId, relid, 0});
	return paxos_ddl_names_taken(relid);
}

static bool
create_table(PaxosUtility *u, void *arg)
{
	CreateStmt *stmt = castNode(CreateStmt, u->pstmt->utilityStmt);
	PaxosDdlOp op = {0};
	PaxosUtility trial_u = *u;
	PaxosChild child = {0};
	CreateStmt *copy;
	List *volatile names = NIL;
	List *statistics = NIL;
	Oid nsp;

	paxos_ddl_check_create_clauses(stmt, false);
	paxos_ddl_begin_statement(u, "CREATE TABLE ... USING paxos");

	nsp = RangeVarGetCreationNamespace(stmt->relation);
	if (isAnyTempNamespace(nsp))
		paxos_ddl_not_supported("TEMPORARY", "Add USING heap to create a local temporary table.");
	if (stmt->if_not_exists && OidIsValid(get_relname_relid(stmt->relation->relname, nsp)))
	{
		paxos_ddl_check_may_create(nsp);
		paxos_ddl_notice_exists(stmt->relation->relname);
		return true;
	}
	if (paxos_split_create_table(u, stmt, nsp))
		return true;

	op.kind = PAXOS_DDL_CREATE_TABLE;
	op.schema = paxos_schema_name(nsp);
	op.owner = GetUserNameFromId(GetUserId(), false);

	/* The trial rejects a child that is partitioned. */
	if (stmt->inhRelations != NIL && stmt->partspec == NULL &&
		!paxos_child_begin(&child, stmt, &op))
		return false;

	copy = (CreateStmt *) paxos_utility_copy(&trial_u);
	copy->accessMethod = copy->partspec == NULL ? pstrdup("paxos") : NULL;
	copy->relation->schemaname = op.schema;
	paxos_partition_leave_out_defaults(copy);

	PAXOS_TRIAL();
	{
		Oid relid;

		paxos_trial_share_locks();
		paxos_scratch_storage_begin((Node *) stmt);

		paxos_utility_next(&trial_u);
		CommandCounterIncrement();
		relid = get_relname_relid(stmt->relation->relname, nsp);
		if (!OidIsValid(relid))
			elog(ERROR, "table \"%s\" was not created", stmt->relation->relname);
		if (paxos_relation_is_new(relid)) /* IF NOT EXISTS can have found another */
			names = deparse_new_table(&op, stmt, relid, &child, &statistics);
	}
	PAXOS_END_TRIAL();
	if (names == NIL)
		return false;

	/* The completion is of what the log does, not of the trial. */
	if (u->qc)
		SetQueryCompletion(u->qc, CMDTAG_CREATE_TABLE, 0);
	paxos_ddl_ask_members(op.schema, op.owner, 0, names);
	if (statistics != NIL)
		paxos_ddl_in_transaction = true;
	if (!paxos_ddl_submit(&op))
		return false;
	if (statistics != NIL)
		paxos_copied_statistics_create(statistics);
	if (stmt->inhRelations != NIL)
		paxos_child_finish(&child, get_relname_relid(stmt->relation->relname, nsp));
	return true;
}

void
paxos_ddl_create_table(PaxosUtility *u)
{
	if (!paxos_unlogged_create(u, create_table, NULL))
		paxos_ddl_until_done(u, create_table, NULL);
}
