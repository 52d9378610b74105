/*
 * watch.c
 *	  What a node does about its server's configuration without being asked.
 *
 * A node that has shared settings mails their digest to the others every few seconds.  One whose own digest differs
 * starts the worker "paxos settings", which fetches them.  So a node that was down, was cut off, or has joined is one
 * case, and a cluster without shared settings sends nothing.  The same worker retries rejected values after a reload.
 *
 * State: the digest, in shared memory for the mail's handler.  All of it is read again after a restart.
 */
#include "postgres.h"

#include "access/table.h"
#include "access/xact.h"
#include "executor/spi.h"
#include "miscadmin.h"
#include "port/pg_bswap.h"
#include "postmaster/bgworker.h"
#include "storage/lmgr.h"
#include "storage/shmem.h"
#include "tcop/tcopprot.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"
#include "utils/timestamp.h"

#include "acceptor/caller.h"
#include "acceptor/configuration.h"
#include "base/alarm.h"
#include "base/clusters.h"
#include "base/own_scan.h"
#include "base/require.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/worker.h"
#include "config/certificates.h"
#include "config/fallback.h"
#include "config/watch.h"
#include "session/mailbox.h"
#include "tables/table.h"

#define LOOK_US UINT64CONST(3000000)

/* While "paxosctl run" sets this, it rewrites postgresql.auto.conf itself. */
#define STAGE_SETTING "paxosctl.stage"

#define COLUMN_NAME 1
#define COLUMN_VERSION 3
#define COLUMN_ERROR 4

PGDLLEXPORT void paxos_settings_main(Datum arg);

typedef struct Digests
{
	pg_atomic_uint64 own;     /* written by the notifier */
	pg_atomic_uint64 foreign; /* the last one that differed; 0 after the notifier has taken it */
} Digests;

static Digests *digests = NULL;

/* The postmaster asks for this when it has loaded the libraries, which is where a trial ends. */
Size
paxos_config_shmem_size(void)
{
	paxos_fallback_begin_start();
	return MAXALIGN(sizeof(Digests));
}

void
paxos_config_shmem_init(void)
{
	bool found;

	digests = paxos_shmem_part("paxos settings", sizeof(Digests), &found);
	if (found)
		return;
	pg_atomic_init_u64(&digests->own, 0);
	pg_atomic_init_u64(&digests->foreign, 0);
}

void
paxos_config_receive(px_node from, const char *data, uint32 len)
{
	uint64 digest;

	if (len != sizeof(digest))
		return;
	memcpy(&digest, data, sizeof(digest));
	if (pg_ntoh64(digest) != pg_atomic_read_u64(&digests->own))
		pg_atomic_write_u64(&digests->foreign, pg_ntoh64(digest));
}

bool
paxos_shares_settings_with(px_node node)
{
	bool connected = false;

	LWLockAcquire(paxos_proposer_lock, LW_SHARED);
	for (int i = 0; i < paxos_shared->n_peers; i++)
		connected |= paxos_shared->peers[i].node == node && paxos_shared->peers[i].connected;
	LWLockRelease(paxos_proposer_lock);
	return connected && node != paxos_shared->node_id;
}

bool
paxos_adopts_settings(void)
{
	const char *stage = GetConfigOption(STAGE_SETTING, true, false);

	return !PaxosIsFurther(paxos_cluster) && paxos_member_here() &&
		   (stage == NULL || stage[0] == '\0');
}

void
paxos_settings_main(Datum arg)
{
	pqsignal(SIGTERM, die);
	BackgroundWorkerUnblockSignals();
	paxos_cluster_use(DatumGetInt32(arg));
	BackgroundWorkerInitializeConnection(paxos_database, NULL, BGWORKER_BYPASS_ALLOWCONN);
	paxos_worker_secure();
	StartTransactionCommand();
	PushActiveSnapshot(GetTransactionSnapshot());
	SPI_connect();
	if (paxos_adopts_settings())
		(void) SPI_execute("SELECT paxos.fetch_settings(0)", false, 0);
	SPI_finish();
	PopActiveSnapshot();
	CommitTransactionCommand();
}

