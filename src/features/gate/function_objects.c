/*
 * function_objects.c
 *	  The objects that take part when the function of an index runs.
 *
 * A function that is called is examined on its own (gate/function_rules.c).  But domain constraints and default
 * arguments run as if they were part of the caller, and PostgreSQL has no hook for them.  Casts are applied without being
 * named.  Both follow from the types, functions and operators that a body can use, so these are collected here.  A
 * running body is held to that set (gate/function_uses.c).
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/transam.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_depend.h"
#include "catalog/pg_operator.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"

#include "base/address_list.h"
#include "base/catalog_scan.h"
#include "ddl/catalog/changed_rows.h"
#include "ddl/catalog/object_use.h"
#include "gate/function_names.h"
#include "gate/function_objects.h"
#include "tables/cascade.h"
#include "tables/composite.h"
#include "tables/extension_member.h"
#include "tables/function_catalog.h"
#include "tables/object.h"

bool
paxos_is_on_all_nodes(Oid class_id, Oid object_id)
{
	int64 id;

	return object_id < FirstNormalObjectId || paxos_extension_trusted(class_id, object_id) ||
		   paxos_object_place(&(ObjectAddress){class_id, object_id, 0}, &id) != PAXOS_PLACE_LOCAL;
}

bool
paxos_function_takes(Oid function, int n_arguments)
{
	const FormData_pg_proc *form = (Form_pg_proc) GETSTRUCT(paxos_function_row(function));

	return n_arguments >= form->pronargs - form->pronargdefaults &&
		   (n_arguments <= form->pronargs || OidIsValid(form->provariadic));
}

static List *
add_new(List *objects, Oid class_id, Oid object_id)
{
	return object_id < FirstNormalObjectId || paxos_has_address(objects, class_id, object_id)
			   ? objects
			   : paxos_append_address(objects, class_id, object_id);
}

/* An array or multirange type is represented by the type that it comes with. */
static List *
add_with_inner_types(List *objects, const ObjectAddress *object)
{
	ListCell *lc;

	if (object->classId != TypeRelationId)
		return add_new(objects, object->classId, object->objectId);
	foreach (lc, paxos_types_within(object->objectId))
	{
		if (!type_is_array(lfirst_oid(lc)) && !type_is_multirange(lfirst_oid(lc)))
			objects = add_new(objects, TypeRelationId, lfirst_oid(lc));
	}
	return objects;
}

static List *
add_dependencies(List *objects, const ObjectAddress *object)
{
	ListCell *lc;

	foreach (lc, paxos_dependencies_of(object))
	{
		const FormData_pg_depend *d = lfirst(lc);

		if (d->refclassid == TypeRelationId || d->refclassid == ProcedureRelationId ||
			d->refclassid == OperatorRelationId)
			objects =
				add_with_inner_types(objects, &(ObjectAddress){d->refclassid, d->refobjid, 0});
	}
	return objects;
}

List *
paxos_domain_constraints(const ObjectAddress *object)
{
	List *parts;
	ListCell *lc;

	if (object->classId != TypeRelationId || get_typtype(object->objectId) != TYPTYPE_DOMAIN)
		return NIL;
	parts = paxos_object_parts(object);
	foreach (lc, parts)
	{
		if (((ObjectAddress *) lfirst(lc))->classId != ConstraintRelationId)
			parts = foreach_delete_current (parts, lc);
	}
	return parts;
}

List *
paxos_operator_substitutes(Oid operator)
{
	List *operators = list_make1_oid(operator);

	/* The list grows on the way. */
	for (int i = 0; i < list_length(operators); i++)
		operators = list_concat_unique_oid(
			operators, paxos_operator_partners(
						   &(ObjectAddress){OperatorRelationId, list_nth_oid(operators, i), 0}));
	return list_delete_first(operators);
}

List *
paxos_objects_involved(const List *used)
{
	List *objects = NIL;
	ListCell *lc;

	foreach (lc, used)
		objects = add_with_inner_types(objects, lfirst(lc));

	/* The list grows on the way. */
	for (int i = 0; i < list_length(objects); i++)
	{
		const ObjectAddress *object = list_nth(objects, i);

		CHECK_FOR_INTERRUPTS();
		if (object->classId == ProcedureRelationId || object->classId == OperatorRelationId)
			objects = add_dependencies(objects, object);
		foreach (lc, paxos_operator_partners(object))
			objects = add_new(objects, OperatorRelationId, lfirst_oid(lc));
		foreach (lc, paxos_domain_constraints(object))
			objects = add_dependencies(objects, lfirst(lc));
	}
	return objects;
}

