/*
 * call_privileges.h
 *	  Everybody may execute the functions that replace built-in ones (guard/call_privileges.c).
 */
#ifndef PAXOS_GUARD_CALL_PRIVILEGES_H
#define PAXOS_GUARD_CALL_PRIVILEGES_H

#include "nodes/nodes.h"

/* Is this a REVOKE on functions?  After one, the second function restores what PUBLIC needs. */
extern bool paxos_revokes_from_functions(Node *statement);
extern void paxos_replaced_keep_grants(void);

#endif /* PAXOS_GUARD_CALL_PRIVILEGES_H */
