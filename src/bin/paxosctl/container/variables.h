/*
 * variables.h
 *	  What the environment tells "run" and "probe".
 */
#ifndef PAXOSCTL_VARIABLES_H
#define PAXOSCTL_VARIABLES_H

#include <openssl/evp.h>

#include "address.h"

typedef struct Container
{
	const char *directory; /* the data directory, as an absolute path */
	const char *database;
	const char *superuser;
	const char *password; /* NULL if none is given */

	/* The rest is for "run" only. */
	const Address *peers;
	int n_peers;
	const Address *self; /* one of them */
	const char *peers_text;
	EVP_PKEY *authority_key;
	long drain_seconds;
} Container;

extern Container container;

/* Both exit if a variable is wrong.  The second includes the first.  They read files, so call them before giving up root. */
extern void read_login_variables(void);
extern void read_container_variables(void);

/* Makes open_server() log in as the superuser.  Not for a process that starts the server, which would inherit the password. */
extern void use_container_login(void);

#endif /* PAXOSCTL_VARIABLES_H */
