/*
 * function_uses.c
 *	  Checking the objects that the function of an index uses.
 *
 * A body that is a string finds its objects while it runs.  Each statement is checked when it has been parsed, and the
 * variables of PL/pgSQL when they have been declared, because an object can change the result without any call.  Sessions
 * do so, too, so the origin of a row is the first to fail.  There are two rules:
 *
 *	- An ordinary role cannot capture a name with an aggregate, operator or type, which would call a function of that role's
 *	  choice, nor with any local object.
 *	- Whatever is replicated, or belongs to an ordinary role, must be among the objects that were found for the function
 *	  in advance (gate/function_objects.c).  Only those have been verified, and only DDL on those waits for the rows that
 *	  are on their way.  So a name that was not recognized in the body leads to an error, not to unverified code.
 *
 * No state.
 */
#include "postgres.h"

#include "access/transam.h"
#include "catalog/pg_class.h"
#include "catalog/pg_collation.h"
#include "catalog/pg_operator.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_ts_config.h"
#include "catalog/pg_ts_dict.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "tcop/utility.h"
#include "utils/lsyscache.h"
#include "utils/regproc.h"

#include "base/address_list.h"
#include "base/compat.h"
#include "base/stand_aside.h"
#include "gate/function_names.h"
#include "gate/function_objects.h"
#include "gate/function_rules.h"
#include "gate/function_uses.h"
#include "gate/overload_trust.h"
#include "tables/extension_member.h"
#include "tables/function_catalog.h"
#include "tables/object.h"

typedef struct Uses
{
	const PaxosRunningFunction *function;
	const char *source; /* the text of the query, or NULL */
	List *objects;      /* each once, without built-in ones */
	List *names;        /* paxos_function_names(), once it is needed */
} Uses;

List *
paxos_objects_of_arguments(FmgrInfo *info)
{
	List *types = NIL;

	for (int i = 0; OidIsValid(get_fn_expr_argtype(info, i)); i++)
	{
		if (get_fn_expr_argtype(info, i) >= FirstNormalObjectId)
			types = paxos_append_address(types, TypeRelationId, get_fn_expr_argtype(info, i));
	}
	return paxos_objects_involved(types);
}

void
paxos_uses_refuse_call(const PaxosRunningFunction *function, const char *why)
{
	Oid oid = function->info->fn_oid;

	ereport(ERROR, (errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
					errmsg("cannot execute function %s for an index of a consensus table",
						   format_procedure_qualified(oid)),
					errdetail_internal("%s", why),
					errhint("%s", function->is_trusted
									  ? paxos_trusted_function_hint(oid)
									  : "Make it a replicated function that a superuser owns.")));
}

/* ---- objects that were not found in advance ---- */

static void
note_use(Uses *uses, Oid class_id, Oid object_id)
{
	if (object_id >= FirstNormalObjectId && !paxos_has_address(uses->objects, class_id, object_id))
		uses->objects = paxos_append_address(uses->objects, class_id, object_id);
}

static void
note_types(Uses *uses, const List *types)
{
	ListCell *lc;

	foreach (lc, types)
		note_use(uses, TypeRelationId, lfirst_oid(lc));
}

/* The table or view whose row type it is, or InvalidOid. */
static Oid
relation_of(const ObjectAddress *object)
{
	Oid relid = object->classId == TypeRelationId ? get_typ_typrelid(object->objectId) : InvalidOid;

	return OidIsValid(relid) && get_rel_relkind(relid) != RELKIND_COMPOSITE_TYPE ? relid
																				 : InvalidOid;
}

/* A superuser answers for its local objects, but a local table can become a consensus table. */
static bool
must_be_known(const ObjectAddress *object)
{
	return !paxos_function_may_use(object, false) ||
		   (!paxos_extension_trusted(object->classId, object->objectId) &&
			(paxos_object_id(object->classId, object->objectId) != 0 ||
			 OidIsValid(relation_of(object))));
}

static void
refuse_users(const PaxosRunningFunction *function, const ObjectAddress *object)
{
	ereport(ERROR, (errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
					errmsg("function %s cannot use %s of an ordinary role",
						   format_procedure_qualified(function->info->fn_oid),
						   getObjectDescription(object, false)),
					errdetail("Every node executes the function for a consensus table."),
					errhint(PAXOS_CAPTURE_HINT)));
}

static void
refuse_unknown(const PaxosRunningFunction *function, const ObjectAddress *object)
{
	if (!paxos_function_may_use(object, true))
		refuse_users(function, object);
	if (OidIsValid(relation_of(object)))
		ereport(
			ERROR,
			(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			 errmsg(
				 "cannot use the row type of \"%s\" in a function of an index of a consensus table",
				 get_rel_name(relation_of(object))),
			 errdetail("A node that joins the cluster can need the function before the relation."),
			 errhint("Use a composite type instead.")));
	ereport(
		ERROR,
		(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
		 errmsg("function %s uses %s without naming it plainly",
				format_procedure_qualified(function->info->fn_oid),
				getObjectDescription(object, false)),
		 errdetail("Every node executes the function for a consensus table, and must know "
				   "in advance what it depends on."),
		 errhint(
			 "Repeat the name of that object, as it is shown here, in a comment in the body.")));
}

