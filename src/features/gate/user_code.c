/*
 * user_code.c
 *	  Limits on users' functions while replicated DDL is tried or applied.
 *
 * Replicated DDL is parsed with a superuser's privileges: by the learner, and by a session that
 * makes copies of tables or runs DDL in a transaction (base/powers.c).  Parsing can execute code,
 * because a constant such as '{1}'::some_domain[] is checked against the domain's constraints.
 * That is safe as long as the statement refers only to what was checked where it was issued.  The
 * two rules here cover the ways in which a user could change that in between.
 *
 * First, a trial evaluates the user's own expressions, such as a column default, while the dispatcher
 * stands aside.  A function called there must not run DDL, or it could add to the real table what
 * the dispatcher would have refused.  Nor may it lock, truncate or copy into the extension's own tables.
 *
 * Second, names are looked up again on each node, where the type of an extension can be missing
 * and a user's domain can stand in its place, or a type can have a cast that it lacks elsewhere.  So functions of ordinary roles are not executed
 * with our privileges, nor are the built-in ones that run SQL, reach files or change settings.
 * No list of the latter is complete, so while a constant is read only immutable functions are
 * executed.  The same holds for the constraints of an ordinary role's domain, whichever function checks them
 * (gate/domain_check.c).  The learner treats that error like a missing extension: it waits until somebody repairs it.
 *
 * That rule holds in our workers at all times, and for the source of a snapshot, because even opening a table can evaluate
 * constant expressions.
 *
 * The functions of indexes are an exception to the second rule, and have their own (gate/index_function.c).
 *
 * Neither rule applies to an event trigger (gate/event_trigger.c), which only a superuser can create.  But the role that issues
 * the DDL can make it call a function of its own, with its search path or a temporary table.  So both apply to that role's functions.
 *
 * Some event triggers fire only in the trial, which is rolled back (ddl/origin/events.c).  In a replicated database they must
 * therefore not change a table.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/transam.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/pg_class.h"
#include "catalog/pg_language.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_type.h"
#include "commands/extension.h"
#include "fmgr.h"
#include "miscadmin.h"
#include "parser/parse_node.h"
#include "utils/acl.h"
#include "utils/lsyscache.h"
#include "utils/regproc.h"
#include "utils/syscache.h"

#include "base/compat.h"
#include "base/error.h"
#include "base/own_objects.h"
#include "base/stand_aside.h"
#include "base/trial.h"
#include "base/utility.h"
#include "ddl/origin/explain.h"
#include "extensions/apply.h"
#include "gate/domain_check.h"
#include "gate/domain_constant.h"
#include "gate/event_trigger.h"
#include "gate/index_function.h"
#include "gate/inlining.h"
#include "gate/user_code.h"
#include "guard/own_access.h"
#include "replicated/database.h"
#include "tables/function_catalog.h"
#include "tables/object.h"
#include "tables/table.h"

/* ---- functions ---- */

static bool
is_dangerous_builtin(Form_pg_proc form)
{
	static const char *const prefixes[] = {"query_to_xml",  "cursor_to_xml",   "table_to_xml",
										   "schema_to_xml", "database_to_xml", "ts_stat",
										   "ts_rewrite",    "set_config",      "lo_",
										   "pg_read_",      "pg_ls_",          "pg_stat_file"};

	if (form->provolatile == PROVOLATILE_IMMUTABLE)
		return false;
	for (int i = 0; i < lengthof(prefixes); i++)
	{
		if (strncmp(NameStr(form->proname), prefixes[i], strlen(prefixes[i])) == 0)
			return true;
	}
	return false;
}

/* Input and output functions, many of which are only stable. */
static bool
is_io_function(Form_pg_proc form)
{
	return form->pronargs > 0 &&
		   (form->proargtypes.values[0] == CSTRINGOID || form->prorettype == CSTRINGOID);
}

/* Opening a relation calls the handlers of its access methods, which SQL cannot call. */
static bool
is_handler(Form_pg_proc form)
{
	return form->prorettype == TABLE_AM_HANDLEROID || form->prorettype == INDEX_AM_HANDLEROID;
}

