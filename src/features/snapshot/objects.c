/*
 * objects.c
 *	  Objects that exist on every node (tables/object.c) as a snapshot brings them: given, and
 *	  loaded; and given up by a node that leaves.
 *
 * Definitions are read from the catalogs, which show them as they are now and not as of the
 * snapshot: so it is looked afterwards whether one was changed since; then the receiver begins
 * anew.  (One that had been changed already would meet that change in the log once more,
 * which no node gets over.)
 *
 * An object that stays (snapshot/compare.c) gets owner, privileges and comments anew if it has been changed.
 * Others go, and come anew: types and what else tables use before the tables, in
 * the order in which they need each other; functions that refer to tables behind them.  Event triggers and
 * default privileges would act on the DDL that loads the snapshot, so they go first and come last.
 *
 * What of this node alone uses an object that has to go is named in the error, and the
 * snapshot is tried again until somebody has taken it away.
 *
 * State: none; all is part of the transaction that loads.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/indexing.h"
#include "catalog/namespace.h"
#include "catalog/objectaccess.h"
#include "catalog/pg_attrdef.h"
#include "catalog/pg_cast.h"
#include "catalog/pg_conversion.h"
#include "catalog/pg_event_trigger.h"
#include "catalog/pg_foreign_data_wrapper.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_opclass.h"
#include "catalog/pg_policy.h"
#include "catalog/pg_trigger.h"
#include "catalog/pg_ts_dict.h"
#include "catalog/pg_ts_template.h"
#include "catalog/pg_type.h"
#include "commands/defrem.h"
#include "commands/tablecmds.h"
#include "executor/spi.h"
#include "funcapi.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "parser/parse_type.h"
#include "parser/parser.h"
#include "utils/acl.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/syscache.h"

#include "base/catalog_scan.h"
#include "base/error.h"
#include "base/settings.h"
#include "command/command.h"
#include "convert/access_method.h"
#include "ddl/apply/adoption.h"
#include "ddl/apply/names.h"
#include "ddl/apply/object.h"
#include "ddl/apply/origin_only.h"
#include "ddl/apply/placeholder.h"
#include "ddl/apply/statement.h"
#include "ddl/apply/target_schema.h"
#include "ddl/apply/temporary.h"
#include "ddl/bindings/binding.h"
#include "ddl/bindings/loadable.h"
#include "ddl/catalog/object_name.h"
#include "ddl/catalog/object_order.h"
#include "ddl/catalog/object_use.h"
#include "ddl/deparse/object.h"
#include "ddl/trial/scratch_name.h"
#include "extensions/record.h"
#include "extensions/snapshot.h"
#include "privileges/snapshot.h"
#include "sequences/catalog.h"
#include "sequences/ordered_apply.h"
#include "sequences/owned_apply.h"
#include "session/yield.h"
#include "snapshot/compare.h"
#include "snapshot/local_schemas.h"
#include "snapshot/objects.h"
#include "snapshot/schemas.h"
#include "snapshot/serve.h"
#include "snapshot/type_range.h"
#include "tables/acl.h"
#include "tables/object.h"
#include "tables/origin_only.h"
#include "tables/stored_tree.h"
#include "tables/table.h"

/* ------------------------------------------------------------------
 * Giving
 * ------------------------------------------------------------------
 */

static PaxosObjectPart *
describe(const PaxosOrderedObject *object)
{
	PaxosObjectPart *part = palloc0(sizeof(PaxosObjectPart));

	/* Version 1.1 has accepted such definitions. */
	if (object->circular)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("%s depends on itself", getObjectDescription(&object->address, false)),
				 errdetail("No other node could create it."), errhint("Drop or replace it.")));
	paxos_serve_heartbeat();
	part->id = object->id;
	part->altered = object->altered;
	part->late = object->late;
	part->owner = GetUserNameFromId(paxos_object_owner(&object->address), false);
	part->definition = paxos_object_exact_definition(&object->address);
	part->rest = paxos_object_rest(&object->address, true);
	if (object->address.classId == TypeRelationId && type_is_range(object->address.objectId))
		part->rest =
			list_concat(paxos_range_describe_constructors(object->address.objectId), part->rest);
	return part;
}

/* Definitions use casts and default operator classes without depending on them. */
static List *
implicitly_used_first(List *ids)
{
	List *first = NIL;
	ListCell *lc;

	foreach (lc, ids)
	{
		ObjectAddress object;
		int64 altered;

		if (paxos_object_of_id(*(int64 *) lfirst(lc), &object, &altered) &&
			(object.classId == CastRelationId || object.classId == OperatorClassRelationId))
			first = lappend(first, lfirst(lc));
	}
	return list_concat(first, ids);
}

List *
paxos_deparse_all_objects(void)
{
	List *parts = NIL;
	ListCell *lc;

	foreach (lc, paxos_object_order(implicitly_used_first(paxos_object_ids())))
		parts = lappend(parts, describe(lfirst(lc)));
	return parts;
}

