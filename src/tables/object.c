/*
 * object.c
 *	  Objects that are no tables and exist on every node: which they are, what belongs to
 *	  them, and what they refer to.
 *
 * Schemas, enum, composite and range types, domains, functions, procedures, sequences and views.  With
 * paxos.ddl = all the statement that makes one goes through the log; from then on it has a
 * number, as a consensus table has: slot and position of that statement, the same on every
 * node.  paxos.object maps it to what it is here.  What becomes of it later goes through the
 * log too, whatever the setting is; a statement that would change it on this node alone is
 * refused (hooks/guard.c).
 *
 * What goes through the log may refer to what every node has: built in, a consensus table,
 * another such object, or what an extension brings.  The objects it refers to travel as
 * numbers, each with its last change; at the slot they must be as they were
 * (apply/definition.c), or the statement has no effect and is made anew: so that a type that was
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
#include "catalog/pg_am.h"
#include "catalog/pg_attrdef.h"
#include "catalog/pg_class.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_database.h"
#include "catalog/pg_extension.h"
#include "catalog/pg_language.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_policy.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_publication_rel.h"
#include "catalog/pg_rewrite.h"
#include "catalog/pg_trigger.h"
#include "catalog/pg_type.h"
#include "nodes/makefuncs.h"
#include "parser/parse_func.h"
#include "parser/parse_type.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

#include "base/error.h"
#include "base/settings.h"
#include "tables/object.h"
#include "tables/sequence.h"
#include "tables/table.h"

/* ------------------------------------------------------------------
 * New objects that depend on a consensus table
 * ------------------------------------------------------------------
 */

/*
 * A function of this session alone, over a table's row type, say.  It goes with the session, and
 * with the table: no statement about that can fail by it (apply/definition.c).
 */
