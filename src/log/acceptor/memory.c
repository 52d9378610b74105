/*
 * memory.c
 *	  What members remember of each other, and the table paxos.member_memory.
 *
 * An acceptor that was put back to an earlier state cannot know it; the others
 * may (protocol.md § 10).  So each member keeps, of every other, the highest
 * incarnation it has heard it in, the highest ballot it has seen promised
 * there, and the highest slot it has seen accepted there: all of it durable
 * there when it was said, so that a node which shows less has forgotten
 * something.
 *
 * Not its business: the greeting, by which two members compare before they work together
 * (acceptor/greeting.c).
 *
 * Where it comes from: answers to the own proposer (promised; next, if the stream
 * has brought anything) of those that may vote (px_memory_heeds()), ballots that
 * others send (their own acceptor promised them first), greetings.
 *
 * Volatile in shared memory; written to the table by the learner: a new
 * incarnation or promise soon, for these are rare, the rest every few seconds
 * while it moves.  What a member did in the last seconds before *both* it was
 * rolled back and this server lost its memory goes unnoticed.  A crash leaves the
 * table as of the last write, which is true.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/pg_type.h"
#include "executor/spi.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "acceptor/memory.h"
#include "base/error.h"
#include "base/shmem.h"
#include "base/stand_aside.h"
#include "tables/table.h"

/* Columns of paxos.member_memory; src/sql/55-integrity.sql. */
#define MEMORY_NODE 1
#define MEMORY_INCARNATION 2
#define MEMORY_INSTANCE 3
#define MEMORY_PROMISED 4
#define MEMORY_ACCEPTED 5
#define MEMORY_VERSION 6
#define MEMORY_COLUMNS 6

/* Accepted slots alone are written down this often. */
#define SAVE_US (UINT64CONST(10) * 1000 * 1000)

/* Whose life this backend serves. */
static px_node greeted_by = 0;
static uint64 greeted_incarnation = 0;

/* ---- in shared memory ---- */

/* Nodes come and go in the life of a cluster.  A full list gives up the lowest number that is no member's. */
static PaxosMemory *
add_memory(PaxosMemory *memories, int *n, const px_config *config, px_node node)
{
	PaxosMemory *m = *n < PX_MAX_MEMBERS ? &memories[(*n)++] : NULL;
	bool is_full = m == NULL;

	for (int i = 0; is_full && i < PX_MAX_MEMBERS; i++)
	{
		if (px_config_find(config, memories[i].node) < 0 &&
			(m == NULL || memories[i].node < m->node))
			m = &memories[i];
	}
	if (m == NULL)
		m = &memories[0];
	memset(m, 0, sizeof(*m));
	m->node = node;
	return m;
}

/* Needs the lock.  The configuration is read without its own, because it only guides that choice. */
PaxosMemory *
paxos_peer_memory_find(px_node node, bool create)
{
	for (int i = 0; i < paxos_shared->n_memories; i++)
	{
		if (paxos_shared->memories[i].node == node)
			return &paxos_shared->memories[i];
	}
	return create ? add_memory(paxos_shared->memories, &paxos_shared->n_memories,
							   &paxos_shared->config, node)
				  : NULL;
}

void
paxos_peer_memory_note(px_node node, px_ballot promised, px_slot accepted)
{
	LWLockAcquire(paxos_integrity_lock, LW_EXCLUSIVE);
	px_memory_note(paxos_peer_memory_find(node, true), promised, accepted);
	LWLockRelease(paxos_integrity_lock);
}

/* What it says last counts: a node may go back to an older build. */
void
paxos_peer_memory_note_version(px_node node, int version)
{
	LWLockAcquire(paxos_integrity_lock, LW_EXCLUSIVE);
	paxos_peer_memory_find(node, true)->version = version;
	LWLockRelease(paxos_integrity_lock);
}

void
paxos_peer_memory_init_version(px_node node, int version)
{
	PaxosMemory *m;

	LWLockAcquire(paxos_integrity_lock, LW_EXCLUSIVE);
	m = paxos_peer_memory_find(node, true);
	if (m->version == 0)
		m->version = version;
	LWLockRelease(paxos_integrity_lock);
}

void
paxos_peer_memory_get(px_node node, PaxosMemory *memory)
{
	PaxosMemory *m;
	uint64 incarnation;

	/* The replicated state remembers incarnations, too: whose batches were
	 * applied. */
	LWLockAcquire(paxos_learner_lock, LW_SHARED);
	incarnation = px_origins_get(&paxos_shared->origins, node).incarnation;
	LWLockRelease(paxos_learner_lock);

	LWLockAcquire(paxos_integrity_lock, LW_SHARED);
	m = paxos_peer_memory_find(node, false);
	if (m != NULL)
		*memory = *m;
	else
		memset(memory, 0, sizeof(*memory));
	LWLockRelease(paxos_integrity_lock);

	memory->node = node;
	if (incarnation > memory->incarnation)
	{
		memory->incarnation = incarnation;
		memory->instance = 0;
	}
}

void
paxos_peer_memory_greeted(px_node by, uint64 incarnation)
{
	greeted_by = by;
	greeted_incarnation = incarnation;
}

