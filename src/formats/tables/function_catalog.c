/*
 * function_catalog.c
 *	  What the catalogs say about a function: its language, owner and settings.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "catalog/dependency.h"
#include "catalog/pg_cast.h"
#include "catalog/pg_depend.h"
#include "catalog/pg_extension.h"
#include "catalog/pg_language.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_operator.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"
#include "utils/varlena.h"

#include "tables/cascade.h"
#include "tables/extension_member.h"
#include "tables/function_catalog.h"
#include "tables/object.h"
#include "tables/stored_tree.h"
#include "values/portable.h"

HeapTuple
paxos_function_row(Oid function)
{
	HeapTuple row = SearchSysCacheCopy1(PROCOID, ObjectIdGetDatum(function));

	if (!HeapTupleIsValid(row))
		paxos_object_is_gone();
	return row;
}

char *
paxos_function_text(HeapTuple row, AttrNumber column)
{
	bool isnull;
	Datum value = SysCacheGetAttr(PROCOID, row, column, &isnull);

	return isnull ? NULL : TextDatumGetCString(value);
}

static bool
is_compiled(HeapTuple row)
{
	Oid language = ((Form_pg_proc) GETSTRUCT(row))->prolang;

	return language == ClanguageId || language == INTERNALlanguageId;
}

bool
paxos_function_is_compiled(Oid function)
{
	return is_compiled(paxos_function_row(function));
}

bool
paxos_function_is_trusted(Oid function)
{
	HeapTuple row = paxos_function_row(function);

	return is_compiled(row) || superuser_arg(((Form_pg_proc) GETSTRUCT(row))->proowner);
}

Oid
paxos_installed_code(Oid class_id, Oid object_id)
{
	Oid function = class_id == ProcedureRelationId  ? object_id
				   : class_id == OperatorRelationId ? get_opcode(object_id)
													: InvalidOid;

	return paxos_portable_is_interpreted(function) &&
				   paxos_extension_trusted(ProcedureRelationId, function)
			   ? function
			   : InvalidOid;
}

bool
paxos_function_is_installed(Oid function)
{
	return OidIsValid(paxos_installed_code(ProcedureRelationId, function));
}

bool
paxos_function_is_polymorphic(Oid function)
{
	Oid *types;
	int n;

	(void) get_func_signature(function, &types, &n);
	for (int i = 0; i < n; i++)
	{
		if (get_typtype(types[i]) == TYPTYPE_PSEUDO)
			return true;
	}
	return false;
}

List *
paxos_function_read_settings(HeapTuple row, char **path)
{
	bool isnull;
	Datum array = SysCacheGetAttr(PROCOID, row, Anum_pg_proc_proconfig, &isnull);
	List *names = NIL;
	Datum *settings;
	int n = 0;

	if (!isnull)
		deconstruct_array(DatumGetArrayTypeP(array), TEXTOID, -1, false, TYPALIGN_INT, &settings,
						  NULL, &n);
	for (int i = 0; i < n; i++)
	{
		char *name;
		char *value;

		ParseLongOption(TextDatumGetCString(settings[i]), &name, &value);
		if (strcmp(name, "search_path") == 0)
			*path = value;
		names = lappend(names, name);
	}
	return names;
}

List *
paxos_function_settings(Oid function)
{
	char *path;

	return paxos_function_read_settings(paxos_function_row(function), &path);
}

/* The names of the schemas that the script of the function's extension has seen, beginning with the function's own. */
static List *
schemas_of_extension(const FormData_pg_proc *form)
{
	List *extensions = list_make1_oid(getExtensionOfObject(ProcedureRelationId, form->oid));
	List *schemas = list_make1_oid(form->pronamespace);
	List *names = NIL;
	ListCell *lc;

	/* The list grows on the way. */
	for (int i = 0; i < list_length(extensions); i++)
	{
		foreach (lc, paxos_dependencies_of(
						 &(ObjectAddress){ExtensionRelationId, list_nth_oid(extensions, i), 0}))
		{
			const FormData_pg_depend *d = lfirst(lc);

			if (d->refclassid == ExtensionRelationId)
				extensions = list_append_unique_oid(extensions, d->refobjid);
			else if (d->refclassid == NamespaceRelationId)
				schemas = list_append_unique_oid(schemas, d->refobjid);
		}
	}
	foreach (lc, schemas)
		names = lappend(names, get_namespace_name(lfirst_oid(lc)));
	return names;
}

/*
 * Its declared search path.  Or else its own schema, and public or, for installed code, those of the extensions that
 * it requires.  Without what depends on the role or the session.
 */
List *
paxos_function_path(HeapTuple row)
{
	char *declared = NULL;
	List *schemas = NIL;
	ListCell *lc;

	(void) paxos_function_read_settings(row, &declared);
	if (declared == NULL && paxos_function_is_installed(((Form_pg_proc) GETSTRUCT(row))->oid))
		schemas = schemas_of_extension((Form_pg_proc) GETSTRUCT(row));
	else if (declared == NULL)
		schemas =
			list_make2(get_namespace_name(((Form_pg_proc) GETSTRUCT(row))->pronamespace), "public");
	else
		(void) SplitIdentifierString(declared, ',', &schemas);
	foreach (lc, schemas)
	{
		const char *schema = lfirst(lc);

		if (schema == NULL || strcmp(schema, "$user") == 0 || strncmp(schema, "pg_", 3) == 0)
			schemas = foreach_delete_current (schemas, lc);
	}
	return schemas;
}

char *
paxos_function_search_path(Oid function)
{
	StringInfoData path;
	ListCell *lc;

	initStringInfo(&path);
	appendStringInfoString(&path, "pg_catalog");
	foreach (lc, paxos_function_path(paxos_function_row(function)))
		appendStringInfo(&path, ", %s", quote_identifier(lfirst(lc)));
	appendStringInfoString(&path, ", pg_temp");
	return path.data;
}

/* The operator || for text and another type casts its operand when it is executed. */
Oid
paxos_hidden_cast_source(const Node *node)
{
	Node *operand = paxos_operand_cast_to_text(node);
	Oid source = operand != NULL ? getBaseType(exprType(operand)) : InvalidOid;
	Oid cast = OidIsValid(source) ? get_cast_oid(source, TEXTOID, true) : InvalidOid;

	return cast >= FirstNormalObjectId && !paxos_extension_trusted(CastRelationId, cast)
			   ? source
			   : InvalidOid;
}
