/*
 * alter.c
 *	  ALTER TABLE and ALTER INDEX on consensus tables, where they are issued; and which of
 *	  the statements that change a definition one is.
 *
 * Owns: what a statement about one table needs from its first look to its way into the log
 * (PaxosAlter); which clauses may be; trying them.  Not its business: how clauses are written
 * down (ddl/origin/alter_clauses.c); RENAME, SET SCHEMA and COMMENT (ddl/origin/rename.c); sequences of
 * columns (sequences/origin.c); GRANT and REVOKE (privileges/grant.c); partitions
 * (ddl/origin/partition.c) and foreign keys (ddl/origin/foreign_key.c); rows that only the origin can compute
 * (ddl/origin/rewrite.c); what is done at the slot
 * (ddl/apply/alter.c).
 *
 * PostgreSQL executes the statement in a trial, on the table itself: it checks it, and chooses the names.  Each
 * clause is then written down anew.
 *
 * The statement carries the number of the last change of the table's definition, and is
 * carried out on no other (ddl/apply/definition.c): if somebody was quicker, we begin again, and
 * hear of it what PostgreSQL says.
 *
 * No state.
 */
#include "postgres.h"

#include "commands/tablecmds.h"
#include "access/genam.h"
#include "access/reloptions.h"
#include "access/table.h"
#include "access/tableam.h"
#include "access/xact.h"
#include "catalog/namespace.h"
#include "catalog/pg_class.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_depend.h"
#include "catalog/pg_inherits.h"
#include "catalog/pg_trigger.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "storage/lmgr.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/syscache.h"

#include "base/compat.h"
#include "base/error.h"
#include "base/settings.h"
#include "base/subtransaction.h"
#include "base/trial.h"
#include "base/utility.h"
#include "base/version.h"
#include "command/command.h"
#include "ddl/apply/alter.h"
#include "ddl/apply/trigger.h"
#include "ddl/catalog/object_use.h"
#include "ddl/deparse/table_rules.h"
#include "ddl/origin/alter.h"
#include "ddl/origin/alter_clauses.h"
#include "ddl/origin/clauses.h"
#include "ddl/origin/foreign_key.h"
#include "ddl/origin/inheritance.h"
#include "ddl/origin/members.h"
#include "ddl/origin/not_null.h"
#include "ddl/origin/partition.h"
#include "ddl/origin/partition_tree.h"
#include "ddl/origin/rebound.h"
#include "ddl/origin/rename.h"
#include "ddl/origin/retry.h"
#include "ddl/origin/rewrite.h"
#include "ddl/origin/split_table.h"
#include "ddl/origin/statement.h"
#include "ddl/origin/unlogged.h"
#include "ddl/origin/validate.h"
#include "ddl/trial/rehearse.h"
#include "indexes/partitioned.h"
#include "privileges/grant.h"
#include "privileges/owner_privileges.h"
#include "replicated/database.h"
#include "replicated/one_node.h"
#include "sequences/apply.h"
#include "sequences/origin.h"
#include "tables/foreign_key.h"
#include "tables/matview.h"
#include "tables/table.h"

/* ------------------------------------------------------------------
 * ALTER TABLE
 * ------------------------------------------------------------------
 */

/* PostgreSQL does that only if there is a TOAST table.  A node has one for a dropped column, unless it has joined since. */
static void
check_toast_options(List *options)
{
	static const char *const namespaces[] = HEAP_RELOPT_NAMESPACES;
	List *of_toast = NIL;
	ListCell *lc;

	foreach (lc, options)
	{
		DefElem *option = lfirst(lc);

		if (option->defnamespace != NULL && strcmp(option->defnamespace, "toast") == 0)
			of_toast = lappend(of_toast, option);
	}
	(void) heap_reloptions(
		RELKIND_TOASTVALUE,
		transformRelOptions((Datum) 0, of_toast, "toast", (void *) namespaces, false, false), true);
}

/* By these a conversion of values may come out otherwise. */
static void
send_settings(PaxosAlter *s)
{
	static const char *const names[] = {"TimeZone", "DateStyle", "IntervalStyle", "bytea_output",
										"extra_float_digits"};

	s->op.n_settings = lengthof(names);
	s->op.settings = palloc_array(char *, 2 * lengthof(names));
	for (int i = 0; i < lengthof(names); i++)
	{
		s->op.settings[2 * i] = pstrdup(names[i]);
		s->op.settings[2 * i + 1] = pstrdup(GetConfigOption(names[i], false, false));
	}
}

