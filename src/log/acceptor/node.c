/*
 * node.c
 *	  Who this node is: the tables paxos.node and paxos.configuration, loading
 *	  them and the acceptor into shared memory, and the incarnation.
 *
 * Owns: paxos_shared's identity fields and the first value of the acceptor.
 * Not its business: how a cluster comes about (admin/form.c), what the
 * acceptor does afterwards (acceptor/procedures.c), whether this server may be the node
 * its tables say (acceptor/identity.c).
 *
 * The standing of a node, and what moves it:
 *
 *		NO_DATABASE		-> any			the first load after a start
 *		NO_EXTENSION	<-> NO_CLUSTER	CREATE EXTENSION, DROP EXTENSION
 *		NO_CLUSTER		-> FORMING		paxos.form_record()
 *		FORMING			-> MEMBER		paxos.form_begin(); for both, also server/beginning.c
 *		NO_CLUSTER		-> JOINING		paxos.join_record()
 *		JOINING			-> MEMBER		a configuration with this node in it is
 *										recorded as chosen
 *		MEMBER			-> REMOVED		one without it is, or another member says
 *										so; for ever
 *		MEMBER			<-> FENCED		acceptor/identity.c
 *		any				-> NO_CLUSTER	paxos_leave_cluster()
 *		any				-> NO_DATABASE	paxos_node_reload_at_commit()
 *
 * A load reads tables under the acceptor lock, so that no transition is between
 * its commit and its publication: the acceptor read and the one published
 * are the same moment's.  One that is loaded already is left alone: the
 * stream and the lease are in shared memory only.  Another cluster's, or one of
 * an extension that has been dropped and created since, is thrown away.
 *
 * A crash loses nothing here: both tables are written by flushed transactions.
 */
#include "postgres.h"

#include "access/table.h"
#include "access/xact.h"
#include "fmgr.h"
#include "miscadmin.h"
#include "utils/snapmgr.h"
#include "utils/uuid.h"

#include "acceptor/configuration.h"
#include "acceptor/identity.h"
#include "acceptor/journal.h"
#include "acceptor/lock.h"
#include "acceptor/log.h"
#include "acceptor/memory.h"
#include "acceptor/node.h"
#include "acceptor/node_row.h"
#include "base/alarm.h"
#include "base/error.h"
#include "base/require.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/sql_function.h"
#include "replicated/watermark.h"
#include "session/queue.h"
#include "tables/table.h"

/* Of another cluster now, or of none. */
static void
paxos_address_forget(void)
{
	LWLockAcquire(paxos_integrity_lock, LW_EXCLUSIVE);
	memset(paxos_shared->addresses, 0, sizeof(paxos_shared->addresses));
	LWLockRelease(paxos_integrity_lock);
}

static const char *const standing_names[] = {
	[PAXOS_NO_DATABASE] = "not started", [PAXOS_NO_EXTENSION] = "no extension",
	[PAXOS_NO_CLUSTER] = "no cluster",   [PAXOS_FORMING] = "forming",
	[PAXOS_JOINING] = "joining",         [PAXOS_MEMBER] = "member",
	[PAXOS_QUARANTINED] = "fenced",      [PAXOS_REMOVED] = "removed"};

/*
 * ---- the tables ----
 */

px_slot
paxos_node_applied(void)
{
	Relation rel = paxos_open_internal("replicated", AccessShareLock);
	px_slot applied = paxos_replicated_applied(rel, GetActiveSnapshot());

	table_close(rel, NoLock);
	return applied;
}

/*
 * ---- loading ----
 */

/* Returns its highest slot; 0 if it is empty. */
static px_slot
load_log(const PaxosNodeRow *row, Oid relid, px_slot truncated, px_slot applied)
{
	PaxosJournalOwner owner = {row->cluster_id, row->node_id};
	px_slot last;

	paxos_journal_load(&owner, relid, Max(paxos_log_table_end(), truncated), applied);
	(void) paxos_log_above(0, 0, NULL, &last);
	return last;
}

