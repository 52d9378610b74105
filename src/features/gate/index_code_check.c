/*
 * index_code_check.c
 *	  Checks that every node can execute the code of an index or similar object.
 *
 * gate/index_code.c states the invariant, and finds the code.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "catalog/pg_attrdef.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_language.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_operator.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_ts_dict.h"
#include "miscadmin.h"
#include "optimizer/optimizer.h"
#include "utils/acl.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/regproc.h"
#include "utils/syscache.h"

#include "base/error.h"
#include "base/trial.h"
#include "ddl/bindings/reparse.h"
#include "ddl/bindings/resolution.h"
#include "ddl/bindings/simplified.h"
#include "ddl/catalog/object_use.h"
#include "gate/function_names.h"
#include "gate/function_objects.h"
#include "gate/function_rules.h"
#include "gate/index_code.h"
#include "gate/index_code_check.h"
#include "tables/function_catalog.h"
#include "tables/table.h"
#include "values/portable.h"

char *
paxos_code_describe(const PaxosCodeUser *user)
{
	ObjectAddress object = user->address.classId == AttrDefaultRelationId
							   ? GetAttrDefaultColumnAddress(user->address.objectId)
							   : user->address;

	if (user->address.classId != RelationRelationId)
		return getObjectDescription(&object, false);
	return psprintf(user->address.objectId == user->table ? "the partition key of table \"%s\""
														  : "index \"%s\"",
					get_rel_name(user->address.objectId));
}

static void
refuse_function(const PaxosCodeUser *user, Oid function, const char *why, const char *hint)
{
	ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					errmsg("not every node could execute function %s for %s",
						   format_procedure(function), paxos_code_describe(user)),
					errdetail_internal("%s", why), errhint("%s", hint)));
}

/*
 * The relation cache keeps an inlined body.  Only for the index of a plain table is that renewed when the function
 * changes (indexes/build.c), and never compared with another index's.
 */
static void
check_inlining(const PaxosCodeUser *user, Oid function)
{
	const char *why;
	char *meaning;

	if (user->address.classId != RelationRelationId ||
		get_rel_relkind(user->address.objectId) != RELKIND_INDEX ||
		get_rel_relispartition(user->table) || list_member_oid(user->installed, function))
		refuse_function(user, function, "It is not immutable.", "Declare it IMMUTABLE.");
	why = paxos_function_inlining_trouble(function, true, &meaning);
	if (why != NULL)
		refuse_function(user, function,
						psprintf("It is not immutable, and cannot be inlined.  %s", why),
						"Declare it IMMUTABLE.");
}

/* Returns the functions that PostgreSQL can call instead of those of the operators in the user's expressions. */
static List *
check_substitutes(const PaxosCodeUser *user)
{
	List *functions = NIL;
	ListCell *lc;

	foreach (lc, user->address.classId != ConstraintRelationId
					 ? paxos_code_of(user->address.classId, user->address.objectId, false)
					 : NIL)
	{
		const ObjectAddress *object = lfirst(lc);
		const char *why = object->classId == OperatorRelationId
							  ? paxos_substitute_trouble(object->objectId, &functions)
							  : NULL;

		if (why != NULL)
			refuse_function(user, get_opcode(object->objectId), why,
							"Make a superuser the owner of that operator.");
	}
	return functions;
}