static void
announce(List *members, uint64 digest)
{
	uint64 message = pg_hton64(digest);
	ListCell *lc;

	pg_atomic_write_u64(&digests->own, digest);
	foreach (lc, members)
	{
		px_node node = ((const PaxosMember *) lfirst(lc))->node;

		if (digest != 0 && paxos_shares_settings_with(node))
			(void) paxos_mailbox_send(node, PAXOS_MAIL_SETTINGS, &message, sizeof(message));
	}
}

static void
look_at_settings(List *members)
{
	static TimestampTz tried_after = 0; /* this reload */
	Relation rel = paxos_open_internal(PAXOS_SETTING_TABLE, AccessShareLock);
	uint64 foreign = pg_atomic_exchange_u64(&digests->foreign, 0);
	SysScanDesc scan = paxos_own_scan(rel, InvalidOid, 0, NULL);
	uint64 digest = 0;
	StringInfoData rejected;
	HeapTuple row;

	initStringInfo(&rejected);
	while ((row = systable_getnext(scan)) != NULL)
	{
		/* A sum, because the order of the rows differs between nodes. */
		digest += px_fold(0, (uint64) paxos_own_int64(rel, row, COLUMN_VERSION)) | 1;
		if (!heap_attisnull(row, COLUMN_ERROR, NULL))
			appendStringInfo(&rejected, "%s%s", rejected.len > 0 ? ", " : "",
							 TextDatumGetCString(paxos_own_value(rel, row, COLUMN_NAME)));
	}
	systable_endscan(scan);
	announce(members, digest);

	/* Every role can read an alarm, so it has neither values nor errors. */
	if (rejected.len > 0)
		paxos_alarm_raise(
			PAXOS_ALARM_SETTING, 0,
			psprintf("this server rejects the cluster's value for %s", rejected.data));
	else
		(void) paxos_alarm_clear(PAXOS_ALARM_SETTING, 0);

	/* Whoever is fetching holds a lock that conflicts with this one. */
	if (((foreign != 0 && foreign != digest) ||
		 ((rejected.len > 0 || paxos_has_fallen_back()) && tried_after != PgReloadTime)) &&
		ConditionalLockRelationOid(RelationGetRelid(rel), ShareLock) &&
		paxos_worker_launch("paxos settings", "paxos_settings_main"))
		tried_after = PgReloadTime;
	table_close(rel, AccessShareLock);
}

static void
look(bool takes_part)
{
	List *members;

	StartTransactionCommand();
	PushActiveSnapshot(GetTransactionSnapshot());
	members = takes_part ? paxos_node_members() : NIL;
	paxos_certificates_look(members);
	if (takes_part && paxos_adopts_settings())
		look_at_settings(members);
	else
		(void) paxos_alarm_clear(PAXOS_ALARM_SETTING, 0);
	PopActiveSnapshot();
	CommitTransactionCommand();
}

void
paxos_config_watch(void)
{
	static px_usec look_at = 0;
	static TimestampTz reloaded_at = 0;

	if (paxos_now_us() < look_at && reloaded_at == PgReloadTime)
		return;
	if (look_at == 0)
		paxos_fallback_end_start();
	look_at = paxos_now_us() + LOOK_US;
	reloaded_at = PgReloadTime;
	PG_TRY();
	{
		look(paxos_takes_part(paxos_shared->membership));
	}
	PG_CATCH();
	{
		/* A lock was not free, or the extension is being dropped.  The next look will do. */
		MemoryContextSwitchTo(TopMemoryContext);
		FlushErrorState();
		AbortCurrentTransaction();
	}
	PG_END_TRY();
	MemoryContextSwitchTo(TopMemoryContext);
}
