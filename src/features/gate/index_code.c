/*
 * index_code.c
 *	  Replicated functions and similar objects that every node executes.
 *
 * Each node maintains its own indexes and routes rows to partitions.  Indexes and partition keys are therefore *users*
 * of code that runs in the learner: functions, operators, operator classes, collations and text search objects.  So are
 * range types, and statistics objects, whose expressions the planner simplifies.  The constraints of domains and generated
 * columns are users that call nothing: only origins evaluate them, but any process may simplify them.
 *
 * Installed code (gate/function_rules.c) counts as such code, too, although it is not replicated.
 *
 * Invariant: a user's code does on every node what it has done on the origin.  Its functions qualify
 * (gate/function_rules.c), the table's owner may execute them, and they exist before the tables of a snapshot do.
 * Three rules maintain that:
 *
 *	- Rows reach such a table only in write sets, so the code has first run on the origin (tables/restriction.c).
 *	- DDL that creates or affects a user runs as a transaction.  Its origin checks the user after each statement, and
 *	  rebuilds an index whose values can have changed (gate/origin.c).  An autocommit command that turns out at its
 *	  slot to affect a user has no effect, and is sent again as a transaction (gate/apply.c).
 *	- Such a transaction fails if other DDL affects the same user before it is proposed.
 *
 * So only origins judge, and a judgement may depend on the local state of a node, such as which roles are superusers.
 * Which users there are, and what they need, depends on replicated state alone.
 *
 * State: the users that this transaction has checked; and tables that have none, until their invalidation.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/transam.h"
#include "catalog/partition.h"
#include "catalog/pg_amproc.h"
#include "catalog/pg_attrdef.h"
#include "catalog/pg_cast.h"
#include "catalog/pg_collation.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_depend.h"
#include "catalog/pg_index.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_opclass.h"
#include "catalog/pg_operator.h"
#include "catalog/pg_opfamily.h"
#include "catalog/pg_partitioned_table.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_statistic_ext.h"
#include "catalog/pg_ts_config.h"
#include "catalog/pg_ts_dict.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "optimizer/optimizer.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/syscache.h"

#include "base/address_list.h"
#include "base/catalog_scan.h"
#include "base/compat.h"
#include "base/invalidation.h"
#include "base/once.h"
#include "base/subtransaction.h"
#include "ddl/bindings/reparse.h"
#include "ddl/bindings/resolution.h"
#include "ddl/catalog/object_use.h"
#include "gate/function_names.h"
#include "gate/function_objects.h"
#include "gate/function_rules.h"
#include "gate/index_code.h"
#include "tables/cascade.h"
#include "tables/extension_member.h"
#include "tables/function_catalog.h"
#include "tables/number.h"
#include "tables/stored_tree.h"
#include "tables/table.h"

static const Oid code_classes[] = {ProcedureRelationId, OperatorRelationId, OperatorClassRelationId,
								   CollationRelationId, TSConfigRelationId, TSDictionaryRelationId};

bool paxos_code_keeps_calls = false;

static List *checked = NIL; /* their states, in TopTransactionContext */
static LocalTransactionId checked_in = InvalidLocalTransactionId;

/* Tables whose indexes and partition keys have only built-in code, each at the place that its OID gives. */
static Oid without_code[1024];
static uint64 n_invalidations = 0;

/* ------------------------------------------------------------------
 * What a user needs
 * ------------------------------------------------------------------
 */

typedef enum Use
{
	USE_CALLED,
	USE_SUPPORT,
	USE_INDIRECT
} Use;

static void reach(PaxosCodeUser *user, const ObjectAddress *object, Use use);