/* ------------------------------------------------------------------
 * Taking away
 * ------------------------------------------------------------------
 */

static bool
has_id(List *ids, int64 id)
{
	ListCell *lc;

	foreach (lc, ids)
	{
		if (*(int64 *) lfirst(lc) == id)
			return true;
	}
	return false;
}

/* The schema that every new database has.  It stays when a node leaves, and takes on what a snapshot says of it. */
static bool
is_initial_public(const ObjectAddress *object)
{
	return object->classId == NamespaceRelationId && object->objectId == PG_PUBLIC_NAMESPACE;
}

/* Its new owner can drop whatever is in it.  Extensions are installed before a node joins, as they are on the source. */
static void
check_transfer_of_public(const ObjectAddress *schema, const char *owner)
{
	Oid role = get_role_oid(owner, false);
	ListCell *lc;

	if (role == paxos_object_owner(schema) || paxos_owner_is_superuser(role))
		return;
	foreach (lc, paxos_objects_in_schema(schema->objectId))
	{
		const ObjectAddress *user = lfirst(lc);
		int64 id;

		if (paxos_object_place(user, &id) == PAXOS_PLACE_LOCAL &&
			paxos_object_owner(user) != role &&
			!OidIsValid(getExtensionOfObject(user->classId, user->objectId)))
			ereport(
				ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("%s of this node would pass to role \"%s\"",
						getObjectDescription(schema, false), owner),
				 errdetail("It contains %s, which is local.", getObjectDescription(user, false)),
				 errhint("Give the schema to that role on this node, or move the object.")));
	}
}

/* Triggers, policies and defaults can be created after all objects, so they go before them.  Their table is dropped next. */
static bool
goes_before_objects(const ObjectAddress *user, int64 *table_id)
{
	return (user->classId == TriggerRelationId || user->classId == PolicyRelationId ||
			user->classId == AttrDefaultRelationId) &&
		   paxos_object_place(user, table_id) == PAXOS_PLACE_TABLE;
}

static void
delete_all(List *ids)
{
	ObjectAddresses *targets = new_object_addresses();
	List *parts = NIL;
	ListCell *lc;

	foreach (lc, ids)
	{
		ObjectAddress object;
		int64 altered;

		if (!paxos_object_of_id(*(int64 *) lfirst(lc), &object, &altered) ||
			is_initial_public(&object))
			continue;
		if (OidIsValid(paxos_object_relation(&object)))
			(void) paxos_lock_for_apply(paxos_object_relation(&object), AccessExclusiveLock);
		if (object.classId == RelationRelationId || object.classId == ProcedureRelationId)
			paxos_drop_temporary_views(&object);
		add_exact_object_address(&object, targets);
		parts = list_concat(parts, paxos_object_parts(&object));
	}
	paxos_object_check_users(parts);
	foreach (lc, paxos_object_uses(parts))
	{
		const ObjectAddress *user = &((PaxosUse *) lfirst(lc))->user;
		int64 id;

		if (goes_before_objects(user, &id) &&
			paxos_lock_for_apply(paxos_table_relid(id), AccessExclusiveLock))
			add_exact_object_address(user, targets);
	}
	performMultipleDeletions(targets, DROP_RESTRICT, PERFORM_DELETION_QUIETLY);
	free_object_addresses(targets);
	CommandCounterIncrement();
	foreach (lc, ids)
		paxos_object_forget(*(int64 *) lfirst(lc));
}

static bool
acts_on_ddl(int type)
{
	return type == OBJECT_EVENT_TRIGGER || type == OBJECT_DEFACL;
}

void
paxos_objects_begin_load(void)
{
	List *going = NIL;
	ListCell *lc;

	foreach (lc, paxos_object_ids())
	{
		ObjectAddress object;
		int64 altered;

		if (paxos_object_of_id(*(int64 *) lfirst(lc), &object, &altered) &&
			acts_on_ddl(paxos_object_type(object.classId)))
			going = lappend(going, lfirst(lc));
	}
	if (going != NIL)
		delete_all(going);
	paxos_owned_by_release_all();
}

static void run_rest(const char *sql);

static void
give_scratch_name(const ObjectAddress *object)
{
	char *name = paxos_scratch_name(psprintf("%u", object->objectId));

	if (object->classId == NamespaceRelationId ||
		strcmp(paxos_relation_name(object->objectId), name) != 0)
		run_rest(psprintf("ALTER %s %s RENAME TO %s", paxos_object_kind(object),
						  paxos_object_name(object), name));
}

/* A sequence that has left a dropped schema must keep its position. */
static bool
rescues_sequence(List *coming, int64 id)
{
	ObjectAddress object;
	int64 altered;

	if (!paxos_object_of_id(id, &object, &altered) || !paxos_object_is_sequence(&object) ||
		!paxos_compare_stays(coming, id, &object, altered))
		return false;
	give_scratch_name(&object);
	run_rest(psprintf("ALTER SEQUENCE %s SET SCHEMA " PAXOS_SCHEMA, paxos_object_name(&object)));
	paxos_object_changed(id, altered - 1);
	CommandCounterIncrement();
	return true;
}

