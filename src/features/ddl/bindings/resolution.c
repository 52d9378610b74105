/*
 * resolution.c
 *	  The objects that decide what the text of DDL means, although it does not depend on them.
 *
 * Each node parses the text again.  PostgreSQL records no dependency on a cast, nor on the absence of an overload or
 * implicit cast that would make a call ambiguous.  If one of these changes between the trial of a statement and its
 * slot, the text fails there or calls another function.  The origin of a transaction would not even notice.
 *
 * So a command needs the casts between the types that it can reach, like the objects that it refers to.  For those
 * that do not exist yet, it carries the lowest number that its origin has not seen.  It is retried if a cast or
 * overload that concerns it has such a number, or the last change of such an extension does (ddl/apply/object.c,
 * ddl/origin/referred.c).
 *
 * The same goes for the row types that it can reach, whose attributes decide whether their values can be compared.
 * And for the domains, whose constraints decide where they may be used.
 *
 * The opposite order, in which a definition is stored first, is the business of ddl/bindings/loadable.c.
 *
 * No state.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/transam.h"
#include "catalog/dependency.h"
#include "catalog/namespace.h"
#include "catalog/pg_cast.h"
#include "catalog/pg_class.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_depend.h"
#include "catalog/pg_extension.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_operator.h"
#include "catalog/pg_policy.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_ts_dict.h"
#include "catalog/pg_type.h"
#include "commands/defrem.h"
#include "commands/extension.h"
#include "parser/scanner.h"
#include "utils/catcache.h"
#include "utils/lsyscache.h"
#include "utils/regproc.h"
#include "utils/syscache.h"
#include "utils/varlena.h"

#include "base/address_list.h"
#include "base/command_text.h"
#include "base/compat.h"
#include "command/ddl_option.h"
#include "ddl/bindings/resolution.h"
#include "ddl/catalog/object_use.h"
#include "extensions/record.h"
#include "gate/function_objects.h"
#include "gate/mention.h"
#include "tables/cascade.h"
#include "tables/number.h"
#include "tables/object.h"
#include "tables/restriction.h"
#include "tables/table.h"

bool
paxos_replicated_whole(const ObjectAddress *part, ObjectAddress *whole)
{
	int64 altered;
	int64 id;
	PaxosPlace place;

	if (part->classId == PolicyRelationId)
	{
		ObjectAddressSet(*whole, RelationRelationId, paxos_policy_table(part->objectId));
		return OidIsValid(whole->objectId) && paxos_table_id(whole->objectId) != 0;
	}
	place = paxos_object_place(part, &id);
	if (place == PAXOS_PLACE_TABLE)
		ObjectAddressSet(*whole, RelationRelationId, paxos_table_relid(id));
	return place == PAXOS_PLACE_TABLE ||
		   (place == PAXOS_PLACE_OBJECT && paxos_object_of_id(id, whole, &altered));
}

bool
paxos_can_have_expressions(const PaxosDdlOp *op)
{
	return op->kind == PAXOS_DDL_CREATE_TABLE || op->kind == PAXOS_DDL_CREATE_INDEX ||
		   op->kind == PAXOS_DDL_ALTER || op->kind == PAXOS_DDL_ALTER_KEYS ||
		   op->kind == PAXOS_DDL_CREATE_TRIGGER || op->kind == PAXOS_DDL_CREATE_OBJECT ||
		   op->kind == PAXOS_DDL_ALTER_OBJECT;
}

/* ---- overloads ---- */

static List *
overloads_named(Oid class_id, Oid schema, const char *name)
{
	bool functions = class_id == ProcedureRelationId;
	CatCList *named;
	List *found = NIL;

	if (!paxos_name_exists(class_id, name))
		return NIL;
	named = SearchSysCacheList1(functions ? PROCNAMEARGSNSP : OPERNAMENSP, CStringGetDatum(name));
	for (int i = 0; i < named->n_members; i++)
	{
		const void *row = GETSTRUCT(&named->members[i]->tuple);

		if (functions && ((const FormData_pg_proc *) row)->pronamespace == schema)
			found = paxos_append_address(found, class_id, ((const FormData_pg_proc *) row)->oid);
		else if (!functions && ((const FormData_pg_operator *) row)->oprnamespace == schema)
			found =
				paxos_append_address(found, class_id, ((const FormData_pg_operator *) row)->oid);
	}
	ReleaseSysCacheList(named);
	return found;
}

