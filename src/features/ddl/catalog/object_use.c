/*
 * object_use.c
 *	  What uses an object that every node has, and what it uses: which of them a command needs, and which
 *	  keep it from being dropped.
 *
 * Read from the catalogs of this node; at the slot the answers are the same everywhere, for the
 * objects are.
 *
 * No state.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/transam.h"
#include "catalog/dependency.h"
#include "catalog/index.h"
#include "catalog/pg_am.h"
#include "catalog/pg_amop.h"
#include "catalog/pg_amproc.h"
#include "catalog/pg_attrdef.h"
#include "catalog/pg_class.h"
#include "catalog/pg_collation.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_default_acl.h"
#include "catalog/pg_depend.h"
#include "catalog/pg_extension.h"
#include "catalog/pg_inherits.h"
#include "catalog/pg_language.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_opclass.h"
#include "catalog/pg_operator.h"
#include "catalog/pg_opfamily.h"
#include "catalog/pg_policy.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_publication.h"
#include "catalog/pg_publication_namespace.h"
#include "catalog/pg_publication_rel.h"
#include "catalog/pg_rewrite.h"
#include "catalog/pg_trigger.h"
#include "catalog/pg_ts_config.h"
#include "catalog/pg_ts_dict.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/typcache.h"

#include "base/error.h"
#include "base/own_objects.h"
#include "base/version.h"
#include "command/command.h"
#include "ddl/bindings/named_sequences.h"
#include "ddl/catalog/object_use.h"
#include "ddl/catalog/row_type.h"
#include "tables/cascade.h"
#include "tables/extension_member.h"
#include "tables/foreign_key.h"
#include "tables/object.h"
#include "tables/owned_sequences.h"
#include "tables/restriction.h"
#include "tables/table.h"
#include "values/expression_rules.h"

/* ------------------------------------------------------------------
 * What belongs to what
 * ------------------------------------------------------------------
 */

static SysScanDesc
scan_depend(Relation depend, bool referenced, Oid class_id, Oid object_id)
{
	static ScanKeyData key[2];

	ScanKeyInit(&key[0], referenced ? Anum_pg_depend_refclassid : Anum_pg_depend_classid,
				BTEqualStrategyNumber, F_OIDEQ, ObjectIdGetDatum(class_id));
	ScanKeyInit(&key[1], referenced ? Anum_pg_depend_refobjid : Anum_pg_depend_objid,
				BTEqualStrategyNumber, F_OIDEQ, ObjectIdGetDatum(object_id));
	return systable_beginscan(depend, referenced ? DependReferenceIndexId : DependDependerIndexId,
							  true, NULL, 2, key);
}

bool
paxos_is_family_member(Oid class_id)
{
	return class_id == AccessMethodOperatorRelationId ||
		   class_id == AccessMethodProcedureRelationId;
}

/* The catalog of the objects that have such members; InvalidOid if there is none. */
static Oid
holder_of_members(Oid class_id)
{
	if (class_id == PublicationRelRelationId || class_id == PublicationNamespaceRelationId)
		return PublicationRelationId;
	return paxos_is_family_member(class_id) ? OperatorFamilyRelationId : InvalidOid;
}

bool
paxos_is_member(Oid class_id)
{
	return OidIsValid(holder_of_members(class_id));
}

/* A constraint of a table or domain, a default, a trigger, a rule, a policy, a member: whose? */
static bool
whole_of(const ObjectAddress *part, ObjectAddress *whole)
{
	Relation depend = table_open(DependRelationId, AccessShareLock);
	SysScanDesc scan = scan_depend(depend, false, part->classId, part->objectId);
	bool attached = part->classId == ConstraintRelationId || part->classId == TriggerRelationId ||
					part->classId == AttrDefaultRelationId || part->classId == RewriteRelationId ||
					part->classId == PolicyRelationId;
	bool found = false;
	HeapTuple tuple;

	while (!found && HeapTupleIsValid(tuple = systable_getnext(scan)))
	{
		Form_pg_depend d = (Form_pg_depend) GETSTRUCT(tuple);

		if (paxos_is_from_of_trigger(d))
			continue;
		if (d->deptype == DEPENDENCY_INTERNAL ||
			(attached && d->deptype == DEPENDENCY_AUTO &&
			 (d->refclassid == RelationRelationId || d->refclassid == TypeRelationId)) ||
			d->refclassid == holder_of_members(part->classId))
		{
			ObjectAddressSet(*whole, d->refclassid, d->refobjid);
			found = true;
		}
	}
	systable_endscan(scan);
	table_close(depend, AccessShareLock);
	return found;
}

