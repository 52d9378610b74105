/*
 * compiled_function.c
 *	  Making PL/pgSQL compile a function again.
 *
 * PL/pgSQL looks up the types of variables at the first call in a process, with the search path of that call, and keeps
 * them until the function is replaced.  Its plans keep the constants that the settings of some call have given them.
 * An earlier call can therefore change the result for an index (hooks/index_function.c), or make the function run another
 * role's code (keeper/cascade.c).  So a function is compiled again unless it is in the caller's set of fresh ones.
 *
 * PL/pgSQL has no interface for that.  It compiles again if the xmin that it has noted is not that of the catalog row.
 *
 * State: the set that counts for the next call.
 */
#include "postgres.h"

#include "executor/functions.h"
#include "plpgsql.h"
#include "utils/memutils.h"

#include "base/compat.h"
#include "base/compiled_function.h"

#define LIBRARY "$libdir/plpgsql"

typedef PLpgSQL_function *(*Compiler)(FunctionCallInfo fcinfo, bool for_validator);

static PGFunction handler = NULL;
static Compiler compile = NULL;

static PaxosCompiled *current = NULL;

static List *
types_of_variables(const PLpgSQL_function *function)
{
	List *types = NIL;

	for (int i = 0; i < function->ndatums; i++)
	{
		const PLpgSQL_datum *datum = function->datums[i];

		if (datum->dtype == PLPGSQL_DTYPE_VAR)
			types = lappend_oid(types, ((const PLpgSQL_var *) datum)->datatype->typoid);
		else if (datum->dtype == PLPGSQL_DTYPE_REC)
			types = lappend_oid(types, ((const PLpgSQL_rec *) datum)->rectypeid);
	}
	return types;
}

/* A function has one compiled form for each collation and set of argument types, so only the call can find it. */
static Datum
call_fresh(PG_FUNCTION_ARGS)
{
	PaxosCompiled *set = current;
	PLpgSQL_function *function = compile(fcinfo, false);

	if (!list_member_ptr(set->fresh, function))
	{
		MemoryContext caller;

		PaxosCompiledXmin(function) = InvalidTransactionId;
		function = compile(fcinfo, false);
		if (set->check_variables != NULL)
			set->check_variables(types_of_variables(function));
		caller = MemoryContextSwitchTo(TopMemoryContext);
		set->fresh = lappend(set->fresh, function);
		MemoryContextSwitchTo(caller);
	}
	return handler(fcinfo);
}

void
paxos_compiled_require_fresh(PaxosCompiled *set, FmgrInfo *info)
{
	current = set;
	if (info->fn_addr == fmgr_sql)
		return;
	if (handler == NULL)
	{
		compile = (Compiler) load_external_function(LIBRARY, "plpgsql_compile", true, NULL);
		handler = (PGFunction) load_external_function(LIBRARY, "plpgsql_call_handler", true, NULL);
	}
	if (info->fn_addr == handler)
		info->fn_addr = call_fresh;
}

void
paxos_compiled_forget(PaxosCompiled *set)
{
	list_free(set->fresh);
	set->fresh = NIL;
}
