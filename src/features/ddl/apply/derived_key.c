/*
 * derived_key.c
 *	  Foreign keys that PostgreSQL derives for referenced partitions give way to other constraints.
 *
 * A foreign key to a partitioned table has a derived constraint on the referencing table for each partition.  Each node
 * names those by itself, avoiding the names of all constraints in the schema, including local ones.  So their names must
 * not decide anything, and one that has a name that a statement needs is renamed.  The origin treats such names as free
 *  (ddl/trial/effect.c).
 *
 * ALTER COLUMN ... TYPE drops constraints and creates them again, in an order that differs between nodes.  A key that it
 * derives can take the name of a constraint that is still to come, so the object access hook renames that at once.
 *
 * State: the names that the running statement needs.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/index.h"
#include "catalog/namespace.h"
#include "catalog/objectaccess.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_inherits.h"
#include "storage/ipc.h"
#include "tcop/utility.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "ddl/apply/derived_key.h"
#include "roles/catalog_read.h"
#include "session/yield.h"
#include "tables/constraint.h"

typedef struct Needs
{
	MemoryContext context;
	List *tables; /* OIDs */
	List *names;  /* C strings, one for each of these */
} Needs;

static Needs *running = NULL;

static void
add_need(Needs *needs, Oid table, const char *name)
{
	MemoryContext caller = MemoryContextSwitchTo(needs->context);

	needs->tables = lappend_oid(needs->tables, table);
	needs->names = lappend(needs->names, pstrdup(name));
	MemoryContextSwitchTo(caller);
}

static bool
is_needed(const Needs *needs, Oid table, const char *name)
{
	ListCell *lt;
	ListCell *ln;

	forboth (lt, needs->tables, ln, needs->names)
	{
		if (lfirst_oid(lt) == table && strcmp(lfirst(ln), name) == 0)
			return true;
	}
	return false;
}

/* Partitions and children can get a constraint of the same name. */
static void
need_in_tree(Needs *needs, const RangeVar *relation, const char *name)
{
	Oid table = name != NULL ? RangeVarGetRelid(relation, NoLock, true) : InvalidOid;
	ListCell *lc;

	foreach (lc, OidIsValid(table) ? find_all_inheritors(table, NoLock, NULL) : NIL)
		add_need(needs, lfirst_oid(lc), name);
}

/* A partition gets the foreign keys and constraint triggers of its parent. */
static void
need_for_partition(Needs *needs, const RangeVar *parent, const RangeVar *partition)
{
	static const char cloned[] = {CONSTRAINT_FOREIGN, '\0'};
	Relation rel = table_openrv_extended(parent, AccessShareLock, true);
	ListCell *lc;

	if (rel == NULL)
		return;
	foreach (lc, paxos_constraints_of(RelationGetRelid(rel), cloned))
	{
		Form_pg_constraint con = (Form_pg_constraint) GETSTRUCT((HeapTuple) lfirst(lc));

		if (!paxos_constraint_is_derived(con))
			need_in_tree(needs, partition, NameStr(con->conname));
	}

	/* The constraint of a clone is named after the trigger. */
	for (int i = 0; rel->trigdesc != NULL && i < rel->trigdesc->numtriggers; i++)
	{
		const Trigger *trigger = &rel->trigdesc->triggers[i];

		if (!trigger->tgisinternal && OidIsValid(trigger->tgconstraint))
			need_in_tree(needs, partition, trigger->tgname);
	}
	table_close(rel, NoLock);
}

static void
need_for_clause(Needs *needs, const AlterTableStmt *stmt, const AlterTableCmd *cmd)
{
	List *added = NIL;
	ListCell *lc;

	if (cmd->subtype == AT_AddConstraint)
		added = list_make1(cmd->def);
	else if (cmd->subtype == AT_AddColumn)
		added = castNode(ColumnDef, cmd->def)->constraints;
	else if (cmd->subtype == AT_DropConstraint) /* IF EXISTS must not find a derived key */
		need_in_tree(needs, stmt->relation, cmd->name);
	else if (cmd->subtype == AT_AttachPartition && stmt->objtype == OBJECT_TABLE)
		need_for_partition(needs, stmt->relation, castNode(PartitionCmd, cmd->def)->name);
	foreach (lc, added)
	{
		const Constraint *c = lfirst_node(Constraint, lc);

		need_in_tree(needs, stmt->relation, c->conname != NULL ? c->conname : c->indexname);
	}
}

