/*
 * fixed_statement.c
 *	  Statements that write to a table whose expressions depend on settings.
 *
 * No hook surrounds the evaluation of an index expression or a constraint.  So the settings have the learner's values
 * while the ModifyTable node runs, but not while it fetches a row from its source, nor while results are sent.  Only
 * settings of notation are fixed, because the table's BEFORE triggers see them, too.  tables/fixed_rows.c rejects what
 * this does not cover.
 *
 * State: the nodes that are running.
 */
#include "postgres.h"

#include "access/table.h"
#include "catalog/namespace.h"
#include "executor/executor.h"

#include "base/stand_aside.h"
#include "hooks/fixed_statement.h"
#include "tables/fixed_rows.h"
#include "tables/setting_use.h"
#include "tables/table.h"

typedef struct Running
{
	int settings;
	int nest_level;
	ExecProcNodeMtd source;
} Running;

static ExecProcNodeMtd modify_table = NULL; /* PostgreSQL's function */
static Running *running = NULL;

static int
settings_of(const ModifyTableState *node)
{
	int settings = paxos_fixed_rows_begin(node->rootResultRelInfo->ri_RelationDesc);

	for (int i = 0; node->rootResultRelInfo != node->resultRelInfo && i < node->mt_nrels; i++)
		settings |= paxos_fixed_rows_begin(node->resultRelInfo[i].ri_RelationDesc);
	return settings;
}

/* A node replaces its function at the first call. */
static TupleTableSlot *
fetch_from_source(PlanState *node)
{
	TupleTableSlot *row;

	paxos_settings_restore(running->nest_level);
	node->ExecProcNode = running->source;
	row = node->ExecProcNode(node);
	running->source = node->ExecProcNode;
	node->ExecProcNode = fetch_from_source;
	running->nest_level = paxos_settings_fix(running->settings);
	return row;
}

static TupleTableSlot *
modify_with_fixed_settings(PlanState *node)
{
	PlanState *source = outerPlanState(node);
	Running *outer = running;
	Running this = {.settings = settings_of((ModifyTableState *) node),
					.source = source->ExecProcNode};
	TupleTableSlot *row;

	this.nest_level = paxos_settings_fix(this.settings);
	source->ExecProcNode = fetch_from_source;
	running = &this;
	PG_TRY();
	{
		row = modify_table(node);
	}
	PG_FINALLY();
	{
		running = outer;
	}
	PG_END_TRY();
	source->ExecProcNode = this.source;
	paxos_settings_restore(this.nest_level);
	return row;
}

static void
intercept(PlanState *node)
{
	if (node == NULL || !IsA(node, ModifyTableState) || settings_of((ModifyTableState *) node) == 0)
		return;
	modify_table = node->ExecProcNodeReal;
	ExecSetExecProcNode(node, modify_with_fixed_settings);
}

void
paxos_fixed_statement_start(PaxosExecutorCall *e)
{
	ListCell *lc;

	paxos_executor_pass(e);
	if ((e->flags & EXEC_FLAG_EXPLAIN_ONLY) != 0)
		return;
	if (!list_member_ptr(e->query->estate->es_auxmodifytables, e->query->planstate))
		intercept(e->query->planstate);
	foreach (lc, e->query->estate->es_auxmodifytables)
		intercept(lfirst(lc));
}

static int
fix_for_copy(const CopyStmt *stmt)
{
	Oid relid =
		paxos_extension_here() ? RangeVarGetRelid(stmt->relation, NoLock, true) : InvalidOid;
	Relation rel = OidIsValid(relid) && paxos_table_id(relid) != 0
					   ? try_table_open(relid, AccessShareLock)
					   : NULL;
	int settings;

	if (rel == NULL)
		return 0;
	settings = paxos_fixed_rows_begin(rel);
	table_close(rel, AccessShareLock);
	return paxos_settings_fix(settings);
}

void
paxos_fixed_statement_utility(PaxosUtility *u)
{
	const CopyStmt *copy = (const CopyStmt *) u->pstmt->utilityStmt;
	int nest_level = IsA(copy, CopyStmt) && copy->is_from ? fix_for_copy(copy) : 0;

	paxos_utility_pass(u);
	paxos_settings_restore(nest_level);
}
