/*
 * object.c
 *	  Objects that are no tables and exist on every node: which they are, what belongs to
 *	  them, and what they refer to.
 *
 * The table below lists the kinds.  With paxos.ddl = all the statement that makes one goes through the
 * log, for some kinds only in a replicated database (ddl/origin/object_statement.c).  From then on it has a
 * number, as a consensus table has: slot and position of that statement, the same on every
 * node.  paxos.object maps it to what it is here.  What becomes of it later goes through the
 * log too, whatever the setting is; a statement that would change it on this node alone is
 * refused (hooks/dispatch.c).
 *
 * What goes through the log may refer to what every node has: built in, a consensus table,
 * another such object, or what an extension brings.  The objects it refers to travel as
 * numbers, each with its last change; at the slot they must be as they were
 * (ddl/apply/definition.c), or the statement has no effect and is made anew: so that a type that was
 * dropped meanwhile is an answer, and not an error that only a human can put right.
 *
 * What uses them may be local: a view, a temporary table, a column of an ordinary one.
 * Then the object cannot be dropped there, nor can a domain get a constraint that local
 * rows might not satisfy: members are asked before such a statement is sent, and at
 * its slot a node that has such a user all the same is stuck until somebody takes it away
 * (as with a local table of the name of a new consensus table).
 *
 * Values of such types travel as text: labels of an enum, fields of a composite.  Their OIDs
 * are each node's own.  A label that is renamed, or a domain that becomes stricter, makes
 * the text of write sets that are on their way mean something else, or nothing: such
 * statements count as a change of the whole of every table that has such values, and who
 * was on his way is overtaken (40001).  ADD VALUE takes no text its meaning.
 *
 * No state but the table; it is changed in the transaction of the slot.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/transam.h"
#include "access/xact.h"
#include "catalog/indexing.h"
#include "catalog/namespace.h"
#include "catalog/objectaddress.h"
#include "catalog/pg_authid.h"
#include "catalog/pg_cast.h"
#include "catalog/pg_class.h"
#include "catalog/pg_collation.h"
#include "catalog/pg_conversion.h"
#include "catalog/pg_default_acl.h"
#include "catalog/pg_event_trigger.h"
#include "catalog/pg_extension.h"
#include "catalog/pg_foreign_data_wrapper.h"
#include "catalog/pg_foreign_server.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_opclass.h"
#include "catalog/pg_operator.h"
#include "catalog/pg_opfamily.h"
#include "catalog/pg_policy.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_publication.h"
#include "catalog/pg_rewrite.h"
#include "catalog/pg_statistic_ext.h"
#include "catalog/pg_trigger.h"
#include "catalog/pg_ts_config.h"
#include "catalog/pg_ts_dict.h"
#include "catalog/pg_ts_parser.h"
#include "catalog/pg_ts_template.h"
#include "catalog/pg_type.h"
#include "catalog/pg_user_mapping.h"
#include "foreign/foreign.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

#include "base/error.h"
#include "base/own_scan.h"
#include "base/settings.h"
#include "sequences/catalog.h"
#include "tables/matview.h"
#include "tables/number.h"
#include "tables/object.h"
#include "tables/table.h"

/* ------------------------------------------------------------------
 * New objects that depend on a consensus table
 * ------------------------------------------------------------------
 */

/*
 * A function of this session alone, over a table's row type, say.  It goes with the session, and
 * with the table: no statement about that can fail by it (ddl/apply/definition.c).
 */
bool
paxos_is_temporary_function(Oid class_id, Oid object_id)
{
	ObjectAddress object;

	ObjectAddressSet(object, class_id, object_id);
	return class_id == ProcedureRelationId && isAnyTempNamespace(paxos_object_schema(&object));
}

bool
paxos_is_temporary_view(Oid relid)
{
	return get_rel_relkind(relid) == RELKIND_VIEW && paxos_is_temporary_relation(relid);
}

/* Columns of paxos.object; src/sql/35-object.sql. */
#define OBJECT_ID 1
#define OBJECT_CLASS 2
#define OBJECT_OID 3
#define OBJECT_ALTERED 4
#define OBJECT_COLUMNS 4

/* ------------------------------------------------------------------
 * paxos.object
 * ------------------------------------------------------------------
 */

/* Invalid: there is no extension, or its first script is still running. */
static Oid
catalog_index(const char *name, Oid *catalog)
{
	*catalog = paxos_internal_relid("object");
	return OidIsValid(*catalog) ? paxos_internal_relid(name) : InvalidOid;
}

