/*
 * idle.h
 *	  Sessions that are idle in a transaction in the learner's way (writeset/idle.c).
 */
#ifndef PAXOS_WRITESET_IDLE_H
#define PAXOS_WRITESET_IDLE_H

#include "base/hook_call.h"

/*
 * Session: the error at hand only says that the block has failed, and the client has not heard
 * yet that it was ended here.  Asked once, for with this error it hears.
 */
extern bool paxos_idle_explains_error(void);

extern void paxos_idle_install(void);
extern PaxosUtilityHandler paxos_idle_utility;

extern void paxos_idle_after_rollback(void);

#endif /* PAXOS_WRITESET_IDLE_H */
