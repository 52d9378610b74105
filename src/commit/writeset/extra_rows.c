/*
 * extra_rows.c
 *	  The rows of a write set that belong to no table: logical messages, and the progress of a subscription.
 *
 * They are kept beside the captured changes, because a message must not make a write set of a transaction that is
 * prepared, or that changes local or foreign tables.  The two lists are merged by serial numbers when a step or the set is
 * assembled.
 *
 * State: the list, in memory of the transaction.
 */
#include "postgres.h"

#include "access/xact.h"
#include "utils/memutils.h"

#include "values/row_size.h"
#include "writeset/extra_rows.h"

typedef struct ExtraRow
{
	PaxosSetRow row;
	Size bytes;
	PaxosExtraRowNeed need;
	uint64 serial;
	SubTransactionId added_in;
	SubTransactionId taken_in; /* the step that has it is rolled back with this */
} ExtraRow;

static List *rows = NIL;
static int n_taken = 0;

uint64
paxos_next_serial(void)
{
	static uint64 serial = 0;

	return ++serial;
}

void
paxos_extra_row_add(const PaxosSetRow *row, PaxosExtraRowNeed need)
{
	MemoryContext caller = MemoryContextSwitchTo(CurTransactionContext);
	ExtraRow *extra = palloc(sizeof(ExtraRow));

	*extra = (ExtraRow){*row, PAXOS_PART_ROW_BYTES, need, paxos_next_serial(),
						GetCurrentSubTransactionId()};
	extra->row.row = palloc(sizeof(PaxosColumn) * row->n_row);
	for (int i = 0; i < row->n_row; i++)
	{
		extra->row.row[i] = row->row[i];
		extra->row.row[i].text = pstrdup(row->row[i].text);
		extra->bytes += PAXOS_PART_COLUMN_BYTES + paxos_command_text_bytes(row->row[i].text);
	}
	MemoryContextSwitchTo(TopTransactionContext);
	rows = lappend(rows, extra);
	MemoryContextSwitchTo(caller);
}

PaxosExtraRowNeed
paxos_extra_rows_need(void)
{
	PaxosExtraRowNeed need = PAXOS_EXTRA_NEVER;
	ListCell *lc;

	foreach (lc, rows)
		need = Max(need, ((ExtraRow *) lfirst(lc))->need);
	return need;
}

const PaxosSetRow *
paxos_extra_row_take(uint64 before, Size *bytes)
{
	ExtraRow *extra = n_taken < list_length(rows) ? list_nth(rows, n_taken) : NULL;

	if (extra == NULL || extra->serial >= before)
		return NULL;
	n_taken++;
	extra->taken_in = GetCurrentSubTransactionId();
	*bytes = extra->bytes;
	return &extra->row;
}

void
paxos_extra_rows_at_rollback(SubTransactionId ended)
{
	while (n_taken > 0 && ((ExtraRow *) list_nth(rows, n_taken - 1))->taken_in >= ended)
		n_taken--;
	while (rows != NIL && ((ExtraRow *) llast(rows))->added_in >= ended)
		rows = list_delete_last(rows);
}

void
paxos_extra_rows_forget(void)
{
	rows = NIL;
	n_taken = 0;
}
