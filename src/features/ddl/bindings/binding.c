/*
 * binding.c
 *	  Replicated DDL must not be bound to what another role has created on one node.
 *
 * DDL travels as text, and every node looks its names up again.  A role that may create objects can have taken such
 * a name on one node, or can have added an overload that matches a call better.  Its code would then run as whoever
 * uses the table there.  Three rules prevent that.
 *
 * Where the origin means a local object (a trigger function, a schema), or a local object is about to become the
 * replicated one, it must have the same owner as on the origin, or belong to a superuser.  A snapshot gives a
 * superuser's object to no ordinary role, which could then replace what local code calls.  Nothing checks EXECUTE when
 * a trigger fires, so a superuser's function replaces that of another role only if that role may use it.
 *
 * Everything else that a definition refers to is built in, replicated, or part of an extension; the origin has
 * checked that.  So the learner reads the dependencies of whatever it has created or altered, and a local object of
 * an ordinary role among them can only be an impostor.  The exception is a member of an extension whose owner has ceased to
 * be a superuser.  A replicated object keeps its dependencies on that, but gets no new one.
 *
 * Nothing depends on a cast, and the owner of a type can create one that calls a built-in or replicated function.  So a
 * command lists the local casts of its origin, and its expressions may use no others.  It lists the origin's extensions,
 * too (ddl/bindings/local_extension.c).
 *
 * These rules look at what a statement has created.  For errors and concurrent changes, see ddl/bindings/impostor.c.
 *
 * State: the objects that the learner's current statement has created or altered; those that its transaction has defined;
 * the casts that are expected.  A session has the first two while it executes a step of a transaction, and the owners of the
 * members that the step refers to.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/table.h"
#include "access/transam.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/pg_attrdef.h"
#include "catalog/pg_depend.h"
#include "catalog/pg_extension.h"
#include "catalog/pg_language.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_operator.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_statistic_ext.h"
#include "catalog/pg_trigger.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "parser/parse_coerce.h"
#include "parser/parse_expr.h"
#include "parser/parse_oper.h"
#include "parser/parse_relation.h"
#include "parser/parse_type.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/hsearch.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/regproc.h"
#include "utils/rel.h"

#include "apply/execution.h"
#include "base/catalog_scan.h"
#include "base/compat.h"
#include "base/error.h"
#include "base/own_objects.h"
#include "base/stand_aside.h"
#include "base/text_digest.h"
#include "base/version.h"
#include "command/ddl_option.h"
#include "ddl/bindings/binding.h"
#include "ddl/bindings/local_extension.h"
#include "ddl/bindings/needed_extension.h"
#include "ddl/bindings/reparse.h"
#include "ddl/bindings/resolution.h"
#include "ddl/catalog/object_use.h"
#include "ddl/deparse/query.h"
#include "extensions/record.h"
#include "gate/function_objects.h"
#include "replicated/database.h"
#include "tables/cascade.h"
#include "tables/extension_member.h"
#include "tables/object.h"
#include "tables/restriction.h"
#include "tables/stored_tree.h"

bool paxos_binding_in_step = false;

static List *noted = NIL; /* of ObjectAddress *, in TopTransactionContext */

/*
 * Having written an object's row does not make it ours.  A statement also updates those of local objects, such as the negator
 * of an operator, an array type that gives up its name, or what has been added to an extension that is moved.
 */
static HTAB *defined = NULL; /* of ObjectAddress, in TopTransactionContext */

static const char *expected_casts = NULL; /* in TopTransactionContext */

static List *member_owners = NIL; /* OIDs, in TopTransactionContext */

/* PostgreSQL gives the constructors of a range type to a superuser, although any role can create and name them. */
static ObjectAddress
standing_for(const ObjectAddress *object)
{
	ObjectAddress whole = *object;

	if (whole.classId != ProcedureRelationId)
		return whole;
	whole = paxos_cascade_whole(&whole);
	return whole.classId == TypeRelationId ? paxos_cascade_whole(&whole) : whole; /* multirange */
}

