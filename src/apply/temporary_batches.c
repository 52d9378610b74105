/*
 * temporary_batches.c
 *	  Drops the temporary objects that apply/temporary.c has chosen, in several transactions if need be.
 *
 * A transaction keeps a lock on each object that it drops, and any role can create more temporary views than the lock table
 * has room for.  So the transaction of a slot or snapshot drops only a limited number.  Beyond that it fails, and before it is
 * tried again the learner drops them in batches, dependents first.  They are then gone even if the command fails.
 *
 * Sessions could create new ones just as fast.  So their local DDL waits for an object lock, which the learner keeps until it
 * has tried again.
 *
 * State: the objects that the latest transaction has wanted to drop.
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/pg_attrdef.h"
#include "catalog/pg_class.h"
#include "catalog/pg_depend.h"
#include "miscadmin.h"
#include "storage/proc.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"

#include "apply/temporary_batches.h"
#include "base/address_list.h"
#include "base/compat.h"
#include "base/stand_aside.h"
#include "session/yield.h"
#include "tables/cascade.h"

/* The part of the lock table's nominal size that one transaction may use for this. */
#define LOCK_TABLE_PART 4

static LocalTransactionId wanted_in = InvalidLocalTransactionId;
static List *wanted = NIL; /* in TopMemoryContext */
static int64 n_locks = 0;  /* that they and their dependents need */
static bool postponed = false;

static int64
max_locks(void)
{
	return (int64) max_locks_per_xact * MaxBackends / LOCK_TABLE_PART;
}

/* PostgreSQL locks no objects of this catalog. */
static LOCKTAG
clean_up_tag(void)
{
	LOCKTAG tag;

	SET_LOCKTAG_OBJECT(tag, MyDatabaseId, DependRelationId, InvalidOid, 0);
	return tag;
}

void
paxos_temporary_await_clean_up(void)
{
	LOCKTAG tag = clean_up_tag();

	(void) LockAcquire(&tag, ShareLock, false, false);
	(void) LockRelease(&tag, ShareLock, false);
}

/* Every object of a user depends on something, if only on its schema. */
static bool
exists(const ObjectAddress *object)
{
	return paxos_dependencies_of(object) != NIL;
}

static void
lock_object(const ObjectAddress *object)
{
	Oid relid = object->classId == RelationRelationId ? object->objectId
				: object->classId == AttrDefaultRelationId
					? GetAttrDefaultColumnAddress(object->objectId).objectId
					: InvalidOid;

	if (OidIsValid(relid))
		(void) paxos_lock_for_apply(relid, AccessExclusiveLock);
	else
		paxos_lock_object_for_apply(object->classId, object->objectId, AccessExclusiveLock);
}

/* Its session can hold a lock on any dependent for as long as it likes, or drop it.  Returns the number of objects. */
static int
drop_object(ObjectAddress *object)
{
	List *all = paxos_cascade_all(list_make1(object));
	ListCell *lc;

	foreach (lc, all)
		lock_object(lfirst(lc));
	if (exists(object))
		performDeletion(object, DROP_CASCADE,
						PERFORM_DELETION_QUIETLY | PERFORM_DELETION_INTERNAL |
							PERFORM_DELETION_SKIP_EXTENSIONS);
	CommandCounterIncrement();
	return list_length(all);
}

static void
reserve_locks(const List *objects)
{
	MemoryContext caller;
	ListCell *lc;

	if (wanted_in != PaxosMyTransaction() && !postponed)
	{
		list_free_deep(wanted);
		wanted = NIL;
		n_locks = 0;
		wanted_in = PaxosMyTransaction();
	}
	n_locks += list_length(paxos_cascade_all(objects));
	caller = MemoryContextSwitchTo(TopMemoryContext);
	foreach (lc, objects)
	{
		const ObjectAddress *object = lfirst(lc);

		wanted = paxos_append_address(wanted, object->classId, object->objectId);
	}
	MemoryContextSwitchTo(caller);
	postponed = n_locks > max_locks();
	if (postponed)
		ereport(ERROR, (errcode(ERRCODE_LOCK_NOT_AVAILABLE),
						errmsg("too many temporary objects to drop in one transaction")));
}

void
paxos_temporary_drop(const List *objects)
{
	ListCell *lc;

	if (objects != NIL && paxos_applying && MyBackendType == B_BG_WORKER)
		reserve_locks(objects);
	foreach (lc, objects)
	{
		if (exists(lfirst(lc)))
			(void) drop_object(lfirst(lc));
	}
}

/* PostgreSQL drops it only as a part of another object. */
static bool
is_part(const ObjectAddress *object)
{
	ListCell *lc;

	foreach (lc, paxos_dependencies_of(object))
	{
		const FormData_pg_depend *d = lfirst(lc);

		if (d->objsubid == object->objectSubId &&
			(d->objsubid != 0 || d->refclassid != d->classid || d->refobjid != d->objid) &&
			(d->deptype == DEPENDENCY_INTERNAL || d->deptype == DEPENDENCY_PARTITION_PRI))
			return true;
	}
	return false;
}

/* Drops objects from the end of the list, and returns the rest. */
static List *
drop_batch(List *objects)
{
	int64 n_dropped = 0;

	StartTransactionCommand();
	PushActiveSnapshot(GetTransactionSnapshot());
	paxos_applying = true;
	for (; objects != NIL && n_dropped < max_locks(); objects = list_delete_last(objects))
	{
		if (exists(llast(objects)) && !is_part(llast(objects)))
			n_dropped += drop_object(llast(objects));
	}
	PopActiveSnapshot();
	CommitTransactionCommand();
	paxos_applying = false;
	return objects;
}

bool
paxos_temporary_clean_up(void)
{
	static MemoryContext context = NULL;
	static bool has_locked = false;
	LOCKTAG tag = clean_up_tag();
	List *objects;

	/* An abort releases it, too. */
	if (has_locked && PaxosLockHeldByMe(&tag, ExclusiveLock))
		(void) LockRelease(&tag, ExclusiveLock, true);
	has_locked = postponed;
	if (!postponed)
		return false;
	postponed = false;
	if (context == NULL)
		context = AllocSetContextCreate(TopMemoryContext, "paxos temporary objects",
										ALLOCSET_DEFAULT_SIZES);
	MemoryContextReset(context);
	StartTransactionCommand();
	(void) LockAcquire(&tag, ExclusiveLock, true, false);
	MemoryContextSwitchTo(context);
	objects = paxos_cascade_all(wanted);
	CommitTransactionCommand();
	while (objects != NIL)
		objects = drop_batch(objects);
	MemoryContextReset(context);
	return true;
}
