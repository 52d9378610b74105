/*
 * matview.c
 *	  Materialized views among the consensus tables.
 *
 * A replicated materialized view is a consensus table without a primary key: it has a number in paxos.tables, the
 * backstop's triggers, and its rows travel in write sets (ddl/origin/matview.c).  It differs by its relkind, and by the
 * rule that holds its query.  PostgreSQL refuses to create or drop triggers on one, or to copy rows into it, although both work.
 * So it is a table for as long as that takes.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/indexing.h"
#include "catalog/pg_class.h"
#include "catalog/pg_trigger.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/syscache.h"

#include "tables/matview.h"
#include "tables/object.h"

bool
paxos_is_matview(Oid relid)
{
	return get_rel_relkind(relid) == RELKIND_MATVIEW;
}

bool
paxos_is_populated(Oid relid)
{
	Relation rel = table_open(relid, NoLock);
	bool populated = RelationIsPopulated(rel);

	table_close(rel, NoLock);
	return populated;
}

void
paxos_set_relkind(Oid relid, char relkind)
{
	Relation classes = table_open(RelationRelationId, RowExclusiveLock);
	HeapTuple tuple = SearchSysCacheCopy1(RELOID, ObjectIdGetDatum(relid));
	Relation rel;

	if (!HeapTupleIsValid(tuple))
		elog(ERROR, "cache lookup failed for relation %u", relid);
	((Form_pg_class) GETSTRUCT(tuple))->relkind = relkind;
	CatalogTupleUpdate(classes, &tuple->t_self, tuple);

	/* PostgreSQL 18 asserts that a cache entry keeps its kind when it is rebuilt, as it is next. */
	rel = table_open(relid, AccessShareLock);
	rel->rd_rel->relkind = relkind;
	table_close(rel, AccessShareLock);
	table_close(classes, RowExclusiveLock);
	CommandCounterIncrement();
}

void
paxos_matview_release_trigger(Oid trigger)
{
	Oid relid = paxos_object_relation(&(ObjectAddress){TriggerRelationId, trigger, 0});

	if (paxos_is_matview(relid))
		paxos_set_relkind(relid, RELKIND_RELATION);
}
