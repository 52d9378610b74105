/*
 * dependents.c
 *	  Objects of this node alone must not depend on consensus tables, nor go away with them unseen.
 *
 * DROP TABLE, decided for all nodes, would be refused on the one that has a view over the table; a
 * foreign key, rule, policy or trigger would change what a command does on one node and not on the
 * others (protocol.md § 6).  The object access hook hears of everything that a statement makes, alters
 * or drops; what it has made is looked at when the statement has ended.
 *
 * State: what the statements of this transaction have touched.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/transam.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/objectaccess.h"
#include "catalog/objectaddress.h"
#include "catalog/pg_attrdef.h"
#include "catalog/pg_class.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_depend.h"
#include "catalog/pg_extension.h"
#include "catalog/pg_inherits.h"
#include "catalog/pg_largeobject.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_operator.h"
#include "catalog/pg_policy.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_publication.h"
#include "catalog/pg_publication_rel.h"
#include "catalog/pg_rewrite.h"
#include "catalog/pg_trigger.h"
#include "catalog/pg_type.h"
#include "commands/extension.h"
#include "miscadmin.h"
#include "postmaster/bgworker.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

#include "convert/obstacles.h"
#include "ddl/bindings/altered_built_in.h"
#include "ddl/bindings/binding.h"
#include "ddl/apply/definition.h"
#include "ddl/bindings/members_built_ins.h"
#include "extensions/apply.h"
#include "ddl/apply/names.h"
#include "tables/extension_member.h"
#include "roles/catalog_write.h"
#include "ddl/apply/temporary.h"
#include "base/own_objects.h"
#include "base/require.h"
#include "base/shmem.h"
#include "base/stand_aside.h"
#include "base/utility.h"
#include "convert/conversion_lock.h"
#include "ddl/origin/members.h"
#include "ddl/origin/object.h"
#include "hooks/dependents.h"
#include "guard/install.h"
#include "gate/user_code.h"
#include "session/yield.h"
#include "tables/cascade.h"
#include "gate/function_objects.h"
#include "tables/foreign_key.h"
#include "tables/matview.h"
#include "tables/object.h"
#include "ddl/catalog/object_use.h"
#include "tables/owned_sequences.h"
#include "ddl/bindings/reparse.h"
#include "tables/restriction.h"
#include "tables/stored_tree.h"
#include "tables/table.h"
#include "utils/regproc.h"
#include "writeset/beside.h"

/* An object that a statement of this transaction has made or altered, and that has not been checked. */
typedef struct Touched
{
	ObjectAddress object;
	uint64 number; /* ascending */
	SubTransactionId subtransaction;
} Touched;

static List *touched = NIL;
static uint64 n_touched = 0;
static bool check_at_commit = false;

/* The extension is being dropped: its consensus tables may go. */
bool paxos_dropping_extension = false;

bool paxos_local_statement = false;

/* ------------------------------------------------------------------
 * New objects that depend on a consensus table
 * ------------------------------------------------------------------
 */

/* The consensus table behind an object that something refers to.  A snapshot also replaces the TOAST tables of internal ones. */
static Oid
consensus_behind(Oid class_id, Oid object_id)
{
	if (class_id == RelationRelationId)
	{
		Oid toasted = paxos_table_of_toast(object_id);
		Oid table = paxos_consensus_owner(OidIsValid(toasted) ? toasted : object_id);

		if (OidIsValid(toasted) && paxos_is_own_object(RelationRelationId, toasted))
			return toasted;
		return OidIsValid(table) ? table : paxos_sequence_object_table(object_id);
	}
	if (class_id == TypeRelationId)
	{
		Oid element = get_element_type(object_id);
		Oid relid = get_typ_typrelid(OidIsValid(element) ? element : object_id);

		return OidIsValid(relid) ? paxos_consensus_owner(relid) : InvalidOid;
	}
	return InvalidOid;
}

/*
 * The table that something is part of: as a relation, a trigger, a constraint, a
 * policy or a default (DROP FUNCTION CASCADE would take them along).
 */
