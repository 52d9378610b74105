/*
 * composite.h
 *	  Types whose values consist of other values: rows, arrays, ranges and domains (tables/composite.c).
 */
#ifndef PAXOS_TABLES_COMPOSITE_H
#define PAXOS_TABLES_COMPOSITE_H

#include "nodes/pg_list.h"

#include "values/inner_types.h"

/*
 * The first type within this one that PostgreSQL's generic operators for rows and arrays could not handle, or InvalidOid.
 * 'operation' is TYPECACHE_EQ_OPR, TYPECACHE_CMP_PROC or TYPECACHE_HASH_PROC.
 */
extern Oid paxos_type_without(Oid type, int operation);

/* Raises 42883 if the index would have to compare or hash values of such a type. */
extern void paxos_check_key_types(Oid index);

/* Is it a row type, or do its values contain rows? */
extern bool paxos_type_holds_rows(Oid type);

/* Has any part of the expression such a type?  Then DDL can change its result for rows that are stored. */
extern bool paxos_expression_has_rows(Node *expr);

/* A value of variable length, uncompressed, and in the form that a node has which has read it from its text. */
extern Datum paxos_value_as_read(Oid type, Datum value);

/* The types of the table's columns that are in the index, as keys or with INCLUDE. */
extern List *paxos_index_column_types(Oid index);

#endif /* PAXOS_TABLES_COMPOSITE_H */
