/*
 * execution.c
 *	  What the learner is carrying out: the transaction, and the command at hand.
 *
 * Owns: the apply context with the relations that are open for it.  apply/execute.c begins and ends it.
 */
#include "postgres.h"

#include "apply/execution.h"
#include "apply/open_table.h"
#include "core/px_table.h"
#include "tables/recorded.h"

PaxosExecution paxos_execution;

int64
paxos_execution_position(px_slot slot, uint32 place)
{
	return paxos_leap() + px_number(slot, place);
}

void
paxos_execution_close(void)
{
	PaxosApply *a = paxos_execution.apply;

	paxos_execution.apply = NULL;
	if (a != NULL)
		paxos_apply_end(a);
}

void
paxos_execution_open(void)
{
	MemoryContext old = MemoryContextSwitchTo(paxos_execution.result_cxt);

	if (paxos_execution.apply == NULL)
		paxos_execution.apply = paxos_apply_begin();
	MemoryContextSwitchTo(old);
}
