/*
 * contrib.c
 *	  Functions of PostgreSQL's own extensions that are declared IMMUTABLE, but are not.
 *
 * They are known by their symbols, because an extension's owner can rename them.
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/pg_proc.h"
#include "catalog/pg_type.h"
#include "funcapi.h"
#include "nodes/nodeFuncs.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"

#include "base/catalog_scan.h"
#include "values/contrib.h"

/* isn_weak() makes the whole process accept wrong check digits. */
static const char *const isn_symbols[] = {
	"accept_weak_input", "weak_input_status", "ean13_in", "isbn_in",
	"ismn_in",           "issn_in",           "upc_in"};

/* These convert text to the client's encoding. */
static const char *const send_symbols[] = {"hstore_send", "lquery_send", "ltree_send",
										   "ltxtq_send"};

static bool
is_among(Oid function, const char *const *symbols, int n)
{
	const char *symbol = paxos_function_symbol(function);

	for (int i = 0; symbol != NULL && i < n; i++)
	{
		if (strcmp(symbol, symbols[i]) == 0)
			return true;
	}
	return false;
}

static bool
is_of_isn(Oid function, void *context)
{
	return is_among(function, isn_symbols, lengthof(isn_symbols));
}

static bool
sends_text(Oid function, void *context)
{
	return is_among(function, send_symbols, lengthof(send_symbols));
}

static bool
is_populate_record(Oid function, void *context)
{
	const char *symbol = paxos_function_symbol(function);

	return symbol != NULL && strcmp(symbol, "hstore_populate_record") == 0;
}

bool
paxos_contrib_input_varies(Oid type)
{
	Oid input;
	Oid parameter;

	getTypeInputInfo(
		getBaseType(OidIsValid(get_element_type(type)) ? get_element_type(type) : type), &input,
		&parameter);
	return is_of_isn(input, NULL);
}

/*
 * populate_record() gives each field of this row to its input function.  That of a domain is not immutable, because it checks
 * the constraints.
 */
static bool
has_mutable_input(Node *row)
{
	TupleDesc desc = get_expr_result_tupdesc(row, true);

	if (desc == NULL)
		return true;
	for (int i = 0; i < desc->natts; i++)
	{
		Oid input;
		Oid parameter;

		if (TupleDescAttr(desc, i)->attisdropped)
			continue;
		getTypeInputInfo(TupleDescAttr(desc, i)->atttypid, &input, &parameter);
		if (func_volatile(input) != PROVOLATILE_IMMUTABLE || is_of_isn(input, NULL))
			return true;
	}
	return get_typtype(exprType(row)) == TYPTYPE_DOMAIN;
}

bool
paxos_contrib_depends_on_session(Node *node)
{
	if (IsA(node, CoerceViaIO))
		return paxos_contrib_input_varies(exprType(node));
	if (check_functions_in_node(node, is_populate_record, NULL))
		return !(IsA(node, FuncExpr) || IsA(node, OpExpr)) ||
			   has_mutable_input(linitial(IsA(node, FuncExpr) ? ((FuncExpr *) node)->args
															  : ((OpExpr *) node)->args));
	return check_functions_in_node(node, is_of_isn, NULL) ||
		   check_functions_in_node(node, sends_text, NULL);
}

bool
paxos_contrib_type_is_rounded(Oid type)
{
	static const char *const symbols[] = {"seg_out"};
	Oid output;
	bool is_varlena;

	getTypeOutputInfo(type, &output, &is_varlena);
	return is_among(output, symbols, lengthof(symbols));
}
