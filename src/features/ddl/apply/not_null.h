/*
 * not_null.h
 *	  A DDL command gives all nodes the NOT NULL constraints of its origin (ddl/apply/not_null.c).
 */
#ifndef PAXOS_DDL_APPLY_NOT_NULL_H
#define PAXOS_DDL_APPLY_NOT_NULL_H

#include "nodes/pg_list.h"

#include "command/command.h"

/* Options of the command (command/ddl_option.h), from version 6 on: the origin's constraints before and after it. */
#define PAXOS_OPTION_NOT_NULL_BEFORE "not null before"
#define PAXOS_OPTION_NOT_NULL_AFTER "not null after"

/* The origin's major version of PostgreSQL, if that is below 18. */
#define PAXOS_OPTION_POSTGRES "postgres"

/* The table in schema paxos that lists the holders whose constraints no command has described yet. */
#define PAXOS_UNCHECKED_NOT_NULL "unchecked_not_null"

/* The command's tables, or the object that it changes, as ObjectAddress *.  One that is gone has InvalidOid. */
extern List *paxos_not_null_holders(const PaxosDdlOp *op);

/* The value of one of the first two options, from the catalogs; NULL if there are no constraints. */
extern char *paxos_not_null_describe(const PaxosDdlOp *op);

/* When the command has its locks, and when it has been executed.  'number' is that of what it creates. */
extern void paxos_not_null_before(const PaxosDdlOp *op);
extern void paxos_not_null_after(const PaxosDdlOp *op, int64 number);

#endif /* PAXOS_DDL_APPLY_NOT_NULL_H */
