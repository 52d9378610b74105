/*
 * unschedule.c
 *	  cron.unschedule() deletes the job on all nodes.
 *
 * pg_cron changes its tables with SQL, except here: it deletes the row from the heap directly, which neither a hook, a trigger
 * nor the access method sees.  So a call is led to a function that has the same checks and errors, and uses DELETE.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "catalog/pg_class.h"
#include "catalog/pg_language.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_type.h"
#include "executor/spi.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"

#include "base/own_objects.h"
#include "schedulers/cron.h"
#include "schedulers/unschedule.h"
#include "tables/object.h"

static bool
is_unschedule(Oid function)
{
	HeapTuple row = SearchSysCache1(PROCOID, ObjectIdGetDatum(function));
	const FormData_pg_proc *form;
	bool found;

	if (!HeapTupleIsValid(row))
		return false;
	form = (Form_pg_proc) GETSTRUCT(row);
	found = form->prolang == ClanguageId && form->pronargs == 1 &&
			strcmp(NameStr(form->proname), "unschedule") == 0 &&
			form->pronamespace == get_rel_namespace(paxos_cron_jobs());
	ReleaseSysCache(row);
	return found;
}

/* As the owner of the table, because other roles may not write it.  Returns the user of the job, or NULL if there is none. */
static char *
delete_job(Oid jobs, const char *condition, const char *job, const char *caller)
{
	Oid types[] = {TEXTOID, TEXTOID};
	Datum arguments[] = {CStringGetTextDatum(job), CStringGetTextDatum(caller)};
	MemoryContext context = CurrentMemoryContext;
	int nest_level = paxos_secure_search_path();
	char *user = NULL;
	Oid role;
	int security;

	GetUserIdAndSecContext(&role, &security);
	SetUserIdAndSecContext(paxos_object_owner(&(ObjectAddress){RelationRelationId, jobs, 0}),
						   security | SECURITY_LOCAL_USERID_CHANGE);
	if (SPI_connect() != SPI_OK_CONNECT ||
		SPI_execute_with_args(
			psprintf("DELETE FROM cron.job WHERE %s RETURNING username", condition),
			lengthof(types), types, arguments, NULL, false, 0) != SPI_OK_DELETE_RETURNING)
		elog(ERROR, "could not delete from cron.job");
	if (SPI_processed > 0)
		user = MemoryContextStrdup(context,
								   SPI_getvalue(SPI_tuptable->vals[0], SPI_tuptable->tupdesc, 1));
	SPI_finish();
	SetUserIdAndSecContext(role, security);
	AtEOXact_GUC(true, nest_level);
	return user;
}

/* cron.unschedule(job_id bigint), and cron.unschedule(job_name) with the type name or text */
static Datum
unschedule(PG_FUNCTION_ARGS)
{
	Oid jobs = paxos_cron_jobs();
	char *caller = GetUserNameFromId(GetUserId(), false);
	Oid *types;
	int n_types;
	Oid output;
	bool is_varlena;
	bool by_id;
	char *job;
	char *user;

	if (PG_ARGISNULL(0))
		PG_RETURN_NULL();
	(void) get_func_signature(fcinfo->flinfo->fn_oid, &types, &n_types);
	by_id = types[0] == INT8OID;
	getTypeOutputInfo(types[0], &output, &is_varlena);
	job = OidOutputFunctionCall(output, PG_GETARG_DATUM(0));
	user = delete_job(jobs, by_id ? "jobid = $1::bigint" : "jobname = $1 AND username = $2", job,
					  caller);
	if (user == NULL)
		ereport(ERROR,
				(errcode(ERRCODE_INTERNAL_ERROR), errmsg("could not find valid entry for job %s",
														 by_id ? job : quote_literal_cstr(job))));
	if (strcmp(user, caller) != 0 &&
		pg_class_aclcheck(jobs, GetUserId(), ACL_DELETE) != ACLCHECK_OK)
		aclcheck_error(ACLCHECK_NO_PRIV, OBJECT_TABLE, get_rel_name(jobs));
	PG_RETURN_BOOL(true);
}

bool
paxos_unschedule_needs_hook(Oid function)
{
	return paxos_cron_is_loaded() && is_unschedule(function);
}

/* PostgreSQL calls through this structure next. */
void
paxos_unschedule_on_call(FmgrHookEventType event, FmgrInfo *function)
{
	if (event == FHET_START && paxos_unschedule_needs_hook(function->fn_oid))
		function->fn_addr = unschedule;
}
