/*
 * secret_hash.c
 *	  Hashes that users cannot compute.
 *
 * With PostgreSQL's default, a role could compute lease IDs or rows that all fall into one bucket, and so stall the
 * worker that looks them up.  It could also tell from a number in pg_locks what is locked.
 *
 * No state of its own.
 */
#include "postgres.h"

#include "common/hashfn.h"
#include "miscadmin.h"

#include "base/secret_hash.h"
#include "base/shmem.h"
#include "base/text_digest.h"

uint32
paxos_secret_hash(const void *key, Size size)
{
	return (uint32) hash_bytes_extended(key, (int) size, paxos_shared->secret[0]);
}

/* A server that has not preloaded the library has no secret, and no cluster either. */
uint64
paxos_secret_digest(const char *purpose, const char *text)
{
	char *keyed;
	uint64 digest;

	if (paxos_shared == NULL)
		return paxos_text_digest(text);
	keyed = psprintf(UINT64_FORMAT " " UINT64_FORMAT " %u %s: %s", paxos_shared->secret[0],
					 paxos_shared->secret[1], MyDatabaseId, purpose, text);
	digest = paxos_text_digest(keyed);
	pfree(keyed);
	return digest;
}
