/*
 * foreign_key.c
 *	  Foreign keys between consensus tables at the slot.
 *
 * No state.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/pg_class.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_inherits.h"
#include "utils/builtins.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"

#include "apply/ddl_locks.h"
#include "apply/foreign_key.h"
#include "apply/object.h"
#include "apply/statement.h"
#include "base/error.h"
#include "base/pending_index.h"
#include "base/version.h"
#include "command/command.h"
#include "session/yield.h"
#include "tables/foreign_key.h"
#include "tables/inheritance.h"
#include "tables/table.h"

/* Errors that the definitions of consensus tables make, and so on every node. */
static bool
of_the_tables(int sqlstate)
{
	return sqlstate == ERRCODE_UNDEFINED_COLUMN || sqlstate == ERRCODE_DATATYPE_MISMATCH ||
		   sqlstate == ERRCODE_INVALID_FOREIGN_KEY || sqlstate == ERRCODE_UNDEFINED_OBJECT ||
		   sqlstate == ERRCODE_DUPLICATE_OBJECT || sqlstate == ERRCODE_FOREIGN_KEY_VIOLATION ||
		   sqlstate == ERRCODE_UNDEFINED_FUNCTION || sqlstate == ERRCODE_INVALID_TABLE_DEFINITION;
}

/* NULL if no foreign key can use the index. */
static Bitmapset *
usable_columns(Oid index)
{
	Relation rel;
	Bitmapset *columns = NULL;

	if (!paxos_lock_for_apply(index, AccessShareLock))
		return NULL;
	rel = index_open(index, NoLock);
	if (rel->rd_index->indisvalid && rel->rd_index->indimmediate)
		columns = paxos_referable_columns(rel);
	index_close(rel, NoLock);
	return columns;
}

/*
 * PostgreSQL takes the valid index with the lowest OID, but a snapshot does not keep the order of OIDs.  Dropping an index
 * would then have different results on the nodes.  So the equivalents of the right one are invalid while a key is created,
 * which other transactions never see.  Returns them.
 */
static List *
hide_rivals(Oid parent, Oid index)
{
	Relation rel = table_open(parent, ShareRowExclusiveLock);
	List *others = list_delete_oid(RelationGetIndexList(rel), index);
	Bitmapset *columns = others != NIL ? usable_columns(index) : NULL;
	List *rivals = NIL;
	ListCell *lc;

	table_close(rel, NoLock);
	foreach (lc, columns != NULL ? others : NIL)
	{
		if (bms_equal(columns, usable_columns(lfirst_oid(lc))))
			rivals = lappend_oid(rivals, lfirst_oid(lc));
	}
	foreach (lc, rivals)
		paxos_index_set_valid(lfirst_oid(lc), false);
	return rivals;
}

static void
run_without(Node *stmt, const char *sql, const List *hidden)
{
	ListCell *lc;

	paxos_ddl_run_statement(stmt, sql);
	CommandCounterIncrement();
	foreach (lc, hidden)
		paxos_index_set_valid(lfirst_oid(lc), true);
}

static void
add_with_named_index(AlterTableStmt *stmt, const char *sql)
{
	const Constraint *key = paxos_fkey_added(stmt);
	Relation rel = table_openrv(key->pktable, ShareRowExclusiveLock);
	Oid parent = RelationGetRelid(rel);
	List *indexes = RelationGetIndexList(rel);
	List *hidden = NIL;
	ListCell *lc;

	table_close(rel, NoLock);
	foreach (lc, key->location >= 0 && key->location < strlen(sql) ? indexes : NIL)
	{
		const char *note = paxos_fkey_index_note(lfirst_oid(lc));

		if (strncmp(sql + key->location, note, strlen(note)) == 0)
			hidden = hide_rivals(parent, lfirst_oid(lc));
	}
	run_without((Node *) stmt, sql, hidden);
}

static bool
retypes(const Node *stmt)
{
	ListCell *lc;

	foreach (lc, IsA(stmt, AlterTableStmt) ? ((const AlterTableStmt *) stmt)->cmds : NIL)
	{
		if (lfirst_node(AlterTableCmd, lc)->subtype == AT_AlterColumnType)
			return true;
	}
	return false;
}