/* InvalidOid if it has no owner.  '*is_new' says that this transaction has defined it. */
static Oid
owner_of(const ObjectAddress *part, bool *is_new)
{
	ObjectAddress whole = standing_for(part);
	const ObjectAddress *object = &whole;
	Relation catalog;
	HeapTuple tuple;
	Oid owner = InvalidOid;
	bool isnull;

	*is_new = false;
	if (!is_objectclass_supported(object->classId) ||
		get_object_attnum_owner(object->classId) == InvalidAttrNumber)
		return InvalidOid;
	catalog = table_open(object->classId, AccessShareLock);
	tuple = get_catalog_object_by_oid(catalog, get_object_attnum_oid(object->classId),
									  object->objectId);
	if (HeapTupleIsValid(tuple))
	{
		owner = DatumGetObjectId(heap_getattr(tuple, get_object_attnum_owner(object->classId),
											  RelationGetDescr(catalog), &isnull));
		*is_new = TransactionIdIsCurrentTransactionId(HeapTupleHeaderGetXmin(tuple->t_data)) &&
				  defined != NULL && hash_search(defined, object, HASH_FIND, NULL) != NULL;
	}
	table_close(catalog, AccessShareLock);
	return owner;
}

char *
paxos_binding_objection(const ObjectAddress *object, const char *owner)
{
	bool is_new;
	Oid role = owner_of(object, &is_new);
	char *name;
	char *objection;
	int nest_level;

	if (!OidIsValid(role) || superuser_arg(role))
		return NULL;
	name = GetUserNameFromId(role, false);
	if (owner != NULL && strcmp(name, owner) == 0)
		return NULL;
	nest_level = paxos_secure_search_path(); /* for qualified names */
	objection = psprintf("%s of this node belongs to role \"%s\"",
						 getObjectDescription(object, false), name);
	AtEOXact_GUC(true, nest_level);
	return objection;
}

void
paxos_binding_raise(const char *objection)
{
	if (objection != NULL)
		ereport(
			ERROR,
			(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE), errmsg("%s", objection),
			 errdetail("A replicated definition would use it in place of another object."),
			 errhint("Drop or rename it, or give it the owner that it has on the other nodes.")));
}

void
paxos_binding_check(const ObjectAddress *object, const char *owner)
{
	paxos_binding_raise(paxos_binding_objection(object, owner));
}

/* A snapshot has the same check in SQL (snapshot/send.c). */
char *
paxos_binding_trigger_objection(Oid function, const char *owner)
{
	ObjectAddress object = {ProcedureRelationId, function, 0};
	char *objection = paxos_binding_objection(&object, owner);
	Oid role = get_role_oid(owner, true); /* a missing one counts as PUBLIC */
	bool is_new;

	if (objection != NULL || owner_of(&object, &is_new) == role ||
		(PaxosFunctionAclCheck(function, role) == ACLCHECK_OK &&
		 PaxosSchemaAclCheck(get_func_namespace(function), role, ACL_USAGE) == ACLCHECK_OK))
		return objection;
	return psprintf("role \"%s\" has no permission for function %s of this node", owner,
					format_procedure_qualified(function));
}

void
paxos_binding_check_trigger(Oid function, const char *owner)
{
	paxos_binding_raise(paxos_binding_trigger_objection(function, owner));
}

/* The owner of a schema can drop or replace whatever is in it. */
void
paxos_binding_check_schema(Oid nsp, const char *owner, const char *schema_owner)
{
	ObjectAddress schema = {NamespaceRelationId, nsp, 0};

	if (paxos_binding_objection(&schema, owner) != NULL)
		paxos_binding_check(&schema, schema_owner);
}

