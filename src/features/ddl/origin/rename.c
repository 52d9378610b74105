/*
 * rename.c
 *	  RENAME of consensus tables, their indexes, sequences and parts, SET SCHEMA and COMMENT, where they
 *	  are issued.
 *
 * None of these changes what rows are.  PostgreSQL checks the statement in a trial, and it is sent with qualified names.  Names must be free on all
 * nodes, also of what is local to one; the other members are asked (ddl/origin/members.c).
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/dependency.h"
#include "catalog/namespace.h"
#include "catalog/objectaddress.h"
#include "catalog/pg_class.h"
#include "catalog/pg_constraint.h"
#include "commands/policy.h"
#include "commands/trigger.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"

#include "base/compat.h"
#include "base/settings.h"
#include "base/utility.h"
#include "command/command.h"
#include "ddl/apply/alter.h"
#include "ddl/apply/trigger.h"
#include "ddl/deparse/table.h"
#include "ddl/deparse/table_rules.h"
#include "ddl/origin/foreign_key.h"
#include "ddl/origin/partition_tree.h"
#include "ddl/origin/rename.h"
#include "ddl/origin/statement.h"
#include "ddl/origin/trigger.h"
#include "tables/constraint.h"
#include "tables/table.h"

static bool
is_index(Oid relid)
{
	char kind = get_rel_relkind(relid);

	return kind == RELKIND_INDEX || kind == RELKIND_PARTITIONED_INDEX;
}

static void
try_rename(PaxosAlter *s, PaxosUtility *u, void *arg)
{
	RenameStmt *stmt = castNode(RenameStmt, u->pstmt->utilityStmt);

	if (*(bool *) arg)
		paxos_tree_add(&s->op, s->table, true);

	paxos_alter_execute(s, u, stmt->relation);
}

static bool
reaches_below(const RenameStmt *stmt, Oid table)
{
	if (stmt->renameType == OBJECT_TRIGGER)
		return paxos_has_cloned_triggers(table);
	return paxos_in_tree(table) &&
		   (stmt->renameType == OBJECT_COLUMN || (stmt->renameType == OBJECT_TABCONSTRAINT &&
												  !paxos_is_foreign_key(table, stmt->subname)));
}

bool
paxos_rename_part(PaxosUtility *u, RenameStmt *stmt, Oid table, Oid relid)
{
	PaxosAlter s;
	bool index = is_index(relid);
	const char *from = stmt->subname != NULL ? quote_identifier(stmt->subname) : NULL;
	const char *to = quote_identifier(stmt->newname);
	bool below;

	if (!paxos_alter_begin(&s, u, table, relid, "RENAME on a consensus table"))
		return false;
	paxos_ddl_check_owner(relid);
	if (stmt->renameType == OBJECT_COLUMN)
		paxos_ddl_check_column_name(stmt->newname);
	else if (stmt->renameType == OBJECT_TABCONSTRAINT)
		paxos_fkey_refuse_derived(table, stmt->subname);
	else if (stmt->renameType == OBJECT_TRIGGER)
		paxos_ddl_check_trigger_name(stmt->newname);
	below = reaches_below(stmt, table);
	if (!paxos_alter_try(&s, index ? ShareUpdateExclusiveLock : AccessExclusiveLock, below,
						 try_rename, &below))
		return false;
	switch (get_rel_relkind(relid) == RELKIND_SEQUENCE ? OBJECT_SEQUENCE : stmt->renameType)
	{
		case OBJECT_SEQUENCE:
			/* The command names the column, which stands for its identity if it has both. */
			if (paxos_is_former_serial(relid))
				paxos_refuse(table, "renaming a second sequence of an identity column",
							 "Drop it instead.");
			s.names = list_make1(stmt->newname);
			s.op.names_in = s.nsp;
			appendStringInfo(&s.sql, "ALTER SEQUENCE %s RENAME TO %s",
							 paxos_ddl_sequence_name(relid), to);
			break;
		case OBJECT_COLUMN:
			appendStringInfo(&s.sql, "ALTER TABLE %s RENAME COLUMN %s TO %s",
							 paxos_alter_qualified(&s), from, to);
			break;
		case OBJECT_TABCONSTRAINT:
			if (paxos_constraint_has_index(table, stmt->subname))
				s.names = list_make1(stmt->newname);
			appendStringInfo(&s.sql, "ALTER TABLE %s RENAME CONSTRAINT %s TO %s",
							 paxos_alter_qualified(&s), from, to);
			break;
		case OBJECT_TRIGGER:
			if (!OidIsValid(paxos_user_trigger(table, stmt->subname)))
				ereport(ERROR, (errcode(ERRCODE_UNDEFINED_OBJECT),
								errmsg("trigger \"%s\" for table \"%s\" does not exist",
									   stmt->subname, s.name)));
			appendStringInfo(&s.sql, "ALTER TRIGGER %s ON %s RENAME TO %s", from,
							 paxos_alter_qualified(&s), to);
			break;
		case OBJECT_TABLE:
		case OBJECT_MATVIEW:
		case OBJECT_INDEX:
			s.names = list_make1(stmt->newname);
			s.op.names_in = s.nsp;
			appendStringInfo(&s.sql, "ALTER %s %s RENAME TO %s", index ? "INDEX" : "TABLE",
							 quote_qualified_identifier(s.schema, paxos_relation_name(relid)), to);
			break;
		default:
			paxos_refuse(table, "this form of RENAME", NULL);
	}
	if (s.names != NIL)
		paxos_alter_ask_members(&s, s.nsp, s.names);
	return paxos_alter_send(&s, CMDTAG_ALTER_TABLE);
}

