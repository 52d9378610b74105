/*
 * published.c
 *	  DDL and publications: SET EXPRESSION at its slot, and which tables they would keep from being updated.
 *
 * PostgreSQL refuses a new expression for a virtual column if a publication lists the table, because a row filter could
 * use the column.  The trial has applied that rule to the origin's publications.  Another node can have a local one, and
 * would stop at the slot, although a local publication cannot filter a consensus table (hooks/statement.c).  So the
 * table's rows in pg_publication_rel are deleted for the statement, which other transactions never see.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/relation.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/indexing.h"
#include "catalog/pg_inherits.h"
#include "catalog/pg_publication_rel.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"

#include "base/catalog_scan.h"
#include "base/compat.h"
#include "ddl/apply/published.h"

static bool
changes_virtual_column(const Node *stmt, Oid table)
{
	ListCell *lc;

	foreach (lc, IsA(stmt, AlterTableStmt) ? ((const AlterTableStmt *) stmt)->cmds : NIL)
	{
		const AlterTableCmd *cmd = lfirst_node(AlterTableCmd, lc);

		if (PaxosSetsExpression(cmd) &&
			(get_attnum(table, cmd->name) <= 0 ||
			 get_attgenerated(table, get_attnum(table, cmd->name)) != ATTRIBUTE_GENERATED_STORED))
			return true;
	}
	return false;
}

List *
paxos_publications_hide(const Node *stmt, Oid table)
{
	List *hidden = NIL;
	Relation catalog;
	ListCell *lt;
	ListCell *lc;

	if (!changes_virtual_column(stmt, table))
		return NIL;
	catalog = table_open(PublicationRelRelationId, RowExclusiveLock);
	foreach (lt, find_all_inheritors(table, NoLock, NULL))
	{
		foreach (lc, paxos_scan_oid(PublicationRelRelationId, PublicationRelPrrelidPrpubidIndexId,
									Anum_pg_publication_rel_prrelid, lfirst_oid(lt)))
		{
			HeapTuple row = lfirst(lc);

			/* A filter belongs to a replicated publication, and can depend on a column that the statement changes. */
			if (!heap_attisnull(row, Anum_pg_publication_rel_prqual, NULL) ||
				!heap_attisnull(row, Anum_pg_publication_rel_prattrs, NULL))
				continue;
			CatalogTupleDelete(catalog, &row->t_self);
			hidden = lappend(hidden, row);
		}
	}
	table_close(catalog, RowExclusiveLock);
	CommandCounterIncrement();
	return hidden;
}

void
paxos_publications_show(const List *hidden)
{
	Relation catalog;
	ListCell *lc;

	if (hidden == NIL)
		return;
	catalog = table_open(PublicationRelRelationId, RowExclusiveLock);
	foreach (lc, hidden)
	{
		CatalogTupleInsert(catalog, lfirst(lc));
		CacheInvalidateRelcacheByRelid(((Form_pg_publication_rel) lfirst_form(lc))->prrelid);
	}
	table_close(catalog, RowExclusiveLock);
	CommandCounterIncrement();
}

bool
paxos_lacks_replica_identity(Oid relid)
{
	Relation rel = relation_open(relid, AccessShareLock);
	bool lacks = rel->rd_rel->relkind == RELKIND_RELATION &&
				 rel->rd_rel->relreplident == REPLICA_IDENTITY_DEFAULT &&
				 !OidIsValid(RelationGetReplicaIndex(rel));

	relation_close(rel, AccessShareLock);
	return lacks;
}