/* It is dropped when the extensions have left, which can be for a schema that does not exist yet. */
static Oid
set_schema_aside(int64 id)
{
	ObjectAddress schema;
	int64 altered;

	if (!paxos_object_of_id(id, &schema, &altered) || schema.classId != NamespaceRelationId ||
		is_initial_public(&schema) || paxos_extensions_in_schema(schema.objectId) == NIL)
		return InvalidOid;
	give_scratch_name(&schema);
	paxos_object_forget(id);
	return schema.objectId;
}

/* The source has dropped it.  Here it can hold local objects and extensions, and then only loses its privileges. */
static void
drop_initial_public(void)
{
	ObjectAddress schema = {NamespaceRelationId, PG_PUBLIC_NAMESPACE, 0};

	paxos_lock_object_for_apply(schema.classId, schema.objectId, AccessExclusiveLock);
	if (paxos_object_uses(list_make1(&schema)) == NIL)
		performDeletion(&schema, DROP_RESTRICT,
						PERFORM_DELETION_QUIETLY | PERFORM_DELETION_SKIP_EXTENSIONS);
	else
		paxos_acl_reset(&schema);
	CommandCounterIncrement();
}

List *
paxos_objects_drop(List *coming, bool late)
{
	List *going = NIL;
	List *aside = NIL;
	int64 public_id = paxos_object_id(NamespaceRelationId, PG_PUBLIC_NAMESPACE);
	ListCell *lc;

	foreach (lc, paxos_object_ids())
	{
		if (paxos_compare_goes(coming, *(int64 *) lfirst(lc), late))
			going = lappend(going, lfirst(lc));
	}

	/* And what uses them, to be made again; grows on the way. */
	for (int i = 0; i < list_length(going); i++)
	{
		ObjectAddress object;
		int64 altered;

		if (!paxos_object_of_id(*(int64 *) list_nth(going, i), &object, &altered))
			continue;
		foreach (lc, paxos_object_uses(paxos_object_parts(&object)))
		{
			int64 *id = palloc(sizeof(int64));

			if (paxos_object_place(&((PaxosUse *) lfirst(lc))->user, id) == PAXOS_PLACE_OBJECT &&
				!has_id(going, *id) &&
				!(object.classId == NamespaceRelationId && rescues_sequence(coming, *id)))
				going = lappend(going, id);
		}
	}
	foreach (lc, going)
	{
		Oid schema = set_schema_aside(*(int64 *) lfirst(lc));

		if (!OidIsValid(schema))
			continue;
		aside = lappend_oid(aside, schema);
		going = foreach_delete_current (going, lc);
	}
	if (going != NIL)
		delete_all(going);
	if (has_id(going, public_id))
		drop_initial_public();
	return aside;
}

/* ------------------------------------------------------------------
 * Making
 * ------------------------------------------------------------------
 */

static void
run_rest(const char *sql)
{
	Node *stmt = linitial_node(RawStmt, raw_parser(sql, RAW_PARSE_DEFAULT))->stmt;

	if (paxos_owned_by_statement(stmt) != NIL)
		return; /* until the tables exist */

	/* It goes on behind what the others have been told to. */
	if (IsA(stmt, AlterSeqStmt))
	{
		Oid sequence = RangeVarGetRelid(((AlterSeqStmt *) stmt)->sequence, NoLock, false);

		if (paxos_lock_for_apply(sequence, RowExclusiveLock))
			paxos_sequence_raise(
				sequence, defGetInt64(linitial_node(DefElem, ((AlterSeqStmt *) stmt)->options)));
		return;
	}
	if (paxos_range_names_constructors(stmt) || paxos_ordered_apply(stmt, InvalidOid))
		return;
	paxos_ddl_run_statement(stmt, sql);
}

/* Remove privileges, comments and the defaults of a view, before those of the snapshot are set. */
static void
forget_rest(const ObjectAddress *object)
{
	ListCell *lc;

	paxos_acl_reset(object);
	foreach (lc, paxos_object_rest(object, false))
	{
		char *sql = lfirst(lc);
		Node *stmt = linitial_node(RawStmt, raw_parser(sql, RAW_PARSE_DEFAULT))->stmt;

		if (IsA(stmt, CommentStmt))
			((CommentStmt *) stmt)->comment = NULL;
		else if (IsA(stmt, AlterTableStmt) && ((AlterTableStmt *) stmt)->objtype == OBJECT_VIEW)
			linitial_node(AlterTableCmd, ((AlterTableStmt *) stmt)->cmds)->def = NULL;
		else
			continue;
		paxos_ddl_run_statement(stmt, sql);
	}
}

/* OWNER TO accepts only a superuser, but the owner of an event trigger or a wrapper can have ceased to be one. */
static void
give_to_former_superuser(const ObjectAddress *object, Oid owner)
{
	if (!paxos_object_set(object->classId, object->objectId,
						  get_object_attnum_owner(object->classId), ObjectIdGetDatum(owner), true))
		paxos_object_is_gone();
	changeDependencyOnOwner(object->classId, object->objectId, owner);
	InvokeObjectPostAlterHook(object->classId, object->objectId, 0);
	CommandCounterIncrement();
	paxos_binding_check_noted();
}