/*
 * The parser installs its error position callback around the input function of a constant, and while it opens a
 * table.
 */
static bool
is_reading_constant(void)
{
	ParseCallbackState probe;

	setup_parser_errposition_callback(&probe, NULL, -1);
	cancel_parser_errposition_callback(&probe);
	for (const ErrorContextCallback *c = error_context_stack; c != NULL; c = c->previous)
	{
		if (c->callback == probe.errcallback.callback)
			return true;
	}
	return false;
}

static bool
may_run(Oid function)
{
	HeapTuple tuple = SearchSysCache1(PROCOID, ObjectIdGetDatum(function));
	Form_pg_proc form;
	bool may;

	if (!HeapTupleIsValid(tuple))
		elog(ERROR, "cache lookup failed for function %u", function);
	form = (Form_pg_proc) GETSTRUCT(tuple);
	if (form->provolatile != PROVOLATILE_IMMUTABLE && !is_io_function(form) && !is_handler(form) &&
		is_reading_constant())
		may = false;
	else if (function < FirstNormalObjectId)
		may = !is_dangerous_builtin(form);
	else
		may = form->prolang == ClanguageId || form->prolang == INTERNALlanguageId ||
			  superuser_arg(form->proowner);
	ReleaseSysCache(tuple);
	return may;
}

static FormData_pg_proc
definition_of(Oid function)
{
	HeapTuple tuple = SearchSysCache1(PROCOID, ObjectIdGetDatum(function));
	FormData_pg_proc form;

	if (!HeapTupleIsValid(tuple))
		elog(ERROR, "cache lookup failed for function %u", function);
	form = *(Form_pg_proc) GETSTRUCT(tuple);
	ReleaseSysCache(tuple);
	return form;
}

/* Does an event trigger run for an ordinary role that could not have defined its function? */
static bool
distrusts_issuer(void)
{
	const PaxosEventTrigger *trigger = paxos_event_trigger();

	return trigger != NULL && OidIsValid(trigger->issuer) &&
		   !has_privs_of_role(trigger->issuer, definition_of(trigger->function).proowner);
}

/* Within such a trigger.  The session can have left the role with SET ROLE. */
static bool
is_issuers_role(Oid role)
{
	return has_privs_of_role(paxos_event_trigger()->issuer, role) ||
		   (!superuser_arg(GetSessionUserId()) && is_member_of_role(GetSessionUserId(), role));
}

static bool
is_issuers(Oid function)
{
	return function >= FirstNormalObjectId && distrusts_issuer() &&
		   is_issuers_role(definition_of(function).proowner);
}

/* The script of an extension that a snapshot brings, or that a command creates or updates, is the server's own code. */
static bool
runs_script(void)
{
	return creating_extension &&
		   (paxos_applying || (paxos_runs_script && paxos_event_trigger() == NULL));
}

static bool
is_of_this_transaction(Oid function)
{
	HeapTuple tuple = SearchSysCacheCopy1(PROCOID, ObjectIdGetDatum(function));

	return HeapTupleIsValid(tuple) &&
		   TransactionIdIsCurrentTransactionId(HeapTupleHeaderGetXmin(tuple->t_data));
}

/*
 * A user's overload that the script meets is not.  Nor is an older member that belongs to an ordinary role: the owner
 * of the extension can have added or replaced it on one node.
 */
static bool
is_for_scripts(Oid function)
{
	return function < FirstNormalObjectId || superuser_arg(definition_of(function).proowner) ||
		   (getExtensionOfObject(ProcedureRelationId, function) == CurrentExtensionObject &&
			is_of_this_transaction(function));
}

/* PostgreSQL also calls functions in C without any privilege, for example to read a constant. */
static bool
can_be_simplified(Oid function)
{
	FormData_pg_proc form = definition_of(function);

	return !paxos_function_is_compiled(function) &&
		   (form.provolatile == PROVOLATILE_IMMUTABLE || form.prolang == SQLlanguageId);
}

