/*
 * function_rules.c
 *	  Which functions of users every node may execute.
 *
 * The function of an index runs in the learner, for a row that its origin has already committed.  If it failed there,
 * or did not return, no other node would get past that slot.  IMMUTABLE is only a claim, so a function qualifies in one
 * of two ways:
 *
 *	trusted		a superuser owns it, or it is written in C, which only a superuser can do.
 *	confined	it is one query in SQL that uses no table, and calls only what paxos_function_may_be_called() allows.
 *
 * The gate confines such a function while it runs (gate/index_function.c), whatever leads to a call.  The calls that
 * its parsed body shows are also checked here, so that an accident fails DDL instead of later writes.  Otherwise a change
 * of owner could leave rows that no other node can store.
 *
 * The functions of extensions are trusted.  One that is not written in C is called *installed code*.  It is no replicated
 * object, but looks up names and depends on settings like one.
 *
 * Either kind runs with fixed settings (gate/index_function.c).  That makes some STABLE functions safe, which are
 * what applications usually wrap.
 *
 * A function that is not declared IMMUTABLE can be part of an index only because PostgreSQL *inlines* it.  Its body then
 * runs outside the gate, with the settings of each process, like the rest of the expression.  So whoever owns it, it must be
 * one expression that needs neither fixed settings nor another replicated function.  Default arguments and the constraints
 * of domains have no call of their own either, and are checked here.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/transam.h"
#include "catalog/pg_cast.h"
#include "catalog/pg_collation.h"
#include "catalog/pg_language.h"
#include "catalog/pg_operator.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_ts_config.h"
#include "catalog/pg_ts_dict.h"
#include "catalog/pg_type.h"
#include "executor/functions.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "parser/analyze.h"
#include "parser/parse_coerce.h"
#include "parser/parser.h"
#include "storage/sinval.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/regproc.h"
#include "utils/syscache.h"

#include "base/address_list.h"
#include "base/built_in.h"
#include "base/compat.h"
#include "base/pattern.h"
#include "base/stand_aside.h"
#include "base/trial.h"
#include "base/worker_settings.h"
#include "ddl/catalog/object_use.h"
#include "gate/function_names.h"
#include "gate/function_objects.h"
#include "gate/function_rules.h"
#include "tables/function_catalog.h"
#include "tables/object.h"
#include "tables/setting_use.h"
#include "tables/stored_tree.h"
#include "values/contrib.h"
#include "values/expression_rules.h"
#include "values/portable.h"

#define NOT_CONFINED "Its body uses a table, or is more than one query."

/* ------------------------------------------------------------------
 * Text search objects, whose OIDs differ between nodes
 * ------------------------------------------------------------------
 */

static bool
is_text_search_constant(const Node *node)
{
	return IsA(node, Const) &&
		   (exprType(node) == REGCONFIGOID || exprType(node) == REGDICTIONARYOID);
}

/* The first argument of a function such as to_tsvector(), or NULL. */
static Const *
text_search_argument(const Node *node)
{
	const FuncExpr *call = (const FuncExpr *) node;
	Oid *types;
	int n;

	if (!IsA(node, FuncExpr) || call->args == NIL || !is_text_search_constant(linitial(call->args)))
		return NULL;
	(void) get_func_signature(call->funcid, &types, &n);
	return types[0] == exprType(linitial(call->args)) ? linitial(call->args) : NULL;
}

static bool
exposes_oid(Node *node, void *context)
{
	if (node == NULL)
		return false;
	if (text_search_argument(node) != NULL)
		return exposes_oid((Node *) list_copy_tail(((FuncExpr *) node)->args, 1), context);
	return (is_text_search_constant(node) &&
			DatumGetObjectId(((Const *) node)->constvalue) >= FirstNormalObjectId) ||
		   expression_tree_walker(node, exposes_oid, context);
}

bool
paxos_expression_exposes_oid(Node *expr)
{
	return exposes_oid(expr, NULL);
}

/* ------------------------------------------------------------------
 * Checking a parsed body
 * ------------------------------------------------------------------
 */

