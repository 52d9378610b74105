/*
 * script.c
 *	  Running the script of an extension on behalf of the cluster.
 *
 * Every node runs the script itself, but only the origin has the issuer's settings.  postgis_topology, for example, derives the
 * database's search path from the session's.  So statements that store settings are skipped, and the origin issues them afterwards,
 * which replicates their result.  What a script sets for its session must not stay in a learner, and is repeated likewise.
 *
 * State: whether a script is running; on the origin, the statements that the last one has left out.
 */
#include "postgres.h"

#include "access/table.h"
#include "access/xact.h"
#include "catalog/heap.h"
#include "catalog/namespace.h"
#include "catalog/pg_authid.h"
#include "catalog/pg_inherits.h"
#include "catalog/pg_trigger.h"
#include "commands/dbcommands.h"
#include "commands/extension.h"
#include "commands/trigger.h"
#include "miscadmin.h"
#include "parser/parsetree.h"
#include "rewrite/rewriteDefine.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/guc.h"
#include "utils/memutils.h"
#include "utils/rel.h"

#include "base/stand_aside.h"
#include "base/trial.h"
#include "ddl/apply/statement.h"
#include "ddl/bindings/binding.h"
#include "ddl/deparse/query.h"
#include "extensions/apply.h"
#include "extensions/script.h"

typedef struct Skipped
{
	Node *stmt;
	Oid role;
} Skipped;

static bool running = false;
static bool without_triggers = false; /* while one is running */
static List *skipped =
	NIL; /* in TopTransactionContext; valid from a script to the end of its statement */

static void
allow_creation(Oid role, bool allow)
{
	char *sql = psprintf("%s CREATE ON DATABASE %s %s %s", allow ? "GRANT" : "REVOKE",
						 quote_identifier(get_database_name(MyDatabaseId)), allow ? "TO" : "FROM",
						 quote_identifier(GetUserNameFromId(role, false)));

	paxos_ddl_run_statement(paxos_ddl_parse_one(sql, T_GrantStmt), sql);
}

/* The script's own triggers and foreign keys have to act.  But the same setting decides about event triggers. */
static void
enable_triggers(void)
{
	without_triggers =
		paxos_ddl_texts("SELECT evtname::text FROM pg_event_trigger WHERE evtenabled IN ('O', 'R')",
						0, NULL, NULL, NULL) != NIL;
	if (!without_triggers)
		(void) set_config_option("session_replication_role", "origin", PGC_SUSET, PGC_S_SESSION,
								 GUC_ACTION_SAVE, true, ERROR, false);
}

void
paxos_script_run(Node *stmt, const char *sql, Oid role)
{
	bool lacks_privilege = PaxosDatabaseAclCheck(MyDatabaseId, role, ACL_CREATE) != ACLCHECK_OK;
	int nest_level;
	Oid user;
	int security;

	if (lacks_privilege)
		allow_creation(role, true);
	nest_level = NewGUCNestLevel();
	(void) set_config_option("default_table_access_method", "heap", PGC_USERSET, PGC_S_SESSION,
							 GUC_ACTION_SAVE, true, ERROR, false);
	enable_triggers();
	GetUserIdAndSecContext(&user, &security);
	SetUserIdAndSecContext(role, security | SECURITY_LOCAL_USERID_CHANGE);
	skipped = NIL;
	running = paxos_runs_script = true;
	PG_TRY();
	{
		paxos_ddl_run_statement(stmt, sql);
	}
	PG_FINALLY();
	{
		running = paxos_runs_script = false;
	}
	PG_END_TRY();
	SetUserIdAndSecContext(user, security);
	AtEOXact_GUC(false, nest_level); /* which also undoes a plain SET */
	if (lacks_privilege)
		allow_creation(role, false);
}

/* Could it change a row in PostgreSQL?  What only checks has done so in the trial. */
static bool
is_skipped_action(const Trigger *trigger, CmdType command)
{
	if (trigger->tgenabled != TRIGGER_FIRES_ON_ORIGIN ||
		(command == CMD_INSERT && !TRIGGER_FOR_INSERT(trigger->tgtype)) ||
		(command == CMD_UPDATE && !TRIGGER_FOR_UPDATE(trigger->tgtype)) ||
		(command == CMD_DELETE && !TRIGGER_FOR_DELETE(trigger->tgtype)) ||
		(command == CMD_UTILITY && !TRIGGER_FOR_TRUNCATE(trigger->tgtype)))
		return false;
	return !trigger->tgisinternal ||
		   (RI_FKey_trigger_type(trigger->tgfoid) == RI_TRIGGER_PK &&
			trigger->tgfoid != F_RI_FKEY_NOACTION_DEL &&
			trigger->tgfoid != F_RI_FKEY_NOACTION_UPD &&
			trigger->tgfoid != F_RI_FKEY_RESTRICT_DEL && trigger->tgfoid != F_RI_FKEY_RESTRICT_UPD);
}

