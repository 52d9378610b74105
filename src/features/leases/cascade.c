/*
 * cascade.c
 *	  Triggers that a cascade reaches run as the owner of their own table.
 *
 * PostgreSQL executes ON DELETE and ON UPDATE actions as the owner of the referencing table.  Before version 18
 * it leaves their AFTER triggers to the outer statement, and so to the user who issued that.  In a sweeper nobody
 * has issued it: any role that can refer to a table could run code as its owner, by ending a session.
 *
 * So in a sweeper an action that changes the current user gets a trigger queue of its own, which is fired before
 * the user changes back.  It starts with the owner's search_path, and the settings that it changes are restored.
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
#include "utils/guc.h"
#include "utils/inval.h"
#include "utils/memutils.h"
#include "utils/plancache.h"
#include "utils/syscache.h"

#include "gate/compiled_function.h"
#include "leases/cascade.h"
#include "leases/owner_path.h"
#include "tables/function_catalog.h"

typedef struct Owner
{
	Oid role;
	Oid session_user;
	bool is_superuser; /* the session user */
} Owner;

bool paxos_cascade_active = false;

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
	return paxos_cascade_active && GetUserId() != llast_oid(users);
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

/* Executes 'step' for the current user, with its search_path.  The settings that it changes are restored. */
static void
as_current_owner(void (*step)(void *arg), void *arg)
{
	Owner outer = acting;
	int depth = list_length(users);
	int nest_level = paxos_owner_path_set();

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
bool
paxos_cascade_needs_hook(Oid function)
{
	return paxos_cascade_active && is_users_code(function);
}

void
paxos_cascade_on_call(FmgrHookEventType event, FmgrInfo *function)
{
	if (event == FHET_START)
	{
		paxos_owner_path_check();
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
}

void
paxos_cascade_enter_call(void)
{
	push_user();
	n_running++;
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
void
paxos_cascade_access(ObjectAccessType access, Oid class_id, Oid object_id, int sub_id, void *arg)
{
	if (paxos_cascade_active && (access == OAT_POST_CREATE || access == OAT_POST_ALTER) &&
		has_temporary_schema())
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
	const PaxosPlannerCall *call;
	PlannedStmt *plan;
} Planning;

static void
plan_action(void *arg)
{
	Planning *p = arg;

	p->plan = paxos_planner_pass(p->call);
}

/* The planner evaluates immutable functions, which can do anything all the same. */
PlannedStmt *
paxos_cascade_plan(PaxosPlannerCall *p)
{
	Planning planning = {p};

	if (paxos_cascade_active)
		paxos_owner_path_check();
	if (!has_changed_user())
		return paxos_planner_pass(p);
	as_current_owner(plan_action, &planning);
	return planning.plan;
}

static void
start_action(void *arg)
{
	paxos_executor_pass(arg);
}

/* Transition tables belong to the queue that is open when the executor starts. */
void
paxos_cascade_start(PaxosExecutorCall *e)
{
	if (!changes_owner(e->query, e->flags))
	{
		paxos_executor_pass(e);
		return;
	}
	if (changes_rows(e->query))
		AfterTriggerBeginQuery();
	as_current_owner(start_action, e);
}

/* As in PostgreSQL, FORCE ROW LEVEL SECURITY applies to AFTER triggers, but not to the action that has queued them. */
static void
finish(PaxosExecutorCall *e, bool ends_action)
{
	Oid user;
	int security;

	GetUserIdAndSecContext(&user, &security);
	SetUserIdAndSecContext(user, security & ~SECURITY_NOFORCE_RLS);

	/* This also completes what a rule's WITH changes, which may queue triggers. */
	if (ends_action)
		ExecutorFinish(e->query);
	else
		paxos_executor_pass(e);
	if (ends_action && changes_rows(e->query))
		AfterTriggerEndQuery(e->query->estate);
	SetUserIdAndSecContext(user, security);
}

static void
run_action(void *arg)
{
	PaxosExecutorCall *e = arg;

	e->direction = ForwardScanDirection;
	e->count = 0;
	e->once = true;
	paxos_executor_pass(e);
	finish(e, true);
}

void
paxos_cascade_run(PaxosExecutorCall *e)
{
	if (changes_owner(e->query, e->query->estate->es_top_eflags))
		as_current_owner(run_action, e);
	else
		paxos_executor_pass(e);
}

void
paxos_cascade_finish(PaxosExecutorCall *e)
{
	if (!paxos_cascade_active)
		paxos_executor_pass(e);
	else if (!e->query->estate->es_finished)
		finish(e, false);
}

void
paxos_cascade_begin(void)
{
	acting = (Owner){GetUserId(), GetUserId(), superuser()};
	push_user();
	paxos_cascade_active = true;
}