/* The row type of a table or view can hide another type.  Notes when that relation has last changed. */
static void
watch_type(PaxosCodeUser *user, const ObjectAddress *type)
{
	ObjectAddress whole;
	int64 *altered;
	int64 id;

	altered = palloc0(sizeof(int64));
	switch (paxos_object_place(type, &id))
	{
		case PAXOS_PLACE_TABLE:
			*altered = paxos_table_altered(id);
			break;
		case PAXOS_PLACE_OBJECT:
			(void) paxos_object_of_id(id, &whole, altered);
			break;
		case PAXOS_PLACE_LOCAL:
			return;
	}
	if (*altered == 0)
		*altered = id;
	user->types_altered = lappend(user->types_altered, altered);
}

typedef struct NamesUsed
{
	Oid function;
	List *names;
} NamesUsed;

static void
find_names_used(void *arg)
{
	NamesUsed *used = arg;

	used->names = paxos_function_names_used(used->function);
}

/* A body that cannot be parsed uses nothing.  If it is called, paxos_code_check() reports that. */
static List *
names_used(Oid function)
{
	NamesUsed used = {function, NIL};
	ErrorData *error = paxos_catch_error(find_names_used, &used);

	if (error != NULL && paxos_error_is_transient(error))
		ReThrowError(error);
	return used.names;
}

static void
reach_names(PaxosCodeUser *user, Oid function)
{
	List *names = user->is_exact ? names_used(function) : paxos_function_names(function);
	ListCell *lc;

	foreach (lc, names)
	{
		ObjectAddress *object = lfirst(lc);
		int64 id = paxos_object_id(object->classId, object->objectId);
		const ObjectAddress *needed = paxos_object_needed_for(object);

		if (object->classId == NamespaceRelationId)
		{
			if (id != 0)
				paxos_object_need(&user->schemas, id);
		}
		else if (needed != NULL)
		{
			user->named = lappend(user->named, object);
			reach(user, needed, USE_INDIRECT);
		}
		else if (object->classId == TypeRelationId && !type_is_array(object->objectId) &&
				 paxos_type_has_namesake(names, object))
			watch_type(user, object);
	}
}

bool
paxos_code_needs(const PaxosCodeUser *user, int64 id)
{
	for (int i = 0; i < user->needs.n_objects; i++)
	{
		if (user->needs.object_ids[i] == id)
			return true;
	}
	return false;
}

/* Any role can create a cast to a type of its own.  It is reached from that type, if that is reached at all. */
static bool
has_unreached_type(const PaxosCodeUser *user, Oid cast)
{
	ListCell *lc;

	foreach (lc, paxos_dependencies_of(&(ObjectAddress){CastRelationId, cast, 0}))
	{
		const FormData_pg_depend *d = lfirst(lc);
		int64 id;

		if (d->refclassid == TypeRelationId &&
			paxos_object_place(&(ObjectAddress){TypeRelationId, d->refobjid, 0}, &id) !=
				PAXOS_PLACE_LOCAL &&
			!paxos_code_needs(user, id))
			return true;
	}
	return false;
}

static void
reach_casts(PaxosCodeUser *user, Oid type)
{
	ListCell *lc;

	foreach (lc, paxos_dependencies_on(&(ObjectAddress){TypeRelationId, type, 0}))
	{
		const FormData_pg_depend *d = lfirst(lc);

		if (d->classid == CastRelationId && !has_unreached_type(user, d->objid))
			reach(user, &(ObjectAddress){d->classid, d->objid, 0}, USE_INDIRECT);
		else if (d->classid == TypeRelationId && d->deptype == DEPENDENCY_INTERNAL)
			reach_casts(user, d->objid); /* its array or multirange type */
	}
}

/* The installed code that the object is, and all that it or a function's parsed body calls. */
static void
reach_installed(PaxosCodeUser *user, const ObjectAddress *object, Use use)
{
	Oid function = paxos_installed_code(object->classId, object->objectId);
	ListCell *lc;

	if (OidIsValid(function))
	{
		if (use == USE_CALLED)
			user->called = list_append_unique_oid(user->called, function);
		if (list_member_oid(user->installed, function))
			return;
		user->installed = lappend_oid(user->installed, function);
		reach_names(user, function);
	}
	else if (object->classId == ProcedureRelationId)
		function = object->objectId;
	foreach (lc, OidIsValid(function) ? paxos_code_of(ProcedureRelationId, function, true) : NIL)
	{
		const ObjectAddress *callee = lfirst(lc);

		if (OidIsValid(paxos_installed_code(callee->classId, callee->objectId)))
			reach_installed(user, callee, USE_INDIRECT);
	}
}

