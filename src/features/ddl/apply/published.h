/*
 * published.h
 *	  SET EXPRESSION at its slot, regardless of publications (ddl/apply/published.c).
 */
#ifndef PAXOS_DDL_APPLY_PUBLISHED_H
#define PAXOS_DDL_APPLY_PUBLISHED_H

#include "nodes/pg_list.h"

/* Around a statement about the table, in one transaction.  The second function takes the result of the first. */
extern List *paxos_publications_hide(const Node *stmt, Oid table);
extern void paxos_publications_show(const List *hidden);

/* Is it a table with rows that has no key, and whose owner has chosen no other identity? */
extern bool paxos_lacks_replica_identity(Oid relid);

#endif /* PAXOS_DDL_APPLY_PUBLISHED_H */
