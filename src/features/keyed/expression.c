/*
 * expression.c
 *	  Expressions of keyed operations, made ready and evaluated.
 *
 * Programs send the same few expressions again and again, and to read and check one takes every node as long
 * as to change the row.  So short ones are kept, by their text.  What is kept must give what reading it anew
 * would give, for nodes differ in what they keep:
 *
 * - Functions and types are built in, and settings are fixed.  What else reading depends on is the table, and
 *	 which rows may be named.  Both are part of the key.
 * - A table counts as another one whenever its PaxosRelInfo has been built anew: after any change of it, and
 *	 after any error, which may have left an expression half evaluated.
 * - An expression with paxos_position() has that as a constant, and is not kept.
 *
 * They are made ready before this process becomes the table's owner: whether the owner may call a built-in
 * function is each node's own, and the caller's right to has been looked at where the statement was issued.
 *
 * State: the expressions that are kept; whether one is being evaluated, for who judges the error.
 */
#include "postgres.h"

#include "common/hashfn.h"
#include "executor/executor.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/rel.h"

#include "apply/execution.h"
#include "keyed/cost_limit.h"
#include "keyed/expression.h"
#include "values/expression_read.h"
#include "values/expression_rules.h"

/* The most that an expression over a row may take from it, or make. */
#define MAX_COMPUTED_BYTES ((Size) 16 * 1024 * 1024)

/* When so many have been made, all are forgotten: those that are in use come back at once. */
#define MOST_KEPT 64
#define MOST_KEPT_BYTES 256

struct PaxosExpression
{
	ExprState *state;
	Oid type;
	bool is_varlena;
	List *varlenas; /* a Var for each mention of a column of such a type */
};

typedef struct Kept
{
	uint32 hash;
	PaxosExpressionRows rows;
	uint64 table; /* PaxosRelInfo.serial */
	char *text;
	PaxosExpression *expression;
} Kept;

static MemoryContext kept_cxt = NULL;
static Kept kept[MOST_KEPT];
static int n_kept = 0;
static int n_made = 0; /* in kept_cxt, with those that failed or could not be kept */

void
paxos_expressions_begin(void)
{
	paxos_execution.evaluating = false;
	if (kept_cxt == NULL)
		kept_cxt =
			AllocSetContextCreate(TopMemoryContext, "paxos expressions", ALLOCSET_DEFAULT_SIZES);
	if (n_made < MOST_KEPT)
		return;
	n_kept = n_made = 0;
	MemoryContextReset(kept_cxt);
}

static PaxosExpression *
make(PaxosApply *apply, PaxosApplyTable *t, const char *text, PaxosExpressionRows rows,
	 bool *has_position)
{
	PaxosExpression *e = palloc0(sizeof(PaxosExpression));
	Expr *expr =
		paxos_expr_decode(text, rows == PAXOS_OVER_NO_ROW ? NULL : RelationGetDescr(t->rel),
						  rows == PAXOS_OVER_BOTH, apply->position, has_position);
	ListCell *lc;

	e->type = exprType((Node *) expr);
	e->is_varlena = get_typlen(e->type) == -1;
	e->state = ExecInitExpr(expr, NULL);
	paxos_cost_count_calls(e->state);
	foreach (lc, pull_var_clause((Node *) expr, 0))
	{
		if (get_typlen(lfirst_node(Var, lc)->vartype) == -1)
			e->varlenas = lappend(e->varlenas, lfirst(lc));
	}
	return e;
}

static PaxosExpression *
find_or_make(PaxosApply *apply, PaxosApplyTable *t, const char *text, PaxosExpressionRows rows)
{
	Size len = strnlen(text, MOST_KEPT_BYTES + 1);
	bool has_position;
	uint32 hash;
	MemoryContext old;
	PaxosExpression *e;

	if (len > MOST_KEPT_BYTES || n_made == MOST_KEPT)
		return make(apply, t, text, rows, &has_position);
	hash = hash_bytes((const unsigned char *) text, (int) len);
	for (int i = 0; i < n_kept; i++)
	{
		if (kept[i].hash == hash && kept[i].table == t->info->serial && kept[i].rows == rows &&
			strcmp(kept[i].text, text) == 0)
			return kept[i].expression;
	}

	n_made++;
	old = MemoryContextSwitchTo(kept_cxt);
	e = make(apply, t, text, rows, &has_position);
	if (!has_position)
	{
		kept[n_kept] = (Kept){hash, rows, t->info->serial, pstrdup(text), e};
		n_kept++;
	}
	MemoryContextSwitchTo(old);
	return e;
}

PaxosExpression *
paxos_expression(PaxosApply *apply, PaxosApplyTable *t, const PaxosColumn *c,
				 PaxosExpressionRows rows, Oid type)
{
	PaxosExpression *e;

	if (c->isnull)
		ereport(ERROR, (errcode(ERRCODE_INVALID_PARAMETER_VALUE),
						errmsg("an expression of the command is missing")));
	e = find_or_make(apply, t, c->text, rows);
	if (e->type != type)
		ereport(ERROR, (errcode(ERRCODE_INVALID_PARAMETER_VALUE),
						errmsg("an expression of the command is of another type")));
	return e;
}

static void
refuse_size(void)
{
	ereport(ERROR, (errcode(ERRCODE_PROGRAM_LIMIT_EXCEEDED),
					errmsg("an expression over a row may not compute with more than %d MB",
						   (int) (MAX_COMPUTED_BYTES >> 20))));
}

/*
 * A statement that doubles a text, again and again, would soon have every learner
 * without memory, which is an error of the node and not of the statement: it would
 * be tried again for ever.  So what an expression takes from the row is bounded,
 * every mention counted, and so is what it makes.
 */
static void
check_input_size(PaxosApplyTable *t, const PaxosExpression *e)
{
	Size total = 0;
	ListCell *lc;

	foreach (lc, e->varlenas)
	{
		Var *var = lfirst_node(Var, lc);
		bool isnull;
		Datum value = slot_getattr(var->varno == PAXOS_EXPR_PROPOSED ? t->proposed : t->found,
								   var->varattno, &isnull);

		if (!isnull)
			total += paxos_cost_count_value(var->vartype, value);
		if (total > MAX_COMPUTED_BYTES)
			refuse_size();
	}
}

void
paxos_expression_check_size(const PaxosExpression *e, Datum value)
{
	if (e->is_varlena && paxos_cost_size_of(e->type, value) > MAX_COMPUTED_BYTES)
		refuse_size();
}

Datum
paxos_evaluate(PaxosApply *apply, PaxosApplyTable *t, PaxosExpression *e, bool *isnull)
{
	ExprContext *econtext = GetPerTupleExprContext(apply->estate);
	Datum value;

	check_input_size(t, e);
	econtext->ecxt_scantuple = t->found;
	econtext->ecxt_innertuple = t->proposed; /* PAXOS_EXPR_PROPOSED */
	paxos_execution.evaluating = true;
	value = ExecEvalExpr(e->state, econtext, isnull);
	paxos_execution.evaluating = false;
	return value;
}
