/*
 * function.c
 *	  The definition of a function or procedure.
 *
 * SET ... FROM CURRENT stores a list as it was spelled in a configuration file, a connection string or set_config().
 * pg_get_functiondef() quotes its elements without folding their case, and writes nothing for an empty list.  A schema could
 * so drop out of the search path of a SECURITY DEFINER function.  Lists of identifiers are therefore written again.
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/pg_proc.h"
#include "catalog/pg_type.h"
#include "nodes/makefuncs.h"
#include "parser/parser.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/syscache.h"
#include "utils/varlena.h"

#include "ddl/deparse/function.h"
#include "tables/object.h"

/* The SET clauses, as DefElem. */
static List *
settings_of(HeapTuple row)
{
	bool isnull;
	Datum array = SysCacheGetAttr(PROCOID, row, Anum_pg_proc_proconfig, &isnull);
	List *settings = NIL;
	Datum *items = NULL;
	int n = 0;

	if (!isnull)
		deconstruct_array(DatumGetArrayTypeP(array), TEXTOID, -1, false, TYPALIGN_INT, &items, NULL,
						  &n);
	for (int i = 0; i < n; i++)
	{
		char *name = TextDatumGetCString(items[i]);
		char *value = strchr(name, '=');

		if (value == NULL)
			continue;
		*value++ = '\0';
		settings = lappend(settings, makeDefElem(name, (Node *) makeString(value), -1));
	}
	return settings;
}

bool
paxos_function_has_malformed_list(HeapTuple row)
{
	ListCell *lc;

	foreach (lc, settings_of(row))
	{
		const DefElem *setting = lfirst(lc);
		List *items;

		if ((GetConfigOptionFlags(setting->defname, true) & GUC_LIST_QUOTE) != 0 &&
			!SplitGUCList(strVal(setting->arg), ',', &items))
			return true;
	}
	return false;
}

/* The first occurrence outside of literals and quoted names.  Only the body, which comes last, has other kinds of quotes. */
static const char *
find_unquoted(const char *sql, const char *wanted)
{
	size_t length = strlen(wanted);
	char quote = '\0';

	for (const char *at = sql; *at != '\0'; at++)
	{
		if (quote == '\0' && strncmp(at, wanted, length) == 0)
			return at;
		if (*at == quote)
			quote = '\0';
		else if (quote == '\0' && (*at == '\'' || *at == '"'))
			quote = *at;
	}
	elog(ERROR, "could not find a SET clause in the definition of a function");
	pg_unreachable();
}

/* Without E, like PostgreSQL, because version 1.1 compares definitions with its own. */
static void
append_literal(StringInfo out, const char *value)
{
	appendStringInfoChar(out, '\'');
	for (const char *c = value; *c != '\0'; c++)
	{
		if (SQL_STR_DOUBLE(*c, !standard_conforming_strings))
			appendStringInfoChar(out, *c);
		appendStringInfoChar(out, *c);
	}
	appendStringInfoChar(out, '\'');
}

static char *
replace_list(const char *definition, const char *setting, List *names)
{
	const char *head = psprintf("\n SET %s TO ", setting);
	const char *list = find_unquoted(definition, head) + strlen(head);
	StringInfoData out;
	ListCell *lc;

	initStringInfo(&out);
	appendBinaryStringInfo(&out, definition, (int) (list - definition));
	foreach (lc, names != NIL ? names : list_make1(""))
	{
		if (foreach_current_index(lc) > 0)
			appendStringInfoString(&out, ", ");
		append_literal(&out, lfirst(lc));
	}
	appendStringInfoString(&out, find_unquoted(list, "\n"));
	return out.data;
}

char *
paxos_function_definition(Oid function)
{
	HeapTuple row = SearchSysCacheCopy1(PROCOID, ObjectIdGetDatum(function));
	char *definition;
	ListCell *lc;

	if (row == NULL)
		paxos_object_is_gone();
	definition =
		TextDatumGetCString(DirectFunctionCall1(pg_get_functiondef, ObjectIdGetDatum(function)));
	foreach (lc, settings_of(row))
	{
		const DefElem *setting = lfirst(lc);
		List *names;

		if ((strcmp(setting->defname, "search_path") == 0 ||
			 strcmp(setting->defname, "temp_tablespaces") == 0) &&
			SplitIdentifierString(strVal(setting->arg), ',', &names))
			definition = replace_list(definition, setting->defname, names);
	}
	return definition;
}
