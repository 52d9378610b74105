/*
 * portable.c
 *	  The one rule by which expressions travel: what does the value of a function depend on
 *	  beside its arguments?
 *
 * "Immutable" is a promise of PostgreSQL about one server.  Between servers an immutable
 * function may still differ: its time zone rules come with one package of the operating
 * system, the order of text and the last bit of exp() with another.  So every immutable
 * function that is built in is listed, by what it depends on (values/portable_list.h), and
 * what is not listed, as a function that a later release brings, counts as different.
 *
 * Where a value must be the same, and what happens if it need not be:
 *
 *	expressions of keyed operations		the statement is a write set instead: its values travel
 *	(values/expression_write.c)
 *	conditions of functions				settled where the function was called
 *	(keyed/known.c)
 *	constraints, generated columns		only the origin evaluates them
 *	(tables/origin_only.c)
 *	what else belongs to a table's rows	the same, or the definition is refused
 *	(ddl/deparse/suspect.c)
 *	ALTER COLUMN TYPE					the origin computes the rows, and sends them
 *	(ddl/origin/alter_clauses.c)
 *	a new column's default				computed once, for the rows that are there
 *	(ddl/origin/alter_clauses.c)
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/sysattr.h"
#include "access/transam.h"
#include "base/catalog_scan.h"
#include "values/inner_types.h"
#include "catalog/dependency.h"
#include "catalog/pg_class.h"
#include "catalog/pg_collation.h"
#include "catalog/pg_database.h"
#include "catalog/pg_language.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/fmgrtab.h"
#include "utils/lsyscache.h"
#include "utils/regproc.h"
#include "utils/syscache.h"
#include "utils/typcache.h"

#include "base/compat.h"
#include "values/contrib.h"
#include "values/expression_rules.h"
#include "values/portable.h"
#include "values/portable_list.h"

PG_FUNCTION_INFO_V1(paxos_function_depends_on);

/* ------------------------------------------------------------------
 * Functions
 * ------------------------------------------------------------------
 */

typedef enum Dependence
{
	ON_NOTHING,
	ON_ORDER,
	ON_ORDER_INSIDE,
	ON_LETTERS,
	ON_REGEX,
	ON_WORDS,
	ON_ZONE,
	ON_LIBM,
	ON_FUSING,
	ON_SERVER,
	ON_PATIENCE,
	ON_WHO_KNOWS
} Dependence;

static const struct
{
	const char *const *functions; /* in the order of strcmp() */
	int n;
	bool alike;        /* between servers with the same libraries and processors */
	const char *label; /* for users */
	const char *why;   /* "Function f(x) ..." */
} kinds[] = {
#define LISTED(list) list##_functions, lengthof(list##_functions)
	[ON_NOTHING] = {LISTED(exact), true, "nothing", NULL},
	[ON_ORDER] = {LISTED(order), true, "order of text",
				  "depends on the order of text, which comes with the operating system"},
	[ON_ORDER_INSIDE] = {LISTED(inside), true, "order of text",
						 "depends on the order of text, which comes with the operating system"},
	[ON_LETTERS] = {LISTED(letters), true, "letters",
					"depends on the character classification of the operating system"},
	[ON_REGEX] = {LISTED(regex), true, "letters",
				  "depends on the character classification of the operating system"},
	[ON_WORDS] = {LISTED(words), true, "libraries and dictionaries",
				  "depends on libraries and dictionaries of the server"},
	[ON_ZONE] = {LISTED(zone), false, "time zones",
				 "depends on time zone rules, which come with the operating system"},
	[ON_LIBM] = {LISTED(libm), false, "processor and C library",
				 "depends on the processor and the C library, which differ in the last digit"},
	[ON_FUSING] = {LISTED(fused), true, "kind of processor",
				   "depends on the kind of processor, in the last digit"},
	[ON_SERVER] = {LISTED(here), false, "server", "depends on the local state of a server"},
	[ON_PATIENCE] = {LISTED(long), true, "nothing, but may take long", NULL},
	[ON_WHO_KNOWS] = {NULL, 0, false, NULL, "is not known to give the same result on every server"},
#undef LISTED
};

static int
compare_names(const void *a, const void *b)
{
	return strcmp(a, *(const char *const *) b);
}

/* The name under which a built-in function is listed; NULL: it is not built in. */
static const char *
listed_name(Oid function)
{
	uint16 index;

	if (function >= FirstGenbkiObjectId)
		return NULL;
	index = function <= fmgr_last_builtin_oid ? fmgr_builtin_oid_index[function]
											  : InvalidOidBuiltinMapping;
	return index != InvalidOidBuiltinMapping ? fmgr_builtins[index].funcName
											 : get_func_name(function); /* in SQL */
}

