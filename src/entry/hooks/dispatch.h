/*
 * dispatch.h
 *	  The first handler of utility statements (hooks/dispatch.c).
 */
#ifndef PAXOS_HOOKS_DISPATCH_H
#define PAXOS_HOOKS_DISPATCH_H

#include "base/hook_call.h"

extern void paxos_dispatch_install(void);
extern PaxosUtilityHandler paxos_dispatch_utility;

extern void paxos_dispatch_before_prepare(void);
extern void paxos_dispatch_at_end(bool committed);

#endif /* PAXOS_HOOKS_DISPATCH_H */
