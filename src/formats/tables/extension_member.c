/*
 * extension_member.c
 *	  What extensions bring, in definitions of consensus tables: types of columns,
 *	  functions, operators and operator classes.
 *
 * An extension is local unless it is replicated (extensions/record.c), and its members have no numbers either way.
 * What such an object is called and does is the same where name, version and
 * schema of its extension are; so members are asked for these three before a statement
 * that needs it is sent (ddl/origin/members.c).  A node that lacks it all the same at
 * the slot is stuck until somebody creates it there.
 *
 * Values of such types travel as text, and are written by write sets: keyed commands are
 * made of built-in types and functions alone (values/expression_write.c).  Their equality is not
 * known here, so that all rows of a table share one key in an index on them (tables/row_key.c).
 *
 * No state.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "catalog/dependency.h"
#include "catalog/objectaddress.h"
#include "catalog/pg_cast.h"
#include "catalog/pg_extension.h"
#include "catalog/pg_type.h"
#include "commands/extension.h"
#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/syscache.h"

#include "base/settings.h"
#include "tables/cascade.h"
#include "tables/extension_member.h"

ObjectAddress
paxos_extension_member(Oid class_id, Oid object_id)
{
	ObjectAddress object = {class_id, object_id, 0};

	while (!OidIsValid(getExtensionOfObject(object.classId, object.objectId)))
	{
		ObjectAddress whole = paxos_cascade_whole(&object);

		if (whole.objectSubId != 0 ||
			(whole.classId == object.classId && whole.objectId == object.objectId))
			break;
		object = whole;
	}
	return object;
}

Oid
paxos_extension_of(Oid class_id, Oid object_id)
{
	ObjectAddress member = paxos_extension_member(class_id, object_id);
	Oid extension = getExtensionOfObject(member.classId, member.objectId);
	const char *name = OidIsValid(extension) ? get_extension_name(extension) : NULL;

	/* It is not locked, and can have been dropped between the two lookups. */
	if (name == NULL || strcmp(name, "paxos_ext") == 0)
		return InvalidOid;
	return extension;
}

/* A cast has no owner.  The owner of either of its types can create it. */
bool
paxos_belongs_to_superuser(Oid class_id, Oid object_id)
{
	AttrNumber owner = get_object_attnum_owner(class_id);
	Relation catalog;
	HeapTuple tuple;
	bool isnull;
	bool belongs;

	if (owner == InvalidAttrNumber && class_id != CastRelationId)
		return true;
	catalog = table_open(class_id, AccessShareLock);
	tuple = get_catalog_object_by_oid(catalog, get_object_attnum_oid(class_id), object_id);
	if (!HeapTupleIsValid(tuple))
		belongs = false;
	else if (class_id == CastRelationId)
		belongs = paxos_belongs_to_superuser(TypeRelationId,
											 ((Form_pg_cast) GETSTRUCT(tuple))->castsource) &&
				  paxos_belongs_to_superuser(TypeRelationId,
											 ((Form_pg_cast) GETSTRUCT(tuple))->casttarget);
	else
		belongs = superuser_arg(
			DatumGetObjectId(heap_getattr(tuple, owner, RelationGetDescr(catalog), &isnull)));
	table_close(catalog, AccessShareLock);
	return belongs;
}

/*
 * Who may create a trusted extension owns it, and can add (ALTER EXTENSION ... ADD) a function of
 * his own: another one on each node, and with the learner waiting for it.  What an extension
 * brings is a superuser's.
 */
bool
paxos_extension_trusted(Oid class_id, Oid object_id)
{
	ObjectAddress member = paxos_extension_member(class_id, object_id);

	return OidIsValid(paxos_extension_of(class_id, object_id)) &&
		   paxos_belongs_to_superuser(member.classId, member.objectId);
}

int
paxos_extension_errhint_owner(void)
{
	return errhint(
		"If its owner created the extension as a superuser, and you trust all objects of "
		"that role, use REASSIGN OWNED on every node to give them to a superuser.  Do not "
		"use an object that an ordinary role has added to the extension.");
}

static char *
type_name(Oid type)
{
	HeapTuple tuple = SearchSysCache1(TYPEOID, ObjectIdGetDatum(type));
	char *name;

	if (!HeapTupleIsValid(tuple))
		elog(ERROR, "cache lookup failed for type %u", type);
	name = pstrdup(NameStr(((Form_pg_type) GETSTRUCT(tuple))->typname));
	ReleaseSysCache(tuple);
	return name;
}

/* Without the schema: the extension may be moved, on one node after the other. */
char *
paxos_extension_type_name(Oid type)
{
	Oid extension = paxos_extension_of(TypeRelationId, type);
	Oid element = get_element_type(type);

	if (!OidIsValid(extension))
		return format_type_be_qualified(type);
	return psprintf("%s %s%s", get_extension_name(extension),
					type_name(OidIsValid(element) ? element : type),
					OidIsValid(element) ? "[]" : "");
}

/* Its version and schema; false if there is none of that name. */
bool
paxos_extension_look_up(const char *name, char **version, char **schema)
{
	Relation rel = table_open(ExtensionRelationId, AccessShareLock);
	ScanKeyData key;
	SysScanDesc scan;
	HeapTuple tuple;

	ScanKeyInit(&key, Anum_pg_extension_extname, BTEqualStrategyNumber, F_NAMEEQ,
				CStringGetDatum(name));
	scan = systable_beginscan(rel, ExtensionNameIndexId, true, NULL, 1, &key);
	tuple = systable_getnext(scan);
	if (HeapTupleIsValid(tuple))
	{
		bool isnull;

		*version = TextDatumGetCString(
			heap_getattr(tuple, Anum_pg_extension_extversion, RelationGetDescr(rel), &isnull));
		*schema = get_namespace_name(((Form_pg_extension) GETSTRUCT(tuple))->extnamespace);
	}
	systable_endscan(scan);
	table_close(rel, AccessShareLock);
	return HeapTupleIsValid(tuple);
}

const char *
paxos_extension_compared_version(const char *name, const char *version)
{
	return strcmp(name, PAXOS_EXTENSION) == 0 && strcmp(version, "1.0") != 0 ? "1.1" : version;
}

List *
paxos_extension_describe(List *extensions)
{
	List *result = NIL;
	ListCell *lc;

	foreach (lc, extensions)
	{
		char *name = get_extension_name(lfirst_oid(lc));
		char *version;
		char *schema;

		if (name == NULL || !paxos_extension_look_up(name, &version, &schema) || schema == NULL)
			ereport(ERROR,
					(errcode(ERRCODE_UNDEFINED_OBJECT),
					 errmsg("extension with OID %u does not exist any more", lfirst_oid(lc))));
		version = pstrdup(paxos_extension_compared_version(name, version));
		result = lappend(lappend(lappend(result, name), version), schema);
	}
	return result;
}
