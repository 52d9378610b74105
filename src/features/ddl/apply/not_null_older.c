/*
 * not_null_older.c
 *	  Definitions from a server on which NOT NULL is only a flag, as during an upgrade of PostgreSQL.
 *
 * Its commands and snapshots have no constraints, and the newer nodes join at different times.  So they derive the
 * constraints from the present definitions alone, again after each command:
 *
 *	-	one that a parent has, too, is inherited and not local, as pg_dump restores it.  It has the parent's name;
 *	-	any other has the name that PostgreSQL would choose if the schema had nothing but this table;
 *	-	one that a child lacks is NO INHERIT.
 *
 * A command must not fail here because of constraints that its trial has not seen.  They give way to the names that it
 * uses.  And older servers let a child drop its parent's NOT NULL, while SET and DROP NOT NULL reach all children.
 * They also accept ONLY in more statements that make a parent's column NOT NULL.
 *
 * No state; all of it is part of the caller's transaction.
 */
#include "postgres.h"

#include "catalog/pg_class.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_inherits.h"
#include "catalog/pg_type.h"
#include "commands/defrem.h"
#include "parser/parser.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"

#include "base/catalog_scan.h"
#include "ddl/apply/not_null_older.h"
#include "ddl/apply/statement.h"
#include "tables/constraint.h"
#include "tables/inheritance.h"
#include "tables/not_null.h"
#include "tables/table.h"

/* ---- deriving the constraints ---- */

static List *
constraints_of(Oid relid)
{
	return paxos_not_nulls(&(ObjectAddress){RelationRelationId, relid, 0});
}

static PaxosNotNull *
constraint_on(Oid relid, const char *column)
{
	return paxos_not_null_of(relid, get_attnum(relid, column));
}

/* 'earlier' has the names of the holder's constraints on earlier columns. */
static bool
is_free(const PaxosNotNull *constraint, char *name, const List *earlier)
{
	if (!OidIsValid(constraint->relid))
	{
		Oid other = get_domain_constraint_oid(constraint->domain, name, true);

		return !OidIsValid(other) || other == constraint->oid;
	}
	return !list_member(earlier, makeString(name)) &&
		   (paxos_not_null_named(constraint->relid, name) != NULL ||
			!paxos_constraint_name_is_taken(constraint->relid, name));
}

static char *
choose_name(const PaxosNotNull *constraint, const char *holder, const char *column,
			const List *earlier)
{
	char *name = makeObjectName(holder, column, "not_null");

	for (int n = 1; !is_free(constraint, name, earlier); n++)
		name = makeObjectName(holder, column, psprintf("not_null%d", n));
	return name;
}

static void
derive_for_domain(PaxosNotNull *constraint)
{
	HeapTuple type = paxos_object_row(TypeRelationId, constraint->domain);

	constraint->name =
		choose_name(constraint, NameStr(((Form_pg_type) GETSTRUCT(type))->typname), NULL, NIL);
	paxos_not_null_store(constraint);
}

static bool
all_have_it(const List *relids, const char *column)
{
	ListCell *lc;

	foreach (lc, relids)
	{
		if (constraint_on(lfirst_oid(lc), column) == NULL)
			return false;
	}
	return true;
}

/* The table's parents have theirs already. */
static void
derive_for_table(Oid relid)
{
	List *below = get_rel_relkind(relid) == RELKIND_RELATION
					  ? list_delete_first(find_all_inheritors(relid, NoLock, NULL))
					  : NIL;
	List *earlier = NIL;
	ListCell *lc;

	foreach (lc, constraints_of(relid))
	{
		PaxosNotNull *constraint = lfirst(lc);
		char *column = get_attname(relid, constraint->attnum, false);
		List *above = paxos_not_nulls_above(constraint);
		char *name = above != NIL ? ((PaxosNotNull *) linitial(above))->name : NULL;

		if (name == NULL || !is_free(constraint, name, earlier))
			name = choose_name(constraint, get_rel_name(relid), column, earlier);
		earlier = lappend(earlier, makeString(name));
		constraint->name = name;
		constraint->n_parents = list_length(above);
		constraint->is_local = above == NIL;
		constraint->no_inherit = !all_have_it(below, column);
		paxos_not_null_store(constraint);
	}
}

