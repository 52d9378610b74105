/*
 * generated_columns.c
 *	  UPDATE computes the same generated columns as for a local table.
 *
 * PostgreSQL skips those that depend on no updated column, unless the table has a BEFORE UPDATE trigger.  The backstop
 * (tables/own_triggers.c) must not count as one.  Otherwise a role could have functions called that PostgreSQL would not
 * call: with its search path, for values that it may not read, and, by the action of a foreign key, as the table's owner.
 * Even preparing the expressions can call functions.
 *
 * PostgreSQL decides by the relation cache, but fires triggers by the statement's own copy.  So the backstop is hidden in the
 * cache while the executor starts, and is then restored in both.
 *
 * State: the tables in which it is hidden.
 */
#include "postgres.h"

#include "access/table.h"
#include "executor/executor.h"
#include "parser/parsetree.h"
#include "storage/ipc.h"
#include "utils/rel.h"

#include "base/invalidation.h"
#include "hooks/generated_columns.h"
#include "tables/own_triggers.h"

static List *hidden = NIL; /* of open Relations */

static void
spare_updates(const List *tables, bool spare)
{
	ListCell *lc;

	foreach (lc, tables)
		paxos_backstop_spare_updates(((Relation) lfirst(lc))->trigdesc, spare);
}

/* PostgreSQL has rebuilt the entry of an open table by now. */
static void
hide_again(Datum arg, Oid relid)
{
	if (!proc_exit_inprogress)
		spare_updates(hidden, true);
}

static bool
can_update(const PlannedStmt *stmt)
{
	return stmt->commandType == CMD_UPDATE || stmt->commandType == CMD_MERGE ||
		   stmt->hasModifyingCTE ||
		   (IsA(stmt->planTree, ModifyTable) &&
			((ModifyTable *) stmt->planTree)->onConflictAction == ONCONFLICT_UPDATE);
}

static List *
open_tables(const PlannedStmt *stmt)
{
	List *tables = NIL;
	ListCell *lc;

	foreach (lc, can_update(stmt) ? stmt->resultRelations : NIL)
	{
		Relation rel = table_open(rt_fetch(lfirst_int(lc), stmt->rtable)->relid, NoLock);
		const TupleConstr *constr = RelationGetDescr(rel)->constr;

		if (constr != NULL && constr->has_generated_stored && paxos_has_backstop(rel->trigdesc))
			tables = lappend(tables, rel);
		else
			table_close(rel, NoLock);
	}
	return tables;
}

/*
 * From version 16 on, PostgreSQL would do that at the first row.  Version 15 has done it for each table that the statement
 * updates.  It has one choice for updates and inserts, so choosing for the parent of a MERGE would leave new rows incomplete.
 */
static void
choose_columns(ResultRelInfo *result, EState *estate)
{
#if PG_VERSION_NUM >= 160000
	(void) ExecGetExtraUpdatedCols(result, estate);

	/* If it has chosen none, version 18 would choose again for each row. */
	if (result->ri_GeneratedExprsU == NULL)
		result->ri_GeneratedExprsU =
			palloc0(sizeof(ExprState *) * RelationGetNumberOfAttributes(result->ri_RelationDesc));
#endif
}

static void
finish_result_relations(EState *estate)
{
	MemoryContext caller = MemoryContextSwitchTo(estate->es_query_cxt);
	ListCell *lc;

	foreach (lc, estate->es_opened_result_relations)
	{
		ResultRelInfo *result = lfirst(lc);

		if (!list_member_ptr(hidden, result->ri_RelationDesc))
			continue;
		if (!bms_is_empty(ExecGetUpdatedCols(result, estate)))
			choose_columns(result, estate);
		paxos_backstop_spare_updates(result->ri_TrigDesc, false);
	}
	MemoryContextSwitchTo(caller);
}

void
paxos_generated_start_executor(PaxosExecutorCall *e)
{
	static bool registered = false;
	List *tables = open_tables(e->query->plannedstmt);
	List *outer = hidden; /* a function can run a statement while the executor starts */
	ListCell *lc;

	if (tables == NIL)
	{
		paxos_executor_pass(e);
		return;
	}
	if (!registered)
		paxos_register_relcache_callback(hide_again);
	registered = true;
	hidden = list_concat_copy(outer, tables);
	spare_updates(tables, true);
	PG_TRY();
	{
		paxos_executor_pass(e);
		finish_result_relations(e->query->estate);
	}
	PG_FINALLY();
	{
		list_free(hidden);
		hidden = outer;
		spare_updates(tables, false);
		spare_updates(outer, true);
	}
	PG_END_TRY();
	foreach (lc, tables)
		table_close(lfirst(lc), NoLock);
	list_free(tables);
}