typedef struct Verification
{
	const char *source; /* the body, if it is a string */
	bool is_inlined;
	bool minds_changes; /* of built-in objects on this node */
	List *used;         /* the objects and types that are not built in, as ObjectAddress * */
	List *callees;
	const char *why;
} Verification;

static bool
fail(Verification *v, const char *why)
{
	v->why = why;
	return true;
}

static void
note_use(Verification *v, Oid class_id, Oid object_id)
{
	if (object_id >= FirstNormalObjectId && !paxos_has_address(v->used, class_id, object_id))
		v->used = paxos_append_address(v->used, class_id, object_id);
}

static bool
is_unsafe_object(Verification *v, Oid class_id, Oid object_id)
{
	note_use(v, class_id, object_id);
	if (v->minds_changes && paxos_built_in_is_redefined(class_id, object_id))
		return fail(
			v, psprintf("It uses %s, which has been changed on this node.",
						getObjectDescription(&(ObjectAddress){class_id, object_id, 0}, false)));
	return !paxos_is_on_all_nodes(class_id, object_id) &&
		   fail(v, psprintf("It uses %s, which is local to this node.",
							getObjectDescription(&(ObjectAddress){class_id, object_id, 0}, false)));
}

/* They are STABLE only because of settings, or because they look up a dictionary. */
static bool
is_stable_by_settings(Oid function)
{
	static const char *const names[] = {"array_to_string", "concat",     "concat_ws", "format",
										"textanycat",      "anytextcat", "to_char",   "unaccent"};
	const char *name = get_func_name(function);

	if (paxos_original_volatility(function) != PROVOLATILE_STABLE ||
		paxos_object_id(ProcedureRelationId, function) != 0)
		return false;
	for (int i = 0; i < lengthof(names); i++)
	{
		if (strcmp(name, names[i]) == 0)
			return true;
	}
	return false;
}

/* An index of version 1.3 can rely on a mark that a built-in function has got on all nodes. */
static bool
is_immutable(Oid function, bool minds_changes)
{
	return paxos_original_volatility(function) == PROVOLATILE_IMMUTABLE ||
		   (!minds_changes && func_volatile(function) == PROVOLATILE_IMMUTABLE);
}

bool
paxos_function_may_be_called(Oid function)
{
	return is_immutable(function, false) || is_stable_by_settings(function);
}

static bool
is_unsafe_call(Oid function, void *context)
{
	Verification *v = context;

	if (is_unsafe_object(v, ProcedureRelationId, function))
		return true;
	if (!is_immutable(function, v->minds_changes) &&
		(v->is_inlined || !is_stable_by_settings(function)))
		return fail(v,
					psprintf("It calls %s, which is not immutable.", format_procedure(function)));
	if (!paxos_portable_is_known(function))
		return fail(v, psprintf("It calls %s, which older versions of PostgreSQL lack.",
								format_procedure(function)));
	if (paxos_object_id(ProcedureRelationId, function) == 0 &&
		!paxos_function_is_installed(function))
		return false;
	v->callees = list_append_unique_oid(v->callees, function);
	return v->is_inlined &&
		   fail(v, psprintf("It calls %s, which is user-defined.", format_procedure(function)));
}

/* For any arguments. */
static const char *
portability_trouble(Oid function)
{
	List *arguments = NIL;
	Oid *types;
	int n;
	Oid result = get_func_signature(function, &types, &n);

	for (int i = 0; i < n; i++)
		arguments =
			lappend(arguments, makeVar(1, (AttrNumber) (i + 1), types[i], -1, InvalidOid, 0));
	return paxos_portable_trouble((Node *) makeFuncExpr(function, result, arguments, InvalidOid,
														InvalidOid, COERCE_EXPLICIT_CALL),
								  PAXOS_LIKE_SERVERS);
}

bool
paxos_function_may_be_chosen(Oid function)
{
	return !paxos_function_is_trusted(function) ||
		   (paxos_original_volatility(function) == PROVOLATILE_IMMUTABLE &&
			portability_trouble(function) == NULL);
}

