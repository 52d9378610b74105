/*
 * parsed_text.c
 *	  Text that the constraints, generated columns and indexes of a table parse.
 *
 * Every node evaluates an index on (raw::jsonb ->> 'id'), although the JSON value is never stored.
 * PostgreSQL offers no hook around the cast, so its argument is evaluated separately and checked
 * against the nesting limit (values/nesting.c).
 *
 * The check misses text that only a partition key or a domain constraint parses, and text behind a condition that
 * would raise an error if PostgreSQL did not simplify it away.
 *
 * State: which tables have no such expression, as most have none.  Relation cache invalidations
 * clear it.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "catalog/pg_index.h"
#include "catalog/pg_proc.h"
#include "executor/executor.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "rewrite/rewriteHandler.h"
#include "utils/builtins.h"
#include "utils/datum.h"
#include "utils/inval.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/syscache.h"

#include "base/compat.h"
#include "base/error.h"
#include "base/invalidation.h"
#include "base/once.h"
#include "base/subtransaction.h"
#include "tables/origin_only.h"
#include "tables/parsed_text.h"
#include "tables/pending_index.h"
#include "tables/stored_tree.h"
#include "values/nesting.h"
#include "values/portable.h"

/* Indexed by OID modulo its size; a collision costs another look at the catalogs. */
static Oid parses_nothing[256];
static uint64 invalidations = 0;

static void
invalidate(Datum arg, Oid relid)
{
	invalidations++;
	if (OidIsValid(relid))
		parses_nothing[relid % lengthof(parses_nothing)] = InvalidOid;
	else
		memset(parses_nothing, 0, sizeof(parses_nothing));
}

static List *
add_arguments(List *arguments, Node *expression)
{
	return list_concat(arguments, paxos_nesting_parsed_arguments(expression));
}

static List *
of_generated_columns(TupleDesc desc)
{
	List *arguments = NIL;

	for (int i = 0; desc->constr != NULL && i < desc->constr->num_defval; i++)
	{
		const AttrDefault *def = &desc->constr->defval[i];

		if (TupleDescAttr(desc, def->adnum - 1)->attgenerated != '\0' &&
			!paxos_column_is_origin_only(desc, def->adnum))
			arguments = add_arguments(arguments, stringToNode(def->adbin));
	}
	return arguments;
}

static List *
of_constraints_and_indexes(Relation rel)
{
	const TupleConstr *constr = RelationGetDescr(rel)->constr;
	List *arguments = NIL;
	ListCell *lc;

	for (int i = 0; constr != NULL && i < constr->num_check; i++)
	{
		if (!paxos_check_is_origin_only(&constr->check[i]))
			arguments = add_arguments(
				arguments, PaxosExpandGenerated(stringToNode(constr->check[i].ccbin), rel));
	}
	foreach (lc, RelationGetIndexList(rel))
	{
		Oid index = lfirst_oid(lc);

		if (!paxos_index_is_pending(index))
			arguments =
				list_concat(arguments, paxos_nesting_index_arguments(paxos_index_expressions(index),
																	 paxos_index_predicate(index)));
	}
	return arguments;
}

List *
paxos_parsed_arguments(Relation rel, int by)
{
	Oid relid = RelationGetRelid(rel);
	Oid *entry = &parses_nothing[relid % lengthof(parses_nothing)];
	uint64 before = invalidations;
	List *generated;
	List *others;

	if (*entry == relid)
		return NIL;
	PAXOS_ONCE(paxos_register_relcache_callback(invalidate));
	generated = of_generated_columns(RelationGetDescr(rel));
	others = of_constraints_and_indexes(rel);
	if (generated == NIL && others == NIL && invalidations == before)
		*entry = relid;
	return list_concat((by & PAXOS_PARSED_BY_GENERATED) != 0 ? generated : NIL,
					   (by & PAXOS_PARSED_BY_OTHERS) != 0 ? others : NIL);
}