static Oid
table_of_part(Oid class_id, Oid object_id)
{
	Oid catalog_index;
	AttrNumber number;
	Relation catalog;
	ScanKeyData key;
	SysScanDesc scan;
	HeapTuple tuple;
	Oid table = InvalidOid;

	switch (class_id)
	{
		case RelationRelationId:
			return paxos_consensus_owner(object_id);
		case PolicyRelationId:
			return paxos_policy_table(object_id);
		case TriggerRelationId:
			catalog_index = TriggerOidIndexId;
			number = Anum_pg_trigger_oid;
			break;
		case ConstraintRelationId:
			catalog_index = ConstraintOidIndexId;
			number = Anum_pg_constraint_oid;
			break;
		case AttrDefaultRelationId:
			catalog_index = AttrDefaultOidIndexId;
			number = Anum_pg_attrdef_oid;
			break;
		default:
			return InvalidOid;
	}
	catalog = table_open(class_id, AccessShareLock);
	ScanKeyInit(&key, number, BTEqualStrategyNumber, F_OIDEQ, ObjectIdGetDatum(object_id));
	scan = systable_beginscan(catalog, catalog_index, true, NULL, 1, &key);
	tuple = systable_getnext(scan);
	if (HeapTupleIsValid(tuple))
		table = class_id == TriggerRelationId ? ((Form_pg_trigger) GETSTRUCT(tuple))->tgrelid
				: class_id == ConstraintRelationId
					? ((Form_pg_constraint) GETSTRUCT(tuple))->conrelid
					: ((Form_pg_attrdef) GETSTRUCT(tuple))->adrelid;
	systable_endscan(scan);
	table_close(catalog, AccessShareLock);
	return OidIsValid(table) ? paxos_consensus_owner(table) : InvalidOid;
}

/* The position of the first entry with this number or a later one. */
static int
first_since(uint64 number)
{
	int i = list_length(touched);

	while (i > 0 && ((Touched *) list_nth(touched, i - 1))->number >= number)
		i--;
	return i;
}

/* A consensus table that a function depends on, or InvalidOid. */
static Oid
table_used_by(Oid function)
{
	Relation depend = table_open(DependRelationId, AccessShareLock);
	ScanKeyData key[2];
	SysScanDesc scan;
	HeapTuple tuple;
	Oid table = InvalidOid;

	ScanKeyInit(&key[0], Anum_pg_depend_classid, BTEqualStrategyNumber, F_OIDEQ,
				ObjectIdGetDatum(ProcedureRelationId));
	ScanKeyInit(&key[1], Anum_pg_depend_objid, BTEqualStrategyNumber, F_OIDEQ,
				ObjectIdGetDatum(function));
	scan = systable_beginscan(depend, DependDependerIndexId, true, NULL, 2, key);
	while (!OidIsValid(table) && HeapTupleIsValid(tuple = systable_getnext(scan)))
	{
		Form_pg_depend d = (Form_pg_depend) GETSTRUCT(tuple);

		table = consensus_behind(d->refclassid, d->refobjid);
	}
	systable_endscan(scan);
	table_close(depend, AccessShareLock);
	return table;
}

static bool
is_unused_temporary_function(Oid class_id, Oid object_id)
{
	ObjectAddress function;

	ObjectAddressSet(function, class_id, object_id);
	return paxos_is_temporary_function(class_id, object_id) &&
		   paxos_object_uses(list_make1(&function)) == NIL;
}

/* It gives way to DDL (ddl/apply/temporary.c). */
static bool
is_query_of_temporary_view(const FormData_pg_depend *d)
{
	ObjectAddress rule = {d->classid, d->objid, 0};

	return d->classid == RewriteRelationId && paxos_temporary_gives_way(&rule);
}

/* So does this.  An identity is dropped in more ways than ddl/apply/temporary.c knows of. */
static bool
is_temporary_use_of_sequence(const FormData_pg_depend *d)
{
	ObjectAddress user = {d->classid, d->objid, 0};
	Oid table;
	int32 column;

	return d->refclassid == RelationRelationId &&
		   get_rel_relkind(d->refobjid) == RELKIND_SEQUENCE &&
		   sequenceIsOwned(d->refobjid, DEPENDENCY_AUTO, &table, &column) &&
		   paxos_temporary_gives_way(&user);
}

/*
 * A temporary function is dropped with the table (ddl/apply/statement.c), so it may depend on the table as a whole.  One
 * that depends on a column, constraint, index or sequence would make ALTER TABLE fail on this node.  Nothing may depend
 * on such a function in turn, or the learner would wait for its lock.  A publication merely lists the table.
 */
