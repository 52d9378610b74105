/*
 * keyed_op.c
 *	  Keyed operations on the extension's own tables of sessions and locks, put together in C.
 *
 * They are what paxos_txn() makes of JSON.  Nobody's privileges are asked, for nobody but the extension
 * writes these tables; whoever may call its functions is checked there.
 *
 * No state.
 */
#include "postgres.h"

#include "utils/builtins.h"

#include "command/result.h"
#include "keyed/submit.h"
#include "leases/keyed_op.h"
#include "session/wait.h"

PaxosKeyedOp *
paxos_row_op(PaxosKeyedList *list, PaxosVerb verb, int64 table_id)
{
	PaxosKeyedOp *op;

	list->ops = list->ops == NULL ? palloc_array(PaxosKeyedOp, 1)
								  : repalloc(list->ops, sizeof(PaxosKeyedOp) * (list->n + 1));
	op = &list->ops[list->n++];
	memset(op, 0, sizeof(*op));
	op->verb = verb;
	op->table_id = table_id;
	return op;
}

static void
add_column(PaxosColumn **at, int *n, AttrNumber column, uint8 how, const char *text)
{
	*at =
		*at == NULL ? palloc_array(PaxosColumn, 1) : repalloc(*at, sizeof(PaxosColumn) * (*n + 1));
	(*at)[*n].attnum = column;
	(*at)[*n].op = how;
	(*at)[*n].isnull = text == NULL;
	(*at)[*n].text = pstrdup(text == NULL ? "" : text);
	(*n)++;
}

void
paxos_row_key(PaxosKeyedOp *op, AttrNumber column, const char *text)
{
	add_column(&op->key, &op->n_key, column, PAXOS_VALUE_GIVEN, text);
}

void
paxos_row_value(PaxosKeyedOp *op, AttrNumber column, const char *text)
{
	add_column(&op->row, &op->n_row, column, PAXOS_VALUE_GIVEN, text);
}

void
paxos_row_set(PaxosKeyedOp *op, AttrNumber column, PaxosSetOp how, const char *text)
{
	add_column(&op->sets, &op->n_sets, column, how, text);
}

void
paxos_row_where(PaxosKeyedOp *op, AttrNumber column, const char *text)
{
	add_column(&op->conditions, &op->n_conditions, column, PAXOS_COND_EQ, text);
}

char *
paxos_row_int(int64 value)
{
	char *text = palloc(MAXINT8LEN + 1);

	pg_lltoa(value, text);
	return text;
}

void
paxos_row_submit(const PaxosTxn *txn, PaxosCommandResult *result)
{
	PaxosCommand command = {0};

	command.kind = PAXOS_COMMAND_TXN;
	command.u.txn = *txn;
	(void) paxos_submit_urgent(&command, result);
	if (result->failed)
		paxos_result_raise(result);
}

void
paxos_row_submit_part(const PaxosTxn *txn, PaxosCommandResult *result)
{
	PaxosCommand command = {.kind = PAXOS_COMMAND_TXN, .u.txn = *txn};
	bool decided = paxos_command_decided;
	Size len;
	char *bytes = paxos_command_encode(&command, &len);
	char *answer = paxos_submit_part(bytes, len, true, &len);

	paxos_command_decided = decided;
	if (!paxos_result_decode(answer, len, result))
		ereport(ERROR, (errcode(ERRCODE_DATA_CORRUPTED),
						errmsg("the result of a command cannot be read")));
	if (result->failed)
		paxos_result_raise(result);
}