static Dependence
dependence_of(Oid function)
{
	const char *name = listed_name(function);

	for (int i = 0; name != NULL && i < ON_WHO_KNOWS; i++)
	{
		if (bsearch(name, kinds[i].functions, kinds[i].n, sizeof(char *), compare_names) != NULL)
			return (Dependence) i;
	}
	return ON_WHO_KNOWS;
}

bool
paxos_portable_is_known(Oid function)
{
	const char *name = listed_name(function);

	return name == NULL || bsearch(name, newer_functions, lengthof(newer_functions), sizeof(char *),
								   compare_names) == NULL;
}

static bool
says_c(Datum name)
{
	char *locale = TextDatumGetCString(name);

	return strcmp(locale, "C") == 0 || strcmp(locale, "POSIX") == 0;
}

/*
 * Is text under this collation ordered by its bytes (or are its letters those of ASCII), by
 * PostgreSQL itself?
 */
static bool
is_c(Oid collation, bool letters)
{
	HeapTuple tuple;
	bool isnull;
	bool result;

	if (OidIsValid(collation) && collation != DEFAULT_COLLATION_OID)
		return collation == C_COLLATION_OID || collation == POSIX_COLLATION_OID;
	tuple = SearchSysCache1(DATABASEOID, ObjectIdGetDatum(MyDatabaseId));
	if (!HeapTupleIsValid(tuple))
		return false;
	switch (((Form_pg_database) GETSTRUCT(tuple))->datlocprovider)
	{
		case COLLPROVIDER_LIBC:
			result = says_c(SysCacheGetAttr(
				DATABASEOID, tuple,
				letters ? Anum_pg_database_datctype : Anum_pg_database_datcollate, &isnull));
			break;
		case 'b': /* PostgreSQL's own, since 17: the same in one major version */
			result = true;
			break;
		default:
			result = false;
			break;
	}
	ReleaseSysCache(tuple);
	return result;
}

/* Is the last text among the arguments, which names the zone, that of no rules? */
static bool
is_utc(List *args)
{
	const Const *zone = NULL;
	ListCell *lc;
	char *name;

	foreach (lc, args)
	{
		if (exprType(lfirst(lc)) == TEXTOID)
			zone = IsA(lfirst(lc), Const) ? lfirst(lc) : NULL;
	}
	if (zone == NULL || zone->constisnull)
		return false;
	name = TextDatumGetCString(zone->constvalue);
	return pg_strcasecmp(name, "UTC") == 0 || pg_strcasecmp(name, "GMT") == 0;
}

static bool
depends(Dependence on, Oid collation, List *args)
{
	switch (on)
	{
		case ON_NOTHING:
		case ON_PATIENCE:
			return false;
		case ON_ORDER:
			return OidIsValid(collation) && !is_c(collation, false);
		case ON_ORDER_INSIDE:
			return !is_c(DEFAULT_COLLATION_OID, false);
		case ON_LETTERS:
		case ON_REGEX:
			return !is_c(collation, true);
		case ON_ZONE:
			return !is_utc(args);
		case ON_WORDS:
		case ON_LIBM:
		case ON_FUSING:
		case ON_SERVER:
		case ON_WHO_KNOWS:
			break;
	}
	return true;
}

const char *
paxos_portable_call(Oid function, Oid collation, List *args, PaxosLikeness between)
{
	Dependence on = dependence_of(function);

	if ((kinds[on].alike && between == PAXOS_LIKE_SERVERS) || !depends(on, collation, args))
		return NULL;
	return psprintf("Function %s %s.", format_procedure(function), kinds[on].why);
}

static bool
compares_alike(Oid function, Oid collation, bool order)
{
	/* What is built in calls texts equal by their bytes, unless the collation says otherwise. */
	if (!order && function < FirstGenbkiObjectId)
		return !OidIsValid(collation) || get_collation_isdeterministic(collation);
	return paxos_portable_call(function, collation, NIL, PAXOS_ANY_SERVERS) == NULL;
}

