/*
 * row_overload.c
 *	  Calls with the whole row of a table's copy.
 *
 * DDL is tried on a copy (ddl/copy.c), which has the name of its table but another row type.  A function that accepts the table's
 * row type cannot match there, so the call would be bound to a polymorphic one, which can be another role's.
 * ALTER TABLE simplifies its expressions at once, so those are also checked before they are parsed.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "catalog/namespace.h"
#include "catalog/pg_operator.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_type.h"
#include "nodes/nodeFuncs.h"
#include "parser/parse_coerce.h"
#include "utils/catcache.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"

#include "base/scratch_name.h"
#include "tables/call.h"
#include "tables/inheritance.h"
#include "tables/object.h"
#include "tables/object_use.h"
#include "tables/row_overload.h"

typedef struct WholeRow
{
	Oid copy_type;
	List *table_types; /* of the tables that the copy and its ancestors stand for */
} WholeRow;

static bool
find_whole_row(Node *node, Oid *type)
{
	if (node == NULL || IsA(node, Query))
		return false;
	if (!IsA(node, Var))
		return expression_tree_walker(node, find_whole_row, type);
	*type = ((Var *) node)->vartype;
	return ((Var *) node)->varattno == InvalidAttrNumber;
}

static List *
table_types_of(Oid copy)
{
	List *types = NIL;
	ListCell *lc;

	foreach (lc, lcons_oid(copy, paxos_ancestors(copy)))
	{
		Oid nsp = paxos_copied_schema(get_namespace_name(get_rel_namespace(lfirst_oid(lc))));
		Oid table =
			OidIsValid(nsp) ? get_relname_relid(get_rel_name(lfirst_oid(lc)), nsp) : InvalidOid;

		if (OidIsValid(table))
			types = lappend_oid(types, get_rel_type_id(table));
	}
	return types;
}

static bool
accepts(Oid argument, Oid row_type)
{
	Oid element = get_base_element_type(argument);

	return can_coerce_type(1, &row_type, OidIsValid(element) ? &element : &argument,
						   COERCION_IMPLICIT);
}

static void
check_argument(const ObjectAddress *overload, Oid type, const WholeRow *row)
{
	ListCell *lc;

	if (!OidIsValid(type) || accepts(type, row->copy_type))
		return;
	foreach (lc, row->table_types)
	{
		if (accepts(type, lfirst_oid(lc)))
			ereport(
				ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("%s cannot be used here by a consensus table",
						getObjectDescription(overload, false)),
				 errdetail("It takes the row type of the table, and the expression can mean it."),
				 errhint("Pass the columns that the expression needs instead of the row.")));
	}
}

/* A call has named either the schema of what it is bound to, or none.  The latter never finds a temporary function. */
static bool
was_searched(Oid nsp, Oid bound_in)
{
	return nsp == bound_in ||
		   (!isAnyTempNamespace(nsp) && list_member_oid(fetch_search_path(true), nsp));
}

/* 'name' is NULL if its function or operator has just been dropped. */
static CatCList *
all_named(int cache, const char *name)
{
	if (name == NULL)
		paxos_object_is_gone();
	return SearchSysCacheList1(cache, CStringGetDatum(name));
}

static void
check_functions_named(const char *name, Oid bound_in, const WholeRow *row)
{
	CatCList *overloads = all_named(PROCNAMEARGSNSP, name);

	for (int i = 0; i < overloads->n_members; i++)
	{
		const FormData_pg_proc *form = (Form_pg_proc) GETSTRUCT(&overloads->members[i]->tuple);

		if (!was_searched(form->pronamespace, bound_in))
			continue;
		for (int arg = 0; arg < form->pronargs; arg++)
			check_argument(&(ObjectAddress){ProcedureRelationId, form->oid, 0},
						   form->proargtypes.values[arg], row);
	}
	ReleaseSysCacheList(overloads);
}

static bool
check_function(Oid function, void *row)
{
	check_functions_named(get_func_name(function), get_func_namespace(function), row);
	return false;
}

/* A call that matches no function exactly is taken for a cast, if a type has that name. */
static void
check_cast(CoercionForm format, Oid type, const WholeRow *row)
{
	HeapTuple tuple = format == COERCE_EXPLICIT_CALL
						  ? SearchSysCacheCopy1(TYPEOID, ObjectIdGetDatum(type))
						  : NULL;

	if (HeapTupleIsValid(tuple))
		check_functions_named(NameStr(((Form_pg_type) GETSTRUCT(tuple))->typname),
							  ((Form_pg_type) GETSTRUCT(tuple))->typnamespace, row);
}

static void
check_operators_named(const char *name, Oid bound_in, const WholeRow *row)
{
	CatCList *overloads = all_named(OPERNAMENSP, name);

	for (int i = 0; i < overloads->n_members; i++)
	{
		const FormData_pg_operator *form =
			(Form_pg_operator) GETSTRUCT(&overloads->members[i]->tuple);
		ObjectAddress overload = {OperatorRelationId, form->oid, 0};

		if (!was_searched(form->oprnamespace, bound_in))
			continue;
		check_argument(&overload, form->oprleft, row);
		check_argument(&overload, form->oprright, row);
	}
	ReleaseSysCacheList(overloads);
}

static bool
check_calls(Node *node, WholeRow *row)
{
	ListCell *lc;

	if (node == NULL || IsA(node, Query))
		return false;
	foreach (lc, paxos_operator_calls(node))
	{
		const ObjectAddress *op = &((PaxosCall *) lfirst(lc))->callee;

		check_operators_named(get_opname(op->objectId), paxos_object_schema(op), row);
	}
	if (IsA(node, CoerceToDomain))
		check_cast(((CoerceToDomain *) node)->coercionformat, exprType(node), row);
	else if (IsA(node, CoerceViaIO))
		check_cast(((CoerceViaIO *) node)->coerceformat, exprType(node), row);
	else
		(void) check_functions_in_node(node, check_function, row);
	return expression_tree_walker(node, check_calls, row);
}