/* A commutator or negator is not named, and its function need have nothing to do with the operator's. */
static bool
has_unsafe_substitute(Verification *v, Oid operator)
{
	ListCell *lc;

	foreach (lc, operator>= FirstNormalObjectId ? paxos_operator_substitutes(operator) : NIL)
	{
		ObjectAddress substitute = {OperatorRelationId, lfirst_oid(lc), 0};
		Oid function = get_opcode(substitute.objectId);
		Verification inner = {.is_inlined = v->is_inlined, .minds_changes = v->minds_changes};

		if (!OidIsValid(function) || paxos_function_may_use(&substitute, false))
			continue;
		if (!is_unsafe_object(&inner, OperatorRelationId, substitute.objectId) &&
			!is_unsafe_call(function, &inner))
			inner.why = portability_trouble(function);
		if (inner.why != NULL)
			return fail(
				v,
				psprintf("PostgreSQL can replace operator %s with its commutator or negator.  %s",
						 format_operator(operator), inner.why));
		v->callees = list_concat_unique_oid(v->callees, inner.callees);
	}
	return false;
}

static bool
is_unsafe_operator(Verification *v, Oid operator)
{
	return is_unsafe_object(v, OperatorRelationId, operator) || has_unsafe_substitute(v, operator);
}

const char *
paxos_substitute_trouble(Oid operator, List ** callees)
{
	Verification v = {0};

	(void) has_unsafe_substitute(&v, operator);
	*callees = list_concat_unique_oid(*callees, v.callees);
	return v.why;
}

/* The input of a date, for one, can mean today. */
static bool
has_fixed_input(Oid type)
{
	Oid element = get_element_type(type);
	Oid input;
	Oid parameter;

	if (OidIsValid(element))
		type = element;
	getTypeInputInfo(type, &input, &parameter);
	return (func_volatile(input) == PROVOLATILE_IMMUTABLE && !paxos_contrib_input_varies(type)) ||
		   type == INTERVALOID || type_is_enum(type);
}

/* That of bytea and float8, for two, is declared immutable and depends on settings. */
static bool
has_fixed_output(Oid type)
{
	static const Oid types[] = {INT2OID, INT4OID,    INT8OID,   NUMERICOID, UUIDOID,
								TEXTOID, VARCHAROID, BPCHAROID, JSONOID,    JSONBOID};

	for (int i = 0; i < lengthof(types); i++)
	{
		if (type == types[i])
			return true;
	}
	return false;
}

/* The operator || for text and another type is only STABLE, but is itself inlined as a cast. */
static bool
joins_fixed_output(const Node *node)
{
	const OpExpr *op = (const OpExpr *) node;

	return IsA(node, OpExpr) && (op->opfuncid == F_TEXTANYCAT || op->opfuncid == F_ANYTEXTCAT) &&
		   has_fixed_output(exprType(linitial(op->args))) &&
		   has_fixed_output(exprType(lsecond(op->args)));
}

/* Is it a kind of expression whose calls check_functions_in_node() shows? */
static bool
is_plain(const Node *node)
{
	switch (nodeTag(node))
	{
		case T_OpExpr:
		case T_DistinctExpr:
		case T_NullIfExpr:
		case T_ScalarArrayOpExpr:
		case T_Const:
		case T_Param:
		case T_FuncExpr:
		case T_NamedArgExpr:
		case T_BoolExpr:
		case T_SubscriptingRef:
		case T_FieldSelect:
		case T_RelabelType:
		case T_CoerceViaIO:
		case T_ArrayCoerceExpr:
		case T_CollateExpr:
		case T_CaseExpr:
		case T_CaseTestExpr:
		case T_CoerceToDomainValue:
		case T_ArrayExpr:
		case T_CoalesceExpr:
		case T_MinMaxExpr:
		case T_NullTest:
		case T_BooleanTest:
			return true;
		default:
			return false;
	}
}

static bool
needs_settings(Node *node, Verification *v)
{
	if (IsA(node, CoerceViaIO) && !has_fixed_output(exprType((Node *) ((CoerceViaIO *) node)->arg)))
		return fail(v, "It has a cast that can depend on settings.");
	if ((paxos_settings_used(node) & PAXOS_USES_TIME_NAMES) != 0)
		return fail(v, "It can depend on lc_time.");
	return (paxos_settings_used(node) & ~PAXOS_USES_WHEN_INLINED) != 0 &&
		   fail(v, "It can depend on the time zone, or on the format of dates or money.");
}

