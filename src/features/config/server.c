/*
 * server.c
 *	  What the functions of sql/1.4/60-settings.sql cannot do in SQL.
 *
 * No state.
 */
#include "postgres.h"

#include <unistd.h>

#include "access/table.h"
#include "access/xact.h"
#include "catalog/pg_type.h"
#include "common/string.h"
#include "funcapi.h"
#include "miscadmin.h"
#include "storage/fd.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/varlena.h"

#include "acceptor/caller.h"
#include "admin/ask_members.h"
#include "base/clusters.h"
#include "base/error.h"
#include "base/node_connections.h"
#include "base/require.h"
#include "base/shmem.h"
#include "base/sql_function.h"
#include "config/fallback.h"
#include "config/preload.h"
#include "config/rules.h"
#include "config/server.h"
#include "config/watch.h"
#include "ddl/deparse/query.h"
#include "net/connection.h"
#include "tables/table.h"

PG_FUNCTION_INFO_V1(paxos_sql_alter_system);
PG_FUNCTION_INFO_V1(paxos_sql_member_settings);
PG_FUNCTION_INFO_V1(paxos_sql_server_facts);

/* No row comes from a server that is not that member any more. */
static const char *const settings_query =
	"SELECT (SELECT coalesce(json_agg(s), '[]') FROM paxos.shared_settings() s)"
	" FROM paxos.node_status() WHERE cluster_id = $1::uuid AND node_id = $2::int";

void
paxos_settings_require_superuser(void)
{
	if (!superuser())
		ereport(ERROR, (errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
						errmsg("must be superuser to change a setting on all members")));
	paxos_require_database();
}

/* ALTER SYSTEM would quote a list such as search_path as one name. */
static List *
arguments_for(const char *name, char *value)
{
	List *items = NIL;
	List *arguments = NIL;
	bool has_files = pg_strcasecmp(name, PAXOS_PRELOAD_SETTING) == 0;
	ListCell *lc;

	if ((GetConfigOptionFlags(name, false) & GUC_LIST_QUOTE) != 0 &&
		!(has_files ? SplitDirectoriesString : SplitIdentifierString)(pstrdup(value), ',', &items))
		ereport(ERROR, (errcode(ERRCODE_INVALID_PARAMETER_VALUE),
						errmsg("the value of parameter \"%s\" is not a list of names", name)));
	foreach (lc, items != NIL ? items : list_make1(value))
	{
		A_Const *constant = makeNode(A_Const);

		constant->val.sval = *makeString(lfirst(lc));
		arguments = lappend(arguments, constant);
	}
	return arguments;
}

/* The others are for sessions.  Taking one back would not help a start, and could change the results of queries. */
static bool
can_fail_start(const char *name)
{
	const char *query =
		"SELECT name FROM pg_settings WHERE name = $1 AND context IN ('postmaster', 'sighup')";

	return paxos_ddl_texts(query, 1, &(Oid){TEXTOID}, &(Datum){CStringGetTextDatum(name)}, NULL) !=
		   NIL;
}

/* paxos.alter_system(name, value, only_check): the statement is not allowed in a function. */
Datum
paxos_sql_alter_system(PG_FUNCTION_ARGS)
{
	AlterSystemStmt *statement = makeNode(AlterSystemStmt);
	VariableSetStmt *set = makeNode(VariableSetStmt);

	paxos_settings_require_superuser();
	paxos_require_argument(fcinfo, 0, "name");
	statement->setstmt = set;
	set->name = text_to_cstring(PG_GETARG_TEXT_PP(0));
	set->kind = PG_ARGISNULL(1) ? VAR_RESET : VAR_SET_VALUE;
	if (strcmp(set->name, PAXOS_RULES_SETTING) == 0)
	{
		paxos_set_rules(PG_ARGISNULL(1) ? NULL : text_to_cstring(PG_GETARG_TEXT_PP(1)),
						PG_GETARG_BOOL(2));
		PG_RETURN_VOID();
	}
	if (set->kind == VAR_SET_VALUE)
	{
		char *value = text_to_cstring(PG_GETARG_TEXT_PP(1));

		(void) set_config_option(set->name, value, PGC_POSTMASTER, PGC_S_FILE, GUC_ACTION_SET,
								 false, ERROR, false);
		set->args = arguments_for(set->name, value);
	}
	if (pg_strcasecmp(set->name, PAXOS_PRELOAD_SETTING) == 0)
		paxos_preload_check(ExtractSetVariableArgs(set));
	if (!PG_GETARG_BOOL(2))
	{
		if (can_fail_start(set->name))
			paxos_fallback_remember(set->name);
		AlterSystemSetConfigFile(statement);
	}
	PG_RETURN_VOID();
}