static Oid
table_held_by(const FormData_pg_depend *d)
{
	Oid table = d->refclassid == ConstraintRelationId
					? table_of_part(d->refclassid, d->refobjid)
					: consensus_behind(d->refclassid, d->refobjid);
	bool whole = d->refclassid == TypeRelationId || (d->refobjid == table && d->refobjsubid == 0);

	if (paxos_is_temporary_function(d->refclassid, d->refobjid))
		return table_used_by(d->refobjid);
	if ((is_query_of_temporary_view(d) && (d->refobjid == table || whole)) ||
		is_temporary_use_of_sequence(d) ||
		paxos_is_temporary_column(&(ObjectAddress){d->classid, d->objid, d->objsubid}))
		return InvalidOid;
	if (!OidIsValid(table) || !whole)
		return table;
	if ((d->classid == PublicationRelRelationId && d->deptype == DEPENDENCY_AUTO) ||
		is_unused_temporary_function(d->classid, d->objid))
		return InvalidOid;
	return table;
}

/* The relation that is referred to, itself or by its row type, or InvalidOid. */
static Oid
relation_referred_to(const FormData_pg_depend *d)
{
	Oid id = d->refobjid;

	if (d->refclassid == TypeRelationId)
		return get_typ_typrelid(type_is_array(id) ? get_element_type(id) : id);
	return d->refclassid == RelationRelationId ? id : InvalidOid;
}

/* Could table_held_by() object once the database, or a table, has been converted? */
static bool
may_hold_converted(const FormData_pg_depend *d)
{
	Oid relid;

	if ((d->deptype != DEPENDENCY_NORMAL && !paxos_is_from_of_trigger(d)) ||
		d->refobjid < FirstNormalObjectId)
		return false;
	if (d->refclassid != TypeRelationId && d->refclassid != RelationRelationId)
		return d->refclassid == ConstraintRelationId ||
			   paxos_is_temporary_function(d->refclassid, d->refobjid);
	relid = relation_referred_to(d);
	if (!OidIsValid(relid) || paxos_is_temporary_relation(relid))
		return false;
	switch (get_rel_relkind(relid))
	{
		case RELKIND_RELATION:
		case RELKIND_PARTITIONED_TABLE:
		case RELKIND_MATVIEW:
			return !is_query_of_temporary_view(d);
		case RELKIND_INDEX:
		case RELKIND_PARTITIONED_INDEX:
		case RELKIND_SEQUENCE:
		case RELKIND_TOASTVALUE:
			return true;
		default:
			return false;
	}
}

/* A conversion would not see a dependent that is not committed yet. */
static void
await_conversions(const FormData_pg_depend *d)
{
	Oid relid = relation_referred_to(d);

	paxos_conversion_await(true);
	if (OidIsValid(relid))
		paxos_conversion_lock_dependents(relid, RowExclusiveLock);
}

static void
check_dependencies(ObjectAddress object)
{
	Relation depend = table_open(DependRelationId, AccessShareLock);
	ScanKeyData key[2];
	SysScanDesc scan;
	HeapTuple tuple;

	ScanKeyInit(&key[0], Anum_pg_depend_classid, BTEqualStrategyNumber, F_OIDEQ,
				ObjectIdGetDatum(object.classId));
	ScanKeyInit(&key[1], Anum_pg_depend_objid, BTEqualStrategyNumber, F_OIDEQ,
				ObjectIdGetDatum(object.objectId));
	scan = systable_beginscan(depend, DependDependerIndexId, true, NULL, 2, key);
	while (HeapTupleIsValid(tuple = systable_getnext(scan)))
	{
		Form_pg_depend d = (Form_pg_depend) GETSTRUCT(tuple);
		Oid table;

		if (may_hold_converted(d))
			await_conversions(d);
		table = table_held_by(d);
		if (OidIsValid(table))
			ereport(
				ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("%s would depend on consensus table \"%s\"",
						getObjectDescription(&object, false), get_rel_name(table)),
				 errdetail("A local object that depends on the table would make DDL on the table "
						   "behave differently between nodes."),
				 errhint("Query the table itself.  Views and materialized views that combine it "
						 "with local tables, and foreign keys from local tables to it are not "
						 "supported.")));
	}
	systable_endscan(scan);
	table_close(depend, AccessShareLock);
}