/* PostgreSQL does not announce the call of an input function, so the gate cannot refuse it. */
static bool
reads_unfixed_text(Node *node, Verification *v)
{
	bool is_read = IsA(node, CoerceViaIO) ||
				   (IsA(node, Const) && v->source != NULL && !((Const *) node)->constisnull);

	return is_read && !has_fixed_input(exprType(node)) &&
		   fail(v, psprintf("It converts text to type %s whenever it is executed.",
							format_type_be(exprType(node))));
}

/* These read the session's state, or call input functions for types that no cast shows. */
static bool
escapes_gate(const Node *node)
{
#if PG_VERSION_NUM >= 170000
	if (IsA(node, JsonExpr))
		return true;
#endif
	return IsA(node, SQLValueFunction) || IsA(node, TableFunc);
}

static bool
is_unsafe_value(Node *node, Verification *v)
{
	Oid type = exprType(node);

	note_use(v, TypeRelationId, type_is_array(type) ? get_element_type(type) : type);
	if (get_typtype(type) != TYPTYPE_PSEUDO &&
		(paxos_object_type_trouble(type) != NULL || !paxos_is_on_all_nodes(TypeRelationId, type)))
		return fail(v, psprintf("It uses a value of type %s.", format_type_be(type)));
	if (paxos_is_system_collation(exprCollation(node)))
		return fail(v, "It uses a collation of the operating system.");
	if (IsA(node, CollateExpr) && is_unsafe_object(v, CollationRelationId, exprCollation(node)))
		return true;
	if (reads_unfixed_text(node, v))
		return true;
	if (v->is_inlined)
		return needs_settings(node, v);

	/* A session can have inlined the functions of a constraint, and then the gate sees other calls than in a learner. */
	if (IsA(node, CoerceToDomain) || IsA(node, CoerceViaIO))
		v->why = paxos_objects_trouble(
			paxos_objects_involved(paxos_append_address(NIL, TypeRelationId, type)));
	return v->why != NULL;
}

typedef struct CallSite
{
	Node *node;
	const char *why;
} CallSite;

/* Aggregates and functions that return sets are not classified (values/portable_list.h). */
static bool
differs_between_nodes(Oid function, void *context)
{
	CallSite *site = context;

	if (function < FirstGenbkiObjectId &&
		paxos_original_volatility(function) == PROVOLATILE_IMMUTABLE &&
		get_func_prokind(function) == PROKIND_FUNCTION && !get_func_retset(function))
		site->why = paxos_portable_call(
			function, exprInputCollation(site->node),
			IsA(site->node, FuncExpr) ? ((FuncExpr *) site->node)->args : NIL, PAXOS_LIKE_SERVERS);
	return site->why != NULL;
}

static bool
has_unsafe_call(Node *node, Verification *v)
{
	CallSite site = {node};

	if ((IsA(node, OpExpr) || IsA(node, DistinctExpr) || IsA(node, NullIfExpr)) &&
		is_unsafe_operator(v, ((OpExpr *) node)->opno))
		return true;
	if (IsA(node, ScalarArrayOpExpr) && is_unsafe_operator(v, ((ScalarArrayOpExpr *) node)->opno))
		return true;
	if (paxos_contrib_depends_on_session(node))
		return fail(v, "It calls a function of an extension that depends on the session.");
	if (IsA(node, CoerceViaIO) || joins_fixed_output(node))
		return false;
	return check_functions_in_node(node, is_unsafe_call, v) ||
		   (check_functions_in_node(node, differs_between_nodes, &site) && fail(v, site.why));
}