/* Their functions are not called by name, so paxos_substitute_trouble() decides which of them are examined. */
static void
reach_substitutes(PaxosCodeUser *user, Oid operator)
{
	ListCell *lc;

	foreach (lc, paxos_operator_substitutes(operator))
		reach(user, &(ObjectAddress){OperatorRelationId, lfirst_oid(lc), 0}, USE_INDIRECT);
}

/* A thesaurus finds it by name, without a dependency. */
static void
reach_subdictionary(PaxosCodeUser *user, const ObjectAddress *object)
{
	ObjectAddress sub = {TSDictionaryRelationId, paxos_subdictionary(object), 0};
	int64 schema;

	if (!OidIsValid(sub.objectId))
		return;
	schema = paxos_object_id(NamespaceRelationId, paxos_object_schema(&sub));
	if (schema != 0)
		paxos_object_need(&user->schemas, schema);
	reach(user, &sub, USE_INDIRECT);
}

static void
reach(PaxosCodeUser *user, const ObjectAddress *object, Use use)
{
	int64 id = paxos_object_id(object->classId, object->objectId);
	int known = user->needs.n_objects;
	PaxosDdlOp next = {0};

	check_stack_depth();
	reach_installed(user, object, use);
	if (id == 0)
		return;
	if (object->classId == ProcedureRelationId && use == USE_CALLED)
		user->called = list_append_unique_oid(user->called, object->objectId);
	if (object->classId == ProcedureRelationId && use == USE_SUPPORT)
		user->support = list_append_unique_oid(user->support, object->objectId);

	if (object->classId == OperatorClassRelationId || object->classId == OperatorFamilyRelationId)
		use = use == USE_INDIRECT ? use : USE_SUPPORT;
	else if (object->classId != OperatorRelationId)
		use = USE_INDIRECT;

	/* An operator that a body has named can also be one that the index calls. */
	paxos_object_need(&user->needs, id);
	if (user->needs.n_objects == known &&
		(use == USE_INDIRECT || object->classId != OperatorRelationId))
		return;
	paxos_object_needs(&next, object);
	user->is_late |= next.n_tables > 0;
	for (int i = 0; i < next.n_objects; i++)
	{
		ObjectAddress needed;
		int64 altered;

		if (paxos_object_of_id(next.object_ids[i], &needed, &altered) &&
			needed.classId != NamespaceRelationId)
			reach(user, &needed, use);
	}
	if (object->classId == ProcedureRelationId)
		reach_names(user, object->objectId);
	if (object->classId == TypeRelationId)
		reach_casts(user, object->objectId);
	if (object->classId == OperatorRelationId)
		reach_substitutes(user, object->objectId);
	if (object->classId == TSDictionaryRelationId)
		reach_subdictionary(user, object);
}

static bool
is_code(const FormData_pg_depend *d, bool installed)
{
	return paxos_object_id(d->refclassid, d->refobjid) != 0 ||
		   (installed && OidIsValid(paxos_installed_code(d->refclassid, d->refobjid)));
}

List *
paxos_code_of(Oid class_id, Oid object_id, bool installed)
{
	List *code = NIL;
	ListCell *lc;

	foreach (lc, paxos_dependencies_of(&(ObjectAddress){class_id, object_id, 0}))
	{
		const FormData_pg_depend *d = lfirst(lc);

		for (int i = 0; i < lengthof(code_classes) && d->objsubid == 0; i++)
		{
			if (d->refclassid == code_classes[i] && is_code(d, installed))
				code = paxos_append_address(code, d->refclassid, d->refobjid);
		}
	}
	return code;
}