/* What a trial cannot find out, or must not do. */
static void
check_clause(PaxosAlter *s, const AlterTableCmd *cmd)
{
	if (cmd->subtype == AT_AddColumn)
		paxos_ddl_check_constraint_clauses(castNode(ColumnDef, cmd->def)->constraints);
	else if (cmd->subtype == AT_AddConstraint)
		paxos_ddl_check_constraint_clauses(list_make1(cmd->def));
	else if (cmd->subtype == AT_SetRelOptions)
		check_toast_options((List *) cmd->def);
	else if (cmd->subtype == AT_ValidateConstraint)
		paxos_fkey_refuse_derived(s->table, cmd->name);
	else if (cmd->subtype == AT_DropConstraint)
		paxos_fkey_check_drop_derived(s->table, cmd->name);
	else if (cmd->subtype == AT_AlterColumnType)
		send_settings(s);
	else if (cmd->subtype == AT_SetAccessMethod)
		paxos_refuse(s->table, "SET ACCESS METHOD together with other clauses",
					 "Use a separate statement.");
}

/* It is executed as the owner, who may have fewer privileges than a member who issues it. */
static void
check_owner_may_create(PaxosAlter *s)
{
	if ((s->creates_index || s->creates_sequence) &&
		!paxos_ddl_role_may(&s->op, s->nsp, ACL_CREATE))
		ereport(ERROR, (errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
						errmsg("permission denied for schema %s", s->schema),
						errdetail("The owner of the table, role \"%s\", may not create %s there.",
								  s->op.owner, s->creates_index ? "an index" : "a sequence")));
}

typedef struct Clauses
{
	PaxosAlter *s;
	AlterTableStmt *stmt;
	char **using;
} Clauses;

static void
prepare_clauses(void *arg)
{
	Clauses *clauses = arg;

	clauses->using = paxos_alter_prepare(clauses->s, clauses->stmt->cmds);
}

/* Executes the statement, and writes it to s->sql.  Returns the statements that add its foreign keys. */
static char *
execute_clauses(PaxosAlter *s, PaxosUtility *u, AlterTableStmt *stmt, List *below)
{
	Clauses clauses = {s, stmt};
	List *around = paxos_tree_with_above(below);
	List *suspects = paxos_tree_suspects(around);
	ErrorData *error = paxos_catch_error(prepare_clauses, &clauses);
	int nest_level = NewGUCNestLevel();
	char *foreign_keys;

	stmt->relation->schemaname = s->schema;
	s->effect = paxos_ddl_try_as_owner(&s->op, u, s->owner);
	if (error != NULL) /* PostgreSQL's own errors come first */
		ReThrowError(error);

	/* Defaults get the session's search path, whatever their functions have set in the trial. */
	AtEOXact_GUC(false, nest_level);
	paxos_rewrite_call_in_trial(below, paxos_alter_compute_defaults, s);
	foreign_keys = paxos_deparse_fkey_clauses(s, stmt, below);
	paxos_deparse_alter(s, stmt, clauses.using, below);
	paxos_tree_check(&s->op, around, suspects);
	paxos_not_null_tried(&s->op);
	return foreign_keys;
}

typedef struct Trial
{
	AlterTableStmt *stmt;
	PaxosRebound rebound;
} Trial;

static void
try_clauses(PaxosAlter *s, PaxosUtility *u, void *arg)
{
	Trial *trial = arg;
	AlterTableStmt *stmt = copyObject(trial->stmt);
	char *volatile definition = NULL;
	char *volatile foreign_keys = NULL;
	List *below;

	if (paxos_in_tree(s->table))
		paxos_tree_add(&s->op, s->table, true);
	below = find_all_inheritors(
		s->table, stmt->relation->inh ? AlterTableGetLockLevel(stmt->cmds) : AccessShareLock, NULL);
	u->pstmt->utilityStmt = (Node *) stmt;
	PAXOS_TRIAL();
	{
		foreign_keys = execute_clauses(s, u, stmt, below);
		definition = paxos_rehearse_expect(s->table);
		trial->rebound = paxos_rebound_of(s->effect);
	}
	PAXOS_END_TRIAL();
	(void) paxos_ddl_role_suffices(&s->op);
	s->op.sql = s->sql.data;
	if (s->sql.len > 0 && (s->op.flags & PAXOS_DDL_TREE) == 0 && trial->rebound.drop == NIL)
		paxos_rehearse_alter(&s->op, s->table, definition);
	if (*foreign_keys != '\0')
	{
		s->op.kind = PAXOS_DDL_ALTER_KEYS;
		s->reads_rows_of = s->table;
		paxos_partition_append(&s->sql, foreign_keys);
	}
}

