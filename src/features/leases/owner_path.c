/*
 * owner_path.c
 *	  The search path with which a sweeper runs an owner's code.
 *
 * It is the path that the owner would get at a login.  But other roles decide when a sweeper runs, and the owner of the database
 * can set the path.  Neither may put an object of their own where the owner's code would find it.  So pg_catalog comes first, and a
 * schema is left out if it has such an object.
 *
 * State: the paths that this process has used.
 */
#include "postgres.h"

#include "access/stratnum.h"
#include "access/table.h"
#include "catalog/namespace.h"
#include "catalog/objectaddress.h"
#include "catalog/pg_authid.h"
#include "catalog/pg_db_role_setting.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_operator.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "storage/sinval.h"
#include "utils/acl.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/varlena.h"

#include "base/catalog_scan.h"
#include "base/compat.h"
#include "base/error.h"
#include "base/own_objects.h"
#include "base/own_scan.h"
#include "base/search_path.h"
#include "leases/owner_path.h"
#include "tables/object.h"

#define SETTING_PREFIX "search_path="

typedef struct OwnerPath
{
	Oid role;
	List *schemas; /* names */
} OwnerPath;

const char *paxos_owner_path_omitted = NULL;

static char *server_path = NULL;
static List *paths = NIL;
static uint64 checked_at = 0; /* SharedInvalidMessageCounter */

void
paxos_owner_path_init(void)
{
	server_path = MemoryContextStrdup(TopMemoryContext, namespace_search_path);
}

/* As at a login, a setting of the role precedes one of the database. */
static char *
configured_path(Oid role)
{
	Relation catalog = table_open(DbRoleSettingRelationId, AccessShareLock);
	char *path = pstrdup(server_path);
	int best = -1;
	ListCell *lc;

	foreach (lc, paxos_scan_all(DbRoleSettingRelationId, NULL))
	{
		Form_pg_db_role_setting form = lfirst_form(lc);
		int rank = 2 * OidIsValid(form->setrole) + OidIsValid(form->setdatabase);
		bool isnull;
		Datum item = heap_getattr(lfirst(lc), Anum_pg_db_role_setting_setconfig,
								  RelationGetDescr(catalog), &isnull);

		if (isnull || rank < best || (OidIsValid(form->setrole) && form->setrole != role) ||
			(OidIsValid(form->setdatabase) && form->setdatabase != MyDatabaseId))
			continue;
		for (ArrayIterator items = array_create_iterator(DatumGetArrayTypeP(item), 0, NULL);
			 array_iterate(items, &item, &isnull);)
		{
			char *setting = TextDatumGetCString(item);

			if (strncmp(setting, SETTING_PREFIX, strlen(SETTING_PREFIX)) != 0)
				continue;
			path = setting + strlen(SETTING_PREFIX);
			best = rank;
		}
	}
	table_close(catalog, AccessShareLock);
	return path;
}

/* The owner of a schema can let others create objects for a moment. */
static bool
is_kept_by_trusted(Oid schema, Oid role)
{
	Oid owner = paxos_object_owner(&(ObjectAddress){NamespaceRelationId, schema});

	if (owner == ROLE_PG_DATABASE_OWNER)
		owner = paxos_object_owner(&(ObjectAddress){DatabaseRelationId, MyDatabaseId});
	return is_member_of_role(owner, role);
}

/* Has the schema an object whose owner cannot act as the role, and may have chosen its name?  Each table and view has a type. */
static bool
is_unsafe(Oid schema, Oid role)
{
	static const Oid catalogs[] = {TypeRelationId, ProcedureRelationId, OperatorRelationId};
	bool unsafe = false;

	for (int i = 0; i < lengthof(catalogs) && !unsafe; i++)
	{
		Relation catalog = table_open(catalogs[i], AccessShareLock);
		ScanKeyData key;
		SysScanDesc scan;
		HeapTuple tuple;

		ScanKeyInit(&key, get_object_attnum_namespace(catalogs[i]), BTEqualStrategyNumber, F_OIDEQ,
					ObjectIdGetDatum(schema));
		scan = systable_beginscan(catalog, InvalidOid, false, NULL, 1, &key);
		while (!unsafe && HeapTupleIsValid(tuple = systable_getnext(scan)))
		{
			Oid owner = DatumGetObjectId(
				paxos_own_value(catalog, tuple, get_object_attnum_owner(catalogs[i])));

			unsafe = !is_member_of_role(owner, role) &&
					 (PaxosSchemaAclCheck(schema, owner, ACL_CREATE) == ACLCHECK_OK ||
					  !is_kept_by_trusted(schema, role));
		}
		systable_endscan(scan);
		table_close(catalog, AccessShareLock);
	}
	return unsafe;
}

void
paxos_owner_path_check(void)
{
	ListCell *lp;
	ListCell *lc;

	if (checked_at == SharedInvalidMessageCounter)
		return;
	checked_at = SharedInvalidMessageCounter;
	foreach (lp, paths)
	{
		const OwnerPath *path = lfirst(lp);

		foreach (lc, path->schemas)
		{
			if (!is_unsafe(get_namespace_oid(lfirst(lc), true), path->role))
				continue;
			checked_at = 0; /* the error may be caught */
			ereport(ERROR, (errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
							errmsg("another role has created an object in schema \"%s\"",
								   (char *) lfirst(lc))));
		}
	}
}

static List *
safe_schemas(void)
{
	List *entries;
	List *schemas = NIL;
	ListCell *lc;

	if (!SplitIdentifierString(configured_path(GetUserId()), ',', &entries))
		elog(ERROR, "invalid list syntax");
	foreach (lc, entries)
	{
		Oid schema = paxos_search_path_schema(lfirst(lc));
		char *name = get_namespace_name(schema);

		if (name == NULL || schema == PG_CATALOG_NAMESPACE)
			continue;
		name = MemoryContextStrdup(TopMemoryContext, name);
		if (is_unsafe(schema, GetUserId()))
			paxos_owner_path_omitted = name;
		else
			schemas = lappend(schemas, name);
	}
	return schemas;
}

static const OwnerPath *
path_of_user(void)
{
	List *schemas;
	MemoryContext caller;
	OwnerPath *path;
	ListCell *lc;

	foreach (lc, paths)
	{
		if (((OwnerPath *) lfirst(lc))->role == GetUserId())
			return lfirst(lc);
	}
	schemas = safe_schemas();
	caller = MemoryContextSwitchTo(TopMemoryContext);
	path = palloc(sizeof(OwnerPath));
	*path = (OwnerPath){GetUserId(), list_copy(schemas)};
	paths = lappend(paths, path);
	MemoryContextSwitchTo(caller);
	return path;
}

int
paxos_owner_path_set(void)
{
	List *schemas;
	int nest_level;

	paxos_owner_path_check();
	schemas = list_copy(path_of_user()->schemas);
	nest_level = paxos_secure_search_path();
	paxos_search_path_set(lappend(lcons("pg_catalog", schemas), "pg_temp"));
	return nest_level;
}
