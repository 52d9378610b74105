/*
 * query.c
 *	  Reading definitions as text out of the catalogs, with names that mean the same on every node.
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/pg_authid.h"
#include "catalog/pg_type.h"
#include "executor/spi.h"
#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/snapmgr.h"

#include "base/own_objects.h"
#include "ddl/deparse/query.h"

/* How definitions are written down, whatever this session has chosen. */
int
paxos_deparse_begin(void)
{
	static const char *const settings[][2] = {
		{"search_path", PAXOS_SAFE_SEARCH_PATH},
		{"DateStyle", "ISO, MDY"},
		{"IntervalStyle", "postgres"},
		{"TimeZone", "UTC"},
		{"extra_float_digits", "1"},
		{"bytea_output", "hex"},
		{"lc_monetary", "C"},
		{"quote_all_identifiers", "off"},
		{"standard_conforming_strings", "on"},
		{"array_nulls", "on"},
		{"xmloption", "content"},
		{"jit", "off"}, /* see paxos_secure_search_path() */
	};
	int nest_level = NewGUCNestLevel();

	for (int i = 0; i < lengthof(settings); i++)
		(void) set_config_option(settings[i][0], settings[i][1], PGC_USERSET, PGC_S_SESSION,
								 GUC_ACTION_SAVE, true, ERROR, false);
	return nest_level;
}

/* ------------------------------------------------------------------
 * Writing a table down
 * ------------------------------------------------------------------
 */

/*
 * The texts that a query gives, but NULL.  What is asked is what this library has
 * written, so nobody's privileges and no search_path of a session come into it.  It
 * sees what the catalogs hold now, after locks were waited for: with a snapshot from before
 * them it would find an index that the log has dropped since, and write down nothing for it.
 */
List *
paxos_ddl_texts(const char *query, int nargs, Oid *types, Datum *args, const char *nulls)
{
	MemoryContext caller = CurrentMemoryContext;
	int nest_level = paxos_deparse_begin();
	List *list = NIL;
	Oid user;
	int security;

	GetUserIdAndSecContext(&user, &security);
	SetUserIdAndSecContext(BOOTSTRAP_SUPERUSERID,
						   security | SECURITY_LOCAL_USERID_CHANGE | SECURITY_RESTRICTED_OPERATION);
	CommandCounterIncrement();
	PushActiveSnapshot(GetLatestSnapshot());
	if (SPI_connect() != SPI_OK_CONNECT)
		elog(ERROR, "SPI_connect failed");
	if (SPI_execute_with_args(query, nargs, types, args, nulls, true, 0) != SPI_OK_SELECT)
		elog(ERROR, "could not read what belongs to a table");
	for (uint64 i = 0; i < SPI_processed; i++)
	{
		char *text = SPI_getvalue(SPI_tuptable->vals[i], SPI_tuptable->tupdesc, 1);
		MemoryContext old = MemoryContextSwitchTo(caller);

		if (text != NULL)
			list = lappend(list, pstrdup(text));
		MemoryContextSwitchTo(old);
	}
	SPI_finish();
	PopActiveSnapshot();
	SetUserIdAndSecContext(user, security);
	AtEOXact_GUC(true, nest_level);
	return list;
}

/* The same, for a query about one relation or other object: $1. */
List *
paxos_ddl_texts_of(const char *query, Oid relid)
{
	Oid types[1] = {REGCLASSOID};
	Datum args[1] = {ObjectIdGetDatum(relid)};

	return paxos_ddl_texts(query, 1, types, args, NULL);
}

/* Those of all supported versions of PostgreSQL. */
static const struct
{
	const char *word;
	const char *next;
} keyword_pairs[] = {
	{"nulls", "first"}, {"nulls", "last"}, {"format", "json"}, {"without", "time"}};

/* 'following' is the text after the name, or NULL for any. */
static bool
begins_keyword(const char *name, const char *following)
{
	for (int i = 0; i < lengthof(keyword_pairs); i++)
	{
		const char *next = keyword_pairs[i].next;

		if (strcmp(name, keyword_pairs[i].word) == 0 &&
			(following == NULL || strncmp(following, next, strlen(next)) == 0))
			return true;
	}
	return false;
}

bool
paxos_can_begin_keyword(const char *name)
{
	return begins_keyword(name, NULL);
}

char *
paxos_deparse_name_and_type(const FormData_pg_attribute *att)
{
	const char *name = NameStr(att->attname);
	const char *type = format_type_with_typemod(att->atttypid, att->atttypmod);

	return begins_keyword(name, type) ? psprintf("\"%s\" %s", name, type)
									  : psprintf("%s %s", quote_identifier(name), type);
}
