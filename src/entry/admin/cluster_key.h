/*
 * cluster_key.h
 *	  Digests that are equal on all nodes, and that users cannot compute (admin/cluster_key.c).
 */
#ifndef PAXOS_ADMIN_CLUSTER_KEY_H
#define PAXOS_ADMIN_CLUSTER_KEY_H

#include "common/sha2.h"

/* paxos.digest_secret */
extern char *paxos_digest_secret;

typedef struct PaxosClusterKey
{
	uint8 bytes[PG_SHA256_DIGEST_LENGTH];
} PaxosClusterKey;

/* The key for one purpose, which any text names. */
extern void paxos_cluster_key(const char *purpose, PaxosClusterKey *key);

/* The first 'size' bytes of the HMAC of the data, at most 32.  'digest' may point into the data. */
extern void paxos_keyed_digest(const PaxosClusterKey *key, const void *data, Size len, void *digest,
							   Size size);

/*
 * Replace a value by a keyed digest of the same size, unless the current user is trusted with the
 * cluster id.
 */
extern void paxos_disguise(const char *purpose, void *value, Size size);

#endif /* PAXOS_ADMIN_CLUSTER_KEY_H */