static void
give(const PaxosObjectPart *part, const ObjectAddress *object, bool with_constraints)
{
	List *grants = NIL;
	ListCell *lc;

	if ((object->classId == EventTriggerRelationId ||
		 object->classId == ForeignDataWrapperRelationId) &&
		!superuser_arg(paxos_ddl_role_here(part->owner)))
		give_to_former_superuser(object, paxos_ddl_role_here(part->owner));
	else if (paxos_object_has_owner(object))
		run_rest(psprintf("ALTER %s %s OWNER TO %s", paxos_object_kind(object),
						  paxos_object_name(object), quote_identifier(part->owner)));
	foreach (lc, part->rest)
	{
		Node *stmt = linitial_node(RawStmt, raw_parser(lfirst(lc), RAW_PARSE_DEFAULT))->stmt;

		if (IsA(stmt, GrantStmt))
			grants = lappend(grants, lfirst(lc));
		else if (with_constraints || !IsA(stmt, AlterDomainStmt))
			run_rest(lfirst(lc));
	}
	paxos_snapshot_grant(grants, InvalidOid);
}

/* By the definition, name and schema that it has there. */
static void
refresh_sequence(const CreateSeqStmt *there, const ObjectAddress *object)
{
	const char *name = quote_identifier(there->sequence->relname);
	const char *schema = there->sequence->schemaname;

	if (strcmp(paxos_schema_of(object->objectId), schema) != 0)
		run_rest(psprintf("ALTER SEQUENCE %s SET SCHEMA %s", paxos_object_name(object),
						  quote_identifier(schema)));
	if (strcmp(paxos_relation_name(object->objectId), there->sequence->relname) != 0)
		run_rest(psprintf("ALTER SEQUENCE %s RENAME TO %s", paxos_object_name(object), name));
	paxos_sequence_become(object->objectId, there);
}

/* It is the same but for its owner, privileges and comments, the defaults of a view, and the name of a schema. */
static void
refresh(const PaxosObjectPart *part, const ObjectAddress *object)
{
	Node *stmt = linitial_node(RawStmt, raw_parser(part->definition, RAW_PARSE_DEFAULT))->stmt;

	if (paxos_object_has_owner(object))
		(void) paxos_ddl_role_here(part->owner);
	if (object->classId == NamespaceRelationId &&
		strcmp(get_namespace_name(object->objectId),
			   castNode(CreateSchemaStmt, stmt)->schemaname) != 0)
		run_rest(psprintf("ALTER SCHEMA %s RENAME TO %s", paxos_object_name(object),
						  quote_identifier(castNode(CreateSchemaStmt, stmt)->schemaname)));
	if (paxos_object_is_sequence(object))
		refresh_sequence(castNode(CreateSeqStmt, stmt), object);
	if (!paxos_compare_has_name(object, part)) /* the rest is applied by name */
		paxos_ddl_name_differs(getObjectTypeDescription(object, false), paxos_object_name(object));
	forget_rest(object);
	give(part, object, false);
	paxos_object_changed(part->id, part->altered);
}

/* Within a stage, the order of the snapshot holds. */
typedef enum Stage
{
	STAGE_SCHEMAS,
	STAGE_EXTENSIONS,
	STAGE_LOCAL_SCHEMAS,
	STAGE_EARLY,
	STAGE_LATE,
	STAGE_DEFAULT_PRIVILEGES,
	STAGE_EVENT_TRIGGERS /* which do not fire for statements about event triggers */
} Stage;

static Stage
stage_of(const PaxosObjectPart *part)
{
	ObjectType type;
	Node *name;

	if (part->id == 0)
		return IsA(linitial_node(RawStmt, raw_parser(part->definition, RAW_PARSE_DEFAULT))->stmt,
				   CreateSchemaStmt)
				   ? STAGE_LOCAL_SCHEMAS
				   : STAGE_EXTENSIONS;
	(void) paxos_parse_object_part(part, &type, &name);
	if (acts_on_ddl(type))
		return type == OBJECT_DEFACL ? STAGE_DEFAULT_PRIVILEGES : STAGE_EVENT_TRIGGERS;
	if (type == OBJECT_SCHEMA)
		return STAGE_SCHEMAS;
	return part->late ? STAGE_LATE : STAGE_EARLY;
}

/* Its schema can be a local one of the source. */
static void
provide_schema(ObjectType type, Node *name)
{
	char *schema = paxos_object_qualifier(type, name);

	if (type == OBJECT_DEFACL)
		paxos_placeholders_for(name);
	else if (schema != NULL)
		paxos_schema_provide(schema);
}