/* Until the transaction ends.  A node that leaves its cluster empties the table, so the checks come after the lock. */
static void
lock_settings(void)
{
	table_close(paxos_open_internal(PAXOS_SETTING_TABLE, ShareRowExclusiveLock), NoLock);
	paxos_require_member();
	if (!paxos_adopts_settings())
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("this node has not finished joining its cluster")));
	ForceSyncCommit();
}

/* paxos.member_settings(source): a row for each member.  Asks that one, or with 0 all that are connected. */
Datum
paxos_sql_member_settings(PG_FUNCTION_ARGS)
{
	ReturnSetInfo *rsinfo = (ReturnSetInfo *) fcinfo->resultinfo;
	int source = PG_GETARG_INT32(0);
	pg_uuid_t cluster;
	PaxosQuestion *questions;
	List *members;

	paxos_settings_require_superuser();
	lock_settings();
	cluster = paxos_own_cluster_id();
	members = paxos_node_members();
	questions = palloc0_array(PaxosQuestion, list_length(members));
	for (int i = 0; i < list_length(members); i++)
	{
		const PaxosMember *member = list_nth(members, i);
		const char **params = palloc_array(const char *, 2);

		params[0] = paxos_uuid_text(&cluster);
		params[1] = psprintf("%u", member->node);
		if (source != 0 ? member->node == source : paxos_shares_settings_with(member->node))
			questions[i] = (PaxosQuestion){member, settings_query, 2, params};
	}
	paxos_ask_members(questions, list_length(members), PAXOS_STATEMENT_APPLICATION "settings");

	InitMaterializedSRF(fcinfo, 0);
	for (int i = 0; i < list_length(members); i++)
	{
		const PaxosMember *member = list_nth(members, i);
		const char *answer = questions[i].values != NULL ? questions[i].values[0] : NULL;
		Datum values[] = {BoolGetDatum(member->voter),
						  CStringGetTextDatum(answer != NULL ? answer : "[]")};
		bool nulls[] = {false, answer == NULL && member->node != paxos_shared->node_id};

		tuplestore_putvalues(rsinfo->setResult, rsinfo->setDesc, values, nulls);
	}
	return (Datum) 0;
}

/* paxos.server_facts(): workers may not call pg_read_file() (gate/user_code.c). */
Datum
paxos_sql_server_facts(PG_FUNCTION_ARGS)
{
	Datum values[4];
	bool nulls[4] = {0};
	bool known = true;
	FILE *file;
	const char *line;

	paxos_settings_require_superuser();
	file = AllocateFile("postmaster.opts", "r");
	line = file != NULL ? pg_get_line(file, NULL) : NULL;
	if (file != NULL)
		FreeFile(file);
	values[0] = Int32GetDatum(paxos_all_node_connections(&known));
	values[1] = Int32GetDatum(PAXOS_WORKERS * PaxosAllClusters() + 2 * (paxos_n_places > 0));
	values[2] = Int64GetDatum((int64) sysconf(_SC_PHYS_PAGES) * sysconf(_SC_PAGESIZE));
	values[3] = CStringGetTextDatum(line != NULL ? line : ""); /* bytea: any encoding */
	return paxos_result_row(fcinfo, values, nulls);
}