void
paxos_peer_memory_check_sender(px_node sender)
{
	PaxosMemory *m;
	uint64 incarnation;

	if (sender != greeted_by)
		return;
	LWLockAcquire(paxos_integrity_lock, LW_SHARED);
	m = paxos_peer_memory_find(sender, false);
	incarnation = m == NULL ? 0 : m->incarnation;
	LWLockRelease(paxos_integrity_lock);
	if (incarnation > greeted_incarnation)
		ereport(
			ERROR,
			(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			 errmsg("node %u has restarted since this connection was opened", sender),
			 errdetail("Incarnation " UINT64_FORMAT
					   " has been seen, but this connection belongs to incarnation " UINT64_FORMAT
					   ".",
					   incarnation, greeted_incarnation)));
}

/* ---- comparing ---- */

void
paxos_peer_memory_claims(PaxosMemory *claims)
{
	LWLockAcquire(paxos_integrity_lock, LW_SHARED);
	*claims = paxos_shared->claims;
	LWLockRelease(paxos_integrity_lock);
}

/* ---- the table ---- */

int
paxos_peer_memory_read(PaxosMemory *memories, const px_config *config)
{
	Oid relid = paxos_internal_relid("member_memory");
	Relation rel;
	SysScanDesc scan;
	HeapTuple tuple;
	int n = 0;

	if (!OidIsValid(relid))
		return 0;
	rel = table_open(relid, AccessShareLock);
	scan = systable_beginscan(rel, InvalidOid, false, GetActiveSnapshot(), 0, NULL);
	while (HeapTupleIsValid(tuple = systable_getnext(scan)))
	{
		Datum values[MEMORY_COLUMNS];
		bool nulls[MEMORY_COLUMNS];
		PaxosMemory *m;

		heap_deform_tuple(tuple, RelationGetDescr(rel), values, nulls);
		m = add_memory(memories, &n, config, (px_node) DatumGetInt32(values[MEMORY_NODE - 1]));
		m->incarnation = (uint64) DatumGetInt64(values[MEMORY_INCARNATION - 1]);
		m->instance = (uint64) DatumGetInt64(values[MEMORY_INSTANCE - 1]);
		m->promised = (px_ballot) DatumGetInt64(values[MEMORY_PROMISED - 1]);
		m->accepted = (px_slot) DatumGetInt64(values[MEMORY_ACCEPTED - 1]);
		m->version = DatumGetInt32(values[MEMORY_VERSION - 1]);
	}
	systable_endscan(scan);
	table_close(rel, NoLock);
	return n;
}

bool
paxos_peer_memory_save(void)
{
	static PaxosMemory saved[PX_MAX_MEMBERS];
	static int n_saved = 0;
	static px_usec saved_at = 0;
	static pg_uuid_t saved_cluster;
	PaxosMemory now[PX_MAX_MEMBERS];
	int n;
	bool slots_too = paxos_now_us() >= saved_at + SAVE_US;
	bool wrote = false;

	LWLockAcquire(paxos_integrity_lock, LW_SHARED);
	n = paxos_shared->n_memories;
	memcpy(now, paxos_shared->memories, sizeof(PaxosMemory) * n);
	LWLockRelease(paxos_integrity_lock);

	if (memcmp(&saved_cluster, &paxos_shared->cluster_id, sizeof(pg_uuid_t)) != 0)
		n_saved = 0;
	for (int i = 0; i < n; i++)
	{
		Oid types[MEMORY_COLUMNS] = {INT4OID, INT8OID, INT8OID, INT8OID, INT8OID, INT4OID};
		Datum values[MEMORY_COLUMNS];
		bool known = false;

		for (int j = 0; j < n_saved && !known; j++)
			known = saved[j].node == now[i].node && saved[j].incarnation == now[i].incarnation &&
					saved[j].instance == now[i].instance && saved[j].promised == now[i].promised &&
					saved[j].version == now[i].version &&
					(saved[j].accepted == now[i].accepted || !slots_too);
		if (known)
			continue;
		if (!wrote)
		{
			SetCurrentStatementStartTimestamp();
			StartTransactionCommand();
			PushActiveSnapshot(GetTransactionSnapshot());

			/* The lock keeps the name ours. */
			table_close(paxos_open_internal("member_memory", RowExclusiveLock), NoLock);
			SPI_connect();
			wrote = true;
		}
		values[0] = Int32GetDatum(now[i].node);
		values[1] = Int64GetDatum((int64) now[i].incarnation);
		values[2] = Int64GetDatum((int64) now[i].instance);
		values[3] = Int64GetDatum((int64) now[i].promised);
		values[4] = Int64GetDatum((int64) now[i].accepted);
		values[5] = Int32GetDatum(now[i].version);
		paxos_applying = true; /* after an error the learner clears it */
		if (SPI_execute_with_args(
				"INSERT INTO paxos.member_memory VALUES ($1, $2, $3, $4, $5, $6) "
				"ON CONFLICT (node_id) DO UPDATE SET incarnation = $2, instance = $3, promised = $4, accepted = $5, version = $6",
				MEMORY_COLUMNS, types, values, NULL, false, 0) != SPI_OK_INSERT)
			elog(ERROR, "could not write down what is remembered of node %u", now[i].node);
		paxos_applying = false;
	}
	if (!wrote)
		return false;
	SPI_finish();
	PopActiveSnapshot();
	CommitTransactionCommand();
	memcpy(saved, now, sizeof(PaxosMemory) * n);
	n_saved = n;
	saved_cluster = paxos_shared->cluster_id;
	saved_at = paxos_now_us();
	return true;
}
