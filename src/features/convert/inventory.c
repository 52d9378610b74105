/*
 * inventory.c
 *	  The local objects of this database: what paxos_replicate_database() has to convert.
 *
 * The list is made from all of PostgreSQL's catalogs of objects, so it also has the kinds that cannot be replicated.
 * It leaves out what is part of another object, what is temporary, and what an extension has brought.
 *
 * No state.
 */
#include "postgres.h"

#include "access/transam.h"
#include "catalog/dependency.h"
#include "catalog/namespace.h"
#include "catalog/pg_class.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_publication.h"
#include "catalog/pg_publication_rel.h"
#include "catalog/pg_trigger.h"
#include "utils/lsyscache.h"

#include "base/own_objects.h"
#include "base/settings.h"
#include "convert/apply.h"
#include "convert/inventory.h"
#include "ddl/catalog/object_use.h"
#include "ddl/deparse/query.h"
#include "replicated/database.h"
#include "tables/object.h"

static const char *const catalogs_query =
	"SELECT oid::text FROM pg_class WHERE relnamespace = 'pg_catalog'::regnamespace"
	" AND relkind = 'r' AND NOT relisshared AND relname NOT IN ('pg_amop', 'pg_amproc',"
	" 'pg_constraint', 'pg_extension', 'pg_largeobject_metadata')";

/*
 * A publication that stays local counts where it depends on columns (hooks/statement.c).
 */
static const char *const special_objects = "SELECT tableoid, oid FROM pg_publication_rel"
										   "  WHERE prattrs IS NOT NULL OR prqual IS NOT NULL"
										   " UNION ALL SELECT tableoid, oid FROM pg_namespace"
										   "  WHERE oid = " CppAsString2(PG_PUBLIC_NAMESPACE);

static char *
objects_query(void)
{
	StringInfoData query;
	ListCell *lc;

	initStringInfo(&query);
	appendStringInfo(&query, "SELECT unnest(ARRAY[class, id])::text FROM (SELECT * FROM (%s",
					 special_objects);
	foreach (lc, paxos_ddl_texts(catalogs_query, 0, NULL, NULL, NULL))
	{
		Oid catalog = atooid(lfirst(lc));

		if (is_objectclass_supported(catalog))
			appendStringInfo(&query, " UNION ALL SELECT tableoid, oid FROM %s WHERE oid >= %u",
							 get_rel_name(catalog), FirstNormalObjectId);
	}

	/* A partition key can give a table an internal dependency on itself. */
	appendStringInfoString(
		&query, ") o(class, id) WHERE NOT EXISTS (SELECT FROM pg_depend WHERE classid = class"
				" AND objid = id AND objsubid = 0 AND deptype IN ('i', 'e', 'P')"
				" AND (refclassid, refobjid) <> (class, id)) ORDER BY id) sorted");
	return query.data;
}

static bool
is_users_schema(Oid schema)
{
	return schema != PG_CATALOG_NAMESPACE && schema != PG_TOAST_NAMESPACE &&
		   !isAnyTempNamespace(schema);
}

static bool
is_listed(const ObjectAddress *object)
{
	Oid relation;
	int64 id;

	if (object->classId == PublicationRelRelationId)
		return false;
	if (!is_objectclass_supported(object->classId))
		return true;
	if (object->classId == NamespaceRelationId ? !is_users_schema(object->objectId)
											   : !is_users_schema(paxos_object_schema(object)))
		return false;
	if (object->classId == RelationRelationId)
	{
		char relkind = get_rel_relkind(object->objectId);
		Oid table;
		int32 column;

		if (relkind == '\0' || relkind == RELKIND_INDEX || relkind == RELKIND_PARTITIONED_INDEX ||
			(relkind == RELKIND_SEQUENCE &&
			 sequenceIsOwned(object->objectId, DEPENDENCY_AUTO, &table, &column) &&
			 get_rel_relkind(table) != RELKIND_VIEW))
			return false; /* it comes with its table */
	}
	relation = paxos_object_relation(object);
	if (OidIsValid(relation) &&
		(!is_users_schema(get_rel_namespace(relation)) ||
		 OidIsValid(getExtensionOfObject(RelationRelationId, relation)) ||
		 (object->classId == TriggerRelationId && get_rel_relkind(relation) != RELKIND_VIEW &&
		  get_rel_relkind(relation) != RELKIND_FOREIGN_TABLE)))
		return false;
	return paxos_object_place(object, &id) == PAXOS_PLACE_LOCAL;
}

static List *
append_object(List *objects, Oid class_id, Oid object_id)
{
	PaxosConverted *object = palloc0(sizeof(PaxosConverted));

	ObjectAddressSet(object->address, class_id, object_id);
	return lappend(objects, object);
}

List *
paxos_local_objects(void)
{
	List *found = paxos_ddl_texts(objects_query(), 0, NULL, NULL, NULL);
	List *objects = NIL;

	for (int i = 0; i < list_length(found); i += 2)
	{
		ObjectAddress object;
		ListCell *lc;

		ObjectAddressSet(object, atooid(list_nth(found, i)), atooid(list_nth(found, i + 1)));
		if (!is_listed(&object))
			continue;
		objects = append_object(objects, object.classId, object.objectId);
		if (paxos_converted_kind(&object) != PAXOS_CONVERTED_TABLE)
			continue;
		foreach (lc, getOwnedSequences(object.objectId))
			objects = append_object(objects, RelationRelationId, lfirst_oid(lc));
	}
	return objects;
}

/* What is local in a replicated database is meant to be, unless version 1.2 could not replicate it. */
List *
paxos_objects_to_convert(void)
{
	List *objects = paxos_local_objects();
	ListCell *lc;

	foreach (lc, paxos_database_lacks_kinds() ? objects : NIL)
	{
		if (!paxos_object_is_recent(&((PaxosConverted *) lfirst(lc))->address))
			objects = foreach_delete_current (objects, lc);
	}
	return objects;
}

bool
paxos_has_user_objects(const List *objects)
{
	List *initial = NIL;
	ListCell *lc;

	/* A node that joins has these schemas, but with the initial owners and privileges. */
	foreach (
		lc,
		paxos_ddl_texts_of(
			"SELECT n.oid::text FROM pg_namespace n"
			" JOIN pg_extension ON extname = '" PAXOS_EXTENSION "' AND n.oid IN ($1, extnamespace)"
			" LEFT JOIN pg_init_privs ON (classoid, objoid) = (n.tableoid, n.oid)"
			" WHERE nspacl IS NOT DISTINCT FROM initprivs AND (n.oid = $1) = (nspname = 'public')"
			" AND (n.oid = $1 OR nspowner IN (SELECT oid FROM pg_roles WHERE rolsuper))",
			PG_PUBLIC_NAMESPACE))
		initial = lappend_oid(initial, atooid(lfirst(lc)));
	foreach (lc, objects)
	{
		const ObjectAddress *object = &((PaxosConverted *) lfirst(lc))->address;

		if (object->classId != NamespaceRelationId || !list_member_oid(initial, object->objectId))
			return true;
	}
	return false;
}

List *
paxos_tables_among(const List *objects)
{
	List *relids = NIL;
	ListCell *lc;

	foreach (lc, objects)
	{
		const ObjectAddress *object = &((PaxosConverted *) lfirst(lc))->address;

		if (paxos_converted_kind(object) == PAXOS_CONVERTED_TABLE)
			relids = lappend_oid(relids, object->objectId);
	}
	return relids;
}
