/*
 * impostor.c
 *	  Local objects that can change what replicated DDL does on one node, and leave no trace in its dependencies.
 *
 * ddl/bindings/binding.c looks at what a statement has created.  But an ordinary role's overload or cast can also make the
 * statement fail, and the node would lack a policy or constraint if it took that error for the result on all nodes.  So
 * these objects are looked for beforehand, and the node waits if one can have caused an error.  An error of values is seldom
 * theirs, unless they can be executed or redirect a call.  It is then left to the vote on failed commands (learner/failure.c),
 * which ends with that error if all nodes have it, and else with a snapshot.
 *
 * Nothing locks them, so they can come and go between any check and the parser.  A snapshot that is held from the start
 * keeps their rows in the catalogs, even dead ones.  If another transaction has written such a row by the end, the command
 * is tried again, whatever its outcome was.
 *
 * State: the command that is being applied, with that snapshot, the names that it has used and their overloads.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/table.h"
#include "access/transam.h"
#include "catalog/namespace.h"
#include "catalog/pg_cast.h"
#include "catalog/pg_depend.h"
#include "catalog/pg_inherits.h"
#include "catalog/pg_operator.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/catcache.h"
#include "utils/fmgroids.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/resowner.h"
#include "utils/snapmgr.h"

#include "base/compat.h"
#include "base/error.h"
#include "ddl/apply/statement.h"
#include "ddl/bindings/binding.h"
#include "ddl/bindings/impostor.h"
#include "ddl/bindings/local_extension.h"
#include "ddl/bindings/needed_extension.h"
#include "ddl/bindings/resolution.h"
#include "ddl/catalog/changed_rows.h"
#include "ddl/catalog/object_use.h"
#include "gate/function_names.h"
#include "gate/function_objects.h"
#include "gate/mention.h"
#include "tables/cascade.h"
#include "tables/extension_member.h"
#include "tables/function_catalog.h"
#include "tables/object.h"
#include "tables/table.h"

/* The name of a function or operator that all nodes have. */
typedef struct UsedName
{
	Oid schema;
	NameData name;
} UsedName;

static Snapshot at_start = NULL;
static const PaxosDdlOp *command = NULL;
static List *names = NIL;                 /* of UsedName *, in TopTransactionContext */
static PaxosImpostors *of_command = NULL; /* those that its text names, likewise */

/* ---- before a statement ---- */

/* The identifier or operator that a deparsed text begins with.  '*is_called' says that it is an operator, or has arguments. */
static char *
first_name(const char *p, bool *is_called)
{
	char name[NAMEDATALEN];
	int n = 0;

	if (*p == '"')
	{
		for (p++; n < NAMEDATALEN - 1 && *p != '\0' && (*p != '"' || p[1] == '"'); p++)
			name[n++] = *p == '"' ? *p++ : *p;
		*is_called = strncmp(p, "\"(", 2) == 0;
		return pnstrdup(name, n);
	}
	n = (int) strspn(p, "abcdefghijklmnopqrstuvwxyz0123456789_");
	*is_called = n == 0 || p[n] == '(';
	if (n == 0)
		n = (int) strspn(p, "+-*/<>=~!@#%^&|`?");
	return pnstrdup(p, Min(n, NAMEDATALEN - 1));
}

static bool
is_local(const ObjectAddress *object)
{
	int64 id;

	return object->objectId >= FirstNormalObjectId &&
		   paxos_object_place(object, &id) == PAXOS_PLACE_LOCAL &&
		   !paxos_extension_trusted(object->classId, object->objectId);
}

static bool
is_used(Oid schema, const char *name)
{
	ListCell *lc;

	foreach (lc, names)
	{
		const UsedName *used = lfirst(lc);

		if (used->schema == schema && strcmp(NameStr(used->name), name) == 0)
			return true;
	}
	return false;
}

static void
note_name(Oid schema, const char *name)
{
	MemoryContext caller = MemoryContextSwitchTo(TopTransactionContext);
	UsedName *used = palloc0(sizeof(UsedName));

	used->schema = schema;
	strlcpy(NameStr(used->name), name, NAMEDATALEN);
	names = lappend(names, used);
	MemoryContextSwitchTo(caller);
}

/*
 * A local function that is not trusted never is (gate/user_code.c), but PostgreSQL still converts literals for it, computes its
 * default arguments, and takes its result for NULL if it is strict.  No call is taken for a cast to a row type.
 */