static void
try_schema(PaxosAlter *s, PaxosUtility *u, void *arg)
{
	AlterObjectSchemaStmt *stmt = castNode(AlterObjectSchemaStmt, u->pstmt->utilityStmt);
	Oid nsp = LookupCreationNamespace(stmt->newschema);

	if (nsp != s->nsp)
		paxos_alter_make_way(s->table, nsp);
	paxos_alter_execute(s, u, stmt->relation);
	*(Oid *) arg = get_rel_namespace(s->table);
	if (*(Oid *) arg != s->nsp)
		paxos_alter_need_schema(s, *(Oid *) arg);
}

bool
paxos_rename_schema(PaxosUtility *u, AlterObjectSchemaStmt *stmt, Oid table)
{
	PaxosAlter s;
	Oid nsp;

	if (!paxos_alter_begin(&s, u, table, table, "SET SCHEMA on a consensus table"))
		return false;
	paxos_ddl_check_owner(table);

	if (strcmp(stmt->newschema, PAXOS_SCHEMA) == 0)
		paxos_refuse(table, "SET SCHEMA " PAXOS_SCHEMA, "That schema is the extension's own.");
	if (!paxos_alter_try(&s, AccessExclusiveLock, false, try_schema, &nsp))
		return false;
	if (nsp != s.nsp)
		paxos_alter_ask_members(&s, nsp, paxos_ddl_names_taken(table));
	appendStringInfo(&s.sql, "ALTER TABLE %s SET SCHEMA %s", paxos_alter_qualified(&s),
					 quote_identifier(stmt->newschema));
	return paxos_alter_send(&s, CMDTAG_ALTER_TABLE);
}

RangeVar *
paxos_rename_commented(CommentStmt *stmt)
{
	List *names;

	switch (stmt->objtype)
	{
		case OBJECT_TABLE:
		case OBJECT_MATVIEW:
		case OBJECT_INDEX:
		case OBJECT_SEQUENCE:
			return makeRangeVarFromNameList(castNode(List, stmt->object));
		case OBJECT_COLUMN:
		case OBJECT_TABCONSTRAINT:
		case OBJECT_TRIGGER:
		case OBJECT_POLICY:
			names = list_copy(castNode(List, stmt->object));
			names = list_truncate(names, list_length(names) - 1);
			return names == NIL ? NULL : makeRangeVarFromNameList(names);
		default:
			return NULL;
	}
}

/* The statement's name is no RangeVar.  Whatever it finds, the caller has checked the privilege. */
static void
try_comment(PaxosAlter *s, PaxosUtility *u, void *arg)
{
	paxos_utility_next(u);
}

bool
paxos_rename_comment(PaxosUtility *u, CommentStmt *stmt, Oid table, Oid relid)
{
	PaxosAlter s;
	const char *part = strVal(llast(castNode(List, stmt->object)));

	if (!paxos_alter_begin(&s, u, table, relid, "COMMENT on a consensus table"))
		return false;
	if (!PaxosOwnsRelation(relid, GetUserId()))
		aclcheck_error(ACLCHECK_NOT_OWNER, stmt->objtype, get_rel_name(relid));
	if (!paxos_alter_try(&s, AccessShareLock, false, try_comment, NULL))
		return false;
	s.op.kind = PAXOS_DDL_NOTE;
	appendStringInfoString(&s.sql, "COMMENT ON ");
	switch (stmt->objtype)
	{
		case OBJECT_SEQUENCE:
			appendStringInfo(&s.sql, "SEQUENCE %s", paxos_ddl_sequence_name(relid));
			break;
		case OBJECT_COLUMN:
			appendStringInfo(&s.sql, "COLUMN %s.%s", paxos_alter_qualified(&s),
							 quote_identifier(part));
			break;
		case OBJECT_TABCONSTRAINT:
			paxos_fkey_refuse_derived(table, part);
			appendStringInfo(&s.sql, "CONSTRAINT %s ON %s", quote_identifier(part),
							 paxos_alter_qualified(&s));
			break;
		case OBJECT_TRIGGER:
			paxos_ddl_check_trigger_name(part);
			appendStringInfo(&s.sql, "TRIGGER %s ON %s", quote_identifier(part),
							 paxos_alter_qualified(&s));
			break;
		case OBJECT_POLICY:
			appendStringInfo(&s.sql, "POLICY %s ON %s", quote_identifier(part),
							 paxos_alter_qualified(&s));
			break;
		default:
			appendStringInfo(&s.sql, "%s %s",
							 stmt->objtype == OBJECT_INDEX     ? "INDEX"
							 : stmt->objtype == OBJECT_MATVIEW ? "MATERIALIZED VIEW"
															   : "TABLE",
							 quote_qualified_identifier(s.schema, paxos_relation_name(relid)));
			break;
	}
	appendStringInfo(&s.sql, " IS %s",
					 stmt->comment != NULL ? quote_literal_cstr(stmt->comment) : "NULL");
	return paxos_alter_send(&s, CMDTAG_COMMENT);
}
