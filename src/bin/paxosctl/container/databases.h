/*
 * databases.h
 *	  The further databases of a container's server.
 */
#ifndef PAXOSCTL_DATABASES_H
#define PAXOSCTL_DATABASES_H

#include "database.h"

/*
 * Before the node forms a cluster, or joins that of the member.  If the server needs other settings, they ask "run" for
 * a restart, and exit.
 */
extern void prepare_databases_for_forming(void);
extern void prepare_databases_for_joining(PGconn *member);

/* After it has formed one.  Can be repeated. */
extern void replicate_initial_databases(void);

/* On a new volume that joins.  The server's connection must be to template1. */
extern void discard_initial_databases(PGconn *member);
extern void drop_initial_database(const char *database);

#endif /* PAXOSCTL_DATABASES_H */
