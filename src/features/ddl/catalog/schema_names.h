/*
 * schema_names.h
 *	  The names that the schemas of a DDL command's tables have on its origin (ddl/catalog/schema_names.c).
 */
#ifndef PAXOS_DDL_CATALOG_SCHEMA_NAMES_H
#define PAXOS_DDL_CATALOG_SCHEMA_NAMES_H

#include "command/command.h"
#include "nodes/pg_list.h"

/* The name of this schema in the statement, which is the one that it had at the first call. */
extern char *paxos_schema_names_note(PaxosDdlOp *op, Oid nsp);

/* Adds them to the command if it needs them.  Returns false if a schema has been renamed since it was noted. */
extern bool paxos_schema_names_send(PaxosDdlOp *op);

/* What the command has: a string for each of its tables, or NIL. */
extern List *paxos_schema_names_of(const PaxosDdlOp *op);

#endif /* PAXOS_DDL_CATALOG_SCHEMA_NAMES_H */
