/*
 * preload.h
 *	  Changes of shared_preload_libraries on a member (config/preload.c).
 */
#ifndef PAXOS_CONFIG_PRELOAD_H
#define PAXOS_CONFIG_PRELOAD_H

#include "base/hook_call.h"

#define PAXOS_PRELOAD_SETTING "shared_preload_libraries"

/* Raises an error if the list lacks paxos_ext.  NULL stands for the list that is left after ALTER SYSTEM RESET. */
extern void paxos_preload_check(const char *list);

extern PaxosUtilityHandler paxos_preload_utility;

#endif /* PAXOS_CONFIG_PRELOAD_H */
