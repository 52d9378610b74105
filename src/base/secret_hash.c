/*
 * secret_hash.c
 *	  The hash function for tables whose keys users can choose.
 *
 * With PostgreSQL's default, a role could compute lease IDs or rows that all fall into one bucket, and so stall the
 * worker that looks them up.
 *
 * No state of its own.
 */
#include "postgres.h"

#include "common/hashfn.h"

#include "base/secret_hash.h"
#include "base/shmem.h"

uint32
paxos_secret_hash(const void *key, Size size)
{
	return (uint32) hash_bytes_extended(key, (int) size, paxos_shared->secret[0]);
}