/* PostgreSQL links the two operators, so this node alone would call the local one in place of the replicated one. */
static void
check_partner(Oid created, Oid partner, const char *kind)
{
	if (OidIsValid(partner) && paxos_object_id(OperatorRelationId, partner) != 0)
		ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						errmsg("local operator %s cannot have a replicated %s",
							   format_operator(created), kind),
						errhint("Create it with paxos.ddl = 'all'.")));
}

static void
check_partners(const ObjectAddress *object)
{
	if (object->classId != OperatorRelationId ||
		paxos_object_id(OperatorRelationId, object->objectId) != 0)
		return;
	check_partner(object->objectId, get_negator(object->objectId), "negator");
	check_partner(object->objectId, get_commutator(object->objectId), "commutator");
}

/* The name in a local CREATE TRIGGER or RULE can have come to mean a replicated view. */
static void
check_relation_of(const ObjectAddress *object)
{
	if ((object->classId == TriggerRelationId || object->classId == RewriteRelationId) &&
		!creating_extension && getObjectIdentity(object, true) != NULL)
		paxos_object_refuse_change(RelationRelationId, paxos_object_relation(object), false);
}

/* A default is announced by its column. */
static void
check_object(ObjectAddress object)
{
	if (object.classId == AttrDefaultRelationId)
		ObjectAddressSet(object, AttrDefaultRelationId,
						 GetAttrDefaultOid(object.objectId, object.objectSubId));
	check_dependencies(object);
	check_partners(&object);
	check_relation_of(&object);

	/* PostgreSQL renames an array type to make room for a new relation or type. */
	if (object.classId == TypeRelationId && type_is_array(object.objectId) &&
		paxos_is_on_all_nodes(object.classId, object.objectId))
		paxos_array_types_leave_functions();

	/* It can be converted or copied later. */
	paxos_reparse_check_fields((Node *) paxos_stored_trees(&object));
}

/* CREATE PUBLICATION does not announce its entries, whose row filters have dependencies. */
static void
check_publication(const ObjectAddress *publication)
{
	ListCell *lc;

	foreach (lc, paxos_object_parts(publication))
		check_object(*(ObjectAddress *) lfirst(lc));
}

/* For a table that is being converted.  The entries of publications are obstacles by themselves (convert/inventory.c). */
static void
check_table(Oid relid)
{
	List *parts = NIL;
	ListCell *lc;

	foreach (lc, paxos_table_parts(relid))
		parts = list_concat(parts, paxos_object_parts(lfirst(lc)));
	foreach (lc, paxos_object_uses(parts))
	{
		ObjectAddress user = ((PaxosUse *) lfirst(lc))->user;
		int64 id;

		/* A node that joins binds the members of extensions to their tables again (extensions/replace.c). */
		if (OidIsValid(paxos_extension_of(RelationRelationId, relid)) &&
			OidIsValid(paxos_extension_of(user.classId, user.objectId)))
			continue;
		if (user.classId != PublicationRelRelationId &&
			paxos_object_place(&user, &id) == PAXOS_PLACE_LOCAL)
			check_dependencies(user);
	}
}

/* Does it commit a new index or constraint long before it ends? */
static bool
commits_early(const Node *statement)
{
	const AlterTableCmd *cmd;

	if (!IsA(statement, AlterTableStmt) || ((const AlterTableStmt *) statement)->cmds == NIL)
		return IsA(statement, IndexStmt) && ((const IndexStmt *) statement)->concurrent;
	cmd = linitial(((const AlterTableStmt *) statement)->cmds);
	return cmd->subtype == AT_DetachPartition && castNode(PartitionCmd, cmd->def)->concurrent;
}

uint64
paxos_dependents_begin(const Node *statement)
{
	check_at_commit |= commits_early(statement);
	return n_touched;
}

/*
 * The objects of an outer statement are left to that.  Its functions could catch the error, and its dependencies may
 * not have been recorded yet.
 */
void
paxos_dependents_check(uint64 began)
{
	if (touched == NIL || !IsTransactionState() || IsAbortedTransactionBlockState())
		return;
	CommandCounterIncrement();
	for (int i = first_since(began); i < list_length(touched); i++)
	{
		const Touched *entry = list_nth(touched, i);

		if (entry->object.classId == PublicationRelationId)
			check_publication(&entry->object);
		else
			check_object(entry->object);
	}
	touched = list_truncate(touched, first_since(began));
}