static HeapTuple
read_row(Relation rel, Oid index, ScanKey key, int n_keys)
{
	SysScanDesc scan = paxos_own_scan(rel, index, n_keys, key);
	HeapTuple tuple = systable_getnext(scan);

	if (HeapTupleIsValid(tuple))
		tuple = heap_copytuple(tuple);
	systable_endscan(scan);
	return tuple;
}

static Datum
value_of(HeapTuple tuple, Relation rel, int column)
{
	bool isnull;

	return heap_getattr(tuple, column, RelationGetDescr(rel), &isnull);
}

int64
paxos_object_recorded_id(Oid class_id, Oid object_id)
{
	Oid catalog;
	Oid index;
	ScanKeyData key[2];
	Relation rel;
	HeapTuple tuple;
	int64 id = 0;

	if (object_id < FirstNormalObjectId && object_id != PG_PUBLIC_NAMESPACE)
		return 0;
	index = catalog_index("object_address", &catalog);
	if (!OidIsValid(index))
		return 0;
	ScanKeyInit(&key[0], OBJECT_CLASS, BTEqualStrategyNumber, F_OIDEQ, ObjectIdGetDatum(class_id));
	ScanKeyInit(&key[1], OBJECT_OID, BTEqualStrategyNumber, F_OIDEQ, ObjectIdGetDatum(object_id));
	rel = table_open(catalog, AccessShareLock);
	tuple = read_row(rel, index, key, 2);
	if (HeapTupleIsValid(tuple))
		id = DatumGetInt64(value_of(tuple, rel, OBJECT_ID));
	table_close(rel, AccessShareLock);
	return id;
}

int64
paxos_object_id(Oid class_id, Oid object_id)
{
	return class_id != ExtensionRelationId ? paxos_object_recorded_id(class_id, object_id) : 0;
}

static HeapTuple
row_of(int64 id, LOCKMODE mode, Relation *rel)
{
	Oid catalog;
	Oid index = catalog_index("object_pkey", &catalog);
	ScanKeyData key;

	*rel = NULL;
	if (!OidIsValid(index))
		return NULL;
	ScanKeyInit(&key, OBJECT_ID, BTEqualStrategyNumber, F_INT8EQ, Int64GetDatum(id));
	*rel = table_open(catalog, mode);
	return read_row(*rel, index, &key, 1);
}

bool
paxos_object_of_id(int64 id, ObjectAddress *object, int64 *altered)
{
	Relation rel;
	HeapTuple tuple = row_of(id, AccessShareLock, &rel);

	if (HeapTupleIsValid(tuple))
	{
		ObjectAddressSet(*object, DatumGetObjectId(value_of(tuple, rel, OBJECT_CLASS)),
						 DatumGetObjectId(value_of(tuple, rel, OBJECT_OID)));
		*altered = DatumGetInt64(value_of(tuple, rel, OBJECT_ALTERED));
	}
	if (rel != NULL)
		table_close(rel, AccessShareLock);
	return HeapTupleIsValid(tuple);
}

void
paxos_object_record(int64 id, const ObjectAddress *object, int64 altered)
{
	Relation rel;
	Datum values[OBJECT_COLUMNS];
	bool nulls[OBJECT_COLUMNS] = {false};

	values[OBJECT_ID - 1] = Int64GetDatum(id);
	values[OBJECT_CLASS - 1] = ObjectIdGetDatum(object->classId);
	values[OBJECT_OID - 1] = ObjectIdGetDatum(object->objectId);
	values[OBJECT_ALTERED - 1] = Int64GetDatum(altered);
	rel = paxos_open_internal("object", RowExclusiveLock);
	paxos_number_insert(rel, id, heap_form_tuple(RelationGetDescr(rel), values, nulls));
	table_close(rel, RowExclusiveLock);
	CommandCounterIncrement();
	if (paxos_object_is_sequence(object))
		paxos_sequence_spread(object->objectId);
}

static HeapTuple
row_to_change(int64 id, Relation *rel)
{
	HeapTuple tuple = row_of(id, RowExclusiveLock, rel);

	if (!HeapTupleIsValid(tuple))
		elog(ERROR, "object " INT64_FORMAT " is not known", id);
	return tuple;
}