/* Many attributes can lead to the same composite type, so '*seen' lists those that have been looked at. */
static bool
type_compares_alike(Oid type, Oid collation, bool order, List **seen)
{
	Oid element;

	check_stack_depth();
	type = getBaseType(type);
	element = get_element_type(type);
	if (OidIsValid(element))
		return type_compares_alike(element, collation, order, seen);
	switch (get_typtype(type))
	{
		case TYPTYPE_MULTIRANGE:
			return type_compares_alike(get_multirange_range(type), InvalidOid, order, seen);
		case TYPTYPE_RANGE:
		{
			TypeCacheEntry *range = lookup_type_cache(type, TYPECACHE_RANGE_INFO);

			return compares_alike(range->rng_cmp_proc_finfo.fn_oid, range->rng_collation, order) &&
				   type_compares_alike(range->rngelemtype->type_id, range->rng_collation, order,
									   seen);
		}
		case TYPTYPE_COMPOSITE:
		{
			TupleDesc desc;
			bool alike = true;

			if (list_member_oid(*seen, type))
				return true;
			*seen = lappend_oid(*seen, type);
			desc = lookup_rowtype_tupdesc(type, -1);
			for (int i = 0; i < desc->natts && alike; i++)
			{
				Form_pg_attribute att = TupleDescAttr(desc, i);

				alike = att->attisdropped ||
						type_compares_alike(att->atttypid, att->attcollation, order, seen);
			}
			ReleaseTupleDesc(desc);
			return alike;
		}
		default:
			return compares_alike(lookup_type_cache(type, TYPECACHE_CMP_PROC)->cmp_proc, collation,
								  order);
	}
}

bool
paxos_portable_comparison(Oid type, Oid collation, bool order)
{
	List *seen = NIL;

	return type_compares_alike(type, collation, order, &seen);
}

/* paxos.function_depends_on(regprocedure): NULL if it is not listed */
Datum
paxos_function_depends_on(PG_FUNCTION_ARGS)
{
	Oid function = PG_GETARG_OID(0);
	Dependence on;

	if (get_func_name(function) == NULL || func_volatile(function) != PROVOLATILE_IMMUTABLE)
		PG_RETURN_NULL();
	on = dependence_of(function);
	if (kinds[on].label == NULL)
		PG_RETURN_NULL();
	PG_RETURN_TEXT_P(cstring_to_text(kinds[on].label));
}

/* ------------------------------------------------------------------
 * Expressions
 * ------------------------------------------------------------------
 */

typedef struct Search
{
	PaxosLikeness between;
	Oid collation; /* of the node at hand */
	List *args;
	const char *why;
} Search;

/* Functions of extensions and users have rules of their own (ddl/deparse/table.c). */
static bool
differs(Oid function, void *context)
{
	Search *s = context;

	if (function >= FirstGenbkiObjectId)
	{
		if (s->between == PAXOS_ANY_SERVERS)
			s->why = psprintf("Function %s is not built in.", format_procedure(function));
	}
	else if (func_volatile(function) == PROVOLATILE_IMMUTABLE)
		s->why = paxos_portable_call(function, s->collation, s->args, s->between);
	return s->why != NULL;
}

/* What has no function of its name in the tree: GREATEST and LEAST, (a, b) < (c, d). */
static bool
orders(Node *node, Search *s)
{
	ListCell *lo;
	ListCell *lc;

	if (IsA(node, MinMaxExpr))
	{
		MinMaxExpr *m = (MinMaxExpr *) node;
		Oid compare = lookup_type_cache(m->minmaxtype, TYPECACHE_CMP_PROC)->cmp_proc;

		s->collation = m->inputcollid;
		return OidIsValid(compare) && differs(compare, s);
	}
	forboth (lo, ((RowCompareExpr *) node)->opnos, lc, ((RowCompareExpr *) node)->inputcollids)
	{
		s->collation = lfirst_oid(lc);
		if (differs(get_opcode(lfirst_oid(lo)), s))
			return true;
	}
	return false;
}

static bool
is_range_of_text(Oid type)
{
	Oid collation;

	if (type < FirstNormalObjectId || !type_is_range(getBaseType(type)))
		return false;
	collation = get_range_collation(getBaseType(type));
	return OidIsValid(collation) && !is_c(collation, false);
}

/* The constraint of a hash partition.  Any other OID may be that of another table on each node. */
static bool
is_hash_partition_bound(Node *node)
{
	const Node *parent;

	if (!IsA(node, FuncExpr) || ((FuncExpr *) node)->funcid != F_SATISFIES_HASH_PARTITION)
		return false;
	parent = strip_implicit_coercions(linitial(((FuncExpr *) node)->args));
	return IsA(parent, Const) &&
		   get_rel_relkind(DatumGetObjectId(((Const *) parent)->constvalue)) ==
			   RELKIND_PARTITIONED_TABLE;
}

