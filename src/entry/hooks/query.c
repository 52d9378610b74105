/*
 * query.c
 *	  Queries that change or lock rows of consensus tables: announced to the write set of their
 *	  transaction (writeset/announce.c) when they begin to run.
 *
 * Refused is what would call a function that writes once for each column of its result.
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/pg_class.h"
#include "catalog/pg_type.h"
#include "executor/executor.h"
#include "hooks/unreplicated.h"
#include "miscadmin.h"
#include "parser/parsetree.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"

#include "base/idle_node.h"
#include "base/own_objects.h"
#include "base/require.h"
#include "base/stand_aside.h"
#include "ddl/origin/rewrite.h"
#include "ddl/origin/transaction.h"
#include "gate/user_code.h"
#include "guard/own_tables.h"
#include "hooks/generated_columns.h"
#include "hooks/query.h"
#include "reads/definitions.h"
#include "reads/transparent_read.h"
#include "row_locks/access_method.h"
#include "row_locks/locking_clause.h"
#include "row_locks/queue.h"
#include "row_locks/read_ahead.h"
#include "row_version/row_digest.h"
#include "session/missed_ddl.h"
#include "tables/own_triggers.h"
#include "tables/table.h"
#include "writeset/capture.h"
#include "writeset/serializable.h"

/*
 * (paxos_update_if(...)).* is written out by the parser as one call for each
 * column of the result: what it adds would be added six times.  The copies have
 * one place in the statement's text, by which they are known.
 */
static void
refuse_expanded_in(List *targets)
{
	FuncExpr *before = NULL;
	ListCell *lc;

	foreach (lc, targets)
	{
		Node *expr = (Node *) lfirst_node(TargetEntry, lc)->expr;
		FuncExpr *call = NULL;

		if (expr != NULL && IsA(expr, FieldSelect) && IsA(((FieldSelect *) expr)->arg, FuncExpr))
			call = (FuncExpr *) ((FieldSelect *) expr)->arg;
		if (call != NULL && before != NULL && call->funcid == before->funcid &&
			call->location >= 0 && call->location == before->location)
		{
			Oid row = get_typ_typrelid(call->funcresulttype);
			char *name = OidIsValid(row) ? get_rel_name(row) : NULL;

			if (name != NULL && strcmp(name, "paxos_result") == 0 &&
				paxos_is_own_object(TypeRelationId, call->funcresulttype))
				ereport(ERROR,
						(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						 errmsg("(%s(...)).* would call the function once for each column",
								get_func_name(call->funcid)),
						 errhint("Write SELECT * FROM %s(...).", get_func_name(call->funcid))));
		}
		before = call;
	}
}

static void
refuse_expanded_calls(Query *query)
{
	ListCell *lc;

	refuse_expanded_in(query->targetList);
	refuse_expanded_in(query->returningList);
	foreach (lc, query->rtable)
	{
		RangeTblEntry *rte = lfirst_node(RangeTblEntry, lc);

		if (rte->rtekind == RTE_SUBQUERY && rte->subquery != NULL)
			refuse_expanded_calls(rte->subquery);
	}
	foreach (lc, query->cteList)
	{
		CommonTableExpr *cte = lfirst_node(CommonTableExpr, lc);

		if (cte->ctequery != NULL && IsA(cte->ctequery, Query))
			refuse_expanded_calls((Query *) cte->ctequery);
	}
}

void
paxos_query_analyze(ParseState *state, Query *query)
{
	if (paxos_session_uses_cluster())
		paxos_plan_begin();

	/* Statements that hold a query have had it analyzed with them. */
	if (query->commandType == CMD_UTILITY)
	{
		Node *inside = NULL;

		if (IsA(query->utilityStmt, CreateTableAsStmt))
			inside = ((CreateTableAsStmt *) query->utilityStmt)->query;
		else if (IsA(query->utilityStmt, ExplainStmt))
			inside = ((ExplainStmt *) query->utilityStmt)->query;
		else if (IsA(query->utilityStmt, DeclareCursorStmt))
			inside = ((DeclareCursorStmt *) query->utilityStmt)->query;
		if (inside == NULL || !IsA(inside, Query))
			return;
		query = (Query *) inside;
	}
	refuse_expanded_calls(query);
}

