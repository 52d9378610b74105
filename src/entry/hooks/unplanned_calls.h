/*
 * unplanned_calls.h
 *	  Calls of replaced functions in expressions that bypass the planner (hooks/unplanned_calls.c).
 */
#ifndef PAXOS_HOOKS_UNPLANNED_CALLS_H
#define PAXOS_HOOKS_UNPLANNED_CALLS_H

#include "base/hook_call.h"

extern PaxosUtilityHandler paxos_unplanned_calls_utility;
extern PaxosAccessHandler paxos_unplanned_calls_access;

#endif /* PAXOS_HOOKS_UNPLANNED_CALLS_H */
