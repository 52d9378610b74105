/*
 * cascade.h
 *	  What DROP ... CASCADE takes along (tables/cascade.c).
 */
#ifndef PAXOS_TABLES_CASCADE_H
#define PAXOS_TABLES_CASCADE_H

#include "catalog/objectaddress.h"
#include "nodes/pg_list.h"

/* Copies of the object's rows in pg_depend (Form_pg_depend).  Those of a relation include its columns'. */
extern List *paxos_dependencies_of(const ObjectAddress *object);

/* The same for the rows that refer to it. */
extern List *paxos_dependencies_on(const ObjectAddress *object);

/* What has to be dropped to drop this: the view of a rule, the column of a generation expression; or itself. */
extern ObjectAddress paxos_cascade_whole(const ObjectAddress *part);

/* Would DROP of this object or column fail without CASCADE? */
extern bool paxos_cascade_is_needed(const ObjectAddress *object);

/* These objects and everything that goes with them (ObjectAddress *).  Except in a cycle, each precedes its dependents. */
extern List *paxos_cascade_all(const List *objects);

/*
 * Raises PostgreSQL's error for DROP without CASCADE, if anything would go with these objects.  A temporary function
 * does not keep a table from being dropped.
 */
extern void paxos_cascade_restrict(const List *objects);

/* The table and what is dropped with it even without CASCADE, other than partitions: a list of ObjectAddress *. */
extern List *paxos_table_parts(Oid relid);

/* The table that a TOAST table or its index belongs to.  InvalidOid for other relations. */
extern Oid paxos_table_of_toast(Oid relid);

/* Is it a constraint that these clauses of ALTER TABLE, without ONLY, drop by its name? */
extern bool paxos_clauses_drop(const List *clauses, Oid table, const ObjectAddress *part);

#endif /* PAXOS_TABLES_CASCADE_H */
