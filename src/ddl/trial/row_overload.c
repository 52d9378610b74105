/*
 * row_overload.c
 *	  Calls with the whole row of a table's copy.
 *
 * DDL is tried on a copy (ddl/trial/copy.c), which has the name of its table but another row type.  A function that accepts the table's
 * row type cannot match there, so the call would be bound to a polymorphic one, which can be another role's.
 * PostgreSQL simplifies some expressions at once, so those are also checked before they are parsed.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "catalog/namespace.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_inherits.h"
#include "catalog/pg_operator.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_type.h"
#include "nodes/nodeFuncs.h"
#include "parser/parse_coerce.h"
#include "utils/catcache.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"

#include "ddl/bindings/call.h"
#include "ddl/catalog/cascade.h"
#include "ddl/catalog/object.h"
#include "ddl/catalog/object_use.h"
#include "ddl/catalog/stored_tree.h"
#include "ddl/trial/row_overload.h"
#include "ddl/trial/scratch_name.h"
#include "tables/inheritance.h"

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
	const char *table;   /* its name in the statement */
	const List *clauses; /* of ALTER TABLE, if they take effect before the expression is parsed */
	bool has_row;
	List *names; /* of the functions and operators that the expression can call, as written */
} Mentions;

static void
add_unqualified(Mentions *found, const char *name)
{
	found->names = lappend(found->names, list_make1(makeString(pstrdup(name))));
}

static bool
is_column(const char *name, const Mentions *scope)
{
	bool remains = get_attnum(scope->copy, name) != InvalidAttrNumber;
	ListCell *lc;

	foreach (lc, scope->clauses)
	{
		const AlterTableCmd *cmd = lfirst(lc);

		if (cmd->subtype == AT_AddColumn &&
			strcmp(castNode(ColumnDef, cmd->def)->colname, name) == 0)
			return true;
		remains &= cmd->subtype != AT_DropColumn || strcmp(cmd->name, name) != 0;
	}
	return remains;
}

/* What is no column is the row, or a function of it. */
static void
mention_column(const ColumnRef *column, Mentions *found)
{
	Node *last = llast(column->fields);

	if (IsA(last, String) && is_column(strVal(last), found))
		return;
	if (list_length(column->fields) > 1 || !IsA(last, String) ||
		strcmp(strVal(last), found->table) == 0)
		found->has_row = true;
	if (list_length(column->fields) > 1 && IsA(last, String))
		add_unqualified(found, strVal(last));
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
check_raw(Node *expr, Mentions found)
{
	WholeRow row;
	ListCell *lc;

	(void) find_mentions(expr, &found);
	if (!found.has_row)
		return;
	row = (WholeRow){get_rel_type_id(found.copy), table_types_of(found.copy)};
	foreach (lc, found.names)
	{
		char *schema;
		char *name;
		Oid nsp;

		DeconstructQualifiedName(lfirst(lc), &schema, &name);
		nsp = schema != NULL ? LookupNamespaceNoError(schema) : InvalidOid;
		check_functions_named(name, nsp, &row);
		check_operators_named(name, nsp, &row);
	}
}

/* A column or constraint.  Other nodes have no expression that can refer to the row. */
static void
check_element(const Node *element, Mentions scope)
{
	ListCell *lc;

	if (element != NULL && IsA(element, ColumnDef))
	{
		check_raw(((const ColumnDef *) element)->raw_default, scope);
		foreach (lc, ((const ColumnDef *) element)->constraints)
			check_element(lfirst(lc), scope);
	}
	else if (element != NULL && IsA(element, Constraint))
	{
		const Constraint *constraint = (const Constraint *) element;

		check_raw(constraint->raw_expr, scope);
		check_raw(constraint->where_clause, scope);
		foreach (lc, constraint->exclusions)
			check_raw(linitial_node(IndexElem, lfirst(lc))->expr, scope);
	}
}

/* A change of type parses them again. */
static void
check_constraints(const AlterTableStmt *stmt, Oid copy)
{
	ListCell *lt;
	ListCell *lc;

	foreach (lt, find_all_inheritors(copy, NoLock, NULL))
	{
		foreach (lc, paxos_table_parts(lfirst_oid(lt)))
		{
			const ObjectAddress *part = lfirst(lc);

			if (part->classId == ConstraintRelationId &&
				!paxos_clauses_drop(stmt->cmds, copy, part))
				paxos_row_overloads_check((Node *) paxos_stored_trees(lfirst(lc)));
		}
	}
}

void
paxos_row_overloads_check_alter(const AlterTableStmt *stmt, Oid copy)
{
	Mentions scope = {copy, get_rel_name(copy)};
	bool changes_type = false;
	ListCell *lc;

	foreach (lc, stmt->cmds)
	{
		const AlterTableCmd *cmd = lfirst(lc);

		changes_type |= cmd->subtype == AT_AlterColumnType;
		scope.clauses = cmd->subtype == AT_AlterColumnType ? NIL : stmt->cmds;
		check_element(cmd->def, scope);
	}
	if (changes_type)
		check_constraints(stmt, copy);
}

void
paxos_row_overloads_check_partition(const CreateStmt *stmt, Oid parent)
{
	Mentions scope = {parent, stmt->relation->relname};
	ListCell *lc;

	foreach (lc, stmt->tableElts)
		check_element(lfirst(lc), scope);
	foreach (lc, stmt->partspec != NULL ? stmt->partspec->partParams : NIL)
		check_raw(lfirst_node(PartitionElem, lc)->expr, scope);
}
