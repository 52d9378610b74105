/*
 * object.c
 *	  Objects that exist on every node (tables/object.c), written down: the statement that
 *	  makes one, and what follows it.
 *
 * From the catalogs, in the words of one fixed set of settings and with every name
 * qualified, as tables are (ddl/deparse/table.c), and for the same reason: what the user typed
 * may mean another thing elsewhere.  It is what travels in the log, what a newcomer gets, and
 * what two nodes compare.
 *
 * No state.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/relation.h"
#include "access/table.h"
#include "access/transam.h"
#include "catalog/indexing.h"
#include "catalog/namespace.h"
#include "catalog/pg_class.h"
#include "catalog/pg_collation.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_description.h"
#include "catalog/pg_enum.h"
#include "catalog/pg_language.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_opclass.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_range.h"
#include "catalog/pg_type.h"
#include "catalog/pg_user_mapping.h"
#include "commands/comment.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/regproc.h"
#include "utils/rel.h"
#include "utils/ruleutils.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"
#include "utils/typcache.h"

#include "ddl/catalog/kinds.h"
#include "ddl/catalog/object_use.h"
#include "ddl/deparse/catalog.h"
#include "ddl/deparse/function.h"
#include "ddl/deparse/object.h"
#include "ddl/deparse/query.h"
#include "ddl/deparse/table.h"
#include "ddl/deparse/table_rules.h"
#include "privileges/deparse.h"
#include "sequences/catalog.h"
#include "sequences/deparse.h"
#include "sequences/ordered_deparse.h"
#include "tables/not_null.h"
#include "tables/object.h"
#include "tables/owned_sequences.h"
#include "tables/table.h"

PG_FUNCTION_INFO_V1(paxos_sql_object_definition);

static void
cannot(const ObjectAddress *object, const char *why)
{
	ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					errmsg("%s cannot be replicated", getObjectDescription(object, false)),
					errdetail_internal("%s", why),
					errhint("With paxos.ddl = 'tables' it is created on this node only.")));
}

static void
deparse_collation(StringInfo out, Oid collation, Oid type)
{
	if (OidIsValid(collation) && collation != get_typcollation(type))
		appendStringInfo(out, " COLLATE %s", generate_collation_name(collation));
}

/* ------------------------------------------------------------------
 * Types
 * ------------------------------------------------------------------
 */

static void
deparse_enum(StringInfo out, Oid type)
{
	Relation catalog = table_open(EnumRelationId, AccessShareLock);
	Relation index = index_open(EnumTypIdSortOrderIndexId, AccessShareLock);
	ScanKeyData key;
	SysScanDesc scan;
	HeapTuple tuple;
	int n = 0;

	appendStringInfoString(out, " AS ENUM (");
	ScanKeyInit(&key, Anum_pg_enum_enumtypid, BTEqualStrategyNumber, F_OIDEQ,
				ObjectIdGetDatum(type));
	scan = systable_beginscan_ordered(catalog, index, NULL, 1, &key);
	while (HeapTupleIsValid(tuple = systable_getnext_ordered(scan, ForwardScanDirection)))
		appendStringInfo(out, "%s%s", n++ > 0 ? ", " : "",
						 quote_literal_cstr(NameStr(((Form_pg_enum) GETSTRUCT(tuple))->enumlabel)));
	systable_endscan_ordered(scan);
	index_close(index, AccessShareLock);
	table_close(catalog, AccessShareLock);
	appendStringInfoChar(out, ')');
}

/* Unless 'dropped' is NULL, a dropped attribute is written as an integer, and its quoted name is added to that list. */
static void
deparse_composite(StringInfo out, Oid type, List **dropped)
{
	TupleDesc desc = lookup_rowtype_tupdesc(type, -1);
	int n = 0;

	appendStringInfoString(out, " AS (");
	for (int i = 0; i < desc->natts; i++)
	{
		Form_pg_attribute att = TupleDescAttr(desc, i);

		if (att->attisdropped && dropped != NULL)
		{
			*dropped = lappend(*dropped, pstrdup(quote_identifier(NameStr(att->attname))));
			appendStringInfo(out, "%s%s integer", n++ > 0 ? ", " : "", (char *) llast(*dropped));
		}
		if (att->attisdropped)
			continue;
		appendStringInfo(out, "%s%s", n++ > 0 ? ", " : "", paxos_deparse_name_and_type(att));
		deparse_collation(out, att->attcollation, att->atttypid);
	}
	ReleaseTupleDesc(desc);
	appendStringInfoChar(out, ')');
}