/* An array type can have got the name here, because objects are not created in their original order. */
static PaxosArrayName
clear_type_name(ObjectType type, Node *name)
{
	if (type != OBJECT_TYPE && type != OBJECT_VIEW && type != OBJECT_FOREIGN_TABLE)
		return (PaxosArrayName){0};
	return paxos_array_name_borrow(
		strVal(llast(castNode(List, name))),
		get_namespace_oid(strVal(linitial(castNode(List, name))), false));
}

/* A commutator or negator can come later in the snapshot, and be the first object in its schema. */
static void
provide_schemas_of_partners(const DefineStmt *stmt)
{
	static const char *const options[] = {"commutator", "negator"};

	for (int i = 0; i < lengthof(options); i++)
	{
		List *name = (List *) paxos_option_of(stmt->definition, options[i]);

		if (list_length(name) == 2)
			paxos_schema_provide(strVal(linitial(name)));
	}
}

/* A published schema can be a local one of the source, with nothing in it. */
static void
provide_published_schemas(const AlterPublicationStmt *stmt)
{
	ListCell *lc;

	foreach (lc, stmt->pubobjects)
	{
		if (lfirst_node(PublicationObjSpec, lc)->pubobjtype == PUBLICATIONOBJ_TABLES_IN_SCHEMA)
			paxos_schema_provide(lfirst_node(PublicationObjSpec, lc)->name);
	}
}

/* A sequence can be renamed to the name of a type, but cannot be created with it. */
static void
create_sequence(CreateSeqStmt *stmt, const char *sql)
{
	RangeVar *scratch =
		makeRangeVar(stmt->sequence->schemaname, paxos_scratch_name("sequence"), -1);
	CreateSeqStmt renamed = *stmt;

	renamed.sequence = scratch;
	paxos_ddl_run_statement((Node *) &renamed, sql);
	RenameRelationInternal(RangeVarGetRelid(scratch, NoLock, false), stmt->sequence->relname, true,
						   false);
	CommandCounterIncrement();
}

/*
 * The options of a dictionary name files, and those of a thesaurus another dictionary.  Nothing depends on these, so
 * they may be missing here, or come later in the snapshot.  PostgreSQL would refuse to create the dictionary.  It is
 * therefore created with a template that needs no options, and gets its own afterwards.  What is missing is
 * reported to whoever uses it, as on the source.
 */
static void
set_template(Oid dictionary, Oid template, List *options)
{
	Relation catalog = table_open(TSDictionaryRelationId, RowExclusiveLock);
	HeapTuple tuple = SearchSysCacheCopy1(TSDICTOID, ObjectIdGetDatum(dictionary));
	int columns[] = {Anum_pg_ts_dict_dicttemplate, Anum_pg_ts_dict_dictinitoption};
	Datum values[] = {ObjectIdGetDatum(template), PointerGetDatum(serialize_deflist(options))};
	bool nulls[] = {false, options == NIL};
	ObjectAddress user = {TSDictionaryRelationId, dictionary, 0};
	ObjectAddress used = {TSTemplateRelationId, template, 0};

	if (!HeapTupleIsValid(tuple))
		elog(ERROR, "cache lookup failed for text search dictionary %u", dictionary);
	CatalogTupleUpdate(catalog, &tuple->t_self,
					   heap_modify_tuple_by_cols(tuple, RelationGetDescr(catalog),
												 lengthof(columns), columns, values, nulls));
	recordDependencyOn(&user, &used, DEPENDENCY_NORMAL);
	table_close(catalog, RowExclusiveLock);
	CommandCounterIncrement();
}

/* The template is the first option (ddl/deparse/catalog.c). */
static void
create_dictionary(const DefineStmt *stmt, const char *sql)
{
	Oid template =
		get_ts_template_oid(defGetQualifiedName(linitial_node(DefElem, stmt->definition)), false);
	DefineStmt plain = *stmt;

	plain.definition = list_make1(makeDefElem("template", (Node *) makeString("simple"), -1));
	paxos_ddl_run_statement((Node *) &plain, sql);
	set_template(get_ts_dict_oid(stmt->defnames, false), template,
				 list_copy_tail(stmt->definition, 1));
}

/* SET SCHEMA can bring two default conversions for the same encodings together, which CREATE would refuse. */
static void
create_default_conversion(const CreateConversionStmt *stmt, const char *sql)
{
	CreateConversionStmt plain = *stmt;

	plain.def = false;
	paxos_ddl_run_statement((Node *) &plain, sql);
	(void) paxos_object_set(ConversionRelationId, get_conversion_oid(stmt->conversion_name, false),
							Anum_pg_conversion_condefault, BoolGetDatum(true), false);
	CommandCounterIncrement();
}

/* A new domain copies the default of the domain below it, which the source can have dropped or never had. */
static void
create_domain(CreateDomainStmt *stmt, const char *sql)
{
	bool has_default = false;
	ListCell *lc;

	foreach (lc, stmt->constraints)
		has_default |= lfirst_node(Constraint, lc)->contype == CONSTR_DEFAULT;
	paxos_ddl_run_statement((Node *) stmt, sql);
	CommandCounterIncrement();
	if (!has_default)
		run_rest(
			psprintf("ALTER DOMAIN %s DROP DEFAULT", NameListToQuotedString(stmt->domainname)));
}