Oid
paxos_type_for_call(Oid schema, const char *name)
{
	Oid type = GetSysCacheOid2(TYPENAMENSP, Anum_pg_type_oid, CStringGetDatum(name),
							   ObjectIdGetDatum(schema));

	return OidIsValid(get_typ_typrelid(type)) || (OidIsValid(get_element_type(type)) &&
												  get_array_type(get_element_type(type)) == type)
			   ? InvalidOid
			   : type;
}

static List *
add_type_for_call(List *objects, Oid schema, const char *name)
{
	Oid type = paxos_type_for_call(schema, name);

	return OidIsValid(type) ? paxos_append_address(objects, TypeRelationId, type) : objects;
}

static char *
name_in_calls(const ObjectAddress *part)
{
	HeapTuple row;
	char *name;

	if (part->classId != TypeRelationId)
		return part->classId == ProcedureRelationId ? get_func_name(part->objectId) : NULL;
	row = SearchSysCacheCopy1(TYPEOID, ObjectIdGetDatum(part->objectId));
	name = row != NULL ? NameStr(((Form_pg_type) GETSTRUCT(row))->typname) : NULL;
	return name != NULL && OidIsValid(paxos_type_for_call(paxos_object_schema(part), name)) ? name
																							: NULL;
}

/* A range type has a multirange type and constructors, each with a name of its own. */
static List *
functions_named_like(const ObjectAddress *type)
{
	List *functions = NIL;
	ListCell *lp;
	ListCell *lc;

	foreach (lp, paxos_object_parts(type))
	{
		char *name = name_in_calls(lfirst(lp));

		foreach (lc, name != NULL ? overloads_named(ProcedureRelationId,
													paxos_object_schema(lfirst(lp)), name)
								  : NIL)
		{
			if (paxos_cascade_whole(lfirst(lc)).classId == ProcedureRelationId) /* no constructor */
				functions = lappend(functions, lfirst(lc));
		}
	}
	return functions;
}

static List *
overloads_of_callable(const ObjectAddress *object)
{
	char *name = object->classId == ProcedureRelationId  ? get_func_name(object->objectId)
				 : object->classId == OperatorRelationId ? get_opname(object->objectId)
														 : NULL;
	List *all =
		name != NULL ? overloads_named(object->classId, paxos_object_schema(object), name) : NIL;

	if (all != NIL && object->classId == ProcedureRelationId)
		all = add_type_for_call(all, paxos_object_schema(object), name);
	return list_length(all) > 1 ? all : NIL;
}

List *
paxos_overloads_of(const ObjectAddress *object)
{
	return object->classId == TypeRelationId ? functions_named_like(object)
											 : overloads_of_callable(object);
}

/* The text of a command qualifies the names of users' functions and operators. */
static List *
overloads_in_text(const char *sql)
{
	core_yy_extra_type extra;
	core_yyscan_t scanner = scanner_init(sql, &extra, &ScanKeywords, ScanKeywordTokens);
	core_YYSTYPE value;
	YYLTYPE starts[4] = {0}; /* of the last tokens */
	HTAB *mentions = paxos_mentions_create();
	List *found = NIL;
	int token;

	extra.standard_conforming_strings = true;
	extra.escape_string_warning = false;
	do
	{
		List *names;
		Oid schema;

		memmove(starts, starts + 1, sizeof(YYLTYPE) * 3);
		token = core_yylex(&value, &starts[3], scanner);
		if (token == 0 || starts[1] == starts[0] || sql[starts[1]] != '.' ||
			!SplitIdentifierString(pnstrdup(sql + starts[0], starts[3] - starts[0]), '.', &names) ||
			list_length(names) != 2)
			continue;
		schema = get_namespace_oid(linitial(names), true);
		if (!OidIsValid(schema) || !paxos_mention_is_first(mentions, lsecond(names), schema))
			continue;
		found = list_concat(found, overloads_named(ProcedureRelationId, schema, lsecond(names)));
		found = list_concat(found, overloads_named(OperatorRelationId, schema, lsecond(names)));
		found = add_type_for_call(found, schema, lsecond(names));
	} while (token != 0);
	scanner_finish(scanner);
	hash_destroy(mentions);
	return found;
}

/* ---- casts ---- */

static bool
is_replicated_cast(const FormData_pg_cast *cast)
{
	return paxos_object_id(CastRelationId, cast->oid) != 0;
}

List *
paxos_replicated_casts(void)
{
	List *casts = NIL;
	ListCell *lc;

	foreach (lc, paxos_created_casts(is_replicated_cast))
		casts = paxos_append_address(casts, CastRelationId, ((Form_pg_cast) lfirst(lc))->oid);
	return casts;
}

