/*
 * dropped.c
 *	  Replicated objects that the current command has dropped.
 *
 * A command does not list all that it drops: a rule goes with its table, and a statistics object with its column.  Their rows
 * in paxos.object must go, too.  PostgreSQL reports each drop, so the objects that stay need not be looked at.
 *
 * State: what has been reported, until the command ends.
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/objectaddress.h"
#include "utils/memutils.h"

#include "base/address_list.h"
#include "ddl/apply/dropped.h"
#include "tables/object.h"

static List *dropped = NIL; /* of ObjectAddress *, in TopTransactionContext */

void
paxos_dropped_note(Oid class_id, Oid object_id)
{
	MemoryContext caller;

	if (paxos_object_type(class_id) < 0)
		return;
	caller = MemoryContextSwitchTo(TopTransactionContext);
	dropped = paxos_append_address(dropped, class_id, object_id);
	MemoryContextSwitchTo(caller);
}

void
paxos_dropped_purge(void)
{
	ListCell *lc;

	if (dropped != NIL)
		CommandCounterIncrement();
	foreach (lc, dropped)
	{
		const ObjectAddress *object = lfirst(lc);
		int64 id = paxos_object_id(object->classId, object->objectId);

		/* A subtransaction that has dropped it can have been rolled back. */
		if (id != 0 && getObjectIdentity(object, true) == NULL)
			paxos_object_forget(id);
	}
	list_free_deep(dropped);
	dropped = NIL;
}

void
paxos_dropped_reset(void)
{
	dropped = NIL;
}
