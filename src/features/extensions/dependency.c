/*
 * dependency.c
 *	  Local dependencies on extensions, of objects that have become replicated.
 *
 * DEPENDS ON EXTENSION, and ALTER EXTENSION ... ADD for a local extension, are local, and are rejected for replicated objects.  But a local object,
 * or any part of one, can become replicated later.  Dropping the object or the extension would then have another result
 * on that node.  There are many ways to become replicated, so the dependencies are looked for from the side of the extension.
 *
 * The members of a replicated extension stay.  So do those that belong to a superuser, because the extension's script may have created them (extensions/apply.c).
 *
 * No state.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/pg_depend.h"
#include "catalog/pg_extension.h"
#include "utils/fmgroids.h"

#include "ddl/catalog/object_use.h"
#include "extensions/dependency.h"
#include "session/yield.h"
#include "tables/extension_member.h"
#include "tables/object.h"

static bool
is_replicated(const FormData_pg_depend *d)
{
	int64 id;

	return paxos_object_place(&(ObjectAddress){d->classid, d->objid, 0}, &id) != PAXOS_PLACE_LOCAL;
}

/* The extensions of superusers can have thousands of members, and no ordinary role can add any. */
static List *
stale_dependencies(void)
{
	Oid extension = InvalidOid;
	bool keeps_members = false;
	List *stale = NIL;
	Relation depend = table_open(DependRelationId, AccessShareLock);
	ScanKeyData key;
	SysScanDesc scan;
	HeapTuple row;

	ScanKeyInit(&key, Anum_pg_depend_refclassid, BTEqualStrategyNumber, F_OIDEQ,
				ObjectIdGetDatum(ExtensionRelationId));
	scan = systable_beginscan(depend, DependReferenceIndexId, true, NULL, 1, &key);
	while (HeapTupleIsValid(row = systable_getnext(scan)))
	{
		Form_pg_depend d = (Form_pg_depend) GETSTRUCT(row);
		bool was_added;

		if (d->refobjid != extension)
		{
			extension = d->refobjid;
			keeps_members = paxos_extension_id(extension) != 0 ||
							paxos_belongs_to_superuser(ExtensionRelationId, extension);
		}
		was_added = d->deptype == DEPENDENCY_EXTENSION && !keeps_members &&
					!paxos_belongs_to_superuser(d->classid, d->objid);
		if ((was_added || d->deptype == DEPENDENCY_AUTO_EXTENSION) && is_replicated(d))
			stale = lappend(stale, GETSTRUCT(heap_copytuple(row)));
	}
	systable_endscan(scan);
	table_close(depend, AccessShareLock);
	return stale;
}

void
paxos_extension_dependencies_remove(void)
{
	ListCell *lc;

	CommandCounterIncrement();
	foreach (lc, stale_dependencies())
	{
		const FormData_pg_depend *d = lfirst(lc);

		/* The lock lets a learner end a transaction that has deleted the same row. */
		paxos_lock_object_for_apply(ExtensionRelationId, d->refobjid, AccessExclusiveLock);
		(void) deleteDependencyRecordsForSpecific(d->classid, d->objid, d->deptype,
												  ExtensionRelationId, d->refobjid);
		CommandCounterIncrement();
	}
}
