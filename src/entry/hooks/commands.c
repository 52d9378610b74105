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
#include "apply/execution.h"
#include "apply/verify.h"
#include "base/shmem.h"
#include "ddl/apply/definition.h"
#include "keyed/keyed_row.h"
#include "prepared/apply.h"
#include "replicated/pins.h"
#include "replicated/server.h"
#include "replicated/window.h"
#include "roles/ddl_pause.h"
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

/* An entry with the root's stamp stands for a change of the root, and is itself what has been missed. */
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
			paxos_missed_record(call->command->after != 0 ? call->slot
														  : Min(op->slot, call->slot - 1),
								member->announced);
	}
	*result = (PaxosCommandResult){.applied = true};
}

/* A transaction that has changed definitions must notice a DDL pause, its release, and a database that it has not paused. */
static void
execute_server(const PaxosCommandCall *call, PaxosCommandResult *result)
{
	PaxosServerStep step = call->command->u.server.step;
	uint64 definitions = px_key_definitions();
	px_slot blocker = step == PAXOS_SERVER_PAUSE ? paxos_pins_stop_keyed(&definitions, 1) : 0;

	/* A prepared transaction cannot be tried again, so a change of the roles that it may name waits for it. */
	if (blocker != 0)
	{
		paxos_pins_result(blocker, result);
		return;
	}
	*result =
		(PaxosCommandResult){.applied = paxos_server_apply(&call->command->u.server, call->origin)};
	if (result->applied && (step == PAXOS_SERVER_PAUSE || step == PAXOS_SERVER_RELEASE ||
							step == PAXOS_SERVER_CREATE || step == PAXOS_SERVER_CONVERT))
		paxos_window_note(paxos_execution.working, call->slot, &definitions, 1);
}

void (*const paxos_command_await_other_logs)(const PaxosCommand *command,
											 px_slot slot) = paxos_order_await;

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
	[PAXOS_COMMAND_SERVER] = {execute_server},
};
