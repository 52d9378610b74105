/*
 * secret.h
 *	  The nodes' shared secret.
 */
#ifndef PAXOSCTL_SECRET_H
#define PAXOSCTL_SECRET_H

#include <stdbool.h>

#include "certificate.h"

/* Call it before giving up root. */
extern void read_secret(void);

/* The key that a new cluster would get from it. */
extern EVP_PKEY *key_of_secret(void);

/* Gives the data directory the secret's authority, and a new certificate.  Exits if its cluster has another secret. */
extern void install_secret(void);

extern bool is_of_our_secret(X509 *certificate);

/* Returns whether this node has changed to the authority of a peer's certificate.  The server must then be reloaded. */
extern bool follow_authority_of(const Certificates *presented);

#endif /* PAXOSCTL_SECRET_H */
