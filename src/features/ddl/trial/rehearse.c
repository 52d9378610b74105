/*
 * rehearse.c
 *	  What has been written down for the log is carried out once more where it is issued, under the settings of the learner, before it is sent.
 *
 * A statement is tried as the user has put it, and what travels is written anew from the
 * catalogs or the tree (ddl/deparse/table.c, ddl/origin/alter_clauses.c).  Text that cannot be read again
 * fails at its slot, on every node alike, with an error that every learner takes for trouble
 * of its own: nobody gets beyond that slot any more.  And text that means something else
 * makes another table than the user has been shown.  Both are errors of ours; met here, they
 * are errors of one statement, and nothing has been sent.
 *
 * A step of a transaction is not rehearsed, because its text is executed on the origin before it is sent.
 *
 * In the caller's trial, which is rolled back.  A new table is created in a schema that exists only there.
 *
 * No state.
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/namespace.h"
#include "catalog/pg_authid.h"
#include "lib/stringinfo.h"
#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"

#include "base/trial.h"
#include "base/worker_settings.h"
#include "command/command.h"
#include "ddl/apply/alter.h"
#include "ddl/apply/replace_table.h"
#include "ddl/deparse/query.h"
#include "ddl/deparse/table.h"
#include "ddl/origin/transaction.h"
#include "ddl/trial/rehearse.h"
#include "ddl/trial/scratch_name.h"
#include "tables/table.h"

static char *
stage(void)
{
	return paxos_scratch_name("rehearsal");
}

/* As the learner; what there is to notice has been said. */
static PaxosPowers
enter(void)
{
	static const char *const settings[][2] = {{"session_replication_role", "replica"},

											  {"client_min_messages", "error"}};
	PaxosPowers before = paxos_take_powers();

	paxos_fix_settings_of_data();
	for (int i = 0; i < lengthof(settings); i++)
		(void) set_config_option(settings[i][0], settings[i][1], PGC_SUSET, PGC_S_SESSION,
								 GUC_ACTION_SAVE, true, ERROR, false);
	return before;
}

/* What a table is, whatever schema it stands in. */
static char *
written(Oid relid)
{
	int nest_level = paxos_deparse_begin();
	char *sql = paxos_deparse_table(relid, NULL, false, paxos_table_id(relid) != 0, false);
	char *name = paxos_qualified_name(relid);

	AtEOXact_GUC(true, nest_level);
	return sql + strlen("CREATE TABLE ") + strlen(name);
}

/*
 * Without its expressions: PostgreSQL does not write every one again as it reads it (c IN
 * ('a', 'b') of a varchar gets its casts elsewhere).
 */
static char *
skeleton(const char *definition)
{
	StringInfoData out;
	bool expression = false;
	char quote = '\0';
	int depth = 0;

	initStringInfo(&out);
	for (const char *p = definition; *p != '\0'; p++)
	{
		if (quote != '\0')
			quote = *p == quote ? '\0' : quote;
		else if (*p == '\'' || *p == '"')
			quote = *p;
		else if (*p == '(')
			depth++;
		else if (*p == ')')
			depth--;
		else if (depth == 1 && strncmp(p, " DEFAULT ", strlen(" DEFAULT ")) == 0)
			expression = true;
		if (quote == '\0' && (depth == 0 || (depth == 1 && *p == ',')))
			expression = false;
		if (depth < 2 && !expression)
			appendStringInfoChar(&out, *p);
	}
	return out.data;
}

static void
compare(const char *one, Oid again)
{
	char *other = written(again);

	if (strcmp(skeleton(one), skeleton(other)) != 0)
		ereport(ERROR,
				(errcode(ERRCODE_INTERNAL_ERROR),
				 errmsg("the statement would have a different effect when it is replicated"),
				 errdetail("Executed locally, it produces %s; as it would be sent, it produces %s.",
						   one, other),
				 errhint("Please report this.  Nothing has been changed.")));
}

void
paxos_rehearse_table(Oid tried, const char *definition)
{
	PaxosPowers before;

	if (paxos_ddl_in_transaction)
		return;
	before = enter();
	paxos_ddl_run_text(psprintf("CREATE SCHEMA %s", stage()));
	compare(written(tried), paxos_ddl_create_in(stage(), definition));
	paxos_give_back(before);
}

char *
paxos_rehearse_expect(Oid table)
{
	return paxos_ddl_in_transaction ? NULL : written(table);
}

void
paxos_rehearse_alter(const PaxosDdlOp *op, Oid table, const char *expected)
{
	PaxosPowers before;

	if (paxos_ddl_in_transaction)
		return;
	before = enter();
	paxos_alter_run_on(op, table);
	compare(expected, table);
	paxos_give_back(before);
}
