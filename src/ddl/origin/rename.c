/*
 * rename.c
 *	  RENAME of consensus tables, their indexes and parts, SET SCHEMA and COMMENT, where they
 *	  are issued.
 *
 * None of these changes what rows are.  A column or constraint is renamed on a copy first,
 * which says all that PostgreSQL says; of the rest little can go wrong, and it is checked
 * here: an error at the slot would be every learner's, for ever.  Names must be free on all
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
#include "ddl/origin/members.h"
#include "ddl/origin/partition_tree.h"
#include "ddl/origin/rename.h"
#include "ddl/origin/statement.h"
#include "ddl/origin/trigger.h"
#include "ddl/trial/copy.h"
#include "ddl/trial/copy_names.h"
#include "ddl/trial/scratch_name.h"
#include "ddl/trial/trial.h"
#include "tables/constraint.h"
#include "tables/restriction.h"
#include "tables/table.h"

static bool
is_index(Oid relid)
{
	char kind = get_rel_relkind(relid);

	return kind == RELKIND_INDEX || kind == RELKIND_PARTITIONED_INDEX;
}

static void
check_constraint_name_free(const PaxosAlter *s, const char *name)
{
	if (paxos_constraint_name_is_taken(s->table, name))
		ereport(ERROR,
				(errcode(ERRCODE_DUPLICATE_OBJECT),
				 errmsg("constraint \"%s\" for relation \"%s\" already exists", name, s->name)));
}

/* Columns and constraints: tried on a copy, which says all that PostgreSQL says. */
static void
try_rename(PaxosAlter *s, RenameStmt *stmt)
{
	PaxosUtility trial_u = *s->u;
	char *schema = paxos_copy_schema(s->nsp);
	RangeVar *on = makeRangeVar(schema, s->name, -1);

	trial_u.pstmt = copyObject(s->u->pstmt);
	trial_u.read_only_tree = false;
	on->inh = stmt->relation->inh;
	((RenameStmt *) trial_u.pstmt->utilityStmt)->relation = on;

	PAXOS_TRIAL();
	{
		(void) paxos_alter_make_copy(s);
		paxos_copy_show(s->nsp);
		paxos_utility_next(&trial_u);
	}
	PAXOS_END_TRIAL();
}

bool
paxos_rename_part(PaxosUtility *u, RenameStmt *stmt, Oid table, Oid relid)
{
	PaxosAlter s;
	bool index = is_index(relid);
	char *to = (char *) quote_identifier(stmt->newname);
	CommandTag tag = CMDTAG_ALTER_TABLE;

	if (!paxos_alter_begin(&s, u, table, relid, "RENAME on a consensus table"))
		return false;
	switch (stmt->renameType)
	{
		case OBJECT_TABLE:
		case OBJECT_MATVIEW:
		case OBJECT_INDEX:
			if (!PaxosOwnsRelation(relid, GetUserId()))
				aclcheck_error(ACLCHECK_NOT_OWNER, index ? OBJECT_INDEX : OBJECT_TABLE,
							   get_rel_name(relid));
			if (PaxosSchemaAclCheck(s.nsp, GetUserId(), ACL_CREATE) != ACLCHECK_OK)
				aclcheck_error(ACLCHECK_NO_PRIV, OBJECT_SCHEMA, s.schema);
			paxos_ddl_check_name_free(stmt->newname, s.nsp);

			/* A constraint is renamed with its index. */
			if (index && OidIsValid(get_index_constraint(relid)))
				check_constraint_name_free(&s, stmt->newname);
			if (!index && paxos_ddl_type_in_the_way(stmt->newname, s.nsp))
				ereport(ERROR, (errcode(ERRCODE_DUPLICATE_OBJECT),
								errmsg("type \"%s\" already exists", stmt->newname)));
			s.names = list_make1(stmt->newname);
			s.op.names_in = s.nsp;
			appendStringInfo(&s.sql, "ALTER %s %s RENAME TO %s", index ? "INDEX" : "TABLE",
							 quote_qualified_identifier(s.schema, paxos_relation_name(relid)), to);
			if (stmt->renameType == OBJECT_INDEX)
				tag = CMDTAG_ALTER_INDEX;
			break;
		case OBJECT_COLUMN:
			paxos_ddl_check_column_name(stmt->newname);
			try_rename(&s, stmt);
			appendStringInfo(&s.sql, "ALTER TABLE %s RENAME COLUMN %s TO %s",
							 paxos_alter_qualified(&s), quote_identifier(stmt->subname), to);
			break;
		case OBJECT_TABCONSTRAINT:
			paxos_fkey_refuse_derived(table, stmt->subname);
			if (!paxos_is_foreign_key(table, stmt->subname))
				try_rename(&s, stmt);
			else
				check_constraint_name_free(&s, stmt->newname);
			paxos_ddl_check_owner(table);
			if (paxos_constraint_has_index(table, stmt->subname))
			{
				paxos_ddl_check_name_free(stmt->newname, s.nsp);
				s.names = list_make1(stmt->newname);
			}
			appendStringInfo(&s.sql, "ALTER TABLE %s RENAME CONSTRAINT %s TO %s",
							 paxos_alter_qualified(&s), quote_identifier(stmt->subname), to);
			break;
		case OBJECT_TRIGGER:
			paxos_ddl_check_owner(table);
			if (!OidIsValid(paxos_user_trigger(table, stmt->subname)))
				ereport(ERROR, (errcode(ERRCODE_UNDEFINED_OBJECT),
								errmsg("trigger \"%s\" for table \"%s\" does not exist",
									   stmt->subname, s.name)));
			if (OidIsValid(
					paxos_trigger_form(paxos_user_trigger(table, stmt->subname))->tgparentid))
				ereport(
					ERROR,
					(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					 errmsg("cannot rename trigger \"%s\" on table \"%s\"", stmt->subname, s.name),
					 errhint("Rename the trigger on the partitioned table \"%s\" instead.",
							 get_rel_name(paxos_tree_parent(table)))));
			if (paxos_has_cloned_triggers(table))
				paxos_tree_add(&s.op, table, true);
			paxos_ddl_check_trigger_name(stmt->newname);
			if (strcmp(stmt->subname, stmt->newname) != 0 &&
				OidIsValid(get_trigger_oid(table, stmt->newname, true)))
				ereport(ERROR, (errcode(ERRCODE_DUPLICATE_OBJECT),
								errmsg("trigger \"%s\" for relation \"%s\" already exists",
									   stmt->newname, s.name)));
			appendStringInfo(&s.sql, "ALTER TRIGGER %s ON %s RENAME TO %s",
							 quote_identifier(stmt->subname), paxos_alter_qualified(&s), to);
			tag = CMDTAG_ALTER_TRIGGER;
			break;
		default:
			paxos_refuse(table, "this form of RENAME", NULL);
	}
	if (s.names != NIL)
		paxos_alter_ask_members(&s, s.nsp, s.names);
	return paxos_alter_send(&s, tag);
}