/* The statements are true of the tables as they were tried.  Returns false if one has been changed since. */
static bool
alter_in_parts(PaxosAlter *s, const Trial *trial)
{
	s->op.sql = s->sql.data;
	UnlockRelationOid(s->table, AccessShareLock);
	if (!paxos_ddl_reserve(&s->op))
		return false;
	paxos_split_around(s->u, trial->rebound.drop, trial->stmt, s->table, trial->rebound.create);
	return true;
}

/* For a statement that is sent as it was typed, and that PostgreSQL only has to check. */
static void
try_as_typed(PaxosAlter *s, PaxosUtility *u, void *arg)
{
	AlterTableStmt *stmt = copyObject((AlterTableStmt *) arg);

	u->pstmt->utilityStmt = (Node *) stmt;
	paxos_alter_execute(s, u, stmt->relation);
}

static bool
alter_owner(PaxosAlter *s, AlterTableStmt *stmt)
{
	AlterTableCmd *cmd = linitial_node(AlterTableCmd, stmt->cmds);
	Oid role = get_rolespec_oid(cmd->newowner, false);

	if (!paxos_alter_try(s, AccessExclusiveLock, false, try_as_typed, stmt))
		return false;
	appendStringInfo(&s->sql, "ALTER TABLE %s OWNER TO %s", paxos_alter_qualified(s),
					 quote_identifier(GetUserNameFromId(role, false)));
	paxos_ddl_ask_roles(list_make1(GetUserNameFromId(role, false)));
	return paxos_alter_send(s, CMDTAG_ALTER_TABLE);
}

static void
refuse_system_trigger(const char *name)
{
	ereport(ERROR, (errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
					errmsg("permission denied: \"%s\" is a system trigger", name)));
}

/* Does ALL mean more than USER here?  Only a superuser may switch the triggers of constraints. */
static bool
switches_constraints(Relation rel)
{
	for (int i = 0; rel->trigdesc != NULL && i < rel->trigdesc->numtriggers; i++)
	{
		const Trigger *trigger = &rel->trigdesc->triggers[i];

		if (trigger->tgisinternal && OidIsValid(trigger->tgconstraint) && !superuser())
			refuse_system_trigger(trigger->tgname);
	}
	return superuser();
}

/* ENABLE and DISABLE TRIGGER.  Each node finds out which triggers ALL means (ddl/apply/trigger.c). */
static bool
switch_triggers(PaxosAlter *s, const AlterTableStmt *stmt)
{
	bool as_owner = true;
	Relation rel;
	ListCell *lc;

	paxos_ddl_check_owner(s->table);
	if (get_rel_relkind(s->table) == RELKIND_MATVIEW)
	{
		paxos_utility_try(s->u); /* says what is wrong */
		paxos_object_is_gone();
	}
	rel = table_open(s->table, AccessShareLock);
	if (paxos_has_cloned_triggers(s->table))
		paxos_tree_add(&s->op, s->table, true);
	appendStringInfo(&s->sql, "ALTER TABLE %s%s", stmt->relation->inh ? "" : "ONLY ",
					 paxos_alter_qualified(s));
	foreach (lc, stmt->cmds)
	{
		AlterTableCmd *cmd = lfirst_node(AlterTableCmd, lc);
		bool all = paxos_switches_all_triggers(cmd) && switches_constraints(rel);
		const Trigger *trigger = NULL;

		for (int i = 0;
			 cmd->name != NULL && rel->trigdesc != NULL && i < rel->trigdesc->numtriggers; i++)
		{
			if (strcmp(rel->trigdesc->triggers[i].tgname, cmd->name) == 0)
				trigger = &rel->trigdesc->triggers[i];
		}
		if (cmd->name != NULL && trigger == NULL)
			ereport(ERROR,
					(errcode(ERRCODE_UNDEFINED_OBJECT),
					 errmsg("trigger \"%s\" for table \"%s\" does not exist", cmd->name, s->name)));
		if (trigger != NULL && trigger->tgisinternal)
			refuse_system_trigger(cmd->name);
		as_owner &= !all;
		appendStringInfo(&s->sql, "%s %s TRIGGER %s", foreach_current_index(lc) > 0 ? "," : "",
						 cmd->subtype == AT_EnableAlwaysTrig    ? "ENABLE ALWAYS"
						 : cmd->subtype == AT_EnableReplicaTrig ? "ENABLE REPLICA"
						 : cmd->subtype == AT_DisableTrig || cmd->subtype == AT_DisableTrigAll ||
								 cmd->subtype == AT_DisableTrigUser
							 ? "DISABLE"
							 : "ENABLE",
						 cmd->name != NULL ? quote_identifier(cmd->name)
						 : all             ? "ALL"
										   : "USER");
	}
	table_close(rel, AccessShareLock);
	if (as_owner)
		s->op.flags |= PAXOS_DDL_AS_OWNER;
	return paxos_alter_send(s, CMDTAG_ALTER_TABLE);
}

