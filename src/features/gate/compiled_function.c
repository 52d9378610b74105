/*
 * compiled_function.c
 *	  Making PL/pgSQL compile a function again.
 *
 * PL/pgSQL looks up the types of variables at the first call in a process, with the search path of that call, and keeps
 * them until the function is replaced.  Its plans keep the constants that the settings of some call have given them.
 * An earlier call can therefore change the result for an index (gate/index_function.c), or make the function run another
 * role's code (leases/cascade.c).  So a function is compiled again unless it is in the caller's set of fresh ones.
 * Conversely, our user or search path can have led to the type of a third role.  Such a form is hidden from other calls.
 *
 * PL/pgSQL has no interface for that.  It compiles again if the xmin that it has noted is not that of the catalog row.
 *
 * State: the set that counts for the next call, and the forms that have been compiled for any set.
 */
#include "postgres.h"

#include "access/transam.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_type.h"
#include "common/hashfn.h"
#include "executor/functions.h"
#include "miscadmin.h"
#include "plpgsql.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/syscache.h"

#include "base/compat.h"
#include "gate/compiled_function.h"

#define LIBRARY "$libdir/plpgsql"

typedef PLpgSQL_function *(*Compiler)(FunctionCallInfo fcinfo, bool for_validator);

static PGFunction handler = NULL;
static Compiler compile = NULL;

/* The xmin of a private form between calls.  No function in PL/pgSQL has it. */
#define HIDDEN BootstrapTransactionId

/* PL/pgSQL never frees the structure of a function, but reuses it when it compiles that function again. */
typedef struct Form
{
	PLpgSQL_function *function;
	Oid oid;
	TransactionId xmin;
	bool is_private;
	uint64 row_types;
	const PaxosCompiled *fresh_for; /* or NULL */
	int calls;                      /* that are running */
} Form;

static PaxosCompiled *current = NULL;
static List *forms = NIL; /* in TopMemoryContext */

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

/* PL/pgSQL looks up the name of a row type again whenever that type has changed. */
static uint64
hash_of_row_types(const PLpgSQL_function *function)
{
	uint64 hash = 0;

	for (int i = 0; i < function->ndatums; i++)
	{
		const PLpgSQL_rec *row = (const PLpgSQL_rec *) function->datums[i];

		if (function->datums[i]->dtype == PLPGSQL_DTYPE_REC && row->datatype != NULL)
			hash = hash_bytes_uint32_extended(row->datatype->typoid, hash);
	}
	return hash;
}

static Oid
owner_in(int cache, AttrNumber column, Oid object)
{
	return GetSysCacheOid1(cache, column, ObjectIdGetDatum(object));
}

/* The types in its signature have not been looked up by name. */
static bool
has_type_of_third_role(const PLpgSQL_function *function)
{
	Oid *arguments;
	int n;
	List *signature = list_make1_oid(get_func_signature(function->fn_oid, &arguments, &n));
	ListCell *lc;

	for (int i = 0; i < n; i++)
		signature = lappend_oid(signature, arguments[i]);
	foreach (lc, list_difference_oid(types_of_variables(function), signature))
	{
		Oid owner = owner_in(TYPEOID, Anum_pg_type_typowner, lfirst_oid(lc));

		if (!superuser_arg(owner) &&
			owner != owner_in(PROCOID, Anum_pg_proc_proowner, function->fn_oid))
			return true;
	}
	return false;
}

static Form *
form_of(PLpgSQL_function *function)
{
	MemoryContext caller;
	Form *form;
	ListCell *lc;

	foreach (lc, forms)
	{
		if (((Form *) lfirst(lc))->function == function)
			return lfirst(lc);
	}
	caller = MemoryContextSwitchTo(TopMemoryContext);
	form = palloc(sizeof(Form));
	*form = (Form){function, function->fn_oid};
	forms = lappend(forms, form);
	MemoryContextSwitchTo(caller);
	return form;
}

/* A form that is neither hidden nor running has been compiled again for somebody else. */
static void
reveal_forms(Oid oid, const PaxosCompiled *set)
{
	ListCell *lc;

	foreach (lc, forms)
	{
		Form *form = lfirst(lc);

		if (form->oid != oid || !form->is_private)
			continue;
		if (form->fresh_for == set &&
			(PaxosCompiledXmin(form->function) == HIDDEN || form->calls > 0))
			PaxosCompiledXmin(form->function) = form->xmin;
		else
			form->fresh_for = NULL;
	}
}

static void
hide_forms(Oid oid)
{
	ListCell *lc;

	foreach (lc, forms)
	{
		const Form *form = lfirst(lc);

		if (form->oid == oid && form->is_private)
			PaxosCompiledXmin(form->function) = HIDDEN;
	}
}

/* A function has one compiled form for each collation and set of argument types, so only the call can find it. */
static Form *
fresh_form(FunctionCallInfo fcinfo, const PaxosCompiled *set)
{
	Form *form = form_of(compile(fcinfo, false));

	if (form->fresh_for == set && form->xmin == PaxosCompiledXmin(form->function))
		return form;
	form->fresh_for = NULL;
	if (!set->takes_any)
	{
		PaxosCompiledXmin(form->function) = HIDDEN;
		form = form_of(compile(fcinfo, false));
	}
	form->is_private = has_type_of_third_role(form->function);
	if (set->check_variables != NULL)
		set->check_variables(types_of_variables(form->function));
	form->row_types = hash_of_row_types(form->function);
	form->xmin = PaxosCompiledXmin(form->function);
	form->fresh_for = set;
	return form;
}

/* No catalog can be read after an error, so a new type counts as a third role's. */
static void
end_call(Form *form)
{
	form->calls--;
	if (form->row_types != hash_of_row_types(form->function))
	{
		form->is_private = true;
		form->fresh_for = NULL;
	}
}

static Datum
call_fresh(PG_FUNCTION_ARGS)
{
	Oid oid = fcinfo->flinfo->fn_oid;
	PaxosCompiled *set = current;
	Form *volatile form = NULL;
	Datum result;

	reveal_forms(oid, set);
	PG_TRY();
	{
		form = fresh_form(fcinfo, set);
		form->calls++;
		result = handler(fcinfo);
	}
	PG_FINALLY();
	{
		/* A compilation that has failed leaves an incomplete form, which must never be revealed. */
		if (form != NULL)
			end_call(form);
		else
			paxos_compiled_forget(set);
		hide_forms(oid);
	}
	PG_END_TRY();
	return result;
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
	ListCell *lc;

	foreach (lc, forms)
	{
		if (((Form *) lfirst(lc))->fresh_for == set)
			((Form *) lfirst(lc))->fresh_for = NULL;
	}
}