static List *
add_expression(List *expressions, int cache, Oid object_id, AttrNumber column)
{
	Node *tree = paxos_cached_tree(cache, object_id, column);

	return tree == NULL ? expressions : lappend(expressions, tree);
}

List *
paxos_code_expressions(const ObjectAddress *user)
{
	Oid id = user->objectId;

	if (user->classId == StatisticExtRelationId)
		return add_expression(NIL, STATEXTOID, id, Anum_pg_statistic_ext_stxexprs);
	if (user->classId == ConstraintRelationId)
		return add_expression(NIL, CONSTROID, id, Anum_pg_constraint_conbin);
	if (user->classId == AttrDefaultRelationId)
		return paxos_stored_trees(user);
	if (user->classId != RelationRelationId)
		return NIL;
	return add_expression(
		add_expression(add_expression(NIL, INDEXRELID, id, Anum_pg_index_indexprs), INDEXRELID, id,
					   Anum_pg_index_indpred),
		PARTRELID, id, Anum_pg_partitioned_table_partexprs);
}

List *
paxos_code_needed(const PaxosCodeUser *user)
{
	List *objects = NIL;

	for (int i = 0; i < user->needs.n_objects; i++)
	{
		ObjectAddress object;
		int64 altered;

		if (paxos_object_of_id(user->needs.object_ids[i], &object, &altered))
			objects = paxos_append_address(objects, object.classId, object.objectId);
	}
	return objects;
}

List *
paxos_code_functions(const PaxosCodeUser *user)
{
	List *functions = list_copy(user->installed);
	ListCell *lc;

	foreach (lc, paxos_code_needed(user))
	{
		const ObjectAddress *object = lfirst(lc);

		if (object->classId == ProcedureRelationId)
			functions = lappend_oid(functions, object->objectId);
	}
	return functions;
}

bool
paxos_code_passes_any_type(const PaxosCodeUser *user)
{
	ListCell *lc;

	foreach (lc, user->called != NIL ? paxos_code_functions(user) : NIL)
	{
		if (!paxos_function_is_compiled(lfirst_oid(lc)) &&
			paxos_function_is_polymorphic(lfirst_oid(lc)))
			return true;
	}
	return false;
}

/* Those of its columns, constants and casts.  All others follow from these, or from a function that it needs. */
static void
reach_types_in_expressions(PaxosCodeUser *user)
{
	List *types = NIL;
	ListCell *lc;

	foreach (lc, pull_var_clause((Node *) paxos_code_expressions(&user->address), 0))
		types = paxos_append_address(types, TypeRelationId, lfirst_node(Var, lc)->vartype);
	foreach (lc, paxos_dependencies_of(&user->address))
	{
		const FormData_pg_depend *d = lfirst(lc);

		if (d->refclassid == TypeRelationId)
			types = paxos_append_address(types, TypeRelationId, d->refobjid);
	}
	foreach (lc, paxos_objects_involved(types))
		reach(user, lfirst(lc), USE_INDIRECT);
}

bool
paxos_code_is_only_simplified(Oid class_id)
{
	return class_id == ConstraintRelationId || class_id == AttrDefaultRelationId;
}