static void
run_definition(Node *stmt, const PaxosObjectPart *part)
{
	if (IsA(stmt, AlterPublicationStmt))
		provide_published_schemas((AlterPublicationStmt *) stmt);
	if (IsA(stmt, DefineStmt) && ((DefineStmt *) stmt)->kind == OBJECT_OPERATOR)
		provide_schemas_of_partners((DefineStmt *) stmt);
	if (IsA(stmt, DefineStmt) && ((DefineStmt *) stmt)->kind == OBJECT_TSDICTIONARY)
		create_dictionary((DefineStmt *) stmt, part->definition);
	else if (IsA(stmt, CreateSeqStmt))
		create_sequence((CreateSeqStmt *) stmt, part->definition);
	else if (IsA(stmt, CreateConversionStmt) && ((CreateConversionStmt *) stmt)->def)
		create_default_conversion((CreateConversionStmt *) stmt, part->definition);
	else if (IsA(stmt, CreateRangeStmt))
		paxos_range_load((CreateRangeStmt *) stmt, part->definition, part->rest);
	else if (IsA(stmt, CreateDomainStmt))
		create_domain((CreateDomainStmt *) stmt, part->definition);
	else
		paxos_ddl_run_statement(stmt, part->definition);
}

static void
drop_constraint_of(const AlterDomainStmt *add)
{
	run_rest(psprintf("ALTER DOMAIN %s DROP CONSTRAINT IF EXISTS %s",
					  NameListToQuotedString(add->typeName),
					  quote_identifier(castNode(Constraint, add->def)->conname)));
}

/* The NOT VALID constraints of a local domain, which the snapshot adds again.  Returns false if it lacks one. */
static bool
drop_same_constraints(const ObjectAddress *domain, const PaxosObjectPart *part)
{
	ListCell *lc;
	ListCell *lr;

	foreach (lc, paxos_adoption_extras(domain))
	{
		bool same = false;

		foreach (lr, part->rest)
			same |= strcmp(lfirst(lc), lfirst(lr)) == 0;
		if (!same)
			return false;
		drop_constraint_of((AlterDomainStmt *) paxos_ddl_parse_one(lfirst(lc), T_AlterDomainStmt));
	}
	return true;
}

static void
load(const PaxosObjectPart *part)
{
	ObjectType type;
	Node *name;
	List *statements = paxos_parse_object_part(part, &type, &name);
	ObjectAddress object;
	PaxosArrayName borrowed;
	ListCell *lc;

	if (type != OBJECT_TSPARSER && type != OBJECT_TSTEMPLATE && type != OBJECT_CAST)
		(void) paxos_ddl_role_here(part->owner);
	provide_schema(type, name);
	borrowed = clear_type_name(type, name);
	if (type == OBJECT_OPERATOR)
		paxos_binding_check_shell(castNode(ObjectWithArgs, name), part->owner);

	/* Local default privileges give way.  They may have become replicated while this node was away. */
	if (type == OBJECT_DEFACL && paxos_object_find(type, name, &object))
	{
		performDeletion(&object, DROP_RESTRICT, PERFORM_DELETION_QUIETLY);
		CommandCounterIncrement();
	}
	if (!paxos_adoption_find(type, name, &object))
	{
		paxos_ddl_only_create(linitial_node(RawStmt, statements)->stmt);
		foreach (lc, statements)
			run_definition(lfirst_node(RawStmt, lc)->stmt, part);
		if (!paxos_object_find(type, name, &object))
			elog(ERROR, "nothing was made by \"%s\"", part->definition);
		paxos_binding_check_partners(&object, part->owner);
		paxos_acl_reset(&object);
		if (type == OBJECT_SEQUENCE)
			paxos_sequence_created(object.objectId);
	}
	else if (type == OBJECT_SEQUENCE && OidIsValid(paxos_replicated_extension_of(&object)))
	{
		/* The script has made it. */
		paxos_sequence_alter_in_place(
			object.objectId,
			castNode(CreateSeqStmt, linitial_node(RawStmt, statements)->stmt)->options);
		paxos_sequence_created(object.objectId);
		forget_rest(&object);
	}
	else if (is_initial_public(&object))
	{
		check_transfer_of_public(&object, part->owner);
		forget_rest(&object);
	}
	else
	{
		paxos_becoming_blocks(&object); /* no part of a table can have the same definition */

		/* CREATE TRIGGER may have replicated it while this node was away, and the log would replace it. */
		if (object.classId == ProcedureRelationId &&
			get_func_rettype(object.objectId) == TRIGGEROID &&
			paxos_object_owner(&object) == paxos_ddl_role_here(part->owner))
		{
			run_definition(linitial_node(RawStmt, statements)->stmt, part);
			CommandCounterIncrement();
		}
		if (strcmp(paxos_object_exact_definition(&object), part->definition) != 0 ||
			(type == OBJECT_TYPE && !drop_same_constraints(&object, part)) ||
			paxos_loadable_is_outdated(&object))
			ereport(ERROR,
					(errcode(ERRCODE_DUPLICATE_OBJECT),
					 errmsg("local %s blocks replication", getObjectDescription(&object, false)),
					 errhint("Rename or drop it.")));
		paxos_binding_check_transfer(&object, part->owner);
		forget_rest(&object);
	}
	paxos_array_name_return(&borrowed);
	if (paxos_object_is_sequence(&object))
		paxos_object_record(part->id, &object, part->altered); /* which spreads it */
	give(part, &object, true);
	if (!paxos_object_is_sequence(&object))
		paxos_object_record(part->id, &object, part->altered);
}

