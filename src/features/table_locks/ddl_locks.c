/*
 * ddl_locks.c
 *	  Which table locks a DDL command needs.
 *
 * The learner cancels whoever holds a conflicting lock, so it must not take a stronger mode than
 * PostgreSQL does.  With paxos.row_locks = cluster, the session takes the same locks on all nodes
 * before it sends the command (table_locks/table_lock.c).  A lock that paxos_ddl_apply() takes and that is
 * missing here does no damage, but its holders are canceled instead of being waited for.
 *
 * No state.
 */
#include "postgres.h"

#include "access/relation.h"
#include "catalog/dependency.h"
#include "catalog/namespace.h"
#include "catalog/pg_inherits.h"
#include "catalog/pg_statistic_ext.h"
#include "commands/tablecmds.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"

#include "base/command_text.h"
#include "base/compat.h"
#include "ddl/apply/inheritance.h"
#include "ddl/apply/statement.h"
#include "ddl/catalog/object_name.h"
#include "ddl/catalog/row_type.h"
#include "replicated/window.h"
#include "session/command_lock.h"
#include "session/yield.h"
#include "table_locks/ddl_locks.h"
#include "tables/foreign_key.h"
#include "tables/inheritance.h"
#include "tables/object.h"
#include "tables/table.h"

static bool
has_clause(const Node *stmt, AlterTableType type)
{
	ListCell *lc;

	if (!IsA(stmt, AlterTableStmt))
		return false;
	foreach (lc, ((const AlterTableStmt *) stmt)->cmds)
	{
		if (lfirst_node(AlterTableCmd, lc)->subtype == type)
			return true;
	}
	return false;
}

/*
 * Does it change the mode of a column's sequence (sequences/ordered_deparse.c)?  A running statement may have
 * been planned for the old mode, and holds no lock on the sequence until it draws its first number.  So the
 * writers of the table have to finish first.
 */
static bool
changes_sequence_mode(const Node *stmt)
{
	return has_clause(stmt, AT_SetRelOptions) &&
		   ((const AlterTableStmt *) stmt)->objtype == OBJECT_SEQUENCE;
}

static LOCKMODE
mode_of_statement(const Node *stmt)
{
	/* PostgreSQL's level for these is that of the parent.  The partition needs more. */
	if (has_clause(stmt, AT_AttachPartition) || has_clause(stmt, AT_DetachPartition))
		return AccessExclusiveLock;
	if (changes_sequence_mode(stmt))
		return ShareRowExclusiveLock;
	if (paxos_links_parents(stmt)) /* the child is new */
		return ShareUpdateExclusiveLock;
	if (IsA(stmt, AlterTableStmt))
		return AlterTableGetLockLevel(((const AlterTableStmt *) stmt)->cmds);
	if (IsA(stmt, IndexStmt))
		return ShareLock;
	if (IsA(stmt, RenameStmt) && ((const RenameStmt *) stmt)->renameType == OBJECT_INDEX)
		return ShareUpdateExclusiveLock;
	return AccessExclusiveLock;
}

static LOCKMODE
mode_of_statements(List *statements)
{
	LOCKMODE mode = ShareUpdateExclusiveLock;
	ListCell *lc;

	foreach (lc, statements)
	{
		LOCKMODE needed = mode_of_statement(lfirst_node(RawStmt, lc)->stmt);

		mode = Max(mode, needed);
	}
	return mode;
}

LOCKMODE
paxos_alter_lock_mode(const PaxosDdlOp *op)
{
	return mode_of_statements(paxos_parse_command_text(op->sql));
}

static bool
rebuilds_column(const Node *stmt)
{
	ListCell *lc;

	foreach (lc, IsA(stmt, AlterTableStmt) ? ((const AlterTableStmt *) stmt)->cmds : NIL)
	{
		if (PaxosRebuildsColumn(lfirst_node(AlterTableCmd, lc)))
			return true;
	}
	return false;
}