PaxosMembership
paxos_node_load(void)
{
	Oid relid = paxos_internal_relid("log_entry");
	PaxosMembership standing = PAXOS_NO_EXTENSION;
	PaxosMembership previous;
	PaxosNodeRow row;
	PaxosAcceptorRow acceptor;
	px_config config;
	PaxosConfiguration held;
	px_slot applied = 0;
	px_slot last = 0;
	PaxosMemory memories[PX_MAX_MEMBERS];
	int n_memories = 0;
	char why[PAXOS_ERROR_TEXT] = "";
	PaxosAlarmKind kind = PAXOS_ALARM_AMNESIA;
	bool other_database;
	bool other_node;
	bool changed;
	bool from_base_backup;
	bool loaded_now = false;

	if (paxos_script_is_outdated())
		return paxos_shared->membership == PAXOS_NO_DATABASE ? PAXOS_NO_DATABASE
															 : PAXOS_NO_EXTENSION;

	memset(&row, 0, sizeof(row));
	memset(&acceptor, 0, sizeof(acceptor));
	memset(&config, 0, sizeof(config));
	memset(&held, 0, sizeof(held));

	paxos_acceptor_lock_acquire();

	/* A copy that has taken the name of the database has the same OIDs and cluster ID.  It is judged as after a restart. */
	LWLockAcquire(paxos_identity_lock, LW_EXCLUSIVE);
	other_database =
		OidIsValid(paxos_shared->database_oid) && paxos_shared->database_oid != MyDatabaseId;
	if (other_database)
		paxos_shared->identity_judged = false;
	LWLockRelease(paxos_identity_lock);
	if (OidIsValid(relid))
	{
		/* Taken after the lock, as in every reader of what it guards. */
		PushActiveSnapshot(GetLatestSnapshot());
		if (!paxos_node_row_read(&row))
			standing = PAXOS_NO_CLUSTER;
		else
		{
			if (!paxos_configuration_read(&held))
				ereport(ERROR, (errcode(ERRCODE_DATA_CORRUPTED),
								errmsg("table %s.configuration is empty", PAXOS_SCHEMA)));
			config = held.config;
			applied = paxos_node_applied();
			acceptor = paxos_acceptor_row_read();
			last = load_log(&row, relid, acceptor.truncated, applied);
			n_memories = paxos_peer_memory_read(memories, &config);
			if (!row.begun)
				standing = PAXOS_FORMING;
			else if (!paxos_identity_judge(&row, &kind, why, sizeof(why)))
				standing = PAXOS_QUARANTINED;
			else if (row.removed || (held.recorded && px_config_removed(&config, row.node_id)))
				standing = PAXOS_REMOVED;
			else if (!held.recorded || px_config_find(&config, row.node_id) < 0)
				standing = PAXOS_JOINING;
			else
				standing = PAXOS_MEMBER;
		}
		PopActiveSnapshot();
	}
	if (standing < PAXOS_FORMING)
		paxos_journal_unload();
	from_base_backup = standing == PAXOS_QUARANTINED && paxos_identity_from_base_backup(&row);

	LWLockAcquire(paxos_identity_lock, LW_EXCLUSIVE);
	previous = paxos_shared->membership;
	other_node = other_database ||
				 memcmp(&paxos_shared->cluster_id, &row.cluster_id, sizeof(pg_uuid_t)) != 0;
	changed = previous != standing || other_node ||
			  memcmp(&paxos_shared->config, &config, sizeof(config)) != 0 ||
			  paxos_shared->acceptor_relid != relid;

	/*
	 * What the learner published belongs to a cluster that is no longer ours.
	 * A proposer that begins a life in the new one before the learner has
	 * looked would take the old one's origin batches for its own.
	 */
	if (other_node)
	{
		LWLockAcquire(paxos_learner_lock, LW_EXCLUSIVE);
		paxos_shared->applied = 0;
		paxos_shared->fresh_at = paxos_shared->told_at = 0;
		paxos_shared->told_slot = 0;
		paxos_shared->durable = 0;
		paxos_shared->digest = 0;
		paxos_shared->log_time_us = 0;
		memset(&paxos_shared->origins, 0, sizeof(paxos_shared->origins));
		memset(&paxos_shared->own_chosen, 0, sizeof(paxos_shared->own_chosen));
		memset(&paxos_shared->ddl_progress, 0, sizeof(paxos_shared->ddl_progress));
		paxos_shared->cut_ordered = 0;
		paxos_shared->serving_until = 0;
		paxos_shared->fetch_to = 0;
		paxos_shared->fetch_from = 0;
		LWLockRelease(paxos_learner_lock);
		LWLockAcquire(paxos_integrity_lock, LW_EXCLUSIVE);
		memcpy(paxos_shared->memories, memories, sizeof(PaxosMemory) * n_memories);
		paxos_shared->n_memories = n_memories;
		memset(&paxos_shared->claims, 0, sizeof(PaxosMemory));
		LWLockRelease(paxos_integrity_lock);
		paxos_address_forget();
		paxos_queue_forget_definitions();
	}

	LWLockAcquire(paxos_acceptor_lock, LW_EXCLUSIVE);
	paxos_shared->log_end = last;
	if (standing < PAXOS_JOINING)
		paxos_shared->acceptor_loaded = false;
	else if (!paxos_shared->acceptor_loaded || paxos_shared->acceptor_relid != relid || other_node)
	{
		px_acceptor_init(&paxos_shared->acceptor, acceptor.promised, acceptor.truncated,
						 acceptor.longest_lease_us, applied, paxos_now_us());
		paxos_shared->accepted = last;
		loaded_now = true;
		if (held.recorded)
			px_acceptor_config(&paxos_shared->acceptor, &config, held.next);
		else
		{
			/* It joins, and may have accepted the configuration it is in. */
			px_acceptor_holds_config(&paxos_shared->acceptor, held.slot);
			if (held.next != 0)
				px_acceptor_holds_config(&paxos_shared->acceptor, held.next);
		}
		paxos_shared->acceptor_loaded = true;
	}
	else
	{
		/* What is published is what is durable, or the order was broken. */
		PX_ASSERT(paxos_shared->acceptor.promised == acceptor.promised);
		PX_ASSERT(paxos_shared->acceptor.chosen >= applied);
		PX_ASSERT(!held.recorded || paxos_shared->acceptor.config.slot == config.slot);
	}
	paxos_shared->acceptor_relid = relid;
	LWLockRelease(paxos_acceptor_lock);
	if (loaded_now)
	{
		LWLockAcquire(paxos_learner_lock, LW_EXCLUSIVE);
		paxos_shared->failure.log_end_at_start = last;
		LWLockRelease(paxos_learner_lock);
	}

	paxos_shared->membership = standing;
	paxos_shared->quarantine_kind = kind;
	paxos_shared->from_base_backup = from_base_backup;
	paxos_shared->node_incarnation = row.incarnation;
	if (standing < PAXOS_MEMBER)
		paxos_shared->identity_judged = paxos_shared->twin_seen = false;
	strlcpy(paxos_shared->why_quarantined, why, sizeof(paxos_shared->why_quarantined));
	paxos_shared->cluster_id = row.cluster_id;
	paxos_shared->node_id = row.node_id;
	paxos_shared->database_oid = MyDatabaseId;
	paxos_shared->config = config;
	pg_atomic_write_u64(&paxos_shared->config_last, held.last);
	if (changed)
		paxos_shared->identity_generation++;
	LWLockRelease(paxos_identity_lock);
	paxos_acceptor_lock_release();
	if (changed)
		paxos_wake_learner();

	/* one reason at a time */
	for (int k = PAXOS_ALARM_FSYNC_OFF; k <= PAXOS_ALARM_TWIN; k++)
	{
		if (standing == PAXOS_QUARANTINED && k == (int) kind)
			paxos_alarm_raise(kind, 0, why);
		else
			(void) paxos_alarm_clear(k, 0);
	}
	if (previous != standing)
	{
		if (standing == PAXOS_QUARANTINED)
			ereport(LOG, (errmsg("paxos: this node may not vote"), errdetail("%s.", why)));
		else if (standing >= PAXOS_FORMING)
			ereport(LOG, (errmsg("paxos: this is node %u of cluster %s: %s", row.node_id,
								 paxos_uuid_text(&row.cluster_id), standing_names[standing])));
		else if (previous >= PAXOS_FORMING)
			ereport(LOG, (errmsg("paxos: this node is no longer in a cluster: %s",
								 standing_names[standing])));
	}
	return standing;
}

