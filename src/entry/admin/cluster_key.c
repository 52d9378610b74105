/*
 * cluster_key.c
 *	  Digests that are equal on all nodes, and that users cannot compute.
 *
 * A role that sees a plain digest of a row can find the columns that it may not read by trying values.
 * So digests that users see are HMACs.  Their key is derived from the cluster id, 122 random bits that every
 * member and every standby has from the start, and from paxos.digest_secret, if an operator has set it.
 *
 * Therefore the cluster id is shown to superusers, nodes and members of pg_read_all_stats only.  Other
 * roles get a digest of it, which identifies the cluster just as well.  Session tokens and feed positions give away a part of it.
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/pg_authid.h"
#include "common/hmac.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/uuid.h"

#include "acceptor/caller.h"
#include "acceptor/node_row.h"
#include "admin/cluster_key.h"
#include "base/require.h"
#include "base/shmem.h"

char *paxos_digest_secret = NULL;

static void
hmac(const void *key, Size key_len, const void *data, Size len, uint8 *result)
{
	pg_hmac_ctx *context = pg_hmac_create(PG_SHA256);

	if (pg_hmac_init(context, key, key_len) < 0 || pg_hmac_update(context, data, len) < 0 ||
		pg_hmac_final(context, result, PG_SHA256_DIGEST_LENGTH) < 0)
		elog(ERROR, "could not compute HMAC: %s", pg_hmac_error(context));
	pg_hmac_free(context);
}

void
paxos_cluster_key(const char *purpose, PaxosClusterKey *key)
{
	static const pg_uuid_t none = {{0}};
	pg_uuid_t cluster_id;
	PaxosNodeRow row;
	char *text;

	paxos_require_preload();
	paxos_require_started();
	cluster_id = paxos_own_cluster_id();
	if (paxos_cluster_is_elsewhere())
		cluster_id = none;

	/* A standby, or a copy of the database, has no workers that would have read it. */
	if (memcmp(&cluster_id, &none, sizeof(none)) == 0 && paxos_node_row_read(&row))
		cluster_id = row.cluster_id;
	text = psprintf("%s\n%s", purpose, paxos_digest_secret);
	hmac(cluster_id.data, UUID_LEN, text, strlen(text), key->bytes);
	pfree(text);
}

void
paxos_keyed_digest(const PaxosClusterKey *key, const void *data, Size len, void *digest, Size size)
{
	uint8 result[PG_SHA256_DIGEST_LENGTH];

	Assert(size <= sizeof(result));
	hmac(key->bytes, sizeof(key->bytes), data, len, result);
	memcpy(digest, result, size);
}

void
paxos_disguise(const char *purpose, void *value, Size size)
{
	Oid peer = get_role_oid("paxos_peer", true);
	PaxosClusterKey key;

	if (has_privs_of_role(GetUserId(), ROLE_PG_READ_ALL_STATS) ||
		(OidIsValid(peer) && has_privs_of_role(GetUserId(), peer)))
		return;
	paxos_cluster_key(purpose, &key);
	paxos_keyed_digest(&key, value, size, value, size);
}