/* Conversions through text do not count, because ALTER COLUMN ... TYPE can have those of enums. */
static bool
calls_mutable(Node *node, void *context)
{
	return node != NULL && (IsA(node, SQLValueFunction) ||
							(!IsA(node, CoerceViaIO) &&
							 check_functions_in_node(node, paxos_function_is_mutable, NULL)) ||
							expression_tree_walker(node, calls_mutable, context));
}

/* The column that the expression is, or 0. */
static AttrNumber
column_of(const Expr *expr)
{
	while (IsA(expr, RelabelType))
		expr = ((const RelabelType *) expr)->arg;
	return IsA(expr, Var) ? Max(((const Var *) expr)->varattno, 0) : 0;
}

bool
paxos_parsed_are_columns(const List *arguments)
{
	ListCell *lc;

	foreach (lc, arguments)
	{
		if (column_of(((const PaxosParsedArgument *) lfirst(lc))->expr) == 0)
			return false;
	}
	return true;
}

typedef struct Evaluation
{
	Expr *expr;
	TupleTableSlot *row;
	Datum value;
	bool isnull;
	ErrorData *error;
} Evaluation;

static void
compute(void *arg)
{
	Evaluation *e = arg;
	Expr *simplified = expression_planner(e->expr);
	ExprContext *econtext;
	int16 length;
	bool by_value;

	/* PostgreSQL has accepted the enclosing expression, so it simplifies such a part away, and nothing has checked that. */
	if (calls_mutable((Node *) simplified, NULL))
		return;
	econtext = CreateStandaloneExprContext();
	econtext->ecxt_scantuple = e->row;
	e->value = ExecEvalExpr(ExecInitExpr(simplified, NULL), econtext, &e->isnull);
	get_typlenbyval(exprType((Node *) simplified), &length, &by_value);
	if (!e->isnull)
		e->value = datumCopy(e->value, by_value, length);
	FreeExprContext(econtext, true);
}

/* During COMMIT, PostgreSQL's assertions allow only a nested subtransaction to be rolled back. */
static void
try_to_compute(void *arg)
{
	/* A warning can quote a column that the user may not read.  The end of the subtransaction restores the setting. */
	(void) set_config_option("client_min_messages", "error", PGC_USERSET, PGC_S_SESSION,
							 GUC_ACTION_SAVE, true, ERROR, false);
	((Evaluation *) arg)->error = paxos_catch_error(compute, arg);
}

static bool
is_caused_by_values(const ErrorData *error)
{
	return ERRCODE_TO_CATEGORY(error->sqlerrcode) == ERRCODE_DATA_EXCEPTION ||
		   paxos_error_of_values(error) || paxos_error_of_language(error);
}

/*
 * Returns false if the value is null or cannot be computed.  An error that the values cause is left for the enclosing
 * expression to raise, in its turn among the checks of the row.  It may never do so, and only a subtransaction then undoes
 * what a failed function has left, such as its SET clause.
 */
static bool
evaluate(Expr *expr, TupleTableSlot *row, Datum *value)
{
	Evaluation e = {expr, row, .isnull = true};
	ErrorData *error = NULL;

	if (column_of(expr) != 0)
		e.value = slot_getattr(row, column_of(expr), &e.isnull);
	else
		error = paxos_catch_error(try_to_compute, &e);
	if (error == NULL)
		error = e.error;
	if (error != NULL && !is_caused_by_values(error))
	{
		error->detail = error->context =
			NULL; /* they can quote a column that the user may not read */
		ReThrowError(error);
	}
	*value = e.value;
	return error == NULL && !e.isnull;
}

void
paxos_parsed_check_row(List *arguments, TupleTableSlot *row)
{
	MemoryContext cxt;
	MemoryContext caller;
	ListCell *lc;

	if (arguments == NIL)
		return;
	cxt = AllocSetContextCreate(CurrentMemoryContext, "paxos parsed text", ALLOCSET_DEFAULT_SIZES);
	caller = MemoryContextSwitchTo(cxt);
	foreach (lc, arguments)
	{
		const PaxosParsedArgument *argument = lfirst(lc);
		Datum value;

		if (evaluate(argument->expr, row, &value))
			paxos_nesting_check_argument(argument, value);
	}
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(cxt);
}
