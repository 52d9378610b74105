/*
 * join.h
 *	  Joining, for "run".
 */
#ifndef PAXOSCTL_JOIN_H
#define PAXOSCTL_JOIN_H

#include "address.h"

/*
 * Adds this server, which has a node's certificate and settings already, to the cluster of that member.
 * It replaces the member that has its address, which is options.address with a port.  'state' is from
 * open_for_preparation().
 */
extern void join_without_token(Address member, const char *database, const char *state);

#endif /* PAXOSCTL_JOIN_H */