/* With its schema, as the object's catalog has it: of a type never the SQL standard's name. */
static char *
qualified_name(Oid catalog, Oid id)
{
	int cache = get_object_catcache_oid(catalog);
	HeapTuple tuple = SearchSysCache1(cache, ObjectIdGetDatum(id));
	Datum name;
	Datum nsp;
	bool isnull;
	char *result;

	if (!HeapTupleIsValid(tuple))
		elog(ERROR, "cache lookup failed for %s %u", get_object_class_descr(catalog), id);
	name = SysCacheGetAttr(cache, tuple, get_object_attnum_name(catalog), &isnull);
	nsp = SysCacheGetAttr(cache, tuple, get_object_attnum_namespace(catalog), &isnull);
	result = quote_qualified_identifier(paxos_schema_name(DatumGetObjectId(nsp)),
										NameStr(*DatumGetName(name)));
	ReleaseSysCache(tuple);
	return result;
}

static void
deparse_range(StringInfo out, const ObjectAddress *object)
{
	Oid type = object->objectId;
	HeapTuple tuple = SearchSysCache1(RANGETYPE, ObjectIdGetDatum(type));
	Form_pg_range form;

	if (!HeapTupleIsValid(tuple))
		elog(ERROR, "cache lookup failed for range type %u", type);
	form = (Form_pg_range) GETSTRUCT(tuple);
	appendStringInfo(out,
					 " AS RANGE (SUBTYPE = %s, SUBTYPE_OPCLASS = %s, MULTIRANGE_TYPE_NAME = %s",
					 format_type_be_qualified(form->rngsubtype),
					 qualified_name(OperatorClassRelationId, form->rngsubopc),
					 qualified_name(TypeRelationId, form->rngmultitypid));
	if (OidIsValid(form->rngcollation) && form->rngcollation != get_typcollation(form->rngsubtype))
		appendStringInfo(out, ", COLLATION = %s", generate_collation_name(form->rngcollation));
	if (OidIsValid(form->rngcanonical))
		appendStringInfo(out, ", CANONICAL = %s",
						 qualified_name(ProcedureRelationId, form->rngcanonical));
	if (OidIsValid(form->rngsubdiff))
		appendStringInfo(out, ", SUBTYPE_DIFF = %s",
						 qualified_name(ProcedureRelationId, form->rngsubdiff));
	ReleaseSysCache(tuple);
	appendStringInfoChar(out, ')');
}

