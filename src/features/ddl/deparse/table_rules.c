/*
 * table_rules.c
 *	  What a table may consist of to exist on every node: types, collations, expressions, and the objects
 *	  that it uses.
 *
 * No state.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/sysattr.h"
#include "access/table.h"
#include "access/transam.h"
#include "catalog/dependency.h"
#include "catalog/index.h"
#include "catalog/objectaddress.h"
#include "catalog/partition.h"
#include "catalog/pg_am.h"
#include "catalog/pg_attrdef.h"
#include "catalog/pg_collation.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_depend.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_policy.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_trigger.h"
#include "catalog/pg_type.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "utils/acl.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/partcache.h"
#include "utils/rel.h"
#include "utils/syscache.h"
#include "utils/typcache.h"

#include "base/address_list.h"
#include "base/compat.h"
#include "base/error.h"
#include "command/command.h"
#include "ddl/bindings/altered_built_in.h"
#include "ddl/bindings/reparse.h"
#include "ddl/catalog/object_order.h"
#include "ddl/catalog/object_use.h"
#include "ddl/catalog/row_type.h"
#include "ddl/deparse/suspect.h"
#include "ddl/deparse/table.h"
#include "ddl/deparse/table_rules.h"
#include "gate/index_code_check.h"
#include "tables/cascade.h"
#include "tables/composite.h"
#include "tables/constraint.h"
#include "tables/extension_member.h"
#include "tables/object.h"
#include "tables/origin_only.h"
#include "tables/pending_index.h"
#include "tables/stored_tree.h"
#include "tables/table.h"
#include "values/expression_rules.h"
#include "values/position.h"

void
paxos_ddl_not_supported(const char *what, const char *hint)
{
	ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					errmsg("%s is not supported for a consensus table", what),
					hint ? errhint("%s", hint) : 0));
}

/* ------------------------------------------------------------------
 * What a definition may contain
 * ------------------------------------------------------------------
 */

void
paxos_ddl_check_column_name(const char *name)
{
	static const char prefix[] = "........pg.dropped.";

	if (strncmp(name, prefix, strlen(prefix)) == 0)
		ereport(ERROR,
				(errcode(ERRCODE_RESERVED_NAME), errmsg("column name \"%s\" is reserved", name),
				 errdetail("A node that loads a snapshot would take it for a dropped column."),
				 errhint("Choose another name.")));
}

void
paxos_ddl_check_column_names(Oid relid)
{
	Relation rel = table_open(relid, AccessShareLock);

	for (int i = 0; i < RelationGetNumberOfAttributes(rel); i++)
	{
		Form_pg_attribute att = TupleDescAttr(RelationGetDescr(rel), i);

		if (!att->attisdropped)
			paxos_ddl_check_column_name(NameStr(att->attname));
	}
	table_close(rel, AccessShareLock);
}

void
paxos_ddl_check_collation(const char *column, Oid collation)
{
	if (!paxos_object_collation_is_shared(collation))
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("collation \"%s\" of column \"%s\" is not supported for a consensus table",
						get_collation_name(collation), column),
				 errdetail("Other nodes may lack it."),
				 errhint("Use a collation of schema pg_catalog, or one that was made with "
						 "CREATE COLLATION in a replicated database.")));
}

bool
paxos_ddl_need_collation(PaxosDdlOp *op, Oid class_id, Oid object_id)
{
	if (class_id != CollationRelationId || !paxos_is_system_collation(object_id))
		return false;
	op->collations = list_append_unique_oid(op->collations, object_id);
	return true;
}

bool
paxos_ddl_need_object(PaxosDdlOp *op, const ObjectAddress *other)
{
	Oid extension = paxos_extension_of(other->classId, other->objectId);
	int64 id;

	if (paxos_ddl_need_collation(op, other->classId, other->objectId) ||
		other->objectId < FirstNormalObjectId)
		return true;
	if (paxos_extension_trusted(other->classId, other->objectId))
	{
		op->extensions = list_append_unique_oid(op->extensions, extension);
		return true;
	}
	if (paxos_object_place(other, &id) != PAXOS_PLACE_OBJECT)
		return false;
	paxos_object_need_use(op, id);
	return true;
}

