/*
 * overload_trust.c
 *	  Overloads that an index function finds only because of its implicit search path.
 *
 * A function without a search path of its own gets one with "public" (tables/function_catalog.c), although its callers
 * may avoid that schema.  A role with CREATE there could then choose the function's results, and read the indexed values by
 * whether a rebuild fails.  So an object in such a schema must not compete for a name with one that can have been meant,
 * unless the owner of the function or table trusts it anyway.
 *
 * Every word of the body counts.  What parsing it would find depends on the privileges of the issuing role.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "catalog/namespace.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_operator.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "parser/parse_coerce.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/regproc.h"

#include "base/compat.h"
#include "base/pattern.h"
#include "ddl/catalog/object_use.h"
#include "gate/function_names.h"
#include "gate/function_objects.h"
#include "gate/index_code_check.h"
#include "gate/overload_trust.h"
#include "tables/cascade.h"
#include "tables/function_catalog.h"
#include "tables/object.h"

/* The constructors of a range type belong to a superuser, but the owner of the type has chosen their name. */
static Oid
author_of(const ObjectAddress *object)
{
	ObjectAddress whole;
	int64 altered;
	int64 id;

	if (paxos_object_place(object, &id) == PAXOS_PLACE_OBJECT &&
		paxos_object_of_id(id, &whole, &altered))
		return paxos_object_owner(&whole);
	whole = paxos_cascade_whole(object);
	return paxos_object_owner(whole.classId == TypeRelationId ? &whole : object);
}

/* From PostgreSQL 16 on, a membership can give neither right. */
static bool
acts_as(Oid member, Oid role)
{
	return has_privs_of_role(member, role) || PaxosCanBecome(member, role);
}

/* Could its author change the function or the table anyway?  The owner of their schema could only drop them. */
static bool
is_trusted(const ObjectAddress *object, const ObjectAddress *function, const PaxosCodeUser *user)
{
	Oid role = author_of(object);

	return acts_as(role, user->owner) || acts_as(role, paxos_object_owner(function));
}

/* Only its owner's values have such a type, whereas a domain accepts those of its base type. */
static bool
is_own_type(Oid type, Oid role)
{
	return !OidIsValid(type) ||
		   (get_typtype(type) != TYPTYPE_DOMAIN && !type_is_array(type) &&
			paxos_object_owner(&(ObjectAddress){TypeRelationId, type, 0}) == role);
}

static bool
is_operator_of_own_types(const ObjectAddress *object)
{
	Oid left;
	Oid right;

	if (object->classId != OperatorRelationId)
		return false;
	op_input_types(object->objectId, &left, &right);
	return is_own_type(left, paxos_object_owner(object)) &&
		   is_own_type(right, paxos_object_owner(object));
}

/* A declared path has lost its "$user", and with it the objects that have hidden others. */
static List *
implicit_schemas(Oid function)
{
	HeapTuple row = paxos_function_row(function);
	char *declared = NULL;
	List *schemas = NIL;
	ListCell *lc;

	(void) paxos_function_read_settings(row, &declared);
	foreach (lc,
			 declared == NULL || strstr(declared, "$user") != NULL ? paxos_function_path(row) : NIL)
		schemas = lappend_oid(schemas, get_namespace_oid(lfirst(lc), true));
	return schemas;
}

/* paxos_function_names() has the operator "=" for every body. */
static bool
is_unused_equality(const ObjectAddress *object, Oid function)
{
	const char *name = object->classId == OperatorRelationId ? get_opname(object->objectId) : NULL;
	char *body = paxos_function_text(paxos_function_row(function), Anum_pg_proc_prosrc);

	return name != NULL && strcmp(name, "=") == 0 &&
		   !paxos_matches(body, "[^:]=|\\m(case|in|nullif|distinct|using|natural)\\M");
}

/* The search path of the function's callers is unknown, and can have any schema that they may use. */
static bool
can_be_meant(const ObjectAddress *object, const ObjectAddress *function, const PaxosCodeUser *user)
{
	return (paxos_is_on_all_nodes(object->classId, object->objectId) ||
			is_trusted(object, function, user)) &&
		   PaxosSchemaAclCheck(paxos_object_schema(object), user->owner, ACL_USAGE) == ACLCHECK_OK;
}

/* These do not compete, because name(x) is never a cast to a row type. */
static bool
is_function_and_row_type(const ObjectAddress *function, const ObjectAddress *type)
{
	return function->classId == ProcedureRelationId && type->classId == TypeRelationId &&
		   get_typtype(type->objectId) == TYPTYPE_COMPOSITE;
}

static void
refuse(const ObjectAddress *object, const ObjectAddress *other, Oid function, const char *user)
{
	ereport(
		ERROR,
		(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
		 errmsg("%s of role \"%s\" could capture a name in function %s",
				getObjectDescription(object, false), GetUserNameFromId(author_of(object), false),
				format_procedure(function)),
		 errdetail(
			 "The function has no fixed search path, and %s uses it.  The name could also mean %s.",
			 user, getObjectDescription(other, false)),
		 errhint(
			 "Rename that object, or give the function a SET search_path clause with only the schemas that it trusts.")));
}

static void
check_name(const ObjectAddress *object, const ObjectAddress *function, const PaxosCodeUser *user)
{
	ListCell *lc;

	if (is_trusted(object, function, user) || is_operator_of_own_types(object) ||
		is_unused_equality(object, function->objectId))
		return;
	foreach (lc, paxos_namesakes_of(object))
	{
		const ObjectAddress *other = lfirst(lc);

		if (is_function_and_row_type(object, other) || is_function_and_row_type(other, object))
			continue;
		if (can_be_meant(other, function, user) && author_of(other) != author_of(object))
			refuse(object, other, function->objectId, paxos_code_describe(user));
	}
}

