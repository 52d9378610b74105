/*
 * split_table.h
 *	  Statements that are executed as several, in one transaction (ddl/split_table.c).
 */
#ifndef PAXOS_DDL_SPLIT_TABLE_H
#define PAXOS_DDL_SPLIT_TABLE_H

#include "base/utility.h"

/* Both return false, and do nothing, if the statement needs no splitting.  The first is called in an attempt. */
extern bool paxos_split_alter_table(PaxosUtility *u, const AlterTableStmt *stmt);
extern bool paxos_split_drop_index(PaxosUtility *u, DropStmt *stmt);

/* CREATE SCHEMA with elements, in an attempt. */
extern void paxos_split_create_schema(PaxosUtility *u, const CreateSchemaStmt *stmt);

#endif /* PAXOS_DDL_SPLIT_TABLE_H */