/* Constraints in the order of their names, which is that of their checks. */
static void
deparse_domain(StringInfo out, const ObjectAddress *domain, List **more)
{
	HeapTuple tuple = SearchSysCache1(TYPEOID, ObjectIdGetDatum(domain->objectId));
	Form_pg_type form;
	Datum bin;
	bool isnull;
	Relation catalog;
	ScanKeyData key[2];
	SysScanDesc scan;
	HeapTuple row;

	if (!HeapTupleIsValid(tuple))
		elog(ERROR, "cache lookup failed for type %u", domain->objectId);
	form = (Form_pg_type) GETSTRUCT(tuple);
	appendStringInfo(out, " AS %s", format_type_with_typemod(form->typbasetype, form->typtypmod));
	deparse_collation(out, form->typcollation, form->typbasetype);
	bin = SysCacheGetAttr(TYPEOID, tuple, Anum_pg_type_typdefaultbin, &isnull);
	if (!isnull)
		appendStringInfo(
			out, " DEFAULT %s",
			deparse_expression(stringToNode(TextDatumGetCString(bin)), NIL, false, false));
	if (form->typnotnull && paxos_not_nulls(domain) != NIL)
		appendStringInfo(
			out, " CONSTRAINT %s",
			quote_identifier(((PaxosNotNull *) linitial(paxos_not_nulls(domain)))->name));
	if (form->typnotnull)
		appendStringInfoString(out, " NOT NULL");
	ReleaseSysCache(tuple);

	paxos_require_known_domain(domain->objectId);
	catalog = table_open(ConstraintRelationId, AccessShareLock);
	ScanKeyInit(&key[0], Anum_pg_constraint_conrelid, BTEqualStrategyNumber, F_OIDEQ,
				ObjectIdGetDatum(InvalidOid));
	ScanKeyInit(&key[1], Anum_pg_constraint_contypid, BTEqualStrategyNumber, F_OIDEQ,
				ObjectIdGetDatum(domain->objectId));
	scan = systable_beginscan(catalog, ConstraintRelidTypidNameIndexId, true, NULL, 2, key);
	while (HeapTupleIsValid(row = systable_getnext(scan)))
	{
		Form_pg_constraint con = (Form_pg_constraint) GETSTRUCT(row);
		char *clause;

		if (con->contype != CONSTRAINT_CHECK)
			continue; /* NOT NULL, which has been written */
		clause = psprintf("CONSTRAINT %s %s", quote_identifier(NameStr(con->conname)),
						  TextDatumGetCString(OidFunctionCall1(F_PG_GET_CONSTRAINTDEF_OID,
															   ObjectIdGetDatum(con->oid))));
		if (con->convalidated)
			appendStringInfo(out, " %s", clause);
		else if (more != NULL)
			*more =
				lappend(*more, psprintf("ALTER DOMAIN %s ADD %s",
										qualified_name(TypeRelationId, domain->objectId), clause));
	}
	systable_endscan(scan);
	table_close(catalog, AccessShareLock);
}

static void
deparse_type(StringInfo out, const ObjectAddress *type, bool exact)
{
	List *dropped = NIL;
	ListCell *lc;

	appendStringInfo(out, "CREATE %s %s", paxos_object_kind(type),
					 qualified_name(TypeRelationId, type->objectId));
	switch (get_typtype(type->objectId))
	{
		case TYPTYPE_ENUM:
			deparse_enum(out, type->objectId);
			break;
		case TYPTYPE_COMPOSITE:
			deparse_composite(out, type->objectId, exact ? &dropped : NULL);
			if (dropped != NIL)
				appendStringInfo(out, "; ALTER TYPE %s",
								 qualified_name(TypeRelationId, type->objectId));
			foreach (lc, dropped)
				appendStringInfo(out, "%s DROP ATTRIBUTE %s",
								 foreach_current_index(lc) > 0 ? "," : "", (char *) lfirst(lc));
			break;
		case TYPTYPE_RANGE:
			deparse_range(out, type);
			break;
		case TYPTYPE_DOMAIN:
			deparse_domain(out, type, NULL);
			break;
		default:
			cannot(type, "It is neither an enum, composite or range type nor a domain.");
	}
}

/* ------------------------------------------------------------------
 * Views
 * ------------------------------------------------------------------
 */

/* With the names of its columns, and CHECK OPTION among the options.  A materialized one is created empty. */
static void
deparse_view(StringInfo out, const ObjectAddress *view)
{
	Relation rel = relation_open(view->objectId, AccessShareLock);
	TupleDesc desc = RelationGetDescr(rel);
	bool materialized = rel->rd_rel->relkind == RELKIND_MATVIEW;
	char *query;
	Size len;
	bool any = false;

	/* it is read by SPI, which would not see one that has been made just now */
	PushActiveSnapshot(GetLatestSnapshot());
	query = TextDatumGetCString(
		OidFunctionCall1(F_PG_GET_VIEWDEF_OID, ObjectIdGetDatum(view->objectId)));
	PopActiveSnapshot();
	len = strlen(query);
	while (len > 0 && (query[len - 1] == ';' || query[len - 1] == '\n'))
		query[--len] = '\0';
	appendStringInfo(out, "CREATE %s VIEW %s", materialized ? "MATERIALIZED" : "OR REPLACE",
					 paxos_object_name(view));
	for (int i = 0; i < desc->natts; i++)
		appendStringInfo(out, "%s%s%s", i > 0 ? ", " : " (",
						 quote_identifier(NameStr(TupleDescAttr(desc, i)->attname)),
						 i == desc->natts - 1 ? ")" : "");
	if (materialized)
	{
		/* for what a consensus table must not consist of */
		(void) paxos_deparse_table(view->objectId, NULL, false, true, false);
		paxos_ddl_check_column_names(view->objectId);
		appendStringInfoString(out, " USING paxos");
	}
	paxos_deparse_reloptions(out, "", view->objectId, &any);
	if (OidIsValid(rel->rd_rel->reltoastrelid))
		paxos_deparse_reloptions(out, "toast.", rel->rd_rel->reltoastrelid, &any);
	appendStringInfo(out, "%s AS %s%s", any ? ")" : "", query, materialized ? " WITH NO DATA" : "");
	relation_close(rel, NoLock);
}

