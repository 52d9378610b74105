/*
 * column.c
 *	  Values of columns as a keyed operation gives, computes and compares them.
 *
 * What is here throws for whatever the command itself got wrong, always with an
 * SQLSTATE of class 22: what a column is, is replicated, so it is the same error
 * on every node.
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/namespace.h"
#include "catalog/pg_type.h"
#include "executor/executor.h"
#include "nodes/execnodes.h"
#include "nodes/value.h"
#include "parser/parse_coerce.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/typcache.h"

#include "apply/open_table.h"
#include "command/command.h"
#include "command/result.h"
#include "keyed/column.h"
#include "keyed/cost_limit.h"
#include "keyed/known_row.h"
#include "values/value_text.h"

PaxosColumnInfo *
paxos_column_info(PaxosApplyTable *t, AttrNumber attnum)
{
	if (attnum < 1 || attnum > t->info->natts || !t->info->columns[attnum - 1].settable)
		ereport(ERROR, (errcode(ERRCODE_INVALID_PARAMETER_VALUE),
						errmsg("column number %d of table \"%s\" cannot be named in a command",
							   attnum, RelationGetRelationName(t->rel))));
	return &t->info->columns[attnum - 1];
}

/* What assigning a value computed in the base type to the column does to it. */
Datum
paxos_column_fit(PaxosApplyTable *t, PaxosColumnInfo *column, Datum value)
{
	if (!column->fit_known)
	{
		Oid function = InvalidOid;

		if (column->base_typmod >= 0 &&
			find_typmod_coercion_function(column->base_type, &function) == COERCION_PATH_FUNC)
			fmgr_info_cxt(function, &column->fit, t->info->cxt);
		column->fit_known = true;
	}
	if (OidIsValid(column->fit.fn_oid))
		value = FunctionCall3Coll(&column->fit, column->collation, value,
								  Int32GetDatum(column->base_typmod), BoolGetDatum(false));
	if (column->is_domain)
		domain_check(value, false, column->type, &column->domain_extra, t->info->cxt);
	return value;
}

Datum
paxos_column_arithmetic(PaxosApplyTable *t, PaxosColumnInfo *column, uint8 op, Datum left,
						Datum right, bool *isnull)
{
	LOCAL_FCINFO(fcinfo, 2);
	FmgrInfo *function = op == PAXOS_SET_ADD ? &column->add : &column->subtract;
	Datum value;

	if (!OidIsValid(function->fn_oid))
	{
		const char *name = op == PAXOS_SET_ADD ? "+" : "-";
		Oid operator;

		operator= OpernameGetOprid(
			list_make2(makeString(pstrdup("pg_catalog")), makeString(pstrdup(name))),
			column->base_type, column->base_type);
		if (!OidIsValid(operator) || get_op_rettype(operator) != column->base_type)
			ereport(ERROR, (errcode(ERRCODE_INVALID_PARAMETER_VALUE),
							errmsg("type %s has no operator %s for two values of that type",
								   format_type_be(column->base_type), name)));
		fmgr_info_cxt(get_opcode(operator), function, t->info->cxt);
	}

	/*
	 * Not FunctionCall2Coll(), for which a null is an internal error: two closed
	 * paths have no sum, and every learner would stop at that.
	 */
	InitFunctionCallInfoData(*fcinfo, function, 2, column->collation, NULL, NULL);
	fcinfo->args[0].value = left;
	fcinfo->args[0].isnull = false;
	fcinfo->args[1].value = right;
	fcinfo->args[1].isnull = false;
	value = FunctionCallInvoke(fcinfo);
	*isnull = fcinfo->isnull;
	if (!*isnull)
		return paxos_column_fit(t, column, value);
	if (column->is_domain)
		domain_check((Datum) 0, true, column->type, &column->domain_extra, t->info->cxt);
	return (Datum) 0;
}

PaxosExpression **
paxos_expressions(PaxosApply *apply, PaxosApplyTable *t, PaxosVerb verb, int n,
				  const PaxosColumn *list, uint8 op)
{
	PaxosExpression **all = palloc0_array(PaxosExpression *, Max(n, 1));
	PaxosExpressionRows rows =
		verb == PAXOS_VERB_INSERT_UPDATE ? PAXOS_OVER_BOTH : PAXOS_OVER_FOUND;

	for (int i = 0; i < n; i++)
	{
		if (list[i].op == op)
			all[i] = paxos_expression(apply, t, &list[i], rows,
									  op == PAXOS_COND_EXPRESSION
										  ? BOOLOID
										  : paxos_column_info(t, list[i].attnum)->base_type);
	}
	return all;
}

/* An expression over no row: its value, as text like that of others. */
static PaxosColumn
value_at_slot(PaxosApply *apply, PaxosApplyTable *t, const PaxosColumn *c)
{
	PaxosColumnInfo *column = paxos_column_info(t, c->attnum);
	PaxosColumn value = {.attnum = c->attnum, .text = ""};
	PaxosExpression *e = paxos_expression(apply, t, c, PAXOS_OVER_NO_ROW, column->base_type);
	Datum datum = paxos_evaluate(apply, t, e, &value.isnull);

	if (value.isnull)
		return value;
	paxos_expression_check_size(e, datum);
	value.text = paxos_fixed_text(column->base_type, datum);
	return value;
}