static void
load_or_refresh(const PaxosObjectPart *part, Stage stage)
{
	ObjectAddress object;
	int64 altered;

	if (stage == STAGE_EXTENSIONS)
		paxos_extension_load(part);
	else if (stage == STAGE_LOCAL_SCHEMAS)
		paxos_local_schema_load(part);
	else if (!paxos_object_of_id(part->id, &object, &altered))
		load(part);
	else if (altered != part->altered || !paxos_compare_has_privileges(&object, part))
	{
		ObjectType type;
		Node *name;

		(void) paxos_parse_object_part(part, &type, &name);
		provide_schema(type, name);
		refresh(part, &object);
	}
	else if (paxos_object_is_sequence(&object))
		run_rest(linitial(part->rest)); /* its position */
}

static void
load_stages(List *coming, Stage first, Stage last)
{
	int nest_level = NewGUCNestLevel();
	List *stages[STAGE_EVENT_TRIGGERS + 1] = {NIL};
	ListCell *lc;

	(void) set_config_option("check_function_bodies", "off", PGC_USERSET, PGC_S_SESSION,
							 GUC_ACTION_SAVE, true, ERROR, false);
	foreach (lc, coming)
	{
		Stage stage = stage_of(lfirst(lc));

		stages[stage] = lappend(stages[stage], lfirst(lc));
	}
	for (Stage stage = first; stage <= last; stage++)
	{
		foreach (lc, stages[stage])
			load_or_refresh(lfirst(lc), stage);
		if (stage == STAGE_EXTENSIONS)
			paxos_extensions_expect_parts(stages[stage]);
	}
	AtEOXact_GUC(true, nest_level);
}

void
paxos_objects_check_schemas(List *coming)
{
	ListCell *lc;

	foreach (lc, coming)
	{
		if (((PaxosObjectPart *) lfirst(lc))->id == 0 &&
			stage_of(lfirst(lc)) == STAGE_LOCAL_SCHEMAS)
			paxos_local_schema_check(lfirst(lc));
	}
}

/* Another object can have got it.  A sequence can also have moved to a schema that has got the name of its former one. */
static void
free_old_name(const PaxosObjectPart *part)
{
	ObjectAddress object;
	int64 altered;

	if (part->id != 0 && paxos_object_of_id(part->id, &object, &altered) &&
		altered != part->altered &&
		(paxos_object_is_sequence(&object) || paxos_compare_is_renamed(part)))
		give_scratch_name(&object);
}

void
paxos_objects_load_schemas(List *coming, const List *aside)
{
	List *extensions = NIL;
	ListCell *lc;

	foreach (lc, coming)
	{
		free_old_name(lfirst(lc));
		if (aside != NIL && stage_of(lfirst(lc)) == STAGE_EXTENSIONS)
			extensions = lappend(extensions, lfirst(lc));
	}
	if (aside != NIL)
		paxos_extensions_drop_from(aside, extensions);
	load_stages(coming, STAGE_SCHEMAS, STAGE_EXTENSIONS);
	load_stages(coming, STAGE_SCHEMAS, STAGE_SCHEMAS); /* a script can have granted on them */
	foreach (lc, aside)
	{
		ObjectAddress schema = {NamespaceRelationId, lfirst_oid(lc), 0};

		paxos_object_check_users(paxos_object_parts(&schema));
		performDeletion(&schema, DROP_RESTRICT, PERFORM_DELETION_QUIETLY);
		CommandCounterIncrement();
	}
}

void
paxos_objects_load(List *coming, bool late)
{
	load_stages(coming, late ? STAGE_LATE : STAGE_LOCAL_SCHEMAS, late ? STAGE_LATE : STAGE_EARLY);
}

void
paxos_objects_end_load(List *coming)
{
	ListCell *lc;
	ListCell *lr;

	foreach (lc, coming)
	{
		const PaxosObjectPart *part = lfirst(lc);
		ObjectAddress object;
		int64 altered;

		/* By now, the triggers and rules that the source has, too, have been adopted. */
		if (part->id != 0 && paxos_object_of_id(part->id, &object, &altered))
			paxos_adoption_check_view(&object);
		foreach (lr, part->rest)
		{
			Node *stmt = linitial_node(RawStmt, raw_parser(lfirst(lr), RAW_PARSE_DEFAULT))->stmt;

			if (paxos_owned_by_statement(stmt) != NIL)
				paxos_owned_by_load((AlterSeqStmt *) stmt);
		}
	}
	load_stages(coming, STAGE_DEFAULT_PRIVILEGES, STAGE_EVENT_TRIGGERS);
}

