/*
 * catalog_read.c
 *	  Reading the catalogs of roles, memberships and settings.
 *
 * PostgreSQL's caches show the latest state only.  A snapshot for another node needs the state at its
 * slot, and the learner needs to know who is changing a row, so these catalogs are scanned.
 *
 * No state.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "catalog/objectaddress.h"
#include "catalog/pg_auth_members.h"
#include "catalog/pg_authid.h"
#include "catalog/pg_database.h"
#include "catalog/pg_db_role_setting.h"
#include "catalog/pg_shdescription.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "base/own_objects.h"
#include "roles/catalog_read.h"

/* ---- keys ---- */

PaxosCatalogKey
paxos_key_of_object(Oid catalog, Oid object)
{
	PaxosCatalogKey key = {catalog, get_object_oid_index(catalog)};

	if (OidIsValid(object))
		key.columns[0] = get_object_attnum_oid(catalog);
	key.values[0] = ObjectIdGetDatum(object);
	return key;
}

PaxosCatalogKey
paxos_key_of_role(Oid role)
{
	return (PaxosCatalogKey){
		AuthIdRelationId, AuthIdOidIndexId, {Anum_pg_authid_oid}, {ObjectIdGetDatum(role)}};
}

PaxosCatalogKey
paxos_key_of_role_name(const char *name)
{
	return (PaxosCatalogKey){AuthIdRelationId,
							 AuthIdRolnameIndexId,
							 {Anum_pg_authid_rolname},
							 {DirectFunctionCall1(namein, CStringGetDatum(name))}};
}

PaxosCatalogKey
paxos_key_of_role_comment(Oid role)
{
	return (PaxosCatalogKey){SharedDescriptionRelationId,
							 SharedDescriptionObjIndexId,
							 {Anum_pg_shdescription_objoid, Anum_pg_shdescription_classoid},
							 {ObjectIdGetDatum(role), ObjectIdGetDatum(AuthIdRelationId)}};
}

PaxosCatalogKey
paxos_key_of_grants(Oid member, Oid group)
{
	if (!OidIsValid(member))
		return (PaxosCatalogKey){
			AuthMemRelationId,
			AuthMemRoleMemIndexId,
			{OidIsValid(group) ? Anum_pg_auth_members_roleid : InvalidAttrNumber},
			{ObjectIdGetDatum(group)}};
	return (PaxosCatalogKey){AuthMemRelationId,
							 AuthMemMemRoleIndexId,
							 {Anum_pg_auth_members_member,
							  OidIsValid(group) ? Anum_pg_auth_members_roleid : InvalidAttrNumber},
							 {ObjectIdGetDatum(member), ObjectIdGetDatum(group)}};
}

PaxosCatalogKey
paxos_key_of_settings(Oid database, Oid role)
{
	return (PaxosCatalogKey){DbRoleSettingRelationId,
							 DbRoleSettingDatidRolidIndexId,
							 {Anum_pg_db_role_setting_setdatabase, Anum_pg_db_role_setting_setrole},
							 {ObjectIdGetDatum(database), ObjectIdGetDatum(role)}};
}

PaxosCatalogKey
paxos_key_of_database(void)
{
	return (PaxosCatalogKey){DatabaseRelationId,
							 DatabaseOidIndexId,
							 {Anum_pg_database_oid},
							 {ObjectIdGetDatum(MyDatabaseId)}};
}

/* ---- rows ---- */

static SysScanDesc
begin_scan(Relation rel, const PaxosCatalogKey *key, Snapshot snapshot)
{
	ScanKeyData keys[lengthof(key->columns)];
	int n = 0;

	for (; n < lengthof(keys) && key->columns[n] != InvalidAttrNumber; n++)
		ScanKeyInit(&keys[n], key->columns[n], BTEqualStrategyNumber,
					key->index == AuthIdRolnameIndexId ? F_NAMEEQ : F_OIDEQ, key->values[n]);
	return systable_beginscan(rel, key->index, true, snapshot, n, keys);
}

List *
paxos_catalog_rows(PaxosCatalogKey key, Snapshot snapshot)
{
	Relation rel = table_open(key.catalog, AccessShareLock);
	List *rows = NIL;
	SysScanDesc scan;
	HeapTuple tuple;

	/* A transaction ends before its invalidations are sent. */
	if (snapshot == NULL)
		InvalidateCatalogSnapshot();
	scan = begin_scan(rel, &key, snapshot);
	while (HeapTupleIsValid(tuple = systable_getnext(scan)))
		rows = lappend(rows, heap_copytuple(tuple));
	systable_endscan(scan);
	table_close(rel, AccessShareLock);
	return rows;
}

HeapTuple
paxos_catalog_row(PaxosCatalogKey key, Snapshot snapshot)
{
	List *rows = paxos_catalog_rows(key, snapshot);

	return rows != NIL ? linitial(rows) : NULL;
}

