/*
 * transaction.h
 *	  Definitions inside transactions, where they are issued (architecture.md § 6).
 */
#ifndef PAXOS_DDL_ORIGIN_TRANSACTION_H
#define PAXOS_DDL_ORIGIN_TRANSACTION_H

#include "command/command.h"

/* In an attempt (ddl/origin/retry.c): the statement is part of a transaction, and there is one attempt. */
extern bool paxos_ddl_in_transaction;

/* ALTER TABLE is computing or checking rows (ddl/origin/rewrite.c), with functions that cannot run DDL. */
extern bool paxos_ddl_computes_rows;

/*
 * Carry a part of a transaction out, and keep it for the commit.  False: what it was tried on was changed, or is held, and nothing was
 * done.  '*waited_us': paxos_held_wait().
 */
extern bool paxos_ddl_define(const PaxosDdlOp *op, px_usec *waited_us);

/* Is it about what the running transaction has made, changed or holds, and nobody else has so? */
extern bool paxos_ddl_needs_own(const PaxosDdlOp *op);

#endif /* PAXOS_DDL_ORIGIN_TRANSACTION_H */
