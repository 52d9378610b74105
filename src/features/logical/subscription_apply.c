/*
 * subscription_apply.c
 *	  Replicated subscriptions follow the log and snapshots.
 *
 * The cluster's record and PostgreSQL's catalogs change in one transaction, so all nodes list the same subscriptions, and
 * PostgreSQL's workers notice a change as they do on one server.  Nothing here contacts a publisher.
 *
 * No state.
 */
#include "postgres.h"

#include "access/table.h"
#include "access/xact.h"
#include "catalog/pg_class.h"
#include "catalog/pg_subscription.h"
#include "catalog/pg_subscription_rel.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"

#include "acceptor/configuration.h"
#include "base/catalog_scan.h"
#include "base/own_scan.h"
#include "base/shmem.h"
#include "logical/subscribed.h"
#include "logical/subscription_apply.h"
#include "logical/subscription_catalog.h"
#include "logical/workers.h"
#include "replicated/own_table.h"
#include "tables/table.h"

static Oid
oid_of(const PaxosSubscription *s)
{
	return s != NULL ? get_subscription_oid(s->name, true) : InvalidOid;
}

/* A worker holds the lock from its check of the term until it has committed (logical/holder.c). */
void
paxos_subscription_end_term(Oid oid, const PaxosSubscription *old)
{
	paxos_subscription_lock_term(oid, AccessExclusiveLock);
	if (old->holder == paxos_shared->node_id)
		paxos_subscription_signal_workers(oid, InvalidOid);
}

static void
apply_definition(const PaxosSetRow *row)
{
	const PaxosSubscription *new = paxos_subscription_of_row(row);
	const PaxosSubscription *old = paxos_subscription_by_id(new->id);
	Oid oid = oid_of(old);

	if (OidIsValid(oid) && old->term != new->term)
		paxos_subscription_end_term(oid, old);
	if (PaxosActionOfRow(row) == PAXOS_PUT_SUBSCRIPTION)
		(void) paxos_subscription_derive(new, old != NULL ? old->name : NULL);
	else if (OidIsValid(oid))
		paxos_subscription_remove(oid);
	paxos_subscription_store(row);
}

static void
apply_state(const PaxosSetRow *row)
{
	const PaxosSubscriptionState *s = paxos_subscription_state_of_row(row);
	Oid relid = s->table_id != 0 ? paxos_table_relid(s->table_id) : InvalidOid;
	Oid oid = OidIsValid(relid) ? oid_of(paxos_subscription_by_id(s->subscription)) : InvalidOid;

	paxos_subscription_store(row);
	if (!OidIsValid(oid))
		return;
	if (PaxosActionOfRow(row) == PAXOS_PUT_STATE)
		paxos_subscription_set_table(oid, relid, s->state, s->state_lsn);
	else
	{
		paxos_subscription_set_table(oid, relid, SUBREL_STATE_UNKNOWN, InvalidXLogRecPtr);
		paxos_subscription_signal_workers(oid, relid);
	}
}

void
paxos_subscription_apply(const PaxosSetRow *row)
{
	if (PaxosActionOfRow(row) == PAXOS_PUT_STATE || PaxosActionOfRow(row) == PAXOS_DROP_STATE)
		apply_state(row);
	else
		apply_definition(row);
}

List *
paxos_subscriptions_clear(void)
{
	List *before = paxos_subscriptions();

	if (before == NIL)
		return NIL;
	paxos_own_table_clear(PAXOS_SUBSCRIPTIONS_TABLE);
	paxos_own_table_clear(PAXOS_STATES_TABLE);
	return before;
}

/* paxos_subscription_derive() adds the right ones. */
static void
remove_tables(Oid oid)
{
	ListCell *lc;

	foreach (lc, paxos_subscription_entries(oid))
		paxos_subscription_set_table(oid, ((PaxosSubscribed *) lfirst(lc))->relid,
									 SUBREL_STATE_UNKNOWN, InvalidXLogRecPtr);
}

/* One that has been renamed is created anew, because another can have taken its name. */
void
paxos_subscriptions_reload(const List *before)
{
	List *kept = NIL;
	ListCell *lc;

	foreach (lc, before)
	{
		const PaxosSubscription *old = lfirst(lc);
		const PaxosSubscription *new = paxos_subscription_by_name(old->name);
		Oid oid = oid_of(old);

		if (OidIsValid(oid) && (new == NULL || new->id != old->id))
			paxos_subscription_remove(oid);
		else if (OidIsValid(oid))
		{
			paxos_subscription_end_term(oid, old);
			remove_tables(oid);
			kept = lappend_oid(kept, oid);
		}
	}
	foreach (lc, paxos_subscriptions())
	{
		const PaxosSubscription *s = lfirst(lc);

		(void) paxos_subscription_derive(s, list_member_oid(kept, oid_of(s)) ? s->name : NULL);
	}
}

static void
make_local(Oid oid, const PaxosSubscription *s)
{
	const PaxosSubscriptionState *position = paxos_subscription_state(s->id, 0);
	ListCell *lc;

	paxos_subscription_lock(oid, AccessExclusiveLock);
	paxos_subscription_stop_workers(oid);
	(void) paxos_origin_advance(oid, InvalidOid, position->lsn);
	foreach (lc, paxos_subscription_table_states(s->id))
	{
		const PaxosSubscriptionState *table = lfirst(lc);
		Oid relid = paxos_table_relid(table->table_id);

		if (OidIsValid(relid) && table->state == SUBREL_STATE_FINISHEDCOPY)
			(void) paxos_origin_advance(oid, relid, table->lsn);
	}
	if (list_length(paxos_node_members()) == 1 &&
		((PaxosMember *) linitial(paxos_node_members()))->node == paxos_shared->node_id)
		return;
	DisableSubscription(oid);
	ereport(WARNING,
			(errmsg("disabling subscription \"%s\"", s->name),
			 errdetail("The other nodes may go on using its replication slot on the publisher.")));
}

void
paxos_subscriptions_leave(bool become_local)
{
	ListCell *lc;

	foreach (lc, paxos_subscriptions())
	{
		Oid oid = oid_of(lfirst(lc));

		if (OidIsValid(oid) && become_local)
			make_local(oid, lfirst(lc));
		else if (OidIsValid(oid))
			paxos_subscription_remove(oid);
	}
	(void) paxos_subscriptions_clear();
	CommandCounterIncrement();
}

/*
 * DROP EXTENSION.  A subscription that stayed would be a local one, and take the publisher's slot from the cluster.  The
 * table's index and TOAST table have gone by now.
 */
void
paxos_subscriptions_access(ObjectAccessType access, Oid class_id, Oid object_id, int sub_id,
						   void *arg)
{
	Relation rel;
	ListCell *lc;

	if (access != OAT_DROP || class_id != RelationRelationId || sub_id != 0 ||
		object_id != paxos_internal_relid(PAXOS_SUBSCRIPTIONS_TABLE))
		return;
	rel = table_open(object_id, AccessShareLock);
	foreach (lc, paxos_scan_all(object_id, NULL))
	{
		Datum name = paxos_own_value(rel, lfirst(lc), get_attnum(object_id, "name"));
		Oid oid = get_subscription_oid(TextDatumGetCString(name), true);

		if (OidIsValid(oid))
			paxos_subscription_remove(oid);
	}
	table_close(rel, AccessShareLock);
}
