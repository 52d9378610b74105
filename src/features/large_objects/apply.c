/*
 * apply.c
 *	  Changes of large objects, from the log or from a snapshot.
 *
 * The rows (large_objects/rows.c) are written straight to the catalogs.  Local transactions that have changed the same object
 * are ended first, by its lock (large_objects/catalog.c).
 *
 * What only this node has or lacks does not stop the log:
 *
 *	- A local object that has the OID of a new replicated one gets another OID.
 *	- The bootstrap superuser stands in for an owner or grantor that is missing here.  A missing grantee gets nothing.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/catalog.h"
#include "catalog/dependency.h"
#include "catalog/indexing.h"
#include "catalog/pg_authid.h"
#include "catalog/pg_largeobject.h"
#include "catalog/pg_largeobject_metadata.h"
#include "commands/comment.h"
#include "miscadmin.h"
#include "storage/large_object.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "base/error.h"
#include "base/log_rate.h"
#include "large_objects/apply.h"
#include "large_objects/rows.h"
#include "roles/catalog_read.h"
#include "roles/change.h"
#include "session/yield.h"

/* An object without its pages. */
typedef struct Properties
{
	Oid owner;
	Acl *acl; /* NULL: the default privileges */
	char *comment;
} Properties;

/* ---- the catalogs ---- */

static HeapTuple
metadata_of(Oid object)
{
	return paxos_catalog_row(paxos_key_of_large_object(object), NULL);
}

/* Creates the object if it is missing. */
static void
store_object(Oid object, const Properties *p)
{
	Relation rel = table_open(LargeObjectMetadataRelationId, RowExclusiveLock);
	HeapTuple old = metadata_of(object);
	Datum values[] = {ObjectIdGetDatum(object), ObjectIdGetDatum(p->owner),
					  PointerGetDatum(p->acl)};
	bool nulls[] = {false, false, p->acl == NULL};
	HeapTuple new = heap_form_tuple(RelationGetDescr(rel), values, nulls);
	Oid *members;
	int n_members = aclmembers(p->acl, &members);

	if (old == NULL)
		CatalogTupleInsert(rel, new);
	else
	{
		CatalogTupleUpdate(rel, &old->t_self, new);
		deleteSharedDependencyRecordsFor(LargeObjectRelationId, object, 0);
	}
	table_close(rel, NoLock);
	recordDependencyOnOwner(LargeObjectRelationId, object, p->owner);
	updateAclDependencies(LargeObjectRelationId, object, 0, p->owner, 0, NULL, n_members, members);
	CreateComments(object, LargeObjectRelationId, 0, p->comment);
	CommandCounterIncrement();
}

/* Unlike performDeletion(), this takes no place in the lock table. */
static void
drop_object(Oid object)
{
	LargeObjectDrop(object);
	deleteSharedDependencyRecordsFor(LargeObjectRelationId, object, 0);
	DeleteComments(object, LargeObjectRelationId, 0);
	paxos_large_object_forget(object);
	CommandCounterIncrement();
}

/* A page whose data is NULL is deleted. */
static void
store_page(Oid object, int32 page, const bytea *data)
{
	PaxosPageScan old = paxos_pages_begin(object, page, page, SnapshotSelf);
	bool exists = paxos_pages_next(&old);
	Datum values[] = {ObjectIdGetDatum(object), Int32GetDatum(page), PointerGetDatum(data)};
	bool nulls[lengthof(values)] = {false};
	HeapTuple new = data != NULL ? heap_form_tuple(RelationGetDescr(old.rel), values, nulls) : NULL;

	if (exists && new != NULL)
		CatalogTupleUpdate(old.rel, &old.tuple->t_self, new);
	else if (exists)
		CatalogTupleDelete(old.rel, &old.tuple->t_self);
	else if (new != NULL)
		CatalogTupleInsert(old.rel, new);
	paxos_pages_end(&old);
	CommandCounterIncrement();
}

/* ---- local objects ---- */

