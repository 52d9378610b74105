/*
 * drain.h
 *	  Draining the node before its server stops.
 */
#ifndef PAXOSCTL_DRAIN_H
#define PAXOSCTL_DRAIN_H

#include "cluster.h"

typedef struct Drained
{
	const char *error; /* NULL if the call has worked */
	int open_transactions;
	bool handed_over;
} Drained;

typedef enum Purpose
{
	DRAIN, /* also passes in a cluster of one or two whose voters all work */
	RESTART
} Purpose;

/* Exits if the cluster, or that of a further database, would lose its majority when this server stops, unless --force is given. */
extern void check_majority_stays(const Cluster *cluster, Purpose purpose);

/*
 * Drains the node of the connection's database, and waits so long for open transactions.  The hand-over can take a few
 * seconds more.  It never exits, but prints warnings, so that the caller can stop the server in any case.
 */
extern Drained drain_node(PGconn *conn, long seconds);

/* Returns whether the node was draining.  Never exits. */
extern bool undrain_node(PGconn *conn);

/* The same in each of these databases of the server.  The list ends with NULL. */
extern void undrain_databases(const char **names);

#endif /* PAXOSCTL_DRAIN_H */