PaxosPlace
paxos_object_place(const ObjectAddress *part, int64 *id)
{
	ObjectAddress at = *part;

	/* array type, its multirange, its range: more is not nested */
	for (int depth = 0; depth < 8; depth++)
	{
		if (at.classId == RelationRelationId)
		{
			Oid table = paxos_consensus_owner(at.objectId);

			if (OidIsValid(table))
			{
				/* 0: it is about to become one (SET ACCESS METHOD) */
				*id = paxos_table_id(table);
				return *id != 0 ? PAXOS_PLACE_TABLE : PAXOS_PLACE_LOCAL;
			}
		}
		*id = paxos_object_id(at.classId, at.objectId);
		if (*id != 0)
			return PAXOS_PLACE_OBJECT;
		if (!whole_of(&at, &at))
			break;
	}
	return PAXOS_PLACE_LOCAL;
}

static bool
among(List *addresses, Oid class_id, Oid object_id)
{
	ListCell *lc;

	foreach (lc, addresses)
	{
		ObjectAddress *a = lfirst(lc);

		if (a->classId == class_id && a->objectId == object_id)
			return true;
	}
	return false;
}

static List *
add_address(List *addresses, Oid class_id, Oid object_id)
{
	ObjectAddress *a;

	if (among(addresses, class_id, object_id))
		return addresses;
	a = palloc(sizeof(ObjectAddress));
	ObjectAddressSet(*a, class_id, object_id);
	return lappend(addresses, a);
}

List *
paxos_object_parts(const ObjectAddress *object)
{
	List *parts = add_address(NIL, object->classId, object->objectId);
	Relation depend = table_open(DependRelationId, AccessShareLock);

	/* grows on the way */
	for (int i = 0; i < list_length(parts); i++)
	{
		ObjectAddress *a = list_nth(parts, i);
		SysScanDesc scan = scan_depend(depend, true, a->classId, a->objectId);
		HeapTuple tuple;

		while (HeapTupleIsValid(tuple = systable_getnext(scan)))
		{
			Form_pg_depend d = (Form_pg_depend) GETSTRUCT(tuple);

			/* or the index of a table's TOAST table */
			if (d->deptype == DEPENDENCY_INTERNAL ||
				(d->deptype == DEPENDENCY_AUTO && d->classid == ConstraintRelationId &&
				 a->classId == TypeRelationId) ||
				(d->deptype == DEPENDENCY_AUTO && d->classid == AttrDefaultRelationId &&
				 get_rel_relkind(a->objectId) == RELKIND_VIEW) ||
				(d->deptype == DEPENDENCY_AUTO &&
				 (d->classid == AttrDefaultRelationId || d->classid == ConstraintRelationId) &&
				 paxos_object_is_foreign_table(a)) ||
				a->classId == holder_of_members(d->classid) ||
				(d->deptype == DEPENDENCY_AUTO && a->classId == RelationRelationId &&
				 get_rel_relkind(a->objectId) == RELKIND_TOASTVALUE))
				parts = add_address(parts, d->classid, d->objid);
		}
		systable_endscan(scan);
	}
	table_close(depend, AccessShareLock);
	return parts;
}

List *
paxos_object_uses(List *parts)
{
	List *uses = NIL;
	Relation depend = table_open(DependRelationId, AccessShareLock);
	ListCell *lc;

	foreach (lc, parts)
	{
		ObjectAddress *a = lfirst(lc);
		SysScanDesc scan = scan_depend(depend, true, a->classId, a->objectId);
		HeapTuple tuple;

		while (HeapTupleIsValid(tuple = systable_getnext(scan)))
		{
			Form_pg_depend d = (Form_pg_depend) GETSTRUCT(tuple);
			PaxosUse *use;

			/* Local default privileges go with their schema.  Any role can set them, without a privilege there. */
			if (among(parts, d->classid, d->objid) ||
				(d->classid == DefaultAclRelationId && paxos_object_id(d->classid, d->objid) == 0))
				continue;
			use = palloc(sizeof(PaxosUse));
			ObjectAddressSubSet(use->user, d->classid, d->objid, d->objsubid);
			ObjectAddressSubSet(use->used, a->classId, a->objectId, d->refobjsubid);
			uses = lappend(uses, use);
		}
		systable_endscan(scan);
	}
	table_close(depend, AccessShareLock);
	return uses;
}

