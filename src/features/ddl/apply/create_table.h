/*
 * create_table.h
 *	  CREATE TABLE from a deparsed definition (ddl/apply/create_table.c).
 */
#ifndef PAXOS_DDL_APPLY_CREATE_TABLE_H
#define PAXOS_DDL_APPLY_CREATE_TABLE_H

#include "nodes/parsenodes.h"

/* Executes it as the current user, and returns the table.  The name must be qualified.  It can change the statement. */
extern Oid paxos_create_table(CreateStmt *stmt, const char *sql);

/* Follows it where the new table must equal one that exists elsewhere. */
extern void paxos_add_null_defaults(const CreateStmt *stmt, Oid relid, const char *sql);

#endif /* PAXOS_DDL_APPLY_CREATE_TABLE_H */