/* Of a statement about one foreign key: does it need all of the key's tables for itself? */
static bool
needs_both_ends(const Node *stmt)
{
	const AlterTableCmd *cmd = linitial(castNode(AlterTableStmt, (Node *) stmt)->cmds);

	return cmd->subtype == AT_DropConstraint || PaxosAltersEnforcement(cmd);
}

bool
paxos_alter_needs_partners(const Node *stmt)
{
	return has_clause(stmt, AT_DropConstraint) || has_clause(stmt, AT_DropColumn) ||
		   rebuilds_column(stmt);
}

static bool
may_change_foreign_key(const Node *stmt, Oid table)
{
	ListCell *lc;

	if (!rebuilds_column(stmt) || has_clause(stmt, AT_DropConstraint) ||
		has_clause(stmt, AT_DropColumn))
		return paxos_alter_needs_partners(stmt);
	foreach (lc, ((const AlterTableStmt *) stmt)->cmds)
	{
		const AlterTableCmd *cmd = lfirst_node(AlterTableCmd, lc);

		if (PaxosRebuildsColumn(cmd) && paxos_fkey_has_column(table, get_attnum(table, cmd->name)))
			return true;
	}
	return false;
}

/* The partners count as altered even if the keys stay, so other DDL has to wait.  Their writers do not. */
LOCKMODE
paxos_alter_partner_mode(const Node *stmt, Oid table)
{
	if (may_change_foreign_key(stmt, table))
		return AccessExclusiveLock;
	return paxos_alter_needs_partners(stmt) ? ShareUpdateExclusiveLock : NoLock;
}

static bool
needs_sequences(const Node *stmt)
{
	static const AlterTableType types[] = {AT_DropColumn,      AT_AlterColumnType, AT_ChangeOwner,
										   AT_AddIdentity,     AT_SetIdentity,     AT_DropIdentity,
										   AT_AttachPartition, AT_DetachPartition};

	for (int i = 0; i < lengthof(types); i++)
	{
		if (has_clause(stmt, types[i]))
			return true;
	}
	return !IsA(stmt, AlterTableStmt);
}

static bool
any_needs_sequences(List *statements)
{
	ListCell *lc;

	foreach (lc, statements)
	{
		if (needs_sequences(lfirst_node(RawStmt, lc)->stmt))
			return true;
	}
	return false;
}

/* A transaction that has called nextval() and then queued for the table is left alone if possible. */
void
paxos_alter_lock_parts(List *statements, Oid relid)
{
	Relation rel;
	ListCell *lc;

	if (statements != NIL && changes_sequence_mode(linitial_node(RawStmt, statements)->stmt))
	{
		foreach (lc, find_all_inheritors(relid, NoLock, NULL))
			(void) paxos_lock_for_apply(lfirst_oid(lc), ShareRowExclusiveLock);
	}
	if (mode_of_statements(statements) < AccessExclusiveLock)
		return;
	if (any_needs_sequences(statements))
	{
		paxos_ddl_lock_parts(relid);
		return;
	}
	rel = relation_open(relid, NoLock);
	foreach (lc, RelationGetIndexList(rel))
		(void) paxos_lock_for_apply(lfirst_oid(lc), AccessExclusiveLock);
	relation_close(rel, NoLock);
}

