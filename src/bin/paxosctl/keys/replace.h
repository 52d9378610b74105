/*
 * replace.h
 *	  Replacing the certificate authority of a running cluster.
 */
#ifndef PAXOSCTL_KEYS_REPLACE_H
#define PAXOSCTL_KEYS_REPLACE_H

#include "database.h"

#define REVOKE_KEYS_STEP "replace the keys of all members, if that is possible now"

/*
 * After a removal: replaces the authority, or says why that is still due.  The connection string is that of the removed
 * server if it is running, and otherwise NULL.
 */
extern void revoke_keys(const char *conninfo);

/* For a server that joins.  While a replacement is unfinished, the members trust more than one authority. */
extern void adopt_trusted_authorities(PGconn *member);

#endif /* PAXOSCTL_KEYS_REPLACE_H */