static bool
find(Node *node, Search *s)
{
	if (node == NULL)
		return false;
	if (is_hash_partition_bound(node))
		return expression_tree_walker(node, find, s);
	switch (nodeTag(node))
	{
		case T_MinMaxExpr:
		case T_RowCompareExpr:
			if (orders(node, s))
				return true;
			break;
		case T_Var:
			if (s->between == PAXOS_ANY_SERVERS && is_range_of_text(((Var *) node)->vartype))
				s->why =
					"What a range of text holds depends on the order of text, which comes with the "
					"operating system.";
			return s->why != NULL;
		case T_List:
		case T_Const:
		case T_Param:
		case T_FuncExpr:
		case T_OpExpr:
		case T_DistinctExpr:
		case T_NullIfExpr:
		case T_ScalarArrayOpExpr:
		case T_BoolExpr:
		case T_SubscriptingRef:
		case T_FieldSelect:
		case T_FieldStore:
		case T_RelabelType:
		case T_CoerceViaIO:
		case T_ArrayCoerceExpr:
		case T_ConvertRowtypeExpr:
		case T_CollateExpr:
		case T_CaseExpr:
		case T_CaseWhen:
		case T_CaseTestExpr:
		case T_ArrayExpr:
		case T_RowExpr:
		case T_CoalesceExpr:
		case T_NullTest:
		case T_BooleanTest:
		case T_CoerceToDomain:
		case T_CoerceToDomainValue:
		case T_SQLValueFunction:
			break;
		default:
			if (s->between == PAXOS_LIKE_SERVERS)
				break;
			s->why = "It has a part that is not known to give the same result on every server.";
			return true;
	}
	s->collation = IsA(node, List) ? InvalidOid : exprInputCollation(node);
	s->args = IsA(node, FuncExpr) ? ((FuncExpr *) node)->args : NIL;
	return check_functions_in_node(node, differs, s) || expression_tree_walker(node, find, s);
}

/* ---- the local state of a server, above all its OIDs ---- */

typedef struct LocalSearch
{
	Node *parent;
	const char *why;
	bool only_constant; /* look at the parts that PostgreSQL can evaluate without a row */
	List *expanded
		[2]; /* the functions whose default arguments have been seen, by is_variable() of the call */
} LocalSearch;

bool
paxos_function_is_mutable(Oid function, void *context)
{
	return func_volatile(function) != PROVOLATILE_IMMUTABLE;
}

static bool
is_in_sql(Oid function, void *context)
{
	HeapTuple row = SearchSysCacheCopy1(PROCOID, ObjectIdGetDatum(function));

	return row == NULL || ((Form_pg_proc) GETSTRUCT(row))->prolang == SQLlanguageId;
}

/* NIL for any node but a call with all its arguments. */
static List *
arguments_of_call(Node *node)
{
	if (IsA(node, FuncExpr) &&
		list_length(((FuncExpr *) node)->args) == get_func_nargs(((FuncExpr *) node)->funcid))
		return ((FuncExpr *) node)->args;
	if (IsA(node, CoerceViaIO))
		return list_make1(((CoerceViaIO *) node)->arg);
	return IsA(node, OpExpr) ? ((OpExpr *) node)->args : NIL;
}

/* An expression can become a constant in many ways, as by a null or by inlining.  These few forms cannot. */
static bool
never_constant(Node *node, void *context)
{
	bool found = false;
	ListCell *lc;

	check_stack_depth();
	if (node == NULL)
		return false;
	if (IsA(node, List) || IsA(node, RelabelType))
		return expression_tree_walker(node, never_constant, context);
	if (IsA(node, Var) || IsA(node, CoerceToDomainValue))
		return true;
	foreach (lc, check_functions_in_node(node, is_in_sql, NULL) ? NIL : arguments_of_call(node))
	{
		if (never_constant(lfirst(lc), context))
			found = true;
		else if (!IsA(lfirst(lc), Const) || lfirst_node(Const, lc)->constisnull)
			return false;
	}
	return found;
}

/* Is it certain that simplifying it does not execute its function?  Even a learner can inline a mutable one in SQL. */
static bool
is_variable(Node *node)
{
	if (IsA(node, RelabelType))
		return is_variable((Node *) ((RelabelType *) node)->arg);
	if (!IsA(node, FuncExpr) && !IsA(node, OpExpr) && !IsA(node, ScalarArrayOpExpr) &&
		!IsA(node, CoerceViaIO))
		return never_constant(node, NULL);
	if (check_functions_in_node(node, paxos_function_is_mutable, NULL))
		return !check_functions_in_node(node, is_in_sql, NULL);
	return expression_tree_walker(node, never_constant, NULL);
}