/* Of two keys that use equivalent indexes, the older one prevails. */
void
paxos_fkey_run_alter(Node *stmt, const char *sql, Oid table)
{
	List *tables = retypes(stmt) && paxos_alter_partner_mode(stmt, table) == AccessExclusiveLock &&
						   paxos_version_of_statement() >= PAXOS_VERSION_1_2
					   ? find_all_inheritors(table, NoLock, NULL)
					   : NIL;
	List *hidden = NIL;
	ListCell *lt;
	ListCell *lc;

	foreach (lt, tables)
	{
		foreach (lc, paxos_fkey_at(lfirst_oid(lt), true))
		{
			Form_pg_constraint key = (Form_pg_constraint) GETSTRUCT((HeapTuple) lfirst(lc));

			if (!OidIsValid(key->conparentid) && !list_member_oid(tables, key->confrelid) &&
				paxos_lock_for_apply(key->confrelid, ShareRowExclusiveLock))
				hidden = list_concat(hidden, hide_rivals(key->confrelid, key->conindid));
		}
	}
	run_without(stmt, sql, hidden);
}

/* By the names that the tables have here. */
static void
add_at_slot(const PaxosDdlOp *op, AlterTableStmt *stmt, Oid table, Oid parent)
{
	ListCell *lc;

	for_each_from(lc, paxos_with_partitions(parent), 1)(void)
		paxos_lock_for_apply(lfirst_oid(lc), ShareRowExclusiveLock);
	stmt->relation = paxos_range_var(table);
	paxos_fkey_added(stmt)->pktable = paxos_range_var(parent);
	PG_TRY();
	{
		add_with_named_index(stmt, op->sql);
	}
	PG_CATCH();
	{
		if (of_the_tables(geterrcode()))
			(void) paxos_err_decided();
		PG_RE_THROW();
	}
	PG_END_TRY();
	CacheInvalidateRelcacheByRelid(table);
	CacheInvalidateRelcacheByRelid(parent);
}

bool
paxos_adds_foreign_key(Node *stmt)
{
	AlterTableCmd *cmd;

	if (!IsA(stmt, AlterTableStmt) || list_length(((AlterTableStmt *) stmt)->cmds) != 1)
		return false;
	cmd = linitial_node(AlterTableCmd, ((AlterTableStmt *) stmt)->cmds);
	return cmd->subtype == AT_AddConstraint &&
		   castNode(Constraint, cmd->def)->contype == CONSTR_FOREIGN;
}

bool
paxos_fkey_apply_clause(const PaxosDdlOp *op, Node *stmt)
{
	AlterTableStmt *alter = (AlterTableStmt *) stmt;
	Oid table;

	if (!paxos_adds_foreign_key(stmt))
		return false;

	/* A superuser adds the key, and the issuer need not own the command's other tables. */
	table = paxos_alter_table_named(op, alter->relation, InvalidOid);
	if (table != paxos_table_relid(op->table_ids[0]))
		paxos_ddl_name_differs("relation", quote_qualified_identifier(alter->relation->schemaname,
																	  alter->relation->relname));
	add_at_slot(op, alter, table,
				paxos_alter_table_named(op, paxos_fkey_added(alter)->pktable, InvalidOid));
	return true;
}

bool
paxos_fkey_restore(Node *stmt, const char *sql)
{
	if (!paxos_adds_foreign_key(stmt))
		return false;
	paxos_fkey_added((AlterTableStmt *) stmt)->skip_validation = true;
	add_with_named_index((AlterTableStmt *) stmt, sql);
	return true;
}

void
paxos_fkey_apply(const PaxosDdlOp *op, List *statements, Oid relid)
{
	ListCell *lc;
	int n = 0;

	foreach (lc, statements)
	{
		AlterTableStmt *stmt = castNode(AlterTableStmt, lfirst_node(RawStmt, lc)->stmt);
		Oid parent = relid;

		if (n >= op->n_tables)
			elog(ERROR, "a foreign key refers to no table");
		if (op->table_ids[n] != 0)
			parent = paxos_ddl_lock_table(op->table_ids[n], ShareRowExclusiveLock);
		n++;
		if (!OidIsValid(parent))
			ereport(ERROR, (errcode(ERRCODE_UNDEFINED_TABLE),
							errmsg("relation \"%s\" does not exist",
								   paxos_fkey_added(stmt)->pktable->relname),
							paxos_err_decided()));
		add_at_slot(op, stmt, relid, parent);
	}
}