/* The table has no dependency on a collation inside a column's type, nor on a pinned one such as "unicode". */
static void
need_collations_within(PaxosDdlOp *op, Oid row_type)
{
	ListCell *lc;

	foreach (lc, paxos_types_within(row_type))
	{
		TupleDesc desc;

		if (get_typtype(lfirst_oid(lc)) == TYPTYPE_RANGE)
			(void) paxos_ddl_need_collation(op, CollationRelationId,
											get_range_collation(lfirst_oid(lc)));
		if (get_typtype(lfirst_oid(lc)) != TYPTYPE_COMPOSITE)
			continue;
		desc = lookup_rowtype_tupdesc_copy(lfirst_oid(lc), -1);
		for (int i = 0; i < desc->natts; i++)
		{
			if (!TupleDescAttr(desc, i)->attisdropped)
				(void) paxos_ddl_need_collation(op, CollationRelationId,
												TupleDescAttr(desc, i)->attcollation);
		}
	}
}

static bool
is_plain_default(const FormData_pg_depend *d)
{
	ObjectAddress column;

	if (d->classid != AttrDefaultRelationId)
		return false;
	column = GetAttrDefaultColumnAddress(d->objid);
	return get_attgenerated(column.objectId, (AttrNumber) column.objectSubId) == '\0';
}

static bool
is_sequence(const ObjectAddress *object)
{
	return object->classId == RelationRelationId &&
		   get_rel_relkind(object->objectId) == RELKIND_SEQUENCE;
}

static bool
is_attribute(const ObjectAddress *object)
{
	return object->classId == RelationRelationId &&
		   get_rel_relkind(object->objectId) == RELKIND_COMPOSITE_TYPE;
}

/* 0 for anything but a constraint. */
static char
constraint_type(Oid class_id, Oid object_id)
{
	HeapTuple tuple = class_id == ConstraintRelationId
						  ? SearchSysCacheCopy1(CONSTROID, ObjectIdGetDatum(object_id))
						  : NULL;

	return tuple != NULL ? ((Form_pg_constraint) GETSTRUCT(tuple))->contype : '\0';
}

/* Is it a partitioned table above this one, or a part of that? */
static bool
is_above(const FormData_pg_depend *d, Oid table)
{
	return d->refclassid == RelationRelationId && get_rel_relispartition(table) &&
		   list_member_oid(get_partition_ancestors(table), paxos_consensus_owner(d->refobjid));
}

/* Every node prepares the constraints of a new column's domain, for which their functions must be as they were tried. */
static void
need_all(PaxosDdlOp *op, int64 id)
{
	ListCell *lc;

	foreach (lc, paxos_object_order(list_make1(&id)))
		paxos_object_need(op, ((PaxosOrderedObject *) lfirst(lc))->id);
}

/* Parents are checked where a table gets them (ddl/origin/inheritance.c). */
static bool
is_inheritance(const FormData_pg_depend *d)
{
	return d->classid == RelationRelationId && d->refclassid == RelationRelationId &&
		   d->deptype == DEPENDENCY_NORMAL && get_rel_relkind(d->objid) == RELKIND_RELATION;
}

/* A column can draw from its own sequence.  A default that is just nextval() is set when all tables exist. */
static bool
may_name_sequence(Oid attrdef, Oid sequence)
{
	ObjectAddress column = GetAttrDefaultColumnAddress(attrdef);
	Relation rel = table_open(column.objectId, AccessShareLock);
	Oid table;
	int32 attnum;
	bool may = paxos_default_sequence(rel, (AttrNumber) column.objectSubId) == sequence ||
			   (sequenceIsOwned(sequence, DEPENDENCY_AUTO, &table, &attnum) &&
				table == column.objectId && attnum == column.objectSubId);

	table_close(rel, AccessShareLock);
	return may;
}