static bool
is_literal(Node *node)
{
	while (IsA(node, RelabelType))
		node = (Node *) ((RelabelType *) node)->arg;
	return IsA(node, Const);
}

static bool
is_object_name(Node *node)
{
	Oid type = getBaseType(exprType(node));

	return paxos_expr_is_object_name(OidIsValid(get_element_type(type)) ? get_element_type(type)
																		: type);
}

/* Is the node indifferent to the OID behind a name that it is given?  Text search functions only look it up. */
static bool
passes_name_on(Node *node, Oid type)
{
	Oid *types;
	int n;

	if (!IsA(node, FuncExpr))
		return IsA(node, CaseExpr) || IsA(node, CoalesceExpr) || IsA(node, ArrayExpr) ||
			   IsA(node, SubscriptingRef) || IsA(node, NullTest);
	(void) get_func_signature(((FuncExpr *) node)->funcid, &types, &n);
	return n > 0 && types[0] == type && (type == REGCONFIGOID || type == REGDICTIONARYOID);
}

/* No immutable function can look up a name. */
static bool
is_made_of_number(Node *name)
{
	return IsA(name, RelabelType) || IsA(name, ArrayCoerceExpr) ||
		   (IsA(name, FuncExpr) &&
			func_volatile(((FuncExpr *) name)->funcid) == PROVOLATILE_IMMUTABLE);
}

/* For a call of one of the image_functions.  The operators among them compare rows. */
static bool
may_pass_enum(Node *call)
{
	Oid type = IsA(call, FuncExpr) ? exprType(linitial(((FuncExpr *) call)->args)) : RECORDOID;

	return type >= FirstNormalObjectId || type == RECORDOID || type == RECORDARRAYOID;
}

static bool
reads_local_state(Oid function, void *context)
{
	LocalSearch *s = context;
	const char *name = listed_name(function);

	if (name != NULL && (dependence_of(function) == ON_SERVER ||
						 (bsearch(name, image_functions, lengthof(image_functions), sizeof(char *),
								  compare_names) != NULL &&
						  may_pass_enum(s->parent))))
		s->why = psprintf("Function %s %s.", format_procedure(function), kinds[ON_SERVER].why);
	return s->why != NULL;
}

/* Its columns can be renamed or added without regard to the expression.  The table's own row has rules of its own. */
static bool
is_row_of_relation(Node *node)
{
	ListCell *lc;

	if (exprType(node) < FirstNormalObjectId || IsA(node, Var) || IsA(node, ConvertRowtypeExpr))
		return false;
	foreach (lc, paxos_types_within(exprType(node)))
	{
		Oid relid = get_typ_typrelid(lfirst_oid(lc));

		if (relid >= FirstNormalObjectId && get_rel_relkind(relid) != RELKIND_COMPOSITE_TYPE)
			return true;
	}
	return false;
}

static bool find_local(Node *node, LocalSearch *s);

/* Simplifying a call adds the arguments that it omits, and evaluates their constant parts. */
static bool
find_in_defaults(Node *node, LocalSearch *s)
{
	const FuncExpr *call = (const FuncExpr *) node;
	HeapTuple row = IsA(node, FuncExpr) && call->funcid >= FirstNormalObjectId
						? SearchSysCacheCopy1(PROCOID, ObjectIdGetDatum(call->funcid))
						: NULL;
	bool only_constant = s->only_constant;
	bool isnull = true;
	Datum defaults = 0;
	List **expanded;
	bool found;

	CHECK_FOR_INTERRUPTS();
	if (row != NULL && list_length(call->args) < ((Form_pg_proc) GETSTRUCT(row))->pronargs)
		defaults = SysCacheGetAttr(PROCOID, row, Anum_pg_proc_proargdefaults, &isnull);
	if (isnull)
		return false;
	expanded = &s->expanded[is_variable(node)];
	if (list_member_oid(*expanded, call->funcid))
		return false;
	*expanded = lappend_oid(*expanded, call->funcid);
	s->only_constant = true;
	found = find_local(stringToNode(TextDatumGetCString(defaults)), s);
	s->only_constant = only_constant;
	return found;
}

