/*
 * function_rules.c
 *	  Which functions of users every node may execute.
 *
 * The function of an index runs in the learner, for a row that its origin has already committed.  If it failed there,
 * or did not return, no other node would get past that slot.  IMMUTABLE is only a claim, so a function qualifies in one
 * of two ways:
 *
 *	trusted		a superuser owns it, or it is written in C, which only a superuser can do.
 *	verified	it is one expression in SQL, and every part of that is known to give the same result on every node.  It
 *				then does on the other nodes what it has done on the origin.
 *
 * The functions of extensions are trusted.  One that is not written in C is called *installed code*.  It is no replicated
 * object, but looks up names and depends on settings like one.
 *
 * Either kind runs with fixed settings (hooks/index_function.c).  That makes some STABLE functions safe, which are
 * what applications usually wrap.
 *
 * A function that is not declared IMMUTABLE can be part of an index only because PostgreSQL *inlines* it.  Its body then
 * runs with the settings of each process, like the rest of the expression.  So it must be verified whoever owns it, and
 * must need neither fixed settings nor another replicated function.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/transam.h"
#include "catalog/pg_cast.h"
#include "catalog/pg_collation.h"
#include "catalog/pg_language.h"
#include "catalog/pg_namespace.h"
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
#include "base/compat.h"
#include "base/pattern.h"
#include "base/stand_aside.h"
#include "base/trial.h"
#include "base/worker_settings.h"
#include "command/contrib.h"
#include "command/expression_rules.h"
#include "command/portable.h"
#include "tables/extension.h"
#include "tables/function_catalog.h"
#include "tables/function_names.h"
#include "tables/function_objects.h"
#include "tables/function_rules.h"
#include "tables/mention.h"
#include "tables/object.h"
#include "tables/object_use.h"
#include "tables/reparse.h"
#include "tables/setting_use.h"
#include "tables/stored_tree.h"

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
 * Verifying a body
 * ------------------------------------------------------------------
 */