/* NULL if the object is none. */
static PaxosCodeUser *
make_user(Oid class_id, Oid object_id, Oid table, bool is_exact)
{
	ObjectAddress address = {class_id, object_id, 0};
	List *code = paxos_code_of(class_id, object_id,
							   class_id == RelationRelationId || class_id == AttrDefaultRelationId);
	PaxosCodeUser *user;
	ListCell *lc;

	if (class_id == StatisticExtRelationId ? paxos_code_expressions(&address) == NIL : code == NIL)
		return NULL;
	user = palloc0(sizeof(PaxosCodeUser));
	user->address = address;
	user->table = table;
	user->is_exact = is_exact;
	if (OidIsValid(table))
	{
		user->table_altered = paxos_table_altered(paxos_table_id(table));
		user->owner = paxos_object_owner(&(ObjectAddress){RelationRelationId, table, 0});
	}
	else if (class_id == TypeRelationId)
		user->owner = paxos_object_owner(&address);

	/* Operator classes first, so that their families have not been reached in another way. */
	foreach (lc, code)
	{
		if (((ObjectAddress *) lfirst(lc))->classId == OperatorClassRelationId)
			reach(user, lfirst(lc), USE_SUPPORT);
	}
	foreach (lc, code)
		reach(user, lfirst(lc),
			  paxos_code_is_only_simplified(class_id) ? USE_INDIRECT
			  : class_id == TypeRelationId            ? USE_SUPPORT
													  : USE_CALLED);

	/* The planner of any process simplifies the expressions of statistics, which can check domains. */
	if (paxos_code_passes_any_type(user) || class_id == StatisticExtRelationId)
		reach_types_in_expressions(user);
	return user;
}

static List *
add_user(List *users, Oid class_id, Oid object_id, Oid table)
{
	PaxosCodeUser *user = make_user(class_id, object_id, table, false);

	return user != NULL ? lappend(users, user) : users;
}

const PaxosCodeUser *
paxos_code_exact(const PaxosCodeUser *user)
{
	const PaxosCodeUser *exact =
		user->named != NIL && OidIsValid(user->owner)
			? make_user(user->address.classId, user->address.objectId, user->table, true)
			: NULL;

	return exact != NULL ? exact : user;
}

/* ------------------------------------------------------------------
 * Which users there are
 * ------------------------------------------------------------------
 */

static List *
indexes_of(Oid relid)
{
	return paxos_scan_oid(IndexRelationId, IndexIndrelidIndexId, Anum_pg_index_indrelid, relid);
}

List *
paxos_code_users_of(Oid relid)
{
	List *users = NIL;
	ListCell *lc;

	if (!OidIsValid(relid))
		return NIL;
	users = add_user(users, RelationRelationId, relid, relid);
	foreach (lc, indexes_of(relid))
		users = add_user(users, RelationRelationId, ((Form_pg_index) lfirst_form(lc))->indexrelid,
						 relid);
	foreach (lc, paxos_scan_oid(StatisticExtRelationId, StatisticExtRelidIndexId,
								Anum_pg_statistic_ext_stxrelid, relid))
		users = add_user(users, StatisticExtRelationId,
						 ((Form_pg_statistic_ext) lfirst_form(lc))->oid, relid);
	return users;
}

List *
paxos_code_generated_columns(Oid relid)
{
	List *users = NIL;
	ListCell *lc;

	foreach (lc, paxos_scan_oid(AttrDefaultRelationId, AttrDefaultIndexId, Anum_pg_attrdef_adrelid,
								relid))
	{
		const FormData_pg_attrdef *def = lfirst_form(lc);

		if (get_attgenerated(relid, def->adnum) != '\0')
			users = add_user(users, AttrDefaultRelationId, def->oid, InvalidOid);
	}
	return users;
}

static bool
is_range(const FormData_pg_depend *d)
{
	return d->classid == TypeRelationId && type_is_range(d->objid) &&
		   paxos_object_id(d->classid, d->objid) != 0;
}

static bool
is_domain_constraint(const FormData_pg_depend *d)
{
	int64 id;

	return d->classid == ConstraintRelationId &&
		   paxos_object_place(&(ObjectAddress){d->classid, d->objid, 0}, &id) == PAXOS_PLACE_OBJECT;
}

static bool
is_generated_column(const FormData_pg_depend *d)
{
	ObjectAddress part = {d->classid, d->objid, 0};

	return paxos_is_generation_expression(&part) &&
		   paxos_table_id(GetAttrDefaultColumnAddress(d->objid).objectId) != 0;
}

/* The consensus table whose index or partition key has this dependency, or InvalidOid. */
static Oid
table_of(const FormData_pg_depend *d)
{
	return d->classid == RelationRelationId && d->objsubid == 0 ? paxos_consensus_owner(d->objid)
																: InvalidOid;
}