/* The multirange type and the constructors of a range type can be in other schemas than that type. */
List *
paxos_object_schemas(const ObjectAddress *object)
{
	List *schemas = NIL;
	ListCell *lc;

	foreach (lc, object->classId == TypeRelationId && type_is_range(object->objectId)
					 ? paxos_object_parts(object)
					 : list_make1((void *) object))
	{
		if (OidIsValid(paxos_object_schema(lfirst(lc))))
			schemas = list_append_unique_oid(schemas, paxos_object_schema(lfirst(lc)));
	}
	return schemas;
}

/* A definition can also depend on a schema that it merely names. */
List *
paxos_objects_in_schema(Oid nsp)
{
	ObjectAddress schema = {NamespaceRelationId, nsp, 0};
	List *objects = NIL;
	ListCell *lc;

	foreach (lc, paxos_object_uses(list_make1(&schema)))
	{
		ObjectAddress *user = &((PaxosUse *) lfirst(lc))->user;

		if (is_objectclass_supported(user->classId) && user->classId != ExtensionRelationId &&
			paxos_object_has_owner(user) && paxos_object_schema(user) == nsp)
			objects = lappend(objects, user);
	}
	return objects;
}

bool
paxos_object_goes_with(const ObjectAddress *user, List *parts)
{
	Relation depend;
	SysScanDesc scan;
	HeapTuple tuple;
	bool found = false;
	int64 id;

	if (paxos_object_place(user, &id) != PAXOS_PLACE_OBJECT ||
		(paxos_object_id(user->classId, user->objectId) != id && !paxos_is_member(user->classId)))
		return false;
	depend = table_open(DependRelationId, AccessShareLock);
	scan = scan_depend(depend, false, user->classId, user->objectId);
	while (!found && HeapTupleIsValid(tuple = systable_getnext(scan)))
	{
		Form_pg_depend d = (Form_pg_depend) GETSTRUCT(tuple);

		found = d->deptype == DEPENDENCY_AUTO && among(parts, d->refclassid, d->refobjid);
	}
	systable_endscan(scan);
	table_close(depend, AccessShareLock);
	return found;
}

List *
paxos_object_relatives(const ObjectAddress *object)
{
	List *classes = NIL;
	ListCell *lc;

	if (object->classId == OperatorClassRelationId)
		return add_address(NIL, OperatorFamilyRelationId, get_opclass_family(object->objectId));
	if (object->classId != OperatorFamilyRelationId)
		return NIL;
	foreach (lc, paxos_object_uses(paxos_object_parts(object)))
	{
		const ObjectAddress *user = &((PaxosUse *) lfirst(lc))->user;

		if (user->classId == OperatorClassRelationId &&
			paxos_object_id(user->classId, user->objectId) != 0)
			classes = add_address(classes, user->classId, user->objectId);
	}
	return classes;
}

List *
paxos_operator_partners(const ObjectAddress *object)
{
	Oid self = object->objectId;
	List *partners = object->classId == OperatorRelationId
						 ? list_make2_oid(get_commutator(self), get_negator(self))
						 : NIL;

	return list_difference_oid(partners, list_make2_oid(InvalidOid, self));
}

static int
compare_ids(const ListCell *a, const ListCell *b)
{
	int64 x = *(int64 *) lfirst(a);
	int64 y = *(int64 *) lfirst(b);

	return x < y ? -1 : x > y;
}

static List *
add_id(List *ids, int64 id)
{
	ListCell *lc;
	int64 *copy;

	foreach (lc, ids)
	{
		if (*(int64 *) lfirst(lc) == id)
			return ids;
	}
	copy = palloc(sizeof(int64));
	*copy = id;
	return lappend(ids, copy);
}

static List *
add_with_users(List *ids, int64 table_id)
{
	ListCell *lc;

	foreach (lc, paxos_row_type_users(paxos_table_relid(table_id)))
		ids = add_id(ids, paxos_table_id(lfirst_oid(lc)));
	return add_id(ids, table_id);
}

