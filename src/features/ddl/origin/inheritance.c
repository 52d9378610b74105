/*
 * inheritance.c
 *	  CREATE TABLE ... INHERITS and ALTER TABLE ... [NO] INHERIT, where they are issued.
 *
 * Parents and children are consensus tables of the ordinary kind, and the planner expands a parent on the origin, so rows
 * need nothing of their own.  DDL that recurses is about all tables below, as with partitions (ddl/origin/partition_tree.c).
 * Either all tables of a hierarchy are consensus tables, or none is.
 *
 * A new child is tried on its parents themselves, under PostgreSQL's lock, which admits writers.  It is then created as
 * a table by itself and linked to them (ddl/deparse/inheritance.c), in one transaction.
 *
 * No state.
 */
#include "postgres.h"

#include "access/table.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/namespace.h"
#include "catalog/pg_attrdef.h"
#include "catalog/pg_class.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"

#include "base/error.h"
#include "base/trial.h"
#include "ddl/catalog/row_type.h"
#include "ddl/deparse/inheritance.h"
#include "ddl/deparse/table.h"
#include "ddl/origin/inheritance.h"
#include "ddl/origin/partition_tree.h"
#include "ddl/origin/retry.h"
#include "ddl/origin/statement.h"
#include "tables/inheritance.h"
#include "tables/table.h"

/* New locks make a command fail once if any other DDL has been applied meanwhile. */
#define LINK_ATTEMPTS 3

static void
check_parent(Oid parent)
{
	if (!paxos_is_consensus_table(parent))
		ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						errmsg("a consensus table cannot inherit from local relation \"%s\"",
							   get_rel_name(parent)),
						errhint("Make the parent a consensus table, or the child a local one "
								"(USING heap).")));
	paxos_ddl_refuse_own(parent, "inheritance");
}

static void
parent_has_changed(void)
{
	ereport(ERROR, (errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
					errmsg("a parent of the new table was changed concurrently"),
					errhint("The statement might succeed if retried.")));
}

/* ---- CREATE TABLE ---- */

bool
paxos_child_begin(PaxosChild *child, const CreateStmt *stmt, const PaxosDdlOp *create)
{
	PaxosDdlOp *link = &child->link;
	ListCell *lc;

	link->kind = PAXOS_DDL_ALTER;
	link->schema = create->schema;
	link->owner = create->owner;
	link->sql = "ALTER TABLE child SET (" PAXOS_INHERITS_OPTION ")"; /* for the lock mode */
	foreach (lc, stmt->inhRelations)
	{
		Oid parent = RangeVarGetRelid(lfirst_node(RangeVar, lc), AccessShareLock, false);

		/* The trial reports what else is wrong with a parent. */
		if (paxos_is_consensus_table(parent) && PaxosOwnsRelation(parent, GetUserId()))
		{
			check_parent(parent);
			paxos_tree_add(link, parent, false);
			child->parents = lappend_oid(child->parents, parent);
		}
		UnlockRelationOid(parent, AccessShareLock);
	}
	return paxos_ddl_reserve(link);
}

/* Each node has its own name for the sequence of a parent's column, which is found once the child is linked. */
static void
postpone_defaults(PaxosChild *child, Oid relid)
{
	Relation rel = table_open(relid, NoLock);

	for (AttrNumber attnum = 1; attnum <= RelationGetNumberOfAttributes(rel); attnum++)
	{
		char *column = get_attname(relid, attnum, false);
		Oid sequence = paxos_default_sequence(rel, attnum);

		if (!OidIsValid(sequence) || paxos_consensus_owner(sequence) == relid ||
			sequence != paxos_nearest_sequence(relid, column))
			continue;
		child->defaults =
			lappend(child->defaults, psprintf("ALTER TABLE ONLY %s ALTER COLUMN %s SET DEFAULT "
											  "pg_catalog.nextval(%s::pg_catalog.regclass)",
											  paxos_qualified_name(relid), quote_identifier(column),
											  quote_literal_cstr(paxos_qualified_name(sequence))));
		RemoveAttrDefault(relid, attnum, DROP_RESTRICT, true, true);
		CommandCounterIncrement();
	}
	table_close(rel, NoLock);
}

void
paxos_child_tried(PaxosChild *child, Oid relid)
{
	List *parents = paxos_parents(relid);
	ListCell *lc;

	foreach (lc, parents)
		check_parent(lfirst_oid(lc));
	if (!equal(parents, child->parents))
		parent_has_changed();
	child->link.sql = paxos_deparse_inheritance(relid);
	postpone_defaults(child, relid);
}

void
paxos_child_finish(PaxosChild *child, Oid relid)
{
	List *sources = paxos_row_type_sources(relid);
	ListCell *lc;

	/* Creating the child has counted as a change of these.  Our lock on the parents has kept other changes out. */
	for (int i = 0; i < child->link.n_tables; i++)
	{
		if (list_member_oid(sources, paxos_table_relid(child->link.table_ids[i])))
			child->link.altered[i] = paxos_table_altered(child->link.table_ids[i]);
	}
	paxos_tree_add(&child->link, relid, false);
	for (int attempts = 1; !paxos_ddl_submit(&child->link); attempts++)
	{
		if (attempts == LINK_ATTEMPTS)
			parent_has_changed();
	}
	foreach (lc, child->defaults)
		paxos_ddl_run_text(lfirst(lc));
}

/* ---- ALTER TABLE ---- */

static void
try_link(PaxosAlter *s, PaxosUtility *u, void *arg)
{
	AlterTableStmt *stmt = castNode(AlterTableStmt, u->pstmt->utilityStmt);
	AlterTableCmd *cmd = linitial_node(AlterTableCmd, stmt->cmds);
	Oid parent = RangeVarGetRelid(castNode(RangeVar, cmd->def), AccessShareLock, false);

	paxos_schema_keep_name(get_rel_namespace(parent));
	cmd->def = (Node *) paxos_range_var(parent);
	paxos_alter_execute(s, u, stmt->relation);
	check_parent(parent);
	s->op.n_tables = 0;
	paxos_tree_add(&s->op, parent, false);
	paxos_tree_add(&s->op, s->table, true);
	appendStringInfo(&s->sql, "ALTER TABLE %s %s %s", paxos_alter_qualified(s),
					 cmd->subtype == AT_AddInherit ? "INHERIT" : "NO INHERIT",
					 paxos_qualified_name(parent));
}

bool
paxos_inheritance_alter(PaxosAlter *s)
{
	paxos_ddl_check_owner(s->table);
	s->op.flags = PAXOS_DDL_BESIDE;
	s->op.owner = GetUserNameFromId(GetUserId(), false);

	/* The command locks the parent first. */
	return paxos_alter_try(s, AccessShareLock, false, try_link, NULL) &&
		   paxos_alter_send(s, CMDTAG_ALTER_TABLE);
}
