/*
 * callees.c
 *	  A table that a session creates from generated text must call no other code than its original.
 *
 * A stored expression keeps its function when another role creates a better overload, but its text does not.  The text is
 * parsed while users' functions are refused (gate/user_code.c).  The result is compared here before that limit ends, because
 * PostgreSQL simplifies the expressions even of an empty table.  A check in advance would miss a concurrent overload.
 *
 * No state.
 */
#include "postgres.h"

#include "access/transam.h"
#include "catalog/pg_depend.h"
#include "catalog/pg_operator.h"
#include "catalog/pg_policy.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_type.h"
#include "commands/policy.h"
#include "utils/lsyscache.h"

#include "base/address_list.h"
#include "base/stand_aside.h"
#include "ddl/bindings/binding.h"
#include "ddl/bindings/callees.h"
#include "ddl/bindings/reparse.h"
#include "gate/function_objects.h"
#include "tables/cascade.h"

static List *
add_callees(List *callees, const ObjectAddress *part)
{
	ListCell *lc;

	foreach (lc, paxos_dependencies_of(part))
	{
		const FormData_pg_depend *d = lfirst(lc);

		if (d->refobjid >= FirstNormalObjectId &&
			(d->refclassid == ProcedureRelationId || d->refclassid == OperatorRelationId ||
			 d->refclassid == TypeRelationId) &&
			!paxos_has_address(callees, d->refclassid, d->refobjid))
			callees = paxos_append_address(callees, d->refclassid, d->refobjid);
	}
	foreach (lc, paxos_reparse_casts(part))
	{
		if (lfirst_oid(lc) >= FirstNormalObjectId)
			callees = paxos_append_address(callees, CastRelationId, lfirst_oid(lc));
	}
	return callees;
}

static List *
callees_of(Oid table, bool with_policies)
{
	List *callees = NIL;
	ListCell *lc;

	foreach (lc, paxos_table_parts(table))
	{
		if (with_policies || ((ObjectAddress *) lfirst(lc))->classId != PolicyRelationId)
			callees = add_callees(callees, lfirst(lc));
	}
	return callees;
}

List *
paxos_callees_of(Oid table)
{
	return callees_of(table, true);
}

/*
 * The text can name types that the original only implies, such as those of a function's arguments.  Any other type has turned
 * a call into a cast.  Names cannot tell, because they can have changed since the text was parsed.
 */
static bool
is_implied_type(Oid type, const List *expected)
{
	List *reached = list_copy(expected);

	/* A copy has a row type of its own.  PostgreSQL takes no call for a cast to a composite type. */
	if (get_typtype(type) == TYPTYPE_COMPOSITE)
		return true;

	/* The list grows on the way. */
	for (int i = 0; i < list_length(reached); i++)
	{
		const ObjectAddress *object = list_nth(reached, i);
		ListCell *lc;

		if (object->classId == TypeRelationId &&
			(object->objectId == type || get_array_type(object->objectId) == type))
			return true;
		foreach (lc, paxos_dependencies_of(object))
		{
			const FormData_pg_depend *d = lfirst(lc);

			if (d->refclassid == TypeRelationId &&
				!paxos_has_address(reached, TypeRelationId, d->refobjid))
				reached = paxos_append_address(reached, TypeRelationId, d->refobjid);
		}
	}
	return false;
}

static const ObjectAddress *
first_unexpected(const List *callees, const List *expected)
{
	ListCell *lc;

	foreach (lc, callees)
	{
		const ObjectAddress *callee = lfirst(lc);

		if (paxos_has_address(expected, callee->classId, callee->objectId) ||
			(callee->classId == TypeRelationId && is_implied_type(callee->objectId, expected)))
			continue;
		if (callee->classId == CastRelationId
				? paxos_is_users_local_cast(paxos_cast_form(callee->objectId))
				: paxos_binding_objection(callee, NULL) != NULL)
			return callee;
	}
	return NULL;
}

/* A trial evaluates no policy. */
const ObjectAddress *
paxos_unexpected_callee(Oid table, const List *expected)
{
	return first_unexpected(callees_of(table, !paxos_trying), expected);
}

static void
refuse(const ObjectAddress *callee, Oid table)
{
	if (callee != NULL)
		ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						errmsg("%s would capture a call in the definition of table \"%s\"",
							   getObjectDescription(callee, false), get_rel_name(table)),
						errdetail("The statement parses that definition again."),
						errhint("Drop or rename the former.")));
}

void
paxos_callees_check(Oid table, const List *expected)
{
	refuse(paxos_unexpected_callee(table, expected), table);
}
