/*
 * cascade.c
 *	  Triggers that a cascade reaches run as the owner of their own table.
 *
 * PostgreSQL executes ON DELETE and ON UPDATE actions as the owner of the referencing table.  Before version 18
 * it leaves their AFTER triggers to the outer statement, and so to the user who issued that.  In a sweeper nobody
 * has issued it: any role that can refer to a table could run code as its owner, by ending a session.
 *
 * So in a sweeper an action that changes the current user gets a trigger queue of its own, which is fired before
 * the user changes back.  It starts with a safe search_path, and the settings that it changes are restored.
 * Deferred triggers cannot escape, because a security-restricted operation refuses to defer them.  Actions within
 * the tables of one owner run as they always do.
 *
 * The owner's code also runs while an action is planned and started, and in the queries that its rules add.  These
 * are treated like the action itself.
 *
 * Policies and SECURITY DEFINER functions may trust the session user, and either owner can bring the cascade about.  So
 * meanwhile the session user is neither, but a role that has no privilege on any object.  And no owner uses what has
 * been compiled, planned or simplified with another's settings: the caches are discarded when a function runs for
 * another owner than the last one did.
 *
 * State: the owner of the innermost action; the users of the running actions and functions; the owner for whom a function has
 * run last.
 */
#include "postgres.h"

#include "access/transam.h"
#include "catalog/namespace.h"
#include "catalog/objectaccess.h"
#include "catalog/pg_authid.h"
#include "commands/trigger.h"
#include "executor/executor.h"
#include "miscadmin.h"
#include "optimizer/planner.h"
#include "utils/guc.h"
#include "utils/inval.h"
#include "utils/memutils.h"
#include "utils/plancache.h"
#include "utils/syscache.h"

#include "base/compat.h"
#include "base/compiled_function.h"
#include "base/own_objects.h"
#include "keeper/cascade.h"
#include "tables/function_catalog.h"

static planner_hook_type previous_planner = NULL;
static ExecutorStart_hook_type previous_start = NULL;
static ExecutorRun_hook_type previous_run = NULL;
static ExecutorFinish_hook_type previous_finish = NULL;

static needs_fmgr_hook_type previous_needs = NULL;
static fmgr_hook_type previous_fmgr = NULL;
static object_access_hook_type previous_access = NULL;

typedef struct Owner
{
	Oid role;
	Oid session_user;
	bool is_superuser; /* the session user */
} Owner;

static Owner acting;
static List *users = NIL; /* OIDs, in TopMemoryContext */
static int n_running = 0; /* functions */

static Oid cached_for = InvalidOid;
static PaxosCompiled compiled;

/* ---- the owner ---- */

static void
push_user(void)
{
	MemoryContext caller = MemoryContextSwitchTo(TopMemoryContext);

	users = lappend_oid(users, GetUserId());
	MemoryContextSwitchTo(caller);
}

/* Has the user changed since the innermost action or function began?  That is who would fire the triggers. */
static bool
has_changed_user(void)
{
	return GetUserId() != llast_oid(users);
}

/* Reads no catalog, so that it works after an error. */
static void
act_for(Owner owner)
{
	Oid user;
	int security;

	acting = owner;
	GetUserIdAndSecContext(&user, &security);
	SetUserIdAndSecContext(user, 0);
	SetSessionAuthorization(owner.session_user, owner.is_superuser);
	SetUserIdAndSecContext(user, security);
}

/* Executes 'step' for the current user, with a safe search_path.  The settings that it changes are restored. */
static void
as_current_owner(void (*step)(void *arg), void *arg)
{
	Owner outer = acting;
	int depth = list_length(users);
	int nest_level = paxos_secure_search_path();

	PG_TRY();
	{
		push_user();
		act_for((Owner){GetUserId(), ROLE_PG_CHECKPOINT, false});
		step(arg);
	}
	PG_FINALLY();
	{
		users = list_truncate(users, depth);

		/* A function that resumes does not pass on_call(), and PL/pgSQL shares its casts between functions. */
		if (n_running > 0 && cached_for != outer.role)
		{
			ResetPlanCache();
			CallSyscacheCallbacks(CONSTROID, 0);
		}
		act_for(outer);
	}
	PG_END_TRY();
	AtEOXact_GUC(false, nest_level);
}

/* ---- functions ---- */

static bool
is_users_code(Oid function)
{
	return function >= FirstNormalObjectId && !paxos_function_is_compiled(function);
}

/* This also keeps a function from being inlined into a cached expression. */
static bool
needs_hook(Oid function)
{
	return (previous_needs != NULL && previous_needs(function)) || is_users_code(function);
}

