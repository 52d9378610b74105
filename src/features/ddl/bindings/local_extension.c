/*
 * local_extension.c
 *	  Extensions that an ordinary role has installed on this node, but not on the origin.
 *
 * The members of a trusted extension belong to a superuser, although any role with CREATE on the database can install it,
 * in any schema.  They can match a call better than the function or operator that the origin means, even a built-in one.
 *
 * So commands and snapshots list the origin's extensions.  A member of any other that has an ordinary owner is treated like
 * that role's own overload (ddl/bindings/binding.c, ddl/bindings/impostor.c), provided that an object outside the extension has its name.
 *
 * State: the list for the current command or snapshot.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/transam.h"
#include "catalog/pg_extension.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_operator.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_type.h"
#include "commands/extension.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "storage/proc.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/syscache.h"

#include "base/catalog_scan.h"
#include "base/compat.h"
#include "base/text_digest.h"
#include "ddl/bindings/call.h"
#include "ddl/bindings/local_extension.h"
#include "ddl/bindings/resolution.h"
#include "ddl/catalog/changed_rows.h"
#include "extensions/apply.h"
#include "roles/catalog_read.h"
#include "tables/extension_member.h"
#include "tables/object.h"

static const char *expected = NULL; /* in TopTransactionContext */
static LocalTransactionId expected_in = InvalidLocalTransactionId;

/* ---- which extensions ---- */

char *
paxos_extension_digest(const char *name, const char *schema, const char *version)
{
	return psprintf("(" UINT64_FORMAT ")",
					paxos_text_digest(psprintf("%s %s %s", quote_literal_cstr(name),
											   quote_literal_cstr(schema), version)));
}

static char *
digest_of_row(HeapTuple row)
{
	const FormData_pg_extension *form = (Form_pg_extension) GETSTRUCT(row);
	const char *schema = get_namespace_name(form->extnamespace);
	bool isnull;
	Datum version =
		paxos_catalog_value(ExtensionRelationId, row, Anum_pg_extension_extversion, &isnull);

	return paxos_extension_digest(NameStr(form->extname), schema != NULL ? schema : "",
								  TextDatumGetCString(version));
}

char *
paxos_extension_digests(void)
{
	StringInfoData digests;
	ListCell *lc;

	initStringInfo(&digests);
	foreach (lc, paxos_scan_all(ExtensionRelationId, NULL))
		appendStringInfoString(&digests, digest_of_row(lfirst(lc)));
	return digests.data;
}

void
paxos_extensions_expect(const char *digests)
{
	expected = digests != NULL ? MemoryContextStrdup(TopTransactionContext, digests) : NULL;
	expected_in = PaxosMyTransaction();
}

static bool
is_known(void)
{
	return expected != NULL && expected_in == PaxosMyTransaction();
}

/* The OIDs of the local ones among these rows. */
static List *
local_among(const List *rows)
{
	List *local = NIL;
	ListCell *lc;

	foreach (lc, rows)
	{
		const FormData_pg_extension *form = (Form_pg_extension) GETSTRUCT((HeapTuple) lfirst(lc));

		if (!superuser_arg(form->extowner) && strstr(expected, digest_of_row(lfirst(lc))) == NULL)
			local = lappend_oid(local, form->oid);
	}
	return local;
}

static List *
local_extensions(void)
{
	return is_known() ? local_among(paxos_scan_all(ExtensionRelationId, NULL)) : NIL;
}

bool
paxos_has_local_extension(void)
{
	return local_extensions() != NIL;
}

bool
paxos_local_extension_changed(Snapshot since)
{
	Relation catalog;
	ScanKeyData key;
	bool changed;

	if (!is_known())
		return false;
	catalog = table_open(ExtensionRelationId, AccessShareLock);
	ScanKeyInit(&key, Anum_pg_extension_oid, BTGreaterEqualStrategyNumber, F_OIDGE,
				ObjectIdGetDatum(FirstNormalObjectId));
	changed = local_among(paxos_changed_rows(catalog, ExtensionOidIndexId, 1, &key, since)) != NIL;
	table_close(catalog, AccessShareLock);
	return changed;
}

/* ---- their members ---- */

/* NULL for the kinds of object that cannot be overloaded. */
static char *
name_of(const ObjectAddress *object)
{
	HeapTuple type;

	if (object->classId == ProcedureRelationId)
		return get_func_name(object->objectId);
	if (object->classId == OperatorRelationId)
		return get_opname(object->objectId);
	type = object->classId == TypeRelationId
			   ? SearchSysCacheCopy1(TYPEOID, ObjectIdGetDatum(object->objectId))
			   : NULL;
	return type != NULL ? NameStr(((Form_pg_type) GETSTRUCT(type))->typname) : NULL;
}

static char *
objection_to(const ObjectAddress *member, Oid extension)
{
	const char *name = name_of(member);
	ListCell *lc;

	foreach (lc, name != NULL ? paxos_overloads_of(member) : NIL)
	{
		const ObjectAddress *other = lfirst(lc);

		if (paxos_extension_of(other->classId, other->objectId) != extension)
			return psprintf("extension \"%s\" of this node overloads \"%s\"",
							get_extension_name(extension), name);
	}
	return NULL;
}

char *
paxos_local_extension_objection(const ObjectAddress *used)
{
	Oid extension = is_known() && used->objectId >= FirstNormalObjectId
						? paxos_extension_of(used->classId, used->objectId)
						: InvalidOid;

	return OidIsValid(extension) && list_member_oid(local_extensions(), extension)
			   ? objection_to(used, extension)
			   : NULL;
}

/* Only names in pg_catalog are not qualified.  Some operators are written as keywords, such as LIKE. */
static bool
can_be_meant(const ObjectAddress *member, const char *sql)
{
	const char *name = name_of(member);

	return name != NULL && (sql == NULL || paxos_object_schema(member) == PG_CATALOG_NAMESPACE ||
							strstr(sql, psprintf(".%s", name)) != NULL ||
							strstr(sql, psprintf(".%s", quote_identifier(name))) != NULL);
}

char *
paxos_local_extension_in_text(const char *sql)
{
	ListCell *le;
	ListCell *lc;

	foreach (le, local_extensions())
	{
		foreach (lc, paxos_extension_parts(list_make1_oid(lfirst_oid(le))))
		{
			char *objection =
				can_be_meant(lfirst(lc), sql) ? objection_to(lfirst(lc), lfirst_oid(le)) : NULL;

			if (objection != NULL)
				return objection;
		}
	}
	return NULL;
}

static bool
objects_to_function(Oid function, void *objection)
{
	*(char **) objection =
		paxos_local_extension_objection(&(ObjectAddress){ProcedureRelationId, function, 0});
	return *(char **) objection != NULL;
}

static bool
find_objection(Node *node, char **objection)
{
	ListCell *lc;

	if (node == NULL)
		return false;
	foreach (lc, paxos_operator_calls(node))
	{
		*objection = paxos_local_extension_objection(&((PaxosCall *) lfirst(lc))->callee);
		if (*objection != NULL)
			return true;
	}
	return check_functions_in_node(node, objects_to_function, objection) ||
		   expression_tree_walker(node, find_objection, objection);
}

char *
paxos_local_extension_in_expression(Node *expr)
{
	char *objection = NULL;

	return find_objection(expr, &objection) ? objection : NULL;
}
