/*
 * hook_call.h
 *	  A call of one of PostgreSQL's hooks, on its way through a chain of handlers (hooks/chains.c).
 *
 * A handler may change the arguments.  It passes the call on to the rest of the chain any number of
 * times, or not at all.  The call itself says where the chain goes on, so nested calls need no care.
 */
#ifndef PAXOS_BASE_HOOK_CALL_H
#define PAXOS_BASE_HOOK_CALL_H

#include "catalog/objectaccess.h"
#include "executor/execdesc.h"
#include "parser/parse_node.h"
#include "tcop/utility.h"

typedef struct PaxosPlannerCall PaxosPlannerCall;
typedef struct PaxosExecutorCall PaxosExecutorCall;
typedef struct PaxosUtility PaxosUtility;

typedef PlannedStmt *PaxosPlannerHandler(PaxosPlannerCall *p);
typedef void PaxosExecutorHandler(PaxosExecutorCall *e);
typedef void PaxosUtilityHandler(PaxosUtility *u);

/* These pass nothing on: all handlers are called in turn. */
typedef void PaxosAnalyzeHandler(ParseState *state, Query *query);
typedef void PaxosAccessHandler(ObjectAccessType access, Oid class_id, Oid object_id, int sub_id,
								void *arg);

struct PaxosPlannerCall
{
	PaxosPlannerHandler *const *rest;
	Query *query;
	const char *text;
	int options;
	ParamListInfo params;
};

/* ExecutorStart(), ExecutorRun() or ExecutorFinish(). */
struct PaxosExecutorCall
{
	PaxosExecutorHandler *const *rest;
	QueryDesc *query;
	ScanDirection direction; /* these three are for a run */
	uint64 count;
	bool once;
	int flags; /* for a start */
};

struct PaxosUtility
{
	PaxosUtilityHandler *const *rest;
	PlannedStmt *pstmt;
	const char *query_string;
	bool read_only_tree;
	ProcessUtilityContext context;
	ParamListInfo params;
	QueryEnvironment *query_env;
	DestReceiver *dest;
	QueryCompletion *qc;
	bool follows_writes; /* the transaction had an ID when the statement reached the dispatcher */
};

static inline PlannedStmt *
paxos_planner_pass(const PaxosPlannerCall *p)
{
	PaxosPlannerCall next = *p;

	next.rest++;
	return (*p->rest)(&next);
}

/* All handlers share one call, because copying it would slow down short queries.  An error leaves it unusable. */
static inline void
paxos_executor_pass(PaxosExecutorCall *e)
{
	PaxosExecutorHandler *const *rest = e->rest++;

	(*rest)(e);
	e->rest = rest;
}

/* What the dispatcher has called uses paxos_utility_next() instead (base/utility.h). */
static inline void
paxos_utility_pass(const PaxosUtility *u)
{
	PaxosUtility next = *u;

	next.rest++;
	(*u->rest)(&next);
}

#endif /* PAXOS_BASE_HOOK_CALL_H */
