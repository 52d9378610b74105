/*
 * token.h
 *	  The token that "invite" prints and "join" reads.
 */
#ifndef PAXOSCTL_TOKEN_H
#define PAXOSCTL_TOKEN_H

#include "address.h"
#include "certificate.h"

typedef struct Token
{
	Fingerprint authority;
	unsigned char id[8];        /* names the invitation's role; not secret */
	unsigned char password[24]; /* of that role */
	Address sponsor;            /* the member that has the invitation */
	const char *database;
} Token;

extern const char *encode_token(const Token *token);

/* Does the text have a token in it, or enough of one to give away part of its secret? */
extern bool contains_token(const char *text);

/* From the command line, a file, or standard input.  Exits if it is not a complete token. */
extern Token read_token(void);

extern const char *invitation_role(const Token *token);
extern const char *invitation_password(const Token *token);

/* Tells nothing about the text to whoever lacks the token.  Any role can read an invitation's terms. */
extern const char *invitation_digest(const Token *token, const char *text);

#endif /* PAXOSCTL_TOKEN_H */
