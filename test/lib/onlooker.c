/*
 * onlooker.c
 *	  Another module that is preloaded beside paxos_ext, and looks at statements as an audit
 *	  does: it keeps an entry for each utility statement in the memory in which that runs, takes
 *	  it back when the memory goes, and wants none to be there when the next statement of a
 *	  client begins (pgaudit does so).  It logs the tag and text of each that has ended well.
 *
 *	  It also answers a COPY into "no_table" itself, as Citus does for the names of its results.
 */
#include "postgres.h"

#include "fmgr.h"
#include "tcop/utility.h"
#include "utils/memutils.h"

PG_MODULE_MAGIC;

extern PGDLLEXPORT void _PG_init(void);

typedef struct Entry
{
	struct Entry *below;
	MemoryContextCallback at_end;
} Entry;

static ProcessUtility_hook_type next_hook = NULL;
static Entry *top = NULL;

static void
forget(void *arg)
{
	for (Entry *e = top; e != NULL; e = e->below)
	{
		if (e == arg)
			top = e->below;
	}
}

static bool
is_own_copy(const Node *stmt)
{
	const RangeVar *target = IsA(stmt, CopyStmt) ? ((const CopyStmt *) stmt)->relation : NULL;

	return target != NULL && strcmp(target->relname, "no_table") == 0;
}

static void
look(PlannedStmt *pstmt, const char *text, bool read_only_tree, ProcessUtilityContext context,
	 ParamListInfo params, QueryEnvironment *env, DestReceiver *dest, QueryCompletion *qc)
{
	CommandTag tag = CreateCommandTag(pstmt->utilityStmt);
	Entry *entry;

	if (is_own_copy(pstmt->utilityStmt))
		return;
	if (context == PROCESS_UTILITY_TOPLEVEL && top != NULL)
		elog(ERROR, "onlooker: a statement begins while another one runs");
	entry = palloc0(sizeof(Entry));
	entry->below = top;
	entry->at_end.func = forget;
	entry->at_end.arg = entry;
	MemoryContextRegisterResetCallback(CurrentMemoryContext, &entry->at_end);
	top = entry;
	(next_hook != NULL ? next_hook : standard_ProcessUtility)(pstmt, text, read_only_tree, context,
															  params, env, dest, qc);
	if (context == PROCESS_UTILITY_TOPLEVEL)
		elog(LOG, "onlooker: %s: %s", GetCommandTagName(tag), text);
}

void
_PG_init(void)
{
	next_hook = ProcessUtility_hook;
	ProcessUtility_hook = look;
}