static bool
can_be_executed(const ObjectAddress *object)
{
	ObjectAddress function = {ProcedureRelationId, object->objectId, 0};

	if (object->classId == TypeRelationId)
		return !OidIsValid(get_typ_typrelid(object->objectId));
	if (object->classId == OperatorRelationId)
		function.objectId = get_opcode(object->objectId);
	return OidIsValid(function.objectId) &&
		   (!is_local(&function) || paxos_function_is_trusted(function.objectId));
}

static bool
is_polymorphic(const ObjectAddress *callable)
{
	Oid function = callable->classId == OperatorRelationId ? get_opcode(callable->objectId)
														   : callable->objectId;

	return OidIsValid(function) && paxos_function_is_polymorphic(function);
}

/*
 * PostgreSQL can take a call for a cast to a type.  'is_exact': the text casts the arguments to the declared types, except
 * for a ROW(), so hardly any but a polymorphic call can get another meaning.  That keeps an overload that all nodes have from
 * stopping them all at an error of the rows.
 */
static void
find_overloads(PaxosImpostors *found, const char *name, bool is_exact)
{
	List *namesakes = name != NULL ? paxos_callables_named(name) : NIL;
	ListCell *lc;

	foreach (lc, namesakes)
	{
		const ObjectAddress *object = lfirst(lc);

		if (object->classId == TypeRelationId || object->objectId < FirstNormalObjectId ||
			is_local(object))
			continue;
		if (!is_used(paxos_object_schema(object), name))
			note_name(paxos_object_schema(object), name);
		is_exact = is_exact && !is_polymorphic(object);
	}
	foreach (lc, list_length(namesakes) > 1 ? namesakes : NIL)
	{
		const ObjectAddress *object = lfirst(lc);
		char *objection;

		if (!is_used(paxos_object_schema(object), name) || !is_local(object))
			continue;
		objection = paxos_binding_objection(object, NULL);
		if (objection == NULL)
			continue;
		found->of_definition = objection;
		if (!is_exact && can_be_executed(object))
			found->of_rows = objection;
		else if (object->classId != TypeRelationId)
			found->possibly = objection;
	}
}

/* The table of an ALTER COLUMN TYPE, which parses the column's constraints and indexes again.  Else InvalidOid. */
static Oid
converted_table(const Node *stmt)
{
	ListCell *lc;

	foreach (lc, IsA(stmt, AlterTableStmt) ? ((const AlterTableStmt *) stmt)->cmds : NIL)
	{
		if (PaxosRebuildsColumn(lfirst_node(AlterTableCmd, lc)))
			return RangeVarGetRelid(((const AlterTableStmt *) stmt)->relation, NoLock, true);
	}
	return InvalidOid;
}

static void
find_overloads_in_table(PaxosImpostors *found, Oid table)
{
	ListCell *lp;
	ListCell *ld;

	foreach (lp, paxos_table_parts(table))
	{
		foreach (ld, paxos_dependencies_of(lfirst(lp)))
		{
			const FormData_pg_depend *d = lfirst(ld);

			if (d->refclassid == ProcedureRelationId)
				find_overloads(found, get_func_name(d->refobjid), false);
			else if (d->refclassid == OperatorRelationId)
				find_overloads(found, get_opname(d->refobjid), false);
		}
	}
}

/* An implicit cast can lead a call to another function.  Any other can only change the value that it converts. */
static void
find_casts(PaxosImpostors *found)
{
	ListCell *lc;

	foreach (lc, paxos_binding_unexpected_casts())
	{
		const FormData_pg_cast *cast = lfirst(lc);
		char *description;

		if (!paxos_may_use_cast(command, cast))
			continue;
		description = getObjectDescription(&(ObjectAddress){CastRelationId, cast->oid, 0}, false);
		if (cast->castcontext == COERCION_CODE_IMPLICIT)
		{
			found->cast = description;
			return;
		}
		found->possibly = psprintf("%s exists on this node only", description);
	}
}

/* Whatever is not built in has a qualified name in a command. */
static PaxosImpostors
overloads_in_text(const char *sql)
{
	PaxosImpostors found = {0};
	HTAB *mentions = paxos_mentions_create();

	for (const char *p = strchr(sql, '.'); p != NULL; p = strchr(p + 1, '.'))
	{
		bool is_called;
		char *name = first_name(p + 1, &is_called);
		char *possibly = found.possibly;

		if (paxos_mention_is_first(mentions, name, is_called))
			find_overloads(&found, name, true);
		if (!is_called)
			found.possibly = possibly; /* it is the name of a table, for example */
	}
	hash_destroy(mentions);
	return found;
}

