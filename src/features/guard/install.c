/*
 * install.c
 *	  Keeping objects of other roles out of the extension: while its scripts run, and afterwards.
 *
 * A superuser installs the extension, often into a database and a schema that belong to an
 * ordinary role.  Three things that such a role can prepare would gain a superuser's privileges:
 *
 *	- an operator or function in the target schema that matches better than the one in pg_catalog,
 *	  and so becomes part of one of our views;
 *	- a role paxos_peer, to which the script grants the functions that nodes call on each other;
 *	- an overload in schema paxos of a function that we call by name in SQL.
 *
 * The scripts of released versions cannot change, so the checks are made here.
 *
 * After DROP EXTENSION the name "paxos" is free, while connections of other nodes can still be open.  They must not
 * use a schema that has taken it.  New connections are refused (net/login.c).
 *
 * No state.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "catalog/dependency.h"
#include "catalog/namespace.h"
#include "catalog/objectaddress.h"
#include "catalog/pg_auth_members.h"
#include "catalog/pg_authid.h"
#include "catalog/pg_extension.h"
#include "catalog/pg_shdepend.h"
#include "commands/extension.h"
#include "lib/stringinfo.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/catcache.h"
#include "utils/fmgroids.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

#include "base/compat.h"
#include "base/error.h"
#include "base/own_objects.h"
#include "base/settings.h"
#include "guard/install.h"
#include "net/connection.h"

static bool
owns_objects(Oid role)
{
	Relation catalog = table_open(SharedDependRelationId, AccessShareLock);
	ScanKeyData key[2];
	SysScanDesc scan;
	bool found;

	ScanKeyInit(&key[0], Anum_pg_shdepend_refobjid, BTEqualStrategyNumber, F_OIDEQ,
				ObjectIdGetDatum(role));
	ScanKeyInit(&key[1], Anum_pg_shdepend_deptype, BTEqualStrategyNumber, F_CHAREQ,
				CharGetDatum(SHARED_DEPENDENCY_OWNER));
	scan = systable_beginscan(catalog, InvalidOid, false, NULL, lengthof(key), key);
	found = HeapTupleIsValid(systable_getnext(scan));
	systable_endscan(scan);
	table_close(catalog, AccessShareLock);
	return found;
}

/*
 * Members are normal: the role outlives DROP EXTENSION, and comes with a dump of the roles.  But a
 * role with CREATEROLE that has created it has the ADMIN option, and can make anybody a member.
 */
void
paxos_install_check_role(void)
{
	Oid peer = get_role_oid(PAXOS_PEER_ROLE, true);
	StringInfoData members;
	CatCList *grants;
	HeapTuple row;

	if (!OidIsValid(peer) || !superuser() || OidIsValid(get_extension_oid(PAXOS_EXTENSION, true)))
		return;
	if (owns_objects(peer))
		ereport(
			ERROR,
			(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			 errmsg("role \"%s\" already exists, and owns objects", PAXOS_PEER_ROLE),
			 errdetail("Code in those objects could act as a superuser."),
			 errhint(
				 "Drop them or change their owner, in all databases, and create the extension again.")));
	row = SearchSysCacheCopy1(AUTHOID, ObjectIdGetDatum(peer));
	if (row != NULL && ((Form_pg_authid) GETSTRUCT(row))->rolcanlogin)
		ereport(WARNING, (errmsg("role \"%s\" already exists, and can log in", PAXOS_PEER_ROLE),
						  errdetail("Whoever logs in as that role can act as a superuser."),
						  errhint("Unless nodes connect as it, use ALTER ROLE ... NOLOGIN.")));
	initStringInfo(&members);
	grants = SearchSysCacheList1(AUTHMEMROLEMEM, ObjectIdGetDatum(peer));
	for (int i = 0; i < grants->n_members; i++)
	{
		Form_pg_auth_members grant = (Form_pg_auth_members) GETSTRUCT(&grants->members[i]->tuple);
		char *name = GetUserNameFromId(grant->member, false);

		if (superuser_arg(grant->member))
			continue;
		if (grant->admin_option)
			ereport(
				ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("role \"%s\" can grant membership in role \"%s\"", name, PAXOS_PEER_ROLE),
				 errdetail("Members of that role can act as superusers."),
				 errhint(
					 "Drop role \"%s\", or revoke the ADMIN option on it, and create the extension again.",
					 PAXOS_PEER_ROLE)));
		appendStringInfo(&members, "%s\"%s\"", members.len > 0 ? ", " : "", name);
	}
	ReleaseSysCacheList(grants);
	if (members.len > 0)
		ereport(NOTICE, (errmsg("role \"%s\" already exists", PAXOS_PEER_ROLE),
						 errdetail("Its members can act as superusers: %s.", members.data),
						 errhint("Only the roles that nodes connect as should be members.")));
}

