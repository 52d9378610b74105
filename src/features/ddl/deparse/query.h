/*
 * query.h
 *	  Reading definitions as text out of the catalogs, with names that mean the same on every node.
 */
#ifndef PAXOS_DDL_DEPARSE_QUERY_H
#define PAXOS_DDL_DEPARSE_QUERY_H

#include "catalog/pg_attribute.h"
#include "nodes/pg_list.h"

/* How definitions are written down, whatever this session has chosen; ended by
 * AtEOXact_GUC(true, the level returned). */
extern int paxos_deparse_begin(void);

/* The texts (of char *) that a query gives, NULLs left out; the second: for relation $1. */
extern List *paxos_ddl_texts(const char *query, int nargs, Oid *types, Datum *args,
							 const char *nulls);
extern List *paxos_ddl_texts_of(const char *query, Oid relid);

/* The parser joins such a word with certain following ones, as in NULLS FIRST, but quote_identifier() leaves it bare. */
extern bool paxos_can_begin_keyword(const char *name);

/* The quoted name of a column, and its type. */
extern char *paxos_deparse_name_and_type(const FormData_pg_attribute *att);

#endif /* PAXOS_DDL_DEPARSE_QUERY_H */
