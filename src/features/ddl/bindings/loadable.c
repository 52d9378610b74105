/*
 * loadable.c
 *	  DDL must leave the stored definitions such that a snapshot can create them.
 *
 * PostgreSQL allows changes after which a definition goes on working, but can no longer be created from its text: an
 * overload that makes a call ambiguous, the loss of a cast, the new name of a label in an aggregate's INITCOND.  One
 * such definition would keep all nodes from joining.  Worse, a joining node could bind somebody's view to the new
 * overload.  So the origin finds the definitions that a change can affect, and rejects it if one of them would not be
 * parsed as it is stored (ddl/bindings/reparse.c, ddl/deparse/round_trip.c).
 *
 * Other nodes do not repeat that check, because their local objects could change the answer.  They only make sure
 * that none of these definitions is newer than what the origin has seen.  For a transaction the origin does that
 * itself, before it proposes the write set.
 *
 * State: the changes of the running transaction.  One that a subtransaction has undone costs a retry at worst.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/transam.h"
#include "access/xact.h"
#include "catalog/namespace.h"
#include "catalog/pg_cast.h"
#include "catalog/pg_class.h"
#include "catalog/pg_extension.h"
#include "catalog/pg_inherits.h"
#include "catalog/pg_operator.h"
#include "catalog/pg_policy.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_rewrite.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "parser/parse_coerce.h"
#include "utils/builtins.h"
#include "utils/hsearch.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/syscache.h"
#include "utils/varlena.h"

#include "base/address_list.h"
#include "base/catalog_scan.h"
#include "base/command_text.h"
#include "base/compat.h"
#include "base/error.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/stand_aside.h"
#include "base/trial.h"
#include "ddl/apply/statement.h"
#include "ddl/bindings/altered_built_in.h"
#include "ddl/bindings/binding.h"
#include "ddl/bindings/call.h"
#include "ddl/bindings/loadable.h"
#include "ddl/bindings/reparse.h"
#include "ddl/bindings/resolution.h"
#include "ddl/bindings/stored_call.h"
#include "ddl/catalog/object_use.h"
#include "ddl/catalog/row_type.h"
#include "ddl/deparse/object.h"
#include "ddl/deparse/query.h"
#include "ddl/deparse/round_trip.h"
#include "ddl/trial/scratch_name.h"
#include "extensions/apply.h"
#include "gate/function_objects.h"
#include "tables/cascade.h"
#include "tables/extension_member.h"
#include "tables/object.h"
#include "tables/owned_sequences.h"
#include "tables/stored_tree.h"
#include "tables/table.h"

/* Which definitions are affected, among those that depend on the roots directly or indirectly. */
typedef enum Reach
{
	REACH_GENERATED, /* aggregates; generated columns, also through operators and default arguments */
	REACH_CALLERS,   /* those, and all that use a root directly */
	REACH_VALUES,    /* all, except through tables and views */
	REACH_ROWS,      /* all, except through tables; those with columns of the row type are roots */
	REACH_ALL
} Reach;

struct PaxosChange
{
	ObjectAddress object;
	Reach reach;
	bool follows_overloads; /* an implicit cast can make one match */
	List *roots;            /* of ObjectAddress * */
	List *users; /* the parts that need a dropped cast, although the parser could do without it */
	char *description; /* of an object that is dropped, else NULL */
	int64 unseen;      /* in a transaction: as PaxosDdlOp.unseen */
};

static List *changes = NIL; /* in TopTransactionContext */

/* ---- which definitions ---- */

static List *
everything_replicated(void)
{
	List *all = NIL;
	ListCell *lc;

	foreach (lc, paxos_ddl_texts("SELECT relid::oid FROM paxos.tables", 0, NULL, NULL, NULL))
		all = paxos_append_address(all, RelationRelationId, atooid(lfirst(lc)));
	foreach (lc, paxos_object_ids())
	{
		ObjectAddress object;
		int64 altered;

		if (paxos_object_of_id(*(int64 *) lfirst(lc), &object, &altered))
			all = paxos_append_address(all, object.classId, object.objectId);
	}
	return all;
}