/* The mode for the command's table at that position. */
static LOCKMODE
mode_of_table(const PaxosDdlOp *op, List *statements, int position)
{
	if (position == 0 && (op->flags & PAXOS_DDL_BESIDE) != 0)
		return ShareUpdateExclusiveLock;
	if (paxos_ddl_only_refers_to(op, position))
		return ShareRowExclusiveLock;
	switch (op->kind)
	{
		case PAXOS_DDL_CREATE_TABLE:
			return op->altered != NULL ? AccessExclusiveLock : ShareRowExclusiveLock;
		case PAXOS_DDL_DROP_TABLE:
		case PAXOS_DDL_DROP_INDEX:
		case PAXOS_DDL_DROP_TRIGGER:
		case PAXOS_DDL_DROP_OBJECT:
		case PAXOS_DDL_EXTENSION:
		case PAXOS_DDL_LEAVE:
			return AccessExclusiveLock;
		case PAXOS_DDL_CREATE_INDEX:
			return ShareLock;
		case PAXOS_DDL_CREATE_TRIGGER:
		case PAXOS_DDL_RECORD:
			return ShareRowExclusiveLock;
		case PAXOS_DDL_ALTER:
		case PAXOS_DDL_ALTER_KEYS:
			return mode_of_statements(statements);
		case PAXOS_DDL_FOREIGN_KEY:
			if (has_clause(linitial_node(RawStmt, statements)->stmt, AT_ValidateConstraint))
				return position > 0 ? RowShareLock : ShareUpdateExclusiveLock;
			if (position > 0 && !needs_both_ends(linitial_node(RawStmt, statements)->stmt))
				return ShareRowExclusiveLock;
			return mode_of_statements(statements);
		case PAXOS_DDL_CREATE_OBJECT:
		case PAXOS_DDL_ALTER_OBJECT:
		case PAXOS_DDL_NOTE_OBJECT:
			return (op->flags & PAXOS_DDL_VALUES) != 0 ? AccessExclusiveLock : AccessShareLock;
		default:
			return AccessShareLock;
	}
}

static List *
statements_of(const PaxosDdlOp *op)
{
	bool alters = op->kind == PAXOS_DDL_ALTER || op->kind == PAXOS_DDL_ALTER_KEYS ||
				  op->kind == PAXOS_DDL_FOREIGN_KEY;

	return alters ? paxos_parse_command_text(op->sql) : NIL;
}

LOCKMODE
paxos_ddl_lock_mode(const PaxosDdlOp *op, int position)
{
	return mode_of_table(op, statements_of(op), position);
}

static bool
needs_partners(const PaxosDdlOp *op, List *statements)
{
	ListCell *lc;

	if (op->kind == PAXOS_DDL_DROP_TABLE || op->kind == PAXOS_DDL_DROP_OBJECT ||
		op->kind == PAXOS_DDL_EXTENSION)
		return true;
	foreach (lc, statements)
	{
		if (op->kind != PAXOS_DDL_FOREIGN_KEY &&
			paxos_alter_needs_partners(lfirst_node(RawStmt, lc)->stmt))
			return true;
	}
	return false;
}

/* A partition that leaves a referenced table takes constraints of the referencing tables along. */
static bool
only_adds_keys(const PaxosDdlOp *op)
{
	ListCell *lc;

	if (op->kind == PAXOS_DDL_CREATE_TABLE)
		return (op->flags & PAXOS_DDL_BESIDE) != 0;
	if (op->kind != PAXOS_DDL_ALTER || (op->flags & PAXOS_DDL_TREE) == 0)
		return op->kind == PAXOS_DDL_ALTER_KEYS;
	foreach (lc, statements_of(op))
	{
		if (has_clause(lfirst_node(RawStmt, lc)->stmt, AT_DetachPartition))
			return paxos_fkey_at(paxos_table_relid(op->table_ids[0]), false) == NIL;
	}
	return false;
}

bool
paxos_ddl_only_refers_to(const PaxosDdlOp *op, int position)
{
	return op->kind != PAXOS_DDL_NOTE && op->table_ids[position] != op->table_ids[0] &&
		   !list_member_oid(paxos_ancestors(paxos_table_relid(op->table_ids[position])),
							paxos_table_relid(op->table_ids[0])) &&
		   only_adds_keys(op);
}

/* The tables of a command that drops a partition include its parent. */
static bool
drops_table(const PaxosDdlOp *op, Oid relid)
{
	const DropStmt *stmt;
	ListCell *lc;

	if ((op->flags & PAXOS_DDL_TREE) == 0)
		return true;
	stmt = castNode(DropStmt, linitial_node(RawStmt, paxos_parse_command_text(op->sql))->stmt);
	foreach (lc, stmt->objects)
	{
		Oid named = RangeVarGetRelid(makeRangeVarFromNameList(lfirst(lc)), NoLock, true);

		if (list_member_oid(find_all_inheritors(named, NoLock, NULL), relid))
			return true;
	}
	return false;
}

