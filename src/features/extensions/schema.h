/*
 * schema.h
 *	  DROP SCHEMA and CREATE SCHEMA for a schema with extensions in it (extensions/schema.c).
 */
#ifndef PAXOS_EXTENSIONS_SCHEMA_H
#define PAXOS_EXTENSIONS_SCHEMA_H

#include "nodes/parsenodes.h"

/* Each returns the statements that take its place, or NIL. */
extern List *paxos_split_drop_schema(DropStmt *stmt);
extern List *paxos_split_recreate_schema(CreateSchemaStmt *stmt);

#endif /* PAXOS_EXTENSIONS_SCHEMA_H */