/* NIL if neither is replicated.  Such types can be used without a dependency. */
static List *
types_of_cast(Oid cast)
{
	Form_pg_cast form = paxos_cast_form(cast);
	List *types = NIL;

	for (int i = 0; i < 2; i++)
	{
		ObjectAddress type = {TypeRelationId, i == 0 ? form->castsource : form->casttarget, 0};
		ObjectAddress whole;

		if (paxos_replicated_whole(&type, &whole))
			types = paxos_append_address(types, whole.classId, whole.objectId);
	}
	return types;
}

static List *affected_by(const PaxosChange *change);

static bool
converts_implicitly(Node *node, FormData_pg_cast *cast)
{
	if (node == NULL)
		return false;
	if (IsA(node, Query))
		return query_tree_walker((Query *) node, converts_implicitly, cast, 0);
	return (IsA(node, CoerceViaIO) &&
			((CoerceViaIO *) node)->coerceformat == COERCE_IMPLICIT_CAST &&
			exprType(node) == cast->casttarget &&
			getBaseType(exprType(paxos_cast_operand(node))) == cast->castsource) ||
		   expression_tree_walker(node, converts_implicitly, cast);
}

/* A string can always be cast explicitly, but the text of an assignment has no cast. */
static List *
users_of_text_cast(const PaxosChange *change)
{
	Form_pg_cast form = paxos_cast_form(change->object.objectId);
	List *users = NIL;
	ListCell *lc;

	if (form->castmethod != COERCION_METHOD_INOUT || form->castcontext == COERCION_CODE_EXPLICIT ||
		TypeCategory(form->castsource) != TYPCATEGORY_STRING)
		return NIL;
	foreach (lc, affected_by(change))
	{
		if (converts_implicitly((Node *) paxos_stored_trees(lfirst(lc)), form))
			users = lappend(users, lfirst(lc));
	}
	return users;
}

/*
 * A slot counts the callers of an altered function even if it has no overload, because another node can have a local one.
 * A function that has become VARIADIC no longer accepts the array that they pass.
 */
static List *
overloads_to_check(const PaxosDdlOp *op, const ObjectAddress *object)
{
	List *overloads = paxos_overloads_of(object);
	bool is_variadic = object->classId == ProcedureRelationId &&
					   OidIsValid(get_func_variadictype(object->objectId));

	if (overloads == NIL && (paxos_applying || is_variadic) && op->kind == PAXOS_DDL_ALTER_OBJECT &&
		(object->classId == ProcedureRelationId || object->classId == OperatorRelationId))
		return paxos_append_address(NIL, object->classId, object->objectId);
	return overloads;
}

/* PostgreSQL puts an operator in the place of its negator under NOT, and then asks whether the expression is immutable. */
static List *
negator_of(const ObjectAddress *object)
{
	Oid negator =
		object->classId == OperatorRelationId ? get_negator(object->objectId) : InvalidOid;

	return paxos_object_id(OperatorRelationId, negator) != 0
			   ? paxos_append_address(NIL, OperatorRelationId, negator)
			   : NIL;
}

PaxosChange *
paxos_loadable_change(const PaxosDdlOp *op, const ObjectAddress *object)
{
	PaxosChange change = {.object = *object};
	bool altered = op->kind == PAXOS_DDL_ALTER_OBJECT;
	bool dropped = op->kind == PAXOS_DDL_DROP_OBJECT;

	if (op->kind == PAXOS_DDL_NOTE_OBJECT || (dropped && object->classId != CastRelationId))
		return NULL;
	if (object->classId == CastRelationId)
	{
		change.reach = REACH_ALL;
		change.roots = types_of_cast(object->objectId);
		change.users = dropped && !paxos_applying ? users_of_text_cast(&change) : NIL;
		change.follows_overloads =
			!dropped && paxos_cast_form(object->objectId)->castcontext == COERCION_CODE_IMPLICIT;
		change.description = dropped ? getObjectDescription(object, false) : NULL;
	}
	else if ((change.roots = overloads_to_check(op, object)) != NIL &&
			 (object->classId != TypeRelationId || (op->flags & PAXOS_DDL_VALUES) == 0))
		change.reach = REACH_CALLERS;
	else if (altered &&
			 (object->classId == ProcedureRelationId || (op->flags & PAXOS_DDL_VALUES) != 0))
	{
		change.reach = object->classId == ProcedureRelationId               ? REACH_GENERATED
					   : get_typtype(object->objectId) == TYPTYPE_COMPOSITE ? REACH_ALL
																			: REACH_VALUES;
		change.roots = paxos_append_address(change.roots, object->classId, object->objectId);
	}
	else if (negator_of(object) == NIL)
		return NULL;
	change.roots = list_concat(change.roots, negator_of(object));
	return memcpy(palloc(sizeof(change)), &change, sizeof(change));
}