/* For a command that needs its partners.  DROP has no statements here. */
static LOCKMODE
mode_of_partners(const PaxosDdlOp *op, List *statements, int position)
{
	Oid table = paxos_table_relid(op->table_ids[position]);
	LOCKMODE mode = statements == NIL ? AccessExclusiveLock : NoLock;
	ListCell *lc;

	if (paxos_ddl_only_refers_to(op, position))
		return NoLock;
	foreach (lc, statements)
	{
		LOCKMODE needed = paxos_alter_partner_mode(lfirst_node(RawStmt, lc)->stmt, table);

		mode = Max(mode, needed);
	}
	return mode;
}

/* The other partners of that table only count as altered. */
static List *
exclusive_partners(const PaxosDdlOp *op, List *statements, int position)
{
	Oid table = paxos_table_relid(op->table_ids[position]);

	if (!OidIsValid(table) || mode_of_partners(op, statements, position) != AccessExclusiveLock)
		return NIL;
	if (op->kind != PAXOS_DDL_DROP_TABLE)
		return paxos_fkey_partners(table);
	return drops_table(op, table) ? paxos_fkey_own_partners(table) : NIL;
}

List *
paxos_ddl_exclusive_partners(const PaxosDdlOp *op)
{
	List *statements = statements_of(op);
	List *tables = NIL;
	List *partners = NIL;

	if (!needs_partners(op, statements))
		return NIL;
	for (int i = 0; i < op->n_tables; i++)
	{
		tables = lappend_oid(tables, paxos_table_relid(op->table_ids[i]));
		partners = list_concat_unique_oid(partners, exclusive_partners(op, statements, i));
	}
	return list_difference_oid(partners, tables);
}

/* Does the command change or drop this view or sequence, or merely refer to it? */
static bool
changes_relation(const PaxosDdlOp *op, int position, Oid relid)
{
	const Node *stmt;

	if (op->kind == PAXOS_DDL_DROP_OBJECT || op->kind == PAXOS_DDL_ALTER_OBJECT)
		return op->kind == PAXOS_DDL_DROP_OBJECT || position == 0;
	if (op->kind != PAXOS_DDL_CREATE_OBJECT || (op->flags & PAXOS_DDL_REPLACE) == 0)
		return false;
	stmt = linitial_node(RawStmt, paxos_parse_command_text(op->sql))->stmt;
	return IsA(stmt, ViewStmt) &&
		   RangeVarGetRelid(((const ViewStmt *) stmt)->view, NoLock, true) == relid;
}

static List *
add_lock(List *locks, Oid relid, LOCKMODE mode)
{
	PaxosDdlLock *lock;

	if (!OidIsValid(relid) || mode < ShareUpdateExclusiveLock)
		return locks;
	lock = palloc(sizeof(PaxosDdlLock));
	*lock = (PaxosDdlLock){relid, mode};
	return lappend(locks, lock);
}

/* A rule, a view's trigger and a statistics object need a lock on their relation. */
static List *
add_locks_of_parts(List *locks, const PaxosDdlOp *op)
{
	if (op->kind == PAXOS_DDL_CREATE_OBJECT)
	{
		Node *stmt = linitial_node(RawStmt, paxos_parse_command_text(op->sql))->stmt;
		RangeVar *relation = paxos_object_created_on(stmt);

		if (relation != NULL)
			locks = add_lock(locks, RangeVarGetRelid(relation, NoLock, true),
							 IsA(stmt, CreateStatsStmt) ? ShareUpdateExclusiveLock
														: AccessExclusiveLock);
	}
	for (int i = 0; i < op->n_objects; i++)
	{
		ObjectAddress object;
		int64 altered;

		if ((op->kind == PAXOS_DDL_DROP_OBJECT || (op->kind == PAXOS_DDL_ALTER_OBJECT && i == 0)) &&
			paxos_object_of_id(op->object_ids[i], &object, &altered))
			locks = add_lock(locks, paxos_object_relation(&object),
							 object.classId == StatisticExtRelationId ? ShareUpdateExclusiveLock
																	  : AccessExclusiveLock);
	}
	return locks;
}