static PaxosColumn *
settle_list(PaxosApply *apply, PaxosApplyTable *t, int n, PaxosColumn *list)
{
	PaxosColumn *settled = list;

	for (int i = 0; i < n; i++)
	{
		if (list[i].op != PAXOS_VALUE_EXPRESSION)
			continue;
		if (settled == list)
		{
			settled = palloc_array(PaxosColumn, n);
			memcpy(settled, list, sizeof(PaxosColumn) * n);
		}
		settled[i] = value_at_slot(apply, t, &list[i]);
	}
	return settled;
}

/* The operation with a row and a key of which every value is known. */
const PaxosKeyedOp *
paxos_settle(PaxosApply *apply, PaxosApplyTable *t, const PaxosKeyedOp *op, PaxosKeyedOp *settled)
{
	*settled = *op;
	settled->key = settle_list(apply, t, op->n_key, op->key);
	settled->row = settle_list(apply, t, op->n_row, op->row);
	return settled;
}

/* As paxos_column_info(); a generated column may be looked at, though not set. */
static PaxosColumnInfo *
any_column(PaxosApplyTable *t, AttrNumber attnum)
{
	if (attnum < 1 || attnum > t->info->natts || !OidIsValid(t->info->columns[attnum - 1].type))
		return paxos_column_info(t, attnum);
	return &t->info->columns[attnum - 1];
}

static bool
are_equal(PaxosColumnInfo *column, Datum have, Datum want)
{
	paxos_cost_count_equality(column->base_type, have, want);
	return DatumGetBool(
		FunctionCall2Coll(&column->order->eq_opr_finfo, column->collation, have, want));
}

bool
paxos_condition_holds(PaxosApplyTable *t, const PaxosColumn *condition, bool of_base_type)
{
	PaxosColumnInfo *column = any_column(t, condition->attnum);
	Datum have;
	Datum want;
	bool have_null;

	have = slot_getattr(t->found, condition->attnum, &have_null);
	if (have_null || condition->isnull)
	{
		switch (condition->op)
		{
			case PAXOS_COND_EQ:
				return have_null && condition->isnull;
			case PAXOS_COND_NE:
				return have_null != condition->isnull;
			default:
				return false;
		}
	}

	if (column->order == NULL)
		column->order =
			lookup_type_cache(column->base_type, TYPECACHE_CMP_PROC_FINFO | TYPECACHE_EQ_OPR_FINFO);
	if (!OidIsValid(column->order->cmp_proc_finfo.fn_oid))
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("values of type %s cannot be compared", format_type_be(column->type)),
				 errdetail("The type has no default operator class for access method \"btree\".")));
	want = of_base_type ? paxos_column_stored_value(column, condition)
						: paxos_column_value(column, condition);
	if (condition->op == PAXOS_COND_EQ || condition->op == PAXOS_COND_NE)
		return are_equal(column, have, want) == (condition->op == PAXOS_COND_EQ);
	(void) paxos_cost_count_value(column->base_type, have);
	return paxos_known_meets(condition->op,
							 DatumGetInt32(FunctionCall2Coll(&column->order->cmp_proc_finfo,
															 column->collation, have, want)));
}

/*
 * A group of conditions, of which '*i' is the first and becomes the last: what is known of the
 * value that is there?  If nothing is, the result says so, in 'where', and of which value.
 */
bool
paxos_known_holds(PaxosApplyTable *t, const PaxosKeyedOp *op, int *i, MemoryContext where,
				  PaxosCommandResult *result)
{
	AttrNumber attnum = op->conditions[*i].attnum;
	PaxosColumnInfo *column = any_column(t, attnum);
	bool isnull;
	Datum have = slot_getattr(t->found, attnum, &isnull);
	char *text = isnull ? NULL : paxos_fixed_text(column->type, have);
	char *digest = isnull ? NULL : paxos_known_digest(text);
	const PaxosColumn *known = NULL;
	MemoryContext old;

	if (!isnull)
		(void) paxos_cost_count_value(CSTRINGOID, CStringGetDatum(text));
	for (; !op->conditions[*i].isnull; (*i)++)
	{
		if (known == NULL && !isnull && strcmp(op->conditions[*i].text, digest) == 0)
			known = &op->conditions[*i];
	}
	if (isnull)
		known = &op->conditions[*i];
	if (known != NULL)
		return known->op == PAXOS_COND_KNOWN_TRUE;

	old = MemoryContextSwitchTo(where);
	result->failed = true;
	result->sqlstate = ERRCODE_T_R_SERIALIZATION_FAILURE;
	result->message = pstrdup("could not serialize access due to a concurrent change of the row");
	result->detail = pstrdup(text);
	result->schema_name = get_namespace_name(RelationGetNamespace(t->rel));
	result->table_name = pstrdup(RelationGetRelationName(t->rel));
	result->column_name =
		pstrdup(NameStr(TupleDescAttr(RelationGetDescr(t->rel), attnum - 1)->attname));
	MemoryContextSwitchTo(old);
	return false;
}
