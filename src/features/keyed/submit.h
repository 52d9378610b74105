/*
 * submit.h
 *	  Sending a command of one statement and waiting for its result; again as long as a transaction holds
 *	  the table.
 */
#ifndef PAXOS_KEYED_SUBMIT_H
#define PAXOS_KEYED_SUBMIT_H

#include "command/command.h"
#include "command/result.h"

/* 25001 where an effect could be rolled back and stay; else ready to submit. */
extern void paxos_begin_write(const char *what);

/*
 * Send a command and wait (paxos_submit() says what may be raised); returns the deciding
 * slot.  What it answered is the caller's to look at.
 */
extern px_slot paxos_submit_command(const PaxosCommand *command, PaxosCommandResult *result);

/* The same for a command about leases or locks. */
extern px_slot paxos_submit_urgent(const PaxosCommand *command, PaxosCommandResult *result);

#endif /* PAXOS_KEYED_SUBMIT_H */
