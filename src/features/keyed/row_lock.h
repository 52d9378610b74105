/*
 * row_lock.h
 *	  Cluster-wide row locks for keyed operations (keyed/row_lock.c).
 */
#ifndef PAXOS_KEYED_ROW_LOCK_H
#define PAXOS_KEYED_ROW_LOCK_H

#include "utils/relcache.h"

#include "command/command.h"

/* Can all that the operation may change be locked before it is sent?  If not, a write set should do the work. */
extern bool paxos_keyed_can_lock(Relation rel, const PaxosKeyedOp *op);

/*
 * Waits until no transaction holds a row that the command changes, if paxos.row_locks asks for that.
 * Returns the command locks of its tables, for paxos_command_unlock().
 */
extern List *paxos_keyed_lock(const PaxosCommand *command);

#endif /* PAXOS_KEYED_ROW_LOCK_H */