char *
paxos_deparse_matview_state(Oid relid, bool populated)
{
	return psprintf("REFRESH MATERIALIZED VIEW %s WITH %s", paxos_qualified_name(relid),
					populated ? "DATA" : "NO DATA");
}

char *
paxos_view_default(const ObjectAddress *view, const char *column)
{
	Relation rel = relation_open(view->objectId, AccessShareLock);
	Node *expr = paxos_ddl_default(rel, get_attnum(view->objectId, column));
	char *text = expr == NULL ? NULL : paxos_deparse_expression(rel, expr);

	relation_close(rel, NoLock);
	return text;
}

static List *
deparse_view_defaults(List *rest, const ObjectAddress *view)
{
	Relation rel = relation_open(view->objectId, AccessShareLock);
	TupleDesc desc = RelationGetDescr(rel);

	for (int i = 0; i < desc->natts; i++)
	{
		const char *column = NameStr(TupleDescAttr(desc, i)->attname);

		if (TupleDescAttr(desc, i)->atthasdef)
			rest = lappend(rest, psprintf("ALTER VIEW %s ALTER COLUMN %s SET DEFAULT %s",
										  paxos_object_name(view), quote_identifier(column),
										  paxos_view_default(view, column)));
	}
	relation_close(rel, NoLock);
	return rest;
}

/* What its definition would leave out. */
static void
check_foreign_table(const ObjectAddress *table)
{
	List *reasons = paxos_ddl_texts_of(
		"SELECT 'It takes part in partitioning or inheritance.' FROM pg_inherits WHERE $1 IN (inhrelid, inhparent)"
		" UNION ALL SELECT 'It has an identity column.' FROM pg_attribute WHERE attrelid = $1 AND attidentity <> ''",
		table->objectId);

	if (reasons != NIL)
		cannot(table, linitial(reasons));
}

/* ------------------------------------------------------------------
 * All of them
 * ------------------------------------------------------------------
 */

static char *
definition_of(const ObjectAddress *object, bool exact)
{
	int nest_level = paxos_deparse_begin();
	StringInfoData out;

	paxos_schema_keep_name_for_sql(paxos_object_schema(object));
	initStringInfo(&out);
	switch (object->classId)
	{
		case NamespaceRelationId:
			appendStringInfo(
				&out, "CREATE SCHEMA %s AUTHORIZATION %s",
				quote_identifier(paxos_schema_name(object->objectId)),
				quote_identifier(GetUserNameFromId(paxos_object_owner(object), false)));
			break;
		case TypeRelationId:
			deparse_type(&out, object, exact);
			break;
		case RelationRelationId:
			paxos_require_known_relation(object->objectId);
			if (paxos_object_is_sequence(object))
				appendStringInfoString(&out, paxos_sequence_definition(object));
			else if (paxos_deparse_catalog_object(&out, object))
				check_foreign_table(object);
			else
				deparse_view(&out, object);
			break;
		case ProcedureRelationId:
			if (paxos_deparse_catalog_object(&out, object))
				break;
			appendStringInfoString(&out, paxos_function_definition(object->objectId));
			break;
		default:
			if (!paxos_deparse_catalog_object(&out, object))
				cannot(object, "Objects of this kind are always local.");
	}
	AtEOXact_GUC(true, nest_level);
	return out.data;
}

