/*
 * alone.c
 *	  Is a statement the one that the client has sent, with nothing around it that could still
 *	  fail or roll back?
 *
 * Two kinds of statements ask: a keyed operation takes effect at once (keyed/plan.c), and a
 * statement that was overtaken by another node is carried out again (writeset/repeat.c).
 *
 * The second kind is certified before PostgreSQL commits it.  From then on the learner waits, and nothing
 * can be added to the write set or undo it.  So no code of a user may be left to run: no deferred
 * trigger, no cursor WITH HOLD, and no further action of a rule.  Nor may other work whose duration the user
 * chooses.
 *
 * State: how deep this backend is in executor, planner and utility calls.  After an error each
 * level puts back what it found.  Also what the transaction has postponed until its commit.
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/pg_authid.h"
#include "commands/trigger.h"
#include "executor/executor.h"
#include "executor/spi.h"
#include "libpq/libpq.h"
#include "mb/pg_wchar.h"
#include "miscadmin.h"
#include "rewrite/rewriteHandler.h"
#include "storage/proc.h"
#include "tcop/pquery.h"
#include "tcop/utility.h"
#include "utils/acl.h"
#include "utils/portal.h"
#include "utils/resowner.h"

#include "base/compat.h"
#include "base/flag.h"
#include "base/stand_aside.h"
#include "session/wait.h"
#include "writeset/alone.h"
#include "writeset/foreign.h"
#include "writeset/lone_call.h"

/* The time to close them grows with the square of their number. */
#define MANY_PORTALS 1000

static int planner_depth = 0;
static int executor_depth = 0;
static int utility_depth = 0;

/* The outermost utility statement may run a plan of its own: EXECUTE, EXPLAIN. */
static bool utility_runs_plan = false;
static const Node *utility_stmt = NULL;
static bool utility_may_run_several = false;
static ResourceOwner utility_owner = NULL;
static bool utility_extended = false; /* it came by the extended protocol */

/*
 * It can also call functions outside of any plan, as for the arguments of EXECUTE.  SQL functions
 * push an error context for their queries, which tells those from the utility statement's own plan.
 */
static const ErrorContextCallback *utility_context = NULL;

static QueryDesc *outermost = NULL; /* while executor_depth is not zero; NULL if it is finishing */
static const PlannedStmt *adopted = NULL;
static bool committed = false; /* all of the statement, which is only returning its rows */

static LocalTransactionId holds_cursor_in = InvalidLocalTransactionId;
static uint64 n_set_constraints = 0;

void
paxos_alone_adopt(const PlannedStmt *plan)
{
	adopted = plan;
}

void
paxos_alone_committed(void)
{
	committed = true;
}

PlannedStmt *
paxos_alone_plan(PaxosPlannerCall *p)
{
	PlannedStmt *plan;

	PAXOS_NESTED(planner_depth, plan = paxos_planner_pass(p), (void) 0);
	return plan;
}

/*
 * "Canceled" means that nothing was done: of a command still in the queue.  In a
 * statement that goes on after a command of its own was decided - SELECT of a writing
 * function and something slow - it would be a lie.  So it would if a result or a notice cannot be
 * converted to the client's encoding, and for any error while a keyed statement returns its rows.
 */
static void
report_if_committed(MemoryContext context)
{
	bool canceled = geterrcode() == ERRCODE_QUERY_CANCELED;
	bool unconvertible = geterrcode() == ERRCODE_UNTRANSLATABLE_CHARACTER &&
						 pg_get_client_encoding() != GetDatabaseEncoding();
	const ErrorData *error;

	if (executor_depth > 0 || utility_depth > 0 || !paxos_command_decided ||
		!(canceled || unconvertible || committed))
		return;
	MemoryContextSwitchTo(context);
	error = CopyErrorData();
	FlushErrorState();
	ereport(ERROR,
			(errcode(ERRCODE_T_R_STATEMENT_COMPLETION_UNKNOWN),
			 canceled ? errmsg("the statement was canceled after its command had been committed")
			 : unconvertible
				 ? errmsg("a character could not be converted after the command had been committed")
				 : errmsg("the statement failed after its command had been committed: %s",
						  error->message),
			 errdetail("The command is not undone.  Its result is lost.")));
}

