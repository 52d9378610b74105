/*
 * keyed_row.h
 *	  Keyed operations against the local tables (keyed/keyed_row.c).  Learner only.
 */
#ifndef PAXOS_KEYED_KEYED_ROW_H
#define PAXOS_KEYED_KEYED_ROW_H

#include "apply/open_table.h"
#include "command/command.h"
#include "command/result.h"

extern void paxos_apply_keyed(PaxosApply *apply, const PaxosKeyedOp *op, bool want_previous,
							  PaxosCommandResult *result);

/* The operations of a list, each on what those before it left.  An error of any is
 * the whole list's. */
extern void paxos_apply_list(PaxosApply *apply, const PaxosKeyedList *list, bool want_previous,
							 PaxosCommandResult *result);

/* Guards, and the operations of one of two lists; 'applied' says whether they held. */
extern void paxos_apply_txn(PaxosApply *apply, const PaxosTxn *txn, bool want_previous,
							PaxosCommandResult *result);

#endif /* PAXOS_KEYED_KEYED_ROW_H */
