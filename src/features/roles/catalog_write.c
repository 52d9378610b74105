/*
 * catalog_write.c
 *	  Writing the catalogs of roles, memberships and settings.
 *
 * The rows are written directly.  PostgreSQL's statements would repeat checks that the origin has made,
 * and that can fail here for reasons of this node alone: a setting of a library that is not loaded, a
 * password policy that rejects verifiers, a grantor that lacks the ADMIN option.  Nothing here fails
 * because of what the catalogs contain.
 *
 * Any role can change its own password or settings from any database, and leave the transaction open.
 * Such a transaction is ended, like any other that blocks the learner.
 *
 * Not its business: which role a name means, and locks on roles (roles/apply.c).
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
#include "catalog/pg_auth_members.h"
#include "catalog/pg_authid.h"
#include "catalog/pg_database.h"
#include "catalog/pg_db_role_setting.h"
#include "catalog/pg_type.h"
#include "commands/comment.h"
#include "commands/seclabel.h"
#include "libpq/crypt.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "base/compat.h"
#include "base/own_objects.h"
#include "base/stand_aside.h"
#include "core/px_base.h"
#include "replicated/closed.h"
#include "roles/catalog_write.h"
#include "roles/change.h"
#include "roles/ddl_pause.h"
#include "session/yield.h"

/* ---- rows ---- */

List *
paxos_catalog_rows_to_change(PaxosCatalogKey key)
{
	TransactionId writer;

	while (paxos_applying && TransactionIdIsValid(writer = paxos_catalog_writer(key)))
		paxos_end_transaction_in_the_way(writer);
	return paxos_catalog_rows(key, NULL);
}

static HeapTuple
row_to_change(PaxosCatalogKey key)
{
	List *rows = paxos_catalog_rows_to_change(key);

	return rows != NIL ? linitial(rows) : NULL;
}

static void
insert_row(Relation rel, Datum *values, bool *nulls)
{
	CatalogTupleInsert(rel, heap_form_tuple(RelationGetDescr(rel), values, nulls));
	CommandCounterIncrement();
}

/* Returns the new version of the row. */
static HeapTuple
update_row(Oid catalog, HeapTuple row, int column, Datum value, bool isnull)
{
	Relation rel = table_open(catalog, RowExclusiveLock);
	HeapTuple changed =
		heap_modify_tuple_by_cols(row, RelationGetDescr(rel), 1, &column, &value, &isnull);

	/* VACUUM updates pg_database in place, under this lock. */
	LockTuple(rel, &row->t_self, ExclusiveLock);
	CatalogTupleUpdate(rel, &row->t_self, changed);
	UnlockTuple(rel, &row->t_self, ExclusiveLock);
	table_close(rel, NoLock);
	CommandCounterIncrement();
	return changed;
}

static void
delete_row(Oid catalog, HeapTuple row)
{
	Relation rel = table_open(catalog, RowExclusiveLock);

	CatalogTupleDelete(rel, &row->t_self);
	table_close(rel, NoLock);
	CommandCounterIncrement();
}

/* ---- roles ---- */

static HeapTuple
row_of_role(Oid role)
{
	HeapTuple row = row_to_change(paxos_key_of_role(role));

	if (row == NULL)
		elog(ERROR, "role %u was concurrently dropped", role);
	return row;
}

Oid
paxos_role_holding_name(const char *name)
{
	HeapTuple row = row_to_change(paxos_key_of_role_name(name));

	return row != NULL ? ((Form_pg_authid) GETSTRUCT(row))->oid : InvalidOid;
}