static void
touch(Oid class_id, Oid object_id, int sub_id)
{
	MemoryContext old = MemoryContextSwitchTo(TopTransactionContext);
	Touched *entry = palloc(sizeof(Touched));

	ObjectAddressSubSet(entry->object, class_id, object_id, sub_id);
	entry->number = n_touched++;
	entry->subtransaction = GetCurrentSubTransactionId();
	touched = lappend(touched, entry);
	MemoryContextSwitchTo(old);
}

/* A local statement must not take from an index what the body of its function names.  A superuser may be repairing it. */
static void
check_extension_member(Oid class_id, Oid object_id)
{
	Oid extension;

	if (creating_extension || superuser() || class_id == LargeObjectRelationId)
		return;
	extension = getExtensionOfObject(class_id, object_id);
	if (OidIsValid(extension))
		paxos_extension_check_not_named(extension);
}

/* The link would be on this node only, which could then neither send a snapshot nor apply all DDL on the foreign table. */
static void
check_inheritance(Oid relid)
{
	if (get_rel_relkind(relid) == RELKIND_FOREIGN_TABLE &&
		paxos_object_id(RelationRelationId, relid) != 0)
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("partitioning and inheritance are not supported for replicated foreign "
						"table \"%s\"",
						get_rel_name(relid)),
				 errhint("Use a view with UNION ALL, or create the foreign table after SET "
						 "paxos.ddl = tables.")));
}

/* PostgreSQL lets any role "give" a schema to its owner.  The caches do not see the current command's change yet. */
static bool
schema_has_changed(Oid schema)
{
	HeapTuple before = SearchSysCacheCopy1(NAMESPACEOID, ObjectIdGetDatum(schema));
	HeapTuple after =
		paxos_catalog_row(paxos_key_of_object(NamespaceRelationId, schema), SnapshotSelf);

	return before == NULL || after == NULL ||
		   memcmp(GETSTRUCT(before), GETSTRUCT(after),
				  offsetof(FormData_pg_namespace, nspowner) + sizeof(Oid)) != 0;
}

