/*
 * callees.c
 *	  A table that a session creates from generated text must call no other code than its original.
 *
 * A stored expression keeps its function when another role creates a better overload, but its text does not.  The text is
 * parsed while users' functions are refused (hooks/user_code.c).  The result is compared here before that limit ends, because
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
#include "utils/lsyscache.h"

#include "apply/binding.h"
#include "base/address_list.h"
#include "base/stand_aside.h"
#include "ddl/callees.h"
#include "tables/cascade.h"

/* The text of a call can also become a cast to a domain of that name. */
static bool
is_call(const FormData_pg_depend *d)
{
	return d->refobjid >= FirstNormalObjectId &&
		   (d->refclassid == ProcedureRelationId || d->refclassid == OperatorRelationId ||
			(d->refclassid == TypeRelationId && get_typtype(d->refobjid) == TYPTYPE_DOMAIN));
}

static List *
callees_of(Oid table, bool with_policies)
{
	List *callees = NIL;
	ListCell *lp;
	ListCell *lc;

	foreach (lp, paxos_table_parts(table))
	{
		const ObjectAddress *part = lfirst(lp);

		foreach (lc, with_policies || part->classId != PolicyRelationId
						 ? paxos_dependencies_of(part)
						 : NIL)
		{
			const FormData_pg_depend *d = lfirst(lc);

			if (is_call(d) && !paxos_has_address(callees, d->refclassid, d->refobjid))
				callees = paxos_append_address(callees, d->refclassid, d->refobjid);
		}
	}
	return callees;
}

List *
paxos_callees_of(Oid table)
{
	return callees_of(table, true);
}

const ObjectAddress *
paxos_unexpected_callee(Oid table, const List *expected)
{
	ListCell *lc;

	/* A trial evaluates no policy. */
	foreach (lc, callees_of(table, !paxos_trying))
	{
		const ObjectAddress *callee = lfirst(lc);

		if (!paxos_has_address(expected, callee->classId, callee->objectId) &&
			paxos_binding_objection(callee, NULL) != NULL)
			return callee;
	}
	return NULL;
}

void
paxos_callees_check(Oid table, const List *expected)
{
	const ObjectAddress *callee = paxos_unexpected_callee(table, expected);

	if (callee != NULL)
		ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						errmsg("%s would capture a call in the definition of table \"%s\"",
							   getObjectDescription(callee, false), get_rel_name(table)),
						errdetail("The statement parses that definition again."),
						errhint("Drop or rename the overload.")));
}