static List *
tables_with_statistics(void)
{
	List *tables = NIL;
	ListCell *lc;

	foreach (lc, paxos_scan_all(StatisticExtRelationId, NULL))
		tables =
			list_append_unique_oid(tables, ((Form_pg_statistic_ext) lfirst_form(lc))->stxrelid);
	return tables;
}

List *
paxos_code_users(void)
{
	List *tables = tables_with_statistics();
	List *ranges = NIL;
	List *constraints = NIL;
	List *columns = NIL;
	List *users = NIL;
	ListCell *lc;

	for (int i = 0; i < lengthof(code_classes); i++)
	{
		foreach (lc, paxos_scan_dependencies_on(code_classes[i], InvalidOid, NULL))
		{
			const FormData_pg_depend *d = lfirst_form(lc);

			if (is_range(d))
				ranges = list_append_unique_oid(ranges, d->objid);
			else if (is_domain_constraint(d))
				constraints = list_append_unique_oid(constraints, d->objid);
			else if (d->classid == AttrDefaultRelationId && is_code(d, true) &&
					 is_generated_column(d))
				columns = list_append_unique_oid(columns, d->objid);
			else if (OidIsValid(table_of(d)) && is_code(d, true))
				tables = list_append_unique_oid(tables, table_of(d));
		}
	}
	foreach (lc, ranges)
		users = add_user(users, TypeRelationId, lfirst_oid(lc), InvalidOid);
	foreach (lc, constraints)
		users = add_user(users, ConstraintRelationId, lfirst_oid(lc), InvalidOid);
	foreach (lc, tables)
	{
		if (paxos_table_id(lfirst_oid(lc)) != 0)
			users = list_concat(users, paxos_code_users_of(lfirst_oid(lc)));
	}

	/* Last, because the check of an index explains better what is wrong with a function that both call. */
	foreach (lc, columns)
		users = add_user(users, AttrDefaultRelationId, lfirst_oid(lc), InvalidOid);
	return users;
}

static void
forget_without_code(Datum arg, Oid relid)
{
	if (OidIsValid(relid))
		without_code[relid % lengthof(without_code)] = InvalidOid;
	else
		memset(without_code, 0, sizeof(without_code));
	n_invalidations++;
}

/* Whether it is replicated can change without an invalidation of the table.  Built-in code has no dependencies. */
static bool
depends_on_any_code(Oid relid)
{
	ListCell *lc;

	foreach (lc, paxos_dependencies_of(&(ObjectAddress){RelationRelationId, relid, 0}))
	{
		const FormData_pg_depend *d = lfirst(lc);

		for (int i = 0; i < lengthof(code_classes) && d->objsubid == 0; i++)
		{
			if (d->refclassid == code_classes[i])
				return true;
		}
	}
	return false;
}

bool
paxos_rows_need_code(Oid relid, bool installed)
{
	Oid *known = &without_code[relid % lengthof(without_code)];
	uint64 invalidations = n_invalidations;
	bool has_any = false;
	List *relations;
	ListCell *lc;

	if (*known == relid)
		return false;
	PAXOS_ONCE(paxos_register_relcache_callback(forget_without_code));
	relations = get_rel_relispartition(relid) ? get_partition_ancestors(relid) : NIL;
	foreach (lc, indexes_of(relid))
		relations = lappend_oid(relations, ((Form_pg_index) lfirst_form(lc))->indexrelid);
	foreach (lc, relations)
	{
		if (!depends_on_any_code(lfirst_oid(lc)))
			continue;
		if (paxos_code_of(RelationRelationId, lfirst_oid(lc), installed) != NIL)
			return true;
		has_any = true;
	}
	if (!has_any && invalidations == n_invalidations)
		*known = relid;
	return false;
}

/*
 * Every node checks the domains of extensions.  The type cache simplifies their constraints once, which can be before a
 * consensus table uses them.
 */
