/*
 * function_catalog.h
 *	  What the catalogs say about a function: its language, owner and settings (tables/function_catalog.c).
 */
#ifndef PAXOS_TABLES_FUNCTION_CATALOG_H
#define PAXOS_TABLES_FUNCTION_CATALOG_H

#include "access/attnum.h"
#include "access/htup.h"
#include "nodes/pg_list.h"

/* A copy of its row in pg_proc, and a column of that as text; NULL if the column is null. */
extern HeapTuple paxos_function_row(Oid function);
extern char *paxos_function_text(HeapTuple row, AttrNumber column);

/* Is it written in C? */
extern bool paxos_function_is_compiled(Oid function);

/* Does a superuser answer for its code? */
extern bool paxos_function_is_trusted(Oid function);

/* If the object is installed code, or an operator that calls such code: that function.  Otherwise InvalidOid. */
extern Oid paxos_installed_code(Oid class_id, Oid object_id);
extern bool paxos_function_is_installed(Oid function);

/* Has it an argument of a pseudo-type, such as anyelement or record? */
extern bool paxos_function_is_polymorphic(Oid function);

/* The names of the settings in its SET clauses. */
extern List *paxos_function_settings(Oid function);

/* The same for a row.  '*path' is set if search_path is among them. */
extern List *paxos_function_read_settings(HeapTuple row, char **path);

/* The search path with which every node executes it. */
extern char *paxos_function_search_path(Oid function);

/* The names of the schemas in that path, without pg_catalog and pg_temp. */
extern List *paxos_function_path(HeapTuple row);

/* If the node applies a user-defined cast to text that it does not show: the type of the operand.  Otherwise InvalidOid. */
extern Oid paxos_hidden_cast_source(const Node *node);

#endif /* PAXOS_TABLES_FUNCTION_CATALOG_H */