static bool
is_first_visit(HTAB *visited, const ObjectAddress *object)
{
	Oid key[2] = {object->classId, object->objectId};
	bool found;

	(void) hash_search(visited, key, HASH_ENTER, &found);
	return !found;
}

static bool
leads_on(Reach reach, const ObjectAddress *whole)
{
	if (reach == REACH_GENERATED || reach == REACH_CALLERS)
		return whole->classId == ProcedureRelationId || whole->classId == OperatorRelationId;
	if (reach == REACH_ROWS && whole->classId == RelationRelationId)
		return get_rel_relkind(whole->objectId) == RELKIND_VIEW;
	return reach == REACH_ALL || whole->classId != RelationRelationId;
}

static bool
is_aggregate(const ObjectAddress *part)
{
	return part->classId == ProcedureRelationId &&
		   SearchSysCacheExists1(AGGFNOID, ObjectIdGetDatum(part->objectId));
}

/* The operator || can call the function of a cast to text, without a dependency on it. */
static List *
hidden_callers(const ObjectAddress *user)
{
	List *columns = NIL;
	PaxosChange cast = {.object = *user, .reach = REACH_ALL};
	ListCell *lc;

	if (user->classId != CastRelationId || paxos_object_id(user->classId, user->objectId) == 0 ||
		paxos_cast_form(user->objectId)->casttarget != TEXTOID)
		return NIL;
	cast.roots = types_of_cast(user->objectId);
	foreach (lc, affected_by(&cast))
	{
		if (paxos_is_generation_expression(lfirst(lc)))
			columns = lappend(columns, lfirst(lc));
	}
	return columns;
}

/* The parts of replicated tables and objects that the change can affect. */
static List *
affected_by(const PaxosChange *change)
{
	HASHCTL ctl = {
		.keysize = 2 * sizeof(Oid), .entrysize = 2 * sizeof(Oid), .hcxt = CurrentMemoryContext};
	HTAB *listed = hash_create("paxos parts", 64, &ctl, HASH_ELEM | HASH_BLOBS | HASH_CONTEXT);
	HTAB *queued = hash_create("paxos objects", 64, &ctl, HASH_ELEM | HASH_BLOBS | HASH_CONTEXT);
	List *queue = change->roots != NIL ? list_copy(change->roots) : everything_replicated();
	int n_roots = list_length(queue);
	List *affected = NIL;

	for (int i = 0; i < list_length(queue); i++)
	{
		List *parts = paxos_object_parts(list_nth(queue, i));
		List *candidates = change->reach >= REACH_VALUES ? list_copy(parts) : NIL;
		bool all = change->reach >= REACH_VALUES || (change->reach == REACH_CALLERS && i < n_roots);
		ListCell *lc;

		CHECK_FOR_INTERRUPTS();
		foreach (lc, paxos_object_uses(parts))
		{
			PaxosUse *use = lfirst(lc);

			candidates = lappend(candidates, &use->user);
			if (use->used.classId == ProcedureRelationId && change->reach != REACH_ALL)
				candidates = list_concat(candidates, hidden_callers(&use->user));
		}
		candidates = list_concat(candidates, paxos_exclusions_with(list_nth(queue, i)));
		candidates = list_concat(candidates, negator_of(list_nth(queue, i)));
		foreach (lc, change->follows_overloads ? paxos_overloads_of(list_nth(queue, i)) : NIL)
		{
			const ObjectAddress *other = lfirst(lc);

			if (paxos_is_on_all_nodes(other->classId, other->objectId) &&
				is_first_visit(queued, other))
				queue = lappend(queue, lfirst(lc));
		}
		foreach (lc, candidates)
		{
			ObjectAddress *part = lfirst(lc);
			ObjectAddress whole;

			if (!paxos_replicated_whole(part, &whole))
				continue;
			if ((all ? paxos_needs_parsing(part)
					 : paxos_is_generation_expression(part) || is_aggregate(part)) &&
				is_first_visit(listed, part))
				affected = lappend(affected, part);
			if (leads_on(change->reach, &whole) && is_first_visit(queued, &whole))
				queue = paxos_append_address(queue, whole.classId, whole.objectId);
		}
	}
	hash_destroy(listed);
	hash_destroy(queued);
	return affected;
}

