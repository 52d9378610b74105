/*
 * builtin_call.c
 *	  The privileges of a built-in function also govern the function that replaces it.
 *
 * The executor checks only the function that is in the plan (hooks/call_rewrite.c), and everybody may
 * execute that (guard/call_privileges.c).  So each replacement begins with the check made here.
 */
#include "postgres.h"

#include "catalog/objectaccess.h"
#include "catalog/pg_proc.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"

#include "base/builtin_call.h"
#include "base/compat.h"

static PaxosReplacing replacing = {false, NULL};

static struct
{
	Oid builtin;
	Oid replacement;
} replacements[] = {{F_NEXTVAL}, {F_CURRVAL}, {F_LASTVAL}};

void
paxos_builtin_note_replacement(Oid builtin, Oid replacement)
{
	for (int i = 0; i < lengthof(replacements); i++)
	{
		if (replacements[i].builtin == builtin)
			replacements[i].replacement = replacement;
	}
}

Oid
paxos_builtin_of(Oid function)
{
	for (int i = 0; i < lengthof(replacements); i++)
	{
		if (replacements[i].replacement == function && OidIsValid(function))
			return replacements[i].builtin;
	}
	return function;
}

PaxosReplacing
paxos_builtin_begin_replacing(void)
{
	PaxosReplacing outer = replacing;

	replacing = (PaxosReplacing){true, error_context_stack};
	return outer;
}

void
paxos_builtin_end_replacing(PaxosReplacing outer)
{
	replacing = outer;
}

/* Functions in SQL and in procedural languages push an error context. */
bool
paxos_builtin_is_replaced(void)
{
	return replacing.active && replacing.context == error_context_stack;
}

void
paxos_builtin_check_execute(Oid builtin)
{
	AclResult result = PaxosFunctionAclCheck(builtin, GetUserId());
	PaxosReplacing outer;

	if (result != ACLCHECK_OK)
		aclcheck_error(result, OBJECT_FUNCTION, get_func_name(builtin));
	outer = paxos_builtin_begin_replacing();
	PG_TRY();
	{
		InvokeFunctionExecuteHook(builtin);
	}
	PG_FINALLY();
	{
		paxos_builtin_end_replacing(outer);
	}
	PG_END_TRY();
}