static void
on_call(FmgrHookEventType event, FmgrInfo *function, Datum *arg)
{
	if (event == FHET_START)
	{
		if (OidIsValid(cached_for) && cached_for != acting.role)
		{
			paxos_compiled_forget(&compiled);
			InvalidateSystemCaches();
		}
		cached_for = acting.role;
		paxos_compiled_require_fresh(&compiled, function);
	}
	else
	{
		users = list_delete_last(users);
		n_running--;
	}
	if (previous_fmgr != NULL)
		previous_fmgr(event, function, arg);

	/* Last, because no other event follows an error in this one. */
	if (event == FHET_START)
	{
		push_user();
		n_running++;
	}
}

static bool
has_temporary_schema(void)
{
	Oid schema;
	Oid toast_schema;

	GetTempNamespaceState(&schema, &toast_schema);
	return OidIsValid(schema);
}

/* A temporary object would hide another owner's.  Not all minor releases of PostgreSQL refuse that here. */
static void
object_access(ObjectAccessType access, Oid class_id, Oid object_id, int sub_id, void *arg)
{
	if (previous_access != NULL)
		previous_access(access, class_id, object_id, sub_id, arg);
	if ((access == OAT_POST_CREATE || access == OAT_POST_ALTER) && has_temporary_schema())
		ereport(
			ERROR,
			(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
			 errmsg(
				 "cannot create temporary objects while the rows of an ended lease are deleted")));
}

/* ---- actions ---- */

static bool
changes_rows(const QueryDesc *query)
{
	return query->operation != CMD_SELECT || query->plannedstmt->hasModifyingCTE;
}

/*
 * Only referential actions change rows and leave the triggers to others.  They run once, right after the start.  So
 * does a SELECT that a rule has added.
 */
static bool
changes_owner(const QueryDesc *query, int flags)
{
	return (flags & EXEC_FLAG_SKIP_TRIGGERS) != 0 && has_changed_user() &&
		   (changes_rows(query) || !query->plannedstmt->canSetTag);
}

typedef struct Planning
{
	Query *query;
	const char *text;
	int options;
	ParamListInfo params;
	PlannedStmt *plan;
} Planning;

static void
plan_action(void *arg)
{
	Planning *p = arg;

	p->plan = previous_planner(p->query, p->text, p->options, p->params);
}

/* The planner evaluates immutable functions, which can do anything all the same. */
static PlannedStmt *
plan_query(Query *query, const char *text, int options, ParamListInfo params)
{
	Planning planning = {query, text, options, params};

	if (has_changed_user())
		as_current_owner(plan_action, &planning);
	else
		plan_action(&planning);
	return planning.plan;
}

typedef struct Start
{
	QueryDesc *query;
	int flags;
} Start;

static void
start_action(void *arg)
{
	const Start *start = arg;

	previous_start(start->query, start->flags);
}

/* Transition tables belong to the queue that is open when the executor starts. */
static void
executor_start(QueryDesc *query, int flags)
{
	if (!changes_owner(query, flags))
	{
		previous_start(query, flags);
		return;
	}
	if (changes_rows(query))
		AfterTriggerBeginQuery();
	as_current_owner(start_action, &(Start){query, flags});
}

/* As in PostgreSQL, FORCE ROW LEVEL SECURITY applies to AFTER triggers, but not to the action that has queued them. */
static void
finish(QueryDesc *query, bool has_own_queue)
{
	Oid user;
	int security;

	GetUserIdAndSecContext(&user, &security);
	SetUserIdAndSecContext(user, security & ~SECURITY_NOFORCE_RLS);

	/* This also completes what a rule's WITH changes, which may queue triggers. */
	previous_finish(query);
	if (has_own_queue)
		AfterTriggerEndQuery(query->estate);
	SetUserIdAndSecContext(user, security);
}

static void
run_action(void *arg)
{
	QueryDesc *query = arg;

	PaxosRunAll(previous_run, query);
	finish(query, changes_rows(query));
}

static void
executor_run(PAXOS_RUN_ARGUMENTS)
{
	if (changes_owner(query, query->estate->es_top_eflags))
		as_current_owner(run_action, query);
	else
		previous_run(PAXOS_RUN_PASSED);
}

static void
executor_finish(QueryDesc *query)
{
	if (!query->estate->es_finished)
		finish(query, false);
}

void
paxos_cascade_install_hooks(void)
{
	acting = (Owner){GetUserId(), GetUserId(), superuser()};
	push_user();
	previous_needs = needs_fmgr_hook;
	needs_fmgr_hook = needs_hook;
	previous_fmgr = fmgr_hook;
	fmgr_hook = on_call;
	previous_access = object_access_hook;
	object_access_hook = object_access;
	previous_planner = planner_hook ? planner_hook : standard_planner;
	planner_hook = plan_query;
	previous_start = ExecutorStart_hook ? ExecutorStart_hook : standard_ExecutorStart;
	ExecutorStart_hook = executor_start;
	previous_run = ExecutorRun_hook ? ExecutorRun_hook : standard_ExecutorRun;
	ExecutorRun_hook = executor_run;
	previous_finish = ExecutorFinish_hook ? ExecutorFinish_hook : standard_ExecutorFinish;
	ExecutorFinish_hook = executor_finish;
}