TransactionId
paxos_catalog_writer(PaxosCatalogKey key)
{
	Relation rel = table_open(key.catalog, AccessShareLock);
	TransactionId writer = InvalidTransactionId;
	SnapshotData dirty;
	SysScanDesc scan;

	InitDirtySnapshot(dirty);
	scan = begin_scan(rel, &key, &dirty);
	while (!TransactionIdIsValid(writer) && HeapTupleIsValid(systable_getnext(scan)))
		writer = TransactionIdIsValid(dirty.xmin) ? dirty.xmin : dirty.xmax;
	systable_endscan(scan);
	table_close(rel, AccessShareLock);
	return writer;
}

Datum
paxos_catalog_value(Oid catalog, HeapTuple row, AttrNumber column, bool *isnull)
{
	Relation rel = table_open(catalog, AccessShareLock);
	Datum value = heap_getattr(row, column, RelationGetDescr(rel), isnull);

	table_close(rel, AccessShareLock);
	return value;
}

/* ---- values ---- */

const PaxosRoleAttribute paxos_role_attributes[] = {
	{"superuser", Anum_pg_authid_rolsuper, BOOLOID},
	{"inherit", Anum_pg_authid_rolinherit, BOOLOID},
	{"createrole", Anum_pg_authid_rolcreaterole, BOOLOID},
	{"createdb", Anum_pg_authid_rolcreatedb, BOOLOID},
	{"canlogin", Anum_pg_authid_rolcanlogin, BOOLOID},
	{"isreplication", Anum_pg_authid_rolreplication, BOOLOID},
	{"bypassrls", Anum_pg_authid_rolbypassrls, BOOLOID},
	{"connectionlimit", Anum_pg_authid_rolconnlimit, INT4OID},
	{"password", Anum_pg_authid_rolpassword, TEXTOID},
	{"validUntil", Anum_pg_authid_rolvaliduntil, TIMESTAMPTZOID},
	{NULL}};

const PaxosRoleAttribute *
paxos_role_attribute(const char *name)
{
	for (const PaxosRoleAttribute *a = paxos_role_attributes; a->name != NULL; a++)
	{
		if (strcmp(a->name, name) == 0)
			return a;
	}
	return NULL;
}

char *
paxos_role_attribute_text(const PaxosRoleAttribute *attribute, HeapTuple row)
{
	bool isnull;
	Datum value = paxos_catalog_value(AuthIdRelationId, row, attribute->column, &isnull);

	if (isnull)
		return NULL;
	switch (attribute->type)
	{
		case BOOLOID:
			return pstrdup(DatumGetBool(value) ? "t" : "f");
		case INT4OID:
			return psprintf("%d", DatumGetInt32(value));
		case TIMESTAMPTZOID:
			return psprintf(INT64_FORMAT, DatumGetInt64(value));
		default:
			return TextDatumGetCString(value);
	}
}

Datum
paxos_role_attribute_datum(const PaxosRoleAttribute *attribute, const char *text)
{
	switch (attribute->type)
	{
		case BOOLOID:
			return BoolGetDatum(text[0] == 't');
		case INT4OID:
			return Int32GetDatum(atoi(text));
		case TIMESTAMPTZOID:
			return Int64GetDatum(strtoi64(text, NULL, 10));
		default:
			return CStringGetTextDatum(text);
	}
}

List *
paxos_settings_of_row(HeapTuple row)
{
	List *entries = NIL;
	bool isnull = true;
	Datum array = row == NULL ? (Datum) 0
							  : paxos_catalog_value(DbRoleSettingRelationId, row,
													Anum_pg_db_role_setting_setconfig, &isnull);
	Datum *values;
	int n;

	if (isnull)
		return NIL;
	deconstruct_array(DatumGetArrayTypeP(array), TEXTOID, -1, false, TYPALIGN_INT, &values, NULL,
					  &n);
	for (int i = 0; i < n; i++)
		entries = lappend(entries, TextDatumGetCString(values[i]));
	return entries;
}

List *
paxos_replicated_settings(Oid database, Oid role, Snapshot snapshot)
{
	List *entries =
		paxos_settings_of_row(paxos_catalog_row(paxos_key_of_settings(database, role), snapshot));
	ListCell *lc;

	foreach (lc, entries)
	{
		if (paxos_setting_value(lfirst(lc), PAXOS_FORMER_ID_SETTING) != NULL ||
			(!OidIsValid(database) && !OidIsValid(role) &&
			 strcmp(lfirst(lc), PAXOS_SESSION_PRELOAD_ENTRY) == 0))
			entries = foreach_delete_current (entries, lc);
	}
	return entries;
}

const char *
paxos_setting_value(const char *entry, const char *name)
{
	Size len = strlen(name);

	return pg_strncasecmp(entry, name, len) == 0 && entry[len] == '=' ? entry + len + 1 : NULL;
}

Acl *
paxos_database_acl(HeapTuple row)
{
	bool isnull;
	Datum acl = paxos_catalog_value(DatabaseRelationId, row, Anum_pg_database_datacl, &isnull);

	return isnull ? acldefault(OBJECT_DATABASE, ((Form_pg_database) GETSTRUCT(row))->datdba)
				  : DatumGetAclPCopy(acl);
}
