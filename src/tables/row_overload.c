/*
 * row_overload.c
 *	  Calls with the whole row of a table's copy.
 *
 * DDL is tried on a copy (ddl/copy.c), which has the name of its table but another row type.  A function that takes the table's
 * row type cannot match there, so the call would be bound to a polymorphic one, which can be another role's.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "catalog/pg_operator.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_type.h"
#include "nodes/nodeFuncs.h"
#include "utils/catcache.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"

#include "tables/object.h"
#include "tables/object_use.h"
#include "tables/row_overload.h"

/* Only copies are local here, because replicated definitions cannot use other local relations. */
static bool
find_copy(Node *node, Oid *relid)
{
	int64 id;

	if (node == NULL || IsA(node, Query))
		return false;
	if (!IsA(node, Var))
		return expression_tree_walker(node, find_copy, relid);
	*relid = ((Var *) node)->varattno == InvalidAttrNumber
				 ? get_typ_typrelid(((Var *) node)->vartype)
				 : InvalidOid;
	return OidIsValid(*relid) && paxos_object_place(&(ObjectAddress){RelationRelationId, *relid, 0},
													&id) == PAXOS_PLACE_LOCAL;
}

static void
check_argument(Oid class_id, Oid overload, Oid type, Oid copy)
{
	Oid element = get_element_type(type);
	Oid relid = get_typ_typrelid(OidIsValid(element) ? element : type);
	const char *name = OidIsValid(relid) && relid != copy ? get_rel_name(relid) : NULL;

	if (name != NULL && strcmp(name, get_rel_name(copy)) == 0)
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("%s cannot be used here by a consensus table",
						getObjectDescription(&(ObjectAddress){class_id, overload, 0}, false)),
				 errdetail("It takes the row type of the table, and the expression can mean it."),
				 errhint("Pass the columns that the expression needs instead of the row.")));
}

static bool
check_function(Oid function, void *copy)
{
	CatCList *overloads =
		SearchSysCacheList1(PROCNAMEARGSNSP, CStringGetDatum(get_func_name(function)));

	for (int i = 0; i < overloads->n_members; i++)
	{
		const FormData_pg_proc *form = (Form_pg_proc) GETSTRUCT(&overloads->members[i]->tuple);

		for (int arg = 0; arg < form->pronargs; arg++)
			check_argument(ProcedureRelationId, form->oid, form->proargtypes.values[arg],
						   *(Oid *) copy);
	}
	ReleaseSysCacheList(overloads);
	return false;
}

static void
check_operator(Oid opno, Oid copy)
{
	CatCList *overloads = SearchSysCacheList1(OPERNAMENSP, CStringGetDatum(get_opname(opno)));

	for (int i = 0; i < overloads->n_members; i++)
	{
		const FormData_pg_operator *form =
			(Form_pg_operator) GETSTRUCT(&overloads->members[i]->tuple);

		check_argument(OperatorRelationId, form->oid, form->oprleft, copy);
		check_argument(OperatorRelationId, form->oid, form->oprright, copy);
	}
	ReleaseSysCacheList(overloads);
}

static bool
check_calls(Node *node, Oid *copy)
{
	if (node == NULL || IsA(node, Query))
		return false;
	if (IsA(node, OpExpr) || IsA(node, DistinctExpr) || IsA(node, NullIfExpr))
		check_operator(((OpExpr *) node)->opno, *copy);
	else if (IsA(node, ScalarArrayOpExpr))
		check_operator(((ScalarArrayOpExpr *) node)->opno, *copy);
	else if (IsA(node, RowCompareExpr))
	{
		ListCell *lc;

		foreach (lc, ((RowCompareExpr *) node)->opnos)
			check_operator(lfirst_oid(lc), *copy);
	}
	else
		(void) check_functions_in_node(node, check_function, copy);
	return expression_tree_walker(node, check_calls, copy);
}

void
paxos_row_overloads_check(Node *trees)
{
	Oid copy = InvalidOid;

	if (find_copy(trees, &copy))
		(void) check_calls(trees, &copy);
}
