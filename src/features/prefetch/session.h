/*
 * session.h
 *	  A session reads the rows of its keyed operations before it sends them (prefetch/session.c).
 */
#ifndef PAXOS_PREFETCH_SESSION_H
#define PAXOS_PREFETCH_SESSION_H

#include "command/command.h"

/* Does nothing for other commands, or while the rows are in memory.  Keeps no lock. */
extern void paxos_prefetch_before_sending(const PaxosCommand *command);

#endif /* PAXOS_PREFETCH_SESSION_H */
