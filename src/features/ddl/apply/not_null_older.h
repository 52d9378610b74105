/*
 * not_null_older.h
 *	  Definitions from a server on which NOT NULL is only a flag (ddl/apply/not_null_older.c).
 */
#ifndef PAXOS_DDL_APPLY_NOT_NULL_OLDER_H
#define PAXOS_DDL_APPLY_NOT_NULL_OLDER_H

#include "nodes/parsenodes.h"

#include "command/command.h"

/* Before and after a command of such a server.  The list has its tables or its domain, as ObjectAddress *. */
extern void paxos_not_null_prepare_older(const PaxosDdlOp *op, const List *holders);
extern void paxos_not_null_finish_older(const PaxosDdlOp *op, const List *holders);

/* Has this CREATE TABLE left it to PostgreSQL to name the table's constraints? */
extern bool paxos_not_null_is_unnamed(Oid relid, const char *definition);

/* If so, and before 'sql' is executed on the table: the constraints give up the names that occur in it. */
extern void paxos_not_null_make_way(Oid relid, const char *sql);

/* And once they are linked to their parents: gives these tables, and those below them, the derived constraints. */
extern void paxos_not_null_derive(const List *relids);

#endif /* PAXOS_DDL_APPLY_NOT_NULL_OLDER_H */
