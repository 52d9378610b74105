/*
 * failed.h
 *	  A command that the members have decided not to apply, at its slot (apply/failed.c).  Learner
 *	  only.
 */
#ifndef PAXOS_APPLY_FAILED_H
#define PAXOS_APPLY_FAILED_H

#include "acceptor/failure_record.h"
#include "command/command.h"
#include "command/result.h"

static inline bool
paxos_is_failed_command(px_slot slot, uint32 index)
{
	return paxos_failure_records != NIL && paxos_failure_record_find(slot, index) != NULL;
}

/* In the place of executing such a command. */
extern void paxos_execute_failed(const PaxosCommand *command, px_slot slot, uint32 index,
								 px_node origin, PaxosCommandResult *result);

#endif /* PAXOS_APPLY_FAILED_H */
