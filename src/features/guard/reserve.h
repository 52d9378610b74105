/*
 * reserve.h
 *	  Clients cannot keep the other nodes out: the last free connections of a
 *	  member are for nodes.
 */
#ifndef PAXOS_GUARD_RESERVE_H
#define PAXOS_GUARD_RESERVE_H

#include "libpq/libpq-be.h"

/* After a successful authentication: FATAL if the connection would take one that is kept for nodes. */
extern void paxos_reserve_admit(const Port *port);

/* Is the role this one, or a member of it?  Works during authentication. */
extern bool paxos_role_belongs(Oid role, Oid to);

#endif /* PAXOS_GUARD_RESERVE_H */
