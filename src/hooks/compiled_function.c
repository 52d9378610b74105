/*
 * compiled_function.c
 *	  What PL/pgSQL has compiled for the functions of indexes.
 *
 * PL/pgSQL looks up the types of variables at the first call in a process, with the search path of that call, and keeps
 * them until the function is replaced.  Its plans keep the constants that the settings of some call have given them.
 * Another process can therefore get another result (hooks/index_function.c).  So a function is compiled again unless
 * that has been done for an index, and nothing that could matter has happened since.
 *
 * PL/pgSQL has no interface for that.  It compiles again if the xmin that it has noted is not that of the catalog row.
 *
 * State: the compiled functions that are fresh; who checks their variables.
 */
#include "postgres.h"

#include "executor/functions.h"
#include "plpgsql.h"
#include "utils/memutils.h"

#include "base/compat.h"
#include "hooks/compiled_function.h"

#define LIBRARY "$libdir/plpgsql"

typedef PLpgSQL_function *(*Compiler)(FunctionCallInfo fcinfo, bool for_validator);

static PGFunction handler = NULL;
static Compiler compile = NULL;

static List *fresh = NIL; /* of PLpgSQL_function *, in TopMemoryContext */

static PaxosVariableCheck check_variables = NULL;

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
	PLpgSQL_function *function = compile(fcinfo, false);

	if (!list_member_ptr(fresh, function))
	{
		MemoryContext caller;

		PaxosCompiledXmin(function) = InvalidTransactionId;
		function = compile(fcinfo, false);
		check_variables(types_of_variables(function));
		caller = MemoryContextSwitchTo(TopMemoryContext);
		fresh = lappend(fresh, function);
		MemoryContextSwitchTo(caller);
	}
	return handler(fcinfo);
}

void
paxos_compiled_require_fresh(FmgrInfo *info, PaxosVariableCheck check)
{
	check_variables = check;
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
paxos_compiled_forget(void)
{
	list_free(fresh);
	fresh = NIL;
}
