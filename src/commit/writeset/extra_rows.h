/*
 * extra_rows.h
 *	  The rows of a write set that belong to no table (writeset/extra_rows.c).
 */
#ifndef PAXOS_WRITESET_EXTRA_ROWS_H
#define PAXOS_WRITESET_EXTRA_ROWS_H

#include "command/command.h"

/* Why a transaction that changes no consensus table is proposed for such a row. */
typedef enum PaxosExtraRowNeed
{
	PAXOS_EXTRA_NEVER,
	PAXOS_EXTRA_UNLESS_LOCAL, /* unless it has changed local tables */
	PAXOS_EXTRA_ALWAYS
} PaxosExtraRowNeed;

/* Numbers that give the order of a transaction's changes and extra rows. */
extern uint64 paxos_next_serial(void);

/* Copies a row with PAXOS_NO_TABLE.  It is forgotten if its subtransaction rolls back. */
extern void paxos_extra_row_add(const PaxosSetRow *row, PaxosExtraRowNeed need);

/* The greatest among the transaction's extra rows. */
extern PaxosExtraRowNeed paxos_extra_rows_need(void);

/* The next row that has not been sent, if it was added before that serial number; otherwise NULL. */
extern const PaxosSetRow *paxos_extra_row_take(uint64 before, Size *bytes);

extern void paxos_extra_rows_at_rollback(SubTransactionId ended);
extern void paxos_extra_rows_forget(void);

#endif /* PAXOS_WRITESET_EXTRA_ROWS_H */