bool
paxos_rename_schema(PaxosUtility *u, AlterObjectSchemaStmt *stmt, Oid table)
{
	PaxosAlter s;
	Oid nsp;
	ListCell *lc;

	if (!paxos_alter_begin(&s, u, table, table, "SET SCHEMA on a consensus table"))
		return false;
	paxos_ddl_check_owner(table);
	nsp = LookupCreationNamespace(stmt->newschema);
	CheckSetNamespace(s.nsp, nsp);
	if (strcmp(stmt->newschema, PAXOS_SCHEMA) == 0)
		paxos_refuse(table, "SET SCHEMA " PAXOS_SCHEMA, "That schema is the extension's own.");
	if (nsp != s.nsp)
	{
		paxos_alter_need_schema(&s, nsp);
		foreach (lc, paxos_ddl_names_taken(table))
			paxos_ddl_check_name_free(lfirst(lc), nsp);
		if (paxos_ddl_type_in_the_way(s.name, nsp))
			ereport(ERROR, (errcode(ERRCODE_DUPLICATE_OBJECT),
							errmsg("type \"%s\" already exists in schema \"%s\"", s.name,
								   stmt->newschema)));
		paxos_alter_ask_members(&s, nsp, paxos_ddl_names_taken(table));
	}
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

bool
paxos_rename_comment(PaxosUtility *u, CommentStmt *stmt, Oid table, Oid relid)
{
	PaxosAlter s;
	const char *part = strVal(llast(castNode(List, stmt->object)));

	if (!paxos_alter_begin(&s, u, table, relid, "COMMENT on a consensus table"))
		return false;
	if (!PaxosOwnsRelation(relid, GetUserId()))
		aclcheck_error(ACLCHECK_NOT_OWNER, stmt->objtype, get_rel_name(relid));
	s.op.kind = PAXOS_DDL_NOTE;
	appendStringInfoString(&s.sql, "COMMENT ON ");
	switch (stmt->objtype)
	{
		case OBJECT_COLUMN:
			if (get_attnum(table, part) == InvalidAttrNumber)
				ereport(ERROR,
						(errcode(ERRCODE_UNDEFINED_COLUMN),
						 errmsg("column \"%s\" of relation \"%s\" does not exist", part, s.name)));
			appendStringInfo(&s.sql, "COLUMN %s.%s", paxos_alter_qualified(&s),
							 quote_identifier(part));
			break;
		case OBJECT_TABCONSTRAINT:
			(void) get_relation_constraint_oid(table, part, false);
			paxos_fkey_refuse_derived(table, part);
			appendStringInfo(&s.sql, "CONSTRAINT %s ON %s", quote_identifier(part),
							 paxos_alter_qualified(&s));
			break;
		case OBJECT_TRIGGER:
			(void) get_trigger_oid(table, part, false);
			paxos_ddl_check_trigger_name(part);
			appendStringInfo(&s.sql, "TRIGGER %s ON %s", quote_identifier(part),
							 paxos_alter_qualified(&s));
			break;
		case OBJECT_POLICY:
			(void) get_relation_policy_oid(table, part, false);
			appendStringInfo(&s.sql, "POLICY %s ON %s", quote_identifier(part),
							 paxos_alter_qualified(&s));
			break;
		default:
			if (stmt->objtype != get_relkind_objtype(get_rel_relkind(relid)))
				ereport(ERROR, (errcode(ERRCODE_WRONG_OBJECT_TYPE),
								stmt->objtype == OBJECT_INDEX
									? errmsg("\"%s\" is not an index", get_rel_name(relid))
									: errmsg("\"%s\" is not a table", get_rel_name(relid))));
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