/*
 * ---- members and incarnation ----
 */

void
paxos_node_forgotten(void)
{
	LWLockAcquire(paxos_identity_lock, LW_EXCLUSIVE);
	paxos_shared->membership = PAXOS_NO_CLUSTER;
	memset(&paxos_shared->cluster_id, 0, sizeof(pg_uuid_t));
	memset(&paxos_shared->config, 0, sizeof(px_config));
	paxos_shared->node_id = 0;

	/* what was found of the node that this server was: a clone is not the twin of the
	 * one it is taken in as */
	paxos_shared->identity_judged = paxos_shared->twin_seen = false;
	paxos_shared->why_quarantined[0] = '\0';
	paxos_shared->identity_generation++;
	LWLockAcquire(paxos_acceptor_lock, LW_EXCLUSIVE);
	paxos_shared->acceptor_loaded = false;
	LWLockRelease(paxos_acceptor_lock);
	LWLockRelease(paxos_identity_lock);
	pg_atomic_write_u64(&paxos_shared->config_last, 0);
	paxos_journal_unload();
	paxos_address_forget();
}

void
paxos_node_mark_removed(void)
{
	PaxosNodeRow row;

	SetCurrentStatementStartTimestamp();
	StartTransactionCommand();
	paxos_acceptor_lock_acquire();
	PushActiveSnapshot(GetLatestSnapshot());
	if (paxos_node_row_read(&row) && row.begun && !row.removed)
	{
		row.removed = true;
		paxos_node_row_write(&row);
	}
	PopActiveSnapshot();
	paxos_commit_locally();
	CommitTransactionCommand();
}

uint64
paxos_node_new_incarnation(void)
{
	PaxosNodeRow row;

	StartTransactionCommand();
	paxos_acceptor_lock_acquire();
	PushActiveSnapshot(GetLatestSnapshot());
	if (!paxos_node_row_read(&row))
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("this node is not in a cluster")));
	row.incarnation++;
	paxos_identity_stamp(&row);
	paxos_node_row_write(&row);
	PopActiveSnapshot();

	/*
	 * Flushed before it is used: a batch numbered in an incarnation that is
	 * then handed out again would be taken for another's duplicate (§ 5).
	 */
	paxos_commit_locally();
	CommitTransactionCommand();

	LWLockAcquire(paxos_identity_lock, LW_EXCLUSIVE);
	paxos_shared->node_incarnation = row.incarnation;
	LWLockRelease(paxos_identity_lock);
	return row.incarnation;
}
