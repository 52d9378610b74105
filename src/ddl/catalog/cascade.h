/*
 * cascade.h
 *	  What DROP ... CASCADE takes along (ddl/catalog/cascade.c).
 */
#ifndef PAXOS_DDL_CATALOG_CASCADE_H
#define PAXOS_DDL_CATALOG_CASCADE_H

#include "catalog/objectaddress.h"
#include "nodes/pg_list.h"

/* Copies of the object's rows in pg_depend (Form_pg_depend).  Those of a relation include its columns'. */
extern List *paxos_dependencies_of(const ObjectAddress *object);

/* The same for the rows that refer to it. */
extern List *paxos_dependencies_on(const ObjectAddress *object);

/* What has to be dropped to drop this: the view of a rule, the column of a generation expression; or itself. */
extern ObjectAddress paxos_cascade_whole(const ObjectAddress *part);

/*
 * Descriptions (char *) of what goes with these objects or columns (ObjectAddress *), without
 * them; taken before the statement is sent.
 */
extern List *paxos_cascade_from(const List *objects);

/* The consensus tables that go with these objects, or lose a column, an index or a default. */
extern List *paxos_cascade_tables(const List *objects);

/* These objects and everything that goes with them (ObjectAddress *).  Except in a cycle, each precedes its dependents. */
extern List *paxos_cascade_all(const List *objects);

/*
 * Raises PostgreSQL's error for DROP without CASCADE, if anything would go with these objects.  A temporary function
 * does not keep a table from being dropped.
 */
extern void paxos_cascade_restrict(const List *objects);

/* Descriptions of these themselves. */
extern List *paxos_cascade_describe(const List *objects);

/* NOTICE: "drop cascades to ...", as PostgreSQL says it; nothing for none. */
extern void paxos_cascade_notice(const List *descriptions);

/* The table and what is dropped with it even without CASCADE, other than partitions: a list of ObjectAddress *. */
extern List *paxos_table_parts(Oid relid);

/* The table that a TOAST table or its index belongs to.  InvalidOid for other relations. */
extern Oid paxos_table_of_toast(Oid relid);

/* Is it a constraint that these clauses of ALTER TABLE, without ONLY, drop by its name? */
extern bool paxos_clauses_drop(const List *clauses, Oid table, const ObjectAddress *part);

#endif /* PAXOS_DDL_CATALOG_CASCADE_H */