/* Tables with columns of it, of domains over it, of composites with it ... */
List *
paxos_object_tables(const ObjectAddress *type)
{
	List *ids = NIL;
	List *types = list_make1_oid(type->objectId);

	/* The list grows on the way.  It has each type once, however many ways lead to it. */
	for (int i = 0; i < list_length(types); i++)
	{
		ObjectAddress used = {TypeRelationId, list_nth_oid(types, i), 0};
		ListCell *lc;

		CHECK_FOR_INTERRUPTS();
		foreach (lc, paxos_object_uses(paxos_object_parts(&used)))
		{
			ObjectAddress object;
			int64 id;
			int64 altered;
			PaxosPlace place = paxos_object_place(&((PaxosUse *) lfirst(lc))->user, &id);

			if (place == PAXOS_PLACE_TABLE)
				ids = add_with_users(ids, id);
			else if (place == PAXOS_PLACE_OBJECT && paxos_object_of_id(id, &object, &altered) &&
					 object.classId == TypeRelationId)
				types = list_append_unique_oid(types, object.objectId);
		}
	}
	list_sort(ids, compare_ids);
	return ids;
}

/* InvalidOid unless the user is a type, or a column of a relation with a row type. */
static Oid
containing_type(const ObjectAddress *user)
{
	if (user->classId == TypeRelationId)
		return user->objectId;
	return user->classId == RelationRelationId ? get_rel_type_id(user->objectId) : InvalidOid;
}

List *
paxos_object_containers(Oid type)
{
	List *all = NIL;
	List *types = list_make1_oid(type);

	/* The list grows on the way. */
	for (int i = 0; i < list_length(types); i++)
	{
		List *parts =
			paxos_object_parts(&(ObjectAddress){TypeRelationId, list_nth_oid(types, i), 0});
		ListCell *lc;

		CHECK_FOR_INTERRUPTS();
		foreach (lc, paxos_object_uses(parts))
		{
			const ObjectAddress *user = &((PaxosUse *) lfirst(lc))->user;
			int64 id;

			if (OidIsValid(containing_type(user)) &&
				paxos_object_place(user, &id) != PAXOS_PLACE_LOCAL)
				types = list_append_unique_oid(types, containing_type(user));
		}
		all = list_concat(all, parts);
	}
	return all;
}

/* ------------------------------------------------------------------
 * What a statement needs
 * ------------------------------------------------------------------
 */

void
paxos_object_need(PaxosDdlOp *op, int64 id)
{
	ObjectAddress object;
	int64 altered;

	for (int i = 0; i < op->n_objects; i++)
	{
		if (op->object_ids[i] == id)
			return;
	}
	if (!paxos_object_of_id(id, &object, &altered))
		paxos_object_is_gone();
	op->object_ids = op->object_ids == NULL
						 ? palloc(sizeof(int64))
						 : repalloc(op->object_ids, sizeof(int64) * (op->n_objects + 1));
	op->objects_altered = op->objects_altered == NULL
							  ? palloc(sizeof(int64))
							  : repalloc(op->objects_altered, sizeof(int64) * (op->n_objects + 1));
	op->object_ids[op->n_objects] = id;
	op->objects_altered[op->n_objects++] = altered;
}

void
paxos_object_need_use(PaxosDdlOp *op, int64 id)
{
	ObjectAddress object;
	int64 altered;
	int64 schema;

	paxos_object_need(op, id);
	if (!paxos_object_of_id(id, &object, &altered))
		return;
	schema = paxos_object_id(NamespaceRelationId, paxos_object_schema(&object));
	if (schema != 0)
		paxos_object_need(op, schema);
}

void
paxos_object_need_table(PaxosDdlOp *op, int64 table_id)
{
	/* on its way to become one (convert/access_method.c) */
	if (table_id == 0)
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("a table that the statement refers to is not known to the cluster"),
						errhint("If it is being converted to a consensus table, retry when the "
								"conversion has finished.")));
	for (int i = 0; i < op->n_tables; i++)
	{
		if (op->table_ids[i] == table_id)
			return;
	}
	op->table_ids = op->n_tables == 0 ? palloc(sizeof(int64))
									  : repalloc(op->table_ids, sizeof(int64) * (op->n_tables + 1));
	op->altered = op->n_tables == 0 ? palloc(sizeof(int64))
									: repalloc(op->altered, sizeof(int64) * (op->n_tables + 1));
	op->table_ids[op->n_tables] = table_id;
	op->altered[op->n_tables++] = paxos_table_altered(table_id);
}

