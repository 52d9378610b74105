/*
 * split_table.c
 *	  Statements that are executed as several, in one transaction.
 *
 * Some clauses of ALTER TABLE can be replicated only by themselves, and a command drops one index or creates one object.
 * A statement that
 * combines more is split into parts.  Each part is checked and replicated like a statement of the user's, and they take
 * effect together (ddl/transaction.c).
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/xact.h"
#include "catalog/index.h"
#include "catalog/namespace.h"
#include "catalog/pg_constraint.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "parser/parse_utilcmd.h"
#include "tcop/utility.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"

#include "apply/alter.h"
#include "base/trial.h"
#include "ddl/retry.h"
#include "ddl/split_table.h"
#include "ddl/statement.h"
#include "ddl/transaction.h"
#include "tables/foreign_key.h"
#include "tables/table.h"

static void
run_parts(PaxosUtility *u, List *parts)
{
	CommandTag tag = CreateCommandTag(u->pstmt->utilityStmt);
	ListCell *lc;

	paxos_ddl_begin_statement(u, GetCommandTagName(tag));
	paxos_ddl_in_transaction = true;
	foreach (lc, parts)
	{
		PlannedStmt *part = makeNode(PlannedStmt);

		*part = *u->pstmt;
		part->utilityStmt = lfirst(lc);
		ProcessUtility(part, u->query_string, true, PROCESS_UTILITY_QUERY, u->params, u->query_env,
					   None_Receiver, NULL);
		CommandCounterIncrement();
	}
	if (u->qc)
		SetQueryCompletion(u->qc, tag, 0);
}

/* ---- ALTER TABLE ---- */

static bool
adds_column(const AlterTableStmt *stmt, const char *name)
{
	ListCell *lc;

	foreach (lc, stmt->cmds)
	{
		AlterTableCmd *cmd = lfirst_node(AlterTableCmd, lc);

		if (cmd->subtype == AT_AddColumn &&
			strcmp(castNode(ColumnDef, cmd->def)->colname, name) == 0)
			return true;
	}
	return false;
}

/*
 * PostgreSQL, too, executes these after it has added columns.  A new column is written down as the whole statement
 * leaves it, so the existing rows would get a default that is meant for later ones.
 */
static bool
stands_alone(const AlterTableStmt *stmt, const AlterTableCmd *cmd)
{
	switch (cmd->subtype)
	{
		case AT_ColumnDefault:
			return cmd->def != NULL && adds_column(stmt, cmd->name);
		case AT_AddInherit:
		case AT_DropInherit:
		case AT_AddOf:
		case AT_DropOf:
			return true;
		case AT_AddIdentity:
		case AT_SetIdentity:
			return adds_column(stmt, cmd->name);
		default:
			return false;
	}
}

static AlterTableStmt *
with_clauses(const AlterTableStmt *stmt, List *cmds)
{
	AlterTableStmt *part = makeNode(AlterTableStmt);

	*part = *stmt;
	part->cmds = cmds;
	return part;
}

/* A new owner comes last, because the user may lose the right to do the rest. */
bool
paxos_split_alter_table(PaxosUtility *u, const AlterTableStmt *stmt)
{
	List *ordinary = NIL;
	List *triggers = NIL;
	List *owners = NIL;
	List *parts = NIL;
	ListCell *lc;

	foreach (lc, stmt->cmds)
	{
		AlterTableCmd *cmd = lfirst_node(AlterTableCmd, lc);

		if (cmd->subtype == AT_ChangeOwner)
			owners = lappend(owners, with_clauses(stmt, list_make1(cmd)));
		else if (paxos_switches_trigger(cmd))
			triggers = lappend(triggers, cmd);
		else if (stands_alone(stmt, cmd))
			parts = lappend(parts, with_clauses(stmt, list_make1(cmd)));
		else
			ordinary = lappend(ordinary, cmd);
	}
	if (ordinary != NIL)
		parts = lcons(with_clauses(stmt, ordinary), parts);
	if (triggers != NIL)
		parts = lappend(parts, with_clauses(stmt, triggers));
	parts = list_concat(parts, owners);
	if (list_length(parts) < 2)
		return false;
	run_parts(u, parts);
	return true;
}