/* The mode for the sequences of the command's table at that position, or NoLock. */
static LOCKMODE
mode_of_sequences(const PaxosDdlOp *op, List *statements, int position)
{
	switch (op->kind)
	{
		case PAXOS_DDL_DROP_TABLE:
			return drops_table(op, paxos_table_relid(op->table_ids[position])) ? AccessExclusiveLock
																			   : NoLock;
		case PAXOS_DDL_DROP_OBJECT:
		case PAXOS_DDL_EXTENSION:
		case PAXOS_DDL_LEAVE:
			return AccessExclusiveLock;
		case PAXOS_DDL_DROP_INDEX:
			return position > 0 ? AccessExclusiveLock : NoLock;
		case PAXOS_DDL_ALTER:
		case PAXOS_DDL_ALTER_KEYS:
			if (statements != NIL &&
				changes_sequence_mode(linitial_node(RawStmt, statements)->stmt))
				return ShareRowExclusiveLock;
			return mode_of_table(op, statements, position) == AccessExclusiveLock &&
						   any_needs_sequences(statements)
					   ? AccessExclusiveLock
					   : NoLock;
		default:
			return NoLock;
	}
}

/* Views come first, as in a query, and the sequences of columns last, as in an INSERT. */
List *
paxos_ddl_locks(const PaxosDdlOp *op)
{
	List *statements = statements_of(op);
	bool partners = needs_partners(op, statements);
	List *locks = add_locks_of_parts(NIL, op);
	ListCell *lc;

	for (int i = 0; i < op->n_objects; i++)
	{
		Oid relid = paxos_lockable_relid(op->object_ids[i]);

		if (OidIsValid(relid) && changes_relation(op, i, relid))
			locks = add_lock(locks, relid, AccessExclusiveLock);
	}
	for (int i = 0; i < op->n_tables; i++)
		locks =
			add_lock(locks, paxos_table_relid(op->table_ids[i]), mode_of_table(op, statements, i));
	foreach (lc, paxos_row_types_needed(op, PX_OPEN_SLOT))
		locks = add_lock(locks, lfirst_oid(lc), ShareUpdateExclusiveLock);
	for (int i = 0; op->kind == PAXOS_DDL_CREATE_TABLE && op->altered == NULL && i < op->n_tables;
		 i++)
	{
		/* the partitions of a table that a foreign key refers to */
		for_each_from(lc, paxos_with_partitions(paxos_table_relid(op->table_ids[i])), 1) locks =
			add_lock(locks, lfirst_oid(lc), ShareRowExclusiveLock);
	}
	for (int i = 0; partners && i < op->n_tables; i++)
	{
		foreach (lc, exclusive_partners(op, statements, i))
			locks = add_lock(locks, lfirst_oid(lc), AccessExclusiveLock);
	}
	for (int i = 0; partners && i < op->n_tables; i++)
	{
		Oid relid = paxos_table_relid(op->table_ids[i]);

		if (!OidIsValid(relid) || mode_of_partners(op, statements, i) == NoLock)
			continue;
		foreach (lc, paxos_fkey_partners(relid))
			locks = add_lock(locks, lfirst_oid(lc), ShareUpdateExclusiveLock);
	}
	for (int i = 0; i < op->n_tables; i++)
	{
		foreach (lc, getOwnedSequences(paxos_table_relid(op->table_ids[i])))
			locks = add_lock(locks, lfirst_oid(lc), mode_of_sequences(op, statements, i));
	}
	return locks;
}

List *
paxos_ddl_certified_tables(const PaxosDdlOp *op)
{
	uint64 *keys = palloc(sizeof(uint64) * (2 * op->n_tables + 1));
	List *relids = NIL;

	if (paxos_window_keys_of_ddl(op, keys) == keys)
		return NIL;
	for (int i = 0; i < op->n_tables; i++)
	{
		Oid relid = paxos_table_relid(op->table_ids[i]);

		if (OidIsValid(relid))
			relids = lappend_oid(relids, relid);
	}
	return relids;
}