/* ---- on the origin ---- */

static void
name_definition(void *description)
{
	errcontext("while checking that a node that joins the cluster could create %s",
			   (char *) description);
}

/* CREATE AGGREGATE has rules for its functions that ALTER FUNCTION does not know, and it locks no table. */
static void
create_aggregate_again(const ObjectAddress *aggregate)
{
	char *sql = paxos_object_definition(aggregate);
	DefineStmt *stmt = (DefineStmt *) paxos_ddl_parse_one(sql, T_DefineStmt);

	llast(stmt->defnames) = makeString(paxos_scratch_name("aggregate"));
	PAXOS_TRIAL();
	{
		paxos_ddl_run_statement((Node *) stmt, sql);
	}
	PAXOS_END_TRIAL();
}

static char *
problem_of(const ObjectAddress *part, char *description, bool is_new)
{
	ErrorContextCallback context = {error_context_stack, name_definition, description};
	PaxosPowers before = paxos_take_powers();
	char *problem;

	error_context_stack = &context;
	problem = paxos_reparse_problem(part, is_new);
	if (problem == NULL && !is_new && is_aggregate(part))
		create_aggregate_again(part);
	error_context_stack = context.previous;
	paxos_give_back(before);
	return problem;
}

static void
check_part(const PaxosChange *change, const ObjectAddress *part)
{
	char *user = getObjectDescription(part, true);
	const char *problem = user != NULL ? problem_of(part, user, false) : NULL;
	bool is_new_cast = change->object.classId == CastRelationId && change->description == NULL;

	/* It would get other dependencies on a node that joins, so a later DROP could have another result there. */
	if (user != NULL && is_new_cast &&
		list_member_oid(paxos_stored_bypassed_casts(part), change->object.objectId))
		problem = "It converts between these types without the cast.";
	if (user != NULL && paxos_has_address(change->users, part->classId, part->objectId))
		problem = "It converts between these types.";
	if (problem == NULL)
		return;
	ereport(
		ERROR,
		(change->description != NULL ? errcode(ERRCODE_DEPENDENT_OBJECTS_STILL_EXIST)
									 : errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
		 change->description != NULL
			 ? errmsg("cannot drop %s because %s uses it", change->description, user)
			 : errmsg("%s would invalidate %s", getObjectDescription(&change->object, false), user),
		 errdetail("A node that joins the cluster could not create that object.  %s", problem),
		 errhint("Drop or change it first.")));
}

/* ALTER PROCEDURE and ALTER ROUTINE also compare their list of types with the input and output arguments together. */
static void
check_signature(const ObjectAddress *routine)
{
	List *others =
		paxos_ddl_texts_of("SELECT (CASE WHEN a.oid = $1 THEN b.oid ELSE a.oid END)::regprocedure"
						   " FROM pg_proc r JOIN pg_proc a USING (proname, pronamespace)"
						   " JOIN pg_proc b USING (proname, pronamespace)"
						   " WHERE r.oid = $1 AND r.oid IN (a.oid, b.oid) AND a.oid <> b.oid"
						   " AND (a.prokind = 'a' OR a.prokind = 'p' AND b.prokind = 'p')"
						   " AND b.proallargtypes = ARRAY(SELECT unnest(a.proargtypes))",
						   routine->objectId);

	if (others != NIL)
		ereport(
			ERROR,
			(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			 errmsg("%s cannot be replicated", getObjectDescription(routine, false)),
			 errdetail(
				 "A node that joins the cluster could not tell it from %s, because of output arguments.",
				 (char *) linitial(others)),
			 errhint("Rename one of them.")));
}

