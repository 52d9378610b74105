/*
 * row_hint.h
 *	  Where the learner has put a row (apply/row_hint.c).
 */
#ifndef PAXOS_APPLY_ROW_HINT_H
#define PAXOS_APPLY_ROW_HINT_H

#include "access/skey.h"

#include "apply/open_table.h"

/* True: t->found is the row with this primary key.  False says nothing of the row: the index must be asked. */
extern bool paxos_row_hint_follow(PaxosApplyTable *t, ScanKeyData *keys);

/* t->fresh has been stored in the place of the row that was last looked for. */
extern void paxos_row_hint_leave(const PaxosApplyTable *t);

#endif /* PAXOS_APPLY_ROW_HINT_H */