int
paxos_executor_depth(void)
{
	return executor_depth;
}

void
paxos_alone_run(PaxosExecutorCall *e)
{
	MemoryContext context = CurrentMemoryContext;

	if (executor_depth == 0 && utility_depth == 0)
		paxos_command_decided = committed = false;
	if (executor_depth == 0)
		outermost = e->query;
	PAXOS_NESTED(executor_depth, paxos_executor_pass(e), report_if_committed(context));
}

/* AFTER triggers fire here. */
void
paxos_alone_finish(PaxosExecutorCall *e)
{
	if (executor_depth == 0)
		outermost = NULL;
	PAXOS_NESTED(executor_depth, paxos_executor_pass(e), (void) 0);
}

/*
 * Rules can make several plans of one query, and EXPLAIN ANALYZE runs them without a portal that would
 * show it.  Those of EXECUTE are not known before its arguments have been evaluated.
 */
static bool
may_explain_several(const ExplainStmt *stmt)
{
	Query *query = castNode(Query, stmt->query);

	if (query->commandType == CMD_SELECT || !paxos_extension_here())
		return false;
	return query->commandType == CMD_UTILITY || list_length(QueryRewrite(copyObject(query))) > 1;
}

static void
note_postponed(const Node *parse)
{
	if (IsA(parse, ConstraintsSetStmt))
		n_set_constraints++;
	else if (IsA(parse, DeclareCursorStmt) &&
			 (((const DeclareCursorStmt *) parse)->options & CURSOR_OPT_HOLD) != 0)
		holds_cursor_in = PaxosMyTransaction();
}

void
paxos_alone_utility(PaxosUtility *u)
{
	MemoryContext cxt = CurrentMemoryContext;

	if (executor_depth == 0 && utility_depth == 0)
		paxos_command_decided = committed = false;
	if (utility_depth == 0)
	{
		Node *parse = u->pstmt->utilityStmt;

		utility_runs_plan = u->context == PROCESS_UTILITY_TOPLEVEL &&
							(IsA(parse, ExecuteStmt) || IsA(parse, ExplainStmt));
		utility_stmt = parse;
		utility_may_run_several =
			IsA(parse, ExplainStmt) && may_explain_several((ExplainStmt *) parse);
		utility_owner = CurrentResourceOwner;
		utility_context = error_context_stack;
		utility_extended = ActivePortal != NULL && ActivePortal->visible;
	}
	note_postponed(u->pstmt->utilityStmt);
	PAXOS_NESTED(utility_depth, paxos_utility_pass(u), report_if_committed(cxt));
}

/*
 * In the extended protocol the transaction ends with Sync.  A statement that
 * follows in the pipeline and fails would seem to have undone this one, so we look
 * what follows.  To wait for it takes nothing away from anybody: as long as the
 * client sends nothing it can expect no answer either.
 */
static bool
sync_follows(void)
{
	int next;

	pq_startmsgread();
	next = pq_peekbyte();
	pq_endmsgread();
	if (next == EOF)
		ereport(FATAL, (errcode(ERRCODE_CONNECTION_FAILURE), errmsg("connection to client lost")));
	return next == 'S';
}

/* A keyed plan carries the ordinary one, which may run in its place (keyed/plan.c). */
static bool
is_plan_of_portal(const PlannedStmt *plan)
{
	ListCell *lc;

	foreach (lc, ActivePortal->stmts)
	{
		const PlannedStmt *stmt = lfirst(lc);
		const CustomScan *scan = (CustomScan *) stmt->planTree;

		if (stmt == plan ||
			(scan != NULL && IsA(scan, CustomScan) && scan->custom_private != NIL &&
			 IsA(scan->custom_private, List) && llast(scan->custom_private) == plan))
			return true;
	}
	return false;
}

/*
 * A function that runs outside of any plan, as a deferred trigger or the domain of a parameter does, can fetch from any
 * portal, even from one that the client has bound.  Apart from FETCH, the only way to do so is SPI.  This is the one
 * documented call that tells whether SPI is connected and changes nothing: no relation has an empty name.
 */