void
paxos_loadable_check(const PaxosChange *change)
{
	ListCell *lc;

	if (change != NULL && change->reach == REACH_CALLERS &&
		change->object.classId == ProcedureRelationId)
		check_signature(&change->object);
	foreach (lc, change != NULL ? affected_by(change) : NIL)
		check_part(change, lfirst(lc));
}

/* Nothing depends on a built-in function or operator, so an overload of one can affect any definition. */
static void
check_extension(Oid extension)
{
	PaxosChange change = {.object = {ExtensionRelationId, extension, 0}, .reach = REACH_CALLERS};
	ListCell *lm;
	ListCell *lc;

	foreach (lm, paxos_extension_parts(list_make1_oid(extension)))
	{
		foreach (lc, paxos_overloads_of(lfirst(lm)))
		{
			const ObjectAddress *other = lfirst(lc);

			if (other->objectId < FirstNormalObjectId)
				change.reach = REACH_ALL;
			else if (!paxos_has_address(change.roots, other->classId, other->objectId))
				change.roots = paxos_append_address(change.roots, other->classId, other->objectId);
		}
	}
	if (change.reach == REACH_ALL)
		change.roots = NIL;
	else if (change.roots == NIL)
		return;
	paxos_loadable_check(&change);
}

void
paxos_loadable_check_extensions(void)
{
	ListCell *lc;

	CommandCounterIncrement();
	foreach (lc, paxos_scan_all(ExtensionRelationId, NULL))
	{
		HeapTuple row = lfirst(lc);
		const FormData_pg_extension *form = lfirst_form(lc);

		if (TransactionIdIsCurrentTransactionId(HeapTupleHeaderGetXmin(row->t_data)) &&
			strcmp(NameStr(form->extname), PAXOS_EXTENSION) != 0)
			check_extension(form->oid);
	}
}

static void
refuse_clause(const ObjectAddress *function, const char *why, const char *hint)
{
	ereport(ERROR,
			(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			 errmsg("%s cannot be replicated", getObjectDescription(function, false)),
			 errdetail("A node that joins the cluster might be unable to create it.  %s", why),
			 errhint("%s", hint)));
}

static List *
set_clauses_of(Oid function)
{
	HeapTuple row = SearchSysCacheCopy1(PROCOID, ObjectIdGetDatum(function));

	if (row == NULL || heap_attisnull(row, Anum_pg_proc_proconfig, NULL))
		return NIL;
	return paxos_ddl_texts_of("SELECT unnest(proconfig) FROM pg_proc WHERE oid = $1", function);
}

/*
 * PostgreSQL accepts these only in a transaction that has the same level, in a database of the same name, or outside of
 * security-restricted operations.
 */
static void
check_set_clauses(const ObjectAddress *function)
{
	static const char isolation[] = "transaction_isolation=";
	static const char configuration[] = "default_text_search_config=";
	static const char role[] = "role=";
	static const char authorization[] = "session_authorization=";
	ListCell *lc;

	foreach (lc, set_clauses_of(function->objectId))
	{
		char *clause = lfirst(lc);
		List *names;

		if (strcspn(clause, "=") >= NAMEDATALEN)
			refuse_clause(
				function,
				"PostgreSQL writes the name of a setting as one identifier, which would be truncated.",
				"Use a name of at most 63 bytes in the SET clause.");
		if (strncmp(clause, isolation, strlen(isolation)) == 0)
			refuse_clause(function, "It sets transaction_isolation.",
						  "Remove the SET clause.  A function cannot change the isolation level.");
		if (strncmp(clause, role, strlen(role)) == 0 ||
			strncmp(clause, authorization, strlen(authorization)) == 0)
			refuse_clause(
				function, "It sets role or session_authorization.",
				"Remove the SET clause, and use SECURITY DEFINER with that role as the owner.");
		if (strncmp(clause, configuration, strlen(configuration)) == 0 &&
			SplitIdentifierString(clause + strlen(configuration), '.', &names) &&
			list_length(names) > 2)
			refuse_clause(function, "Its value of default_text_search_config names a database.",
						  "Leave out the name of the database.");
	}
}