/* Both tables are locked first, the one referred to second. */
void
paxos_fkey_apply_alter(const PaxosDdlOp *op)
{
	AlterTableStmt *stmt = (AlterTableStmt *) paxos_ddl_parse_one(op->sql, T_AlterTableStmt);
	AlterTableCmd *cmd = linitial_node(AlterTableCmd, stmt->cmds);
	bool drop = cmd->subtype == AT_DropConstraint;
	const char *name;
	Oid tables[2] = {InvalidOid, InvalidOid};
	Oid key;
	Oid parent;
	ObjectAddress object;

	for (int i = 0; i < op->n_tables; i++)
	{
		Oid relid = paxos_ddl_lock_table(op->table_ids[i], paxos_ddl_lock_mode(op, i));

		if (i < lengthof(tables)) /* their partitions follow */
			tables[i] = relid;
	}
	if (!OidIsValid(tables[0]) || (!OidIsValid(tables[1]) && !drop))
		ereport(ERROR, (errcode(ERRCODE_UNDEFINED_TABLE),
						errmsg("table \"%s\" or what it refers to does not exist",
							   stmt->relation->relname),
						paxos_err_decided()));
	if (cmd->subtype == AT_AddConstraint)
	{
		add_at_slot(op, stmt, tables[0], tables[1]);
		return;
	}
	name = drop ? cmd->name : ((PaxosAlterConstraint *) cmd->def)->conname;
	key = paxos_fkey_named(tables[0], name, &parent);
	if (OidIsValid(key) && parent != tables[1])
		key = InvalidOid; /* another one of that name */
	if (!OidIsValid(key))
	{
		if (cmd->missing_ok)
			return;
		ereport(ERROR, (errcode(ERRCODE_UNDEFINED_OBJECT),
						errmsg("constraint \"%s\" of relation \"%s\" does not exist", name,
							   get_rel_name(tables[0])),
						paxos_err_decided()));
	}
	if (!drop)
	{
		stmt->relation = paxos_range_var(tables[0]);
		paxos_ddl_run_statement((Node *) stmt, op->sql);
		return;
	}
	ObjectAddressSet(object, ConstraintRelationId, key);
	performDeletion(&object, DROP_RESTRICT, PERFORM_DELETION_QUIETLY);
	CommandCounterIncrement();
	CacheInvalidateRelcacheByRelid(tables[0]);
	CacheInvalidateRelcacheByRelid(tables[1]);
}

void
paxos_fkey_check_drop(const Oid *relids, int n, bool at_slot)
{
	for (int i = 0; i < n; i++)
	{
		ListCell *lc;

		if (!OidIsValid(relids[i]))
			continue;
		foreach (lc, paxos_fkey_at(relids[i], false))
		{
			Form_pg_constraint con = (Form_pg_constraint) GETSTRUCT((HeapTuple) lfirst(lc));
			bool goes = false;

			for (int j = 0; j < n; j++)
				goes = goes || relids[j] == con->conrelid;
			if (!goes)
				ereport(ERROR, (errcode(ERRCODE_DEPENDENT_OBJECTS_STILL_EXIST),
								errmsg("cannot drop table %s because other objects depend on it",
									   get_rel_name(relids[i])),
								errdetail("constraint %s on table %s depends on table %s",
										  NameStr(con->conname), get_rel_name(con->conrelid),
										  get_rel_name(relids[i])),
								errhint("Use DROP ... CASCADE to drop the dependent objects too."),
								at_slot ? paxos_err_decided() : 0));
		}
	}
}

void
paxos_fkey_check_drop_index(Oid table, Oid index, bool at_slot)
{
	ListCell *lc;

	foreach (lc, paxos_fkey_at(table, false))
	{
		Form_pg_constraint con = (Form_pg_constraint) GETSTRUCT((HeapTuple) lfirst(lc));

		if (con->conindid == index)
			ereport(ERROR, (errcode(ERRCODE_DEPENDENT_OBJECTS_STILL_EXIST),
							errmsg("cannot drop index %s because other objects depend on it",
								   get_rel_name(index)),
							errdetail("constraint %s on table %s depends on index %s",
									  NameStr(con->conname), get_rel_name(con->conrelid),
									  get_rel_name(index)),
							at_slot ? paxos_err_decided() : 0));
	}
}
