/*
 * compare.c
 *	  Which of a node's replicated objects can stay when it loads a snapshot.
 *
 * To drop one, the node must drop its tables before it has the new ones, and no local object may use it.  So an object stays
 * if it has the number and last change that it has on the source, or the same definition.  The latter is only text, which
 * proves nothing once names have passed to other objects.  Schemas and sequences always stay, and are renamed.
 *
 * State: whether the current snapshot moves names.
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/namespace.h"
#include "catalog/pg_class.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_type.h"
#include "parser/parser.h"
#include "utils/acl.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"

#include "base/error.h"
#include "ddl/catalog/object_name.h"
#include "ddl/catalog/object_order.h"
#include "ddl/catalog/object_use.h"
#include "ddl/deparse/object.h"
#include "extensions/snapshot.h"
#include "snapshot/compare.h"
#include "tables/object.h"
#include "tables/table.h"

/* The snapshot that is being loaded moves names that definitions use, so equal text can mean other objects. */
static bool names_change = false;

/* The text of a domain lacks its NOT VALID constraints, and the users of a composite type know its fields by number. */
static bool
has_same_definition(const ObjectAddress *object, const PaxosObjectPart *part)
{
	return !names_change && strcmp(paxos_object_kind(object), "DOMAIN") != 0 &&
		   !(object->classId == TypeRelationId && type_is_rowtype(object->objectId)) &&
		   strcmp(paxos_object_definition(object), part->definition) == 0;
}

bool
paxos_compare_stays(List *coming, int64 id, const ObjectAddress *object, int64 altered)
{
	ListCell *lc;

	foreach (lc, coming)
	{
		PaxosObjectPart *part = lfirst(lc);

		if (part->id != id)
			continue;
		return !part->late && (object->classId == NamespaceRelationId ||
							   paxos_object_is_sequence(object) || /* it knows what it has given */
							   (!paxos_object_late(object) &&
								(part->altered == altered || has_same_definition(object, part))));
	}
	return false;
}

bool
paxos_compare_goes(List *coming, int64 id, bool late)
{
	ObjectAddress object;
	int64 altered;

	return paxos_object_of_id(id, &object, &altered) &&
		   !paxos_compare_stays(coming, id, &object, altered) && paxos_object_late(&object) == late;
}

List *
paxos_parse_object_part(const PaxosObjectPart *part, ObjectType *type, Node **name)
{
	List *statements = raw_parser(part->definition, RAW_PARSE_DEFAULT);

	if (!paxos_object_made_by(linitial_node(RawStmt, statements)->stmt, type, name))
		ereport(ERROR, (errcode(ERRCODE_PROTOCOL_VIOLATION),
						errmsg("an object of the snapshot is unknown here: %s", part->definition)));
	return statements;
}

static bool
is_other_replicated(Oid class_id, Oid object_id, int64 id)
{
	ObjectAddress object = {class_id, object_id, 0};
	int64 holder;

	return OidIsValid(object_id) && paxos_object_place(&object, &holder) != PAXOS_PLACE_LOCAL &&
		   holder != id;
}

bool
paxos_compare_has_name(const ObjectAddress *object, const PaxosObjectPart *part)
{
	ObjectType type;
	Node *name;
	ObjectAddress named;

	(void) paxos_parse_object_part(part, &type, &name);
	return paxos_object_find(type, name, &named) && named.objectId == object->objectId;
}

bool
paxos_compare_is_renamed(const PaxosObjectPart *part)
{
	ObjectAddress object;
	int64 altered;

	return part->id != 0 && paxos_object_of_id(part->id, &object, &altered) &&
		   altered != part->altered &&
		   (object.classId == NamespaceRelationId || paxos_object_is_sequence(&object)) &&
		   !paxos_compare_has_name(&object, part);
}

static bool
is_extension(const PaxosObjectPart *part)
{
	return part->id == 0 &&
		   IsA(linitial_node(RawStmt, raw_parser(part->definition, RAW_PARSE_DEFAULT))->stmt,
			   CreateExtensionStmt);
}

/*
 * Can what comes before the tables collide with an old table, or with the objects that use one, or be bound to them?
 * Only the names of schemas, sequences, views and types are known in advance.
 */