/*
 * Of a dependency on a part of the table, or of a partitioned table above it.  An expression cannot name the table, its row
 * type or an index: a snapshot creates the table in another schema, and the indexes later.
 */
static void
check_reference(const FormData_pg_depend *d, const char *table)
{
	ObjectAddress used = {d->refclassid, d->refobjid, 0};
	bool in_default = d->classid == AttrDefaultRelationId;
	bool in_check = constraint_type(d->classid, d->objid) == CONSTRAINT_CHECK;

	if (d->deptype != DEPENDENCY_NORMAL || d->refobjsubid != 0)
		return;
	if (d->refclassid != TypeRelationId &&
		(d->refclassid != RelationRelationId || !(in_default || in_check)))
		return;
	if (!in_default || !is_sequence(&used) || !may_name_sequence(d->objid, d->refobjid))
		paxos_ddl_not_supported(psprintf("an expression that names %s, or a part of it,", table),
								NULL);
}

/* In an index or a partition key.  A change of the columns would change its value, and nothing is rebuilt for that. */
static void
refuse_whole_row(const ObjectAddress *relation, const char *where)
{
	Bitmapset *columns = NULL;

	pull_varattnos((Node *) paxos_stored_trees(relation), 1, &columns);
	if (bms_is_member(InvalidAttrNumber - FirstLowInvalidHeapAttributeNumber, columns))
		paxos_ddl_not_supported(psprintf("a whole-row reference in %s", where),
								"Pass the columns that the expression needs instead of the row.");
}

static bool
is_closed_to(Oid function, void *role)
{
	return PaxosFunctionAclCheck(function, *(Oid *) role) != ACLCHECK_OK;
}

static bool
calls_closed_function(Node *node, Oid *role)
{
	return node != NULL && (check_functions_in_node(node, is_closed_to, role) ||
							expression_tree_walker(node, calls_closed_function, role));
}

/* PostgreSQL checks EXECUTE at the first row, and the trial has none.  So the origin has to build such an index first. */
static bool
owner_lacks_execute(const ObjectAddress *index)
{
	Oid owner = paxos_object_owner(index);

	return calls_closed_function((Node *) paxos_stored_trees(index), &owner);
}

static void
check_column_types(Oid relid)
{
	Relation rel = table_open(relid, NoLock);

	/* Only values that a session sends are checked (values/value_check.c). */
	for (int i = 0; i < RelationGetNumberOfAttributes(rel); i++)
	{
		Form_pg_attribute att = TupleDescAttr(RelationGetDescr(rel), i);

		if (att->atttypid == REGCONFIGOID && att->attgenerated != '\0')
			paxos_ddl_not_supported("a generated column of type regconfig", "Use a trigger.");
	}
	table_close(rel, NoLock);
}

/* The others have statements of their own, which check them. */
static bool
is_in_definition(const ObjectAddress *part)
{
	char type = constraint_type(part->classId, part->objectId);

	if (part->classId == RelationRelationId)
		return !paxos_index_is_pending(part->objectId) &&
			   paxos_object_id(part->classId, part->objectId) == 0;
	if (part->classId == ConstraintRelationId)
		return type != CONSTRAINT_FOREIGN && type != CONSTRAINT_TRIGGER;
	return part->classId == TypeRelationId || part->classId == AttrDefaultRelationId;
}