char *
paxos_binding_schema_query(const char *schema, const char *owner, const char *schema_owner)
{
	return psprintf(
		"(SELECT format('schema \"%%s\" of that node belongs to role \"%%s\"', nspname, rolname)"
		" FROM pg_namespace JOIN pg_roles r ON r.oid = nspowner"
		" WHERE nspname = %s AND NOT rolsuper AND rolname NOT IN (%s, %s))",
		quote_literal_cstr(schema), quote_literal_cstr(owner), quote_literal_cstr(schema_owner));
}

void
paxos_binding_check_transfer(const ObjectAddress *object, const char *owner)
{
	Oid new_owner = get_role_oid(owner, true);
	bool is_new;
	Oid role = owner_of(object, &is_new);

	paxos_binding_check(object, owner);
	if (OidIsValid(role) && role != new_owner && !superuser_arg(new_owner))
		ereport(
			ERROR,
			(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			 errmsg("%s of this node belongs to role \"%s\"", getObjectDescription(object, false),
					GetUserNameFromId(role, false)),
			 errdetail("It would become a replicated object of role \"%s\".", owner),
			 errhint("Drop or rename it, or give it the owner that it has on the other nodes.")));
}

/* A snapshot leaves shells of its own, which are new, between two operators that name each other. */
void
paxos_binding_check_shell(ObjectWithArgs *name, const char *owner)
{
	ObjectAddress shell = {OperatorRelationId, LookupOperWithArgs(name, true), 0};
	Oid new_owner = get_role_oid(owner, false);
	bool is_new;
	Oid role;

	if (!OidIsValid(shell.objectId) || OidIsValid(get_opcode(shell.objectId)))
		return;
	role = owner_of(&shell, &is_new);
	if (!is_new && !has_privs_of_role(new_owner, role))
		ereport(
			ERROR,
			(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			 errmsg("%s of this node is a shell that belongs to role \"%s\"",
					getObjectDescription(&shell, false), GetUserNameFromId(role, false)),
			 errdetail(
				 "A replicated operator would become the commutator or negator of a local one."),
			 errhint("Drop the shell.")));
}

/* The owner of an impostor could drop it once it has been looked up, and leave nothing to object to. */
static void
require_existence(const ObjectAddress *used)
{
	if (getObjectIdentity(used, true) == NULL)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_IN_USE),
				 errmsg("an object was dropped while a replicated definition was bound to it")));
}

/* The planner substitutes them for the operator, although it has no dependency on them. */
void
paxos_binding_check_partners(const ObjectAddress *object, const char *owner)
{
	ListCell *lc;

	foreach (lc, paxos_operator_partners(object))
	{
		ObjectAddress partner = {OperatorRelationId, lfirst_oid(lc), 0};

		if (paxos_object_id(partner.classId, partner.objectId) != 0)
			continue;
		paxos_binding_check(&partner, owner);
		require_existence(&partner);
	}
}

void
paxos_binding_forget_all(void)
{
	noted = NIL;
	defined = NULL;
	expected_casts = NULL;
	member_owners = NIL;
}

/* ---- casts ---- */

static char *
digest_of_cast(const FormData_pg_cast *cast)
{
	char *text =
		psprintf("%s %s %c%c %s", format_type_be_qualified(cast->castsource),
				 format_type_be_qualified(cast->casttarget), cast->castmethod, cast->castcontext,
				 OidIsValid(cast->castfunc) ? format_procedure_qualified(cast->castfunc) : "");

	return psprintf("(" UINT64_FORMAT ")", paxos_text_digest(text));
}

