/*
 * not_null.h
 *	  NOT NULL constraints, as the catalog has them (tables/not_null.c).
 */
#ifndef PAXOS_TABLES_NOT_NULL_H
#define PAXOS_TABLES_NOT_NULL_H

#include "catalog/objectaddress.h"
#include "nodes/parsenodes.h"

/* The major versions of PostgreSQL from which they are rows of pg_constraint. */
#define PAXOS_NOT_NULL_OF_DOMAINS 17
#define PAXOS_NOT_NULL_OF_TABLES 18

typedef struct PaxosNotNull
{
	Oid oid;
	Oid relid;         /* InvalidOid for that of a domain */
	Oid domain;        /* InvalidOid for that of a table */
	AttrNumber attnum; /* 0 for that of a domain */
	char *name;
	bool is_valid;
	bool no_inherit;
	bool is_local;
	int n_parents;
} PaxosNotNull;

/*
 * None of these functions locks the table, and on older servers they find nothing.  The list has those of a table or
 * domain, in the order of the columns.
 */
extern List *paxos_not_nulls(const ObjectAddress *holder);

/* NULL if there is none. */
extern PaxosNotNull *paxos_not_null_of(Oid relid, AttrNumber attnum);
extern PaxosNotNull *paxos_not_null_named(Oid relid, const char *name);

/* The inheritable constraints that the table's parents have on the same column. */
extern List *paxos_not_nulls_above(const PaxosNotNull *constraint);

/* Does the column have one that existing rows may violate? */
extern bool paxos_not_null_is_invalid(const FormData_pg_attribute *att);

/* Is it ADD CONSTRAINT, VALIDATE CONSTRAINT or ALTER CONSTRAINT for such a constraint?  All of them can read rows. */
extern bool paxos_is_not_null_clause(Oid relid, const AlterTableCmd *cmd);

/* The column for which the clause is DROP NOT NULL, in either spelling; or NULL. */
extern char *paxos_column_losing_not_null(Oid relid, const AlterTableCmd *cmd);

/*
 * Gives the constraint this name and these properties, without reading rows or visiting children.  A NOT NULL constraint
 * or derived foreign key that has the name gets another one.  If any other constraint has it, the name stays as it is.
 */
extern void paxos_not_null_store(const PaxosNotNull *wanted);

/* Gives it a name that no constraint of the schema has. */
extern void paxos_not_null_set_aside(const PaxosNotNull *constraint);

#endif /* PAXOS_TABLES_NOT_NULL_H */
