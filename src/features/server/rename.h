/*
 * rename.h
 *	  A further database gets the name that the root's log has for it (server/rename.c).
 */
#ifndef PAXOS_SERVER_RENAME_H
#define PAXOS_SERVER_RENAME_H

#include "base/places.h"

/* For the launcher.  Returns whether it has taken a step, which has changed the place. */
extern bool paxos_rename_follow(int cluster, PaxosDatabasePlace *place, const char *name);

#endif /* PAXOS_SERVER_RENAME_H */
