/*
 * replace_table.c
 *	  Tables as a snapshot brings them: made beside the old ones, and put in their place.
 *
 * No state.
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/namespace.h"
#include "catalog/pg_class.h"
#include "catalog/pg_constraint.h"
#include "commands/defrem.h"
#include "commands/tablecmds.h"
#include "parser/parser.h"
#include "storage/lmgr.h"
#include "utils/lsyscache.h"

#include "base/error.h"
#include "base/shmem.h"
#include "ddl/apply/create_table.h"
#include "ddl/apply/names.h"
#include "ddl/apply/replace_table.h"
#include "ddl/apply/statement.h"
#include "ddl/deparse/table.h"
#include "session/queue.h"
#include "tables/own_triggers.h"
#include "tables/table.h"

/*
 * In a schema of the loading's own, or of a trial's: where these tables come from, a
 * sequence has another name, or has given way.
 */
static void
sequence_gives_way(const char *name, const char *schema)
{
	Oid nsp = get_namespace_oid(schema, false);
	Oid existing = name != NULL ? get_relname_relid(name, nsp) : InvalidOid;

	if (!OidIsValid(existing) || get_rel_relkind(existing) != RELKIND_SEQUENCE)
		return;
	LockRelationOid(existing, AccessExclusiveLock);
	RenameRelationInternal(existing, ChooseRelationName(name, NULL, "seq", nsp, false), false,
						   false);
	CommandCounterIncrement();
}

/* Of constraints that need equal indexes, CREATE TABLE has made only one. */
static void
add_merged_constraints(const CreateStmt *stmt, Oid relid, const char *definition)
{
	ListCell *lc;

	foreach (lc, stmt->tableElts)
	{
		Constraint *c = lfirst(lc);
		AlterTableStmt *alter;
		AlterTableCmd *cmd;

		if (!IsA(c, Constraint) || c->conname == NULL || !paxos_ddl_has_index(c) ||
			OidIsValid(get_relation_constraint_oid(relid, c->conname, true)))
			continue;
		cmd = makeNode(AlterTableCmd);
		cmd->subtype = AT_AddConstraint;
		cmd->def = (Node *) c;
		alter = makeNode(AlterTableStmt);
		alter->objtype = OBJECT_TABLE;
		alter->relation = stmt->relation;
		alter->cmds = list_make1(cmd);
		paxos_ddl_run_statement((Node *) alter, definition);
	}
}

/* The statements that follow CREATE TABLE add those, too (ddl/deparse/table.c). */
static bool
adds_merged_constraint(const AlterTableStmt *stmt)
{
	AlterTableCmd *cmd = linitial_node(AlterTableCmd, stmt->cmds);

	return cmd->subtype == AT_AddConstraint &&
		   paxos_ddl_has_index(castNode(Constraint, cmd->def)) &&
		   OidIsValid(get_relation_constraint_oid(RangeVarGetRelid(stmt->relation, NoLock, false),
												  castNode(Constraint, cmd->def)->conname, true));
}

Oid
paxos_ddl_create_in(const char *schema, const char *definition)
{
	CreateStmt *stmt = (CreateStmt *) paxos_ddl_parse_one(definition, T_CreateStmt);
	ListCell *lc;
	PaxosArrayName borrowed;
	Oid relid;

	sequence_gives_way(stmt->relation->relname, schema);
	foreach (lc, stmt->tableElts)
	{
		if (IsA(lfirst(lc), Constraint))
			sequence_gives_way(lfirst_node(Constraint, lc)->conname, schema);
	}
	stmt->relation->schemaname = pstrdup(schema);
	borrowed = paxos_array_name_borrow(stmt->relation->relname, get_namespace_oid(schema, false));
	relid = paxos_create_table(stmt, definition);
	paxos_array_name_return(&borrowed);
	add_merged_constraints(stmt, relid, definition);
	paxos_add_null_defaults(stmt, relid, definition);
	paxos_ddl_drop_holes(schema, relid);
	return relid;
}

void
paxos_ddl_run_in(const char *schema, const char *statement)
{
	Node *stmt = linitial_node(RawStmt, raw_parser(statement, RAW_PARSE_DEFAULT))->stmt;

	switch (nodeTag(stmt))
	{
		case T_IndexStmt:
			sequence_gives_way(((IndexStmt *) stmt)->idxname, schema);
			((IndexStmt *) stmt)->relation->schemaname = pstrdup(schema);
			break;
		case T_AlterTableStmt:
			((AlterTableStmt *) stmt)->relation->schemaname = pstrdup(schema);
			if (adds_merged_constraint((AlterTableStmt *) stmt))
				return;
			break;
		case T_CommentStmt:
			linitial(castNode(List, ((CommentStmt *) stmt)->object)) = makeString(pstrdup(schema));
			break;
		case T_RefreshMatViewStmt:
			((RefreshMatViewStmt *) stmt)->relation->schemaname = pstrdup(schema);
			break;
		case T_CreatePolicyStmt:
			((CreatePolicyStmt *) stmt)->table->schemaname = pstrdup(schema);
			break;
		default:
			ereport(ERROR, (errcode(ERRCODE_PROTOCOL_VIOLATION),
							errmsg("a statement of the snapshot is unknown here: %s", statement)));
	}
	paxos_ddl_run_statement(stmt, statement);
}

static bool
needs_other_parts(const Node *stmt)
{
	return IsA(stmt, CommentStmt) || IsA(stmt, CreatePolicyStmt) ||
		   (IsA(stmt, AlterTableStmt) &&
			linitial_node(AlterTableCmd, ((AlterTableStmt *) stmt)->cmds)->subtype ==
				AT_ReplicaIdentity);
}

void
paxos_snapshot_postpone(List **rest, List **afterwards)
{
	List *early = NIL;
	ListCell *lc;

	foreach (lc, *rest)
	{
		char *sql = lfirst(lc);

		if (needs_other_parts(linitial_node(RawStmt, raw_parser(sql, RAW_PARSE_DEFAULT))->stmt))
			*afterwards = lappend(*afterwards, sql);
		else
			early = lappend(early, sql);
	}
	*rest = early;
}

void
paxos_ddl_replace_table(int64 table_id, Oid relid)
{
	paxos_ddl_lock_parts(relid);
	paxos_ddl_forget_table(table_id, relid);
	paxos_ddl_drop_relation(relid);
}

void
paxos_ddl_adopt_table(int64 table_id, Oid relid, int64 altered)
{
	if (get_rel_relkind(relid) != RELKIND_PARTITIONED_TABLE)
		paxos_backstop_create(relid);
	paxos_ddl_record_table(table_id, relid, altered);
	CommandCounterIncrement();

	/* A snapshot is of a later slot than what is applied here. */
	paxos_queue_defines(paxos_shared->applied + 1);
}