static List *
reach(List *reached, ObjectAddresses *known, Oid class_id, Oid object_id)
{
	ObjectAddress object = {class_id, object_id, 0};

	if (object_id < FirstNormalObjectId || class_id == CastRelationId ||
		object_address_present(&object, known))
		return reached;
	add_exact_object_address(&object, known);
	return paxos_append_address(reached, class_id, object_id);
}

/* What the command refers to, with the types of columns, arguments, results and elements.  Also adds them to 'known'. */
static List *
reachable_from(const PaxosDdlOp *op, ObjectAddresses *known)
{
	List *reached = NIL;

	for (int i = 0; i < op->n_tables; i++)
		reached = reach(reached, known, RelationRelationId, paxos_table_relid(op->table_ids[i]));
	for (int i = 0; i < op->n_objects; i++)
	{
		ObjectAddress object;
		int64 altered;

		if (paxos_object_of_id(op->object_ids[i], &object, &altered))
			reached = reach(reached, known, object.classId, object.objectId);
	}
	for (int i = 0; i < list_length(reached); i++)
	{
		const ObjectAddress *object = list_nth(reached, i);
		ListCell *lc;

		if (object->classId == TypeRelationId)
			reached = reach(reached, known, RelationRelationId, get_typ_typrelid(object->objectId));
		foreach (lc, paxos_domain_constraints(object))
			reached = reach(reached, known, ConstraintRelationId,
							((ObjectAddress *) lfirst(lc))->objectId);
		foreach (lc, paxos_dependencies_of(object))
		{
			const FormData_pg_depend *d = lfirst(lc);

			reached = reach(reached, known, d->refclassid, d->refobjid);
		}
	}
	return reached;
}

/* Any command can have values of a type that is built in or comes with an extension. */
static bool
may_use(const FormData_pg_cast *cast, ObjectAddresses *reachable)
{
	Oid types[] = {cast->castsource, cast->casttarget};
	bool any_replicated = false;

	for (int i = 0; i < lengthof(types); i++)
	{
		ObjectAddress type = {TypeRelationId, types[i], 0};
		ObjectAddress whole;

		if (!paxos_replicated_whole(&type, &whole))
			continue;
		any_replicated = true;
		if (object_address_present(&whole, reachable))
			return true;
	}
	return !any_replicated;
}

static List *
casts_of(const PaxosDdlOp *op)
{
	List *rows = paxos_created_casts(is_replicated_cast);
	ObjectAddresses *reachable = new_object_addresses();
	List *casts = NIL;
	ListCell *lc;

	if (rows != NIL)
		(void) reachable_from(op, reachable);
	foreach (lc, rows)
	{
		if (may_use(lfirst(lc), reachable))
			casts = paxos_append_address(casts, CastRelationId, ((Form_pg_cast) lfirst(lc))->oid);
	}
	return casts;
}

/* ---- row types and domains ---- */

static List *
changeable_types_of(const PaxosDdlOp *op)
{
	List *types = NIL;
	ListCell *lc;

	foreach (lc, reachable_from(op, new_object_addresses()))
	{
		ObjectAddress *object = lfirst(lc);

		if (object->classId == TypeRelationId && (OidIsValid(get_typ_typrelid(object->objectId)) ||
												  get_typtype(object->objectId) == TYPTYPE_DOMAIN))
			types = lappend(types, object);
	}
	return types;
}

/* ---- commands ---- */

bool
paxos_may_use_cast(const PaxosDdlOp *op, const FormData_pg_cast *cast)
{
	ObjectAddresses *reachable = new_object_addresses();

	if (!paxos_can_have_expressions(op))
		return false;
	(void) reachable_from(op, reachable);
	return may_use(cast, reachable);
}

void
paxos_need_casts(PaxosDdlOp *op)
{
	ListCell *lc;

	foreach (lc, paxos_can_have_expressions(op) ? casts_of(op) : NIL)
		paxos_object_need(
			op, paxos_object_id(CastRelationId, ((ObjectAddress *) lfirst(lc))->objectId));
}

List *
paxos_subdictionary_name(const ObjectAddress *object)
{
	HeapTuple tuple = object->classId == TSDictionaryRelationId
						  ? SearchSysCacheCopy1(TSDICTOID, ObjectIdGetDatum(object->objectId))
						  : NULL;
	bool isnull = true;
	Datum options = 0;
	DefElem *option;

	if (tuple != NULL)
		options = SysCacheGetAttr(TSDICTOID, tuple, Anum_pg_ts_dict_dictinitoption, &isnull);
	option = isnull ? NULL : paxos_find_option(deserialize_deflist(options), "dictionary");
	return option != NULL ? PaxosQualifiedNameList(defGetString(option)) : NIL;
}