static void
require_known(const Uses *uses)
{
	FmgrInfo *info = uses->function->info;
	List *known = NIL;
	ListCell *lc;

	foreach (lc, paxos_objects_involved(uses->objects))
	{
		const ObjectAddress *object = lfirst(lc);

		if (!must_be_known(object))
			continue;
		if (known == NIL)
			known =
				list_concat(paxos_function_objects(info->fn_oid), paxos_objects_of_arguments(info));
		if (!paxos_has_address(known, object->classId, object->objectId))
			refuse_unknown(uses->function, object);
	}
}

/* ---- names that an ordinary role has captured ---- */

/* 'is_meant': the author can have had an object of an ordinary role in mind. */
static void
check_use(Uses *uses, Oid class_id, Oid object_id, bool is_meant)
{
	ObjectAddress object = {class_id, object_id, 0};

	if (!paxos_function_may_use(&object, is_meant && !uses->function->is_installed))
		refuse_users(uses->function, &object);
	note_use(uses, class_id, object_id);
}

/* Only what the words of the body name is checked for overloads (gate/overload_trust.c), not what that depends on. */
static void
check_callee(Uses *uses, Oid class_id, Oid object_id, const Node *call)
{
	ObjectAddress object = {class_id, object_id, 0};

	if (paxos_function_may_use(&object, false))
		return;
	if (uses->names == NIL)
		uses->names = paxos_function_names(uses->function->info->fn_oid);
	if (!paxos_has_address(uses->names, class_id, object_id))
		refuse_unknown(uses->function, &object);

	/* Only origins judge, because the other object can be local, or newer than the row. */
	if (!paxos_applying && !(paxos_refuses_user_code && MyBackendType == B_BG_WORKER))
		paxos_check_used_overload(uses->function->info->fn_oid, &object, call, uses->source);
}

/* PostgreSQL takes f(x) for a cast to a type f, unless a function matches exactly.  Implicit casts have no name. */
static void
check_cast(Uses *uses, const Node *cast, CoercionForm form)
{
	if (form != COERCE_IMPLICIT_CAST)
		check_use(uses, TypeRelationId, exprType(cast), form != COERCE_EXPLICIT_CALL);
}

/*
 * A strict function is not called for a null.  The constructors of a range type belong to a superuser.  The function of
 * a cast has no name in the body, but an index needs the casts of its types, and no default arguments are added.
 */
static void
check_function(Uses *uses, const FuncExpr *call)
{
	ObjectAddress function = {ProcedureRelationId, call->funcid, 0};

	if (call->funcid < FirstNormalObjectId)
		return;
	if (call->funcformat == COERCE_EXPLICIT_CALL ||
		!paxos_function_may_use(&function, !uses->function->is_installed))
		check_use(uses, ProcedureRelationId, call->funcid, true);
	check_use(uses, TypeRelationId, get_func_rettype(call->funcid), true);
	if (call->funcformat == COERCE_EXPLICIT_CALL)
		check_callee(uses, ProcedureRelationId, call->funcid, (const Node *) call);
}

static void
check_operator(Uses *uses, Oid opno, const Node *call)
{
	if (opno < FirstNormalObjectId)
		return;
	check_use(uses, OperatorRelationId, opno,
			  !uses->function->is_trusted || paxos_function_may_be_chosen(get_opcode(opno)));
	check_callee(uses, OperatorRelationId, opno, call);
}

/* A cast of a literal leaves only a constant.  It can also have got its type from an argument. */
static void
check_constant(Uses *uses, const Const *constant)
{
	Oid type = constant->consttype;
	ListCell *lc;

	if ((type == REGCONFIGOID || type == REGDICTIONARYOID) && !constant->constisnull)
		check_use(uses, type == REGCONFIGOID ? TSConfigRelationId : TSDictionaryRelationId,
				  DatumGetObjectId(constant->constvalue), true);
	if (paxos_function_may_use(&(ObjectAddress){TypeRelationId, type, 0}, true))
		return;
	foreach (lc, paxos_function_names(uses->function->info->fn_oid))
	{
		const ObjectAddress *named = lfirst(lc);

		if (named->classId == TypeRelationId && named->objectId == type)
			check_use(uses, TypeRelationId, type, true);
	}
}

/* ---- queries and variables ---- */

