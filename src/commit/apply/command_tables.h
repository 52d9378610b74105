/*
 * command_tables.h
 *	  The tables that a command is about (apply/command_tables.c).  Learner only.
 */
#ifndef PAXOS_APPLY_COMMAND_TABLES_H
#define PAXOS_APPLY_COMMAND_TABLES_H

#include "command/command.h"
#include "command/result.h"

/*
 * No row is looked up through an index that may be out of order.  The tables are asked
 * about before any is locked: whoever rebuilds the indexes has it locked, too.
 */
extern void paxos_touched_require_order(const PaxosCommand *command);

/* For sessions that sleep until then: a table too many wakes one for nothing. */
extern void paxos_touched_note(const PaxosCommand *command, const PaxosCommandResult *result);

#endif /* PAXOS_APPLY_COMMAND_TABLES_H */