static bool
is_installed_constraint(const FormData_pg_depend *d)
{
	HeapTuple tuple = d->classid == ConstraintRelationId
						  ? SearchSysCacheCopy1(CONSTROID, ObjectIdGetDatum(d->objid))
						  : NULL;
	Oid domain =
		HeapTupleIsValid(tuple) ? ((Form_pg_constraint) GETSTRUCT(tuple))->contypid : InvalidOid;

	return OidIsValid(domain) && paxos_extension_trusted(TypeRelationId, domain);
}

static bool has_user(Oid class_id, Oid object_id, bool tables_only);

/* Can one of them stand for an operator that has a user, as its commutator or negator? */
static bool
substitute_has_user(const List *operators, bool tables_only)
{
	ListCell *lo;
	ListCell *lc;

	foreach (lo, paxos_scan_created(OperatorRelationId, NULL))
	{
		const FormData_pg_operator *other = lfirst_form(lo);

		if ((!OidIsValid(other->oprnegate) && !OidIsValid(other->oprcom)) ||
			!has_user(OperatorRelationId, other->oid, tables_only))
			continue;
		foreach (lc, paxos_operator_substitutes(other->oid))
		{
			if (list_member_oid(operators, lfirst_oid(lc)))
				return true;
		}
	}
	return false;
}

static bool
has_user(Oid class_id, Oid object_id, bool tables_only)
{
	List *operators = NIL;
	ListCell *lc;

	foreach (lc, paxos_dependencies_on(&(ObjectAddress){class_id, object_id, 0}))
	{
		const FormData_pg_depend *d = lfirst(lc);

		if (OidIsValid(table_of(d)) ||
			(d->classid == OperatorRelationId && has_user(d->classid, d->objid, tables_only)))
			return true;
		if (d->classid == OperatorRelationId)
			operators = lappend_oid(operators, d->objid);
		if (tables_only)
			continue;
		if (is_range(d) || is_installed_constraint(d) ||
			(d->classid == StatisticExtRelationId && paxos_object_id(d->classid, d->objid) != 0))
			return true;

		/* No dependency leads from a support function to its indexes. */
		if (d->classid == AccessMethodProcedureRelationId && paxos_function_is_trusted(object_id))
			return true;
	}
	return operators != NIL && substitute_has_user(operators, tables_only);
}

static bool
is_in_class_or_range(Oid class_id, Oid object_id)
{
	ListCell *lc;

	foreach (lc, paxos_dependencies_on(&(ObjectAddress){class_id, object_id, 0}))
	{
		const FormData_pg_depend *d = lfirst(lc);

		if (paxos_is_family_member(d->classid) || is_range(d) ||
			(d->classid == OperatorRelationId && is_in_class_or_range(d->classid, d->objid)))
			return true;
	}
	return false;
}

bool
paxos_code_is_support(Oid function)
{
	return is_in_class_or_range(ProcedureRelationId, function);
}

bool
paxos_code_is_called(Oid function)
{
	return has_user(ProcedureRelationId, function,
					func_volatile(function) != PROVOLATILE_IMMUTABLE);
}

/* ------------------------------------------------------------------
 * Changes
 * ------------------------------------------------------------------
 */

static int
compare_words(const ListCell *a, const ListCell *b)
{
	return strcmp(lfirst(a), lfirst(b));
}

/*
 * A text that changes with every statement about one of the user's objects.  Its first word is the user's OID.  The others
 * are sorted, because the order of pg_depend can change on one node.
 */
