/*
 * workers.c
 *	  PostgreSQL's workers of a subscription on this node, and their replication origins.
 *
 * No state.
 */
#include "postgres.h"

#include <signal.h>

#include "access/table.h"
#include "access/xact.h"
#include "catalog/pg_replication_origin.h"
#include "miscadmin.h"
#include "replication/origin.h"
#include "replication/walreceiver.h"
#include "replication/worker_internal.h"
#include "storage/lmgr.h"
#include "utils/builtins.h"

#include "base/catalog_scan.h"
#include "base/compat.h"
#include "base/stand_aside.h"
#include "logical/workers.h"

void
paxos_subscription_signal_workers(Oid oid, Oid relid)
{
	ListCell *lc;

	LWLockAcquire(LogicalRepWorkerLock, LW_SHARED);
	foreach (lc, PaxosSubscriptionWorkers(oid))
	{
		const LogicalRepWorker *worker = lfirst(lc);

		if (worker->proc != MyProc && (!OidIsValid(relid) || worker->relid == relid))
			(void) kill(worker->proc->pid, SIGTERM);
	}
	LWLockRelease(LogicalRepWorkerLock);
}

void
paxos_subscription_stop_workers(Oid oid)
{
	List *tables = NIL;
	ListCell *lc;

	LWLockAcquire(LogicalRepWorkerLock, LW_SHARED);
	foreach (lc, PaxosSubscriptionWorkers(oid))
		tables = lappend_oid(tables, ((LogicalRepWorker *) lfirst(lc))->relid);
	LWLockRelease(LogicalRepWorkerLock);
	foreach (lc, tables)
		logicalrep_worker_stop(oid, lfirst_oid(lc));
}

static char *
origin_name(Oid oid, Oid relid)
{
	return OidIsValid(relid) ? psprintf("pg_%u_%u", oid, relid) : psprintf("pg_%u", oid);
}

XLogRecPtr
paxos_origin_position(Oid oid, Oid relid)
{
	RepOriginId origin = replorigin_by_name(origin_name(oid, relid), true);

	return origin != InvalidRepOriginId ? replorigin_get_progress(origin, false)
										: InvalidXLogRecPtr;
}

bool
paxos_origin_advance(Oid oid, Oid relid, XLogRecPtr lsn)
{
	RepOriginId origin = replorigin_by_name(origin_name(oid, relid), true);

	if (origin == InvalidRepOriginId)
		origin = replorigin_create(origin_name(oid, relid));
	if (replorigin_get_progress(origin, false) >= lsn)
		return false;
	LockRelationOid(ReplicationOriginRelationId, RowExclusiveLock);
	replorigin_advance(origin, lsn, InvalidXLogRecPtr, false, true);
	return true;
}

void
paxos_origins_drop(Oid oid, const List *kept)
{
	const char *prefix = origin_name(oid, InvalidOid);
	Size len = strlen(prefix);
	ListCell *lc;

	foreach (lc, paxos_scan_all(ReplicationOriginRelationId, NULL))
	{
		char *name = text_to_cstring(&((Form_pg_replication_origin) lfirst_form(lc))->roname);

		if (strncmp(name, prefix, len) != 0 || (name[len] != '\0' && name[len] != '_') ||
			list_member_oid(kept, name[len] == '_' ? atooid(name + len + 1) : InvalidOid))
			continue;

		/* The holder of that lock may be waiting for the learner.  An unused origin does less harm. */
		if (!paxos_applying ||
			ConditionalLockRelationOid(ReplicationOriginRelationId, ExclusiveLock))
			replorigin_drop_by_name(name, true, false);
	}
}