/* All of them, because PostgreSQL also parses the definitions that depend on what a statement alters. */
void
paxos_binding_send(PaxosDdlOp *op)
{
	StringInfoData digests;
	int nest_level;
	List *casts;
	ListCell *lc;

	if (!paxos_can_have_expressions(op) || paxos_ddl_option(op, PAXOS_OPTION_EXTENSIONS) != NULL)
		return;
	paxos_ddl_add_option(op, PAXOS_OPTION_EXTENSIONS, paxos_extension_digests());
	if (paxos_database_replicates_all_kinds())
		paxos_ddl_add_option(op, PAXOS_OPTION_EXTENSION_NUMBERS, "");
	paxos_needed_extensions_send(op);
	casts = paxos_users_local_casts();
	if (casts == NIL)
		return;
	initStringInfo(&digests);
	nest_level = paxos_deparse_begin();
	foreach (lc, casts)
		appendStringInfoString(&digests, digest_of_cast(lfirst(lc)));
	AtEOXact_GUC(true, nest_level);
	paxos_ddl_add_option(op, PAXOS_OPTION_CASTS, digests.data);
}

/* A conversion replicates all casts. */
static const char *
casts_of(const PaxosDdlOp *op)
{
	const char *casts = paxos_ddl_option(op, PAXOS_OPTION_CASTS);

	if (casts == NULL && (paxos_can_have_expressions(op) || op->kind == PAXOS_DDL_CONVERT))
		return "";
	return casts;
}

void
paxos_binding_expect_casts(const char *casts)
{
	expected_casts = casts != NULL ? MemoryContextStrdup(TopTransactionContext, casts) : NULL;
}

void
paxos_binding_expect(const PaxosDdlOp *op)
{
	paxos_binding_expect_casts(op != NULL ? casts_of(op) : NULL);
	paxos_extensions_expect(op != NULL ? paxos_ddl_option(op, PAXOS_OPTION_EXTENSIONS) : NULL);
}

List *
paxos_binding_unexpected_casts(void)
{
	List *casts = expected_casts != NULL ? paxos_users_local_casts() : NIL;
	List *unexpected = NIL;
	int nest_level;
	ListCell *lc;

	if (casts == NIL)
		return NIL;
	nest_level = paxos_deparse_begin();
	foreach (lc, casts)
	{
		if (strstr(expected_casts, digest_of_cast(lfirst(lc))) == NULL)
			unexpected = lappend(unexpected, lfirst(lc));
	}
	AtEOXact_GUC(true, nest_level);
	return unexpected;
}

void
paxos_binding_refuse_cast(const char *description)
{
	ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
					errmsg("%s is local to this node", description),
					errdetail("It would give a replicated definition another meaning."),
					errhint("Drop it on this node.")));
}

/* The first of these casts that the expression uses, or InvalidOid. */
static Oid
used_cast(Node *expr, const List *casts)
{
	List *used = paxos_expression_casts(expr);
	ListCell *lc;

	foreach (lc, casts)
	{
		if (list_member_oid(used, ((Form_pg_cast) lfirst(lc))->oid))
			return ((Form_pg_cast) lfirst(lc))->oid;
	}
	return InvalidOid;
}

static void
check_casts(Node *expr, const List *unexpected)
{
	ObjectAddress cast = {CastRelationId, used_cast(expr, unexpected), 0};

	if (OidIsValid(cast.objectId))
		paxos_binding_refuse_cast(getObjectDescription(&cast, false));
}

bool
paxos_binding_differs_from_origin(const ObjectAddress *part)
{
	List *unexpected = paxos_binding_unexpected_casts();
	ListCell *lc;

	foreach (lc, paxos_dependencies_of(part))
	{
		const FormData_pg_depend *d = lfirst(lc);

		if (d->deptype == DEPENDENCY_NORMAL && paxos_local_extension_objection(&(ObjectAddress){
												   d->refclassid, d->refobjid, 0}) != NULL)
			return true;
	}
	return unexpected != NIL &&
		   OidIsValid(used_cast((Node *) paxos_stored_trees(part), unexpected));
}

/* The origin has parsed it, so an error comes from what only this node has. */
static Node *
parse_using(ParseState *pstate, const Node *raw)
{
	Node *volatile expr = NULL;

	PG_TRY();
	{
		expr = transformExpr(pstate, copyObjectImpl(raw), EXPR_KIND_ALTER_COL_TRANSFORM);
	}
	PG_CATCH();
	{
		paxos_err_local();
		PG_RE_THROW();
	}
	PG_END_TRY();
	return expr;
}

