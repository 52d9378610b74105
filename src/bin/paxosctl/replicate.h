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

/* Converts "postgres" and ends its sessions, unless it is replicated or missing.  Warns if it is not fit for that. */
extern void replicate_default_database(void);

/* Names the databases of this server that are not replicated, if there are any. */
extern void note_local_databases(void);

#endif /* PAXOSCTL_REPLICATE_H */
