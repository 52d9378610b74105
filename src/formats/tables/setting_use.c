/*
 * setting_use.c
 *	  The settings on which an immutable expression depends nevertheless.
 *
 * PostgreSQL declares quote_ident() and the output functions of bytea, floats and geometric types IMMUTABLE, and takes
 * XML constructors to be so.  Extensions do the same with functions that print a row, such as hstore().  Functions that
 * are not written in C have fixed settings of their own (gate/index_function.c), unless they are inlined.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/transam.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "pgtime.h"
#include "utils/builtins.h"
#include "utils/bytea.h"
#include "utils/float.h"
#include "utils/fmgroids.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/pg_locale.h"
#include "utils/rel.h"
#include "utils/syscache.h"
#include "utils/xml.h"

#include "base/compat.h"
#include "tables/composite.h"
#include "tables/function_catalog.h"
#include "tables/setting_use.h"
#include "tables/stored_tree.h"

/* ---- values ---- */

/* In the order of the bits, with the values of base/worker_settings.c. */
static const struct
{
	const char *name;
	const char *value;
} fixed[] = {{"extra_float_digits", "1"},
			 {"bytea_output", "hex"},
			 {"quote_all_identifiers", "off"},
			 {"xmlbinary", "base64"},
			 {"DateStyle", "ISO"},
			 {"IntervalStyle", "postgres"},
			 {"TimeZone", "UTC"},
			 {"lc_monetary", "C"},
			 {"timezone_abbreviations", "Default"},
			 {"lc_time", "C"}};

static bool
is_utc(void)
{
	long offset;

	return pg_get_timezone_offset(session_timezone, &offset) && offset == 0;
}

int
paxos_settings_differing(int settings)
{
	int differing = (extra_float_digits <= 0 ? PAXOS_USES_FLOAT_DIGITS : 0) |
					(bytea_output != BYTEA_OUTPUT_HEX ? PAXOS_USES_BYTEA_OUTPUT : 0) |
					(quote_all_identifiers ? PAXOS_USES_QUOTING : 0) |
					(xmlbinary != XMLBINARY_BASE64 ? PAXOS_USES_XML_BINARY : 0);

	if ((settings & ~PAXOS_USES_NOTATION) != 0)
		differing |= (DateStyle != USE_ISO_DATES ? PAXOS_USES_DATE_STYLE : 0) |
					 (IntervalStyle != INTSTYLE_POSTGRES ? PAXOS_USES_INTERVAL_STYLE : 0) |
					 (!is_utc() ? PAXOS_USES_TIME_ZONE : 0) |
					 (strcmp(locale_monetary, "C") != 0 ? PAXOS_USES_MONETARY : 0) |
					 (strcmp(locale_time, "C") != 0 ? PAXOS_USES_TIME_NAMES : 0);
	if ((settings & PAXOS_USES_ABBREVIATIONS) != 0 &&
		strcmp(GetConfigOption("timezone_abbreviations", false, false), "Default") != 0)
		differing |= PAXOS_USES_ABBREVIATIONS;
	return settings & differing;
}

char *
paxos_settings_advice(int differing)
{
	int i = 0;

	while ((differing & (1 << i)) == 0)
		i++;
	return psprintf("SET %s = '%s'", fixed[i].name, fixed[i].value);
}

int
paxos_settings_fix(int settings)
{
	int differing = paxos_settings_differing(settings);
	int nest_level = differing != 0 ? NewGUCNestLevel() : 0;

	for (int i = 0; differing >> i != 0; i++)
	{
		if ((differing & (1 << i)) != 0)
			(void) set_config_option(fixed[i].name, fixed[i].value, PGC_USERSET, PGC_S_SESSION,
									 GUC_ACTION_SAVE, true, ERROR, false);
	}
	return nest_level;
}

void
paxos_settings_restore(int nest_level)
{
	if (nest_level != 0)
		AtEOXact_GUC(true, nest_level);
}

/* ---- expressions ---- */

static int
of_base_type(Oid type)
{
	switch (type)
	{
		case BYTEAOID:
			return PAXOS_USES_BYTEA_OUTPUT | PAXOS_USES_XML_BINARY;
		case FLOAT4OID:
		case FLOAT8OID:
		case POINTOID:
		case LSEGOID:
		case LINEOID:
		case BOXOID:
		case PATHOID:
		case POLYGONOID:
		case CIRCLEOID:
			return PAXOS_USES_FLOAT_DIGITS;
		case DATEOID:
		case TIMESTAMPOID:
			return PAXOS_USES_DATE_STYLE;
		case TIMESTAMPTZOID:
			return PAXOS_USES_DATE_STYLE | PAXOS_USES_TIME_ZONE;
		case INTERVALOID:
			return PAXOS_USES_INTERVAL_STYLE;
		case MONEYOID:
			return PAXOS_USES_MONETARY;
		case RECORDOID:
		case RECORDARRAYOID:
			return PAXOS_USES_ALL;
		default:
			/* The type of an extension, such as cube, can use the output functions of others. */
			return type >= FirstNormalObjectId && get_typtype(type) == TYPTYPE_BASE &&
						   !type_is_array(type)
					   ? PAXOS_USES_FLOAT_DIGITS | PAXOS_USES_BYTEA_OUTPUT
					   : 0;
	}
}

