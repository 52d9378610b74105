/*
 * joining.h
 *	  The clients of a container that has not finished joining its cluster (drain/joining.c).
 */
#ifndef PAXOS_DRAIN_JOINING_H
#define PAXOS_DRAIN_JOINING_H

#include "libpq/libpq-be.h"

/* At the end of authentication, whether it has succeeded or not.  Raises FATAL for a client that must go elsewhere. */
extern void paxos_refuse_until_joined(const Port *port, int status);

#endif /* PAXOS_DRAIN_JOINING_H */
