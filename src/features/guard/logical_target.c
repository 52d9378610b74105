/*
 * logical_target.c
 *	  Keeps logical replication out of the internal tables.
 *
 * Its workers store rows without calling a hook, so guard/own_tables.c does not see them.  A check at commit would be too
 * late, because an uncommitted row already blocks the node.  But they write only to the tables in pg_subscription_rel.  So a
 * worker checks those when it starts, and ALTER SUBSCRIPTION checks the ones that it adds.  CREATE SUBSCRIPTION is not
 * rejected, because that would leave its replication slot on the publisher.
 *
 * A running worker looks up the name of a table again when that is dropped, and does not ask whether the new one is subscribed.
 * So one that is older than the extension must restart before it uses our schema.
 *
 * State: whether this worker has made its check, and for which schema.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/objectaccess.h"
#include "catalog/pg_subscription.h"
#include "catalog/pg_subscription_rel.h"
#include "replication/worker_internal.h"
#include "utils/fmgroids.h"
#include "utils/snapmgr.h"

#include "base/own_objects.h"
#include "guard/logical_target.h"
#include "guard/own_tables.h"

static bool worker_has_checked = false;
static Oid checked_schema = InvalidOid;

static void
check_targets(Oid subscription, bool only_added)
{
	Relation catalog;
	ScanKeyData key;
	SysScanDesc scan;
	HeapTuple row;

	if (!OidIsValid(paxos_own_schema()))
		return;
	catalog = table_open(SubscriptionRelRelationId, AccessShareLock);
	ScanKeyInit(&key, Anum_pg_subscription_rel_srsubid, BTEqualStrategyNumber, F_OIDEQ,
				ObjectIdGetDatum(subscription));
	scan =
		systable_beginscan(catalog, InvalidOid, false, only_added ? SnapshotSelf : NULL, 1, &key);
	while (HeapTupleIsValid(row = systable_getnext(scan)))
	{
		if (!only_added || TransactionIdIsCurrentTransactionId(HeapTupleHeaderGetXmin(row->t_data)))
			paxos_own_check(((Form_pg_subscription_rel) GETSTRUCT(row))->srrelid);
	}
	systable_endscan(scan);
	table_close(catalog, AccessShareLock);
}

void
paxos_logical_target_access(ObjectAccessType access, Oid class_id, Oid object_id, int sub_id,
							void *arg)
{
	if (access == OAT_POST_ALTER && class_id == SubscriptionRelationId)
		check_targets(object_id, true);
	else if (access == OAT_NAMESPACE_SEARCH && worker_has_checked && object_id != checked_schema &&
			 object_id == paxos_own_schema())
		ereport(
			FATAL,
			(errcode(ERRCODE_ADMIN_SHUTDOWN),
			 errmsg(
				 "logical replication worker will restart because extension paxos_ext was created")));
}

/* A worker reads its subscription in a separate transaction, before it connects to the publisher. */
void
paxos_logical_target_before_commit(void)
{
	if (MySubscription == NULL || worker_has_checked)
		return;
	checked_schema = paxos_own_schema();
	check_targets(MySubscription->oid, false);
	worker_has_checked = true;
}