char *
paxos_object_definition(const ObjectAddress *object)
{
	return definition_of(object, false);
}

char *
paxos_object_exact_definition(const ObjectAddress *object)
{
	return definition_of(object, true);
}

/* paxos.object_definition(classid, objid); null: there is none */
Datum
paxos_sql_object_definition(PG_FUNCTION_ARGS)
{
	ObjectAddress object;

	ObjectAddressSet(object, PG_GETARG_OID(0), PG_GETARG_OID(1));

	/* one that is dropped while the view is read, among others */
	if (paxos_object_id(object.classId, object.objectId) == 0 ||
		getObjectIdentity(&object, true) == NULL)
		PG_RETURN_NULL();

	/* Any role may ask, and the options can have a password. */
	if (object.classId == UserMappingRelationId)
		PG_RETURN_TEXT_P(
			cstring_to_text(psprintf("CREATE USER MAPPING %s", paxos_object_name(&object))));
	PG_RETURN_TEXT_P(cstring_to_text(paxos_object_definition(&object)));
}

static List *
deparse_comments(List *rest, const ObjectAddress *object)
{
	char *kind = pstrdup(paxos_object_kind(object));
	char *name = paxos_object_name(object);
	List *parts = paxos_object_parts(object);
	char *text = GetComment(object->objectId, object->classId, 0);
	ListCell *lc;

	if (text != NULL)
		rest =
			lappend(rest, psprintf("COMMENT ON %s %s IS %s", kind, name, quote_literal_cstr(text)));
	foreach (lc, parts)
	{
		ObjectAddress *part = lfirst(lc);

		if (part->classId == ConstraintRelationId && object->classId == TypeRelationId)
		{
			text = GetComment(part->objectId, part->classId, 0);
			if (text != NULL)
				rest = lappend(rest, psprintf("COMMENT ON CONSTRAINT %s ON DOMAIN %s IS %s",
											  quote_identifier(get_constraint_name(part->objectId)),
											  name, quote_literal_cstr(text)));
		}
		else if (part->classId == RelationRelationId && !paxos_object_is_sequence(part))
		{
			TupleDesc desc = lookup_rowtype_tupdesc(object->classId == RelationRelationId
														? get_rel_type_id(object->objectId)
														: object->objectId,
													-1);

			for (int i = 0; i < desc->natts; i++)
			{
				text = TupleDescAttr(desc, i)->attisdropped
						   ? NULL
						   : GetComment(part->objectId, part->classId, i + 1);
				if (text != NULL)
					rest = lappend(
						rest, psprintf("COMMENT ON COLUMN %s.%s IS %s", name,
									   quote_identifier(NameStr(TupleDescAttr(desc, i)->attname)),
									   quote_literal_cstr(text)));
			}
			ReleaseTupleDesc(desc);
		}
	}
	return rest;
}

List *
paxos_object_rest(const ObjectAddress *object, bool grantors)
{
	int nest_level = paxos_deparse_begin();
	List *rest = NIL;

	if (object->classId == TypeRelationId && get_typtype(object->objectId) == TYPTYPE_DOMAIN)
	{
		StringInfoData ignored;

		initStringInfo(&ignored);
		deparse_domain(&ignored, object, &rest);
	}
	if (object->classId == RelationRelationId)
	{
		if (paxos_object_is_sequence(object))
			rest = lappend(rest, psprintf("ALTER SEQUENCE %s RESTART WITH " INT64_FORMAT,
										  paxos_object_name(object),
										  paxos_sequence_next(object->objectId)));
		else if (!paxos_object_is_foreign_table(object))
			rest = deparse_view_defaults(rest, object);
		if (paxos_is_ordered(object->objectId))
			rest = lappend(rest, paxos_deparse_ordered(object->objectId));
		if (OidIsValid(paxos_sequence_object_table(object->objectId)))
			rest = lappend(rest, paxos_deparse_owned_by(object->objectId));
	}
	if (get_object_attnum_acl(object->classId) != InvalidAttrNumber)
		rest = list_concat(rest, paxos_deparse_grants(object, grantors));
	rest = deparse_comments(rest, object);
	AtEOXact_GUC(true, nest_level);
	return rest;
}
