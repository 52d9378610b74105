/*
 * inheritance.h
 *	  The parents and children of a table (tables/inheritance.c).
 */
#ifndef PAXOS_TABLES_INHERITANCE_H
#define PAXOS_TABLES_INHERITANCE_H

#include "access/htup.h"
#include "nodes/pg_list.h"

/* In the order of their declaration; and with theirs, nearest first.  None of these functions takes a lock. */
extern List *paxos_parents(Oid relid);
extern List *paxos_ancestors(Oid relid);

/* The table and its partitions, but not the tables that inherit from it. */
extern List *paxos_with_partitions(Oid relid);

/* The sequence of the column in this table, or else in the nearest ancestor; InvalidOid if there is none. */
extern Oid paxos_nearest_sequence(Oid relid, const char *column);

/* Rows of pg_constraint; and the kind and name by which one is known on all nodes. */
extern List *paxos_inheritable_constraints(Oid relid);
extern char *paxos_inheritable_name(HeapTuple constraint, const char **kind);

#endif /* PAXOS_TABLES_INHERITANCE_H */