/* The access method that SET ACCESS METHOD gives to a consensus table. */
static const char *
access_method_of(const AlterTableCmd *cmd)
{
	if (cmd->name != NULL)
		return cmd->name;
	return paxos_ddl_scope == PAXOS_DDL_DATABASE || paxos_database_replicated()
			   ? "paxos"
			   : default_table_access_method;
}

/* Back to an ordinary table of each node. */
static bool
set_access_method(PaxosAlter *s, const char *method)
{
	paxos_ddl_check_owner(s->table);
	if (strcmp(method, DEFAULT_TABLE_ACCESS_METHOD) != 0)
		paxos_refuse(s->table, "SET ACCESS METHOD to a method other than heap", NULL);
	if (paxos_is_matview(s->table))
		paxos_refuse(s->table, "SET ACCESS METHOD heap of a materialized view",
					 "Drop it, and create it again with USING heap.");
	if (paxos_fkey_any(s->table))
		ereport(ERROR,
				(errcode(ERRCODE_DEPENDENT_OBJECTS_STILL_EXIST),
				 errmsg("table \"%s\" has foreign keys to or from consensus tables", s->name),
				 errhint("Drop them first.")));
	paxos_object_check_leave(s->table, false, PAXOS_VERSION_1_2);
	if (paxos_expects_all_nodes())
		paxos_refuse_one_node(psprintf("a later write to \"%s\"", s->name),
							  "SET ACCESS METHOD heap gives each node a table of its own.");
	s->op.kind = PAXOS_DDL_LEAVE;
	appendStringInfo(&s->sql, "ALTER TABLE %s SET ACCESS METHOD heap", paxos_alter_qualified(s));
	return paxos_alter_send(s, CMDTAG_ALTER_TABLE);
}

/*
 * A copy of the statement, without the clauses that leave its storage as it is.  A consensus table is always logged, and in
 * the default tablespace like its indexes.
 */
static AlterTableStmt *
without_storage(const PaxosAlter *s, const AlterTableStmt *stmt, Oid relid)
{
	AlterTableStmt *copy = (AlterTableStmt *) copyObjectImpl(stmt);
	bool unlogged = false;
	ListCell *lc;

	foreach (lc, copy->cmds)
	{
		AlterTableCmd *cmd = lfirst_node(AlterTableCmd, lc);
		bool persistence = (cmd->subtype == AT_SetLogged || cmd->subtype == AT_SetUnLogged) &&
						   relid == s->table && !paxos_is_matview(relid);
		bool same_method = cmd->subtype == AT_SetAccessMethod && relid == s->table &&
						   strcmp(access_method_of(cmd), "paxos") == 0;

		if (!persistence && !same_method && cmd->subtype != AT_SetTableSpace)
			continue;
		paxos_ddl_check_owner(relid);
		if (cmd->subtype == AT_SetTableSpace)
			paxos_ddl_check_tablespace(cmd->name);
		unlogged |= cmd->subtype == AT_SetUnLogged;
		copy->cmds = foreach_delete_current (copy->cmds, lc);
	}
	if (unlogged)
		copy->cmds = list_concat(paxos_unlogged_clauses(relid), copy->cmds);
	return copy;
}

/* pg_dump --disable-triggers does that for paxos.kv and paxos.kv_expiry, too, which can have neither triggers nor foreign keys. */
static bool
switches_no_trigger(Oid table, const AlterTableStmt *stmt)
{
	int64 id = paxos_table_id(table);

	return (id == PAXOS_KV_TABLE_ID || id == PAXOS_KV_EXPIRY_TABLE_ID) &&
		   list_length(stmt->cmds) == 1 && paxos_switches_all_triggers(linitial(stmt->cmds)) &&
		   superuser();
}