/* Version 1.1 has accepted any member of an extension, and snapshots must carry what it has stored. */
static bool
comes_with_extension(const ObjectAddress *object, bool is_new)
{
	ObjectAddress member = paxos_extension_member(object->classId, object->objectId);

	return OidIsValid(getExtensionOfObject(member.classId, member.objectId)) &&
		   (!is_new || paxos_extension_trusted(member.classId, member.objectId) ||
			paxos_is_own_object(member.classId, member.objectId));
}

/* Learners read values of a type.  That must call no user's function, and succeed for every value that was stored. */
static void
check_use_by_type(const ObjectAddress *type, const ObjectAddress *used)
{
	if (used->classId == TSConfigRelationId || used->classId == TSDictionaryRelationId)
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("%s cannot be replicated: it refers to %s",
						getObjectDescription(type, false), getObjectDescription(used, false)),
				 errdetail("A type can use such an object only if it is built in or belongs to an "
						   "extension.")));
}

/* DROP TABLE ... CASCADE reaches the users of the table's sequence, so they count as users of the table. */
static void
need_table_of_sequence(PaxosDdlOp *op, const ObjectAddress *used)
{
	Oid table = used->classId == RelationRelationId ? paxos_sequence_object_table(used->objectId)
													: InvalidOid;

	if (OidIsValid(table))
		paxos_object_need_table(op, paxos_table_id(table));
}

static void
need_extension(PaxosDdlOp *op, const ObjectAddress *used)
{
	Oid extension = used->classId != NamespaceRelationId
						? paxos_extension_of(used->classId, used->objectId)
						: InvalidOid;

	if (OidIsValid(extension))
		op->object_extensions = list_append_unique_oid(op->object_extensions, extension);
}

static void
find_needs(PaxosDdlOp *op, const ObjectAddress *object, bool is_new)
{
	List *parts = paxos_object_parts(object);
	Relation depend = table_open(DependRelationId, AccessShareLock);
	ListCell *lc;

	foreach (lc, parts)
	{
		ObjectAddress *part = lfirst(lc);
		SysScanDesc scan = scan_depend(depend, false, part->classId, part->objectId);
		HeapTuple tuple;

		while (HeapTupleIsValid(tuple = systable_getnext(scan)))
		{
			Form_pg_depend d = (Form_pg_depend) GETSTRUCT(tuple);
			ObjectAddress other;
			int64 id;

			/* A sequence exists before the column that owns it. */
			if (d->deptype == DEPENDENCY_AUTO && paxos_object_is_sequence(object))
				continue;

			/* a language is asked for by its name, as schemas and roles are */
			if (d->refobjid < FirstNormalObjectId || d->refclassid == AccessMethodRelationId ||
				d->refclassid == LanguageRelationId || d->refclassid == ExtensionRelationId ||
				(d->refclassid == CollationRelationId && paxos_is_system_collation(d->refobjid)) ||
				among(parts, d->refclassid, d->refobjid))
				continue;
			ObjectAddressSubSet(other, d->refclassid, d->refobjid, d->refobjsubid);
			switch (paxos_object_place(&other, &id))
			{
				case PAXOS_PLACE_TABLE:
					paxos_object_need_table(op, id);
					if (is_new && paxos_object_is_sequence(&other))
						paxos_named_sequences_note(op, other.objectId);
					break;
				case PAXOS_PLACE_OBJECT:
					if (is_new && object->classId == TypeRelationId)
						check_use_by_type(object, &other);
					paxos_object_need_use(op, id);
					need_table_of_sequence(op, &other);
					break;
				case PAXOS_PLACE_LOCAL:
					if (d->refclassid != NamespaceRelationId &&
						!comes_with_extension(&other, is_new))
						ereport(
							ERROR,
							(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
							 errmsg("%s cannot be replicated: it refers to %s, which is local "
									"to this node",
									getObjectDescription(object, false),
									getObjectDescription(&other, false)),
							 OidIsValid(paxos_extension_of(other.classId, other.objectId))
								 ? paxos_extension_errhint_owner()
								 : errhint("Create that object with paxos.ddl = 'all', too.  Or "
										   "create this object with paxos.ddl = 'tables', on this "
										   "node only.")));
					need_extension(op, &other);
					break;
			}
		}
		systable_endscan(scan);
	}
	table_close(depend, AccessShareLock);
}

