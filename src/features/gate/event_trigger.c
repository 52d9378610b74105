/*
 * event_trigger.c
 *	  The user and the settings of an event trigger that fires for replicated DDL.
 *
 * Its author can count on its running as the role that issues the DDL.  So in a session it does, whichever user we have become.
 * Where that role is not known, "$user" must not lead it to the code of a table's owner.  What it sets is undone, because the
 * statement, and every later command of an apply worker, needs the same settings on all nodes.
 *
 * For what it may call, see gate/user_code.c.
 *
 * State: the calls that are running, and the body of the next one.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/transam.h"
#include "catalog/pg_event_trigger.h"
#include "catalog/pg_language.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_type.h"
#include "commands/trigger.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/guc_tables.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/plancache.h"

#include "base/catalog_scan.h"
#include "base/compat.h"
#include "base/error.h"
#include "base/search_path.h"
#include "base/stand_aside.h"
#include "base/trial.h"
#include "gate/compiled_function.h"
#include "gate/event_trigger.h"
#include "tables/function_catalog.h"

typedef struct Call
{
	PaxosEventTrigger trigger;
	bool was_trying;
	bool had_powers;
	bool has_other_user; /* than in PostgreSQL */
} Call;

static Call *running = NULL;
static PGFunction next_body = NULL;

/* Event triggers can run as several roles in one process, for which a name can mean different types. */
static PaxosCompiled compiled;

PaxosEventTrigger *
paxos_event_trigger(void)
{
	if (running == NULL || running->was_trying != paxos_trying ||
		running->had_powers != paxos_has_powers() || OidIsValid(paxos_acting_for) ||
		paxos_creating_as_schema_owner)
		return NULL;
	return &running->trigger;
}

char *
paxos_event_trigger_with(Oid function, bool for_origin)
{
	ListCell *lc;

	foreach (lc, paxos_scan_all(EventTriggerRelationId, NULL))
	{
		Form_pg_event_trigger form = lfirst_form(lc);

		if (form->evtfoid == function && form->evtenabled != TRIGGER_DISABLED &&
			(!for_origin || form->evtenabled == TRIGGER_FIRES_ON_ORIGIN))
			return NameStr(form->evtname);
	}
	return NULL;
}

static const FormData_pg_proc *
form_of(Oid function)
{
	return (Form_pg_proc) GETSTRUCT(paxos_function_row(function));
}

static bool
can_be_event_trigger(Oid function)
{
	return (paxos_is_for_issuer() || paxos_applying || paxos_creating_as_schema_owner) &&
		   get_func_rettype(function) == EVENT_TRIGGEROID;
}

bool
paxos_event_trigger_needs_hook(Oid function)
{
	return can_be_event_trigger(function) ||
		   (paxos_event_trigger() != NULL && function >= FirstNormalObjectId &&
			!paxos_function_is_compiled(function) && form_of(function)->prolang != SQLlanguageId);
}

/* ---- settings ---- */

/* The value lasts as long as the SET clause that it replaces, or else as long as the trigger. */
static void
ignore_schema_of_user(void)
{
	List *entries = paxos_search_path();
	List *others = NIL;
	ListCell *lc;

	foreach (lc, entries)
	{
		if (strcmp(lfirst(lc), PAXOS_SCHEMA_OF_USER) != 0)
			others = lappend(others, lfirst(lc));
	}
	if (list_length(others) < list_length(entries))
		paxos_search_path_set(others);
}

static void
prepare_call(FmgrInfo *function, bool has_nest_level)
{
	if (has_nest_level && running->has_other_user &&
		!has_privs_of_role(GetUserId(), form_of(function->fn_oid)->proowner))
		ignore_schema_of_user();
	if (!paxos_function_is_compiled(function->fn_oid))
		paxos_compiled_require_fresh(&compiled, function);
}

void
paxos_event_trigger_prepare_call(FmgrInfo *function)
{
	prepare_call(function, !heap_attisnull(paxos_function_row(function->fn_oid),
										   Anum_pg_proc_proconfig, NULL));
}

typedef struct CustomSetting
{
	const char *name;
	const char *value;
	GucAction action;
	GucContext context;
	Oid role;
} CustomSetting;

