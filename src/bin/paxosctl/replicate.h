/*
 * replicate.h
 *	  Replicating the whole server, and the databases that it has already.
 */
#ifndef PAXOSCTL_REPLICATE_H
#define PAXOSCTL_REPLICATE_H

#include <stdbool.h>

/* Both work in the root database, and exit after an error. */
extern void replicate_server(void);
extern void replicate_database(const char *database, bool force);

/* Names the databases of this server that are not replicated, if there are any. */
extern void note_local_databases(void);

#endif /* PAXOSCTL_REPLICATE_H */