/* ---- DROP INDEX ---- */

/* The statements that drop the foreign keys which rest on the index. */
static List *
drop_foreign_keys(Oid index)
{
	Oid table = IndexGetRelation(index, true);
	List *parts = NIL;
	ListCell *lc;

	foreach (lc, OidIsValid(table) ? paxos_fkey_at(table, false) : NIL)
	{
		Form_pg_constraint key = (Form_pg_constraint) GETSTRUCT((HeapTuple) lfirst(lc));
		AlterTableStmt *alter = makeNode(AlterTableStmt);
		AlterTableCmd *cmd = makeNode(AlterTableCmd);

		if (key->conindid != index)
			continue;
		paxos_ddl_check_may_drop(index, OBJECT_INDEX);
		cmd->subtype = AT_DropConstraint;
		cmd->name = pstrdup(NameStr(key->conname));
		cmd->behavior = DROP_RESTRICT;
		alter->objtype = OBJECT_TABLE;
		alter->relation = paxos_range_var(key->conrelid);
		alter->cmds = list_make1(cmd);
		parts = lappend(parts, alter);
	}
	return parts;
}

static List *
parts_of_drop(const DropStmt *stmt)
{
	List *parts = NIL;
	List *seen = NIL;
	ListCell *lc;

	foreach (lc, stmt->objects)
	{
		Oid index = RangeVarGetRelid(makeRangeVarFromNameList(lfirst(lc)), NoLock, true);
		DropStmt *part = makeNode(DropStmt);

		if (OidIsValid(index) && list_member_oid(seen, index))
			continue;
		seen = lappend_oid(seen, index);
		if (OidIsValid(index) && stmt->behavior == DROP_CASCADE)
			parts = list_concat(parts, drop_foreign_keys(index));
		*part = *stmt;
		part->objects = list_make1(lfirst(lc));
		part->behavior = DROP_RESTRICT;
		parts = lappend(parts, part);
	}
	return parts;
}

static bool
drop_indexes(PaxosUtility *u, void *arg)
{
	List *parts = parts_of_drop(arg);
	ListCell *lc;

	run_parts(u, parts);
	foreach (lc, parts)
	{
		AlterTableStmt *alter = lfirst(lc);

		if (IsA(alter, AlterTableStmt))
			ereport(NOTICE, (errmsg("drop cascades to constraint %s on table %s",
									linitial_node(AlterTableCmd, alter->cmds)->name,
									alter->relation->relname)));
	}
	return true;
}

bool
paxos_split_drop_index(PaxosUtility *u, DropStmt *stmt)
{
	if (stmt->concurrent && list_length(stmt->objects) > 1)
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("DROP INDEX CONCURRENTLY does not support dropping multiple objects")));
	if (stmt->concurrent ||
		(list_length(stmt->objects) == 1 && list_length(parts_of_drop(stmt)) == 1))
		return false;
	paxos_ddl_until_done(u, drop_indexes, stmt);
	return true;
}

/* ---- CREATE SCHEMA ---- */

/* As in PostgreSQL, the owner creates the elements, with the schema first in the search path. */
void
paxos_split_create_schema(PaxosUtility *u, const CreateSchemaStmt *stmt)
{
	CreateSchemaStmt *empty = (CreateSchemaStmt *) copyObjectImpl(stmt);
	Oid owner = stmt->authrole != NULL ? get_rolespec_oid(stmt->authrole, false) : GetUserId();
	List *elements = empty->schemaElts;
	int nest_level;
	Oid user;
	int security;

	empty->schemaElts = NIL;
	run_parts(u, list_make1(empty));

	nest_level = NewGUCNestLevel();
	paxos_trial_show(quote_identifier(stmt->schemaname));
	GetUserIdAndSecContext(&user, &security);
	SetUserIdAndSecContext(owner, security | SECURITY_LOCAL_USERID_CHANGE);
	run_parts(u, transformCreateSchemaStmtElements(elements, stmt->schemaname));
	SetUserIdAndSecContext(user, security);
	AtEOXact_GUC(true, nest_level);
}
