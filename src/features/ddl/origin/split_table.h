/*
 * split_table.h
 *	  Statements that are executed as several, in one transaction (ddl/origin/split_table.c).
 */
#ifndef PAXOS_DDL_ORIGIN_SPLIT_TABLE_H
#define PAXOS_DDL_ORIGIN_SPLIT_TABLE_H

#include "catalog/objectaddress.h"

#include "base/utility.h"

/* These return false, and do nothing, if the statement needs no splitting.  The first three are called in an attempt. */
extern bool paxos_split_create_table(PaxosUtility *u, const CreateStmt *stmt, Oid nsp);
extern bool paxos_split_alter_table(PaxosUtility *u, const AlterTableStmt *stmt, Oid table);
extern bool paxos_split_alter_type(PaxosUtility *u, ObjectAddress *type);
extern bool paxos_split_create_partition(PaxosUtility *u, const CreateStmt *stmt);

/* In an attempt: ALTER TABLE between other statements, which are given as strings. */
extern void paxos_split_around(PaxosUtility *u, List *before, const AlterTableStmt *stmt, Oid table,
							   List *after);

/* CREATE SCHEMA with elements, in an attempt. */
extern void paxos_split_create_schema(PaxosUtility *u, const CreateSchemaStmt *stmt);

#endif /* PAXOS_DDL_ORIGIN_SPLIT_TABLE_H */