/* NULL if it is no domain that tables can use. */
static const CreateDomainStmt *
domain_definition(const PaxosObjectPart *part)
{
	if (part->late || strncmp(part->definition, "CREATE DOMAIN ", strlen("CREATE DOMAIN ")) != 0)
		return NULL;
	return (CreateDomainStmt *) paxos_ddl_parse_one(part->definition, T_CreateDomainStmt);
}

/*
 * PostgreSQL simplifies a cast to a domain that has no constraint, and an index or partition key could then fail.  So one
 * that always holds stands in for those that are suspended.
 */
static void
add_stand_in(const CreateDomainStmt *domain)
{
	Oid type = typenameTypeId(NULL, makeTypeNameFromNameList(domain->domainname));
	HeapTuple row = SearchSysCacheCopy1(TYPEOID, ObjectIdGetDatum(type));

	if (row != NULL &&
		(((Form_pg_type) GETSTRUCT(row))->typnotnull || paxos_domain_checks(type) != NIL))
		run_rest(psprintf("ALTER DOMAIN %s ADD CONSTRAINT %s CHECK (true) NOT VALID",
						  NameListToQuotedString(domain->domainname),
						  paxos_scratch_name("suspended")));
}

static void
drop_stand_in(const CreateDomainStmt *domain)
{
	run_rest(psprintf("ALTER DOMAIN %s DROP CONSTRAINT IF EXISTS %s",
					  NameListToQuotedString(domain->domainname), paxos_scratch_name("suspended")));
}

/* The constraints that follow CREATE DOMAIN are those that are not valid. */
void
paxos_objects_suspend_checks(List *coming)
{
	ListCell *lc;
	ListCell *lr;

	foreach (lc, coming)
	{
		PaxosObjectPart *part = lfirst(lc);

		if (domain_definition(part) != NULL)
		{
			add_stand_in(domain_definition(part));
			paxos_origin_only_suspend_domain(domain_definition(part));
		}
		foreach (lr, part->late ? NIL : part->rest)
		{
			Node *stmt = linitial_node(RawStmt, raw_parser(lfirst(lr), RAW_PARSE_DEFAULT))->stmt;

			if (IsA(stmt, AlterDomainStmt))
				drop_constraint_of((AlterDomainStmt *) stmt);
		}
	}
}

void
paxos_objects_resume_checks(List *coming)
{
	ListCell *lc;
	ListCell *lr;

	foreach (lc, coming)
	{
		PaxosObjectPart *part = lfirst(lc);

		if (domain_definition(part) != NULL)
		{
			paxos_origin_only_resume_domain(domain_definition(part), part->definition);
			drop_stand_in(domain_definition(part));
		}
		foreach (lr, part->late ? NIL : part->rest)
		{
			Node *stmt = linitial_node(RawStmt, raw_parser(lfirst(lr), RAW_PARSE_DEFAULT))->stmt;

			if (IsA(stmt, AlterDomainStmt) ||
				(IsA(stmt, CommentStmt) && ((CommentStmt *) stmt)->objtype == OBJECT_DOMCONSTRAINT))
				paxos_ddl_run_statement(stmt, lfirst(lr));
		}
	}
	paxos_domains_resumed();
}

/* ------------------------------------------------------------------
 * Leaving
 * ------------------------------------------------------------------
 */

/* Does something use it that does not go? */
static bool
used_otherwise(const ObjectAddress *object, List *going)
{
	ListCell *lc;

	foreach (lc, paxos_object_uses(paxos_object_parts(object)))
	{
		const ObjectAddress *user = &((PaxosUse *) lfirst(lc))->user;
		int64 id;

		if (object->classId == RelationRelationId && paxos_temporary_gives_way(user))
			continue;
		if (!goes_before_objects(user, &id) &&
			(paxos_object_place(user, &id) != PAXOS_PLACE_OBJECT || !has_id(going, id)))
			return true;
	}
	return false;
}

void
paxos_objects_leave(bool late)
{
	List *going = NIL;
	bool again = true;
	ListCell *lc;

	foreach (lc, paxos_object_ids())
	{
		ObjectAddress object;
		int64 altered;

		if (paxos_object_of_id(*(int64 *) lfirst(lc), &object, &altered) &&
			paxos_object_late(&object) == late)
			going = lappend(going, lfirst(lc));
	}
	while (again)
	{
		again = false;
		foreach (lc, going)
		{
			ObjectAddress object;
			int64 altered;

			if (paxos_object_of_id(*(int64 *) lfirst(lc), &object, &altered) &&
				used_otherwise(&object, going))
			{
				going = foreach_delete_current (going, lc);
				again = true;
			}
		}
	}
	if (going != NIL)
		delete_all(going);
}
