/*
 * command_tables.c
 *	  The tables that a command is about: their indexes must be in order before it runs, and sessions
 *	  that wait for a change of one are woken after it.
 *
 * State: what is to be told, in the outcome of the execution (apply/execution.h).
 */
#include "postgres.h"

#include "apply/command_tables.h"
#include "apply/execution.h"
#include "command/command.h"
#include "command/result.h"
#include "leases/lock_queue.h"
#include "tables/library.h"
#include "tables/table.h"

static void
require_order_of_set(const PaxosWriteSet *set)
{
	for (int i = 0; i < set->n_tables; i++)
	{
		if ((set->tables[i].hold & (PAXOS_TABLE_CHANGED | PAXOS_TABLE_LOCKED)) != 0)
			paxos_library_require(set->tables[i].table_id);
	}
	for (int i = 0; i < set->n_steps; i++)
	{
		require_order_of_set(&set->steps[i].rows);
		for (int j = 0; j < set->steps[i].ddl.n_tables; j++)
			paxos_library_require(set->steps[i].ddl.table_ids[j]);
	}
}

static void
require_order_of_list(const PaxosKeyedList *list)
{
	for (int i = 0; i < list->n; i++)
		paxos_library_require(list->ops[i].table_id);
}

void
paxos_touched_require_order(const PaxosCommand *command)
{
	switch (command->kind)
	{
		case PAXOS_COMMAND_KEYED:
			paxos_library_require(command->u.keyed.table_id);
			break;
		case PAXOS_COMMAND_LIST:
			require_order_of_list(&command->u.list);
			break;
		case PAXOS_COMMAND_TXN:
			require_order_of_list(&command->u.txn.comparisons);
			require_order_of_list(&command->u.txn.then_ops);
			require_order_of_list(&command->u.txn.else_ops);
			break;
		case PAXOS_COMMAND_DDL:
			for (int i = 0; i < command->u.ddl.n_tables; i++)
				paxos_library_require(command->u.ddl.table_ids[i]);
			break;
		case PAXOS_COMMAND_VERIFY:
			paxos_library_require(command->u.verify.table_id);
			break;
		case PAXOS_COMMAND_SET:
			require_order_of_set(&command->u.set);
			break;
		case PAXOS_COMMAND_ANALYZE:
		case PAXOS_COMMAND_MISSED:
		case PAXOS_COMMAND_SERVER:
		case PAXOS_COMMAND_PREPARE:
		case PAXOS_COMMAND_FINISH: /* its handler calls this for the stored set */
		case PAXOS_COMMAND_PART:   /* kept until its set comes, which names its tables */
			break;
	}
}

static void
note_changed_row(const PaxosKeyedOp *op)
{
	paxos_change_wait_note(&paxos_execution.outcome->changed, op->table_id);
	paxos_locks_freed(op, &paxos_execution.outcome->freed);
}

static void
note_changed_by_list(const PaxosKeyedList *list, const PaxosResultPart *parts)
{
	for (int i = 0; i < list->n; i++)
	{
		if (parts[i].applied && list->ops[i].verb != PAXOS_VERB_GET)
			note_changed_row(&list->ops[i]);
	}
}

void
paxos_touched_note(const PaxosCommand *command, const PaxosCommandResult *result)
{
	PaxosOutcome *outcome = paxos_execution.outcome;
	const PaxosWriteSet *set = &command->u.set;

	switch (command->kind)
	{
		case PAXOS_COMMAND_KEYED:
			if (result->applied)
				note_changed_row(&command->u.keyed);
			break;
		case PAXOS_COMMAND_LIST:
			note_changed_by_list(&command->u.list, result->parts);
			break;
		case PAXOS_COMMAND_TXN:
			note_changed_by_list(result->applied ? &command->u.txn.then_ops
												 : &command->u.txn.else_ops,
								 result->parts);
			break;
		case PAXOS_COMMAND_SET:
			if (set->n_parts > 0 || PaxosSetDefines(set))
			{
				paxos_change_wait_note_all(&outcome->changed);
				paxos_lock_wait_note_all(&outcome->freed);
			}
			for (int i = 0; i < set->n_tables; i++)
			{
				if ((set->tables[i].hold & (PAXOS_TABLE_CHANGED | PAXOS_TABLE_TRUNCATED)) == 0)
					continue;
				paxos_change_wait_note(&outcome->changed, set->tables[i].table_id);
				if (set->tables[i].table_id == PAXOS_KV_EXPIRY_TABLE_ID) /* the keeper's bell */
					paxos_change_wait_note(&outcome->changed, PAXOS_SESSION_TABLE_ID);
				if (set->tables[i].table_id == PAXOS_LOCK_TABLE_ID)
					paxos_locks_freed_by_set(set, i, &outcome->freed);
			}
			break;
		case PAXOS_COMMAND_DDL:
			if (command->u.ddl.kind != PAXOS_DDL_RAISE)
				paxos_change_wait_note_all(&outcome->changed);
			break;
		default:
			break;
	}
}