/* Any other node has the type of one of its arguments, or of a part of that. */
static void
note_new_types(Uses *uses, const Node *node)
{
	switch (nodeTag(node))
	{
		case T_Const:
		case T_Param:
		case T_FuncExpr:
		case T_CoerceToDomain:
		case T_CoerceViaIO:
		case T_RelabelType:
		case T_ArrayCoerceExpr:
		case T_ArrayExpr:
		case T_RowExpr:
		case T_ConvertRowtypeExpr:
#if PG_VERSION_NUM >= 160000
		case T_JsonConstructorExpr:
#endif
#if PG_VERSION_NUM >= 170000
		case T_JsonExpr:
#endif
			note_use(uses, TypeRelationId, exprType(node));
			break;
		case T_RangeTblFunction:
			note_types(uses, ((const RangeTblFunction *) node)->funccoltypes);
			break;
		case T_TableFunc:
			note_types(uses, ((const TableFunc *) node)->coltypes);
			break;
		default:
			break;
	}
}

/* A table has other rows when the function is called on another node, and none while a snapshot is loaded. */
void
paxos_uses_check_relations(const PaxosRunningFunction *function, const List *range_table)
{
	ListCell *lc;

	foreach (lc, range_table)
	{
		Oid relid = lfirst_node(RangeTblEntry, lc)->relid;

		if (relid >= FirstNormalObjectId || (OidIsValid(relid) && !function->is_trusted))
			ereport(ERROR,
					(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					 errmsg("cannot use \"%s\" in a function of an index of a consensus table",
							get_rel_name(relid)),
					 errdetail("The function would have other results on other nodes."),
					 errhint("Let a trigger store the value in a column, and index that.")));
	}
}

static Node *
parsed_part(Node *utility)
{
	if (IsA(utility, CallStmt))
		return (Node *) list_make2(((CallStmt *) utility)->funcexpr,
								   ((CallStmt *) utility)->outargs);
	return (Node *) UtilityContainsQuery(utility);
}

static bool
check_names(Node *node, void *uses)
{
	ListCell *lc;

	if (node == NULL)
		return false;
	note_new_types(uses, node);
	switch (nodeTag(node))
	{
		case T_Query:
			if (((Query *) node)->utilityStmt != NULL)
				return check_names(parsed_part(((Query *) node)->utilityStmt), uses);

			/* The planner would evaluate the expressions of a view. */
			paxos_uses_check_relations(((Uses *) uses)->function, ((Query *) node)->rtable);
			return query_tree_walker((Query *) node, check_names, uses, 0);
		case T_Const:
			check_constant(uses, (Const *) node);
			break;
		case T_FuncExpr:
			check_function(uses, (FuncExpr *) node);
			break;
		case T_Aggref:
			check_use(uses, ProcedureRelationId, ((Aggref *) node)->aggfnoid, false);
			break;
		case T_WindowFunc:
			check_use(uses, ProcedureRelationId, ((WindowFunc *) node)->winfnoid, false);
			break;
		case T_CollateExpr:
			check_use(uses, CollationRelationId, ((CollateExpr *) node)->collOid, true);
			break;
		case T_OpExpr:
		case T_DistinctExpr:
		case T_NullIfExpr:
			check_operator(uses, ((OpExpr *) node)->opno, node);
			break;
		case T_ScalarArrayOpExpr:
			check_operator(uses, ((ScalarArrayOpExpr *) node)->opno, node);
			break;
		case T_RowCompareExpr:
			foreach (lc, ((RowCompareExpr *) node)->opnos)
				check_operator(uses, lfirst_oid(lc), node);
			break;
		case T_CoerceToDomain:
			check_cast(uses, node, ((CoerceToDomain *) node)->coercionformat);
			break;
		case T_CoerceViaIO:
			check_cast(uses, node, ((CoerceViaIO *) node)->coerceformat);
			break;
		default:
			break;
	}
	return expression_tree_walker(node, check_names, uses);
}

void
paxos_uses_check_query(const PaxosRunningFunction *function, Query *query, const char *source)
{
	Uses uses = {function, source};

	if (!function->is_trusted && query->commandType != CMD_SELECT)
		paxos_uses_refuse_call(function, "It executes a statement other than SELECT.");
	(void) check_names((Node *) query, &uses);
	require_known(&uses);
}

void
paxos_uses_check_types(const PaxosRunningFunction *function, const List *types)
{
	Uses uses = {function};

	note_types(&uses, types);
	require_known(&uses);
}

/* No tree shows that an object has hidden the one that was meant, and a declaration in PL/pgSQL leaves none. */
void
paxos_uses_check_hiding(const PaxosRunningFunction *function, const List *objects)
{
	ListCell *lc;

	foreach (lc, objects)
	{
		if (paxos_hides_namesakes(lfirst(lc)))
			refuse_users(function, lfirst(lc));
	}
}
