/*
 * preload.c
 *	  ALTER SYSTEM on a member must leave a shared_preload_libraries that has paxos_ext, and that the server can load.
 *
 * The statement replaces the whole list, and PostgreSQL looks at it only when it starts.  A server that is in no cluster can
 * have any list, which is the way back.
 *
 * No state.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/guc.h"
#include "utils/guc_tables.h"
#include "utils/varlena.h"

#include "base/clusters.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "config/preload.h"
#include "config/trial.h"
#include "roles/other_database.h"

/* Without postgresql.auto.conf, which PostgreSQL reads separately. */
static const char *
list_in_files(void)
{
	ConfigVariable *head = NULL;
	ConfigVariable *tail = NULL;
	const char *list = "";

	(void) ParseConfigFile(ConfigFileName, true, NULL, 0, 0, ERROR, &head, &tail);
	for (const ConfigVariable *item = head; item != NULL; item = item->next)
	{
		if (item->name != NULL && pg_strcasecmp(item->name, PAXOS_PRELOAD_SETTING) == 0)
			list = item->value;
	}
	return list;
}

static bool
has_library(const char *list)
{
	List *paths;
	ListCell *lc;

	if (!SplitDirectoriesString(pstrdup(list), ',', &paths))
		return false;
	foreach (lc, paths)
	{
		const char *slash = last_dir_separator(lfirst(lc));
		const char *name = slash != NULL ? slash + 1 : lfirst(lc);

		if (strcmp(name, "paxos_ext") == 0 || strcmp(name, "paxos_ext" DLSUFFIX) == 0)
			return true;
	}
	return false;
}

void
paxos_preload_check(const char *list)
{
	/* The command line overrides all files. */
	if (paxos_setting_record(PAXOS_PRELOAD_SETTING)->source == PGC_S_ARGV)
		return;
	if (list == NULL)
		list = list_in_files();
	if (!has_library(list))
		ereport(
			ERROR,
			(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
			 errmsg("%s must contain paxos_ext on a member of a cluster", PAXOS_PRELOAD_SETTING),
			 errdetail("The list would be '%s'.", list),
			 errhint(
				 "Name all libraries, as in ALTER SYSTEM SET %s = paxos_ext, pg_stat_statements.  "
				 "\"paxosctl config\" sets the list on all members.",
				 PAXOS_PRELOAD_SETTING)));
}

static bool
is_in_a_cluster(void)
{
	for (int i = 0; i < PaxosAllClusters(); i++)
	{
		if (paxos_shared_of(i)->membership >= PAXOS_FORMING)
			return true;
	}
	return false;
}

/* The trial runs the code of the libraries.  So whoever may not set the list is left to PostgreSQL's error. */
static void
check_statement(VariableSetStmt *set)
{
	const char *list;

	if (set->kind == VAR_RESET_ALL && superuser())
		paxos_preload_check(NULL);
	if (set->kind == VAR_RESET_ALL || pg_strcasecmp(set->name, PAXOS_PRELOAD_SETTING) != 0 ||
		pg_parameter_aclcheck(PAXOS_PRELOAD_SETTING, GetUserId(), ACL_ALTER_SYSTEM) != ACLCHECK_OK)
		return;
	list = ExtractSetVariableArgs(set);
	paxos_preload_check(list);
	(void) paxos_try_setting(PAXOS_PRELOAD_SETTING, list, "shared_memory_size");
}

void
paxos_preload_utility(PaxosUtility *u)
{
	Node *statement = u->pstmt->utilityStmt;
	bool alters_member = IsA(statement, AlterSystemStmt) && is_in_a_cluster();

	if (alters_member)
		check_statement(((AlterSystemStmt *) statement)->setstmt);
	paxos_utility_pass(u);
	if (alters_member && u->context == PROCESS_UTILITY_TOPLEVEL && !paxos_is_meant_for_this_node())
		ereport(NOTICE, (errmsg("ALTER SYSTEM changes this node only"),
						 errhint("\"paxosctl config\" changes a setting on all members.")));
}