static List *
parts_of(const ObjectAddress *object)
{
	return object->classId == RelationRelationId ? paxos_table_parts(object->objectId)
												 : paxos_object_parts(object);
}

/* A cast has not been checked against the definition if either of them was local. */
static char *
newer_cast_problem(const ObjectAddress *part)
{
	ListCell *lc;

	foreach (lc, paxos_stored_bypassed_casts(part))
	{
		const FormData_pg_cast *cast = paxos_cast_form(lfirst_oid(lc));

		if (!paxos_extension_trusted(CastRelationId, cast->oid))
			return psprintf("It converts %s to %s without the cast.",
							format_type_be(cast->castsource), format_type_be(cast->casttarget));
	}
	return NULL;
}

bool
paxos_loadable_is_outdated(const ObjectAddress *object)
{
	ListCell *lc;

	foreach (lc, parts_of(object))
	{
		bool is_outdated;
		PaxosPowers before;

		if (!paxos_needs_parsing(lfirst(lc)))
			continue;
		before = paxos_take_powers();
		is_outdated = paxos_reparse_problem(lfirst(lc), false) != NULL ||
					  newer_cast_problem(lfirst(lc)) != NULL ||
					  paxos_binding_differs_from_origin(lfirst(lc));
		paxos_give_back(before);
		if (is_outdated)
			return true;
	}
	return false;
}

void
paxos_loadable_check_altered(const ObjectAddress *object)
{
	ListCell *lc;

	if (object->classId == ProcedureRelationId)
		check_set_clauses(object);
	foreach (lc, parts_of(object))
	{
		const ObjectAddress *part = lfirst(lc);
		char *description;
		char *problem;

		paxos_require_original_built_ins(part, true);
		if (!paxos_needs_parsing(part))
			continue;
		paxos_reparse_check_names(part->classId, part->objectId);
		description = getObjectDescription(object, false);
		problem = problem_of(part, description, true);
		if (problem == NULL)
			problem = newer_cast_problem(part);
		if (problem != NULL)
			ereport(ERROR,
					(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					 errmsg("%s cannot be replicated", description),
					 errdetail("A node that joins the cluster might be unable to create it.  %s",
							   problem)));
	}
}

void
paxos_loadable_check_new(const ObjectAddress *object)
{
	ListCell *lc;

	foreach (lc, parts_of(object))
		paxos_require_original_built_ins(lfirst(lc), false);
	paxos_loadable_check_altered(object);
	foreach (lc, parts_of(object))
	{
		char *problem = paxos_round_trip_problem(lfirst(lc));

		if (problem != NULL)
			ereport(
				ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("%s cannot be replicated", getObjectDescription(object, false)),
				 errdetail("A node that joins the cluster could not create it.  %s", problem),
				 errhint(
					 "Give its relations and columns distinct aliases, name all its parameters, or use JOIN ... ON instead of USING.")));
	}
}

/* ---- concurrent DDL ---- */

static bool
can_rebind_calls(const PaxosChange *change)
{
	return change->reach == REACH_CALLERS || change->reach == REACH_ROWS ||
		   change->object.classId == CastRelationId;
}

/* A function that has been renamed can meet a new overload, and a new overload a new conversion. */
static int64
last_change(const PaxosChange *change)
{
	List *affected = affected_by(change);
	List *objects = list_concat_copy(affected, paxos_overloads_of(&change->object));
	ListCell *lc;

	foreach (lc, can_rebind_calls(change) ? affected : NIL)
		objects = list_concat(objects, paxos_stored_calls_context(lfirst(lc)));
	return paxos_last_change_of(objects);
}

void
paxos_loadable_forget(void)
{
	changes = NIL;
}

