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
 * State: the user who will fire the innermost trigger queue.
 */
#include "postgres.h"

#include "commands/trigger.h"
#include "executor/executor.h"
#include "miscadmin.h"
#include "optimizer/planner.h"
#include "utils/guc.h"

#include "base/compat.h"
#include "base/own_objects.h"
#include "keeper/cascade.h"

static planner_hook_type previous_planner = NULL;
static ExecutorStart_hook_type previous_start = NULL;
static ExecutorRun_hook_type previous_run = NULL;
static ExecutorFinish_hook_type previous_finish = NULL;

static Oid firing_user = InvalidOid;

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
	return (flags & EXEC_FLAG_SKIP_TRIGGERS) != 0 && GetUserId() != firing_user &&
		   (changes_rows(query) || !query->plannedstmt->canSetTag);
}

/* The planner evaluates immutable functions, which can change settings all the same. */
static PlannedStmt *
plan_query(Query *query, const char *text, int options, ParamListInfo params)
{
	int nest_level;
	PlannedStmt *plan;

	if (GetUserId() == firing_user)
		return previous_planner(query, text, options, params);
	nest_level = NewGUCNestLevel();
	plan = previous_planner(query, text, options, params);
	AtEOXact_GUC(false, nest_level);
	return plan;
}

/* Transition tables belong to the queue that is open when the executor starts. */
static void
executor_start(QueryDesc *query, int flags)
{
	int nest_level;

	if (!changes_owner(query, flags))
	{
		previous_start(query, flags);
		return;
	}
	if (changes_rows(query))
		AfterTriggerBeginQuery();
	nest_level = NewGUCNestLevel();
	previous_start(query, flags);
	AtEOXact_GUC(false, nest_level);
}

static void
executor_run(PAXOS_RUN_ARGUMENTS)
{
	Oid outer_user = firing_user;
	int nest_level;

	if (!changes_owner(query, query->estate->es_top_eflags))
	{
		previous_run(PAXOS_RUN_PASSED);
		return;
	}
	nest_level = paxos_secure_search_path();
	firing_user = GetUserId();
	PG_TRY();
	{
		previous_run(PAXOS_RUN_PASSED);

		/* This completes what a rule's WITH changes, which may queue triggers, too. */
		previous_finish(query);
		if (changes_rows(query))
			AfterTriggerEndQuery(query->estate);
	}
	PG_FINALLY();
	{
		firing_user = outer_user;
	}
	PG_END_TRY();
	AtEOXact_GUC(false, nest_level);
}

static void
executor_finish(QueryDesc *query)
{
	if (!query->estate->es_finished)
		previous_finish(query);
}

void
paxos_cascade_install_hooks(Oid owner)
{
	firing_user = owner;
	previous_planner = planner_hook ? planner_hook : standard_planner;
	planner_hook = plan_query;
	previous_start = ExecutorStart_hook ? ExecutorStart_hook : standard_ExecutorStart;
	ExecutorStart_hook = executor_start;
	previous_run = ExecutorRun_hook ? ExecutorRun_hook : standard_ExecutorRun;
	ExecutorRun_hook = executor_run;
	previous_finish = ExecutorFinish_hook ? ExecutorFinish_hook : standard_ExecutorFinish;
	ExecutorFinish_hook = executor_finish;
}