static bool
needs_not_null_of_children(const AlterTableCmd *cmd)
{
	const Constraint *key = cmd->subtype == AT_AddConstraint ? (Constraint *) cmd->def : NULL;

	return cmd->subtype == AT_AddInherit ||
		   (key != NULL && key->contype == CONSTR_PRIMARY && key->indexname != NULL);
}

/* PostgreSQL 18 rejects these if a child lacks a NOT NULL of its parent, which earlier versions allow. */
static void
check_beside_newer_members(const AlterTableStmt *stmt, Oid table)
{
	ListCell *lc;

	foreach (lc, stmt->cmds)
	{
		if (needs_not_null_of_children(lfirst(lc)) && paxos_only_others_run_postgres(18) &&
			find_inheritance_children(table, NoLock) != NIL)
			ereport(
				ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg(
					 "cannot make this change to a table with children while only some members run PostgreSQL 18"),
				 errhint("Upgrade all members first.")));
	}
}

static bool
alter_table(PaxosUtility *u, AlterTableStmt *stmt, Oid table)
{
	AlterTableCmd *first = linitial_node(AlterTableCmd, stmt->cmds);
	PaxosAlter s;
	Trial trial;
	ListCell *lc;

	if (switches_no_trigger(table, stmt) || paxos_split_alter_table(u, stmt, table))
		return true;

	if (!paxos_alter_begin(&s, u, table, table, "ALTER TABLE on a consensus table"))
		return false;
	check_beside_newer_members(stmt, table);
	if (first->subtype == AT_AttachPartition || first->subtype == AT_DetachPartition)
		return paxos_partition_alter(&s, stmt);
	if (first->subtype == AT_AddInherit || first->subtype == AT_DropInherit)
		return paxos_inheritance_alter(&s);
	stmt = without_storage(&s, stmt, table);
	if (stmt->cmds == NIL)
		return paxos_alter_nothing(&s, CMDTAG_ALTER_TABLE);

	first = linitial_node(AlterTableCmd, stmt->cmds);
	if (first->subtype == AT_SetAccessMethod && paxos_in_tree(table))
		paxos_refuse(table, "SET ACCESS METHOD with partitioning or inheritance",
					 "Use DETACH PARTITION or NO INHERIT first.");
	if (first->subtype == AT_SetAccessMethod && list_length(stmt->cmds) == 1)
		return set_access_method(&s, access_method_of(first));
	if (first->subtype == AT_SetIdentity && list_length(stmt->cmds) == 1 &&
		paxos_sequence_has_options(castNode(List, first->def)))
		return paxos_sequence_alter_identity(&s, first);
	foreach (lc, stmt->cmds)
	{
		if (!paxos_switches_trigger(lfirst_node(AlterTableCmd, lc)))
			break;
	}
	if (lc == NULL)
		return switch_triggers(&s, stmt);
	if (first->subtype == AT_ColumnDefault && list_length(stmt->cmds) == 1)
	{
		Oid sequence = paxos_sequence_made_default(table, first);

		if (OidIsValid(sequence))
			return paxos_sequence_set_default(&s, first->name, sequence, stmt->relation->inh);
	}
	paxos_ddl_check_owner(table);
	if (first->subtype == AT_ChangeOwner)
		return alter_owner(&s, stmt);
	foreach (lc, stmt->cmds)
		check_clause(&s, lfirst_node(AlterTableCmd, lc));
	if (paxos_fkey_is_subject(stmt, table))
		return paxos_fkey_alter(&s, stmt);
	s.op.flags |= PAXOS_DDL_AS_OWNER;
	if (superuser() && !paxos_tree_has_owner(table, s.owner) && paxos_ddl_use_superuser(&s.op))
		s.owner = GetUserId();
	trial = (Trial){stmt};
	if (!paxos_alter_try(&s, AlterTableGetLockLevel(stmt->cmds), true, try_clauses, &trial))
		return false;
	if (trial.rebound.drop != NIL)
		return alter_in_parts(&s, &trial);
	if (s.sql.len == 0)
		return paxos_alter_nothing(&s, CMDTAG_ALTER_TABLE);
	check_owner_may_create(&s);
	if (s.creates_index || s.creates_sequence)
		paxos_alter_ask_members(&s, s.nsp, s.names);

	paxos_tree_check_owners(&s.op, s.owner);
	paxos_tree_add_dropped(&s.op, s.effect);
	paxos_validate_here(&s, stmt);
	return paxos_alter_needs_origin(&s) ? paxos_alter_rewrite(&s, stmt)
										: paxos_alter_send(&s, CMDTAG_ALTER_TABLE);
}