/* Of converting the value of an expression to text. */
static int
of_output(Node *value)
{
	int settings = 0;
	ListCell *lc;

	check_stack_depth();
	if (IsA(value, RowExpr) && ((RowExpr *) value)->row_typeid == RECORDOID)
	{
		foreach (lc, ((RowExpr *) value)->args)
			settings |= of_output(lfirst(lc));
		return settings;
	}
	foreach (lc, paxos_types_within(exprType(value)))
		settings |= of_base_type(lfirst_oid(lc));
	return settings;
}

/* Every set of abbreviations has UTC. */
static bool
looks_up_time_zone(Oid function, List *args)
{
	const Const *zone;

	if (function != F_TIMEZONE_TEXT_TIMESTAMP && function != F_TIMEZONE_TEXT_TIMESTAMPTZ &&
		function != F_DATE_TRUNC_TEXT_TIMESTAMPTZ_TEXT)
		return false;
	zone = function == F_DATE_TRUNC_TEXT_TIMESTAMPTZ_TEXT ? llast(args) : linitial(args);
	return !IsA(zone, Const) ||
		   (!zone->constisnull && pg_strcasecmp(TextDatumGetCString(zone->constvalue), "UTC") != 0);
}

#define DATETIME ".datetime(\""

/*
 * The format of datetime() in a JSON path can ask for translated names of months and days, with the prefix TM.  Keys and
 * other strings are in quotes, too.
 */
static bool
has_translated_format(const char *path)
{
	for (; *path != '\0'; path++)
	{
		bool is_format = strncmp(path, DATETIME, strlen(DATETIME)) == 0;

		if (!is_format && *path != '"')
			continue;
		for (path = strchr(path, '"') + 1; *path != '"'; path += *path == '\\' ? 2 : 1)
		{
			if (*path == '\0' || (is_format && pg_strncasecmp(path, "TM", 2) == 0))
				return true;
		}
	}
	return false;
}

static bool
may_read_time_names(List *args)
{
	ListCell *lc;

	foreach (lc, args)
	{
		Node *arg = IsA(lfirst(lc), NamedArgExpr) ? (Node *) lfirst_node(NamedArgExpr, lc)->arg
												  : lfirst(lc);
		const Const *path = (const Const *) arg;

		if (exprType(arg) != JSONPATHOID && exprType(arg) != JSONPATHARRAYOID)
			continue;
		if (!IsA(arg, Const) || exprType(arg) == JSONPATHARRAYOID ||
			(!path->constisnull &&
			 has_translated_format(OidOutputFunctionCall(F_JSONPATH_OUT, path->constvalue))))
			return true;
	}
	return false;
}

typedef struct Search
{
	int settings;
	bool in_domain; /* a constraint can convert to its own domain */
	List *trees;    /* the expression, and the default arguments that have turned up */
	List *expanded; /* the functions of those */
} Search;

static int
of_call(Oid function, List *args, Search *search)
{
	bool is_inlined = func_volatile(function) != PROVOLATILE_IMMUTABLE;
	bool prints = get_func_rettype(function) == CSTRINGOID;
	int settings = function == F_QUOTE_IDENT ? PAXOS_USES_QUOTING : 0;
	bool prints_rows = false;
	ListCell *lc;

	if (looks_up_time_zone(function, args))
		return PAXOS_USES_ABBREVIATIONS;
	if (function == F_AGE_TIMESTAMPTZ_TIMESTAMPTZ)
		return PAXOS_USES_TIME_ZONE;
	if (function == F_XPATH_TEXT_XML || function == F_XPATH_TEXT_XML__TEXT)
		return PAXOS_USES_FLOAT_DIGITS;
	if (may_read_time_names(args))
		settings |= PAXOS_USES_TIME_NAMES;
	if (function >= FirstNormalObjectId)
	{
		HeapTuple tuple = SearchSysCacheCopy1(PROCOID, ObjectIdGetDatum(function));
		bool isnull = true;
		Datum defaults = HeapTupleIsValid(tuple)
							 ? SysCacheGetAttr(PROCOID, tuple, Anum_pg_proc_proargdefaults, &isnull)
							 : (Datum) 0;

		if (!isnull && list_length(args) < ((Form_pg_proc) GETSTRUCT(tuple))->pronargs &&
			!list_member_oid(search->expanded, function))
		{
			search->expanded = lappend_oid(search->expanded, function);
			search->trees = lappend(search->trees, stringToNode(TextDatumGetCString(defaults)));
		}

		/* The rules for such a body allow no other dependence (gate/function_rules.c). */
		if (is_inlined)
			return settings | PAXOS_USES_WHEN_INLINED;
		prints_rows = paxos_function_is_compiled(function);
	}

	/* PostgreSQL inlines quote_literal(), and || with an operand of any type, as a cast to text. */
	foreach (lc, args)
	{
		if (is_inlined || prints || (prints_rows && type_is_rowtype(exprType(lfirst(lc)))))
			settings |= of_output(lfirst(lc));
	}
	return settings;
}

