/*
 * split_table.c
 *	  Statements that are executed as several, in one transaction.
 *
 * Some clauses of ALTER TABLE can be replicated only by themselves, and a command creates one object.
 * A statement that
 * combines more is split into parts.  Each part is checked and replicated like a statement of the user's, and they take
 * effect together (ddl/origin/transaction.c).
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/xact.h"
#include "catalog/index.h"
#include "catalog/namespace.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "parser/parse_utilcmd.h"
#include "storage/lmgr.h"
#include "tcop/utility.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"

#include "base/compat.h"
#include "base/search_path.h"
#include "base/stand_aside.h"
#include "base/trial.h"
#include "ddl/apply/alter.h"
#include "ddl/catalog/object_use.h"
#include "ddl/origin/foreign_key.h"
#include "ddl/origin/retry.h"
#include "ddl/origin/split_table.h"
#include "ddl/origin/statement.h"
#include "ddl/origin/transaction.h"
#include "sequences/apply.h"
#include "sequences/identity_name.h"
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

/*
 * The name by which a part finds a table that the user has not named.  The owner of its schema could give that name to
 * another role's table, so the schema stays locked.
 */
static RangeVar *
kept_name(Oid table)
{
	RangeVar *name;

	LockRelationOid(table, AccessShareLock);
	paxos_schema_keep_name(get_rel_namespace(table));
	name = paxos_range_var(table);
	UnlockRelationOid(table, AccessShareLock);
	return name;
}

/* ---- SEQUENCE NAME ---- */

bool
paxos_split_create_table(PaxosUtility *u, const CreateStmt *stmt, Oid nsp)
{
	CreateStmt *create = (CreateStmt *) copyObjectImpl(stmt);
	List *names = paxos_sequence_names_take(create->tableElts, nsp, InvalidOid);
	Oid table;

	if (names == NIL)
		return false;
	create->if_not_exists = false;
	paxos_schema_keep_name(nsp);
	create->relation->schemaname = paxos_schema_name(nsp);
	run_parts(u, list_make1(create));
	table = get_relname_relid(create->relation->relname, nsp);
	run_parts(u, paxos_sequence_name_statements(names, table));
	return true;
}

