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

#endif /* PAXOS_GUARD_RESERVE_H */