/* A table has more ancestors than any of its parents. */
static int
compare_ancestors(const ListCell *a, const ListCell *b)
{
	return list_length(paxos_ancestors(lfirst_oid(a))) -
		   list_length(paxos_ancestors(lfirst_oid(b)));
}

void
paxos_not_null_derive(const List *relids)
{
	List *all = NIL;
	ListCell *lc;

	foreach (lc, relids)
		all = list_concat(all, find_all_inheritors(lfirst_oid(lc), NoLock, NULL));
	list_sort(all, list_oid_cmp);
	list_deduplicate_oid(all);
	list_sort(all, compare_ancestors);
	foreach (lc, all)
		derive_for_table(lfirst_oid(lc));
}

/* ---- names that a definition needs ---- */

static void
make_way(const ObjectAddress *holder, const char *sql)
{
	ListCell *lc;

	foreach (lc, paxos_not_nulls(holder))
	{
		if (strstr(sql, quote_identifier(((PaxosNotNull *) lfirst(lc))->name)) != NULL)
			paxos_not_null_set_aside(lfirst(lc));
	}
}

void
paxos_not_null_make_way(Oid relid, const char *sql)
{
	make_way(&(ObjectAddress){RelationRelationId, relid, 0}, sql);
}

static Node *
first_statement(const char *sql)
{
	return linitial_node(RawStmt, raw_parser(sql, RAW_PARSE_DEFAULT))->stmt;
}

/* The text of a newer server names all of them. */
bool
paxos_not_null_is_unnamed(Oid relid, const char *definition)
{
	ListCell *le;
	ListCell *lc;

	if (constraints_of(relid) == NIL)
		return false;
	foreach (le, castNode(CreateStmt, first_statement(definition))->tableElts)
	{
		const ColumnDef *column = lfirst(le);

		foreach (lc, IsA(column, ColumnDef) ? column->constraints : NIL)
		{
			if (lfirst_node(Constraint, lc)->contype == CONSTR_NOTNULL)
				return lfirst_node(Constraint, lc)->conname == NULL;
		}
		if (IsA(column, ColumnDef) && constraint_on(relid, column->colname) != NULL &&
			constraint_on(relid, column->colname)->is_valid)
			return true; /* serial */
	}
	return false;
}

/* ---- SET and DROP NOT NULL with inheritance ---- */

typedef struct Change
{
	Oid table;
	List *tables;  /* the table and those below it; NIL for partitions, which have no exceptions */
	bool recurses; /* without ONLY */
	List *set;     /* names of columns, as String * */
	List *dropped;
} Change;

static Change
change_of(const PaxosDdlOp *op, const List *holders)
{
	bool alters = op->kind == PAXOS_DDL_ALTER || op->kind == PAXOS_DDL_ALTER_KEYS;
	Oid table = alters && holders != NIL ? paxos_table_relid(op->table_ids[0]) : InvalidOid;
	Change change = {.table = table};
	AlterTableStmt *stmt;
	ListCell *lc;

	if (!OidIsValid(table))
		return change;
	stmt = (AlterTableStmt *) first_statement(op->sql);
	if (!IsA(stmt, AlterTableStmt))
		return change;
	if (get_rel_relkind(table) == RELKIND_RELATION && !get_rel_relispartition(table))
		change.tables = find_all_inheritors(table, NoLock, NULL);
	change.recurses = stmt->relation->inh;
	foreach (lc, stmt->cmds)
	{
		const AlterTableCmd *cmd = lfirst_node(AlterTableCmd, lc);

		if (cmd->subtype == AT_DropNotNull)
			change.dropped = lappend(change.dropped, makeString(cmd->name));
		else if (cmd->subtype == AT_SetNotNull)
			change.set = lappend(change.set, makeString(cmd->name));
		else if (cmd->subtype == AT_AddConstraint &&
				 castNode(Constraint, cmd->def)->contype == CONSTR_PRIMARY)
			change.set = list_concat(change.set, castNode(Constraint, cmd->def)->keys);
	}
	return change;
}