static pg_noinline void
note_change(ObjectAccessType access, Oid class_id, Oid object_id, int sub_id, void *arg)
{
	if (((paxos_applying && MyBgworkerEntry != NULL) || paxos_binding_in_step) &&
		(access == OAT_POST_CREATE || access == OAT_POST_ALTER))
	{
		paxos_binding_note(class_id, object_id, sub_id);
		if (access == OAT_POST_CREATE && sub_id == 0)
			paxos_binding_note_defined(class_id, object_id);
	}
	if (access == OAT_DROP && sub_id == 0)
		paxos_ddl_note_drop(class_id, object_id, ((ObjectAccessDrop *) arg)->dropflags);
	if (access == OAT_DROP && class_id == TriggerRelationId)
		paxos_matview_release_trigger(object_id);

	/* paxos_schema_keep_name() needs this lock, which PostgreSQL does not always take. */
	if (access == OAT_POST_ALTER && class_id == NamespaceRelationId && paxos_extension_here() &&
		schema_has_changed(object_id))
	{
		paxos_lock_object_for_apply(class_id, object_id, AccessExclusiveLock);
		if (paxos_shared != NULL && !paxos_cluster_is_elsewhere())
			pg_atomic_write_u32(&paxos_shared->schema_altered_by, GetTopTransactionId());
	}
	if (paxos_applying || IsBinaryUpgrade || !IsNormalProcessingMode() ||
		(access != OAT_POST_CREATE && access != OAT_POST_ALTER && access != OAT_DROP) ||
		!paxos_extension_here())
		return;
	if (access != OAT_DROP)
		paxos_install_check_schema(class_id, object_id);
	if (paxos_trying)
		return;

	paxos_beside_changed();
	if (access == OAT_DROP)
	{
		ObjectAccessDrop *drop = arg;
		bool is_internal = drop && (drop->dropflags & PERFORM_DELETION_INTERNAL) != 0;
		Oid table;

		/* Through a member of it, the cascade of ON COMMIT DROP would reach whatever uses an extension. */
		if (is_internal && class_id == ExtensionRelationId &&
			(drop->dropflags & PERFORM_DELETION_SKIP_EXTENSIONS) == 0)
			ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
							errmsg("cannot drop extension \"%s\" with a temporary table",
								   get_extension_name(object_id)),
							errdetail("A member of the extension depends on the table."),
							errhint("Use ALTER EXTENSION ... DROP for that member.")));

		/* Internal: the old copy after a rewrite (VACUUM FULL), a temporary table. */
		if (paxos_dropping_extension || is_internal)
			return;
		if (class_id == ExtensionRelationId && paxos_extension_id(object_id) != 0)
			ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
							errmsg("cannot drop extension \"%s\" this way: it exists on every node",
								   get_extension_name(object_id)),
							errhint("Use DROP EXTENSION.")));
		paxos_object_refuse_change(class_id, object_id, true);
		check_extension_member(class_id, object_id);
		table = table_of_part(class_id, object_id);
		if (OidIsValid(table))
			ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
							errmsg("cannot drop %sconsensus table \"%s\" this way",
								   object_id == table && sub_id == 0 ? "" : "a part of ",
								   get_rel_name(table)),
							errhint("Use DROP TABLE in a separate statement.")));
		return;
	}

	if (access == OAT_POST_ALTER && class_id == InheritsRelationId)
	{
		check_inheritance(object_id);
		check_inheritance(((ObjectAccessPostAlter *) arg)->auxiliary_id);
	}
	if (paxos_local_statement || paxos_in_own_script())
		return;

	/* A sequence gets the owner and the schema of its table, without being named. */
	if (access == OAT_POST_ALTER &&
		(class_id != RelationRelationId ||
		 (!creating_extension && get_rel_relkind(object_id) == RELKIND_SEQUENCE)))
		paxos_object_refuse_change(class_id, object_id, false);

	/* CREATE OR REPLACE reports a function as created.  One that is really new is not visible yet. */
	if (access == OAT_POST_CREATE && class_id == ProcedureRelationId &&
		SearchSysCacheExists1(PROCOID, ObjectIdGetDatum(object_id)))
		paxos_object_refuse_change(class_id, object_id, false);
	if (access == OAT_POST_CREATE && class_id == ConstraintRelationId)
		paxos_object_refuse_change(class_id, object_id, false);
	if (access == OAT_POST_ALTER && class_id == RelationRelationId)
	{
		ObjectAccessPostAlter *alter = arg;
		Oid table = paxos_consensus_owner(object_id);

		/* REASSIGN OWNED and the like come by without naming the table. */
		if (OidIsValid(table) && !(alter && alter->is_internal))
			paxos_refuse(table, "a schema change or a change of owner", NULL);
	}
	/* A large object depends on nothing, and one statement may make millions. */
	if (class_id != LargeObjectRelationId)
		touch(class_id, object_id, class_id == AttrDefaultRelationId ? sub_id : 0);
}

void
paxos_dependents_access(ObjectAccessType access, Oid class_id, Oid object_id, int sub_id, void *arg)
{
	if (access == OAT_NAMESPACE_SEARCH &&
		((ObjectAccessNamespaceSearch *) arg)->ereport_on_violation)
		paxos_install_check_search(object_id);
	else if (access == OAT_FUNCTION_EXECUTE)
		paxos_user_code_check_function(object_id);
	else if (access != OAT_NAMESPACE_SEARCH)
		note_change(access, class_id, object_id, sub_id, arg);
}

void
paxos_dependents_before_commit(void)
{
	if (check_at_commit)
		paxos_dependents_check(0);
}

void
paxos_dependents_forget(void)
{
	touched = NIL; /* the memory goes with the transaction */
	check_at_commit = false;
}

/* A subtransaction that rolls back takes its own objects with it, and no others. */
void
paxos_dependents_at_rollback(SubTransactionId ended)
{
	while (touched != NIL && ((Touched *) llast(touched))->subtransaction >= ended)
		touched = list_delete_last(touched);
}

void
paxos_dependents_install(void)
{
	paxos_check_local_dependents = check_table;
	paxos_require_cast = paxos_ddl_require_cast;
	paxos_ask_for_built_ins = paxos_members_compare_built_ins;
	paxos_lock_schema_with = paxos_lock_object_for_apply;
}
