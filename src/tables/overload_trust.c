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

#include "catalog/namespace.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_operator.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/lsyscache.h"
#include "utils/regproc.h"

#include "base/address_list.h"
#include "tables/function_catalog.h"
#include "tables/function_names.h"
#include "tables/function_objects.h"
#include "tables/index_code_check.h"
#include "tables/object.h"
#include "tables/object_use.h"
#include "tables/overload_trust.h"

/* Could its owner change the function or the table anyway? */
static bool
is_trusted(const ObjectAddress *object, const ObjectAddress *function, const PaxosCodeUser *user)
{
	Oid role = paxos_object_owner(object);

	return is_member_of_role(role, user->owner) ||
		   is_member_of_role(role, paxos_object_owner(function));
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

/* The constructors of a range type belong to a superuser. */
static bool
has_same_author(const ObjectAddress *a, const ObjectAddress *b)
{
	int64 id_a;
	int64 id_b;

	return paxos_object_owner(a) == paxos_object_owner(b) ||
		   (paxos_object_place(a, &id_a) == PAXOS_PLACE_OBJECT &&
			paxos_object_place(b, &id_b) == PAXOS_PLACE_OBJECT && id_a == id_b);
}

static void
check_name(const ObjectAddress *object, const List *names, const ObjectAddress *function,
		   const PaxosCodeUser *user)
{
	ListCell *lc;

	if (is_trusted(object, function, user) || is_operator_of_own_types(object))
		return;
	foreach (lc, paxos_namesakes_of(object))
	{
		const ObjectAddress *other = lfirst(lc);
		bool is_found = paxos_has_address(names, other->classId, other->objectId) &&
						paxos_is_on_all_nodes(other->classId, other->objectId);

		if ((is_found || is_trusted(other, function, user)) && !has_same_author(object, other))
			ereport(
				ERROR,
				(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				 errmsg("%s of role \"%s\" could capture a name in function %s",
						getObjectDescription(object, false),
						GetUserNameFromId(paxos_object_owner(object), false),
						format_procedure(function->objectId)),
				 errdetail("The function has no fixed search path, and %s uses it.",
						   paxos_code_describe(user)),
				 errhint(
					 "Rename that object, or give the function a SET search_path clause with only the schemas that it trusts.")));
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

		/* A local object is refused when it is used (hooks/function_uses.c). */
		if (object->classId != NamespaceRelationId && paxos_object_needed_for(object) != NULL &&
			list_member_oid(schemas, paxos_object_schema(object)))
			check_name(object, names, function, user);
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