/* Returns one that has to be inlined, or InvalidOid. */
static Oid
check_functions(const PaxosCodeUser *user)
{
	List *functions = list_concat_unique_oid(list_copy(user->called), user->support);
	Oid inlined = InvalidOid;
	ListCell *lc;

	functions = list_concat_unique_oid(functions, check_substitutes(user));

	/* The list grows on the way. */
	for (int i = 0; i < list_length(functions); i++)
	{
		Oid function = list_nth_oid(functions, i);
		const char *why;

		/* Its arguments depend on the layout of the index, so it could fail on other nodes alone. */
		if (list_member_oid(user->support, function) && !paxos_function_is_trusted(function))
			refuse_function(user, function, "It supports an operator class or a range type.",
							"Make a superuser its owner.");

		/* PostgreSQL takes that for granted of a support function, and few authors declare it. */
		if (func_volatile(function) != PROVOLATILE_IMMUTABLE &&
			(!list_member_oid(user->support, function) || list_member_oid(user->called, function)))
		{
			check_inlining(user, function);
			inlined = function;
		}
		why = paxos_function_trouble(function, true, &functions);
		if (why != NULL)
			refuse_function(
				user, function, why,
				paxos_object_id(ProcedureRelationId, function) != 0 &&
						paxos_function_is_trusted(function)
					? paxos_trusted_function_hint(function)
					: "Write it in SQL as one immutable query without tables, or make a superuser its owner.");
		if (list_member_oid(user->called, function) &&
			paxos_function_defaults_need_settings(function, paxos_code_expressions(&user->address)))
			refuse_function(
				user, function,
				"A default argument calls a function, which would run with the settings of each session.",
				"Pass all arguments.");
	}
	foreach (lc, list_concat_unique_oid(functions, user->installed))
	{
		const char *why = paxos_cast_trouble(
			paxos_users_types_among(paxos_function_objects(lfirst_oid(lc))), NULL);

		if (why != NULL)
			refuse_function(user, lfirst_oid(lc), why, PAXOS_CAST_HINT);
	}
	return inlined;
}

/* Such a body can declare a variable with the type of an argument, and so evaluates the constraints of its domains. */
static void
check_polymorphic_arguments(const PaxosCodeUser *user)
{
	const char *why = paxos_code_passes_any_type(user)
						  ? paxos_objects_trouble(paxos_objects_involved(paxos_code_needed(user)))
						  : NULL;

	if (why != NULL)
		ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						errmsg("not every node could execute the polymorphic functions of %s",
							   paxos_code_describe(user)),
						errdetail_internal("%s", why),
						errhint("Make a superuser the owner of that object.")));
}

static bool
can_apply(Oid function, const FormData_pg_cast *cast)
{
	List *types = paxos_users_types_among(paxos_function_objects(function));

	return paxos_function_is_polymorphic(function) || list_member_oid(types, cast->castsource) ||
		   list_member_oid(types, cast->casttarget);
}

/* One that can apply the cast and whose body nothing verifies, or InvalidOid.  'procedural': not in SQL. */
static Oid
unverified_function(const PaxosCodeUser *user, const FormData_pg_cast *cast, bool procedural)
{
	ListCell *lc;

	foreach (lc, user->called != NIL || user->support != NIL ? paxos_code_functions(user) : NIL)
	{
		Oid function = lfirst_oid(lc);
		HeapTuple row = paxos_function_row(function);

		if (paxos_function_is_trusted(function) && !paxos_function_is_compiled(function) &&
			!(procedural && ((Form_pg_proc) GETSTRUCT(row))->prolang == SQLlanguageId) &&
			can_apply(function, cast))
			return function;
	}
	return InvalidOid;
}

/*
 * The owner of a type chooses the functions of its casts, and only an ordinary role's are examined at their call.  Not even those
 * are if PL/pgSQL applies the cast by itself, because it shares what it has prepared with other functions.
 */
static void
check_cast(const PaxosCodeUser *user, const FormData_pg_cast *cast)
{
	Oid caller = InvalidOid;

	if (!OidIsValid(cast->castfunc) || !paxos_is_users_cast(cast))
		return;
	if (!paxos_function_may_be_chosen(cast->castfunc))
		caller = unverified_function(user, cast, false);
	else if (cast->castcontext != COERCION_CODE_EXPLICIT &&
			 !paxos_function_is_compiled(cast->castfunc))
		caller = unverified_function(user, cast, true);
	if (OidIsValid(caller))
		refuse_function(
			user, caller,
			psprintf(
				"It could use the cast from %s to %s, whose function an ordinary role can choose.",
				format_type_be(cast->castsource), format_type_be(cast->casttarget)),
			"Make the cast explicit and its function immutable, or make a superuser the owner of both types.");
}