static void
copy_pages(Oid from, Oid to)
{
	PaxosPageScan pages = paxos_pages_begin(from, 0, PG_INT32_MAX, SnapshotSelf);

	while (paxos_pages_next(&pages))
	{
		HeapTuple copy = heap_copytuple(pages.tuple);

		((Form_pg_largeobject) GETSTRUCT(copy))->loid = to;
		CatalogTupleInsert(pages.rel, copy);
		heap_freetuple(copy);
	}
	paxos_pages_end(&pages);
}

static void
move_aside(Oid object)
{
	Relation rel = table_open(LargeObjectMetadataRelationId, RowExclusiveLock);
	HeapTuple row = metadata_of(object);
	Oid other =
		GetNewOidWithIndex(rel, LargeObjectMetadataOidIndexId, Anum_pg_largeobject_metadata_oid);
	bool isnull;
	Datum acl =
		heap_getattr(row, Anum_pg_largeobject_metadata_lomacl, RelationGetDescr(rel), &isnull);

	table_close(rel, NoLock);
	store_object(other, &(Properties){((Form_pg_largeobject_metadata) GETSTRUCT(row))->lomowner,
									  isnull ? NULL : DatumGetAclP(acl),
									  GetComment(object, LargeObjectRelationId, 0)});
	copy_pages(object, other);
	drop_object(object);
	ereport(WARNING, (errmsg("local large object %u was renumbered to %u", object, other),
					  errdetail("A replicated large object has taken its OID.")));
}

static void
free_oid(Oid object)
{
	PaxosCatalogKey key = paxos_key_of_large_object(object);
	TransactionId writer;

	while (TransactionIdIsValid(writer = paxos_catalog_writer(key)))
		paxos_end_transaction_in_the_way(writer);
	if (paxos_large_object_lock(object, LockTupleExclusive, LockWaitBlock) ==
		PAXOS_LARGE_OBJECT_LOCKED)
		move_aside(object);
}

/* ---- rows ---- */

/* NULL for a null. */
static char *
text_of(int n, const PaxosColumn *columns, AttrNumber attnum, bool nullable)
{
	for (int i = 0; i < n; i++)
	{
		if (columns[i].attnum == attnum && (nullable || !columns[i].isnull))
			return columns[i].isnull ? NULL : columns[i].text;
	}
	elog(ERROR, "a row of a large object lacks column %d", attnum);
	pg_unreachable();
}

static Oid
find_role(const char *name, Oid otherwise)
{
	static PaxosLogRate said;
	Oid role;

	if (strcmp(name, PAXOS_BOOTSTRAP_ROLE) == 0)
		return BOOTSTRAP_SUPERUSERID;
	role = get_role_oid(name, true);
	if (OidIsValid(role))
		paxos_lock_shared_for_apply(AuthIdRelationId, role, 0, AccessShareLock);
	if (OidIsValid(role) && get_role_oid(name, true) == role)
		return role;
	if (paxos_may_log(&said, name))
		ereport(WARNING,
				(errmsg("role \"%s\" of a large object does not exist on this node", name),
				 errdetail("Its privileges are left out, and a superuser owns its objects.")));
	return otherwise;
}

/* A grantor's own grant option can come later in the list, so aclupdate() is told that each grantor is the owner. */
static Acl *
read_privileges(const char *text)
{
	Acl *acl = make_empty_acl();
	ListCell *lc;

	foreach (lc, paxos_role_changes_decode(text))
	{
		const PaxosRoleChange *c = lfirst(lc);
		bool to_public = strcmp(c->role, PAXOS_PUBLIC_ROLE) == 0;
		char *rest;
		AclMode privileges = strtoul(c->value, &rest, 10);
		AclItem item = {to_public ? ACL_ID_PUBLIC : find_role(c->role, InvalidOid),
						find_role(c->name, BOOTSTRAP_SUPERUSERID),
						privileges | ACL_GRANT_OPTION_FOR(strtoul(rest, NULL, 10))};

		if (to_public || OidIsValid(item.ai_grantee))
			acl = aclupdate(acl, &item, ACL_MODECHG_ADD, item.ai_grantor, DROP_RESTRICT);
	}
	return acl;
}

