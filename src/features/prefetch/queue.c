/*
 * queue.c
 *	  Rows whose next block is known only when a requested one has been read.
 *
 * The kernel does not tell when a requested block has arrived, so the only way to get it is a read that waits.  Rows
 * therefore advance together: the first one waits, and the blocks of the others arrive meanwhile.
 *
 * State: the caller's.  An error costs only the row that has raised it.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "utils/memutils.h"

#include "prefetch/queue.h"

/* Empties the row unless it is to be advanced again; also if that raises an error. */
static void
advance_row(PaxosLook *look, const PaxosPrefetchQueue *queue, px_slot slot, PaxosPrefetchRow *row)
{
	MemoryContext cxt =
		AllocSetContextCreate(CurrentMemoryContext, "paxos prefetch row", ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(cxt);
	PaxosPrefetchRow next = *row;
	int requests = paxos_look_requests(look);

	CHECK_FOR_INTERRUPTS();
	*row = (PaxosPrefetchRow){0};
	if (paxos_prefetch_row_advance(look, &next))
		*row = next;
	if (queue->on_request != NULL && paxos_look_requests(look) > requests)
		queue->on_request(slot);
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(cxt);
}

void
paxos_prefetch_keep_from(PaxosPrefetchQueue *queue, px_slot slot)
{
	int kept = 0;

	for (int i = 0; i < queue->n; i++)
	{
		if (queue->waiting[i].slot >= slot && queue->waiting[i].row.table_id != 0)
			queue->waiting[kept++] = queue->waiting[i];
		else
			MemoryContextDelete(queue->waiting[i].cxt);
	}
	queue->n = kept;
}

void
paxos_prefetch_advance(PaxosLook *look, PaxosPrefetchQueue *queue, px_slot slot)
{
	int requests = paxos_look_requests(look);

	for (int i = 0;
		 i < queue->n && (queue->waiting[i].slot <= slot || paxos_look_requests(look) > requests);
		 i++)
		advance_row(look, queue, queue->waiting[i].slot, &queue->waiting[i].row);
	paxos_prefetch_keep_from(queue, 0);
}

void
paxos_prefetch_finish(PaxosLook *look, PaxosPrefetchQueue *queue)
{
	while (queue->n > 0)
		paxos_prefetch_advance(look, queue, PG_UINT64_MAX);
}

static void
add(PaxosLook *look, PaxosPrefetchQueue *queue, px_slot slot, PaxosPrefetchRow row)
{
	MemoryContext caller;

	while (queue->n == PAXOS_PREFETCH_ROWS)
		paxos_prefetch_advance(look, queue, PG_UINT64_MAX);
	advance_row(look, queue, slot, &row);
	if (row.table_id == 0)
		return;
	caller = MemoryContextSwitchTo(
		AllocSetContextCreate(queue->cxt, "paxos waiting row", ALLOCSET_SMALL_SIZES));
	paxos_prefetch_row_keep(look, &row);
	queue->waiting[queue->n].slot = slot;
	queue->waiting[queue->n].row = row;
	queue->waiting[queue->n++].cxt = MemoryContextSwitchTo(caller);
}

void
paxos_prefetch_add_rows(PaxosLook *look, PaxosPrefetchQueue *queue, px_slot slot,
						const PaxosWriteSet *body, int from, int to)
{
	for (int i = from; i < to; i++)
		add(look, queue, slot, paxos_prefetch_row_of_set(body, i));
}

static void
add_list(PaxosLook *look, PaxosPrefetchQueue *queue, px_slot slot, const PaxosKeyedList *list)
{
	for (int i = 0; i < list->n; i++)
		add(look, queue, slot, paxos_prefetch_row_of_op(&list->ops[i]));
}

void
paxos_prefetch_add_ops(PaxosLook *look, PaxosPrefetchQueue *queue, px_slot slot,
					   const PaxosCommand *command)
{
	if (command->kind == PAXOS_COMMAND_KEYED)
		add(look, queue, slot, paxos_prefetch_row_of_op(&command->u.keyed));
	else if (command->kind == PAXOS_COMMAND_LIST)
		add_list(look, queue, slot, &command->u.list);
	else if (command->kind == PAXOS_COMMAND_TXN)
	{
		add_list(look, queue, slot, &command->u.txn.comparisons);
		add_list(look, queue, slot, &command->u.txn.then_ops);
		add_list(look, queue, slot, &command->u.txn.else_ops);
	}
}

int
paxos_prefetch_count_ops(const PaxosCommand *command)
{
	if (command->kind == PAXOS_COMMAND_TXN)
		return command->u.txn.comparisons.n + command->u.txn.then_ops.n + command->u.txn.else_ops.n;
	return command->kind == PAXOS_COMMAND_LIST ? command->u.list.n
											   : command->kind == PAXOS_COMMAND_KEYED;
}
