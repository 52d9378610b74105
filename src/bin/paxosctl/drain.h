/*
 * drain.h
 *	  Draining the node before its server stops.
 */
#ifndef PAXOSCTL_DRAIN_H
#define PAXOSCTL_DRAIN_H

#include "database.h"

typedef struct Drained
{
	const char *error; /* NULL if the call has worked */
	int open_transactions;
	bool handed_over;
} Drained;

/*
 * Drains the node of the connection's database, and waits so long for open transactions.  The hand-over can take a few
 * seconds more.  It never exits, but prints warnings, so that the caller can stop the server in any case.
 */
extern Drained drain_node(PGconn *conn, long seconds);

/* Returns whether the node was draining.  Never exits. */
extern bool undrain_node(PGconn *conn);

#endif /* PAXOSCTL_DRAIN_H */
