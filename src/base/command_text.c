/*
 * command_text.c
 *	  Parsing the text of replicated DDL in a user's session.
 *
 * The text is written for standard_conforming_strings = on.  Under the session's setting a backslash could move the
 * end of a string, and so turn the contents of the next one into statements.
 *
 * No state.
 */
#include "postgres.h"

#include "parser/parser.h"
#include "utils/guc.h"

#include "base/command_text.h"

List *
paxos_parse_command_text(const char *sql)
{
	int nest_level = NewGUCNestLevel();
	List *statements;

	(void) set_config_option("standard_conforming_strings", "on", PGC_USERSET, PGC_S_SESSION,
							 GUC_ACTION_SAVE, true, ERROR, false);
	statements = raw_parser(sql, RAW_PARSE_DEFAULT);
	AtEOXact_GUC(true, nest_level);
	return statements;
}

DefElem *
paxos_find_option(const List *options, const char *name)
{
	ListCell *lc;

	foreach (lc, options)
	{
		if (strcmp(lfirst_node(DefElem, lc)->defname, name) == 0)
			return lfirst(lc);
	}
	return NULL;
}