bool
paxos_is_temporary_function(Oid class_id, Oid object_id)
{
	ObjectAddress object;

	ObjectAddressSet(object, class_id, object_id);
	return class_id == ProcedureRelationId && isAnyTempNamespace(paxos_object_schema(&object));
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

/* Invalid: an older script of the extension. */
static Oid
catalog_index(const char *name, Oid *catalog)
{
	*catalog = paxos_internal_relid("object");
	return OidIsValid(*catalog) ? paxos_internal_relid(name) : InvalidOid;
}

static HeapTuple
read_row(Relation rel, Oid index, ScanKey key, int n_keys)
{
	SysScanDesc scan = systable_beginscan(rel, index, true, SnapshotSelf, n_keys, key);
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
paxos_object_id(Oid class_id, Oid object_id)
{
	Oid catalog;
	Oid index;
	ScanKeyData key[2];
	Relation rel;
	HeapTuple tuple;
	int64 id = 0;

	if (object_id < FirstNormalObjectId)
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
	Oid catalog;
	Relation rel;
	Datum values[OBJECT_COLUMNS];
	bool nulls[OBJECT_COLUMNS] = {false};

	if (!OidIsValid(catalog_index("object_pkey", &catalog)))
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("table %s.%s does not exist", PAXOS_SCHEMA, "object"),
						errhint("Use ALTER EXTENSION paxos_ext UPDATE.")));
	values[OBJECT_ID - 1] = Int64GetDatum(id);
	values[OBJECT_CLASS - 1] = ObjectIdGetDatum(object->classId);
	values[OBJECT_OID - 1] = ObjectIdGetDatum(object->objectId);
	values[OBJECT_ALTERED - 1] = Int64GetDatum(altered);
	rel = table_open(catalog, RowExclusiveLock);
	CatalogTupleInsert(rel, heap_form_tuple(RelationGetDescr(rel), values, nulls));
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
	CatalogTupleUpdate(rel, &tuple->t_self,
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
	scan = systable_beginscan(rel, index, true, SnapshotSelf, 0, NULL);
	while (HeapTupleIsValid(tuple = systable_getnext(scan)))
	{
		int64 *id = palloc(sizeof(int64));

		*id = DatumGetInt64(value_of(tuple, rel, OBJECT_ID));
		ids = lappend(ids, id);
	}
	systable_endscan(scan);
	table_close(rel, AccessShareLock);
	return ids;
}

/* ------------------------------------------------------------------
 * By name
 * ------------------------------------------------------------------
 */

static TypeName *
type_name(Node *name)
{
	return IsA(name, List) ? makeTypeNameFromNameList((List *) name) : castNode(TypeName, name);
}

bool
paxos_object_find(ObjectType type, Node *name, ObjectAddress *object)
{
	Oid oid = InvalidOid;
	Oid class_id = InvalidOid;

	switch (type)
	{
		case OBJECT_SCHEMA:
			class_id = NamespaceRelationId;
			oid = get_namespace_oid(strVal(name), true);
			break;
		case OBJECT_TYPE:
		case OBJECT_DOMAIN:
			class_id = TypeRelationId;
			oid = LookupTypeNameOid(NULL, type_name(name), true);
			break;
		case OBJECT_FUNCTION:
		case OBJECT_PROCEDURE:
		case OBJECT_ROUTINE:
			class_id = ProcedureRelationId;
			oid = LookupFuncWithArgs(type, castNode(ObjectWithArgs, name), true);
			break;
		case OBJECT_VIEW:
		case OBJECT_SEQUENCE:
			class_id = RelationRelationId;
			oid = RangeVarGetRelid(makeRangeVarFromNameList(castNode(List, name)), NoLock, true);
			if (OidIsValid(oid) &&
				get_rel_relkind(oid) != (type == OBJECT_VIEW ? RELKIND_VIEW : RELKIND_SEQUENCE))
				oid = InvalidOid;
			break;
		default:
			break;
	}
	ObjectAddressSet(*object, class_id, oid);
	return OidIsValid(oid);
}

bool
paxos_object_is_sequence(const ObjectAddress *object)
{
	return object->classId == RelationRelationId &&
		   get_rel_relkind(object->objectId) == RELKIND_SEQUENCE;
}

const char *
paxos_object_kind(const ObjectAddress *object)
{
	switch (object->classId)
	{
		case NamespaceRelationId:
			return "SCHEMA";
		case TypeRelationId:
			return get_typtype(object->objectId) == TYPTYPE_DOMAIN ? "DOMAIN" : "TYPE";
		case RelationRelationId:
			return paxos_object_is_sequence(object) ? "SEQUENCE" : "VIEW";
		case ProcedureRelationId:
			return get_func_prokind(object->objectId) == PROKIND_PROCEDURE ? "PROCEDURE"
																		   : "FUNCTION";
		default:
			elog(ERROR, "object of an unknown kind %u", object->classId);
	}
	return NULL;
}

void
paxos_object_is_gone(void)
{
	ereport(ERROR, (errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
					errmsg("an object that the statement uses was dropped concurrently"),
					errhint("The statement might succeed if retried.")));
}

Oid
paxos_object_schema(const ObjectAddress *object)
{
	int cache = object->classId == TypeRelationId ? TYPEOID : PROCOID;
	HeapTuple tuple;
	Oid nsp;

	if (object->classId == NamespaceRelationId)
		return InvalidOid;
	if (object->classId == RelationRelationId)
		return get_rel_namespace(object->objectId);
	tuple = SearchSysCache1(cache, ObjectIdGetDatum(object->objectId));
	if (!HeapTupleIsValid(tuple))
		return InvalidOid;
	nsp = cache == TYPEOID ? ((Form_pg_type) GETSTRUCT(tuple))->typnamespace
						   : ((Form_pg_proc) GETSTRUCT(tuple))->pronamespace;
	ReleaseSysCache(tuple);
	return nsp;
}

char *
paxos_object_name(const ObjectAddress *object)
{
	char *name = getObjectIdentity(object, true);

	if (name == NULL)
		paxos_object_is_gone();
	return name;
}

Oid
paxos_object_owner(const ObjectAddress *object)
{
	HeapTuple tuple;
	Oid owner;

	switch (object->classId)
	{
		case RelationRelationId:
			tuple = SearchSysCache1(RELOID, ObjectIdGetDatum(object->objectId));
			break;
		case NamespaceRelationId:
			tuple = SearchSysCache1(NAMESPACEOID, ObjectIdGetDatum(object->objectId));
			break;
		case TypeRelationId:
			tuple = SearchSysCache1(TYPEOID, ObjectIdGetDatum(object->objectId));
			break;
		default:
			tuple = SearchSysCache1(PROCOID, ObjectIdGetDatum(object->objectId));
			break;
	}
	if (!HeapTupleIsValid(tuple))
		paxos_object_is_gone();
	owner = object->classId == RelationRelationId ? ((Form_pg_class) GETSTRUCT(tuple))->relowner
			: object->classId == NamespaceRelationId
				? ((Form_pg_namespace) GETSTRUCT(tuple))->nspowner
			: object->classId == TypeRelationId ? ((Form_pg_type) GETSTRUCT(tuple))->typowner
												: ((Form_pg_proc) GETSTRUCT(tuple))->proowner;
	ReleaseSysCache(tuple);
	return owner;
}
