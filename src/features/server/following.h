/*
 * following.h
 *	  The members of a further database follow those of the root, by their ids (server/following.c).  All in that database.
 */
#ifndef PAXOS_SERVER_FOLLOWING_H
#define PAXOS_SERVER_FOLLOWING_H

#include "server/further.h"

/* With the connection strings of this database. */
extern PaxosMemberList *paxos_members_of_root(const PaxosRootView *root);

/* A member that has not been heard in this database speaks what all members of the root speak. */
extern void paxos_note_versions_of_root(const PaxosRootView *root);

/* On the leader: proposes the root's members, or a step towards them.  False if they agree; 57P03 if no step is possible yet. */
extern bool paxos_follow_root(const PaxosMemberList *before, const PaxosRootView *root);

#endif /* PAXOS_SERVER_FOLLOWING_H */