/* PostgreSQL checks the privilege of the current user before it simplifies a call.  An error can then quote the result. */
static bool
is_closed_to_issuer(Oid function)
{
	return function >= FirstNormalObjectId && paxos_has_powers() && !paxos_applying &&
		   paxos_event_trigger() == NULL && can_be_simplified(function) && superuser() &&
		   paxos_is_for_ordinary_role() &&
		   PaxosFunctionAclCheck(function, paxos_trying_for) != ACLCHECK_OK &&
		   !paxos_is_own_object(ProcedureRelationId, function);
}

static bool
is_limited(void)
{
	return paxos_limits_user_code() || OidIsValid(paxos_acting_for);
}

static bool
needs_issuer(Oid function)
{
	return paxos_trying_as_owner && paxos_event_trigger() == NULL &&
		   function >= FirstNormalObjectId && !paxos_function_is_compiled(function);
}

bool
paxos_user_code_is_refused(Oid function)
{
	if (runs_script() && is_for_scripts(function))
		return false;
	if (is_closed_to_issuer(function) || needs_issuer(function))
		return true;
	return is_limited() && (paxos_event_trigger() == NULL || is_issuers(function)) &&
		   !may_run(function);
}

static void
check_call(Oid function, bool is_admitted)
{
	if (is_issuers(function))
		paxos_event_trigger()->calls_issuer = true;

	/* What an ordinary role has written does not get our privileges from a superuser's function that calls it. */
	if (paxos_index_function() != NULL && !paxos_index_function()->is_trusted &&
		is_closed_to_issuer(function))
		is_admitted = false;
	if (!paxos_user_code_is_refused(function) || (is_admitted && !needs_issuer(function)))
		return;
	if (is_closed_to_issuer(function))
		aclcheck_error(ACLCHECK_NO_PRIV, OBJECT_FUNCTION, get_func_name(function));
	if (paxos_event_trigger() == NULL && !is_reading_constant() &&
		func_volatile(function) == PROVOLATILE_IMMUTABLE &&
		paxos_object_id(ProcedureRelationId, function) != 0)
		ereport(ERROR,
				(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				 errmsg("cannot execute function %s to simplify a replicated definition",
						format_procedure_qualified(function)),
				 errdetail("PostgreSQL evaluates an immutable function whose arguments are "
						   "constants.  Every node would do so with a superuser's privileges."),
				 errhint("Replace the call with its result.")));
	ereport(ERROR,
			(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
			 errmsg("cannot execute function %s while applying a replicated change",
					format_procedure_qualified(function)),
			 errdetail("It would run with privileges other than those of its author."),
			 paxos_object_id(ProcedureRelationId, function) != 0
				 ? errhint("If it is called with constant arguments, write its result instead, or "
						   "make a superuser its owner.")
				 : errhint("Drop the cast or type of this node that calls it.  An extension may "
						   "be missing here.")));
}

/* A statement in the function of an index is checked only when it has been parsed (gate/function_uses.c). */
static void
check_domains(void)
{
	bool refuses = is_limited() || (paxos_index_function() != NULL && is_reading_constant());
	ListCell *lc;

	foreach (lc, refuses ? paxos_mutable_domains_in_check() : NIL)
		paxos_domain_require_trusted(lfirst_oid(lc));
}

/*
 * The executor asks when it prepares an expression.  That of a constraint or generated column is prepared for an empty
 * table, too (ddl/origin/rewrite.c).  A replicated function is not built in, so on_call() sees each actual call.
 */
void
paxos_user_code_check_function(Oid function)
{
	if (function < FirstNormalObjectId ? is_limited() && paxos_user_code_is_refused(function)
									   : paxos_user_code_is_refused(function) &&
											 paxos_object_id(ProcedureRelationId, function) == 0)
		check_call(function, false);
	paxos_index_function_check_call(function);
	check_domains();
	paxos_inlining_note_call(function);
}

/* ---- statements ---- */