static bool
find_local(Node *node, LocalSearch *s)
{
	Node *parent = s->parent;
	bool counts;
	bool found;

	if (node == NULL)
		return false;
	if (IsA(node, List))
		return expression_tree_walker(node, find_local, s);
	if (s->only_constant && parent != NULL && is_literal(node) && is_variable(parent))
		return false;
	counts = !s->only_constant || !is_variable(node);
	if (is_hash_partition_bound(node))
		return find_local((Node *) list_copy_tail(((FuncExpr *) node)->args, 1), s);
	if (counts &&
		((IsA(node, Var) && ((Var *) node)->varattno == TableOidAttributeNumber) ||
		 (is_object_name(node) && (is_made_of_number(node) ||
								   (parent != NULL && !passes_name_on(parent, exprType(node)))))))
	{
		s->why = "It depends on an OID, and each node has its own.";
		return true;
	}
	if (counts && is_row_of_relation(node))
	{
		s->why = "It uses the row type of a table or view, which can change without regard to it.";
		return true;
	}
	if (counts && paxos_contrib_depends_on_session(node))
	{
		s->why = "It calls a function of an extension that depends on the session.";
		return true;
	}
	s->parent = node;
	found = (counts && check_functions_in_node(node, reads_local_state, s)) ||
			find_in_defaults(node, s) || expression_tree_walker(node, find_local, s);
	s->parent = parent;
	return found;
}

const char *
paxos_portable_local_trouble(Node *expr)
{
	LocalSearch s = {NULL};

	(void) find_local(expr, &s);
	return s.why;
}

const char *
paxos_portable_constant_trouble(Node *expr)
{
	LocalSearch s = {.only_constant = true};

	(void) find_local(expr, &s);
	return s.why;
}

const char *
paxos_portable_trouble(Node *expr, PaxosLikeness between)
{
	Search s = {.between = between};

	return find(expr, &s) ? s.why : paxos_portable_local_trouble(expr);
}

bool
paxos_portable_function_takes_long(Oid function, void *context)
{
	Dependence on = dependence_of(function);

	switch (function)
	{
		case F_NUMERIC_POWER:
		case F_POWER_NUMERIC_NUMERIC:
		case F_POW_NUMERIC_NUMERIC:
		case F_EXP_NUMERIC:
		case F_LN_NUMERIC:
		case F_LOG_NUMERIC_NUMERIC:
		case F_SQRT_NUMERIC:
		case F_GCD_NUMERIC_NUMERIC:
		case F_LCM_NUMERIC_NUMERIC:
		case F_NUMERIC_EXP:
		case F_NUMERIC_LN:
		case F_NUMERIC_LOG:
		case F_NUMERIC_SQRT:
		case F_NORMALIZE:
		case F_IS_NORMALIZED:
			return true;
		default:
			return on == ON_PATIENCE || on == ON_REGEX || function >= FirstNormalObjectId;
	}
}

static bool
find_long(Node *node, void *context)
{
	return node != NULL &&
		   (check_functions_in_node(node, paxos_portable_function_takes_long, context) ||
			expression_tree_walker(node, find_long, context));
}

bool
paxos_portable_takes_long(Node *expr)
{
	return find_long(expr, NULL);
}

static bool
goes_by_zones(Oid function, void *args)
{
	return dependence_of(function) == ON_ZONE && !is_utc(args);
}

bool
paxos_portable_is_interpreted(Oid function)
{
	Oid language = function >= FirstNormalObjectId ? paxos_function_language(function) : InvalidOid;

	return OidIsValid(language) && language != ClanguageId && language != INTERNALlanguageId &&
		   OidIsValid(getExtensionOfObject(ProcedureRelationId, function));
}

static bool
may_vary(Oid function, void *args)
{
	return goes_by_zones(function, args) || dependence_of(function) == ON_LIBM ||
		   paxos_portable_is_interpreted(function);
}

static bool
find_varying(Node *node, void *context)
{
	return node != NULL &&
		   (paxos_contrib_depends_on_session(node) ||
			check_functions_in_node(node, may_vary,
									IsA(node, FuncExpr) ? ((FuncExpr *) node)->args : NIL) ||
			expression_tree_walker(node, find_varying, context));
}

bool
paxos_portable_may_vary(Node *expr)
{
	return find_varying(expr, NULL);
}

bool
paxos_portable_goes_by_zones(Node *node)
{
	return check_functions_in_node(node, goes_by_zones,
								   IsA(node, FuncExpr) ? ((FuncExpr *) node)->args : NIL);
}