void
paxos_binding_check_conversion(Oid table, const AlterTableCmd *cmd)
{
	const ColumnDef *def = castNode(ColumnDef, cmd->def);
	List *unexpected = paxos_binding_unexpected_casts();
	AttrNumber attnum = get_attnum(table, cmd->name);
	ParseState *pstate;
	Relation rel;
	Node *expr;
	Oid type;
	int32 typmod;

	if ((unexpected == NIL && !paxos_has_local_extension()) || attnum <= 0)
		return;
	pstate = make_parsestate(NULL);
	rel = table_open(table, NoLock);
	addNSItemToQuery(pstate,
					 addRangeTableEntryForRelation(pstate, rel, AccessShareLock, NULL, false, true),
					 false, true, true);
	expr = def->raw_default != NULL
			   ? parse_using(pstate, def->raw_default)
			   : (Node *) makeNullConst(get_atttype(table, attnum), -1, InvalidOid);
	paxos_binding_raise(paxos_local_extension_in_expression(expr));
	typenameTypeIdAndMod(pstate, def->typeName, &type, &typmod);
	check_casts(coerce_to_target_type(pstate, expr, exprType(expr), type, typmod,
									  COERCION_ASSIGNMENT, COERCE_IMPLICIT_CAST, -1),
				unexpected);
	table_close(rel, NoLock);
}

/* ---- dependencies ---- */

/* Entries that a subtransaction leaves behind are harmless: their dependencies are gone, or as they were. */
void
paxos_binding_note(Oid class_id, Oid object_id, int sub_id)
{
	MemoryContext caller;
	ObjectAddress *object;

	caller = MemoryContextSwitchTo(TopTransactionContext);
	object = palloc(sizeof(ObjectAddress));
	ObjectAddressSubSet(*object, class_id, object_id, sub_id);
	noted = lappend(noted, object);
	MemoryContextSwitchTo(caller);
}

void
paxos_binding_note_defined(Oid class_id, Oid object_id)
{
	HASHCTL ctl = {.keysize = sizeof(ObjectAddress),
				   .entrysize = sizeof(ObjectAddress),
				   .hcxt = TopTransactionContext};

	if (defined == NULL)
		defined =
			hash_create("paxos defined objects", 64, &ctl, HASH_ELEM | HASH_BLOBS | HASH_CONTEXT);
	(void) hash_search(defined, &(ObjectAddress){class_id, object_id, 0}, HASH_ENTER, NULL);
}

void
paxos_binding_step(bool begins)
{
	paxos_binding_in_step = begins;
	noted = NIL;
}

List *
paxos_binding_take_member_owners(void)
{
	List *owners = member_owners;

	member_owners = NIL;
	return owners;
}

static void
note_member_owner(const ObjectAddress *member)
{
	bool is_new;
	Oid owner = owner_of(member, &is_new);
	MemoryContext caller = MemoryContextSwitchTo(TopTransactionContext);

	if (OidIsValid(owner))
		member_owners = list_append_unique_oid(member_owners, owner);
	MemoryContextSwitchTo(caller);
}