static void
remember(const PaxosChange *change)
{
	/* Later steps can bring older definitions within reach, such as the views of a table that gets a column of the type. */
	int64 unseen = PaxosTableId(paxos_applied_here() + 1, 0);
	int64 last;
	MemoryContext caller;
	PaxosChange *copy;

	AcceptInvalidationMessages();
	last = last_change(change);
	caller = MemoryContextSwitchTo(TopTransactionContext);
	copy = palloc(sizeof(PaxosChange));
	*copy = (PaxosChange){.object = change->object,
						  .reach = change->reach,
						  .follows_overloads = change->follows_overloads,
						  .unseen = Max(last + 1, unseen)};
	copy->roots = paxos_copy_addresses(change->roots);
	changes = lappend(changes, copy);
	MemoryContextSwitchTo(caller);
}

bool
paxos_loadable_applied(const PaxosDdlOp *op, const PaxosChange *change)
{
	if (change == NULL)
		return true;
	if (paxos_applying)
		return op->unseen == 0 || last_change(change) < op->unseen;
	remember(change);
	paxos_loadable_check(change);
	return true;
}

bool
paxos_loadable_still(void)
{
	ListCell *lc;

	foreach (lc, changes)
	{
		const PaxosChange *change = lfirst(lc);

		if (last_change(change) >= change->unseen)
			return false;
	}
	return true;
}

/* ---- the row type of a relation ---- */

static PaxosChange
change_of_rows(Oid relid)
{
	PaxosChange change = {.object = {RelationRelationId, relid, 0}, .reach = REACH_ROWS};
	ListCell *lc;

	foreach (lc, list_concat_unique_oid(find_all_inheritors(relid, NoLock, NULL),
										paxos_row_type_users(relid)))
		change.roots = paxos_append_address(change.roots, RelationRelationId, lfirst_oid(lc));
	return change;
}

/*
 * The trial of ALTER TABLE does not examine what depends on the table.  So the slot finds out whether there is
 * something to check, and has the statement retried as a transaction (ddl/origin/retry.c).
 */
static void
require_transaction(const ObjectAddress *part)
{
	if (paxos_applying)
		ereport(ERROR, (errcode(ERRCODE_NO_ACTIVE_SQL_TRANSACTION),
						errmsg("the statement affects %s", getObjectDescription(part, false)),
						errhint("Execute it in a transaction block."), paxos_err_decided()));
}

static void
check_rows(const PaxosChange *change, const List *affected,
		   bool (*minds)(const ObjectAddress *part))
{
	ListCell *lc;

	foreach (lc, affected)
	{
		if (!minds(lfirst(lc)))
			continue;
		require_transaction(lfirst(lc));
		check_part(change, lfirst(lc));
	}
}

static void
check_query(const ObjectAddress *changed, const ObjectAddress *part)
{
	char *problem = paxos_round_trip_problem(part);

	if (problem != NULL)
		ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						errmsg("%s would invalidate %s", getObjectDescription(changed, false),
							   getObjectDescription(part, false)),
						errdetail("A node that joins the cluster could not create that object.  %s",
								  problem),
						errhint("Drop it first, and create it again afterwards.")));
}

/* The sequence of a column is renamed by a command on its table. */
static PaxosChange
change_of_columns(const ObjectAddress *object)
{
	PaxosChange change;
	ListCell *lc;

	if (object->classId != RelationRelationId)
		return (PaxosChange){.object = *object,
							 .reach = REACH_ALL,
							 .roots = paxos_append_address(NIL, object->classId, object->objectId)};
	change = change_of_rows(object->objectId);
	foreach (lc, paxos_sequence_parts(object->objectId))
		change.roots = paxos_append_address(change.roots, RelationRelationId, lfirst_oid(lc));
	return change;
}

bool
paxos_changes_columns(const Node *stmt)
{
	ListCell *lc;

	if (IsA(stmt, RenameStmt))
		return ((const RenameStmt *) stmt)->renameType != OBJECT_INDEX;
	foreach (lc, IsA(stmt, AlterTableStmt) ? ((const AlterTableStmt *) stmt)->cmds : NIL)
	{
		AlterTableType type = lfirst_node(AlterTableCmd, lc)->subtype;

		if (type == AT_AddColumn || type == AT_DropColumn || type == AT_AlterColumnType)
			return true;
	}
	return false;
}