void
paxos_object_needs(PaxosDdlOp *op, const ObjectAddress *object)
{
	find_needs(op, object, false);
}

void
paxos_object_needs_new(PaxosDdlOp *op, const ObjectAddress *object)
{
	ListCell *lc;

	find_needs(op, object, true);

	/* Nothing depends on them, but their names must not pass to other operators before the slot. */
	foreach (lc, paxos_operator_partners(object))
	{
		int64 id = paxos_object_id(OperatorRelationId, lfirst_oid(lc));

		if (id != 0)
			paxos_object_need_use(op, id);
	}
}

static List *
indexes_of(Oid relid)
{
	List *indexes = NIL;
	ListCell *lc;

	foreach (lc, paxos_table_parts(relid))
	{
		const ObjectAddress *part = lfirst(lc);

		if (part->classId == RelationRelationId &&
			OidIsValid(IndexGetRelation(part->objectId, true)))
			indexes = lappend_oid(indexes, part->objectId);
	}
	return indexes;
}

/*
 * What replicated objects and other consensus tables use of this relation: a materialized view reads it, a child inherits
 * from it, a former child draws from its sequence, or a constant names its index.  Relations that are 'going' do not count.
 * Version 1.1 overlooks such constants.
 */
static List *
uses_by_others(Oid relid, List *going, int version)
{
	List *indexes = version >= PAXOS_VERSION_1_2 ? indexes_of(relid) : NIL;
	List *found = NIL;
	ListCell *lr;
	ListCell *lc;

	foreach (lr, list_concat(lcons_oid(relid, getOwnedSequences(relid)), indexes))
	{
		ObjectAddress used = {RelationRelationId, lfirst_oid(lr), 0};

		foreach (lc, paxos_object_uses(paxos_object_parts(&used)))
		{
			const ObjectAddress *user = &((PaxosUse *) lfirst(lc))->user;
			int64 id;
			PaxosPlace place = paxos_object_place(user, &id);

			/* Foreign keys and the indexes of partitions have checks of their own. */
			if (list_member_oid(indexes, used.objectId) &&
				(user->classId == ConstraintRelationId || user->classId == RelationRelationId) &&
				place == PAXOS_PLACE_TABLE)
				continue;
			if (place == PAXOS_PLACE_TABLE
					? !among(going, RelationRelationId, paxos_table_relid(id))
					: place == PAXOS_PLACE_OBJECT &&
						  (version >= PAXOS_VERSION_1_2 || used.objectId == relid ||
						   OidIsValid(paxos_sequence_object_table(used.objectId))))
				found = lappend(found, lfirst(lc));
		}
	}
	return found;
}

void
paxos_object_check_drop(const Oid *tables, int n, bool decided, int version)
{
	List *going = NIL;

	for (int i = 0; i < n; i++)
		going = add_address(going, RelationRelationId, tables[i]);
	for (int i = 0; i < n; i++)
	{
		ObjectAddress table = {RelationRelationId, tables[i], 0};
		ListCell *lc;

		if (!OidIsValid(tables[i]))
			continue;
		foreach (lc, uses_by_others(tables[i], going, version))
		{
			PaxosUse *use = lfirst(lc);

			if (paxos_object_goes_with(&use->user, going) ||
				(use->user.classId == TriggerRelationId &&
				 list_member_oid(paxos_tables_with_triggers_from(tables[i]),
								 paxos_object_relation(&use->user))))
				continue;
			if (use->user.classId == RewriteRelationId &&
				paxos_object_id(RewriteRelationId, use->user.objectId) == 0)
			{
				(void) whole_of(&use->user, &use->user);
				use->used.objectSubId = 0;
			}
			if (decided)
				(void) paxos_err_decided();
			ereport(ERROR, (errcode(ERRCODE_DEPENDENT_OBJECTS_STILL_EXIST),
							errmsg("cannot drop %s because other objects depend on it",
								   getObjectDescription(&table, false)),
							errdetail("%s depends on %s", getObjectDescription(&use->user, false),
									  getObjectDescription(&use->used, false)),
							errhint("Use DROP ... CASCADE to drop the dependent objects too.")));
		}
	}
}