void
paxos_object_changed(int64 id, int64 altered)
{
	Relation rel;
	HeapTuple tuple = row_to_change(id, &rel);
	Datum values[OBJECT_COLUMNS] = {0};
	bool nulls[OBJECT_COLUMNS] = {false};
	bool replaces[OBJECT_COLUMNS] = {false};

	values[OBJECT_ALTERED - 1] = Int64GetDatum(altered);
	replaces[OBJECT_ALTERED - 1] = true;
	paxos_number_update(rel, id, &tuple->t_self,
						heap_modify_tuple(tuple, RelationGetDescr(rel), values, nulls, replaces));
	table_close(rel, RowExclusiveLock);
	CommandCounterIncrement();
}

void
paxos_object_forget(int64 id)
{
	Relation rel;
	HeapTuple tuple = row_to_change(id, &rel);

	CatalogTupleDelete(rel, &tuple->t_self);
	table_close(rel, RowExclusiveLock);
	CommandCounterIncrement();
}

List *
paxos_object_ids(void)
{
	Oid catalog;
	Oid index = catalog_index("object_pkey", &catalog);
	List *ids = NIL;
	Relation rel;
	SysScanDesc scan;
	HeapTuple tuple;

	if (!OidIsValid(index))
		return NIL;
	rel = table_open(catalog, AccessShareLock);
	scan = paxos_own_scan(rel, index, 0, NULL);
	while (HeapTupleIsValid(tuple = systable_getnext(scan)))
	{
		int64 *id = palloc(sizeof(int64));

		*id = DatumGetInt64(value_of(tuple, rel, OBJECT_ID));
		if (DatumGetObjectId(value_of(tuple, rel, OBJECT_CLASS)) != ExtensionRelationId)
			ids = lappend(ids, id);
	}
	systable_endscan(scan);
	table_close(rel, AccessShareLock);
	return ids;
}

List *
paxos_objects_of_class(Oid class_id)
{
	Oid catalog;
	Oid index = catalog_index("object_address", &catalog);
	List *oids = NIL;
	ScanKeyData key;
	Relation rel;
	SysScanDesc scan;
	HeapTuple tuple;

	if (!OidIsValid(index))
		return NIL;
	ScanKeyInit(&key, OBJECT_CLASS, BTEqualStrategyNumber, F_OIDEQ, ObjectIdGetDatum(class_id));
	rel = table_open(catalog, AccessShareLock);
	scan = paxos_own_scan(rel, index, 1, &key);
	while (HeapTupleIsValid(tuple = systable_getnext(scan)))
		oids = lappend_oid(oids, DatumGetObjectId(value_of(tuple, rel, OBJECT_OID)));
	systable_endscan(scan);
	table_close(rel, AccessShareLock);
	return oids;
}

/* ------------------------------------------------------------------
 * Kinds
 * ------------------------------------------------------------------
 */

/* The first row of a catalog stands for all of it. */
static const struct
{
	ObjectType type;
	Oid class_id;
	const char *keyword;
	bool recent;
} kinds[] = {
	{OBJECT_SCHEMA, NamespaceRelationId, "SCHEMA"},
	{OBJECT_TYPE, TypeRelationId, "TYPE"},
	{OBJECT_DOMAIN, TypeRelationId, "DOMAIN"},
	{OBJECT_FUNCTION, ProcedureRelationId, "FUNCTION"},
	{OBJECT_PROCEDURE, ProcedureRelationId, "PROCEDURE"},
	{OBJECT_ROUTINE, ProcedureRelationId, "ROUTINE"},
	{OBJECT_AGGREGATE, ProcedureRelationId, "ROUTINE"}, /* AGGREGATE would need (*) for () */
	{OBJECT_VIEW, RelationRelationId, "VIEW"},
	{OBJECT_MATVIEW, RelationRelationId, "MATERIALIZED VIEW"}, /* once created, it is a table */
	{OBJECT_SEQUENCE, RelationRelationId, "SEQUENCE"},
	{OBJECT_OPERATOR, OperatorRelationId, "OPERATOR"},
	{OBJECT_OPCLASS, OperatorClassRelationId, "OPERATOR CLASS"},
	{OBJECT_OPFAMILY, OperatorFamilyRelationId, "OPERATOR FAMILY"},
	{OBJECT_CAST, CastRelationId, "CAST"},
	{OBJECT_COLLATION, CollationRelationId, "COLLATION"},
	{OBJECT_CONVERSION, ConversionRelationId, "CONVERSION"},
	{OBJECT_TSPARSER, TSParserRelationId, "TEXT SEARCH PARSER"},
	{OBJECT_TSTEMPLATE, TSTemplateRelationId, "TEXT SEARCH TEMPLATE"},
	{OBJECT_TSDICTIONARY, TSDictionaryRelationId, "TEXT SEARCH DICTIONARY"},
	{OBJECT_TSCONFIGURATION, TSConfigRelationId, "TEXT SEARCH CONFIGURATION"},
	{OBJECT_STATISTIC_EXT, StatisticExtRelationId, "STATISTICS"},
	{OBJECT_RULE, RewriteRelationId, "RULE"},
	{OBJECT_TRIGGER, TriggerRelationId, "TRIGGER"}, /* those of tables are parts of them */
	{OBJECT_POLICY, PolicyRelationId, "POLICY"},    /* so are those without a subquery */
	{OBJECT_EVENT_TRIGGER, EventTriggerRelationId, "EVENT TRIGGER"},
	{OBJECT_DEFACL, DefaultAclRelationId, "DEFAULT PRIVILEGES"},
	{OBJECT_PUBLICATION, PublicationRelationId, "PUBLICATION", .recent = true},
	{OBJECT_FDW, ForeignDataWrapperRelationId, "FOREIGN DATA WRAPPER", .recent = true},
	{OBJECT_FOREIGN_SERVER, ForeignServerRelationId, "SERVER", .recent = true},
	{OBJECT_USER_MAPPING, UserMappingRelationId, "USER MAPPING", .recent = true},
	{OBJECT_FOREIGN_TABLE, RelationRelationId, "FOREIGN TABLE", .recent = true},
};