static bool
can_meet_old_tables(const PaxosObjectPart *part, bool has_late_objects)
{
	bool is_here;
	List *statements;
	ObjectAddress object;
	int64 altered;
	ObjectType type;
	Node *names;
	const char *name;
	Oid nsp;

	if (part->late || part->id == 0)
		return is_extension(part) && paxos_extension_changes(part);
	is_here = paxos_object_of_id(part->id, &object, &altered);
	statements = paxos_parse_object_part(part, &type, &names);

	/* A range type also needs names for its multirange type and its constructors. */
	if ((is_here && paxos_object_late(&object)) ||
		(!is_here && IsA(linitial_node(RawStmt, statements)->stmt, CreateRangeStmt)))
		return true;
	if (type != OBJECT_SEQUENCE && type != OBJECT_VIEW && type != OBJECT_TYPE &&
		type != OBJECT_FOREIGN_TABLE)
		return !is_here && has_late_objects && type != OBJECT_SCHEMA && type != OBJECT_DEFACL &&
			   type != OBJECT_EVENT_TRIGGER && !paxos_object_type_is_recent(type);
	name = strVal(llast(castNode(List, names)));
	nsp = get_namespace_oid(paxos_object_qualifier(type, names), true);
	return is_other_replicated(RelationRelationId, get_relname_relid(name, nsp), part->id) ||
		   is_other_replicated(TypeRelationId,
							   GetSysCacheOid2(TYPENAMENSP, Anum_pg_type_oid, CStringGetDatum(name),
											   ObjectIdGetDatum(nsp)),
							   part->id);
}

bool
paxos_objects_differ(List *coming)
{
	bool has_late_objects = false;
	ListCell *lc;

	foreach (lc, paxos_object_ids())
	{
		if (paxos_compare_goes(coming, *(int64 *) lfirst(lc), false))
			return true;
		has_late_objects =
			has_late_objects || paxos_compare_goes(coming, *(int64 *) lfirst(lc), true);
	}
	foreach (lc, coming)
	{
		if (can_meet_old_tables(lfirst(lc), has_late_objects))
			return true;
	}
	return names_change;
}

static bool
is_other_local_schema(Oid nsp, const char *name)
{
	return OidIsValid(nsp) && paxos_object_id(NamespaceRelationId, nsp) == 0 &&
		   strcmp(paxos_schema_name(nsp), name) != 0;
}

/* A local schema can have become replicated and been renamed, which does not count as a change of its objects. */
static bool
has_left_local_schema(const PaxosObjectPart *part)
{
	ObjectAddress object;
	int64 altered;
	ObjectType type;
	Node *name;
	const Node *stmt;
	const TypeName *multirange = NULL;

	if (!paxos_object_of_id(part->id, &object, &altered))
		return false;
	stmt = linitial_node(RawStmt, paxos_parse_object_part(part, &type, &name))->stmt;
	if (IsA(stmt, CreateRangeStmt))
		multirange = (TypeName *) paxos_option_of(((const CreateRangeStmt *) stmt)->params,
												  "multirange_type_name");
	if (multirange != NULL && type_is_range(object.objectId) &&
		is_other_local_schema(paxos_object_schema(&(ObjectAddress){
								  TypeRelationId, get_range_multirange(object.objectId), 0}),
							  strVal(linitial(multirange->names))))
		return true;
	return paxos_object_qualifier(type, name) != NULL &&
		   is_other_local_schema(paxos_object_schema(&object), paxos_object_qualifier(type, name));
}

static bool
changes_names(const PaxosObjectPart *part)
{
	if (part->id == 0)
		return is_extension(part) && paxos_extension_moves(part);
	if (!has_left_local_schema(part))
		return paxos_compare_is_renamed(part);
	paxos_object_changed(part->id, part->altered - 1);
	return true;
}

void
paxos_compare_names(List *coming)
{
	ListCell *lc;

	names_change = false;
	foreach (lc, coming)
		names_change |= changes_names(lfirst(lc));
	CommandCounterIncrement();
}

static List *
grants_among(const List *statements)
{
	List *grants = NIL;
	ListCell *lc;

	foreach (lc, statements)
	{
		Node *stmt = linitial_node(RawStmt, raw_parser(lfirst(lc), RAW_PARSE_DEFAULT))->stmt;

		if (IsA(stmt, GrantStmt))
			grants = lappend(grants, stmt);
	}
	return grants;
}

bool
paxos_compare_has_privileges(const ObjectAddress *object, const PaxosObjectPart *part)
{
	return (!paxos_object_has_owner(object) ||
			paxos_object_owner(object) == get_role_oid(part->owner, true)) &&
		   equal(grants_among(paxos_object_rest(object, true)), grants_among(part->rest));
}