/* Returns false if it is no replicated object that a table can use there. */
static bool
need_replicated(PaxosDdlOp *op, const FormData_pg_depend *d)
{
	ObjectAddress other = {d->refclassid, d->refobjid, d->refobjsubid};
	ObjectAddress object;
	int64 altered;
	int64 id;

	if (paxos_object_place(&other, &id) != PAXOS_PLACE_OBJECT ||
		(d->refclassid == RelationRelationId && !is_attribute(&other) &&
		 !(is_sequence(&other) && is_plain_default(d))))
		return false;

	/* A snapshot creates it after the tables, and then sets the defaults that call it. */
	if (paxos_object_of_id(id, &object, &altered) && paxos_object_late(&object) &&
		(d->refclassid != ProcedureRelationId || !is_plain_default(d)))
		ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						errmsg("%s cannot be used by a consensus table",
							   getObjectDescription(&other, false)),
						errdetail("It refers to a consensus table itself.")));
	paxos_object_need_use(op, id);
	if (d->refclassid == TypeRelationId && paxos_type_is_origin_only(d->refobjid))
		need_all(op, id);
	return true;
}

/* A dependency on something outside of the table and its hierarchy. */
static void
need_other(PaxosDdlOp *op, const FormData_pg_depend *d)
{
	ObjectAddress other = {d->refclassid, d->refobjid, d->refobjsubid};
	Oid extension;
	int64 id;

	if (need_replicated(op, d) || d->refclassid == NamespaceRelationId)
		return;

	/* A member could have the library without the script that makes the function. */
	if (d->refclassid == ProcedureRelationId && paxos_is_position(d->refobjid) &&
		is_plain_default(d))
	{
		op->extensions = list_append_unique_oid(op->extensions,
												getExtensionOfObject(d->refclassid, d->refobjid));
		return;
	}
	if (!is_sequence(&other) && paxos_object_place(&other, &id) == PAXOS_PLACE_TABLE)
		ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						errmsg("%s cannot be used by a consensus table",
							   getObjectDescription(&other, false)),
						errdetail("A node that joins the cluster creates each table by itself."),
						errhint("Use it in the body of a function instead.")));
	extension = paxos_extension_of(d->refclassid, d->refobjid);
	if (!OidIsValid(extension) || !paxos_extension_trusted(d->refclassid, d->refobjid))
		paxos_ddl_refuse_local(&other);
	op->extensions = list_append_unique_oid(op->extensions, extension);
}

void
paxos_ddl_refuse_local(const ObjectAddress *other)
{
	ereport(ERROR,
			(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			 errmsg("%s cannot be used by a consensus table", getObjectDescription(other, false)),
			 errdetail("It is local to this node."),
			 is_sequence(other)
				 ? errhint("Make the column serial or an identity, create the sequence with "
						   "paxos.ddl = 'all', or attach it to the column with ALTER "
						   "SEQUENCE ... OWNED BY.")
			 : OidIsValid(paxos_extension_of(other->classId, other->objectId))
				 ? paxos_extension_errhint_owner()
				 : errhint("Use objects that are built in, replicated, or part of an "
						   "extension.  Types and functions are replicated with paxos.ddl = "
						   "'all', and other objects in a replicated database.")));
}

/*
 * A table that exists keeps what a conversion has brought: its extension, and defaults from the sequences of other
 * columns.  New defaults are checked when they are written down (ddl/origin/alter_clauses.c).
 */
static bool
may_stay(const FormData_pg_depend *d)
{
	return d->deptype != DEPENDENCY_NORMAL ||
		   (is_plain_default(d) && is_sequence(&(ObjectAddress){d->refclassid, d->refobjid, 0}) &&
			OidIsValid(paxos_consensus_owner(d->refobjid)));
}

/* Is it the row type of a table that a column has, or a field of that?  A snapshot creates such a table earlier. */
static bool
is_of_source(const FormData_pg_depend *d, Oid relid)
{
	Oid source = d->refclassid == TypeRelationId ? paxos_row_type_source(d->refobjid)
				 : d->refclassid == RelationRelationId && d->refobjsubid != 0 &&
						 d->deptype == DEPENDENCY_NORMAL
					 ? d->refobjid
					 : InvalidOid;

	return OidIsValid(source) && list_member_oid(paxos_row_type_sources(relid), source) &&
		   paxos_row_type_trouble(source) == NULL;
}

