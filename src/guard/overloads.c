/*
 * overloads.c
 *	  GRANT and REVOKE on an administrative function, without an argument list.
 *
 * The functions that name a member have an overload for its number (sql/1.3/71-member-numbers.sql), so PostgreSQL
 * would reject "GRANT EXECUTE ON FUNCTION paxos_remove_member" as ambiguous.  Scripts written for 1.2 have that
 * form, and the privileges of only one of the two matter.
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/namespace.h"
#include "catalog/pg_proc.h"
#include "nodes/makefuncs.h"

#include "base/own_objects.h"
#include "base/restricted.h"
#include "guard/overloads.h"

/* If the name stands for two of our functions, the restricted one; else NULL. */
static FuncCandidateList
intended_function(const ObjectWithArgs *name)
{
	FuncCandidateList intended = NULL;
	int n = 0;

	if (!name->args_unspecified)
		return NULL;
	for (FuncCandidateList c =
			 FuncnameGetCandidates(name->objname, -1, NIL, false, false, false, true);
		 c != NULL; c = c->next, n++)
	{
		if (!paxos_is_own_object(ProcedureRelationId, c->oid))
			return NULL;
		if (paxos_function_is_restricted(c->oid))
		{
			if (intended != NULL)
				return NULL;
			intended = c;
		}
	}
	return n == 2 ? intended : NULL;
}

void
paxos_overloads_resolve(PaxosUtility *u)
{
	const GrantStmt *stmt = (GrantStmt *) u->pstmt->utilityStmt;

	if (!IsA(stmt, GrantStmt) || stmt->targtype != ACL_TARGET_OBJECT ||
		(stmt->objtype != OBJECT_FUNCTION && stmt->objtype != OBJECT_ROUTINE))
		return;
	for (int i = 0; i < list_length(stmt->objects); i++)
	{
		FuncCandidateList function = intended_function(list_nth(stmt->objects, i));
		ObjectWithArgs *name;

		if (function == NULL)
			continue;
		name = list_nth(castNode(GrantStmt, paxos_utility_copy(u))->objects, i);
		name->args_unspecified = false;
		for (int j = 0; j < function->nargs; j++)
			name->objargs = lappend(name->objargs, makeTypeNameFromOid(function->args[j], -1));
	}
}