/* ------------------------------------------------------------------
 * ALTER INDEX
 * ------------------------------------------------------------------
 */

static bool
alter_index(PaxosUtility *u, AlterTableStmt *stmt, Oid table, Oid index)
{
	PaxosAlter s;
	ListCell *lc;

	if (!paxos_alter_begin(&s, u, table, index, "ALTER INDEX on a consensus table"))
		return false;
	paxos_ddl_check_owner(index);
	if (linitial_node(AlterTableCmd, stmt->cmds)->subtype == AT_AttachPartition)
		return paxos_partition_attach_index(&s, index);
	stmt = without_storage(&s, stmt, index);
	if (stmt->cmds == NIL)
		return paxos_alter_nothing(&s, CMDTAG_ALTER_INDEX);
	if (!paxos_alter_try(&s, AccessShareLock, false, try_as_typed, stmt))
		return false;
	if (get_rel_relkind(index) == RELKIND_PARTITIONED_INDEX)
		paxos_refuse(table, "this form of ALTER INDEX on an index of a partitioned table", NULL);
	appendStringInfo(&s.sql, "ALTER INDEX %s ",
					 quote_qualified_identifier(s.schema, paxos_relation_name(index)));
	foreach (lc, stmt->cmds)
	{
		AlterTableCmd *cmd = lfirst_node(AlterTableCmd, lc);

		appendStringInfoString(&s.sql, foreach_current_index(lc) > 0 ? ", " : "");
		if (cmd->subtype == AT_SetRelOptions || cmd->subtype == AT_ResetRelOptions)
		{
			appendStringInfoString(&s.sql, cmd->subtype == AT_SetRelOptions ? "SET " : "RESET ");
			paxos_deparse_options(&s.sql, castNode(List, cmd->def),
								  cmd->subtype == AT_SetRelOptions);
		}
		else if (cmd->subtype == AT_SetStatistics && cmd->name == NULL)
			appendStringInfo(&s.sql, "ALTER COLUMN %d SET STATISTICS %d", cmd->num,
							 paxos_alter_statistics_target(cmd));
		else
			paxos_refuse(table, "this form of ALTER INDEX", NULL);
	}
	return paxos_alter_send(&s, CMDTAG_ALTER_INDEX);
}

/* ------------------------------------------------------------------
 * Which of these is it, if any?
 * ------------------------------------------------------------------
 */

static Oid
relation_named(RangeVar *rv)
{
	return rv != NULL ? RangeVarGetRelid(rv, NoLock, true) : InvalidOid;
}

static bool
is_name_or_comment_of_sequence(const Node *parse)
{
	const RenameStmt *stmt = (const RenameStmt *) parse;

	if (IsA(parse, CommentStmt))
		return ((const CommentStmt *) parse)->objtype == OBJECT_SEQUENCE;
	return IsA(parse, RenameStmt) &&
		   (stmt->renameType == OBJECT_SEQUENCE || stmt->renameType == OBJECT_TABLE);
}

/* Which kind of relation does the statement expect? */
static ObjectType
expected_type(const Node *parse)
{
	switch (nodeTag(parse))
	{
		case T_AlterTableStmt:
			return ((const AlterTableStmt *) parse)->objtype;
		case T_RenameStmt:
			return ((const RenameStmt *) parse)->renameType;
		case T_AlterObjectSchemaStmt:
			return ((const AlterObjectSchemaStmt *) parse)->objectType;
		default:
			return ((const CommentStmt *) parse)->objtype;
	}
}

/* ALTER TABLE and ALTER INDEX ... RENAME take any relation.  PostgreSQL rejects the others before it takes a lock. */
static bool
is_of_wrong_type(const Node *parse, Oid relid)
{
	ObjectType named = expected_type(parse);

	return named != get_relkind_objtype(get_rel_relkind(relid)) &&
		   ((named == OBJECT_INDEX && !IsA(parse, RenameStmt)) || named == OBJECT_SEQUENCE ||
			named == OBJECT_VIEW || named == OBJECT_MATVIEW || named == OBJECT_FOREIGN_TABLE);
}

