/*
 * route.h
 *	  A utility statement is sent through the log, refused, or executed on this node (hooks/route.c).
 */
#ifndef PAXOS_HOOKS_ROUTE_H
#define PAXOS_HOOKS_ROUTE_H

#include "base/hook_call.h"

extern void paxos_route_statement(PaxosUtility *u);

/* After a local statement about an extension, which a snapshot must be able to copy. */
extern void paxos_route_check_extensions(const Node *parse);

#endif /* PAXOS_HOOKS_ROUTE_H */