/* PostgreSQL's words for the users that keep a column from changing its type; NULL for others. */
static const char *
kind_that_fixes_type(Oid class_id)
{
	return class_id == RewriteRelationId          ? "by a view or rule"
		   : class_id == PolicyRelationId         ? "in a policy definition"
		   : class_id == ProcedureRelationId      ? "by a function or procedure"
		   : class_id == PublicationRelRelationId ? "by a publication WHERE clause"
												  : NULL;
}

static void
check_column(Oid table, const char *column, bool decided)
{
	AttrNumber attnum = get_attnum(table, column);
	ObjectAddress address;
	ListCell *lc;

	ObjectAddressSet(address, RelationRelationId, table);
	foreach (lc, paxos_object_uses(paxos_object_parts(&address)))
	{
		PaxosUse *use = lfirst(lc);
		const char *kind = kind_that_fixes_type(use->user.classId);

		if (kind == NULL || use->used.classId != RelationRelationId ||
			use->used.objectId != table || use->used.objectSubId != attnum)
			continue;
		if (decided)
			(void) paxos_err_decided();
		ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						errmsg("cannot alter type of a column used %s", kind),
						errdetail("%s depends on column \"%s\"",
								  getObjectDescription(&use->user, false), column)));
	}
}

void
paxos_object_check_column(Oid table, const char *column, bool decided)
{
	ListCell *lc;

	foreach (lc, find_all_inheritors(table, NoLock, NULL))
		check_column(lfirst_oid(lc), column, decided);
}

/* A local object must not depend on a consensus table (hooks/dependents.c), as a default does on a column's sequence. */
static void
check_uses_no_table(Oid table, bool decided)
{
	ListCell *lp;
	ListCell *ld;

	foreach (lp, paxos_table_parts(table))
	{
		foreach (ld, paxos_dependencies_of(lfirst(lp)))
		{
			const FormData_pg_depend *d = lfirst(ld);
			ObjectAddress used = {d->refclassid, d->refobjid, 0};
			Oid other = InvalidOid;
			int64 id;

			if (paxos_object_place(&used, &id) == PAXOS_PLACE_TABLE)
				other = paxos_table_relid(id);
			else if (used.classId == RelationRelationId)
				other = paxos_sequence_object_table(used.objectId);
			if (OidIsValid(other) && other != table)
				ereport(ERROR,
						(errcode(ERRCODE_DEPENDENT_OBJECTS_STILL_EXIST),
						 errmsg("table \"%s\" cannot become a local table because it depends on "
								"consensus table \"%s\"",
								get_rel_name(table), get_rel_name(other)),
						 errdetail("%s depends on %s", getObjectDescription(lfirst(lp), false),
								   getObjectDescription(&used, false)),
						 errhint("Drop the part of it that has the dependency first."),
						 decided ? paxos_err_decided() : 0));
		}
	}
}

void
paxos_object_check_leave(Oid table, bool decided, int version)
{
	List *uses = uses_by_others(table, add_address(NIL, RelationRelationId, table), version);

	if (paxos_links_by_triggers(table, false) != NIL)
		ereport(ERROR, (errcode(ERRCODE_DEPENDENT_OBJECTS_STILL_EXIST),
						errmsg("table \"%s\" cannot become a local table because one of its "
							   "triggers refers to a consensus table",
							   get_rel_name(table)),
						errhint("Drop the trigger first."), decided ? paxos_err_decided() : 0));
	if (uses != NIL)
	{
		const PaxosUse *use = linitial(uses);
		if (decided)
			(void) paxos_err_decided();
		ereport(ERROR,
				(errcode(ERRCODE_DEPENDENT_OBJECTS_STILL_EXIST),
				 errmsg("table \"%s\" cannot become a local table because replicated objects "
						"depend on it",
						get_rel_name(table)),
				 errdetail("%s depends on %s", getObjectDescription(&use->user, false),
						   getObjectDescription(&use->used, false)),
				 errhint("Drop them first.")));
	}
	if (version >= PAXOS_VERSION_1_2)
		check_uses_no_table(table, decided);
}

