/*
 * secret_hash.h
 *	  The hash function for tables whose keys users can choose (base/secret_hash.c).
 */
#ifndef PAXOS_BASE_SECRET_HASH_H
#define PAXOS_BASE_SECRET_HASH_H

/* For HASH_FUNCTION, with keys that are short or are digests.  The same in all processes of a node, until it restarts. */
extern uint32 paxos_secret_hash(const void *key, Size size);

#endif /* PAXOS_BASE_SECRET_HASH_H */
