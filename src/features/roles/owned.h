/*
 * owned.h
 *	  DROP OWNED and REASSIGN OWNED in a replicated database (roles/owned.c).
 */
#ifndef PAXOS_ROLES_OWNED_H
#define PAXOS_ROLES_OWNED_H

#include "base/utility.h"

/* Execute the statement, which is about these roles: on all nodes as far as their objects are replicated. */
extern void paxos_owned_execute(PaxosUtility *u, const List *roles);

#endif /* PAXOS_ROLES_OWNED_H */