static bool
spi_is_connected(void)
{
	return SPI_unregister_relation("") != SPI_ERROR_UNCONNECTED;
}

/*
 * The statement the client sent, or EXECUTE or EXPLAIN of it: not one in a
 * function, trigger, procedure or DO block, which could fail and roll back after
 * it.  A portal of its own is not enough: a function's cursor has one.
 */
static bool
is_clients_plan(const PlannedStmt *plan, int depth)
{
	if (planner_depth > 0 || executor_depth != depth || ActivePortal == NULL || spi_is_connected())
		return false;
	if (utility_depth == 0)
		return (plan == adopted || is_plan_of_portal(plan)) &&
			   (ActivePortal->cursorOptions & CURSOR_OPT_HOLD) == 0;
	return utility_depth == 1 && utility_runs_plan && error_context_stack == utility_context;
}

static bool
has_one_plan(void)
{
	return ActivePortal != NULL && list_length(ActivePortal->stmts) == 1 &&
		   (utility_depth == 0 || !utility_may_run_several);
}

bool
paxos_is_clients_only_plan(const PlannedStmt *plan)
{
	return has_one_plan() && is_clients_plan(plan, 0);
}

bool
paxos_stands_alone(PlannedStmt *plan, int depth)
{
	bool extended;

	if (IsTransactionBlock() || IsSubTransaction() || !is_clients_plan(plan, depth))
		return false;
	extended = utility_depth == 0 ? ActivePortal->visible : utility_extended;
	return !extended || (depth == 0 && ActivePortal->status != PORTAL_ACTIVE) || sync_follows();
}

bool
paxos_runs_alone(PlannedStmt *plan)
{
	return (MyXactFlags & XACT_FLAGS_PIPELINING) == 0 && has_one_plan() &&
		   paxos_stands_alone(plan, 1);
}

QueryDesc *
paxos_alone_select(void)
{
	if (executor_depth != 1 || outermost == NULL || outermost->operation != CMD_SELECT ||
		outermost->dest->mydest == DestIntoRel || outermost->dest->mydest == DestTransientRel ||
		paxos_plan_names_table(outermost->plannedstmt))
		return NULL;
	return paxos_runs_alone(outermost->plannedstmt) ? outermost : NULL;
}

const char *
paxos_alone_prepared_name(void)
{
	const Node *stmt = utility_depth > 0 ? utility_stmt : NULL;

	if (stmt != NULL && IsA(stmt, ExplainStmt))
		stmt = castNode(Query, ((const ExplainStmt *) stmt)->query)->utilityStmt;
	return stmt != NULL && IsA(stmt, ExecuteStmt) ? ((const ExecuteStmt *) stmt)->name : NULL;
}

/* One of them can defer others again. */
void
paxos_alone_fire_triggers(void)
{
	uint64 before;

	do
	{
		before = n_set_constraints;
		AfterTriggerSetState(makeNode(ConstraintsSetStmt)); /* ALL IMMEDIATE */
	} while (n_set_constraints != before);
}

/* The memory of all portals has one parent. */
static bool
has_many_portals(void)
{
	int n = 0;

	for (MemoryContext c = ActivePortal->portalContext->parent->firstchild; c != NULL;
		 c = c->nextchild)
		n++;
	return n > MANY_PORTALS;
}

/* Describing a plan can take minutes, or wait for a lock on any table whose row type it has. */
static bool
explains_for_ordinary_role(void)
{
	return utility_depth > 0 && IsA(utility_stmt, ExplainStmt) &&
		   !has_privs_of_role(GetSessionUserId(), ROLE_PG_DATABASE_OWNER);
}

static LocalTransactionId ends_slowly_in = InvalidLocalTransactionId;

void
paxos_alone_ends_slowly(void)
{
	ends_slowly_in = PaxosMyTransaction();
}

bool
paxos_alone_ends_quickly(void)
{
	return ends_slowly_in != PaxosMyTransaction() && holds_cursor_in != PaxosMyTransaction() &&
		   !has_many_portals() && !paxos_foreign_was_read() && !explains_for_ordinary_role();
}

ResourceOwner
paxos_alone_utility_owner(void)
{
	return utility_depth > 0 ? utility_owner : NULL;
}