static void
need_for_rename(Needs *needs, const RenameStmt *stmt)
{
	if (stmt->renameType == OBJECT_TABCONSTRAINT)
		need_in_tree(needs, stmt->relation, stmt->newname);
	else if (stmt->renameType == OBJECT_INDEX || stmt->renameType == OBJECT_TABLE)
	{
		Oid index = RangeVarGetRelid(stmt->relation, NoLock, true);
		Oid table = IndexGetRelation(index, true);

		/* A constraint is renamed with its index. */
		if (OidIsValid(table) && OidIsValid(get_index_constraint(index)))
			add_need(needs, table, stmt->newname);
	}
}

static void
give_way(const Needs *needs, Oid table, const char *name)
{
	char *other;

	/* Whatever else changes the key holds a lock that conflicts with this one. */
	if (!paxos_constraint_name_is_derived(table, name) ||
		!paxos_lock_for_apply(table, ShareUpdateExclusiveLock) ||
		!paxos_constraint_name_is_derived(table, name))
		return;
	other = ChooseConstraintName(name, NULL, "fkey", get_rel_namespace(table), needs->names);
	ereport(
		LOG,
		(errmsg(
			"paxos: renaming constraint \"%s\" of relation \"%s\" to \"%s\", because a statement needs its name",
			name, get_rel_name(table), other)));
	RenameConstraintById(get_relation_constraint_oid(table, name, false), other);
	CommandCounterIncrement();
}

/* Returns the names that the statement needs. */
static Needs
free_names(const Node *stmt)
{
	Needs needs = {CurrentMemoryContext, NIL, NIL};
	ListCell *lc;
	ListCell *ln;

	if (IsA(stmt, AlterTableStmt))
	{
		foreach (lc, ((const AlterTableStmt *) stmt)->cmds)
			need_for_clause(&needs, (const AlterTableStmt *) stmt, lfirst_node(AlterTableCmd, lc));
	}
	else if (IsA(stmt, RenameStmt))
		need_for_rename(&needs, (const RenameStmt *) stmt);
	else if (IsA(stmt, CreateTrigStmt) && ((const CreateTrigStmt *) stmt)->isconstraint)
		need_in_tree(&needs, ((const CreateTrigStmt *) stmt)->relation,
					 ((const CreateTrigStmt *) stmt)->trigname);
	forboth (lc, needs.tables, ln, needs.names)
	{
		give_way(&needs, lfirst_oid(lc), lfirst(ln));
	}
	return needs;
}

void
paxos_derived_keys_give_way(const Node *stmt)
{
	(void) free_names(stmt);
}

void
paxos_derived_key_access(ObjectAccessType access, Oid class_id, Oid object_id, int sub_id,
						 void *arg)
{
	Form_pg_constraint con;
	HeapTuple row;

	if (running == NULL || proc_exit_inprogress || class_id != ConstraintRelationId ||
		(access != OAT_DROP && access != OAT_POST_CREATE))
		return;

	/* The current command may have created it. */
	row = paxos_catalog_row(paxos_key_of_object(class_id, object_id), SnapshotSelf);
	if (row == NULL)
		return;
	con = (Form_pg_constraint) GETSTRUCT(row);
	if (access == OAT_DROP && !paxos_constraint_is_derived(con))
		add_need(running, con->conrelid, NameStr(con->conname));
	else if (access == OAT_POST_CREATE && paxos_constraint_is_derived(con) &&
			 is_needed(running, con->conrelid, NameStr(con->conname)))
	{
		CommandCounterIncrement(); /* PostgreSQL would do it next */
		give_way(running, con->conrelid, NameStr(con->conname));
	}
}

void
paxos_run_past_derived_keys(const Node *stmt, void (*run)(void *arg), void *arg)
{
	Needs needs = free_names(stmt);
	Needs *outer = running;

	running = IsA(stmt, AlterTableStmt) ? &needs : NULL;
	PG_TRY();
	{
		run(arg);
	}
	PG_FINALLY();
	{
		running = outer;
	}
	PG_END_TRY();
}