static void
check_casts(const PaxosCodeUser *user)
{
	ListCell *lc;

	foreach (lc, paxos_code_needed(user))
	{
		const ObjectAddress *object = lfirst(lc);

		if (object->classId == CastRelationId)
			check_cast(user, paxos_cast_form(object->objectId));
	}
}

/* Memberships do not count, because they can be revoked without DDL on the object. */
static bool
has_direct_privilege(const ObjectAddress *object, Oid role, AclMode mode)
{
	int cache = get_object_catcache_oid(object->classId);
	HeapTuple tuple = SearchSysCacheCopy1(cache, ObjectIdGetDatum(object->objectId));
	bool isnull;
	Datum stored;
	const Acl *acl;

	if (!HeapTupleIsValid(tuple))
		paxos_object_is_gone();
	stored = SysCacheGetAttr(cache, tuple, get_object_attnum_acl(object->classId), &isnull);
	acl = isnull ? acldefault(paxos_object_type(object->classId), paxos_object_owner(object))
				 : DatumGetAclP(stored);
	for (int i = 0; i < ACL_NUM(acl); i++)
	{
		const AclItem *item = &ACL_DAT(acl)[i];

		if ((item->ai_grantee == role || item->ai_grantee == ACL_ID_PUBLIC) &&
			(ACLITEM_GET_PRIVS(*item) & mode) != 0)
			return true;
	}
	return false;
}

static void
require_privilege(const PaxosCodeUser *user, const ObjectAddress *object, AclMode mode)
{
	if (!superuser_arg(user->owner) && !has_direct_privilege(object, user->owner, mode))
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("role \"%s\" needs privilege %s on %s for %s",
						GetUserNameFromId(user->owner, false),
						mode == ACL_EXECUTE ? "EXECUTE" : "USAGE",
						getObjectDescription(object, false), paxos_code_describe(user)),
				 errdetail("Other nodes evaluate its expressions as the owner of the table."),
				 errhint("Grant the privilege directly to that role first.")));
}

static void
require_execution(const PaxosCodeUser *user, Oid function)
{
	ListCell *lc;

	require_privilege(user, &(ObjectAddress){ProcedureRelationId, function, 0}, ACL_EXECUTE);
	foreach (lc, paxos_function_schemas(function))
		require_privilege(user, &(ObjectAddress){NamespaceRelationId, lfirst_oid(lc), 0},
						  ACL_USAGE);
}

/* Each process looks them up with its own search path and privileges.  For an index, that includes the sessions that write. */
static void
check_subdictionaries(const PaxosCodeUser *user)
{
	bool is_index = user->address.classId == RelationRelationId;
	ListCell *lc;

	foreach (lc, paxos_code_needed(user))
	{
		const ObjectAddress *thesaurus = lfirst(lc);
		List *name = paxos_subdictionary_name(thesaurus);
		ObjectAddress sub = {TSDictionaryRelationId, paxos_subdictionary(thesaurus), 0};

		if (name == NIL)
			continue;
		if (!OidIsValid(sub.objectId) || !paxos_is_on_all_nodes(sub.classId, sub.objectId) ||
			(is_index && list_length(name) == 1))
			ereport(
				ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("not every node would find the subdictionary of %s for %s",
						getObjectDescription(thesaurus, false), paxos_code_describe(user)),
				 errhint(
					 "Set the option \"dictionary\" to the schema-qualified name of a built-in or replicated dictionary.")));
		if (OidIsValid(user->table))
			require_privilege(user,
							  &(ObjectAddress){NamespaceRelationId, paxos_object_schema(&sub), 0},
							  ACL_USAGE);
	}
}

static void
check_privileges(const PaxosCodeUser *user)
{
	ListCell *lc;

	foreach (lc, user->installed)
		require_execution(user, lfirst_oid(lc));
	foreach (lc, paxos_code_needed(user))
	{
		const ObjectAddress *object = lfirst(lc);

		if (object->classId == ProcedureRelationId)
			require_execution(user, object->objectId);
	}
}