static bool
is_unsafe(Node *node, Verification *v)
{
	const Const *search;

	if (node == NULL)
		return false;
	if (IsA(node, List) || IsA(node, CaseWhen))
		return expression_tree_walker(node, is_unsafe, v);
	if (IsA(node, Query))
		return query_tree_walker((Query *) node, is_unsafe, v, QTW_EXAMINE_RTES_BEFORE);
	if (IsA(node, RangeTblEntry))
		return OidIsValid(((RangeTblEntry *) node)->relid) && fail(v, NOT_CONFINED);
	if (escapes_gate(node) || (v->is_inlined && !is_plain(node)))
		return fail(v, "It has a part that is not known to give the same result on every node.");
	if (((is_plain(node) || IsA(node, CoerceToDomain) || IsA(node, RowExpr)) &&
		 is_unsafe_value(node, v)) ||
		has_unsafe_call(node, v))
		return true;
	search = text_search_argument(node);
	if (search == NULL)
		return expression_tree_walker(node, is_unsafe, v);
	if (v->source != NULL && search->location >= 0 &&
		isdigit((unsigned char) v->source[search->location + 1]))
		return fail(v, "Its body is a string, and has the OID of a text search object.");
	return is_unsafe_object(
			   v, search->consttype == REGCONFIGOID ? TSConfigRelationId : TSDictionaryRelationId,
			   DatumGetObjectId(search->constvalue)) ||
		   is_unsafe((Node *) list_copy_tail(((FuncExpr *) node)->args, 1), v);
}

/* For an expression that is evaluated outside the gate. */
static const char *
expression_trouble(Node *expr, Verification *v)
{
	return is_unsafe(expr, v) ? v->why : paxos_portable_trouble(expr, PAXOS_LIKE_SERVERS);
}

static bool
has_other_parts(Node *node, void *context)
{
	return node != NULL && ((!IsA(node, List) && !is_plain(node)) ||
							expression_tree_walker(node, has_other_parts, context));
}

/* The caller evaluates them, with its own settings and privileges. */
static const char *
defaults_trouble(HeapTuple row, Verification *v)
{
	char *text = paxos_function_text(row, Anum_pg_proc_proargdefaults);
	Node *defaults = text != NULL ? stringToNode(text) : NULL;

	if (has_other_parts(defaults, NULL))
		return "A default argument is not known to give the same result on every node.";
	if (contain_mutable_functions(defaults))
		return "A default argument is not immutable.";
	return expression_trouble(defaults, v);
}

/* 'queries' has the names of the WITH queries that have been met. */
static bool
names_relation(Node *node, List **queries)
{
	const WithClause *with =
		node != NULL && IsA(node, SelectStmt) ? ((SelectStmt *) node)->withClause : NULL;
	ListCell *lc;

	foreach (lc, with != NULL ? with->ctes : NIL)
		*queries = lappend(*queries, makeString(lfirst_node(CommonTableExpr, lc)->ctename));
	if (node != NULL && IsA(node, RangeVar))
		return !list_member(*queries, makeString(((RangeVar *) node)->relname));
	return raw_expression_tree_walker(node, names_relation, queries);
}

/*
 * With the current role and settings.  NULL unless it is one SELECT that names no table, which parsing would lock.
 * As for inlining, no hook sees the query, which would be taken for one of the function that is running.
 */
static Query *
parse_string(HeapTuple row)
{
	char *source = paxos_function_text(row, Anum_pg_proc_prosrc);
	List *statements = raw_parser(source, RAW_PARSE_DEFAULT);
	List *queries = NIL;
	ParseState *pstate;
	Query *query;

	if (list_length(statements) != 1 ||
		!IsA(linitial_node(RawStmt, statements)->stmt, SelectStmt) ||
		names_relation(linitial_node(RawStmt, statements)->stmt, &queries))
		return NULL;
	pstate = make_parsestate(NULL);
	pstate->p_sourcetext = source;
	sql_fn_parser_setup(pstate, prepare_sql_fn_parse_info(row, NULL, InvalidOid));
	query = transformTopLevelStmt(pstate, linitial(statements));
	free_parsestate(pstate);
	return query;
}

/*
 * The only statement of the body, or NULL.  Reading a constant can check the constraints of a domain, which must not
 * run as whoever has the function examined.  So users' functions are refused, as in a learner (gate/user_code.c).
 */
