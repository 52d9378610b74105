/*
 * hold_tables.h
 *	  Before a transaction changes the definition of a table, it keeps the other nodes away from it
 *	  (replicated/held.c).
 */
#ifndef PAXOS_TABLE_LOCKS_HOLD_TABLES_H
#define PAXOS_TABLE_LOCKS_HOLD_TABLES_H

#include "command/command.h"

/*
 * Before a definition of the transaction takes its locks: its tables are held until the transaction
 * ends.  False: another transaction has one of them, and has been waited for.  40001 where that
 * could wait for us.  '*waited_us' as below.
 */
extern bool paxos_hold_tables(const PaxosDdlOp *op, px_usec *waited_us);

#endif /* PAXOS_TABLE_LOCKS_HOLD_TABLES_H */