static char *
keep(const char *objection)
{
	return objection != NULL ? MemoryContextStrdup(TopTransactionContext, objection) : NULL;
}

/* A command can have thousands of statements, each of which comes with the whole text. */
static PaxosImpostors
overloads_in_command(void)
{
	if (of_command == NULL)
	{
		PaxosImpostors found = overloads_in_text(command->sql);

		found =
			(PaxosImpostors){keep(found.of_definition), keep(found.of_rows), keep(found.possibly)};
		of_command = MemoryContextAlloc(TopTransactionContext, sizeof(found));
		*of_command = found;
	}
	return *of_command;
}

/* A body that is a string is not parsed. */
static bool
is_function_without_expressions(const Node *stmt)
{
	ListCell *lc;

	if (!IsA(stmt, CreateFunctionStmt) || ((const CreateFunctionStmt *) stmt)->sql_body != NULL)
		return false;
	foreach (lc, ((const CreateFunctionStmt *) stmt)->parameters)
	{
		if (lfirst_node(FunctionParameter, lc)->defexpr != NULL)
			return false;
	}
	return true;
}

PaxosImpostors
paxos_impostors_of(const Node *stmt, const char *sql)
{
	PaxosImpostors found = {0};
	char *extension;
	Oid table;
	ListCell *lc;

	if (command != NULL)
		paxos_needed_extensions_check(command, false);
	if (command == NULL || stmt == NULL || is_function_without_expressions(stmt))
		return found;

	/* A foreign key has no expressions, although REFERENCES t(a) looks like a call. */
	if (command->kind != PAXOS_DDL_FOREIGN_KEY)
		found = sql == command->sql ? overloads_in_command() : overloads_in_text(sql);
	table = converted_table(stmt);
	foreach (lc, OidIsValid(table) ? find_all_inheritors(table, NoLock, NULL) : NIL)
		find_overloads_in_table(&found, lfirst_oid(lc));
	find_casts(&found);
	extension = paxos_local_extension_in_text(OidIsValid(table) ? NULL : sql);
	if (extension != NULL)
		found.of_definition = found.of_rows = extension;
	return found;
}

/* ---- after an error ---- */

/* Of the errors that are marked as decided, only those of limits depend on what an expression computes. */
void
paxos_impostors_blame(const PaxosImpostors *impostors)
{
	int category = ERRCODE_TO_CATEGORY(geterrcode());
	bool of_definition = category == ERRCODE_SYNTAX_ERROR_OR_ACCESS_RULE_VIOLATION ||
						 category == ERRCODE_FEATURE_NOT_SUPPORTED;
	const char *objection = of_definition ? impostors->of_definition : impostors->of_rows;

	if ((paxos_err_was_decided() && category != ERRCODE_PROGRAM_LIMIT_EXCEEDED) ||
		geterrcode() == ERRCODE_INSUFFICIENT_PRIVILEGE ||
		category == ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE ||
		category == ERRCODE_OPERATOR_INTERVENTION)
		return;
	if (objection == NULL && impostors->cast == NULL)
	{
		if (impostors->possibly != NULL && paxos_ddl_is_data_error())
		{
			paxos_err_local();
			errhint("A local object can have caused this: %s.", impostors->possibly);
		}
		return;
	}
	FlushErrorState();
	paxos_err_forget();
	if (objection != NULL)
		paxos_binding_raise(objection);
	paxos_binding_refuse_cast(impostors->cast);
}

/* ---- concurrent changes ---- */

static Oid
oid_in(Relation catalog, HeapTuple row, AttrNumber attnum)
{
	bool isnull;

	return DatumGetObjectId(heap_getattr(row, attnum, RelationGetDescr(catalog), &isnull));
}

/* 'index' begins with the name.  The owner does not tell who has made it: it can be the constructor of a range type. */
static bool
has_changed_overload(Oid class_id, Oid index, const UsedName *name)
{
	Relation catalog = table_open(class_id, AccessShareLock);
	bool changed = false;
	ScanKeyData key;
	ListCell *lc;

	ScanKeyInit(&key, get_object_attnum_name(class_id), BTEqualStrategyNumber, F_NAMEEQ,
				NameGetDatum(&name->name));
	foreach (lc, paxos_changed_rows(catalog, index, 1, &key, at_start))
		changed |=
			oid_in(catalog, lfirst(lc), get_object_attnum_namespace(class_id)) == name->schema;
	table_close(catalog, AccessShareLock);
	return changed;
}

static bool
has_changed_cast(void)
{
	ListCell *lc;

	foreach (lc, paxos_changed_casts(at_start))
	{
		if (paxos_is_users_local_cast(lfirst(lc)))
			return true;
	}
	return false;
}