static Query *
parse_body(Oid function, HeapTuple row)
{
	char *tree = paxos_function_text(row, Anum_pg_proc_prosqlbody);
	Query *query;
	List *statements;
	PaxosPowers before;

	if (tree != NULL)
	{
		Node *body = stringToNode(tree);

		statements = IsA(body, List) ? linitial((List *) body) : list_make1(body);
		return list_length(statements) == 1 ? linitial_node(Query, statements) : NULL;
	}
	before = paxos_take_powers();
	SetUserIdAndSecContext(before.user, before.security | SECURITY_RESTRICTED_OPERATION);
	paxos_fix_settings_of_functions(paxos_function_search_path(function), NIL);
	query = parse_string(row);
	paxos_give_back(before);
	return query;
}

static bool
is_clause(Node *node, void *context)
{
	return node != NULL &&
		   (!IsA(node, FromExpr) || expression_tree_walker(node, is_clause, context));
}

/* Has it more than a target list?  The planner even looks at a WINDOW clause that nothing uses. */
static bool
has_clauses(const Query *query)
{
	Query rest = *query;

	rest.targetList = NIL;
	return query->rtable != NIL ||
		   query_tree_walker(&rest, is_clause, NULL, QTW_EXAMINE_SORTGROUP) ||
		   query->groupingSets != NIL;
}

/* Its first column, including the cast to the result type.  NULL if there is no such cast. */
static Node *
result_of(const Query *query, Oid type)
{
	Node *expr;

	if (query->targetList == NIL)
		return NULL;
	expr = (Node *) linitial_node(TargetEntry, query->targetList)->expr;
	return coerce_to_target_type(NULL, expr, exprType(expr), type, -1, COERCION_ASSIGNMENT,
								 COERCE_IMPLICIT_CAST, -1);
}

/* NULL if the query is more than its result. */
static Node *
only_expression(const Query *query, Oid type)
{
	if (query == NULL || query->commandType != CMD_SELECT || query->hasTargetSRFs ||
		list_length(query->targetList) != 1 || has_clauses(query))
		return NULL;
	return result_of(query, type);
}

static const char *
declaration_trouble(HeapTuple row)
{
	const FormData_pg_proc *form = (Form_pg_proc) GETSTRUCT(row);
	char *path = NULL;
	List *settings = paxos_function_read_settings(row, &path);

	if (form->prolang != SQLlanguageId)
		return "It is not written in SQL.";
	if (form->prosecdef)
		return "It is SECURITY DEFINER.";
	if (list_length(settings) > (path != NULL ? 1 : 0))
		return "It changes a setting other than search_path.";
	for (int i = 0; i < form->pronargs; i++)
	{
		if (IsPolymorphicType(form->proargtypes.values[i]))
			return "It is polymorphic.";
	}
	return NULL;
}

/* '*query' is set to the body, unless an earlier check fails. */
static const char *
verify(Oid function, Verification *v, Query **query)
{
	HeapTuple row = paxos_function_row(function);
	const char *why = declaration_trouble(row);
	Node *body;

	if (why != NULL || (why = defaults_trouble(row, v)) != NULL)
		return why;
	*query = parse_body(function, row);
	if (*query == NULL || (*query)->commandType != CMD_SELECT)
		return NOT_CONFINED;
	if (paxos_function_text(row, Anum_pg_proc_prosqlbody) == NULL)
		v->source = paxos_function_text(row, Anum_pg_proc_prosrc);
	if (!v->is_inlined)
		return is_unsafe((Node *) list_make2(*query, result_of(*query, get_func_rettype(function))),
						 v)
				   ? v->why
				   : NULL;
	body = only_expression(*query, get_func_rettype(function));
	return body != NULL ? expression_trouble(body, v) : "Its body is more than one expression.";
}

static const char *
part_trouble(const ObjectAddress *part, const char *why)
{
	return why == NULL
			   ? NULL
			   : psprintf("It could evaluate %s%s, which an ordinary role has written.  %s",
						  part->classId == ProcedureRelationId ? "the default arguments of " : "",
						  getObjectDescription(part, false), why);
}

static bool
is_replicated_sql(Oid function, void *context)
{
	return paxos_object_id(ProcedureRelationId, function) != 0 &&
		   ((Form_pg_proc) GETSTRUCT(paxos_function_row(function)))->prolang == SQLlanguageId;
}

static bool
is_untrusted(Oid function, void *context)
{
	return !paxos_function_is_trusted(function);
}