/* Partitions that a row is led to while the statement runs are not among these. */
static void
spare_backstops(QueryDesc *query)
{
	ListCell *lc;

	foreach (lc, query->estate->es_opened_result_relations)
	{
		ResultRelInfo *table = lfirst(lc);

		if (table->ri_TrigDesc != NULL &&
			paxos_writeset_needs_no_backstop(RelationGetRelid(table->ri_RelationDesc)))
			paxos_backstop_spare(table->ri_TrigDesc);
	}
}

/* A linearizable read notes it when it waits. */
static void
note_use(const PlannedStmt *stmt)
{
	if (!paxos_reads_are_transparent() && !paxos_applying && !paxos_use_is_noted() &&
		paxos_extension_here() && paxos_plan_has_consensus_table(stmt))
		paxos_use_note();
}

/* A trial is rolled back, but until then it believes what a user's function writes to our tables. */
static void
check_trial_writes(const PlannedStmt *stmt)
{
	ListCell *lc;

	foreach (lc, stmt->resultRelations)
	{
		Oid table = rt_fetch(lfirst_int(lc), stmt->rtable)->relid;

		paxos_own_check(table);
		paxos_user_code_check_write(table);
	}
	if (stmt->resultRelations != NIL)
		paxos_writeset_trial_writes();
}

/*
 * INSERT, UPDATE, DELETE, MERGE and row locks, wherever they stand, become part of the
 * transaction's write set.
 */
void
paxos_query_start(PaxosExecutorCall *e)
{
	QueryDesc *query = e->query;
	PlannedStmt *stmt = query->plannedstmt;
	bool locks = false;
	bool changes = false;

	note_use(stmt);
	paxos_user_code_check_rules(stmt);
	if (paxos_ddl_computes_rows)
		paxos_rewrite_check_query(stmt);
	if (paxos_trying)
		check_trial_writes(stmt);
	if (!paxos_applying && !paxos_trying && !IsBinaryUpgrade &&
		(stmt->resultRelations != NIL || stmt->rowMarks != NIL) && !paxos_in_own_script())
	{
		ListCell *lc;

		foreach (lc, stmt->resultRelations)
		{
			RangeTblEntry *rte = rt_fetch(lfirst_int(lc), stmt->rtable);

			if ((e->flags & EXEC_FLAG_EXPLAIN_ONLY) != 0)
				continue;
			paxos_own_check(rte->relid);
			paxos_unreplicated_check_catalog(rte->relid);
			if (paxos_is_consensus_table(rte->relid))
			{
				paxos_writeset_changes(rte->relid);
				paxos_row_locks_note_statement(stmt);
				changes = true;
			}
			else if (rte->relkind != RELKIND_VIEW &&
					 get_rel_persistence(rte->relid) != RELPERSISTENCE_TEMP)
				paxos_writeset_local();
		}
		if ((e->flags & EXEC_FLAG_EXPLAIN_ONLY) == 0)
			locks = paxos_rowlock_announce(stmt);
	}

	if (stmt->resultRelations != NIL && paxos_extension_here())
		paxos_generated_start_executor(e);
	else
		paxos_executor_pass(e);

	paxos_row_digest_check_plan(stmt);
	if (changes)
	{
		spare_backstops(query);
		paxos_row_queue_watch(query);
	}
	if (locks)
		paxos_rowlock_watch(query);
	if (paxos_is_serializable() && (e->flags & EXEC_FLAG_EXPLAIN_ONLY) == 0 && !paxos_applying &&
		!paxos_trying && !IsBinaryUpgrade && !paxos_in_own_script() && paxos_extension_here())
		paxos_serializable_watch(query);
	if (changes)
		paxos_read_ahead_watch(query);
}
