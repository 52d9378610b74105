/*
 * keyed_op.h
 *	  Keyed operations on the extension's own tables of sessions and locks, put together in C
 *	  (leases/keyed_op.c).
 */
#ifndef PAXOS_LEASES_KEYED_OP_H
#define PAXOS_LEASES_KEYED_OP_H

#include "command/command.h"
#include "command/result.h"

/* Columns, as src/sql/1.1/70-session.sql makes them. */
enum
{
	PAXOS_KEEPER_NODE = 1,
	PAXOS_KEEPER_BEAT
};

enum
{
	PAXOS_SESSION_ID = 1,
	PAXOS_SESSION_ENDED,
	PAXOS_SESSION_NODE,
	PAXOS_SESSION_KEPT,
	PAXOS_SESSION_CONNECTION,
	PAXOS_SESSION_TTL_MS,
	PAXOS_SESSION_ROLE,
	PAXOS_SESSION_LABEL
};

/* Another operation at the end of a list; good until the next is added. */
extern PaxosKeyedOp *paxos_row_op(PaxosKeyedList *list, PaxosVerb verb, int64 table_id);

/*
 * What it says of columns; text as the type's output function writes it, NULL: a null.  The key's columns
 * come first, in its order.  A row to insert has all columns, those of the key too.
 */
extern void paxos_row_key(PaxosKeyedOp *op, AttrNumber column, const char *text);
extern void paxos_row_value(PaxosKeyedOp *op, AttrNumber column, const char *text);
extern void paxos_row_set(PaxosKeyedOp *op, AttrNumber column, PaxosSetOp how, const char *text);
extern void paxos_row_where(PaxosKeyedOp *op, AttrNumber column, const char *text);

/* int64 as text, palloc'd. */
extern char *paxos_row_int(int64 value);

/*
 * Send a command of kind TXN and wait; errors as of paxos_submit(), or what the command failed with.
 * 'result' says of each operation of the list that ran whether it was applied.
 */
extern void paxos_row_submit(const PaxosTxn *txn, PaxosCommandResult *result);

/*
 * The same of a session whose transaction may hold locks that the learner needs: errors as of
 * paxos_submit_part(), 40001 among them, never "unknown".  What has been sent may still take effect, so the
 * caller sees to it that this does no harm.
 */
extern void paxos_row_submit_part(const PaxosTxn *txn, PaxosCommandResult *result);

#endif /* PAXOS_LEASES_KEYED_OP_H */