void
paxos_objects_purge(void)
{
	ListCell *lc;

	foreach (lc, paxos_object_ids())
	{
		ObjectAddress object;
		int64 altered;

		if (paxos_object_of_id(*(int64 *) lfirst(lc), &object, &altered) &&
			getObjectIdentity(&object, true) == NULL)
			paxos_object_forget(*(int64 *) lfirst(lc));
	}
}

bool
paxos_object_collation_is_shared(Oid collation)
{
	return paxos_expr_portable_collation(collation) || paxos_is_system_collation(collation) ||
		   paxos_object_id(CollationRelationId, collation) != 0;
}

/* Is it a domain of information_schema?  initdb creates no others. */
static bool
is_standard_domain(Oid type)
{
	return type < FirstNormalObjectId && get_typtype(type) == TYPTYPE_DOMAIN;
}

/* Many attributes can lead to the same composite type, so '*seen' lists those that have been looked at. */
static const char *
type_trouble(Oid type, List **seen)
{
	ObjectAddress address;
	Oid element = get_element_type(type);
	const char *why;
	int64 id;

	check_stack_depth();
	CHECK_FOR_INTERRUPTS();

	/* Columns can have these, but the expressions of keyed operations cannot. */
	if (type == MONEYOID || type == MONEYARRAYOID ||
		is_standard_domain(OidIsValid(element) ? element : type))
		return NULL;
	if (type < FirstNormalObjectId)
		return paxos_expr_type_trouble(type);
	ObjectAddressSet(address, TypeRelationId, type);
	if (OidIsValid(paxos_extension_of(TypeRelationId, type)))
		return get_typtype(type) == TYPTYPE_PSEUDO ? "it is a pseudo-type" : NULL;
	if (paxos_object_place(&address, &id) == PAXOS_PLACE_TABLE)
		return "it contains the row type of a table";
	if (paxos_object_place(&address, &id) != PAXOS_PLACE_OBJECT)
		return "it is not built in, and was not created with paxos.ddl = 'all'";
	if (OidIsValid(element))
		return type_trouble(element, seen);
	switch (get_typtype(type))
	{
		case TYPTYPE_DOMAIN:
			return type_trouble(getBaseType(type), seen);
		case TYPTYPE_RANGE:
			return paxos_object_collation_is_shared(get_range_collation(type))
					   ? type_trouble(get_range_subtype(type), seen)
					   : "nodes may order its values differently";
		case TYPTYPE_MULTIRANGE:
			return type_trouble(get_multirange_range(type), seen);
		case TYPTYPE_COMPOSITE:
		{
			TupleDesc desc;

			if (get_rel_relkind(get_typ_typrelid(type)) != RELKIND_COMPOSITE_TYPE)
				return "it is the row type of a view";
			if (list_member_oid(*seen, type))
				return NULL;
			*seen = lappend_oid(*seen, type);
			desc = lookup_rowtype_tupdesc(type, -1);

			why = NULL;
			for (int i = 0; i < desc->natts && why == NULL; i++)
			{
				Form_pg_attribute att = TupleDescAttr(desc, i);

				if (!att->attisdropped)
					why = paxos_object_collation_is_shared(att->attcollation)
							  ? type_trouble(att->atttypid, seen)
							  : "nodes may order its values differently";
			}
			ReleaseTupleDesc(desc);
			return why;
		}
		default:
			return NULL;
	}
}

const char *
paxos_object_type_trouble(Oid type)
{
	List *seen = NIL;
	const char *why = type_trouble(type, &seen);

	list_free(seen);
	return why;
}

bool
paxos_use_is_of_trigger_function(const PaxosUse *use)
{
	return use->user.classId == TriggerRelationId && use->used.classId == ProcedureRelationId &&
		   paxos_trigger_form(use->user.objectId)->tgfoid == use->used.objectId;
}

bool
paxos_uses_may_be_local(const List *uses)
{
	bool any = false;
	ListCell *lc;

	foreach (lc, uses)
	{
		const PaxosUse *use = lfirst(lc);
		int64 id;

		if (paxos_use_is_of_trigger_function(use))
			any = true;
		else if (paxos_object_place(&use->user, &id) != PAXOS_PLACE_LOCAL)
			return false;
	}
	return any;
}
