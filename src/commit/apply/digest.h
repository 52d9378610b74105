/*
 * digest.h
 *	  The running digest over what commands did (apply/digest.c).
 */
#ifndef PAXOS_APPLY_DIGEST_H
#define PAXOS_APPLY_DIGEST_H

#include "command/command.h"
#include "command/result.h"

/* With one more command and its result folded in; command: NULL if it could not be decoded. */
extern uint64 paxos_digest_command(uint64 digest, const PaxosCommand *command,
								   const PaxosCommandResult *r);

#endif /* PAXOS_APPLY_DIGEST_H */