static void
check_dependency(PaxosDdlOp *op, const FormData_pg_depend *d, Oid relid, const List *parts)
{
	/* What initdb makes is everywhere, such as text search in English. */
	if (paxos_ddl_need_collation(op, d->refclassid, d->refobjid) ||
		d->refobjid < FirstNormalObjectId || d->refclassid == AccessMethodRelationId ||
		is_inheritance(d) || is_of_source(d, relid) || (may_stay(d) && paxos_table_id(relid) != 0))
		return;
	if (paxos_has_address(parts, d->refclassid, d->refobjid))
		check_reference(d, "its own table");
	else if (is_above(d, relid))
		check_reference(d, "the partitioned table");
	else if (d->deptype != DEPENDENCY_PARTITION_PRI)
		need_other(op, d);
}

/* Older minor releases of PostgreSQL 17 and 18 find that no such index matches another, not even itself. */
static bool
can_attach_exclusion_index(void)
{
	Oid equals = InvalidOid;
	IndexInfo probe = {.type = T_IndexInfo, .ii_ExclusionOps = &equals};

	return CompareIndexInfo(&probe, &probe, NULL, NULL, NULL, NULL, NULL);
}

static void
check_partitioned_exclusion(Oid index)
{
	HeapTuple row = SearchSysCacheCopy1(INDEXRELID, ObjectIdGetDatum(index));

	if (row != NULL && ((Form_pg_index) GETSTRUCT(row))->indisexclusion &&
		get_rel_relkind(index) == RELKIND_PARTITIONED_INDEX && !can_attach_exclusion_index())
		ereport(
			ERROR,
			(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			 errmsg(
				 "constraint \"%s\" of a partitioned table cannot be replicated by this release of PostgreSQL",
				 get_rel_name(index)),
			 errdetail(
				 "It cannot attach the indexes of exclusion constraints, so no node could join."),
			 errhint(
				 "Install the latest minor release on all nodes, or add the constraint to each partition.")));
}

static void
check_index(PaxosDdlOp *op, const ObjectAddress *index)
{
	check_partitioned_exclusion(index->objectId);
	refuse_whole_row(index, "an index");
	paxos_check_key_types(index->objectId);
	op->runs_code |= owner_lacks_execute(index);
}

void
paxos_ddl_check_dependencies(PaxosDdlOp *op, Oid relid, const List *suspects)
{
	List *parts = paxos_table_parts(relid);
	ListCell *lc;
	ListCell *ld;

	foreach (lc, parts)
	{
		if (!is_in_definition(lfirst(lc)))
			parts = foreach_delete_current (parts, lc);
	}
	foreach (lc, parts)
	{
		const ObjectAddress *part = lfirst(lc);

		paxos_require_original_built_ins(part, paxos_table_id(relid) != 0);
		paxos_reparse_check_names(part->classId, part->objectId);
		if (paxos_part_names_relation(part, relid))
			paxos_ddl_not_supported("an expression that names its own table, or a part of it,",
									NULL);
		foreach (ld, paxos_dependencies_of(part))
			check_dependency(op, lfirst(ld), relid, parts);
	}
	foreach (lc, parts)
	{
		const ObjectAddress *part = lfirst(lc);
		char kind = part->classId == RelationRelationId ? get_rel_relkind(part->objectId) : '\0';

		paxos_reparse_check_calls(part);
		if (kind == RELKIND_INDEX || kind == RELKIND_PARTITIONED_INDEX)
			check_index(op, part);
		else if (kind == RELKIND_PARTITIONED_TABLE)
			refuse_whole_row(part, "a partition key");
	}
	paxos_ddl_check_column_names(relid);
	paxos_row_types_need(op, relid);
	need_collations_within(op, get_rel_type_id(relid));
	paxos_origin_only_check_domains(relid);
	check_column_types(relid);
	paxos_code_check_table(op, relid);
	paxos_portable_check_table(relid, suspects);
	op->may_take_long |= paxos_portable_table_takes_long(relid);
	foreach (lc, parts)
		paxos_require_original_elsewhere(lfirst(lc));
}
