/*
 * virtual_columns.c
 *	  Virtual generated columns in change feeds.
 *
 * They are computed when a change is recorded, because the expression can be another by the time that it is read.
 * PostgreSQL allows only built-in, immutable functions there.  It stores a row for which they raise an error, and so must
 * every learner: the column is then null.
 *
 * No state.
 */
#include "postgres.h"

#include "access/table.h"
#include "executor/executor.h"
#include "nodes/makefuncs.h"
#include "rewrite/rewriteHandler.h"
#include "utils/guc.h"
#include "utils/rel.h"

#include "base/compat.h"
#include "base/subtransaction.h"
#include "base/worker_settings.h"
#include "feed/virtual_columns.h"
#include "values/row_json.h"

typedef struct Computation
{
	Relation rel;
	EState *estate;
	TupleTableSlot *result;
	int column;
} Computation;

static void
compute(void *arg)
{
	const Computation *c = arg;
	const FormData_pg_attribute *att = TupleDescAttr(RelationGetDescr(c->rel), c->column);
	Node *var =
		(Node *) makeVar(1, att->attnum, att->atttypid, att->atttypmod, att->attcollation, 0);
	ExprState *state = ExecPrepareExpr((Expr *) PaxosExpandGenerated(var, c->rel), c->estate);
	bool isnull;

	c->result->tts_values[c->column] =
		ExecEvalExprSwitchContext(state, GetPerTupleExprContext(c->estate), &isnull);
	c->result->tts_isnull[c->column] = isnull;
}

char *
paxos_json_with_virtual(Oid relid, TupleTableSlot *row)
{
	Computation c = {table_open(relid, NoLock), CreateExecutorState()};
	TupleDesc desc = RelationGetDescr(c.rel);
	int nest_level = NewGUCNestLevel();
	char *json;

	paxos_fix_settings_of_data();
	GetPerTupleExprContext(c.estate)->ecxt_scantuple = row;
	c.result = ExecCopySlot(MakeSingleTupleTableSlot(desc, &TTSOpsVirtual), row);
	for (c.column = 0; c.column < desc->natts; c.column++)
	{
		char kind = TupleDescAttr(desc, c.column)->attgenerated;
		ErrorData *error;

		if (kind == '\0' || kind == ATTRIBUTE_GENERATED_STORED)
			continue;
		error = paxos_catch_error(compute, &c);
		if (error != NULL && paxos_error_is_transient(error))
			ReThrowError(error);
	}
	json = paxos_row_json(c.result);
	ExecDropSingleTupleTableSlot(c.result);
	FreeExecutorState(c.estate);
	AtEOXact_GUC(false, nest_level);
	table_close(c.rel, NoLock);
	return json;
}
