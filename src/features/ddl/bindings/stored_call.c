/*
 * stored_call.c
 *	  The calls and conversions in a stored definition that a new overload or cast could capture.
 *
 * The text of a call means the overload to which its arguments can be converted best.  So a new overload and a new
 * conversion can each be harmless, and together bind the call to another function on a node that joins.  A conversion
 * comes with a cast, or when a table gets a parent or an OF type.
 *
 * Local objects do not change which replicated ones are found here, so a slot can decide by them.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/transam.h"
#include "catalog/pg_cast.h"
#include "catalog/pg_class.h"
#include "catalog/pg_proc.h"
#include "nodes/nodeFuncs.h"
#include "utils/catcache.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"

#include "base/address_list.h"
#include "base/compat.h"
#include "ddl/bindings/call.h"
#include "ddl/bindings/common_type.h"
#include "ddl/bindings/resolution.h"
#include "ddl/bindings/stored_call.h"
#include "tables/inheritance.h"
#include "tables/stored_tree.h"

typedef struct Calls
{
	List *callees;   /* of ObjectAddress * */
	List *types;     /* the base types of their arguments, and of the elements of these */
	List *converted; /* the same for the operands of casts */
} Calls;

static List *
append_type(List *types, Oid type)
{
	for (; OidIsValid(type); type = get_base_element_type(type))
		types = list_append_unique_oid(types, getBaseType(type));
	return types;
}

/* Built-in callees are left out: an ordinary role cannot put a function of its own into pg_catalog. */
static void
add_call(Calls *calls, Oid class_id, Oid callee, const List *types)
{
	ListCell *lc;

	if (callee < FirstNormalObjectId)
		return;
	if (!paxos_has_address(calls->callees, class_id, callee))
		calls->callees = paxos_append_address(calls->callees, class_id, callee);
	foreach (lc, types)
		calls->types = append_type(calls->types, lfirst_oid(lc));
}

static void
add_calls(Calls *calls, const List *more)
{
	ListCell *lc;

	foreach (lc, more)
	{
		const PaxosCall *call = lfirst(lc);

		add_call(calls, call->callee.classId, call->callee.objectId, call->types);
	}
}

static bool
find_calls(Node *node, void *context)
{
	Calls *calls = context;
	Node *operand;
	ListCell *lc;
	ListCell *input;

	if (node == NULL)
		return false;
	foreach (lc, paxos_common_types(node))
	{
		foreach (input, ((PaxosCommonType *) lfirst(lc))->inputs)
			calls->types = append_type(calls->types, lfirst_oid(input));
	}

	/* The types select the function of a cast, so its overloads do not matter. */
	operand = paxos_cast_operand(node);
	if (operand != NULL)
	{
		calls->converted = append_type(calls->converted, exprType(operand));
		return find_calls(operand, calls);
	}
	add_calls(calls, paxos_operator_calls(node));
	switch (nodeTag(node))
	{
		case T_Query:
			return query_tree_walker((Query *) node, find_calls, calls, 0);
		case T_FuncExpr:
			add_call(calls, ProcedureRelationId, ((FuncExpr *) node)->funcid,
					 paxos_argument_types(((FuncExpr *) node)->args));
			break;
		case T_Aggref:
			add_call(calls, ProcedureRelationId, ((Aggref *) node)->aggfnoid,
					 ((Aggref *) node)->aggargtypes);
			break;
		case T_WindowFunc:
			add_call(calls, ProcedureRelationId, ((WindowFunc *) node)->winfnoid,
					 paxos_argument_types(((WindowFunc *) node)->args));
			break;
		default:
			break;
	}
	return expression_tree_walker(node, find_calls, calls);
}

static Calls
calls_of(const ObjectAddress *part)
{
	Calls calls = {0};

	(void) find_calls((Node *) paxos_stored_trees(part), &calls);
	add_calls(&calls, paxos_support_calls(part));
	return calls;
}

