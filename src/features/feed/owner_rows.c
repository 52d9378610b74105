/*
 * owner_rows.c
 *	  Queries do not see the owner rows of paxos.subscription (feed/subscription.c).
 *
 * The planner adds a condition to every scan of the table, wherever it comes from: a view, a subquery,
 * an inlined function.  Owner rows are no secret.  They are hidden so that counting, copying, updating or deleting
 * all rows of the table means all subscriptions.  A snapshot for another node includes them.
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/namespace.h"
#include "catalog/pg_collation.h"
#include "catalog/pg_type.h"
#include "nodes/makefuncs.h"
#include "optimizer/restrictinfo.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"

#include "base/stand_aside.h"
#include "feed/owner_rows.h"
#include "feed/subscription.h"
#include "tables/table.h"

/* NOT starts_with(name, PAXOS_OWNER_PREFIX) */
static Expr *
is_subscription(Index table)
{
	Var *name = makeVar(table, PAXOS_SUBSCRIPTION_NAME, TEXTOID, -1, C_COLLATION_OID, 0);
	Const *prefix = makeConst(TEXTOID, -1, C_COLLATION_OID, -1,
							  CStringGetTextDatum(PAXOS_OWNER_PREFIX), false, false);

	return make_notclause((Expr *) makeFuncExpr(F_STARTS_WITH, BOOLOID, list_make2(name, prefix),
												InvalidOid, C_COLLATION_OID, COERCE_EXPLICIT_CALL));
}

void
paxos_owner_rows_hide(PlannerInfo *root, Oid relid, RelOptInfo *rel)
{
	Expr *condition;
	RangeTblEntry *rte;

	if (rel->max_attr != PAXOS_SUBSCRIPTION_COLUMNS || paxos_read_as_it_is || paxos_applying ||
		relid != paxos_internal_relid("subscription") || !paxos_is_consensus_table(relid))
		return;
	condition = is_subscription(rel->relid);
	if (rel->reloptkind == RELOPT_BASEREL)
	{
		rel->baserestrictinfo =
			lappend(rel->baserestrictinfo, make_simple_restrictinfo(root, condition));
		rel->baserestrict_min_security = 0;
		return;
	}

	/* A branch of UNION ALL gets its conditions later, from its parent and from its securityQuals. */
	rte = root->simple_rte_array[rel->relid];
	rte->securityQuals = lappend(rte->securityQuals, list_make1(condition));
	root->qual_security_level = Max(root->qual_security_level, list_length(rte->securityQuals));
}

/* COPY of a table does not pass the planner.  PostgreSQL does the same for row-level security. */
void
paxos_owner_rows_copy(PaxosUtility *u)
{
	CopyStmt *stmt = castNode(CopyStmt, u->pstmt->utilityStmt);
	Oid relid =
		stmt->relation != NULL ? RangeVarGetRelid(stmt->relation, NoLock, true) : InvalidOid;
	SelectStmt *select;
	ListCell *lc;

	if (!OidIsValid(relid) || paxos_table_id(relid) != PAXOS_SUBSCRIPTION_TABLE_ID)
		return;
	stmt = (CopyStmt *) paxos_utility_copy(u);
	select = makeNode(SelectStmt);
	select->fromClause = list_make1(stmt->relation);
	if (stmt->attlist == NIL)
		stmt->attlist = list_make1(makeNode(A_Star));
	foreach (lc, stmt->attlist)
	{
		ColumnRef *column = makeNode(ColumnRef);
		ResTarget *target = makeNode(ResTarget);

		column->fields = list_make1(lfirst(lc));
		column->location = target->location = -1;
		target->val = (Node *) column;
		select->targetList = lappend(select->targetList, target);
	}
	stmt->query = (Node *) select;
	stmt->relation = NULL;
	stmt->attlist = NIL;
}