/* The relation or type whose name or columns the statement can change; InvalidOid if there is none. */
static ObjectAddress
subject_of(const PaxosDdlOp *op, const Node *stmt)
{
	ObjectAddress object = {RelationRelationId, InvalidOid, 0};
	int64 altered;

	if (!IsA(stmt, ViewStmt) && !paxos_changes_columns(stmt))
		return InvalidObjectAddress;
	if (IsA(stmt, ViewStmt))
		object.objectId = RangeVarGetRelid(((const ViewStmt *) stmt)->view, NoLock, true);
	else if (op->kind == PAXOS_DDL_ALTER || op->kind == PAXOS_DDL_ALTER_KEYS)
		object.objectId = paxos_table_relid(op->table_ids[0]);
	else if (op->kind != PAXOS_DDL_ALTER_OBJECT ||
			 !paxos_object_of_id(op->object_ids[0], &object, &altered) ||
			 (object.classId != RelationRelationId && object.classId != TypeRelationId))
		return InvalidObjectAddress;
	return object;
}

static bool
affects_fragile_query(const PaxosDdlOp *op, const Node *stmt)
{
	ObjectAddress object = subject_of(op, stmt);
	PaxosChange change;
	ListCell *lc;

	if (!OidIsValid(object.objectId))
		return false;
	change = change_of_columns(&object);
	foreach (lc, affected_by(&change))
	{
		if (paxos_round_trip_is_fragile(lfirst(lc)) ||
			(IsA(stmt, RenameStmt) &&
			 paxos_round_trip_reserves_name(lfirst(lc), ((const RenameStmt *) stmt)->newname)))
			return true;
	}
	return false;
}

bool
paxos_loadable_needs_transaction(const PaxosDdlOp *op)
{
	ListCell *lc;

	if (op->kind != PAXOS_DDL_ALTER && op->kind != PAXOS_DDL_ALTER_KEYS &&
		op->kind != PAXOS_DDL_ALTER_OBJECT && op->kind != PAXOS_DDL_CREATE_OBJECT)
		return false;
	foreach (lc, paxos_parse_command_text(op->sql))
	{
		if (affects_fragile_query(op, lfirst_node(RawStmt, lc)->stmt))
			return true;
	}
	return false;
}

/* Was a query created or changed after the origin had looked? */
static bool
is_unseen_query(const PaxosDdlOp *op, ObjectAddress *part)
{
	return op->unseen != 0 &&
		   (part->classId == RewriteRelationId || part->classId == PolicyRelationId ||
			part->classId == ProcedureRelationId) &&
		   paxos_last_change_of(list_make1(part)) >= op->unseen;
}

List *
paxos_loadable_faulty(const ObjectAddress *object)
{
	PaxosChange change;
	List *faulty = NIL;
	ListCell *lc;

	if (paxos_applying)
		return NIL;
	change = change_of_columns(object);
	foreach (lc, affected_by(&change))
	{
		if (paxos_round_trip_is_fragile(lfirst(lc)) && paxos_round_trip_problem(lfirst(lc)) != NULL)
			faulty = lappend(faulty, lfirst(lc));
	}
	return faulty;
}

void
paxos_loadable_check_columns(const PaxosDdlOp *op, const ObjectAddress *object, const List *faulty)
{
	PaxosChange change;
	List *affected;
	ListCell *lc;

	if (!paxos_ddl_can_be_refused())
		return;
	change = change_of_columns(object);
	affected = affected_by(&change);

	/* For a type, the trial has done this. */
	if (object->classId == RelationRelationId)
		check_rows(&change, affected, paxos_reparse_minds_columns);
	foreach (lc, affected)
	{
		ObjectAddress *part = lfirst(lc);

		if (paxos_applying && is_unseen_query(op, part))
			require_transaction(part);
		if (!paxos_applying && paxos_round_trip_is_fragile(part) &&
			!paxos_has_address(faulty, part->classId, part->objectId))
			check_query(object, part);
	}
}

void
paxos_loadable_check_parents(Oid relid)
{
	PaxosChange change;

	if (!paxos_ddl_can_be_refused())
		return;
	change = change_of_rows(relid);
	if (!paxos_applying)
		remember(&change);
	check_rows(&change, affected_by(&change), paxos_stored_calls_pass_rows);
}
