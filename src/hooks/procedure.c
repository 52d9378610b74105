/*
 * procedure.c
 *	  Keeps a CALL or DO statement valid until all hooks have returned.
 *
 * With the extended query protocol, the statement belongs to a cached plan, which the portal releases if the procedure
 * executes ROLLBACK.  Several hooks look at a statement during or after its execution, so they get a copy in the
 * portal's own memory.
 *
 * No state.
 */
#include "postgres.h"

#include "tcop/utility.h"

#include "hooks/procedure.h"

static ProcessUtility_hook_type previous_utility = NULL;

static void
utility(PlannedStmt *pstmt, const char *query_string, bool read_only_tree,
		ProcessUtilityContext context, ParamListInfo params, QueryEnvironment *query_env,
		DestReceiver *dest, QueryCompletion *qc)
{
	if (read_only_tree && context == PROCESS_UTILITY_TOPLEVEL &&
		(IsA(pstmt->utilityStmt, CallStmt) || IsA(pstmt->utilityStmt, DoStmt)))
	{
		pstmt = copyObject(pstmt);
		read_only_tree = false; /* PostgreSQL need not copy it again */
	}
	previous_utility(pstmt, query_string, read_only_tree, context, params, query_env, dest, qc);
}

void
paxos_procedure_install_hook(void)
{
	previous_utility = ProcessUtility_hook ? ProcessUtility_hook : standard_ProcessUtility;
	ProcessUtility_hook = utility;
}