static char *
state_of(const PaxosCodeUser *user)
{
	StringInfoData state;
	List *words = NIL;
	ListCell *lc;

	for (int i = 0; i < user->needs.n_objects; i++)
		words = lappend(words, psprintf(INT64_FORMAT ":" INT64_FORMAT, user->needs.object_ids[i],
										user->needs.objects_altered[i]));
	foreach (lc, user->types_altered)
		words = lappend(words, psprintf("~" INT64_FORMAT, *(int64 *) lfirst(lc)));

	/* That a schema has become replicated changes nothing. */
	for (int i = 0; i < user->schemas.n_objects; i++)
	{
		if (user->schemas.objects_altered[i] != 0)
			words = lappend(words, psprintf(INT64_FORMAT, user->schemas.objects_altered[i]));
	}
	list_sort(words, compare_words);
	initStringInfo(&state);
	appendStringInfo(&state, "%u " INT64_FORMAT, user->address.objectId, user->table_altered);
	foreach (lc, words)
		appendStringInfo(&state, " %s", (char *) lfirst(lc));
	list_free_deep(words);
	return state.data;
}

const PaxosCodeUser *
paxos_code_find(const List *users, const PaxosCodeUser *user)
{
	ListCell *lc;

	foreach (lc, users)
	{
		const PaxosCodeUser *other = lfirst(lc);

		if (other->address.classId == user->address.classId &&
			other->address.objectId == user->address.objectId)
			return other;
	}
	return NULL;
}

/*
 * REINDEX CONCURRENTLY copies an index on one node, at any moment.  A list has the original or the copy, because that
 * command waits for our snapshot before it drops the original.
 */
static bool
is_copy(const List *before, const PaxosCodeUser *user)
{
	ListCell *lc;

	foreach (lc, user->address.classId == RelationRelationId ? before : NIL)
	{
		const PaxosCodeUser *other = lfirst(lc);

		if (other->address.classId == RelationRelationId && other->table == user->table &&
			strcmp(strchr(state_of(other), ' '), strchr(state_of(user), ' ')) == 0)
			return true;
	}
	return false;
}

bool
paxos_code_differs(const List *before, const PaxosCodeUser *user)
{
	const PaxosCodeUser *old = paxos_code_find(before, user);

	if (old == NULL)
		return !is_copy(before, user);

	/* A schema that has been renamed is no longer among them. */
	return user->schemas.n_objects < old->schemas.n_objects ||
		   strcmp(state_of(old), state_of(user)) != 0;
}

bool
paxos_code_types_differ(const List *before, const PaxosCodeUser *user)
{
	const PaxosCodeUser *old = paxos_code_find(before, user);

	return old != NULL && list_length(old->types_altered) != list_length(user->types_altered);
}

static List *
checked_states(void)
{
	return checked_in == PaxosMyTransaction() ? checked : NIL;
}

/* Earlier states stay in the list, because a rollback to a savepoint can bring them back. */
void
paxos_code_note_checked(const PaxosCodeUser *user)
{
	MemoryContext caller = MemoryContextSwitchTo(TopTransactionContext);

	checked = lappend(checked_states(), makeString(state_of(user)));
	checked_in = PaxosMyTransaction();
	MemoryContextSwitchTo(caller);
}

static bool
has_open_number(const PaxosDdlOp *objects)
{
	for (int i = 0; i < objects->n_objects; i++)
	{
		if (paxos_number_is_open(objects->object_ids[i]) ||
			paxos_number_is_open(objects->objects_altered[i]))
			return true;
	}
	return false;
}

static bool
has_open_type(const PaxosCodeUser *user)
{
	ListCell *lc;

	foreach (lc, user->types_altered)
	{
		if (paxos_number_is_open(*(int64 *) lfirst(lc)))
			return true;
	}
	return false;
}

bool
paxos_code_changed_concurrently(void)
{
	ListCell *lc;

	foreach (lc, paxos_code_users())
	{
		const PaxosCodeUser *user = lfirst(lc);

		if ((paxos_number_is_open(user->table_altered) || has_open_number(&user->needs) ||
			 has_open_number(&user->schemas) || has_open_type(user) ||
			 paxos_number_is_open(paxos_object_id(user->address.classId, user->address.objectId)) ||
			 (OidIsValid(user->table) && paxos_number_is_open(paxos_table_id(user->table)))) &&
			!list_member(checked_states(), makeString(state_of(user))))
			return true;
	}
	return false;
}