/* Statements that PostgreSQL or the learner's code make up themselves set no command tag. */
void
paxos_user_code_check_statement(const PlannedStmt *stmt, const char *text)
{
	Node *parse = stmt->utilityStmt;

	if (!stmt->canSetTag ||
		(paxos_event_trigger() != NULL && !paxos_event_trigger()->calls_issuer) ||
		paxos_trial_runs(text) || runs_script())
		return;
	if (IsA(parse, LockStmt))
		paxos_own_check_lock((LockStmt *) parse);
	if (!paxos_utility_is_ddl(parse) && !IsA(parse, TruncateStmt) &&
		!(IsA(parse, CopyStmt) && ((CopyStmt *) parse)->is_from) &&
		!(IsA(parse, ExplainStmt) && paxos_explained_prepared_into((ExplainStmt *) parse) != NULL))
		return;
	ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					errmsg("cannot execute %s in a function that is called by replicated DDL",
						   CreateCommandName(parse))));
}

/* ---- event triggers ---- */

void
paxos_user_code_check_write(Oid table)
{
	char *trigger;

	if (paxos_event_trigger() == NULL || get_rel_persistence(table) == RELPERSISTENCE_TEMP ||
		paxos_is_consensus_table(table) || !paxos_database_replicated())
		return;
	trigger = paxos_event_trigger_with(paxos_event_trigger()->function, true);
	if (trigger != NULL)
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("event trigger \"%s\" cannot change table \"%s\" during replicated DDL",
						trigger, get_rel_name(table)),
				 errdetail("It fires in a trial run of the statement, which is rolled back."),
				 errhint("Use ALTER EVENT TRIGGER ... ENABLE ALWAYS, so that it also fires when "
						 "the statement is applied.")));
}

/* Is it a view, or a table with rules, that the issuing role can define? */
static bool
has_issuers_rules(Oid relid)
{
	HeapTuple tuple = SearchSysCache1(RELOID, ObjectIdGetDatum(relid));
	bool has;

	if (!HeapTupleIsValid(tuple))
		return false;
	has = ((Form_pg_class) GETSTRUCT(tuple))->relhasrules &&
		  is_issuers_role(((Form_pg_class) GETSTRUCT(tuple))->relowner);
	ReleaseSysCache(tuple);
	return has;
}

/* Rules are code, too: they could redirect a write to a table whose triggers and foreign keys are then disabled.
 * So could the defaults of a temporary table, which hides the one that the trigger means. */
void
paxos_user_code_check_rules(const PlannedStmt *stmt)
{
	ListCell *lc;

	if (!paxos_has_disabled_triggers() || !distrusts_issuer())
		return;
	foreach (lc, stmt->rtable)
	{
		Oid relid = lfirst_node(RangeTblEntry, lc)->relid;

		if (OidIsValid(relid) && stmt->resultRelations != NIL && has_issuers_rules(relid))
			ereport(ERROR,
					(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
					 errmsg("cannot use the rules of \"%s\" while applying a replicated change",
							get_rel_name(relid)),
					 errdetail("They would write with triggers and foreign keys disabled."),
					 errhint("Qualify the names of tables in the event trigger's function.")));
		if (OidIsValid(relid) && get_rel_persistence(relid) == RELPERSISTENCE_TEMP)
			ereport(
				ERROR,
				(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				 errmsg("cannot use temporary relation \"%s\" while applying a replicated change",
						get_rel_name(relid)),
				 errdetail("Its expressions would run with triggers and foreign keys disabled."),
				 errhint("Qualify the names of tables in the event trigger's function.")));
	}
}

bool
paxos_user_code_is_of_event_trigger(Oid function)
{
	return paxos_event_trigger_needs_hook(function) || is_issuers(function);
}

void
paxos_user_code_on_call(FmgrHookEventType event, FmgrInfo *function)
{
	if (event != FHET_START)
		paxos_index_function_leave(function, event == FHET_END);
	else if (!paxos_event_trigger_enter(function))
	{
		check_call(function->fn_oid, paxos_index_function_admits(function));
		if (paxos_event_trigger() != NULL)
			paxos_event_trigger_prepare_call(function);
		paxos_index_function_enter(function);
	}
}