/* All nodes can have this objection.  With this SQLSTATE, they then agree that the command fails (learner/failure.c). */
static void
check_member(const FormData_pg_depend *d, bool is_recorded_now)
{
	ObjectAddress member = {d->refclassid, d->refobjid, 0};
	char *objection = paxos_binding_objection(&member, NULL);
	Oid extension = paxos_replicated_extension_of(&member);
	int64 id;

	/* One member can use another, whoever owns them. */
	if (OidIsValid(extension) && paxos_extension_of(d->classid, d->objid) == extension &&
		paxos_object_place(&(ObjectAddress){d->classid, d->objid, 0}, &id) == PAXOS_PLACE_LOCAL)
		return;
	if (objection == NULL && paxos_binding_in_step)
		note_member_owner(&member);
	if (objection == NULL ||
		(!is_recorded_now &&
		 paxos_object_place(&(ObjectAddress){d->classid, d->objid, 0}, &id) != PAXOS_PLACE_LOCAL))
		return;
	ereport(
		ERROR,
		(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE), errmsg("%s", objection),
		 errdetail("A replicated definition can use a member of an extension only if a "
				   "superuser owns it."),
		 paxos_applying && paxos_execution.working == NULL
			 ? errhint(
				   "If that role created the extension as a superuser, and you trust it, make it "
				   "one again until this node has loaded the snapshot.  Then use REASSIGN OWNED "
				   "on every node to give its objects to a superuser.")
			 : paxos_extension_errhint_owner()));
}

static void
check_reference(const FormData_pg_depend *d, bool is_recorded_now)
{
	ObjectAddress used;
	int64 id;
	bool is_new;

	if (d->deptype != DEPENDENCY_NORMAL || d->refobjid < FirstNormalObjectId ||
		d->refclassid == NamespaceRelationId || d->refclassid == LanguageRelationId ||
		d->refclassid == ExtensionRelationId)
		return;

	/* The function of a trigger can be local, unlike those in its WHEN clause (ddl/apply/trigger.c). */
	if (d->classid == TriggerRelationId && d->refclassid == ProcedureRelationId &&
		d->refobjid == paxos_trigger_form(d->objid)->tgfoid)
		return;
	ObjectAddressSet(used, d->refclassid, d->refobjid);

	/* What this transaction creates is recorded as replicated only later. */
	if (!OidIsValid(owner_of(&used, &is_new)) || is_new ||
		paxos_object_place(&used, &id) != PAXOS_PLACE_LOCAL)
		return;

	/* Version 1.1 has accepted any member of an extension, and its commands must remain valid. */
	if (paxos_execution.working != NULL && paxos_execution.version < PAXOS_VERSION_1_2 &&
		OidIsValid(getExtensionOfObject(used.classId, used.objectId)))
		return;
	if (OidIsValid(paxos_extension_of(used.classId, used.objectId)))
		check_member(d, is_recorded_now);
	else if (!paxos_binding_in_step || d->classid != StatisticExtRelationId) /* see gate/origin.c */
		paxos_binding_check(&used, NULL);
}

static void
check_extension(const FormData_pg_depend *d)
{
	if (d->deptype == DEPENDENCY_NORMAL)
		paxos_binding_raise(
			paxos_local_extension_objection(&(ObjectAddress){d->refclassid, d->refobjid, 0}));
}

void
paxos_binding_check_noted(void)
{
	List *objects = noted;
	List *unexpected;
	ListCell *lc;
	ListCell *ld;

	if (objects == NIL)
		return;
	noted = NIL;
	unexpected = paxos_binding_unexpected_casts();
	foreach (lc, objects)
	{
		const ObjectAddress *object = lfirst(lc);
		Oid id = object->classId == AttrDefaultRelationId
					 ? GetAttrDefaultOid(object->objectId, (AttrNumber) object->objectSubId)
					 : object->objectId;

		foreach (ld, paxos_scan_dependencies_of(object->classId, id))
		{
			HeapTuple tuple = lfirst(ld);
			Form_pg_depend d = lfirst_form(ld);
			bool is_recorded_now =
				TransactionIdIsCurrentTransactionId(HeapTupleHeaderGetXmin(tuple->t_data));

			check_reference(d, is_recorded_now);
			check_extension(d);

			/* Not every minor release of PostgreSQL locks what a new dependency refers to. */
			if (is_recorded_now)
				require_existence(&(ObjectAddress){d->refclassid, d->refobjid, 0});
		}
		if (unexpected != NIL)
			check_casts((Node *) paxos_stored_trees(&(ObjectAddress){object->classId, id, 0}),
						unexpected);
	}
	list_free_deep(objects);
}
