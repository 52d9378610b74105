/*
 * clients.h
 *	  The clients of a node that is draining (drain/clients.c).
 */
#ifndef PAXOS_DRAIN_CLIENTS_H
#define PAXOS_DRAIN_CLIENTS_H

#include "libpq/libpq-be.h"

/* At the end of authentication.  Raises FATAL for a client that must go elsewhere. */
extern void paxos_drain_admit(const Port *port);

/* Before each statement.  Raises FATAL instead of beginning a transaction on a node that is draining. */
extern void paxos_drain_before_statement(void);

/* When the client has been sent ReadyForQuery. */
extern void paxos_drain_after_request(void);

/* This session stays, however often the node is drained. */
extern void paxos_drain_spare_session(void);

typedef struct PaxosClientCount
{
	int working; /* in a transaction */
	int leaving; /* told to disconnect */
} PaxosClientCount;

/* Disconnects the idle clients, and counts who is left.  The node must be draining. */
extern PaxosClientCount paxos_drain_dismiss_clients(void);

extern Size paxos_drain_clients_shmem_size(void);
extern void paxos_drain_clients_shmem_init(void);

#endif /* PAXOS_DRAIN_CLIENTS_H */
