/*
 * subscribed.c
 *	  Consensus tables in this node's subscriptions, when they are dropped.
 *
 * pg_subscription_rel names tables by their OID, and a worker silently discards the changes of a table that is not listed.  So
 * the entries must outlive a snapshot, which creates all tables anew.  And PostgreSQL refuses to drop a table during its
 * initial copy, which must not stop a learner.
 *
 * No state.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/objectaccess.h"
#include "catalog/pg_class.h"
#include "catalog/pg_subscription.h"
#include "catalog/pg_subscription_rel.h"
#include "replication/slot.h"
#include "replication/walreceiver.h"
#include "replication/worker_internal.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/pg_lsn.h"
#include "utils/rel.h"

#include "base/compat.h"
#include "base/stand_aside.h"
#include "logical/subscribed.h"
#include "logical/subscription_rows.h"
#include "tables/table.h"

/* The entries of one table, or of all.  'table_id' is not set. */
static List *
read_entries(Oid relid)
{
	Relation catalog = table_open(SubscriptionRelRelationId, AccessShareLock);
	List *entries = NIL;
	ScanKeyData key;
	SysScanDesc scan;
	HeapTuple tuple;

	ScanKeyInit(&key, Anum_pg_subscription_rel_srrelid, BTEqualStrategyNumber, F_OIDEQ,
				ObjectIdGetDatum(relid));
	scan = systable_beginscan(catalog, SubscriptionRelSrrelidSrsubidIndexId, true, NULL,
							  OidIsValid(relid) ? 1 : 0, &key);
	while (HeapTupleIsValid(tuple = systable_getnext(scan)))
	{
		Form_pg_subscription_rel form = (Form_pg_subscription_rel) GETSTRUCT(tuple);
		PaxosSubscribed *entry = palloc(sizeof(PaxosSubscribed));
		bool isnull;
		Datum lsn = heap_getattr(tuple, Anum_pg_subscription_rel_srsublsn,
								 RelationGetDescr(catalog), &isnull);

		*entry = (PaxosSubscribed){form->srsubid, form->srrelid, 0, form->srsubstate,
								   isnull ? InvalidXLogRecPtr : DatumGetLSN(lsn)};
		entries = lappend(entries, entry);
	}
	systable_endscan(scan);
	table_close(catalog, AccessShareLock);
	return entries;
}

List *
paxos_subscribed_tables(void)
{
	List *entries = read_entries(InvalidOid);
	ListCell *lc;

	foreach (lc, entries)
	{
		PaxosSubscribed *entry = lfirst(lc);

		entry->table_id = paxos_table_id(entry->relid);
		if (entry->table_id == 0)
			entries = foreach_delete_current (entries, lc);
	}
	return entries;
}

List *
paxos_subscription_entries(Oid subscription)
{
	List *entries = read_entries(InvalidOid);
	ListCell *lc;

	foreach (lc, entries)
	{
		PaxosSubscribed *entry = lfirst(lc);

		if (entry->subscription == subscription)
			entry->table_id = paxos_table_id(entry->relid);
		else
			entries = foreach_delete_current (entries, lc);
	}
	return entries;
}

void
paxos_subscribed_restore(const List *tables)
{
	ListCell *lc;

	foreach (lc, tables)
	{
		const PaxosSubscribed *old = lfirst(lc);
		Oid relid = paxos_table_relid(old->table_id);

		if (OidIsValid(relid) && relid != old->relid &&
			get_subscription_name(old->subscription, true) != NULL)
			PaxosSubscribeTable(old->subscription, relid, old->state, old->lsn);
	}
	CommandCounterIncrement();
}

void
paxos_subscribed_disable(void)
{
	List *disabled = NIL;
	ListCell *lc;

	foreach (lc, paxos_subscribed_tables())
	{
		const PaxosSubscribed *entry = lfirst(lc);

		if (list_member_oid(disabled, entry->subscription))
			continue;
		disabled = lappend_oid(disabled, entry->subscription);
		DisableSubscription(entry->subscription);
		ereport(WARNING, (errmsg("disabling subscription \"%s\"",
								 get_subscription_name(entry->subscription, false)),
						  errdetail("It fills consensus tables, which this node no longer has.")));
	}
	CommandCounterIncrement();
}

static void
unsubscribe(const PaxosSubscribed *entry)
{
	char slot[NAMEDATALEN];

	RemoveSubscriptionRel(entry->subscription, entry->relid);
	if (entry->state != SUBREL_STATE_DATASYNC && entry->state != SUBREL_STATE_FINISHEDCOPY)
		return;
	ReplicationSlotNameForTablesync(entry->subscription, entry->relid, slot, sizeof(slot));
	ereport(
		WARNING,
		(errmsg("table \"%s\" is dropped or replaced during its initial copy",
				get_rel_name(entry->relid)),
		 paxos_subscription_by_name(get_subscription_name(entry->subscription, false)) != NULL
			 ? errhint(
				   "If it is dropped, refresh the subscription to drop its slot on the publisher.")
			 : errhint(
				   "Drop replication slot \"%s\" on the publisher, and replication origin \"pg_%u_%u\" here.",
				   slot, entry->subscription, entry->relid)));
}

void
paxos_subscribed_access(ObjectAccessType access, Oid class_id, Oid object_id, int sub_id, void *arg)
{
	List *entries;
	ListCell *lc;

	if (access != OAT_DROP || class_id != RelationRelationId || sub_id != 0 || !paxos_applying)
		return;
	entries = read_entries(object_id);
	foreach (lc, entries)
		unsubscribe(lfirst(lc));
	if (entries != NIL)
		CommandCounterIncrement();
	list_free_deep(entries);
}
