/*
 * handshake.h
 *	  The certificates that a PostgreSQL server presents.
 */
#ifndef PAXOSCTL_HANDSHAKE_H
#define PAXOSCTL_HANDSHAKE_H

#include <openssl/x509.h>

#include "address.h"

typedef struct Handshake
{
	bool connected;         /* something accepted the TCP connection */
	STACK_OF(X509) * chain; /* the server's own certificate first; NULL after an error */
	const char *error;
} Handshake;

/* The chain is NOT verified. */
extern Handshake shake_hands(Address address);

#endif /* PAXOSCTL_HANDSHAKE_H */
