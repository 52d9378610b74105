/*
 * rules.c
 *	  The clients' rules in pg_hba.conf, as a shared setting.
 *
 * They are a marked block of the file, because PostgreSQL 15 cannot include another one.  The first matching line wins, so:
 *
 * - The block follows that of paxosctl, which decides every login of a node.  Where nodes depend on other lines, it comes last.
 * - A rule for the local socket must name its roles, and none of them can be a superuser.
 *
 * PostgreSQL does not start with an error in the file.  So it parses the rules first, and they cannot refer to other files.
 *
 * No state.
 */
#include "postgres.h"

#include <unistd.h>

#include "catalog/pg_type.h"
#include "utils/builtins.h"
#include "utils/guc.h"

#include "acceptor/configuration.h"
#include "base/clusters.h"
#include "base/error.h"
#include "config/files.h"
#include "config/rules.h"
#include "ddl/deparse/query.h"

#define END_OF_NODES "# END paxosctl"
#define BEGIN_OF_RULES "# BEGIN rules of \"paxosctl config\", which overwrites them"
#define END_OF_RULES "# END rules of \"paxosctl config\""

#define CANDIDATE_FILE "paxos_rules.tmp"

/* Each query returns a sentence for each fault.  These two get the rules as a parameter. */
static const char *const text_query =
	"SELECT format('The line \"%s\" %s.', line, fault) FROM string_to_table($1, E'\\n') line, LATERAL (SELECT CASE"
	" WHEN line ~ '# (BEGIN|END) (rules of \")?paxosctl' THEN 'belongs to paxosctl'"
	" WHEN regexp_replace(line, '\"[^\"]+\"|#.*', '_', 'g') ~ '(^|[\\s,])(\"\")*@' OR line ~ '^\\s*\"?include'"
	" THEN 'refers to a file, which another server may lack' END) f(fault) WHERE fault IS NOT NULL";

static const char *const parser_query =
	"SELECT format('The line \"%s\" %s.', split_part($1, E'\\n', line_number), fault) FROM pg_hba_file_rules, LATERAL (SELECT CASE"
	" WHEN error IS NOT NULL OR type IS NULL THEN concat_ws(': ', 'has an error', error)"
	" WHEN type = 'local' AND EXISTS (SELECT FROM unnest(user_name) u"
	"  WHERE u ~ '^(all$|[+/])' OR u IN (SELECT rolname FROM pg_roles WHERE rolsuper))"
	" THEN 'could lock a superuser out of the local socket, so it must name other roles' END) f(fault) WHERE fault IS NOT NULL";

static const char *const own_file_query =
	"SELECT format('Line %s has an error%s.', line_number, ': ' || error) FROM pg_hba_file_rules WHERE type IS NULL";

static void
reject_faults(const char *query, const char *rules)
{
	Oid type = TEXTOID;
	Datum argument = CStringGetTextDatum(rules);
	List *faults = paxos_ddl_texts(query, 1, &type, &argument, NULL);

	if (faults != NIL)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE), errmsg("invalid rules for pg_hba.conf"),
				 errdetail_internal("%s", (const char *) linitial(faults))));
}

/* The view parses the file that this variable names, each time that it is read. */
static void
check_rules(const char *rules)
{
	char *own_file = HbaFileName;
	char *candidate = psprintf(CANDIDATE_FILE ".%d", (int) getpid());

	reject_faults(text_query, rules);
	paxos_replace_text_file(candidate, rules);
	PG_TRY();
	{
		HbaFileName = candidate;
		reject_faults(parser_query, rules);
	}
	PG_FINALLY();
	{
		HbaFileName = own_file;
		(void) unlink(candidate);
	}
	PG_END_TRY();
}

/* A reload would ignore the whole file. */
static void
check_own_file(void)
{
	List *faults = paxos_ddl_texts(own_file_query, 0, NULL, NULL, NULL);

	if (faults != NIL)
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("file \"%s\" is invalid", HbaFileName),
						errdetail_internal("%s", (const char *) linitial(faults))));
}

static const char *
after_line(const char *at)
{
	at += strcspn(at, "\n");
	return at + (*at == '\n');
}

static char *
without_rules(char *text)
{
	const char *begin = strstr(text, BEGIN_OF_RULES);
	const char *end = strstr(begin != NULL ? begin : text, END_OF_RULES);

	if (begin == NULL && end == NULL)
		return text;
	if (begin == NULL || end == NULL)
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("file \"%s\" lacks the line '%s'", HbaFileName,
							   begin == NULL ? BEGIN_OF_RULES : END_OF_RULES)));
	return psprintf("%.*s%s", (int) (begin - text), text, after_line(end));
}

static const char *
place_for_rules(const char *text)
{
	const char *end_of_nodes = paxos_n_clusters == 1 ? strstr(text, END_OF_NODES) : NULL;
	ListCell *lc;

	foreach (lc, paxos_node_members())
	{
		if (strstr(((const PaxosMember *) lfirst(lc))->conninfo, " user=paxos_node ") == NULL)
			end_of_nodes = NULL;
	}
	return end_of_nodes != NULL ? after_line(end_of_nodes) : text + strlen(text);
}

void
paxos_set_rules(const char *rules, bool only_check)
{
	char *former = paxos_read_text_file(HbaFileName);
	char *text = without_rules(former);

	if (rules != NULL)
	{
		const char *place = place_for_rules(text);

		check_rules(rules);
		text = psprintf("%.*s%s" BEGIN_OF_RULES "\n%s\n" END_OF_RULES "\n%s", (int) (place - text),
						text, place > text && place[-1] != '\n' ? "\n" : "", rules, place);
	}
	if (strcmp(text, former) == 0)
		return;
	check_own_file();
	paxos_check_replaceable(HbaFileName);
	if (!only_check)
		paxos_replace_text_file(HbaFileName, text);
}
