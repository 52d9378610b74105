/*
 * attribute.h
 *	  ALTER TYPE and ALTER DOMAIN of a type that consensus tables use (ddl/origin/attribute.c).
 */
#ifndef PAXOS_DDL_ORIGIN_ATTRIBUTE_H
#define PAXOS_DDL_ORIGIN_ATTRIBUTE_H

#include "nodes/parsenodes.h"

/* In the trial, before the statement: 2BP01 if it would drop or rebuild a part of a consensus table. */
extern void paxos_attributes_check_users(Oid type, const AlterTableStmt *stmt);

/*
 * In the trial, after the statement: raises an error unless the table and its rows are still valid.  Returns the OIDs of
 * the indexes that have to be rebuilt.
 */
extern List *paxos_attributes_check_table(Oid relid, Oid type, const AlterTableStmt *stmt);

/* The same after an attribute or an enum label has been renamed. */
extern List *paxos_names_check_table(Oid relid, Oid type);

/*
 * The same after any statement about a table, for the tables that hold values of its row type.  Returns their OIDs if the
 * statement changes those values, and adds their indexes that have to be rebuilt to '*outdated'.
 */
extern List *paxos_columns_check_users(Oid table, const Node *stmt, List **outdated);

/* The OIDs of the table's indexes that have to be rebuilt if the domain gets a new constraint. */
extern List *paxos_domain_outdated_indexes(Oid relid, Oid domain);

#endif /* PAXOS_DDL_ORIGIN_ATTRIBUTE_H */
