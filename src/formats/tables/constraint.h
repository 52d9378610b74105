/*
 * constraint.h
 *	  The constraints of a table, as the catalog has them.
 */
#ifndef PAXOS_TABLES_CONSTRAINT_H
#define PAXOS_TABLES_CONSTRAINT_H

#include "catalog/pg_constraint.h"
#include "nodes/pg_list.h"

/*
 * Copies of their rows in pg_constraint, in the order in which they were made: those whose type is
 * one of 'types' (contype, as a string).
 */
extern List *paxos_constraints_of(Oid relid, const char *types);

/* The same of the constraints of other tables that refer to this one. */
extern List *paxos_constraints_to(Oid relid, const char *types);

/* Has the table a constraint of this name that owns an index? */
extern bool paxos_constraint_has_index(Oid relid, const char *name);

/* Has PostgreSQL added this foreign key for a partition of the referenced table?  Each node names those by itself. */
extern bool paxos_constraint_is_derived(const FormData_pg_constraint *con);
extern bool paxos_constraint_name_is_derived(Oid relid, const char *name);

/* Has the table a constraint of this name, other than a derived key, which gives way (ddl/apply/derived_key.c)? */
extern bool paxos_constraint_name_is_taken(Oid relid, const char *name);

#endif /* PAXOS_TABLES_CONSTRAINT_H */
