/*
 * guard.h
 *	  The first handler of utility statements (hooks/guard.c).
 */
#ifndef PAXOS_HOOKS_GUARD_H
#define PAXOS_HOOKS_GUARD_H

#include "base/hook_call.h"

extern void paxos_guard_install(void);
extern PaxosUtilityHandler paxos_guard_utility;

extern void paxos_guard_before_prepare(void);
extern void paxos_guard_at_end(bool committed);

#endif /* PAXOS_HOOKS_GUARD_H */