Oid
paxos_role_create(const char *name)
{
	Relation rel = table_open(AuthIdRelationId, RowExclusiveLock);
	Oid role = GetNewOidWithIndex(rel, AuthIdOidIndexId, Anum_pg_authid_oid);
	Datum values[Natts_pg_authid] = {0};
	bool nulls[Natts_pg_authid] = {false};

	values[Anum_pg_authid_oid - 1] = ObjectIdGetDatum(role);
	values[Anum_pg_authid_rolname - 1] = DirectFunctionCall1(namein, CStringGetDatum(name));
	values[Anum_pg_authid_rolinherit - 1] = BoolGetDatum(true);
	values[Anum_pg_authid_rolconnlimit - 1] = Int32GetDatum(-1);
	nulls[Anum_pg_authid_rolpassword - 1] = true;
	nulls[Anum_pg_authid_rolvaliduntil - 1] = true;
	insert_row(rel, values, nulls);
	table_close(rel, NoLock);
	return role;
}

void
paxos_role_set_attribute(Oid role, const char *attribute, const char *value)
{
	const PaxosRoleAttribute *a = paxos_role_attribute(attribute);
	HeapTuple row;
	char *old;

	if (strcmp(attribute, PAXOS_ROLE_COMMENT) == 0)
	{
		CreateSharedComments(role, AuthIdRelationId, value);
		CommandCounterIncrement();
		return;
	}
	if (a == NULL || (value == NULL && (a->type == BOOLOID || a->type == INT4OID)))
		elog(ERROR, "invalid role attribute \"%s\"", attribute);
	row = row_of_role(role);
	old = paxos_role_attribute_text(a, row);
	if (old == NULL ? value != NULL : value == NULL || strcmp(old, value) != 0)
		(void) update_row(AuthIdRelationId, row, a->column,
						  value != NULL ? paxos_role_attribute_datum(a, value) : (Datum) 0,
						  value == NULL);
}

/* An MD5 verifier is salted with the name, so PostgreSQL clears it. */
void
paxos_role_rename(Oid role, const char *name)
{
	HeapTuple row = update_row(AuthIdRelationId, row_of_role(role), Anum_pg_authid_rolname,
							   DirectFunctionCall1(namein, CStringGetDatum(name)), false);
	char *password = paxos_role_attribute_text(paxos_role_attribute("password"), row);

	if (password != NULL && get_password_type(password) == PASSWORD_TYPE_MD5)
		paxos_role_set_attribute(role, "password", NULL);
}

void
paxos_role_revoke_all(Oid role)
{
	ListCell *lc;

	foreach (lc, paxos_catalog_rows_to_change(paxos_key_of_grants(role, InvalidOid)))
		paxos_role_revoke(lfirst(lc));
	foreach (lc, paxos_catalog_rows_to_change(paxos_key_of_grants(InvalidOid, role)))
		paxos_role_revoke(lfirst(lc));
}

void
paxos_role_drop(Oid role)
{
	char *detail;
	char *detail_log;

	paxos_role_revoke_all(role);
	if (checkSharedDependencies(AuthIdRelationId, role, &detail, &detail_log))
	{
		ereport(WARNING, (errmsg("role \"%s\" was disabled, but not dropped, because objects of "
								 "this node depend on it",
								 GetUserNameFromId(role, false)),
						  errdetail_internal("%s", detail),
						  errhint("Drop or reassign them, and drop the role on this node.")));
		for (const PaxosRoleAttribute *a = paxos_role_attributes; a->name != NULL; a++)
		{
			if (a->type == BOOLOID)
				paxos_role_set_attribute(role, a->name, "f");
		}
		paxos_role_set_attribute(role, "password", NULL);
		paxos_role_drop_later(role);
		return;
	}
	DeleteSharedComments(role, AuthIdRelationId);
	DeleteSharedSecurityLabel(role, AuthIdRelationId);
	DropSetting(InvalidOid, role);
	delete_row(AuthIdRelationId, row_of_role(role));
}

/* ---- memberships ---- */

/*
 * From PostgreSQL 16 on, a grant has an OID and further options, depends on its grantor, and can be made once
 * by each grantor.
 */
static AttrNumber
grant_column(const char *name)
{
	return get_attnum(AuthMemRelationId, name);
}

