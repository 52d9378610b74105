/*
 * secret_hash.h
 *	  Hashes that users cannot compute (base/secret_hash.c).  They are the same in all processes of a server, until it restarts.
 */
#ifndef PAXOS_BASE_SECRET_HASH_H
#define PAXOS_BASE_SECRET_HASH_H

/* For HASH_FUNCTION, with keys that are short or are digests. */
extern uint32 paxos_secret_hash(const void *key, Size size);

/* For a number that every role can see.  Those of one purpose and database reveal nothing about those of another. */
extern uint64 paxos_secret_digest(const char *purpose, const char *text);

#endif /* PAXOS_BASE_SECRET_HASH_H */