/* Triggers pass values to each other in parameters that no module has defined, so those are kept. */
static void
undo_settings(int nest_level)
{
	int n;
	struct config_generic **settings = PaxosAllSettings(&n);
	List *kept = NIL;
	ListCell *lc;

	for (int i = 0; i < n; i++)
	{
		const struct config_generic *setting = settings[i];
		CustomSetting *custom;

		if ((setting->flags & GUC_CUSTOM_PLACEHOLDER) == 0 || setting->stack == NULL ||
			setting->stack->nest_level < nest_level)
			continue;
		custom = palloc(sizeof(CustomSetting));
		*custom =
			(CustomSetting){setting->name, GetConfigOptionByName(setting->name, NULL, false),
							setting->stack->state == GUC_SET ? GUC_ACTION_SET : GUC_ACTION_LOCAL,
							setting->scontext, setting->srole};
		kept = lappend(kept, custom);
	}
	AtEOXact_GUC(false, nest_level);
	foreach (lc, kept)
	{
		const CustomSetting *custom = lfirst(lc);

		(void) set_config_option_ext(custom->name, custom->value, custom->context, PGC_S_SESSION,
									 custom->role, custom->action, true, ERROR, false);
	}
}

/* ---- the call ---- */

/* Another node's connection tries a statement as the learner would execute it. */
static bool
knows_issuer(void)
{
	return paxos_is_for_issuer() && !paxos_applying &&
		   (paxos_is_for_ordinary_role() || paxos_trying_as_owner ||
			superuser_arg(paxos_trying_for));
}

/* After an error, the abort restores the user and the settings. */
static Datum
call_as(Oid role, FunctionCallInfo fcinfo)
{
	int nest_level = NewGUCNestLevel();
	Datum result;
	Oid user;
	int security;

	GetUserIdAndSecContext(&user, &security);

	/* Unless we have changed the user, the function may set the role itself. */
	if (InLocalUserIdChange() || InSecurityRestrictedOperation())
		SetUserIdAndSecContext(role, security | SECURITY_LOCAL_USERID_CHANGE);

	/* What a worker does must not depend on when it has started. */
	compiled.takes_any = !(paxos_applying && MyBackendType == B_BG_WORKER);
	paxos_compiled_forget(&compiled);
	prepare_call(fcinfo->flinfo, true);
	result = FunctionCallInvoke(fcinfo);
	undo_settings(nest_level);
	SetUserIdAndSecContext(user, security);
	return result;
}

/* With RAISE a trigger rejects the statement, which it has to do on all nodes alike. */
static void
note_failed_trigger(void)
{
	MemoryContext caller = MemoryContextSwitchTo(TopTransactionContext);
	const char *source = CopyErrorData()->funcname;

	if (source == NULL || strcmp(source, "exec_stmt_raise") != 0)
		paxos_err_local();
	MemoryContextSwitchTo(caller);
}

/* Outside a trial, the trigger's own statements begin anew, with their own issuer. */
static Datum
call_trigger(PG_FUNCTION_ARGS)
{
	Call *outer = running;
	Oid issuer = paxos_trying_for;
	Oid acting_for = paxos_acting_for;
	bool as_schema_owner = paxos_creating_as_schema_owner;
	Call call = {{fcinfo->flinfo->fn_oid, paxos_is_for_ordinary_role() ? issuer : InvalidOid},
				 paxos_trying,
				 paxos_has_powers(),
				 !knows_issuer() || as_schema_owner || (outer != NULL && outer->has_other_user)};
	Oid role = knows_issuer() && !form_of(call.trigger.function)->prosecdef ? issuer : GetUserId();
	volatile bool succeeded = false;
	Datum result;

	/* The issuer's code can have run before, and have prepared expressions whose calls our hook would not see. */
	if (OidIsValid(call.trigger.issuer))
		ResetPlanCache();
	fcinfo->flinfo->fn_addr = next_body;
	running = &call;
	paxos_acting_for = InvalidOid;
	paxos_creating_as_schema_owner = false;
	PG_TRY();
	{
		result = call_as(role, fcinfo);
		succeeded = true;
	}
	PG_FINALLY();
	{
		running = outer;
		paxos_trying_for = issuer;
		paxos_acting_for = acting_for;
		paxos_creating_as_schema_owner = as_schema_owner;
		if (!succeeded && paxos_applying && MyBackendType == B_BG_WORKER)
			note_failed_trigger();
	}
	PG_END_TRY();
	return result;
}

/* The function manager ends the nesting level of a SET clause before it calls its hook again, so the body is wrapped. */
bool
paxos_event_trigger_enter(FmgrInfo *function)
{
	if (paxos_event_trigger() != NULL || function->fn_expr != NULL ||
		!can_be_event_trigger(function->fn_oid))
		return false;

	/* PostgreSQL fires the triggers that it has listed before the first one. */
	if (paxos_event_trigger_with(function->fn_oid, false) == NULL)
		ereport(ERROR, (errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
						errmsg("an event trigger was disabled or dropped during replicated DDL"),
						errhint("The statement might succeed if retried.")));
	next_body = function->fn_addr;
	function->fn_addr = call_trigger;
	return true;
}