static Properties
read_properties(const PaxosSetRow *row)
{
	const char *privileges = text_of(row->n_row, row->row, PAXOS_LARGE_OBJECT_PRIVILEGES, true);
	Oid owner = find_role(text_of(row->n_row, row->row, PAXOS_LARGE_OBJECT_OWNER, false),
						  BOOTSTRAP_SUPERUSERID);

	return (Properties){owner, privileges != NULL ? read_privileges(privileges) : NULL,
						text_of(row->n_row, row->row, PAXOS_LARGE_OBJECT_COMMENT, true)};
}

static void
apply_page(Oid object, const PaxosSetRow *row)
{
	int32 page = pg_strtoint32(text_of(row->n_key, row->key, PAXOS_LARGE_OBJECT_PAGE, false));
	bytea *data = NULL;

	if (row->what == PAXOS_ROW_PRESENT)
		data = DatumGetByteaP(DirectFunctionCall1(
			byteain,
			CStringGetDatum(text_of(row->n_row, row->row, PAXOS_LARGE_OBJECT_DATA, false))));
	if (data != NULL && VARSIZE(data) - VARHDRSZ > LOBLKSIZE)
		elog(ERROR, "page %d of large object %u is too large", page, object);
	store_page(object, page, data);
}

/* Returns false if there is no such replicated object. */
static bool
lock_object(Oid object)
{
	return paxos_large_object_is_replicated(object) &&
		   paxos_large_object_lock(object, LockTupleExclusive, LockWaitBlock) ==
			   PAXOS_LARGE_OBJECT_LOCKED;
}

/* '*locked' is an object that exists and has been locked, or InvalidOid. */
static void
apply_row(const PaxosSetRow *row, Oid *locked)
{
	Oid object = atooid(text_of(row->n_key, row->key, PAXOS_LARGE_OBJECT_OID, false));
	bool exists = object == *locked || lock_object(object);

	*locked = object;
	if (row->n_key > 1 && !exists)
		elog(ERROR, "a certified write set names large object %u, which is not here", object);
	if (row->n_key > 1)
		apply_page(object, row);
	else if (row->what == PAXOS_ROW_PRESENT)
	{
		Properties properties = read_properties(row);

		if (!exists)
		{
			free_oid(object);
			paxos_large_object_enter(object);
		}
		store_object(object, &properties);
	}
	else
	{
		if (exists)
			drop_object(object);
		*locked = InvalidOid;
	}
}

static MemoryContext
begin_changes(void)
{
	(void) paxos_lock_for_apply(LargeObjectRelationId, RowExclusiveLock);
	(void) paxos_lock_for_apply(LargeObjectMetadataRelationId, RowExclusiveLock);
	return MemoryContextSwitchTo(
		AllocSetContextCreate(CurrentMemoryContext, "paxos large object", ALLOCSET_DEFAULT_SIZES));
}

void
paxos_large_objects_apply(const PaxosWriteSet *body)
{
	MemoryContext caller = NULL;
	Oid locked = InvalidOid;

	for (int i = 0; i < body->n_rows; i++)
	{
		if (body->rows[i].table == PAXOS_NO_TABLE ||
			body->tables[body->rows[i].table].table_id != PAXOS_LARGE_OBJECT_TABLE_ID)
			continue;
		if (caller == NULL)
			caller = begin_changes();
		apply_row(&body->rows[i], &locked);
		MemoryContextReset(CurrentMemoryContext);
	}
	if (caller != NULL)
		MemoryContextDelete(MemoryContextSwitchTo(caller));
}

void
paxos_large_objects_drop(void)
{
	Oid object = paxos_large_object_next(InvalidOid, SnapshotSelf);
	MemoryContext caller;

	if (!OidIsValid(object))
		return;
	caller = begin_changes();
	for (; OidIsValid(object); object = paxos_large_object_next(object, SnapshotSelf))
	{
		if (lock_object(object))
			drop_object(object);
		else
			paxos_large_object_forget(object);
		MemoryContextReset(CurrentMemoryContext);
	}
	MemoryContextDelete(MemoryContextSwitchTo(caller));
	CommandCounterIncrement();
}