static bool
is_interpreted(Oid function, void *context)
{
	return function >= FirstNormalObjectId && !paxos_function_is_compiled(function);
}

static bool
find_call(Node *node, check_function_callback *matches)
{
	return node != NULL && (check_functions_in_node(node, *matches, NULL) ||
							expression_tree_walker(node, find_call, matches));
}

static bool
calls(Node *expr, check_function_callback matches)
{
	return find_call(expr, &matches);
}

/* The default arguments that the call can need. */
static List *
defaults_of(const FuncExpr *call)
{
	int missing = get_func_nargs(call->funcid) - list_length(call->args);
	List *defaults;

	if (missing <= 0)
		return NIL;
	defaults = (List *) paxos_cached_tree(PROCOID, call->funcid, Anum_pg_proc_proargdefaults);
	if (call->args != NIL && IsA(llast(call->args), NamedArgExpr))
		return defaults;
	return list_copy_tail(defaults, list_length(defaults) - missing);
}

static bool
takes_interpreted_default(Node *node, void *function)
{
	if (node == NULL)
		return false;
	if (IsA(node, FuncExpr) && ((FuncExpr *) node)->funcid == *(Oid *) function &&
		calls((Node *) defaults_of((FuncExpr *) node), is_interpreted))
		return true;
	return expression_tree_walker(node, takes_interpreted_default, function);
}

bool
paxos_function_defaults_need_settings(Oid function, List *expressions)
{
	return takes_interpreted_default((Node *) expressions, &function);
}

/* The type cache keeps it as it was simplified at the first use, with inlined functions and the settings of that time. */
static const char *
constraint_trouble(const ObjectAddress *constraint, bool is_trusted)
{
	Node *expr = (Node *) paxos_stored_trees(constraint);
	const char *why =
		is_trusted ? NULL : expression_trouble(expr, &(Verification){.is_inlined = true});

	if (why == NULL && !is_trusted && contain_mutable_functions(expr))
		why = "It is not immutable.";
	if (why != NULL)
		return part_trouble(constraint, why);
	if (calls(expr, is_replicated_sql))
		return psprintf(
			"It could evaluate %s, which calls a function in SQL that a session can have inlined.",
			getObjectDescription(constraint, false));

	/* PL/pgSQL can have prepared the call for another function, and then it is not examined. */
	if (calls(expr, is_untrusted))
		return psprintf(
			"It could evaluate %s, and with it a function which an ordinary role has written.",
			getObjectDescription(constraint, false));
	return NULL;
}

/* The functions that they call are examined when they are called. */
const char *
paxos_objects_trouble(const List *objects)
{
	const char *why = NULL;
	ListCell *lo;
	ListCell *lc;

	foreach (lo, objects)
	{
		const ObjectAddress *object = lfirst(lo);
		bool is_trusted = paxos_function_may_use(object, false);
		List *callees = NIL;

		foreach (lc, paxos_domain_constraints(object))
			why = why != NULL ? why : constraint_trouble(lfirst(lc), is_trusted);
		if (why == NULL && object->classId == OperatorRelationId)
			why = paxos_substitute_trouble(object->objectId, &callees);
		if (why == NULL && !is_trusted && object->classId == ProcedureRelationId)
			why = part_trouble(
				object, defaults_trouble(paxos_function_row(object->objectId), &(Verification){0}));
	}
	return why;
}

/* Only the column's type remains of it when the function is compiled. */
static bool
uses_column_type(Oid function)
{
	HeapTuple row = paxos_function_row(function);
	char *source = paxos_function_text(row, Anum_pg_proc_prosrc);

	return strcmp(get_language_name(((Form_pg_proc) GETSTRUCT(row))->prolang, false), "plpgsql") ==
			   0 &&
		   paxos_matches(source, "\\.\\s*(?:\"[^\"]+\"|[^\\s\".%;]+)\\s*%\\s*type\\M");
}