/*
 * The script of 1.1 creates tables without naming an access method.  Unlike SET LOCAL, this is undone with PostgreSQL's own
 * settings, when the script ends.
 */
void
paxos_install_secure_script(void)
{
	(void) set_config_option("default_table_access_method", "heap", PGC_USERSET, PGC_S_SESSION,
							 GUC_ACTION_SAVE, true, ERROR, false);
}

/* Of a catalog whose objects have an owner and a schema.  An extension counts, because its script runs as a superuser. */
static AttrNumber
schema_column(Oid class_id)
{
	if (class_id == ExtensionRelationId)
		return Anum_pg_extension_extnamespace;
	if (!is_objectclass_supported(class_id) ||
		get_object_attnum_owner(class_id) == InvalidAttrNumber)
		return InvalidAttrNumber;
	return get_object_attnum_namespace(class_id);
}

/* The row is not visible to the caches yet. */
static Oid
schema_of_changed(Oid class_id, Oid object_id, Oid *owner)
{
	Relation catalog = table_open(class_id, AccessShareLock);
	Oid schema = InvalidOid;
	ScanKeyData key;
	SysScanDesc scan;
	HeapTuple tuple;
	bool isnull;

	ScanKeyInit(&key, get_object_attnum_oid(class_id), BTEqualStrategyNumber, F_OIDEQ,
				ObjectIdGetDatum(object_id));
	scan = systable_beginscan(catalog, get_object_oid_index(class_id), true, SnapshotSelf, 1, &key);
	tuple = systable_getnext(scan);
	if (HeapTupleIsValid(tuple))
	{
		schema = DatumGetObjectId(
			heap_getattr(tuple, schema_column(class_id), RelationGetDescr(catalog), &isnull));
		*owner = DatumGetObjectId(heap_getattr(tuple, get_object_attnum_owner(class_id),
											   RelationGetDescr(catalog), &isnull));
	}
	systable_endscan(scan);
	table_close(catalog, AccessShareLock);
	return schema;
}

/* GRANT ALL ON SCHEMA paxos includes CREATE, and is not meant to give more. */
void
paxos_install_check_schema(Oid class_id, Oid object_id)
{
	Oid owner = InvalidOid;

	/* The end of the session would drop whatever uses it.  Later minor releases of PostgreSQL reject this, too. */
	if (class_id == ExtensionRelationId &&
		isAnyTempNamespace(schema_of_changed(class_id, object_id, &owner)))
		ereport(ERROR, (errcode(ERRCODE_RESERVED_NAME),
						errmsg("cannot create an extension in a temporary schema")));
	if (schema_column(class_id) == InvalidAttrNumber || superuser() ||
		schema_of_changed(class_id, object_id, &owner) != paxos_own_schema() ||
		!OidIsValid(owner) || PaxosOwnsSchema(paxos_own_schema(), owner))
		return;
	ereport(ERROR, (errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
					errmsg("schema \"%s\" is reserved for extension \"%s\"", PAXOS_SCHEMA,
						   PAXOS_EXTENSION),
					errhint("Use another schema.")));
}

void
paxos_install_check_search(Oid schema)
{
	const char *name;

	if (!paxos_client_claims_node() || schema == paxos_own_schema())
		return;
	name = get_namespace_name(schema);
	if (name != NULL && strcmp(name, PAXOS_SCHEMA) == 0)
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("schema \"%s\" does not belong to extension \"%s\"", PAXOS_SCHEMA,
							   PAXOS_EXTENSION)));
}