void
paxos_role_revoke(HeapTuple grant)
{
	AttrNumber oid = grant_column("oid");
	bool isnull;

	if (oid != InvalidAttrNumber)
		deleteSharedDependencyRecordsFor(
			AuthMemRelationId,
			DatumGetObjectId(paxos_catalog_value(AuthMemRelationId, grant, oid, &isnull)), 0);
	delete_row(AuthMemRelationId, grant);
}

void
paxos_role_grant(Oid member, Oid group, Oid grantor, const char *options)
{
	AttrNumber oid = grant_column("oid");
	bool admin = strchr(options, PAXOS_GRANT_ADMIN) != NULL;
	bool set = strchr(options, PAXOS_GRANT_SET) != NULL;
	Datum values[Natts_pg_auth_members] = {0};
	bool nulls[Natts_pg_auth_members] = {false};
	Relation rel;
	ListCell *lc;

	/* In PostgreSQL 15 every member can SET ROLE, and any role can be the grantor. */
	if (oid == InvalidAttrNumber && !set && !admin)
		return;
	if (oid != InvalidAttrNumber && strchr(options, PAXOS_GRANT_DEPENDS) == NULL)
		grantor = BOOTSTRAP_SUPERUSERID;
	foreach (lc, paxos_catalog_rows_to_change(paxos_key_of_grants(member, group)))
	{
		Form_pg_auth_members old = (Form_pg_auth_members) GETSTRUCT((HeapTuple) lfirst(lc));

		if (oid != InvalidAttrNumber && old->grantor != grantor)
			continue;
		admin |= old->admin_option;
		paxos_role_revoke(lfirst(lc));
	}

	rel = table_open(AuthMemRelationId, RowExclusiveLock);
	values[Anum_pg_auth_members_roleid - 1] = ObjectIdGetDatum(group);
	values[Anum_pg_auth_members_member - 1] = ObjectIdGetDatum(member);
	values[Anum_pg_auth_members_grantor - 1] = ObjectIdGetDatum(grantor);
	values[Anum_pg_auth_members_admin_option - 1] = BoolGetDatum(admin);
	if (oid != InvalidAttrNumber)
	{
		Oid grant = GetNewOidWithIndex(rel, PaxosPrimaryKeyIndex(rel), oid);
		Oid *grantors = palloc(sizeof(Oid));

		values[oid - 1] = ObjectIdGetDatum(grant);
		values[grant_column("inherit_option") - 1] =
			BoolGetDatum(strchr(options, PAXOS_GRANT_INHERIT) != NULL);
		values[grant_column("set_option") - 1] = BoolGetDatum(set);
		grantors[0] = grantor;
		updateAclDependencies(AuthMemRelationId, grant, 0, InvalidOid, 0, NULL, 1, grantors);
	}
	insert_row(rel, values, nulls);
	table_close(rel, NoLock);
}

/* ---- settings ---- */

/* No command has brought such an entry.  A role can set it on one node, to leave no room in the row for others. */
static List *
without_oversized(List *entries)
{
	ListCell *lc;

	foreach (lc, entries)
	{
		const char *entry = lfirst(lc);

		if (strlen(entry) <= PX_MAX_COMMAND_BYTES)
			continue;
		ereport(WARNING, (errmsg("local setting \"%s\" was removed, because it is too large",
								 pnstrdup(entry, strcspn(entry, "=")))));
		entries = foreach_delete_current (entries, lc);
	}
	return entries;
}

/* These belong to this server, so neither a command nor a snapshot resets them. */
static List *
kept_by_reset(List *entries)
{
	ListCell *lc;

	foreach (lc, entries)
	{
		if (paxos_setting_value(lfirst(lc), PAXOS_CLOSED_SETTING) == NULL &&
			strcmp(lfirst(lc), PAXOS_SESSION_PRELOAD_ENTRY) != 0)
			entries = foreach_delete_current (entries, lc);
	}
	return entries;
}

