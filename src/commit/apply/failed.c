/*
 * failed.c
 *	  A command that the members have decided not to apply, at its slot (protocol.md § 6.3).
 *
 * It changes no row, and its result is an error like any other: it enters the digest and is
 * remembered under the request id.
 *
 * The attempts to apply it may have ended local transactions, whose sessions were told that they
 * lost although their write sets stand in later slots.  So the command still counts as a change.
 * How far an attempt came differs between nodes, so a keyed operation counts for its whole table.
 *
 * No state.
 */
#include "postgres.h"

#include "apply/command.h"
#include "apply/execution.h"
#include "apply/failed.h"
#include "apply/store.h"
#include "core/px_table.h"
#include "replicated/parts.h"
#include "replicated/window.h"

static void
note_tables(const PaxosKeyedOp *ops, int n, px_slot slot)
{
	for (int i = 0; i < n; i++)
	{
		uint64 keys[2];

		if (i > 0 && ops[i].table_id == ops[i - 1].table_id)
			continue;
		(void) px_definition_changes(ops[i].table_id, keys);
		paxos_window_note(paxos_execution.working, slot, keys, lengthof(keys));
	}
}

static void
end_set(const PaxosWriteSet *set, px_slot slot, px_node origin)
{
	int n;
	uint64 *keys = paxos_window_keys_of_set(set, &n);

	paxos_window_note(paxos_execution.working, slot, keys, n);
	if (set->n_parts > 0)
		paxos_part_finish(paxos_execution.working, origin, set->parts_of);
}

void
paxos_execute_failed(const PaxosCommand *command, px_slot slot, uint32 index, px_node origin,
					 PaxosCommandResult *result)
{
	const PaxosFailureRecord *record = paxos_failure_record_find(slot, index);

	/* A slot is not applied while this node has a promise for it. */
	PX_ASSERT(px_record_fails(record->state));

	paxos_apply_forget_changed();
	switch (command->kind)
	{
		case PAXOS_COMMAND_KEYED:
			note_tables(&command->u.keyed, 1, slot);
			break;
		case PAXOS_COMMAND_LIST:
			note_tables(command->u.list.ops, command->u.list.n, slot);
			break;
		case PAXOS_COMMAND_TXN:
			note_tables(command->u.txn.then_ops.ops, command->u.txn.then_ops.n, slot);
			note_tables(command->u.txn.else_ops.ops, command->u.txn.else_ops.n, slot);
			break;
		case PAXOS_COMMAND_SET:
			if (!paxos_execution.only_judging)
				end_set(&command->u.set, slot, origin);
			break;
		case PAXOS_COMMAND_FINISH:
			paxos_command_handlers[command->kind].skip(command, slot);
			break;
		case PAXOS_COMMAND_PREPARE:
		case PAXOS_COMMAND_DDL: /* the caller notes its keys whatever becomes of it */
		case PAXOS_COMMAND_VERIFY:
		case PAXOS_COMMAND_ANALYZE:
		case PAXOS_COMMAND_MISSED:
		case PAXOS_COMMAND_SERVER:
		case PAXOS_COMMAND_PART:
			break;
	}

	memset(result, 0, sizeof(*result));
	result->failed = true;
	result->sqlstate = record->sqlstate;
	result->message =
		pstrdup(record->message[0] != '\0' ? record->message : "the command could not be applied");
	result->detail = pstrdup(
		record->state == PX_RECORD_FAILED
			? "No member of the cluster could apply the command, so it had no effect."
			: "An operator has failed the command with paxos_fail_command(), so it had no effect.");
}