typedef struct Verification
{
	bool is_string;
	bool is_inlined;
	List *names; /* paxos_function_names() */
	HTAB *mentions;
	List *search_literals; /* the locations of the names of text search objects */
	List *collations;      /* and those of COLLATE clauses */
	List *calls;           /* and of function calls */
	List *used;            /* the objects and types that are not built in, as ObjectAddress * */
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

/* Do all nodes have the object, and would a change of it be noticed? */
static bool
is_unsafe_object(Verification *v, Oid class_id, Oid object_id)
{
	ObjectAddress object = {class_id, object_id, 0};

	note_use(v, class_id, object_id);
	if (object_id < FirstNormalObjectId || paxos_extension_trusted(class_id, object_id))
		return false;
	if (paxos_object_id(class_id, object_id) == 0)
		return fail(v, psprintf("It uses %s, which is local to this node.",
								getObjectDescription(&object, false)));
	if (paxos_has_address(v->names, class_id, object_id))
		return false;
	return v->is_string && fail(v, psprintf("Its body is a string, and uses %s without naming it.",
											getObjectDescription(&object, false)));
}

/* They are STABLE only because of settings, or because they look up a dictionary. */
static bool
is_stable_by_settings(Oid function)
{
	static const char *const names[] = {"array_to_string", "concat",     "concat_ws", "format",
										"textanycat",      "anytextcat", "to_char",   "unaccent"};
	const char *name = get_func_name(function);

	if (func_volatile(function) != PROVOLATILE_STABLE ||
		paxos_object_id(ProcedureRelationId, function) != 0)
		return false;
	for (int i = 0; i < lengthof(names); i++)
	{
		if (strcmp(name, names[i]) == 0)
			return true;
	}
	return false;
}

static bool
is_unsafe_call(Oid function, void *context)
{
	Verification *v = context;

	if (is_unsafe_object(v, ProcedureRelationId, function))
		return true;
	if (func_volatile(function) != PROVOLATILE_IMMUTABLE &&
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
		   (func_volatile(function) == PROVOLATILE_IMMUTABLE &&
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
		Verification inner = {.is_inlined = v->is_inlined};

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

/* The operator || for text and another type casts its operand when it is executed. */
Oid
paxos_hidden_cast_source(const Node *node)
{
	Node *operand = paxos_operand_cast_to_text(node);
	Oid source = operand != NULL ? getBaseType(exprType(operand)) : InvalidOid;
	Oid cast = OidIsValid(source) ? get_cast_oid(source, TEXTOID, true) : InvalidOid;

	return cast >= FirstNormalObjectId && !paxos_extension_trusted(CastRelationId, cast)
			   ? source
			   : InvalidOid;
}

static bool
hides_cast(Node *node, Verification *v)
{
	Oid source = paxos_hidden_cast_source(node);

	return OidIsValid(source) &&
		   fail(v, psprintf("It uses the cast from %s to text without spelling it out.",
							format_type_be(source)));
}

/* A function in C can check the constraints of the domains within its result, as populate_record() does. */
static bool
may_check_domain(Node *node, Verification *v)
{
	Oid function = IsA(node, FuncExpr) ? ((FuncExpr *) node)->funcid
				   : IsA(node, OpExpr) ? get_opcode(((OpExpr *) node)->opno)
									   : InvalidOid;
	ListCell *lc;

	if (!OidIsValid(function) || exprType(node) < FirstNormalObjectId ||
		!paxos_function_is_compiled(function))
		return false;
	foreach (lc, paxos_users_types_among(paxos_objects_involved(
					 paxos_append_address(NIL, TypeRelationId, exprType(node)))))
	{
		if (get_typtype(lfirst_oid(lc)) == TYPTYPE_DOMAIN)
			return fail(v, psprintf("It calls %s, which could check the constraints of domain %s.",
									get_func_name(function), format_type_be(lfirst_oid(lc))));
	}
	return false;
}

/* Those of a trusted function are not verified with it. */
static bool
takes_mutable_default(const Node *node, Verification *v)
{
	const FuncExpr *call = (const FuncExpr *) node;

	return IsA(node, FuncExpr) && list_length(call->args) < get_func_nargs(call->funcid) &&
		   contain_mutable_functions(
			   paxos_cached_tree(PROCOID, call->funcid, Anum_pg_proc_proargdefaults)) &&
		   fail(v, psprintf("It calls %s, whose default arguments are not immutable.",
							format_procedure(call->funcid)));
}

static bool
is_unsafe_value(Node *node, Verification *v)
{
	Oid type = exprType(node);
	Oid collation = exprCollation(node);
	bool is_read = IsA(node, CoerceViaIO) ||
				   (IsA(node, Const) && v->is_string && !((Const *) node)->constisnull);

	note_use(v, TypeRelationId, type_is_array(type) ? get_element_type(type) : type);
	if (IsA(node, FuncExpr) && ((FuncExpr *) node)->funcformat == COERCE_EXPLICIT_CALL)
		v->calls = lappend_int(v->calls, ((FuncExpr *) node)->location);
	if (type != UNKNOWNOID &&
		(paxos_object_type_trouble(type) != NULL || !paxos_is_on_all_nodes(TypeRelationId, type)))
		return fail(v, psprintf("It uses a value of type %s.", format_type_be(type)));
	if (may_check_domain(node, v) || hides_cast(node, v) || takes_mutable_default(node, v))
		return true;
	if (is_read && !has_fixed_input(type))
		return fail(v, psprintf("It converts text to type %s whenever it is executed.",
								format_type_be(type)));
	if (v->is_inlined && IsA(node, CoerceViaIO) &&
		!has_fixed_output(exprType((Node *) ((CoerceViaIO *) node)->arg)))
		return fail(v, "It has a cast that can depend on settings.");
	if (v->is_inlined && (paxos_settings_used(node) & PAXOS_USES_TIME_NAMES) != 0)
		return fail(v, "It can depend on lc_time.");
	if (v->is_inlined && (paxos_settings_used(node) & ~PAXOS_USES_WHEN_INLINED) != 0)
		return fail(v, "It can depend on the time zone, or on the format of dates or money.");
	if (paxos_is_system_collation(collation))
		return fail(v, "It uses a collation of the operating system.");
	if (!IsA(node, CollateExpr))
		return false;
	v->collations = lappend_int(v->collations, ((CollateExpr *) node)->location);
	return is_unsafe_object(v, CollationRelationId, collation);
}

static bool
is_unsafe(Node *node, Verification *v)
{
	const Const *search;

	if (node == NULL)
		return false;
	switch (nodeTag(node))
	{
		case T_List:
		case T_CaseWhen:
			return expression_tree_walker(node, is_unsafe, v);
		case T_OpExpr:
		case T_DistinctExpr:
		case T_NullIfExpr:
			if (is_unsafe_operator(v, ((OpExpr *) node)->opno))
				return true;
			break;
		case T_ScalarArrayOpExpr:
			if (is_unsafe_operator(v, ((ScalarArrayOpExpr *) node)->opno))
				return true;
			break;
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
			break;
		default:
			return fail(v,
						"It has a part that is not known to give the same result on every node.");
	}
	if (is_unsafe_value(node, v) || (!IsA(node, CoerceViaIO) && !joins_fixed_output(node) &&
									 check_functions_in_node(node, is_unsafe_call, v)))
		return true;
	search = text_search_argument(node);
	if (search == NULL)
		return expression_tree_walker(node, is_unsafe, v);
	v->search_literals = lappend_int(v->search_literals, search->location);
	return is_unsafe_object(
			   v, search->consttype == REGCONFIGOID ? TSConfigRelationId : TSDictionaryRelationId,
			   DatumGetObjectId(search->constvalue)) ||
		   is_unsafe((Node *) list_copy_tail(((FuncExpr *) node)->args, 1), v);
}

static bool
is_unread_word(Verification *v, const Node *name, char next)
{
	return IsA(name, String) && paxos_mention_is_first(v->mentions, strVal(name), next) &&
		   fail(v, psprintf("Its body is a string, and does not spell the name \"%s\" plainly.",
							strVal(name)));
}

static bool
names_database(Verification *v, const List *name)
{
	return list_length(name) > 2 &&
		   fail(
			   v,
			   "Its body is a string, and names the database, which can have another name on other nodes.");
}

static bool
is_local_search_literal(Verification *v, const A_Const *literal)
{
	const char *text;

	if (literal->isnull || !IsA(&literal->val, String) ||
		!list_member_int(v->search_literals, literal->location))
		return false;
	text = literal->val.sval.sval;
	if (text[strspn(text, "0123456789")] == '\0')
		return fail(v, "Its body is a string, and has the OID of a text search object.");
	return names_database(v, PaxosQualifiedNameList(text));
}

static bool
is_unread_name(Verification *v, const List *name, char next)
{
	if (names_database(v, name))
		return true;
	if (list_length(name) > 1 &&
		strcmp(strVal(list_nth(name, list_length(name) - 2)), "pg_catalog") == 0)
		return false;
	return (list_length(name) > 1 &&
			is_unread_word(v, list_nth(name, list_length(name) - 2), '.')) ||
		   is_unread_word(v, llast(name), next);
}

/* The name of an array type is not stable, and does not tell that of its elements. */
static bool
is_unread_type(Verification *v, const TypeName *type)
{
	const char *name = strVal(llast(type->names));

	if (list_length(type->names) == 1 &&
		SearchSysCacheExists2(TYPENAMENSP, CStringGetDatum(name),
							  ObjectIdGetDatum(PG_CATALOG_NAMESPACE)))
		return false;
	if (name[0] == '_')
		return fail(
			v,
			psprintf("Its body is a string, and \"%s\" could be the name of an array type.", name));
	return is_unread_name(v, type->names, type->typmods != NIL ? '(' : 0);
}

/* PostgreSQL takes name(x) for a cast if no function fits. */
static bool
is_unread_call(Verification *v, const FuncCall *call)
{
	return is_unread_name(v, call->funcname, '(') ||
		   (strVal(llast(call->funcname))[0] == '_' && !list_member_int(v->calls, call->location) &&
			is_unread_type(v, makeTypeNameFromNameList(call->funcname)));
}

/* Does the raw statement look up a name that paxos_function_names() has missed?  DDL could change what that means unnoticed. */
static bool
has_unread_name(Node *node, Verification *v)
{
	List *fields = NIL;
	ListCell *lc;

	if (node == NULL)
		return false;
	if ((IsA(node, FuncCall) && is_unread_call(v, (FuncCall *) node)) ||
		(IsA(node, CollateClause) && names_database(v, ((CollateClause *) node)->collname)) ||
		(IsA(node, A_Const) && is_local_search_literal(v, (A_Const *) node)) ||
		(IsA(node, TypeName) && is_unread_type(v, (TypeName *) node)) ||
		(IsA(node, A_Expr) && ((A_Expr *) node)->kind < AEXPR_BETWEEN &&
		 is_unread_name(v, ((A_Expr *) node)->name, 0)))
		return true;
	if (IsA(node, ColumnRef))
		fields = list_copy_tail(((ColumnRef *) node)->fields, 1);
	else if (IsA(node, A_Indirection))
		fields = ((A_Indirection *) node)->indirection;
	foreach (lc, fields)
	{
		if (is_unread_word(v, lfirst(lc), '('))
			return true;
	}
	return raw_expression_tree_walker(node, has_unread_name, v);
}

/*
 * Does the raw statement have a part that can be missing from the verified expression?  Every node would still look up its
 * names.  The parser takes rows apart, expands a star to nothing, and removes COLLATE under a cast.
 */
static bool
has_discarded_part(Node *node, Verification *v)
{
	if (node == NULL)
		return false;
	if (IsA(node, SelectStmt) && list_length(((SelectStmt *) node)->targetList) != 1)
		return fail(v, "Its body is more than one expression.");
	if (IsA(node, RowExpr))
		return fail(v, "Its body is a string, and has a row constructor.");
	if (IsA(node, CollateClause) &&
		!list_member_int(v->collations, ((CollateClause *) node)->location))
		return fail(v, "Its body is a string, and has a COLLATE clause without effect.");
	return raw_expression_tree_walker(node, has_discarded_part, v);
}

static bool
misreads_words(HeapTuple row, Verification *v)
{
	int nest_level = NewGUCNestLevel();
	List *statements;
	bool misreads;

	paxos_fix_settings_of_functions("pg_catalog", NIL);
	statements = raw_parser(paxos_function_text(row, Anum_pg_proc_prosrc), RAW_PARSE_DEFAULT);
	AtEOXact_GUC(false, nest_level);
	v->mentions = paxos_function_mentions(row);
	misreads = has_unread_name(linitial_node(RawStmt, statements)->stmt, v) ||
			   has_discarded_part(linitial_node(RawStmt, statements)->stmt, v);
	hash_destroy(v->mentions);
	return misreads;
}

static bool
names_relation(Node *node, void *context)
{
	return node != NULL &&
		   (IsA(node, RangeVar) || raw_expression_tree_walker(node, names_relation, context));
}

/*
 * With the current role and settings.  NULL unless it is one SELECT without FROM, whose subqueries read no table.
 * As for inlining, no hook sees the query,
 * which would be taken for one of the function that is running.
 */
static Query *
parse_string(HeapTuple row)
{
	char *source = paxos_function_text(row, Anum_pg_proc_prosrc);
	List *statements = raw_parser(source, RAW_PARSE_DEFAULT);
	ParseState *pstate;
	Query *query;

	if (list_length(statements) != 1 ||
		!IsA(linitial_node(RawStmt, statements)->stmt, SelectStmt) ||
		((SelectStmt *) linitial_node(RawStmt, statements)->stmt)->fromClause != NIL ||
		names_relation(linitial_node(RawStmt, statements)->stmt, NULL))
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
 * run as whoever has the function examined.  So users' functions are refused, as in a learner (hooks/user_code.c).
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

/* Including the cast to the result type.  NULL if the query is more than that. */
static Node *
only_expression(const Query *query, Oid type)
{
	Node *expr;

	if (query == NULL || query->commandType != CMD_SELECT || query->hasTargetSRFs ||
		list_length(query->targetList) != 1 || has_clauses(query))
		return NULL;
	expr = (Node *) linitial_node(TargetEntry, query->targetList)->expr;
	return coerce_to_target_type(NULL, expr, exprType(expr), type, -1, COERCION_ASSIGNMENT,
								 COERCE_IMPLICIT_CAST, -1);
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

/* '*body' is set to the expression, unless an earlier check fails. */
static const char *
verify(Oid function, Verification *v, Node **body)
{
	HeapTuple row = paxos_function_row(function);
	char *defaults = paxos_function_text(row, Anum_pg_proc_proargdefaults);

	v->why = declaration_trouble(row);
	if (v->why != NULL || (defaults != NULL && is_unsafe(stringToNode(defaults), v)))
		return v->why;

	/* The caller evaluates them, with its own settings. */
	if (defaults != NULL && contain_mutable_functions(stringToNode(defaults)))
		return "A default argument is not immutable.";
	*body = only_expression(parse_body(function, row), get_func_rettype(function));
	if (*body == NULL)
		return "Its body is more than one expression.";
	v->is_string = paxos_function_text(row, Anum_pg_proc_prosqlbody) == NULL;
	v->names = paxos_function_names(function);
	v->collations = v->calls = NIL;
	if (is_unsafe(*body, v) || (v->is_string && misreads_words(row, v)))
		return v->why;
	return paxos_portable_trouble(
		defaults != NULL ? (Node *) list_make2(*body, stringToNode(defaults)) : *body,
		PAXOS_LIKE_SERVERS);
}

static const char *
part_trouble(Verification *v, const ObjectAddress *part, Node *expr)
{
	const char *why =
		is_unsafe(expr, v) ? v->why : paxos_portable_trouble(expr, PAXOS_LIKE_SERVERS);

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
		is_trusted ? NULL : part_trouble(&(Verification){.is_inlined = true}, constraint, expr);

	if (why != NULL)
		return why;
	if (!is_trusted && contain_mutable_functions(expr))
		return psprintf(
			"It could evaluate %s, which an ordinary role has written.  It is not immutable.",
			getObjectDescription(constraint, false));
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
		char *defaults = NULL;

		foreach (lc, paxos_domain_constraints(object))
			why = why != NULL ? why : constraint_trouble(lfirst(lc), is_trusted);
		if (why == NULL && object->classId == OperatorRelationId)
			why = paxos_substitute_trouble(object->objectId, &callees);
		if (!is_trusted && object->classId == ProcedureRelationId)
			defaults = paxos_function_text(paxos_function_row(object->objectId),
										   Anum_pg_proc_proargdefaults);
		if (why == NULL && defaults != NULL)
			why = part_trouble(&(Verification){0}, object, stringToNode(defaults));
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

	/* Those of a string are checked when it is parsed (hooks/function_uses.c). */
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
	return !paxos_function_is_installed(function) && uses_column_type(function)
			   ? "Write the name of the type instead."
			   : PAXOS_CAPTURE_HINT;
}

const char *
paxos_function_trouble(Oid function, List **callees)
{
	Verification v = {0};
	const char *why;
	Node *body;

	if (paxos_object_id(ProcedureRelationId, function) == 0)
		return paxos_function_is_installed(function) ? paxos_installed_code_trouble(function)
													 : "It is local to this node.";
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
	Node *body;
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
paxos_function_inlining_trouble(Oid function, char **meaning)
{
	Verification v = {.is_inlined = true};
	Node *body = NULL;
	const char *why;

	if (paxos_function_settings(function) != NIL)
		return "It has a SET clause.";
	why = verify(function, &v, &body);
	if (why == NULL)
		*meaning = nodeToString(body);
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