/* A description of what has changed, or NULL. */
static char *
concurrent_change(void)
{
	ListCell *lc;

	foreach (lc, names)
	{
		const UsedName *name = lfirst(lc);

		if (has_changed_overload(ProcedureRelationId, ProcedureNameArgsNspIndexId, name) ||
			has_changed_overload(OperatorRelationId, OperatorNameNspIndexId, name) ||
			has_changed_overload(TypeRelationId, TypeNameNspIndexId, name))
			return psprintf("a local object named \"%s\"", NameStr(name->name));
	}
	if (paxos_local_extension_changed(at_start))
		return pstrdup("a local extension");
	return has_changed_cast() ? pstrdup("a local cast") : NULL;
}

void
paxos_impostor_release_all(void)
{
	if (at_start != NULL)
		UnregisterSnapshotFromOwner(at_start, TopTransactionResourceOwner);
	at_start = NULL;
	command = NULL;
	names = NIL;
	of_command = NULL;
}

/* A commit becomes visible before it sends its invalidations, so the caches can be older than a new snapshot. */
static void
flush_caches(void)
{
	static const Oid catalogs[] = {ProcedureRelationId, OperatorRelationId, TypeRelationId,
								   CastRelationId};

	InvalidateCatalogSnapshot();
	for (int i = 0; i < lengthof(catalogs); i++)
		CatalogCacheFlushCatalog(catalogs[i]);
}

void
paxos_impostors_begin(const PaxosDdlOp *op)
{
	paxos_impostor_release_all();
	at_start = RegisterSnapshotOnOwner(GetLatestSnapshot(), TopTransactionResourceOwner);
	command = op;
	AcceptInvalidationMessages();
	if (op == NULL || op->kind != PAXOS_DDL_RAISE) /* which is frequent, and has no expressions */
		flush_caches();
}

/* The types that the command alters: a replicated one, or the row types of its tables. */
static List *
altered_types(const PaxosDdlOp *op)
{
	List *types = NIL;
	ObjectAddress object;
	int64 altered;

	if (op->kind == PAXOS_DDL_ALTER_OBJECT)
		return paxos_object_of_id(op->object_ids[0], &object, &altered) &&
					   object.classId == TypeRelationId
				   ? list_make1_oid(object.objectId)
				   : NIL;
	for (int i = 0; i < op->n_tables; i++)
	{
		Oid type = get_rel_type_id(paxos_table_relid(op->table_ids[i]));

		if (OidIsValid(type))
			types = lappend_oid(types, type);
	}
	return types;
}

static bool
has_changed_user(Oid type)
{
	Relation depend = table_open(DependRelationId, AccessShareLock);
	bool changed = false;
	ListCell *lc;

	foreach (lc, paxos_object_containers(type))
	{
		const ObjectAddress *part = lfirst(lc);
		ScanKeyData keys[2];

		if (part->classId != TypeRelationId)
			continue;
		ScanKeyInit(&keys[0], Anum_pg_depend_refclassid, BTEqualStrategyNumber, F_OIDEQ,
					ObjectIdGetDatum(TypeRelationId));
		ScanKeyInit(&keys[1], Anum_pg_depend_refobjid, BTEqualStrategyNumber, F_OIDEQ,
					ObjectIdGetDatum(part->objectId));
		changed |= paxos_changed_rows(depend, DependReferenceIndexId, 2, keys, at_start) != NIL;
	}
	table_close(depend, AccessShareLock);
	return changed;
}

/* PostgreSQL looks at whatever uses a type when it gets there, and the check for local users has locked nothing. */
void
paxos_impostors_check_users(void)
{
	ListCell *lc;

	foreach (lc, command != NULL ? altered_types(command) : NIL)
	{
		if (!has_changed_user(lfirst_oid(lc)))
			continue;
		paxos_impostor_release_all();
		paxos_err_forget();
		ereport(
			ERROR,
			(errcode(ERRCODE_OBJECT_IN_USE),
			 errmsg(
				 "a local object that uses type %s changed while a replicated definition was applied",
				 format_type_be(lfirst_oid(lc)))));
	}
}

void
paxos_impostors_end(void)
{
	char *change = at_start != NULL ? concurrent_change() : NULL;

	paxos_impostor_release_all();
	if (change != NULL)
	{
		paxos_err_forget();
		ereport(ERROR, (errcode(ERRCODE_OBJECT_IN_USE),
						errmsg("%s changed while a replicated definition was applied", change)));
	}
}