Oid
paxos_object_class(ObjectType type)
{
	for (int i = 0; i < lengthof(kinds); i++)
	{
		if (kinds[i].type == type)
			return kinds[i].class_id;
	}
	return InvalidOid;
}

int
paxos_object_type(Oid class_id)
{
	for (int i = 0; i < lengthof(kinds); i++)
	{
		if (kinds[i].class_id == class_id)
			return kinds[i].type;
	}
	return -1;
}

bool
paxos_object_is_sequence(const ObjectAddress *object)
{
	return object->classId == RelationRelationId &&
		   get_rel_relkind(object->objectId) == RELKIND_SEQUENCE;
}

bool
paxos_object_is_foreign_table(const ObjectAddress *object)
{
	return object->classId == RelationRelationId &&
		   get_rel_relkind(object->objectId) == RELKIND_FOREIGN_TABLE;
}

static int
exact_type(const ObjectAddress *object)
{
	if (object->classId == TypeRelationId && get_typtype(object->objectId) == TYPTYPE_DOMAIN)
		return OBJECT_DOMAIN;
	if (paxos_object_is_sequence(object))
		return OBJECT_SEQUENCE;
	if (paxos_object_is_foreign_table(object))
		return OBJECT_FOREIGN_TABLE;
	if (object->classId == RelationRelationId && paxos_is_matview(object->objectId))
		return OBJECT_MATVIEW;
	if (object->classId == ProcedureRelationId)
	{
		char kind = get_func_prokind(object->objectId);

		if (kind == PROKIND_PROCEDURE || kind == PROKIND_AGGREGATE)
			return kind == PROKIND_PROCEDURE ? OBJECT_PROCEDURE : OBJECT_AGGREGATE;
	}
	return paxos_object_type(object->classId);
}

const char *
paxos_object_kind(const ObjectAddress *object)
{
	int type = exact_type(object);

	for (int i = 0; i < lengthof(kinds); i++)
	{
		if ((int) kinds[i].type == type)
			return kinds[i].keyword;
	}
	elog(ERROR, "object of an unknown kind %u", object->classId);
	return NULL;
}

const char *
paxos_object_kind_in_grant(const ObjectAddress *object)
{
	if (object->classId == RelationRelationId)
		return "TABLE";
	return object->classId == ForeignServerRelationId ? "FOREIGN SERVER"
													  : paxos_object_kind(object);
}

bool
paxos_object_type_is_recent(ObjectType type)
{
	for (int i = 0; i < lengthof(kinds); i++)
	{
		if (kinds[i].type == type)
			return kinds[i].recent;
	}
	return false;
}

bool
paxos_object_is_recent(const ObjectAddress *object)
{
	return exact_type(object) >= 0 && paxos_object_type_is_recent((ObjectType) exact_type(object));
}

void
paxos_object_is_gone(void)
{
	ereport(ERROR, (errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
					errmsg("an object that the statement uses was dropped concurrently"),
					errhint("The statement might succeed if retried.")));
}

