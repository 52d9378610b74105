/*
 * commands.c
 *	  The kinds of commands, and who executes each at its slot.
 *
 * apply/command.c does what is the same for all: request ids, fences, and whether an error is the result.
 *
 * No state.
 */
#include "postgres.h"

#include "analyze/queue.h"
#include "apply/command.h"
#include "apply/execute_set.h"
#include "apply/verify.h"
#include "base/shmem.h"
#include "ddl/apply/definition.h"
#include "keyed/keyed_row.h"
#include "prepared/apply.h"
#include "replicated/window.h"
#include "session/missed_ddl.h"

static void
execute_set(const PaxosCommandCall *call, PaxosCommandResult *result)
{
	paxos_execute_set(&call->command->u.set, call->command->version, call->slot, call->origin,
					  result);
}

static void
execute_part(const PaxosCommandCall *call, PaxosCommandResult *result)
{
	paxos_execute_part(&call->command->u.part, call->origin, call->bytes, result);
}

static void
execute_missed(const PaxosCommandCall *call, PaxosCommandResult *result)
{
	const PaxosMissedOp *op = &call->command->u.missed;

	for (int i = 0; i < op->n_members; i++)
	{
		const PaxosMissingMember *member = &op->members[i];

		if (!member->announced)
			paxos_window_mark_missed(call->slot, member->node);
		if (member->node == paxos_shared->node_id)
			paxos_missed_record(Min(op->slot, call->slot - 1), member->announced);
	}
	*result = (PaxosCommandResult){.applied = true};
}

const PaxosCommandHandler paxos_command_handlers[] = {
	[PAXOS_COMMAND_KEYED] = {paxos_keyed_execute},
	[PAXOS_COMMAND_LIST] = {paxos_keyed_execute},
	[PAXOS_COMMAND_TXN] = {paxos_keyed_execute},
	[PAXOS_COMMAND_DDL] = {paxos_ddl_execute, paxos_ddl_check_failure},
	[PAXOS_COMMAND_SET] = {execute_set},
	[PAXOS_COMMAND_PART] = {execute_part},
	[PAXOS_COMMAND_VERIFY] = {paxos_verify_execute},
	[PAXOS_COMMAND_ANALYZE] = {paxos_analyze_execute},
	[PAXOS_COMMAND_MISSED] = {execute_missed},
	[PAXOS_COMMAND_PREPARE] = {paxos_prepare_execute},
	[PAXOS_COMMAND_FINISH] = {paxos_finish_execute, .skip = paxos_finish_skip},
};