/* CMD_UTILITY stands for TRUNCATE, and CMD_UNKNOWN for any change. */
static void
refuse_skipped_actions(Oid relid, CmdType command)
{
	Relation rel = table_open(relid, AccessShareLock);
	bool skips = false;

	for (int i = 0; rel->trigdesc != NULL && i < rel->trigdesc->numtriggers; i++)
		skips |= is_skipped_action(&rel->trigdesc->triggers[i], command);
	for (int i = 0; rel->rd_rules != NULL && i < rel->rd_rules->numLocks; i++)
		skips |= rel->rd_rules->rules[i]->event == command &&
				 rel->rd_rules->rules[i]->enabled == RULE_FIRES_ON_ORIGIN;
	if (skips)
	{
		ereport(
			ERROR,
			(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			 errmsg(
				 "the script of an extension cannot change \"%s\" while an event trigger is enabled",
				 RelationGetRelationName(rel)),
			 errdetail("Its triggers, rules and foreign keys would not act."),
			 errhint("Disable the event triggers for this statement, with ALTER EVENT TRIGGER.")));
	}
	table_close(rel, AccessShareLock);
}

static bool
would_skip_actions(void)
{
	return running && without_triggers && paxos_binding_in_step;
}

void
paxos_script_start(PaxosExecutorCall *e)
{
	const PlannedStmt *stmt = e->query->plannedstmt;
	const ModifyTable *modify = (const ModifyTable *) stmt->planTree;
	ListCell *lc;

	foreach (lc, would_skip_actions() ? stmt->resultRelations : NIL)
	{
		bool is_simple = IsA(modify, ModifyTable) && !stmt->hasModifyingCTE &&
						 modify->onConflictAction != ONCONFLICT_UPDATE;

		refuse_skipped_actions(rt_fetch(lfirst_int(lc), stmt->rtable)->relid,
							   is_simple ? modify->operation : CMD_UNKNOWN);
	}
	paxos_executor_pass(e);
}

/* With its children.  PostgreSQL reports a name that is wrong. */
static List *
tables_named(const RangeVar *name)
{
	Oid relid = RangeVarGetRelid(name, AccessShareLock, true);

	if (!OidIsValid(relid))
		return NIL;
	return name->inh ? find_all_inheritors(relid, AccessShareLock, NULL) : list_make1_oid(relid);
}

/* These two change rows without the executor. */
static void
check_utility(const Node *stmt)
{
	List *tables = NIL;
	ListCell *lc;

	if (IsA(stmt, CopyStmt) && ((const CopyStmt *) stmt)->is_from)
		tables = tables_named(((const CopyStmt *) stmt)->relation);
	else if (IsA(stmt, TruncateStmt))
	{
		foreach (lc, ((const TruncateStmt *) stmt)->relations)
			tables = list_concat(tables, tables_named(lfirst(lc)));
		for (List *more = tables;
			 more != NIL && ((const TruncateStmt *) stmt)->behavior == DROP_CASCADE;)
		{
			more = heap_truncate_find_FKs(tables);
			tables = list_concat(tables, more);
		}
	}
	foreach (lc, tables)
		refuse_skipped_actions(lfirst_oid(lc), IsA(stmt, CopyStmt) ? CMD_INSERT : CMD_UTILITY);
}

/* A learner's default has no user's schemas, so the rest of the script would miss the extensions that it requires. */
static bool
extends_default_path(Node *stmt)
{
	VariableSetStmt *set = (VariableSetStmt *) stmt;
	const char *path;

	if (!IsA(stmt, VariableSetStmt) || set->kind != VAR_SET_VALUE ||
		strcmp(set->name, "search_path") != 0)
		return false;
	path = GetConfigOptionResetString("search_path");
	return strncmp(ExtractSetVariableArgs(set), path, strlen(path)) == 0;
}

bool
paxos_script_skips(const PaxosUtility *u)
{
	Node *stmt = u->pstmt->utilityStmt;
	bool stores = IsA(stmt, AlterDatabaseSetStmt) || IsA(stmt, AlterRoleSetStmt);
	MemoryContext caller;
	Skipped *entry;

	if (!running || !creating_extension)
		return false;
	if (would_skip_actions())
		check_utility(stmt);
	if (paxos_applying)
		return stores || extends_default_path(stmt);
	if (!(stores || (IsA(stmt, VariableSetStmt) && !((VariableSetStmt *) stmt)->is_local)))
		return false;
	caller = MemoryContextSwitchTo(TopTransactionContext);
	entry = palloc(sizeof(Skipped));
	*entry = (Skipped){copyObject(stmt), GetUserId()};
	skipped = lappend(skipped, entry);
	MemoryContextSwitchTo(caller);
	return stores;
}

void
paxos_script_run_skipped(void)
{
	List *statements = skipped;
	Oid user;
	int security;
	ListCell *lc;

	skipped = NIL;
	GetUserIdAndSecContext(&user, &security);
	foreach (lc, statements)
	{
		const Skipped *entry = lfirst(lc);

		SetUserIdAndSecContext(entry->role, security | SECURITY_LOCAL_USERID_CHANGE);
		paxos_ddl_run_parsed("", entry->stmt);
		SetUserIdAndSecContext(user, security);
	}
}