static const char *
trusted_code_trouble(Oid function)
{
	ListCell *lc;

	/* Those of a string are checked when it is parsed (gate/function_uses.c). */
	foreach (lc, paxos_objects_involved(paxos_append_address(NIL, ProcedureRelationId, function)))
	{
		const ObjectAddress *object = lfirst(lc);
		Oid code =
			object->classId == OperatorRelationId ? get_opcode(object->objectId) : InvalidOid;

		if (OidIsValid(code) && !paxos_function_may_use(object, false) &&
			!paxos_function_may_be_chosen(code))
			return psprintf(
				"It uses operator %s of an ordinary role, which can have other results on other nodes.",
				format_operator(object->objectId));
	}
	if (uses_column_type(function))
		return "It declares a variable with the %TYPE of a column, and so depends on a table.";
	return paxos_objects_trouble(paxos_function_objects(function));
}

const char *
paxos_trusted_function_hint(Oid function)
{
	return uses_column_type(function) ? "Write the name of the type instead." : PAXOS_CAPTURE_HINT;
}

const char *
paxos_function_trouble(Oid function, bool minds_changes, List **callees)
{
	Verification v = {.minds_changes = minds_changes};
	const char *why;
	Query *body;

	if (paxos_object_id(ProcedureRelationId, function) == 0)
		return paxos_function_is_installed(function) ? NULL : "It is local to this node.";
	if (paxos_function_is_trusted(function))
		return paxos_function_is_compiled(function) ? NULL : trusted_code_trouble(function);
	why = verify(function, &v, &body);
	*callees = list_concat_unique_oid(*callees, v.callees);
	return why;
}

List *
paxos_function_names_used(Oid function)
{
	List *names = paxos_function_names(function);
	Verification v = {0};
	Query *body;
	ListCell *lc;

	if (names == NIL || paxos_function_is_trusted(function) ||
		paxos_function_is_installed(function))
		return names;
	if (verify(function, &v, &body) != NULL)
		return NIL;
	foreach (lc, names)
	{
		const ObjectAddress *o = lfirst(lc);

		if (o->classId != NamespaceRelationId &&
			!paxos_has_address(v.used, o->classId, o->objectId))
			names = foreach_delete_current (names, lc);
	}
	return names;
}

/* ------------------------------------------------------------------
 * Inlining
 * ------------------------------------------------------------------
 */

const char *
paxos_function_inlining_trouble(Oid function, bool minds_changes, char **meaning)
{
	Verification v = {.is_inlined = true, .minds_changes = minds_changes};
	Query *body = NULL;
	const char *why;

	if (paxos_function_settings(function) != NIL)
		return "It has a SET clause.";
	why = verify(function, &v, &body);
	if (why == NULL)
		*meaning = nodeToString(only_expression(body, get_func_rettype(function)));
	return why;
}

/* With the session's search path, in which a name can mean a domain whose constraints the current user has not asked for. */
static Query *
parse_string_here(HeapTuple row)
{
	Query *query;

	PAXOS_WITHOUT_USER_CODE(query = parse_string(row));
	return query;
}

/*
 * PostgreSQL is about to parse the string, and cast the result, again.  It finds the same objects if it needs no catalog
 * for that, as it then takes no lock and accepts no invalidation.  So this is repeated until the caches have kept all its
 * lookups.
 */
bool
paxos_function_means(Oid function, const char *meaning)
{
	uint64 invalidations;
	Node *body;

	do
	{
		HeapTuple row;
		Query *query;

		CHECK_FOR_INTERRUPTS();
		invalidations = SharedInvalidMessageCounter;
		row = paxos_function_row(function);
		query = paxos_function_text(row, Anum_pg_proc_prosqlbody) != NULL
					? parse_body(function, row)
					: parse_string_here(row);
		body = only_expression(query, get_func_rettype(function));
	} while (invalidations != SharedInvalidMessageCounter);
	return strcmp(nodeToString(body), meaning) == 0;
}

bool
paxos_function_is_stable_string(Oid function)
{
	HeapTuple row = paxos_function_row(function);
	Node *body;

	if (get_func_retset(function) || paxos_function_is_polymorphic(function) ||
		paxos_function_text(row, Anum_pg_proc_prosqlbody) != NULL)
		return false;
	body = only_expression(parse_string(row), get_func_rettype(function));
	return body != NULL && !contain_volatile_functions(body);
}