/* A new default argument can add one. */
static void
check_constant_parts(const PaxosCodeUser *user)
{
	const char *why =
		paxos_portable_constant_trouble((Node *) paxos_code_expressions(&user->address));

	if (why != NULL)
		ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						errmsg("a constant part of %s may give different values on other nodes",
							   paxos_code_describe(user)),
						errdetail_internal("%s", why)));
}

static void
simplify_expressions(void *address)
{
	(void) eval_const_expressions(NULL, (Node *) paxos_code_expressions(address));
}

/*
 * What is constant in them is computed by each process that opens the table.  Try that as a learner.  Returns NULL for a user
 * that calls nothing.
 */
static Node *
simplify(const PaxosCodeUser *user)
{
	ObjectAddress address = user->address;
	ObjectAddress whole;
	PaxosPowers before;
	Node *simplified;

	if (paxos_code_is_only_simplified(address.classId))
	{
		if (!paxos_replicated_whole(&address, &whole))
			paxos_object_is_gone();
		paxos_simplify_as(paxos_object_owner(&whole), paxos_code_describe(user),
						  simplify_expressions, &address);
		return NULL;
	}
	before = paxos_take_powers();
	SetUserIdAndSecContext(user->owner, before.security | SECURITY_LOCAL_USERID_CHANGE |
											SECURITY_RESTRICTED_OPERATION);
	simplified = eval_const_expressions(NULL, (Node *) paxos_code_expressions(&address));
	paxos_give_back(before);
	return simplified;
}

void
paxos_code_check(const PaxosCodeUser *user)
{
	Node *simplified;
	Oid inlined;

	if (user->address.classId == AttrDefaultRelationId)
	{
		check_subdictionaries(user);
		check_constant_parts(user);
		(void) simplify(user);
		return;
	}
	if (user->is_late)
		ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						errmsg("%s would use a function that depends on a consensus table",
							   paxos_code_describe(user)),
						errdetail("A node that joins the cluster creates such a function after the "
								  "tables.")));
	if (paxos_expression_exposes_oid((Node *) paxos_code_expressions(&user->address)))
		ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						errmsg("%s would depend on the OID of a text search object",
							   paxos_code_describe(user)),
						errdetail("OIDs differ between nodes.")));
	if (OidIsValid(user->table))
		check_privileges(paxos_code_exact(user));
	check_subdictionaries(user);
	inlined = check_functions(user);
	check_polymorphic_arguments(user);
	check_casts(user);
	check_constant_parts(user);
	simplified = simplify(user);

	/* A node that joins could not create the index. */
	if (OidIsValid(inlined) && contain_mutable_functions(simplified))
		refuse_function(user, inlined,
						"It is not immutable, and PostgreSQL would not inline it on every node.",
						"Declare it IMMUTABLE.");
	paxos_simplified_check(&user->address, (List *) simplified);
}

void
paxos_code_check_table(PaxosDdlOp *op, Oid relid)
{
	ListCell *lu;
	ListCell *lc;

	/* The trial has simplified these. */
	foreach (lu, paxos_code_generated_columns(relid))
		check_subdictionaries(lfirst(lu));
	foreach (lu, paxos_code_users_of(relid))
	{
		const PaxosCodeUser *user = lfirst(lu);

		paxos_code_check(user);
		op->runs_code = true;
		for (int i = 0; i < user->needs.n_objects; i++)
			paxos_object_need(op, user->needs.object_ids[i]);
		for (int i = 0; i < user->schemas.n_objects; i++)
			paxos_object_need(op, user->schemas.object_ids[i]);
		foreach (lc, user->named)
		{
			Oid extension = paxos_function_extension_of(lfirst(lc));

			if (OidIsValid(extension))
				op->extensions = list_append_unique_oid(op->extensions, extension);
		}
	}
}