void
paxos_row_overloads_check(Node *trees)
{
	WholeRow row;

	if (!find_whole_row(trees, &row.copy_type) || !OidIsValid(get_typ_typrelid(row.copy_type)))
		return;
	row.table_types = table_types_of(get_typ_typrelid(row.copy_type));
	if (row.table_types != NIL)
		(void) check_calls(trees, &row);
}

/* ---- raw expressions ---- */

typedef struct Mentions
{
	Oid copy;
	List *copies; /* OIDs of those whose rows the expression can have */
	List *names;  /* of the functions and operators that it can call, as written */
} Mentions;

static void
add_unqualified(Mentions *found, const char *name)
{
	found->names = lappend(found->names, list_make1(makeString(pstrdup(name))));
}

/* What is no column is the row, or a function of it. */
static void
mention_column(const ColumnRef *column, Mentions *found)
{
	Node *last = llast(column->fields);

	if (IsA(last, String) && get_attnum(found->copy, strVal(last)) != InvalidAttrNumber)
		return;
	if (list_length(column->fields) > 1 || !IsA(last, String) ||
		strcmp(strVal(last), get_rel_name(found->copy)) == 0)
		found->copies = list_append_unique_oid(found->copies, found->copy);
	if (list_length(column->fields) > 1 && IsA(last, String))
		add_unqualified(found, strVal(last));
}

/* The copies hide their originals in the search path (ddl/copy_names.c). */
static void
mention_type(const TypeName *name, Mentions *found)
{
	Oid type;

	if (list_length(name->names) != 1)
		return;
	type = GetSysCacheOid2(TYPENAMENSP, Anum_pg_type_oid,
						   CStringGetDatum(strVal(linitial(name->names))),
						   ObjectIdGetDatum(get_rel_namespace(found->copy)));
	if (type_is_array(type))
		type = get_element_type(type);
	if (OidIsValid(get_typ_typrelid(type)))
		found->copies = list_append_unique_oid(found->copies, get_typ_typrelid(type));
}

static void
mention_operator(const A_Expr *expr, Mentions *found)
{
	static const char *const of_between[] = {"<", "<=", ">=", ">"};
	bool is_between = expr->kind == AEXPR_BETWEEN || expr->kind == AEXPR_NOT_BETWEEN ||
					  expr->kind == AEXPR_BETWEEN_SYM || expr->kind == AEXPR_NOT_BETWEEN_SYM;

	found->names = lappend(found->names, expr->name);
	for (int i = 0; is_between && i < lengthof(of_between); i++)
		add_unqualified(found, of_between[i]);
}

static bool
find_mentions(Node *node, Mentions *found)
{
	ListCell *lc;

	if (node == NULL || IsA(node, SelectStmt))
		return false;
	switch (nodeTag(node))
	{
		case T_ColumnRef:
			mention_column((ColumnRef *) node, found);
			break;
		case T_TypeName:
			mention_type((TypeName *) node, found);
			break;
		case T_FuncCall:
			found->names = lappend(found->names, ((FuncCall *) node)->funcname);
			break;
		case T_A_Expr:
			mention_operator((A_Expr *) node, found);
			break;
		case T_CaseExpr:
			if (((CaseExpr *) node)->arg != NULL)
				add_unqualified(found, "=");
			break;
		case T_A_Indirection:
			foreach (lc, ((A_Indirection *) node)->indirection)
			{
				if (IsA(lfirst(lc), String))
					add_unqualified(found, strVal(lfirst(lc)));
			}
			break;
		default:
			break;
	}
	return raw_expression_tree_walker(node, find_mentions, found);
}

static void
check_raw(Node *expr, Oid copy)
{
	Mentions found = {copy};
	ListCell *lc;
	ListCell *ln;

	(void) find_mentions(expr, &found);
	foreach (lc, found.copies)
	{
		WholeRow row = {get_rel_type_id(lfirst_oid(lc)), table_types_of(lfirst_oid(lc))};

		foreach (ln, found.names)
		{
			char *schema;
			char *name;
			Oid nsp;

			DeconstructQualifiedName(lfirst(ln), &schema, &name);
			nsp = schema != NULL ? LookupNamespaceNoError(schema) : InvalidOid;
			check_functions_named(name, nsp, &row);
			check_operators_named(name, nsp, &row);
		}
	}
}

static void
check_constraint(const Constraint *constraint, Oid copy)
{
	ListCell *lc;

	check_raw(constraint->raw_expr, copy);
	check_raw(constraint->where_clause, copy);
	foreach (lc, constraint->exclusions)
		check_raw(linitial_node(IndexElem, lfirst(lc))->expr, copy);
}

void
paxos_row_overloads_check_clause(const AlterTableCmd *cmd, Oid copy)
{
	ListCell *lc;

	if (cmd->def == NULL)
		return;
	if (cmd->subtype == AT_ColumnDefault)
		check_raw(cmd->def, copy);
	else if (IsA(cmd->def, Constraint))
		check_constraint((Constraint *) cmd->def, copy);
	else if (IsA(cmd->def, ColumnDef))
	{
		check_raw(((ColumnDef *) cmd->def)->raw_default, copy);
		foreach (lc, ((ColumnDef *) cmd->def)->constraints)
			check_constraint(lfirst_node(Constraint, lc), copy);
	}
}