/* An index needs no table or view, and the names of array types can differ between nodes. */
const ObjectAddress *
paxos_object_needed_for(const ObjectAddress *named)
{
	ObjectAddress *object = palloc(sizeof(ObjectAddress));

	*object = *named;
	if (object->classId == TypeRelationId && type_is_multirange(object->objectId))
		object->objectId = get_multirange_range(object->objectId);
	if (object->classId == TypeRelationId && type_is_array(object->objectId))
		return NULL;
	return paxos_object_id(object->classId, object->objectId) != 0 ||
				   paxos_extension_trusted(object->classId, object->objectId)
			   ? object
			   : NULL;
}

List *
paxos_function_objects(Oid function)
{
	List *used;
	ListCell *lc;

	if (paxos_function_is_compiled(function))
		return NIL;
	used = paxos_append_address(NIL, ProcedureRelationId, function);
	foreach (lc, paxos_function_names(function))
	{
		const ObjectAddress *needed = paxos_object_needed_for(lfirst(lc));

		if (needed != NULL)
			used = paxos_append_address(used, needed->classId, needed->objectId);
	}
	return paxos_objects_involved(used);
}

/* ------------------------------------------------------------------
 * Local casts, which a body uses without naming them
 * ------------------------------------------------------------------
 */

static bool
is_users_type(Oid type)
{
	return !paxos_function_may_use(&(ObjectAddress){TypeRelationId, type, 0}, false);
}

/* That from a range type to its multirange type is part of the range type. */
bool
paxos_is_local_cast(const FormData_pg_cast *cast)
{
	int64 id;

	return cast->oid >= FirstNormalObjectId &&
		   paxos_object_place(&(ObjectAddress){CastRelationId, cast->oid, 0}, &id) ==
			   PAXOS_PLACE_LOCAL &&
		   paxos_is_on_all_nodes(TypeRelationId, cast->castsource) &&
		   paxos_is_on_all_nodes(TypeRelationId, cast->casttarget);
}

/* The owner of either type can create a cast. */
bool
paxos_is_users_cast(const FormData_pg_cast *cast)
{
	return is_users_type(cast->castsource) || is_users_type(cast->casttarget);
}

bool
paxos_is_users_local_cast(const FormData_pg_cast *cast)
{
	return paxos_is_local_cast(cast) && paxos_is_users_cast(cast);
}

List *
paxos_created_casts(bool (*matches)(const FormData_pg_cast *))
{
	List *casts = NIL;
	ListCell *lc;

	foreach (lc, paxos_scan_created(CastRelationId, NULL))
	{
		if (matches(lfirst_form(lc)))
			casts = lappend(casts, lfirst_form(lc));
	}
	return casts;
}

List *
paxos_users_local_casts(void)
{
	return paxos_created_casts(paxos_is_users_local_cast);
}

static List *
add_users_type(List *types, Oid type)
{
	Oid array = get_array_type(type);

	if (is_users_type(type))
		types = list_append_unique_oid(types, type);
	if (OidIsValid(array) && is_users_type(array))
		types = list_append_unique_oid(types, array);
	return types;
}

List *
paxos_users_types_among(const List *objects)
{
	List *types = NIL;
	ListCell *lc;

	foreach (lc, objects)
	{
		const ObjectAddress *object = lfirst(lc);

		if (object->classId != TypeRelationId)
			continue;
		types = add_users_type(types, object->objectId);
		if (type_is_range(object->objectId))
			types = add_users_type(types, get_range_multirange(object->objectId));
	}
	return types;
}

/* A parsed body would not show them all: results and variables are cast when the function runs. */
const char *
paxos_cast_trouble(const List *types, Snapshot since)
{
	List *casts = NIL;
	ListCell *lc;

	foreach (lc, types != NIL ? paxos_scan_created(CastRelationId, since) : NIL)
		casts = lappend(casts, lfirst_form(lc));
	if (types != NIL && since != NULL)
		casts = list_concat(casts, paxos_changed_casts(since));
	foreach (lc, casts)
	{
		const FormData_pg_cast *cast = lfirst(lc);

		if ((list_member_oid(types, cast->castsource) ||
			 list_member_oid(types, cast->casttarget)) &&
			paxos_is_users_local_cast(cast))
			return psprintf("It could use the cast from %s to %s, which is local to this node.",
							format_type_be(cast->castsource), format_type_be(cast->casttarget));
	}
	return NULL;
}
