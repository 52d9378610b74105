/*
 * grant_option.h
 *	  The objects on which a GRANT or REVOKE of the current user can have an effect (privileges/grant_option.c).
 */
#ifndef PAXOS_PRIVILEGES_GRANT_OPTION_H
#define PAXOS_PRIVILEGES_GRANT_OPTION_H

#include "nodes/pg_list.h"

/* These take and return a list of ObjectAddress *, and a list of OIDs. */
extern List *paxos_grantable_objects(List *objects);
extern List *paxos_grantable_relations(List *relids);

#endif /* PAXOS_PRIVILEGES_GRANT_OPTION_H */