/*
 * A sequence or an index has the owner of its table, and is logged.  PostgreSQL accepts these clauses without changing
 * anything, or rejects them.
 */
static bool
changes_nothing(const Node *parse, Oid relid)
{
	ListCell *lc;

	if (!IsA(parse, AlterTableStmt))
		return false;
	foreach (lc, ((const AlterTableStmt *) parse)->cmds)
	{
		AlterTableType type = lfirst_node(AlterTableCmd, lc)->subtype;

		if (type != AT_ChangeOwner &&
			(type != AT_SetLogged || get_rel_relkind(relid) != RELKIND_SEQUENCE))
			return false;
	}
	return true;
}

/* An index has no constraints, triggers or policies.  A snapshot would lose new names of its columns. */
static bool
names_part(ObjectType type)
{
	return type == OBJECT_COLUMN || type == OBJECT_TABCONSTRAINT || type == OBJECT_TRIGGER ||
		   type == OBJECT_POLICY;
}

/* '*ours': it is about a consensus table, or what belongs to one. */
static bool
alter(PaxosUtility *u, void *arg)
{
	Node *parse = u->pstmt->utilityStmt;
	bool *ours = arg;
	Oid relid = InvalidOid;
	Oid table;

	switch (nodeTag(parse))
	{
		case T_AlterTableStmt:
			relid = relation_named(((AlterTableStmt *) parse)->relation);
			break;
		case T_RenameStmt:
			relid = relation_named(((RenameStmt *) parse)->relation);
			break;
		case T_AlterObjectSchemaStmt:
			relid = relation_named(((AlterObjectSchemaStmt *) parse)->relation);
			break;
		default:
			relid = relation_named(paxos_rename_commented((CommentStmt *) parse));
			break;
	}
	table = OidIsValid(relid) ? paxos_consensus_owner(relid) : InvalidOid;
	if (OidIsValid(table) && is_of_wrong_type(parse, relid))
	{
		paxos_utility_try(u); /* says what is wrong */
		return false;
	}
	if (OidIsValid(table) && relid != table && changes_nothing(parse, relid))
	{
		*ours = true;
		paxos_utility_try(u);
		return true;
	}
	if (OidIsValid(table) && relid == table && IsA(parse, AlterTableStmt) &&
		paxos_partition_needs_local((AlterTableStmt *) parse, table))
	{
		*ours = false;
		return paxos_partition_make_local(u, table);
	}
	*ours = OidIsValid(table) &&
			(get_rel_relkind(relid) != RELKIND_SEQUENCE || is_name_or_comment_of_sequence(parse));
	if (!*ours)
		return true;
	if (IsA(parse, AlterTableStmt))
		return relid == table ? alter_table(u, (AlterTableStmt *) parse, table)
							  : alter_index(u, (AlterTableStmt *) parse, table, relid);
	if (relid != table && (IsA(parse, AlterObjectSchemaStmt) || names_part(expected_type(parse))))
		ereport(ERROR, (errcode(ERRCODE_WRONG_OBJECT_TYPE),
						errmsg("\"%s\" is not a table", get_rel_name(relid))));
	if (IsA(parse, RenameStmt))
		return paxos_rename_part(u, (RenameStmt *) parse, table, relid);
	if (IsA(parse, AlterObjectSchemaStmt))
		return paxos_rename_schema(u, (AlterObjectSchemaStmt *) parse, table);
	return paxos_rename_comment(u, (CommentStmt *) parse, table, relid);
}

bool
paxos_alter_statement(PaxosUtility *u)
{
	Node *parse = u->pstmt->utilityStmt;
	bool ours = false;

	switch (nodeTag(parse))
	{
		case T_GrantStmt:
			return paxos_grant_statement(u);
		case T_AlterSeqStmt:
			return paxos_sequence_statement(u);
		case T_DropStmt:
			return paxos_sequence_drop_statement(u);
		case T_DropOwnedStmt:
			paxos_grant_check_drop_owned((DropOwnedStmt *) parse);
			return false;
		case T_AlterTableStmt:
		case T_RenameStmt:
		case T_AlterObjectSchemaStmt:
		case T_CommentStmt:
			paxos_ddl_until_done(u, alter, &ours);
			return ours;
		default:
			return false;
	}
}
