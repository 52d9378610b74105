/*
 * conversion_lock.c
 *	  The locks under which a database is converted.
 *
 * Tables and sequences are locked in EXCLUSIVE mode, so reads go on, except where an index has to be rebuilt
 * (convert/converted_code.c) or a table is unlogged.  A query that writes takes its locks before it is
 * planned, and so finds the tables converted when it has waited.  A utility statement does not: the hooks have chosen
 * its path before PostgreSQL locks anything, and DDL on most objects takes no lock at all.  These statements therefore
 * share one more lock, the schema lock, as long as the database is not replicated.  DDL on a temporary object takes it
 * only if the object depends on a permanent table (hooks/dependents.c).
 *
 * SET ACCESS METHOD converts one table (convert/become.c).  Its lock on that table does not stop DDL that makes an object
 * depend on the table's sequences, indexes or row type.  So both take a lock on the dependents of each relation.
 * GRANT and REVOKE can change any number of relations, so they keep no lock.  They test that one after they have
 * updated the catalogs, and the conversion waits for uncommitted updates after it has acquired it.
 *
 * Applications lock tables in any order, and must not be the victims of a deadlock.  So the conversion waits
 * indefinitely only for its first lock.  If it cannot get another one soon, it releases all and begins with that one.
 *
 * Obstacles are looked for before all that, while writes go on.  The result still holds under the locks if the version of the
 * schema is the same.
 *
 * State: a counter of DDL statements, in shared memory.
 */
#include "postgres.h"

#include "access/table.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/pg_attribute.h"
#include "catalog/pg_class.h"
#include "catalog/pg_largeobject.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "storage/proc.h"
#include "utils/guc.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"

#include "base/error.h"
#include "base/shmem.h"
#include "base/subtransaction.h"
#include "convert/access_method.h"
#include "convert/apply.h"
#include "convert/conversion_lock.h"
#include "convert/converted_code.h"
#include "convert/inventory.h"
#include "large_objects/catalog.h"
#include "replicated/database.h"
#include "roles/catalog_read.h"
#include "session/wait.h"
#include "tables/object.h"
#include "tables/table.h"

/* In place of a relation's OID. */
#define SCHEMA_LOCK InvalidOid

/* The subobject number that tells the lock on a relation's dependents from other locks. */
#define DEPENDENTS_LOCK 1

/* The share of deadlock_timeout for which a further lock is waited for. */
#define PATIENCE_DIVISOR 10

typedef struct Locking
{
	bool dry_run;
	Oid first;
	LOCKMODE first_mode;
	Oid wanted; /* the last one that was requested */
	LOCKMODE wanted_mode;
	bool has_first;
	const List *extensions;
	List *objects; /* the result */
} Locking;

static LOCKTAG
schema_lock(void)
{
	LOCKTAG tag;

	SET_LOCKTAG_OBJECT(tag, MyDatabaseId, paxos_database_table(), 0, 0);
	return tag;
}

static void
acquire(Locking *locking, Oid relid, LOCKMODE mode)
{
	LOCKTAG tag = schema_lock();

	locking->wanted = relid;
	locking->wanted_mode = mode;
	if (relid != SCHEMA_LOCK)
		LockRelationOid(relid, locking->dry_run ? ShareUpdateExclusiveLock : mode);
	else if (!locking->dry_run)
		(void) LockAcquire(&tag, ExclusiveLock, false, false);
	AcceptInvalidationMessages();
}

/* The TOAST table changes its access method, too, which VACUUM would overwrite. */
static void
lock_table(Locking *locking, Oid relid)
{
	Relation rel;
	ListCell *lc;

	acquire(locking, relid, ExclusiveLock);
	rel = try_table_open(relid, NoLock);
	if (rel == NULL)
		return;
	if (OidIsValid(rel->rd_rel->reltoastrelid))
		acquire(locking, rel->rd_rel->reltoastrelid, ShareUpdateExclusiveLock);
	table_close(rel, NoLock);
	foreach (lc, locking->dry_run ? NIL : paxos_converted_code_indexes(relid))
		acquire(locking, lfirst_oid(lc), AccessExclusiveLock);
}

static List *
lock_all(Locking *locking)
{
	int nest_level = NewGUCNestLevel();
	List *objects;
	ListCell *lc;

	(void) set_config_option("lock_timeout",
							 psprintf("%d", Max(DeadlockTimeout / PATIENCE_DIVISOR, 1)),
							 PGC_USERSET, PGC_S_SESSION, GUC_ACTION_SAVE, true, ERROR, false);
	acquire(locking, SCHEMA_LOCK, ExclusiveLock);
	objects = list_concat_copy(locking->extensions, paxos_objects_to_convert());
	foreach (lc, objects)
	{
		const ObjectAddress *object = &((PaxosConverted *) lfirst(lc))->address;

		if (paxos_converted_kind(object) == PAXOS_CONVERTED_TABLE)
			lock_table(locking, object->objectId);
		else if (paxos_object_is_sequence(object))
			acquire(locking, object->objectId, ExclusiveLock);
	}
	foreach (lc, paxos_conversion_unlogged(objects))
		acquire(locking, lfirst_oid(lc), AccessExclusiveLock);
	if (!locking->dry_run && OidIsValid(paxos_large_object_next_local(InvalidOid)))
		acquire(locking, LargeObjectRelationId, ShareLock);
	AtEOXact_GUC(true, nest_level);
	return objects;
}

static void
lock_first_and_all(void *arg)
{
	Locking *locking = arg;

	locking->has_first = false;
	acquire(locking, locking->first, locking->first_mode);
	locking->has_first = true;
	locking->objects = lock_all(locking);
}

