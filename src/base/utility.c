/*
 * utility.c
 *	  The next hook for utility statements, and errors for those that consensus tables do not have.
 *
 * The dispatcher (hooks/dispatch.c) is called first; what it passes on, or tries, goes through here.
 *
 * State: whether the hooks behind the dispatcher have seen the statement at hand.
 */
#include "postgres.h"

#include "commands/event_trigger.h"
#include "tcop/utility.h"
#include "utils/evtcache.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"

#include "base/stand_aside.h"
#include "base/trial.h"
#include "base/utility.h"

void (*paxos_utility_tried)(void) = NULL;

/* The text of the statement that is carried out here, and whether the next hook has seen it. */
static const char *looked_at = NULL;
static bool shown = false;

/* ------------------------------------------------------------------
 * Refusing
 * ------------------------------------------------------------------
 */

void
paxos_refuse(Oid table, const char *what, const char *hint)
{
	ereport(ERROR,
			(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			 errmsg("%s is not supported on consensus table \"%s\"", what, get_rel_name(table)),
			 hint ? errhint("%s", hint) : 0));
}

/* ------------------------------------------------------------------
 * Statements
 * ------------------------------------------------------------------
 */

void
paxos_utility_looks_at(const char *query_string)
{
	looked_at = query_string;
	shown = false;
}

bool
paxos_utility_was_shown(void)
{
	return shown;
}

/*
 * In a trial it is one of several statements in the place of the user's one.  Others that look at
 * statements keep what they know of each in the memory in which it runs, until that goes
 * (pgaudit): so each has its own, and leaves nothing in its tree that would outlive it.
 */
void
paxos_utility_next(PaxosUtility *u)
{
	PaxosUtility call = *u;
	MemoryContext caller = CurrentMemoryContext;
	MemoryContext own = !paxos_trying ? NULL
									  : AllocSetContextCreate(caller, "paxos statement on trial",
															  ALLOCSET_DEFAULT_SIZES);

	if (own != NULL)
		MemoryContextSwitchTo(own);
	if (u->query_string == looked_at)
		shown = true;
	call.read_only_tree |= own != NULL;
	paxos_utility_pass(&call);
	if (own == NULL)
		return;
	if (!paxos_applying && u->context != PROCESS_UTILITY_SUBCOMMAND)
		paxos_utility_tried();
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(own);
}

void
paxos_utility_try(PaxosUtility *u)
{
	PAXOS_TRIAL();
	{
		paxos_utility_next(u);
	}
	PAXOS_END_TRIAL();
}

static void
fire_events(Node *stmt)
{
	bool collects = EventTriggerBeginCompleteQuery();

	PG_TRY();
	{
		EventTriggerDDLCommandStart(stmt);
		EventTriggerDDLCommandEnd(stmt);
	}
	PG_FINALLY();
	{
		if (collects)
			EventTriggerEndCompleteQuery();
	}
	PG_END_TRY();
}

void
paxos_utility_fire_events(Node *stmt)
{
	if (EventCacheLookup(EVT_DDLCommandStart) == NIL && EventCacheLookup(EVT_DDLCommandEnd) == NIL)
		return;
	PAXOS_TRIAL();
	{
		fire_events(stmt);
	}
	PAXOS_END_TRIAL();
}

void
paxos_utility_try_events(const PaxosUtility *u)
{
	Node *stmt = u->pstmt->utilityStmt;

	if (!(shown && u->query_string == looked_at) && !paxos_trying &&
		!paxos_trial_runs(u->query_string))
		paxos_utility_fire_events(stmt);
}

/* GetCommandLogLevel() follows EXECUTE without end if prepared statements name each other. */
bool
paxos_utility_is_ddl(Node *stmt)
{
	const Node *inner = IsA(stmt, ExplainStmt) ? ((ExplainStmt *) stmt)->query : stmt;

	if (IsA(inner, Query) && ((const Query *) inner)->utilityStmt != NULL)
		inner = ((const Query *) inner)->utilityStmt;
	return !IsA(inner, ExecuteStmt) && GetCommandLogLevel(stmt) == LOGSTMT_DDL;
}

Node *
paxos_utility_copy(PaxosUtility *u)
{
	u->pstmt = copyObject(u->pstmt);
	u->read_only_tree = false;
	return u->pstmt->utilityStmt;
}
