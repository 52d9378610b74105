/*
 * apply.c
 *	  What the transaction of a write set notifies of, at its slot: written down for the process "paxos
 *	  notifier" (learner/notifier.c).
 *
 * The learner itself never notifies.  PostgreSQL has one lock for all who do, and who holds it may
 * wait for a dead standby, or for the learner.  So it leaves a row in paxos.notification, in the
 * transaction that changes the tables: the notifier sees it when the changes can be seen, and a slot
 * that is carried out again leaves it once.
 *
 * The table is unlogged.  It costs no WAL, and a crash of the server empties it, as it ends all who
 * listen.  Nothing is left while no notifier has ever been there to take it away.
 *
 * Where the session itself commits its set, PostgreSQL has its notifications, and nothing is left.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/table.h"
#include "catalog/indexing.h"
#include "utils/builtins.h"
#include "utils/memutils.h"
#include "utils/rel.h"

#include "base/shmem.h"
#include "notify/apply.h"
#include "replicated/parts.h"
#include "tables/table.h"

static void
leave(Relation rel, CatalogIndexState indexes, px_slot slot, int *number, const PaxosWriteSet *body)
{
	for (int i = 0; i < body->n_notifications; i++)
	{
		Datum values[PAXOS_NOTIFICATION_COLUMNS];
		bool nulls[PAXOS_NOTIFICATION_COLUMNS] = {false};

		values[PAXOS_NOTIFICATION_SLOT - 1] = Int64GetDatum((int64) slot);
		values[PAXOS_NOTIFICATION_NUMBER - 1] = Int32GetDatum((*number)++);
		values[PAXOS_NOTIFICATION_CHANNEL - 1] =
			CStringGetTextDatum(body->notifications[i].channel);
		values[PAXOS_NOTIFICATION_PAYLOAD - 1] =
			CStringGetTextDatum(body->notifications[i].payload);
		CatalogTupleInsertWithInfo(rel, heap_form_tuple(RelationGetDescr(rel), values, nulls),
								   indexes);
	}
}

bool
paxos_apply_notifications(const PaxosReplicated *r, px_node origin, const PaxosWriteSet *set)
{
	MemoryContext cxt;
	MemoryContext old;
	Relation rel;
	CatalogIndexState indexes;
	int number = 0;

	if (set->n_notifications == 0 && set->first_notifying == 0)
		return false;
	if (!*(volatile bool *) &paxos_shared->notifier_seen)
		return false;
	rel = paxos_open_internal("notification", RowExclusiveLock);
	indexes = CatalogOpenIndexes(rel);
	cxt =
		AllocSetContextCreate(CurrentMemoryContext, "paxos notifications", ALLOCSET_DEFAULT_SIZES);
	old = MemoryContextSwitchTo(cxt);
	for (uint32 part = set->first_notifying; part > 0 && part <= set->last_notifying; part++)
	{
		PaxosWriteSet body;

		(void) paxos_part_read(r, origin, set->parts_of, part, false, &body);
		leave(rel, indexes, r->applied, &number, &body);
		MemoryContextReset(cxt);
	}
	leave(rel, indexes, r->applied, &number, set);
	MemoryContextSwitchTo(old);
	MemoryContextDelete(cxt);
	CatalogCloseIndexes(indexes);
	table_close(rel, NoLock);
	return true;
}