List *
paxos_conversion_lock(bool dry_run, const List *extensions)
{
	Locking locking = {.dry_run = dry_run,
					   .extensions = extensions,
					   .first = SCHEMA_LOCK,
					   .first_mode = ExclusiveLock};
	ErrorData *error;

	/* An error releases the locks again. */
	while ((error = paxos_catch_error(lock_first_and_all, &locking)) != NULL)
	{
		if (!locking.has_first || error->sqlerrcode != ERRCODE_LOCK_NOT_AVAILABLE)
			ReThrowError(error);
		locking.first = locking.wanted;
		locking.first_mode = locking.wanted_mode;
	}
	return locking.objects;
}

bool
paxos_conversion_lock_empty(void)
{
	LOCKTAG tag = schema_lock();

	if (paxos_has_user_objects(paxos_local_objects()))
		return false;
	(void) LockAcquire(&tag, ExclusiveLock, false, false);
	AcceptInvalidationMessages();
	if (!paxos_has_user_objects(paxos_local_objects()))
		return true;
	paxos_conversion_unlock_empty();
	return false;
}

void
paxos_conversion_unlock_empty(void)
{
	LOCKTAG tag = schema_lock();

	(void) LockRelease(&tag, ExclusiveLock, false);
}

uint64
paxos_schema_version(void)
{
	LOCKTAG tag = schema_lock();
	uint64 version;

	/* A statement counts when it begins, so it must have ended. */
	(void) LockAcquire(&tag, ExclusiveLock, false, false);
	version = pg_atomic_read_u64(&paxos_shared->local_ddl) + paxos_queue_defined();
	(void) LockRelease(&tag, ExclusiveLock, false);
	return version;
}

void
paxos_conversion_await(bool is_ddl)
{
	LOCKTAG tag;

	if (paxos_shared == NULL || !OidIsValid(paxos_internal_relid(PAXOS_DATABASE_TABLE)) ||
		paxos_database_replicated())
		return;
	tag = schema_lock();
	(void) LockAcquire(&tag, RowExclusiveLock, false, false);
	AcceptInvalidationMessages();
	if (!is_ddl)
		return;
	pg_atomic_fetch_add_u64(&paxos_shared->local_ddl, 1);

	/* Its session has ended, and the other members may have taken over the objects as they were. */
	if (paxos_becoming_database())
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("the outcome of a conversion of the database is not known yet"),
						errhint("Retry when this node has caught up with the cluster.")));

	/* The transaction has the old defaults, with which it would create local objects. */
	AcceptInvalidationMessages();
	if (paxos_database_replicated())
		ereport(ERROR, (errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
						errmsg("the database has become replicated concurrently"),
						errhint("The transaction might succeed if retried.")));
}

void
paxos_conversion_lock_dependents(Oid relid, LOCKMODE mode)
{
	LockDatabaseObject(RelationRelationId, relid, DEPENDENTS_LOCK, mode);
}

/* Does not wait, because the conversion may be waiting for this transaction. */
void
paxos_conversion_check_change(Oid relid)
{
	LOCKTAG tag;

	SET_LOCKTAG_OBJECT(tag, MyDatabaseId, RelationRelationId, relid, DEPENDENTS_LOCK);
	if (LockAcquire(&tag, RowExclusiveLock, false, true) == LOCKACQUIRE_NOT_AVAIL)
		ereport(ERROR, (errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
						errmsg("could not serialize access due to concurrent DDL"),
						get_rel_name(relid) != NULL
							? errdetail("Relation \"%s\" is being converted.", get_rel_name(relid))
							: errdetail("A dropped relation is being converted."),
						errhint("The statement might succeed if retried.")));
	(void) LockRelease(&tag, RowExclusiveLock, false);
	AcceptInvalidationMessages();
}

static void
await_updates(Oid catalog, Oid index, AttrNumber column, Oid relid)
{
	PaxosCatalogKey key = {catalog, index, {column}, {ObjectIdGetDatum(relid)}};
	TransactionId xid;

	while ((xid = paxos_catalog_writer(key)) != InvalidTransactionId)
		XactLockTableWait(xid, NULL, NULL, XLTW_None);
}

void
paxos_conversion_lock_grants(const List *relids)
{
	ListCell *lc;

	foreach (lc, relids)
		paxos_conversion_lock_dependents(lfirst_oid(lc), ExclusiveLock);
	foreach (lc, relids)
	{
		await_updates(RelationRelationId, ClassOidIndexId, Anum_pg_class_oid, lfirst_oid(lc));
		await_updates(AttributeRelationId, AttributeRelidNumIndexId, Anum_pg_attribute_attrelid,
					  lfirst_oid(lc));
	}

	/* A transaction is seen as committed before it has sent its invalidation messages. */
	InvalidateSystemCaches();
}

List *
paxos_conversion_relations(Oid relid)
{
	Relation rel = table_open(relid, AccessShareLock);
	List *relations = list_concat(RelationGetIndexList(rel), getOwnedSequences(relid));

	if (OidIsValid(rel->rd_rel->reltoastrelid))
		relations = list_concat(relations, paxos_conversion_relations(rel->rd_rel->reltoastrelid));
	table_close(rel, AccessShareLock);
	return lcons_oid(relid, relations);
}

void
paxos_conversion_lock_definition(Oid relid)
{
	List *relations = paxos_conversion_relations(relid);
	ListCell *lc;

	foreach (lc, relations)
		LockRelationOid(lfirst_oid(lc), ShareUpdateExclusiveLock);
	paxos_conversion_lock_grants(relations);
}