bool
paxos_may_check_domains(const Node *node)
{
	return IsA(node, CoerceToDomain) ||
		   ((IsA(node, FuncExpr) || IsA(node, OpExpr)) && exprType(node) >= FirstNormalObjectId &&
			paxos_type_holds_rows(exprType(node)));
}

static bool
add_checked_types(Node *node, List **types)
{
	if (node == NULL)
		return false;
	if (paxos_may_check_domains(node))
		*types = list_concat_unique_oid(*types, paxos_types_within(exprType(node)));
	return expression_tree_walker(node, add_checked_types, types);
}

List *
paxos_add_checked_types(List *types, Node *expr)
{
	(void) add_checked_types(expr, &types);
	return types;
}

static void
add_node(Node *node, Search *search)
{
	int *settings = &search->settings;
	ListCell *lc;

	if (paxos_may_check_domains(node))
		*settings |= search->in_domain ? PAXOS_USES_ALL : paxos_settings_of_domains(exprType(node));
	if (IsA(node, FuncExpr))
		*settings |= of_call(((FuncExpr *) node)->funcid, ((FuncExpr *) node)->args, search);
	else if (IsA(node, OpExpr) || IsA(node, DistinctExpr) || IsA(node, NullIfExpr))
		*settings |= of_call(get_opcode(((OpExpr *) node)->opno), ((OpExpr *) node)->args, search);
	else if (IsA(node, ScalarArrayOpExpr))
		*settings |=
			may_read_time_names(((ScalarArrayOpExpr *) node)->args) ? PAXOS_USES_TIME_NAMES : 0;
	else if (IsA(node, CoerceViaIO))
		*settings |= of_output((Node *) ((CoerceViaIO *) node)->arg);
	else if (IsA(node, XmlExpr))
	{
		foreach (lc, list_concat_copy(((XmlExpr *) node)->named_args, ((XmlExpr *) node)->args))
			*settings |= of_output(lfirst(lc));
	}
#if PG_VERSION_NUM >= 160000
	else if (IsA(node, JsonConstructorExpr))
	{
		foreach (lc, ((JsonConstructorExpr *) node)->args)
			*settings |= of_output(lfirst(lc));
	}
#endif
}

int
paxos_settings_of_node(Node *node)
{
	Search search = {0};

	add_node(node, &search);
	return search.settings;
}

static bool
find_settings(Node *node, Search *search)
{
	if (node == NULL)
		return false;
	add_node(node, search);
	return expression_tree_walker(node, find_settings, search);
}

static int
of_tree(Node *expr, bool in_domain)
{
	Search search = {.in_domain = in_domain, .trees = list_make1(expr)};

	for (int i = 0; i < list_length(search.trees); i++)
	{
		CHECK_FOR_INTERRUPTS();
		(void) find_settings(list_nth(search.trees, i), &search);
	}
	return search.settings;
}

int
paxos_settings_used(Node *expr)
{
	return of_tree(expr, false);
}

int
paxos_settings_of_index(Relation index)
{
	return paxos_settings_used(paxos_index_expressions(RelationGetRelid(index))) |
		   paxos_settings_used(paxos_index_predicate(RelationGetRelid(index)));
}

static int
of_domain(Oid domain)
{
	int settings = 0;
	ListCell *lc;

	foreach (lc, paxos_domain_checks(domain))
		settings |= of_tree(((PaxosDomainCheck *) lfirst(lc))->expr, true);
	return settings;
}

int
paxos_settings_of_domains(Oid type)
{
	int settings = 0;
	ListCell *lc;

	foreach (lc, type >= FirstNormalObjectId ? paxos_types_within(type) : NIL)
	{
		if (get_typtype(lfirst_oid(lc)) == TYPTYPE_DOMAIN)
			settings |= of_domain(lfirst_oid(lc));
	}
	return settings;
}
