/*
 * clauses.h
 *	  Clauses of CREATE TABLE and of constraints that consensus tables do not have.
 */
#ifndef PAXOS_DDL_ORIGIN_CLAUSES_H
#define PAXOS_DDL_ORIGIN_CLAUSES_H

#include "nodes/parsenodes.h"
#include "nodes/pg_list.h"

#include "base/utility.h"

/*
 * 0A000 for what constraints, or CREATE TABLE, cannot say of a consensus table, as far as it
 * can be seen before it is tried.  partition: of a consensus table.
 */
extern void paxos_ddl_check_constraint_clauses(List *constraints);
extern void paxos_ddl_check_create_clauses(CreateStmt *stmt, bool partition);

/* The same for a tablespace other than the database's default.  NULL stands for default_tablespace. */
extern void paxos_ddl_check_tablespace(const char *name);

/* The same for CREATE TABLE AS, which creates its table in schema 'nsp'. */
extern void paxos_ddl_check_into(const IntoClause *into, Oid nsp);

#endif /* PAXOS_DDL_ORIGIN_CLAUSES_H */