Oid
paxos_subdictionary(const ObjectAddress *object)
{
	List *name = paxos_subdictionary_name(object);
	Oid schema = list_length(name) == 2 ? get_namespace_oid(strVal(linitial(name)), true)
										: PG_CATALOG_NAMESPACE;

	if (name == NIL || list_length(name) > 2)
		return InvalidOid;
	return GetSysCacheOid2(TSDICTNAMENSP, Anum_pg_ts_dict_oid, PointerGetDatum(strVal(llast(name))),
						   ObjectIdGetDatum(schema));
}

void
paxos_need_subdictionary(PaxosDdlOp *op, const ObjectAddress *object)
{
	List *name = paxos_subdictionary_name(object);
	int64 id =
		name != NIL ? paxos_object_id(TSDictionaryRelationId, get_ts_dict_oid(name, true)) : 0;

	if (id != 0)
		paxos_object_need_use(op, id);
}

static int64
later(int64 last, int64 number)
{
	return paxos_number_is_open(number) ? last : Max(last, number);
}

int64
paxos_last_change_of(const List *objects)
{
	int64 last = 0;
	ListCell *lc;

	foreach (lc, objects)
	{
		ObjectAddress whole;
		int64 altered = 0;
		int64 id;

		if (!paxos_replicated_whole(lfirst(lc), &whole))
			continue;
		if (paxos_object_place(&whole, &id) == PAXOS_PLACE_TABLE)
			altered = paxos_table_altered(id);
		else
			(void) paxos_object_of_id(id, &whole, &altered);
		last = later(later(last, id), altered);
	}
	return last;
}

List *
paxos_overloads_mentioned(const PaxosDdlOp *op)
{
	return paxos_can_have_expressions(op) ? overloads_in_text(op->sql) : NIL;
}

int64
paxos_overloads_last_change(const char *sql)
{
	List *overloads = overloads_in_text(sql);
	PaxosDdlOp replicated = {0};
	ListCell *lc;

	foreach (lc, overloads)
	{
		int64 id;

		if (paxos_object_place(lfirst(lc), &id) == PAXOS_PLACE_OBJECT)
			paxos_object_need(&replicated, id);
	}
	return paxos_last_change_of(
		list_concat(overloads, replicated.n_objects > 0 ? casts_of(&replicated) : NIL));
}

/* A local extension, and one that has been dropped, have no numbers of their own. */
static int64
last_change_of_extension(Oid extension)
{
	return paxos_extension_id(extension) != 0 ? paxos_extension_last_change(extension)
											  : paxos_table_altered(PAXOS_EXTENSIONS_CHANGED_IN);
}

/* Those that it uses, those with an overload of a name in it, and those whose names it would not have to qualify. */
static int64
last_change_of_extensions(const PaxosDdlOp *op)
{
	const char *option = paxos_ddl_option(op, PAXOS_OPTION_NEEDED_EXTENSIONS);
	List *needed = NIL;
	int64 last = 0;
	ListCell *lc;

	if (paxos_ddl_option(op, PAXOS_OPTION_EXTENSION_NUMBERS) == NULL ||
		(option != NULL && !SplitGUCList(pstrdup(option), ',', &needed)))
		last = later(last, paxos_table_altered(PAXOS_EXTENSIONS_CHANGED_IN));
	for (int i = 0; i < list_length(needed); i += PAXOS_NEEDED_EXTENSION_FIELDS)
		last = later(last, last_change_of_extension(get_extension_oid(list_nth(needed, i), true)));
	foreach (lc, paxos_replicated_extensions())
	{
		if (paxos_object_schema(&(ObjectAddress){ExtensionRelationId, lfirst_oid(lc), 0}) ==
			PG_CATALOG_NAMESPACE)
			last = later(last, paxos_extension_last_change(lfirst_oid(lc)));
	}
	foreach (lc, paxos_replicated_extensions() != NIL ? overloads_in_text(op->sql) : NIL)
		last = later(last, paxos_extension_last_change(paxos_replicated_extension_of(lfirst(lc))));
	return last;
}

int64
paxos_resolution_last_change(const PaxosDdlOp *op)
{
	int64 last;

	if (!paxos_can_have_expressions(op))
		return 0;
	last = paxos_last_change_of(list_concat(casts_of(op), changeable_types_of(op)));
	last = later(last, paxos_overloads_last_change(op->sql));
	return later(last, last_change_of_extensions(op));
}

bool
paxos_resolution_has_changed(const PaxosDdlOp *op)
{
	return op->unseen != 0 && paxos_resolution_last_change(op) >= op->unseen;
}