static void
check_function(const ObjectAddress *function, const PaxosCodeUser *user)
{
	List *schemas = implicit_schemas(function->objectId);
	List *names = schemas != NIL ? paxos_function_names(function->objectId) : NIL;
	ListCell *lc;

	foreach (lc, names)
	{
		const ObjectAddress *object = lfirst(lc);
		bool is_shared = object->classId == ProcedureRelationId
							 ? paxos_is_on_all_nodes(object->classId, object->objectId)
							 : paxos_object_needed_for(object) != NULL;

		/* A local object is refused when it is used (gate/function_uses.c). */
		if (object->classId != NamespaceRelationId && is_shared &&
			list_member_oid(schemas, paxos_object_schema(object)))
			check_name(object, function, user);
	}
}

void
paxos_code_check_overloads(const PaxosCodeUser *user)
{
	ListCell *lc;

	if (user->named == NIL || !OidIsValid(user->owner))
		return;
	foreach (lc, paxos_code_needed(user))
	{
		if (((ObjectAddress *) lfirst(lc))->classId == ProcedureRelationId)
			check_function(lfirst(lc), user);
	}
}

/* Before implicit casts.  UNKNOWNOID in case of doubt: a literal or ROW() has got its type from what the call has found. */
static Oid
given_type(Node *argument)
{
	Node *value = strip_implicit_coercions(argument);

	if (IsA(value, Const) || IsA(value, RowExpr) || IsA(value, NamedArgExpr) ||
		IsA(value, CollateExpr))
		return UNKNOWNOID;
	return exprType(value);
}

/* 'is_array': the last argument stands for its elements.  Without all types, polymorphic parameters are judged one by one. */
static bool
can_take(const Oid *declared, const List *arguments, bool is_array)
{
	Oid given[FUNC_MAX_ARGS];
	int n = list_length(arguments);
	bool has_types = true;

	for (int i = 0; i < n; i++)
	{
		given[i] = given_type(list_nth(arguments, i));
		if (is_array && i == n - 1)
			given[i] = get_base_element_type(given[i]);
		if (!OidIsValid(given[i]) || given[i] == UNKNOWNOID)
			has_types = false;
		else if (!can_coerce_type(1, &given[i], &declared[i], COERCION_IMPLICIT))
			return false;
	}
	return !has_types || can_coerce_type(n, given, declared, COERCION_IMPLICIT);
}

static bool
operator_can_match(Oid other, const Node *call)
{
	bool is_array = IsA(call, ScalarArrayOpExpr);
	const List *operands;
	Oid declared[2];

	if (IsA(call, RowCompareExpr))
		return true;
	operands = is_array ? ((const ScalarArrayOpExpr *) call)->args : ((const OpExpr *) call)->args;
	op_input_types(other, &declared[0], &declared[1]);
	if (!OidIsValid(declared[0]))
		return list_length(operands) == 1 && can_take(&declared[1], operands, false);
	return list_length(operands) == 2 && can_take(declared, operands, is_array);
}

/* The parser has rearranged the arguments of a procedure or a variadic call. */
static bool
function_can_match(const ObjectAddress *other, const FuncExpr *call)
{
	const FormData_pg_proc *form;

	if (call->funcvariadic || get_func_prokind(call->funcid) == PROKIND_PROCEDURE)
		return true;
	if (other->classId != ProcedureRelationId)
		return list_length(call->args) == 1;
	form = (Form_pg_proc) GETSTRUCT(paxos_function_row(other->objectId));
	return paxos_function_takes(other->objectId, list_length(call->args)) &&
		   (OidIsValid(form->provariadic) || can_take(form->proargtypes.values, call->args, false));
}

/* In case of doubt it can. */
static bool
can_match(const ObjectAddress *other, const Node *call)
{
	return IsA(call, FuncExpr) ? function_can_match(other, (const FuncExpr *) call)
							   : operator_can_match(other->objectId, call);
}

#define NAME_PATTERN "([\\w$]+|\"[^\"]+\")\\s*"

/* Only the text shows that.  A call that is written as (x).f has the location of its argument. */
static bool
is_qualified(const Node *node, const char *source)
{
	const FuncExpr *call = (const FuncExpr *) node;

	return IsA(node, FuncExpr) && source != NULL && call->location >= 0 &&
		   call->location < (int) strlen(source) &&
		   call->location != exprLocation((Node *) call->args) &&
		   paxos_matches(pstrdup(source + call->location),
						 "^" NAME_PATTERN "\\.\\s*" NAME_PATTERN "\\(");
}

/*
 * A function also gets that search path before its index is checked, and wherever replicated DDL simplifies a call.  A third
 * role's object does not count as the other one, or creating it would make the calls fail.
 */
void
paxos_check_used_overload(Oid function, const ObjectAddress *object, const Node *call,
						  const char *source)
{
	Oid owner = paxos_object_owner(&(ObjectAddress){ProcedureRelationId, function, 0});
	ListCell *lc;

	if (acts_as(author_of(object), owner) || is_operator_of_own_types(object) ||
		!list_member_oid(implicit_schemas(function), paxos_object_schema(object)))
		return;
	foreach (lc, paxos_namesakes_of(object))
	{
		const ObjectAddress *other = lfirst(lc);

		if (!acts_as(author_of(other), owner) || is_function_and_row_type(object, other) ||
			!can_match(other, call))
			continue;
		if (paxos_object_schema(other) == paxos_object_schema(object) ||
			!is_qualified(call, source))
			refuse(object, other, function, "a replicated definition");
	}
}
