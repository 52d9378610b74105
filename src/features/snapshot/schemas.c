/*
 * schemas.c
 *	  Schemas keep their names while a snapshot is described and loaded, and roles while it is described.
 *
 * A snapshot is a series of statements that a superuser executes, and that refer to each other's objects by name.  The
 * owner of a local schema can rename it on one node, and not all statements lock the schema.  If two schemas swapped
 * their names between two statements, a GRANT would reach another role's table, or ALTER ... OWNER would miss a
 * SECURITY DEFINER function and leave it to the superuser.
 *
 * The source only reads, so it compares the rows of pg_namespace, and gives up if one has changed.  Names can be swapped
 * back, so a new version of a row counts even if it is equal, provided that any schema has been altered.  Without that
 * condition, any role could delay snapshots by a GRANT that has no effect.  The receiver locks the rows.
 *
 * A snapshot brings the roles as they were at its slot, but owners, privileges and policies are written with the present
 * names.  Only the names of roles are compared, because any role can change its own row, by setting a password.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/table.h"
#include "access/tableam.h"
#include "access/xact.h"
#include "catalog/namespace.h"
#include "catalog/pg_authid.h"
#include "catalog/pg_namespace.h"
#include "miscadmin.h"
#include "utils/inval.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

#include "base/error.h"
#include "base/shmem.h"
#include "ddl/apply/placeholder.h"
#include "roles/catalog_write.h"
#include "snapshot/schemas.h"

static void
raise_changed(const char *kind, const char *name)
{
	ereport(ERROR, (errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
					errmsg("%s \"%s\" was changed concurrently", kind, name),
					errhint("The snapshot can be requested again.")));
}

/* The second of two renames of a schema waits for the first to commit.  So a snapshot that has missed both does not see the last. */
static bool
has_missed_alter(Snapshot snapshot)
{
	TransactionId last = pg_atomic_read_u32(&paxos_shared->schema_altered_by);

	return TransactionIdIsValid(last) && XidInMVCCSnapshot(last, snapshot);
}

static bool
has_same_content(HeapTuple row, HeapTuple other)
{
	Size length = row->t_len - row->t_data->t_hoff;

	return length == other->t_len - other->t_data->t_hoff &&
		   memcmp(GETSTRUCT(row), GETSTRUCT(other), length) == 0;
}

/* A schema that has been dropped had nothing of the snapshot in it. */
static bool
is_other_version(HeapTuple row, HeapTuple other, Snapshot snapshot)
{
	return other != NULL &&
		   HeapTupleHeaderGetRawXmin(row->t_data) != HeapTupleHeaderGetRawXmin(other->t_data) &&
		   (!has_same_content(row, other) || has_missed_alter(snapshot));
}

/* The privileges of a role that has been dropped are left out, and have been revoked after the slot. */
static void
require_same_role_names(Snapshot snapshot)
{
	PaxosCatalogKey all = {AuthIdRelationId, AuthIdOidIndexId, {InvalidAttrNumber}};
	ListCell *lc;

	foreach (lc, paxos_catalog_rows(all, snapshot))
	{
		Form_pg_authid then = (Form_pg_authid) GETSTRUCT((HeapTuple) lfirst(lc));
		const char *now = GetUserNameFromId(then->oid, true);

		if (now != NULL && strcmp(now, NameStr(then->rolname)) != 0)
			raise_changed("role", NameStr(then->rolname));
	}
}

/* Names are read both from the catalog and from its cache, which can lag. */
void
paxos_schemas_require_unchanged(Snapshot snapshot)
{
	ListCell *lc;

	AcceptInvalidationMessages();
	foreach (lc, paxos_catalog_rows(paxos_key_of_object(NamespaceRelationId, InvalidOid), snapshot))
	{
		HeapTuple row = lfirst(lc);
		Form_pg_namespace form = (Form_pg_namespace) GETSTRUCT(row);

		if (is_other_version(row, SearchSysCacheCopy1(NAMESPACEOID, ObjectIdGetDatum(form->oid)),
							 snapshot) ||
			is_other_version(
				row, paxos_catalog_row(paxos_key_of_object(NamespaceRelationId, form->oid), NULL),
				snapshot))
			raise_changed("schema", NameStr(form->nspname));
	}
	require_same_role_names(snapshot);
}

/* FOR KEY SHARE, which lets GRANT pass. */
static bool
lock_row(HeapTuple row)
{
	Relation catalog = table_open(NamespaceRelationId, RowShareLock);
	TupleTableSlot *slot = table_slot_create(catalog, NULL);
	TM_FailureData failure;
	TM_Result result =
		table_tuple_lock(catalog, &row->t_self, SnapshotSelf, slot, GetCurrentCommandId(true),
						 LockTupleKeyShare, LockWaitBlock, 0, &failure);

	ExecDropSingleTupleTableSlot(slot);
	table_close(catalog, NoLock);
	return result == TM_Ok;
}

void
paxos_schema_hold(const char *name)
{
	List *rows = paxos_catalog_rows_to_change(
		paxos_key_of_object(NamespaceRelationId, get_namespace_oid(name, false)));
	HeapTuple row = rows != NIL ? linitial(rows) : NULL;

	if (row == NULL || strcmp(NameStr(((Form_pg_namespace) GETSTRUCT(row))->nspname), name) != 0 ||
		!lock_row(row))
		raise_changed("schema", name);
}

void
paxos_schema_provide(const char *name)
{
	paxos_placeholder_schema(name);
	paxos_schema_hold(name);
}
