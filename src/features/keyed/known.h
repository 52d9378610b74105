/*
 * known.h
 *	  Conditions that not every node would decide alike, decided beforehand for the values that
 *	  their columns have (keyed/known.c).
 */
#ifndef PAXOS_KEYED_KNOWN_H
#define PAXOS_KEYED_KNOWN_H

#include "utils/relcache.h"

#include "command/command.h"
#include "command/result.h"
#include "keyed/columns.h"

/*
 * The operation is complete but for op->known, which is made here from the row as it is on this
 * node.  'rel' is its table, which the caller may read so far.
 */
extern void paxos_known_look(PaxosKeyedOp *op, PaxosApiTable *t, Relation rel);

/*
 * After a failure with 40001: learn of the value that was met, and look again.  False: that was
 * not why, or a table has changed since, and the command is to be made anew as a whole.
 */
extern bool paxos_known_learn(PaxosCommand *command, const PaxosCommandResult *result);

#endif /* PAXOS_KEYED_KNOWN_H */