/* A column of its row in the catalog; InvalidOid if there is no such column, or the object is gone. */
static Oid
oid_column(const ObjectAddress *object, AttrNumber column)
{
	Relation catalog;
	HeapTuple tuple;
	Oid value = InvalidOid;

	if (column == InvalidAttrNumber)
		return InvalidOid;
	catalog = table_open(object->classId, AccessShareLock);
	tuple = get_catalog_object_by_oid(catalog, get_object_attnum_oid(object->classId),
									  object->objectId);
	if (HeapTupleIsValid(tuple))
	{
		value = DatumGetObjectId(value_of(tuple, catalog, column));
		heap_freetuple(tuple);
	}
	table_close(catalog, AccessShareLock);
	return value;
}

Oid
paxos_object_schema(const ObjectAddress *object)
{
	return oid_column(object, get_object_attnum_namespace(object->classId));
}

Oid
paxos_object_relation(const ObjectAddress *object)
{
	switch (object->classId)
	{
		case RewriteRelationId:
			return oid_column(object, Anum_pg_rewrite_ev_class);
		case TriggerRelationId:
			return oid_column(object, Anum_pg_trigger_tgrelid);
		case PolicyRelationId:
			return oid_column(object, Anum_pg_policy_polrelid);
		case StatisticExtRelationId:
			return oid_column(object, Anum_pg_statistic_ext_stxrelid);
		default:
			return InvalidOid;
	}
}

/* No statement accepts what PostgreSQL calls its identity.  NULL if it is gone. */
static char *
name_of_mapping(const ObjectAddress *mapping)
{
	Oid role = oid_column(mapping, Anum_pg_user_mapping_umuser);
	ForeignServer *server = GetForeignServerExtended(
		oid_column(mapping, Anum_pg_user_mapping_umserver), FSV_MISSING_OK);

	if (server == NULL)
		return NULL;
	return psprintf("FOR %s SERVER %s",
					OidIsValid(role) ? quote_identifier(GetUserNameFromId(role, false)) : "PUBLIC",
					quote_identifier(server->servername));
}

char *
paxos_object_name(const ObjectAddress *object)
{
	int nest_level;
	char *name;

	paxos_schema_keep_name_for_sql(paxos_object_schema(object));

	/* Other nodes compare it with their own. */
	nest_level = NewGUCNestLevel();
	(void) set_config_option("quote_all_identifiers", "off", PGC_USERSET, PGC_S_SESSION,
							 GUC_ACTION_SAVE, true, ERROR, false);
	name = object->classId == UserMappingRelationId ? name_of_mapping(object)
													: getObjectIdentity(object, true);
	AtEOXact_GUC(true, nest_level);
	if (name == NULL)
		paxos_object_is_gone();
	return name;
}

bool
paxos_object_has_owner(const ObjectAddress *object)
{
	return get_object_attnum_owner(object->classId) != InvalidAttrNumber;
}

/* The owner of either type may drop a cast. */
static Oid
owner_of_cast(const ObjectAddress *cast)
{
	ObjectAddress source = {TypeRelationId, oid_column(cast, Anum_pg_cast_castsource), 0};
	ObjectAddress target = {TypeRelationId, oid_column(cast, Anum_pg_cast_casttarget), 0};
	Oid owner = paxos_object_owner(&source);

	return source.objectId >= FirstNormalObjectId && has_privs_of_role(GetUserId(), owner)
			   ? owner
			   : paxos_object_owner(&target);
}

Oid
paxos_object_owner(const ObjectAddress *object)
{
	ObjectAddress relation = {RelationRelationId, InvalidOid, 0};
	Oid owner;

	switch (object->classId)
	{
		case RewriteRelationId:
		case TriggerRelationId:
		case PolicyRelationId:
			relation.objectId = paxos_object_relation(object);
			return paxos_object_owner(&relation);
		case CastRelationId:
			return owner_of_cast(object);
		case UserMappingRelationId:
			return paxos_object_owner(&(ObjectAddress){
				ForeignServerRelationId, oid_column(object, Anum_pg_user_mapping_umserver), 0});
		case TSParserRelationId:
		case TSTemplateRelationId:
			return BOOTSTRAP_SUPERUSERID;
		case DefaultAclRelationId:
			owner = oid_column(object, Anum_pg_default_acl_defaclrole);
			break;
		default:
			owner = oid_column(object, get_object_attnum_owner(object->classId));
	}
	if (!OidIsValid(owner))
		paxos_object_is_gone();
	return owner;
}

int64
paxos_extension_id(Oid extension)
{
	return paxos_object_recorded_id(ExtensionRelationId, extension);
}