void
paxos_role_set_setting(Oid database, Oid role, const char *name, const char *value)
{
	HeapTuple row = row_to_change(paxos_key_of_settings(database, role));
	List *old = name != NULL ? without_oversized(paxos_settings_of_row(row))
							 : kept_by_reset(paxos_settings_of_row(row));
	Datum *entries = palloc_array(Datum, list_length(old) + 1);
	char *entry = value != NULL ? psprintf("%s=%s", name, value) : NULL;
	Datum values[Natts_pg_db_role_setting];
	bool nulls[Natts_pg_db_role_setting] = {false};
	int n = 0;
	ListCell *lc;

	if (name != NULL && pg_strcasecmp(name, PAXOS_CLOSED_SETTING) == 0)
		return;

	/* A setting keeps its position, as in PostgreSQL. */
	foreach (lc, old)
	{
		if (name == NULL || paxos_setting_value(lfirst(lc), name) == NULL)
			entries[n++] = CStringGetTextDatum(lfirst(lc));
		else if (entry != NULL)
		{
			entries[n++] = CStringGetTextDatum(entry);
			entry = NULL;
		}
	}
	if (entry != NULL)
		entries[n++] = CStringGetTextDatum(entry);

	if (row != NULL)
		delete_row(DbRoleSettingRelationId, row);
	if (n > 0)
	{
		Relation rel = table_open(DbRoleSettingRelationId, RowExclusiveLock);

		values[Anum_pg_db_role_setting_setdatabase - 1] = ObjectIdGetDatum(database);
		values[Anum_pg_db_role_setting_setrole - 1] = ObjectIdGetDatum(role);
		values[Anum_pg_db_role_setting_setconfig - 1] =
			PointerGetDatum(construct_array(entries, n, TEXTOID, -1, false, TYPALIGN_INT));
		insert_row(rel, values, nulls);
		table_close(rel, NoLock);
	}
}

/* ---- the database ---- */

static Acl *
acl_of(const List *items)
{
	Datum *values = palloc_array(Datum, list_length(items) + 1);
	int16 length;
	bool by_value;
	char alignment;
	ListCell *lc;

	if (items == NIL)
		return make_empty_acl();
	foreach (lc, items)
		values[foreach_current_index(lc)] = PointerGetDatum(lfirst(lc));
	get_typlenbyvalalign(ACLITEMOID, &length, &by_value, &alignment);
	return construct_array(values, list_length(items), ACLITEMOID, length, by_value, alignment);
}

/* The privileges can be toasted, and a worker has no snapshot. */
void
paxos_database_set_column(Oid database, AttrNumber column, Datum value)
{
	HeapTuple row;

	PushActiveSnapshot(GetTransactionSnapshot());
	row = row_to_change(paxos_key_of_object(DatabaseRelationId, database));
	if (row != NULL)
		(void) update_row(DatabaseRelationId, row, column, value, false);
	PopActiveSnapshot();
}

void
paxos_database_set_privileges(Oid owner, const List *items)
{
	HeapTuple row = row_to_change(paxos_key_of_database());
	Acl *acl = acl_of(items);
	Oid *roles;
	int n_roles;

	if (((Form_pg_database) GETSTRUCT(row))->datdba == owner &&
		aclequal(paxos_database_acl(row), acl))
		return;
	row = update_row(DatabaseRelationId, row, Anum_pg_database_datdba, ObjectIdGetDatum(owner),
					 false);
	(void) update_row(DatabaseRelationId, row, Anum_pg_database_datacl, PointerGetDatum(acl),
					  aclequal(acl, acldefault(OBJECT_DATABASE, owner)));
	deleteSharedDependencyRecordsFor(DatabaseRelationId, MyDatabaseId, 0);
	recordDependencyOnOwner(DatabaseRelationId, MyDatabaseId, owner);
	n_roles = aclmembers(acl, &roles);
	updateAclDependencies(DatabaseRelationId, MyDatabaseId, 0, owner, 0, NULL, n_roles, roles);
	CommandCounterIncrement();
}
