/*
 * guard.h
 *	  Consensus tables change through the log alone: statements that can go
 *	  that way are sent there, everything else is refused here.
 */
#ifndef PAXOS_HOOKS_GUARD_H
#define PAXOS_HOOKS_GUARD_H

#include "base/hook_call.h"

/* Statements that are sent on, let pass, or refused. */
extern void paxos_guard_install(void); /* hooks/guard.c */
extern PaxosUtilityHandler paxos_guard_utility;

extern void paxos_guard_before_prepare(void);
extern void paxos_guard_at_end(bool committed);

#endif /* PAXOS_HOOKS_GUARD_H */
