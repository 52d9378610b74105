/*
 * sponsor.h
 *	  A joining server's connection to the member that has invited it.
 */
#ifndef PAXOSCTL_SPONSOR_H
#define PAXOSCTL_SPONSOR_H

#include "database.h"
#include "token.h"

typedef struct Sponsor
{
	Token token;
	X509 *authority;         /* the one of the token, which may have been replaced since */
	Certificates *presented; /* the sponsor's own certificate, and the chain */
	PGconn *conn;
	bool as_node; /* the connection is that of a node, not of the invitation */

	/* The terms of the invitation. */
	bool invited; /* false if it does not exist any more */
	bool voter;
	int replaces; /* a node id, or 0 */
} Sponsor;

/* Verifies the member, logs in, and reads the terms.  Changes nothing. */
extern void meet_sponsor(Sponsor *sponsor);

/* Returns the node id, or NULL.  Before connect_as_node(), it knows only those older than the token. */
extern const char *member_with_conninfo(const Sponsor *sponsor, const char *conninfo);

/* Does this server have the key of the sponsor's current authority?  Without a token, it has. */
extern bool has_authority(const Sponsor *sponsor);

/* Uses up the token, and stores the cluster's authority on this server. */
extern void redeem_token(Sponsor *sponsor);

/* Needs the node's certificate. */
extern void connect_as_node(Sponsor *sponsor);

extern void close_invitation(Sponsor *sponsor);
extern _Noreturn void fail_token_not_accepted(const char *detail);

#endif /* PAXOSCTL_SPONSOR_H */
