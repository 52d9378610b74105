/*
 * table_query.h
 *	  Queries of our own on a user's table.
 */
#ifndef PAXOS_DDL_DEPARSE_TABLE_QUERY_H
#define PAXOS_DDL_DEPARSE_TABLE_QUERY_H

#include "nodes/primnodes.h"

/*
 * The first column of the first row of a SELECT, as text; NULL if it is null or there is no row.
 * The query reads no other relation than 'relid', which the caller has locked.  Neither privileges
 * nor row-level security apply.  Raises 40001 if the name in the query now means something else.
 */
extern char *paxos_query_table(Oid relid, const char *sql);

/* Executes an INSERT into 'relid' that reads 'source', as the current user.  Raises 40001 likewise. */
extern void paxos_insert_from_table(Oid relid, Oid source, const char *sql);

/* Locks the relation that this transaction has just created.  Raises 40001 if the name has passed to another. */
extern Oid paxos_created_relation(const RangeVar *name);

/* Has this transaction created it? */
extern bool paxos_relation_is_new(Oid relid);

#endif /* PAXOS_DDL_DEPARSE_TABLE_QUERY_H */
