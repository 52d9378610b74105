/*
 * taking.h
 *	  Whether a statement takes something from a role (roles/taking.c).  All lists are of String nodes.
 */
#ifndef PAXOS_ROLES_TAKING_H
#define PAXOS_ROLES_TAKING_H

#include "nodes/pg_list.h"

/* The rights that the statement could take, as they are now.  For DROP ROLE, the names of those roles that exist. */
extern List *paxos_role_rights(const Node *stmt);

/* After the statement: those of the former result that are gone. */
extern List *paxos_role_rights_lost(const Node *stmt, const List *before);

/* After the statement: what it has changed, or if it has lost nothing, also relied on.  Statements without a common part commute. */
extern List *paxos_role_parts(const Node *stmt, const List *lost);

#endif /* PAXOS_ROLES_TAKING_H */