static bool
split_sequence_names(PaxosUtility *u, const AlterTableStmt *stmt, Oid table)
{
	AlterTableStmt *alter = (AlterTableStmt *) copyObjectImpl(stmt);
	List *names = paxos_sequence_names_take(alter->cmds, get_rel_namespace(table), table);

	if (names == NIL)
		return false;
	alter->relation->schemaname = kept_name(table)->schemaname;
	alter->missing_ok = false;
	run_parts(u, list_make1(alter));
	table = RangeVarGetRelid(alter->relation, NoLock, false);
	run_parts(u, paxos_sequence_name_statements(names, table));
	return true;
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
		case AT_AlterConstraint:
		case AT_AddInherit:
		case AT_DropInherit:
		case AT_AddOf:
		case AT_DropOf:
			return true;
		case AT_AddIdentity:
			return adds_column(stmt, cmd->name);
		case AT_SetIdentity:
			return adds_column(stmt, cmd->name) ||
				   paxos_sequence_has_options(castNode(List, cmd->def));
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

/* SET GENERATED changes the column, and the other options of that clause change its sequence. */
static List *
separate_generated(List *cmds)
{
	List *result = NIL;
	ListCell *lc;
	ListCell *lo;

	foreach (lc, cmds)
	{
		AlterTableCmd *cmd = copyObject(lfirst_node(AlterTableCmd, lc));
		List *generated = NIL;
		List *others = NIL;

		foreach (lo, cmd->subtype == AT_SetIdentity ? castNode(List, cmd->def) : NIL)
		{
			if (strcmp(lfirst_node(DefElem, lo)->defname, "generated") == 0)
				generated = lappend(generated, lfirst(lo));
			else
				others = lappend(others, lfirst(lo));
		}
		if (generated != NIL && others != NIL)
		{
			cmd->def = (Node *) generated;
			result = lappend(result, copyObject(cmd));
			cmd->def = (Node *) others;
		}
		result = lappend(result, cmd);
	}
	return result;
}

/* A new owner comes last, because the user may lose the right to do the rest. */
bool
paxos_split_alter_table(PaxosUtility *u, const AlterTableStmt *stmt, Oid table)
{
	List *ordinary = NIL;
	List *triggers = NIL;
	List *owners = NIL;
	List *parts = NIL;
	ListCell *lc;

	foreach (lc, separate_generated(stmt->cmds))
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
		return split_sequence_names(u, stmt, table);
	run_parts(u, parts);
	return true;
}

void
paxos_split_around(PaxosUtility *u, List *before, const AlterTableStmt *stmt, Oid table,
				   List *after)
{
	AlterTableStmt *alter = (AlterTableStmt *) copyObjectImpl(stmt);
	ListCell *lc;

	alter->relation->schemaname = kept_name(table)->schemaname;
	paxos_ddl_in_transaction = true;
	foreach (lc, before)
		paxos_ddl_run_text(lfirst(lc));
	run_parts(u, list_make1(alter));
	foreach (lc, after)
		paxos_ddl_run_text(lfirst(lc));
}

/* ---- ALTER TYPE ... CASCADE ---- */

static bool
cascades_to_typed_tables(const Node *stmt)
{
	ListCell *lc;

	if (IsA(stmt, RenameStmt))
		return ((const RenameStmt *) stmt)->renameType == OBJECT_ATTRIBUTE &&
			   ((const RenameStmt *) stmt)->behavior == DROP_CASCADE;
	if (!IsA(stmt, AlterTableStmt))
		return false;
	foreach (lc, ((const AlterTableStmt *) stmt)->cmds)
	{
		if (lfirst_node(AlterTableCmd, lc)->behavior != DROP_CASCADE)
			return false;
	}
	return true;
}

static AlterTableStmt *
alter_table(RangeVar *table, AlterTableType subtype, Node *definition)
{
	AlterTableStmt *alter = makeNode(AlterTableStmt);
	AlterTableCmd *cmd = makeNode(AlterTableCmd);

	cmd->subtype = subtype;
	cmd->def = definition;
	alter->objtype = OBJECT_TABLE;
	alter->relation = table;
	alter->cmds = list_make1(cmd);
	return alter;
}

/* What the statement does to the attributes of a type, for the columns of a table. */
static Node *
for_table(const Node *stmt, RangeVar *table)
{
	Node *copy = copyObjectImpl(stmt);

	if (IsA(copy, RenameStmt))
	{
		((RenameStmt *) copy)->renameType = OBJECT_COLUMN;
		((RenameStmt *) copy)->relationType = OBJECT_TABLE;
		((RenameStmt *) copy)->relation = table;
	}
	else
	{
		castNode(AlterTableStmt, copy)->objtype = OBJECT_TABLE;
		castNode(AlterTableStmt, copy)->relation = table;
	}
	return copy;
}

/* The typed tables are untyped meanwhile, and are altered by themselves. */
bool
paxos_split_alter_type(PaxosUtility *u, ObjectAddress *type)
{
	Node *stmt = u->pstmt->utilityStmt;
	List *parts = list_make1(stmt);
	ListCell *lc;

	if (type->classId != TypeRelationId || !cascades_to_typed_tables(stmt))
		return false;
	foreach (lc, paxos_object_uses(list_make1(type)))
	{
		const ObjectAddress *user = &((PaxosUse *) lfirst(lc))->user;
		RangeVar *table;

		if (user->classId != RelationRelationId || user->objectSubId != 0 ||
			!paxos_is_consensus_table(user->objectId))
			continue;
		table = kept_name(user->objectId);
		parts = lcons(alter_table(table, AT_DropOf, NULL), parts);
		parts = lappend(parts, for_table(stmt, table));
		parts = lappend(
			parts, alter_table(table, AT_AddOf, (Node *) makeTypeNameFromOid(type->objectId, -1)));
	}
	if (list_length(parts) == 1)
		return false;
	run_parts(u, parts);
	return true;
}

/* ---- CREATE TABLE ... PARTITION OF ---- */

/* Removes the foreign keys of a column, and returns them as constraints of the table. */
static List *
take_foreign_keys(ColumnDef *column)
{
	List *others = paxos_fkey_leave_out(column->constraints);
	List *keys = NIL;
	ListCell *lc;

	foreach (lc, list_difference_ptr(column->constraints, others))
	{
		Constraint *c = lfirst_node(Constraint, lc);
		Constraint *key;

		if (c->contype == CONSTR_FOREIGN)
		{
			c->fk_attrs = list_make1(makeString(column->colname));
			keys = lappend(keys, c);
		}
		else if (keys == NIL)
			return NIL; /* which is rejected later */
		key = llast(keys);
		key->initdeferred |= c->contype == CONSTR_ATTR_DEFERRED;
		key->deferrable |= key->initdeferred || c->contype == CONSTR_ATTR_DEFERRABLE;
		PaxosTakeEnforcement(key, c);
	}
	column->constraints = others;
	return keys;
}

typedef struct Partition
{
	const CreateStmt *create; /* without the foreign keys */
	List *keys;
} Partition;

/* The search path is consulted only once, so that all parts mean the same table. */
static bool
create_partition(PaxosUtility *u, void *arg)
{
	const Partition *partition = arg;
	CreateStmt *create = (CreateStmt *) copyObjectImpl(partition->create);
	RangeVar *table = create->relation;
	Oid nsp = RangeVarGetCreationNamespace(table);
	List *parts = list_make1(create);
	ListCell *lc;

	if (create->if_not_exists && OidIsValid(get_relname_relid(table->relname, nsp)))
	{
		paxos_ddl_notice_exists(table->relname);
		return true;
	}
	create->if_not_exists = false;
	paxos_schema_keep_name(nsp);
	table->schemaname = paxos_schema_name(nsp);
	foreach (lc, partition->keys)
	{
		Constraint *key = lfirst(lc);

		key->initially_valid = PaxosClauseIsEnforced(key); /* CREATE TABLE ignores NOT VALID */
		key->skip_validation = !key->initially_valid;
		parts = lappend(parts, alter_table(table, AT_AddConstraint, (Node *) key));
	}
	run_parts(u, parts);
	return true;
}

/* PostgreSQL, too, adds the partition's own foreign keys after those of its parent. */
bool
paxos_split_create_partition(PaxosUtility *u, const CreateStmt *stmt)
{
	CreateStmt *create = (CreateStmt *) copyObjectImpl(stmt);
	List *keys = NIL;
	ListCell *lc;

	foreach (lc, create->tableElts)
	{
		Node *element = lfirst(lc);

		if (IsA(element, ColumnDef))
			keys = list_concat(keys, take_foreign_keys((ColumnDef *) element));
		else if (castNode(Constraint, element)->contype == CONSTR_FOREIGN)
		{
			keys = lappend(keys, element);
			create->tableElts = foreach_delete_current (create->tableElts, lc);
		}
	}
	if (keys == NIL)
		return false;
	paxos_ddl_until_done(u, create_partition, &(Partition){create, keys});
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
	paxos_search_path_set(lcons(stmt->schemaname, paxos_search_path()));
	GetUserIdAndSecContext(&user, &security);
	SetUserIdAndSecContext(owner, security | SECURITY_LOCAL_USERID_CHANGE);
	PAXOS_WITH_FLAG(paxos_creating_as_schema_owner, owner != user,
					run_parts(u, transformCreateSchemaStmtElements(elements, stmt->schemaname)));
	SetUserIdAndSecContext(user, security);
	AtEOXact_GUC(true, nest_level);
}