/* With ONLY, unless the table is partitioned. */
static void
alter_only(Oid relid, const char *column, const char *action)
{
	char *sql = psprintf("ALTER TABLE %s%s ALTER COLUMN %s %s NOT NULL",
						 get_rel_relkind(relid) == RELKIND_PARTITIONED_TABLE ? "" : "ONLY ",
						 paxos_qualified_name(relid), quote_identifier(column), action);

	paxos_ddl_run_statement(paxos_ddl_parse_one(sql, T_AlterTableStmt), sql);
}

/*
 * With ONLY, PostgreSQL 18 gives a parent no new constraint for a primary key that its children lack, and none at all for
 * SET NOT NULL if it is partitioned.  The origin has seen that all partitions have it.
 */
static void
prepare_parent(const Change *change)
{
	ListCell *lc;

	if (change->recurses || change->set == NIL ||
		find_inheritance_children(change->table, NoLock) == NIL)
		return;
	foreach (lc, change->set)
	{
		if (constraint_on(change->table, strVal(lfirst(lc))) == NULL)
			alter_only(change->table, strVal(lfirst(lc)), "SET");
	}
}

/* DROP NOT NULL needs a constraint that concerns no other table, and SET NOT NULL one that can be inherited. */
static void
prepare_table(const Change *change, Oid relid)
{
	ListCell *lc;

	foreach (lc, constraints_of(relid))
	{
		PaxosNotNull *constraint = lfirst(lc);
		char *column = get_attname(relid, constraint->attnum, false);
		bool is_dropped = list_member(change->dropped, makeString(column));

		if (!is_dropped && !list_member(change->set, makeString(column)))
			continue;
		constraint->no_inherit = is_dropped;
		constraint->is_local = true;
		constraint->n_parents = 0;
		paxos_not_null_store(constraint);
		if (is_dropped && change->recurses && relid != linitial_oid(change->tables))
			alter_only(relid, column, "DROP");
	}
}

void
paxos_not_null_prepare_older(const PaxosDdlOp *op, const List *holders)
{
	Change change = change_of(op, holders);
	ListCell *lc;

	prepare_parent(&change);
	foreach (lc, holders)
		make_way(lfirst(lc), op->sql);
	foreach (lc, change.tables)
		prepare_table(&change, lfirst_oid(lc));
}

/* PostgreSQL 18 does not look below a table that has the constraint already. */
static void
finish_table(const Change *change, Oid relid)
{
	ListCell *lc;

	foreach (lc, change->recurses ? change->set : NIL)
	{
		if (constraint_on(relid, strVal(lfirst(lc))) == NULL)
			alter_only(relid, strVal(lfirst(lc)), "SET");
	}
}

void
paxos_not_null_finish_older(const PaxosDdlOp *op, const List *holders)
{
	Change change = change_of(op, holders);
	List *relids = NIL;
	ListCell *lc;

	foreach (lc, change.tables)
		finish_table(&change, lfirst_oid(lc));
	foreach (lc, holders)
	{
		const ObjectAddress *holder = lfirst(lc);

		if (holder->classId != RelationRelationId)
		{
			if (paxos_not_nulls(holder) != NIL)
				derive_for_domain(linitial(paxos_not_nulls(holder)));
			continue;
		}
		relids = lappend_oid(relids, holder->objectId);
		if (!get_rel_relispartition(holder->objectId))
			relids = list_concat(relids, paxos_ancestors(holder->objectId));
	}
	paxos_not_null_derive(relids);
}