/* The table that has this row type, and its ancestors.  NIL for another type. */
static List *
tables_of(Oid type)
{
	Oid relid = get_typ_typrelid(type);
	char kind = get_rel_relkind(relid);

	return kind == RELKIND_RELATION || kind == RELKIND_PARTITIONED_TABLE
			   ? lcons_oid(relid, paxos_ancestors(relid))
			   : NIL;
}

bool
paxos_stored_calls_pass_rows(const ObjectAddress *part)
{
	Calls calls = calls_of(part);
	ListCell *lc;

	foreach (lc, list_concat(calls.types, calls.converted))
	{
		if (tables_of(lfirst_oid(lc)) != NIL)
			return true;
	}
	return false;
}

static List *
append_conversions(List *objects, Oid type)
{
	CatCList *casts = SearchSysCacheList1(CASTSOURCETARGET, ObjectIdGetDatum(type));
	ListCell *lc;

	for (int i = 0; i < casts->n_members; i++)
	{
		Oid cast = ((Form_pg_cast) GETSTRUCT(&casts->members[i]->tuple))->oid;

		if (cast >= FirstNormalObjectId)
			objects = paxos_append_address(objects, CastRelationId, cast);
	}
	ReleaseSysCacheList(casts);
	foreach (lc, tables_of(type))
		objects = paxos_append_address(objects, RelationRelationId, lfirst_oid(lc));
	return objects;
}

List *
paxos_stored_calls_context(const ObjectAddress *part)
{
	Calls calls = calls_of(part);

	/* paxos_overloads_of() lists a callee only if it has an overload, which can be a local one. */
	List *objects = list_copy(calls.callees);
	ListCell *lc;

	foreach (lc, calls.callees)
		objects = list_concat(objects, paxos_overloads_of(lfirst(lc)));
	foreach (lc, calls.types)
		objects = append_conversions(objects, lfirst_oid(lc));
	return objects;
}

static bool
has_method_of(const Node *node, const FormData_pg_cast *cast)
{
	if (cast->castmethod == COERCION_METHOD_FUNCTION)
		return IsA(node, FuncExpr) && ((const FuncExpr *) node)->funcid == cast->castfunc;
	return cast->castmethod == COERCION_METHOD_INOUT ? IsA(node, CoerceViaIO)
													 : IsA(node, RelabelType);
}

typedef struct CastSearch
{
	const ObjectAddress *part;
	List *casts;
} CastSearch;

static bool
find_bypassed_casts(Node *node, void *context)
{
	CastSearch *search = context;
	const Node *operand;
	HeapTuple row = NULL;

	if (node == NULL)
		return false;
	if (IsA(node, Query))
		return query_tree_walker((Query *) node, find_bypassed_casts, context, 0);
	operand = IsA(node, ArrayCoerceExpr) ? (Node *) ((ArrayCoerceExpr *) node)->arg
										 : paxos_cast_operand(node);
	if (operand != NULL)
		row =
			SearchSysCacheCopy2(CASTSOURCETARGET, ObjectIdGetDatum(getBaseType(exprType(operand))),
								ObjectIdGetDatum(getBaseType(exprType(node))));
	if (row != NULL)
	{
		const FormData_pg_cast *cast = (Form_pg_cast) GETSTRUCT(row);

		/* Every node creates the function of a cast before the cast. */
		if (cast->oid >= FirstNormalObjectId && !has_method_of(node, cast) &&
			(search->part->classId != ProcedureRelationId ||
			 search->part->objectId != cast->castfunc))
			search->casts = list_append_unique_oid(search->casts, cast->oid);
	}
	return expression_tree_walker(node, find_bypassed_casts, context);
}

List *
paxos_stored_bypassed_casts(const ObjectAddress *part)
{
	CastSearch search = {part, NIL};

	(void) find_bypassed_casts((Node *) paxos_stored_trees(part), &search);
	return search.casts;
}
