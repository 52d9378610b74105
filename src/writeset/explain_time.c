/*
 * explain_time.c
 *	  How long EXPLAIN takes to describe a plan.
 *
 * EXPLAIN ANALYZE describes the plan after it has run.  By then an autocommit statement has been certified, and the apply
 * worker waits for its commit (writeset/repeat.c).  The size of a plan does not bound that time: making column names
 * unique is cubic, and expanding references to subqueries is exponential.  So the plan is described once before certification.
 * That is after the statement has run, because its functions can change the catalogs.
 *
 * No state.
 */
#include "postgres.h"

#include <time.h>

#include "commands/defrem.h"
#include "commands/explain.h"
#include "utils/memutils.h"

#include "base/compat.h"
#include "writeset/explain_time.h"

#include PAXOS_EXPLAIN_STATE_HEADER

/* Processor time, so that the answer does not depend on the load of the machine. */
#define SLOW_CLOCKS (CLOCKS_PER_SEC / 10)

bool
paxos_explain_is_slow(const ExplainStmt *stmt, QueryDesc *query)
{
	MemoryContext cxt =
		AllocSetContextCreate(CurrentMemoryContext, "paxos explain", ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(cxt);
	ExplainState *state = NewExplainState();
	clock_t began = clock();
	ListCell *lc;

	foreach (lc, stmt->options)
	{
		if (strcmp(lfirst_node(DefElem, lc)->defname, "verbose") == 0)
			state->verbose = defGetBoolean(lfirst(lc));
	}
	ExplainPrintPlan(state, query);
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(cxt);
	return clock() - began > SLOW_CLOCKS;
}
