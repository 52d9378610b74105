/*
 * alter_clauses.h
 *	  How the clauses of ALTER TABLE are written down, so that they mean the same at their slot
 *	  on every node.
 */
#ifndef PAXOS_DDL_ORIGIN_ALTER_CLAUSES_H
#define PAXOS_DDL_ORIGIN_ALTER_CLAUSES_H

#include "lib/stringinfo.h"
#include "nodes/parsenodes.h"
#include "nodes/pg_list.h"

#include "ddl/origin/statement.h"

/*
 * In a trial, before the statement is executed: examines its conversions, which can set PAXOS_DDL_EMPTY.  Returns, for each
 * clause, its USING written down, or NULL.
 */
extern char **paxos_alter_prepare(PaxosAlter *s, List *cmds);

/*
 * After the statement, and with the session's settings: computes the defaults of new columns for the existing rows.  That
 * runs users' functions, so it is kept apart from writing the clauses down.
 */
extern void paxos_alter_compute_defaults(PaxosAlter *s);

/* Then: all clauses except new foreign keys, to s->sql; nothing, if there is nothing to do.  'below' begins with the table. */
extern void paxos_deparse_alter(PaxosAlter *s, const AlterTableStmt *stmt, char **using,
								List *below);

/* What SET STATISTICS says; -1: DEFAULT. */
extern int paxos_alter_statistics_target(const AlterTableCmd *cmd);

/* "(name = value, ...)" of options, or their names (ddl/origin/alter_clauses.c). */
extern void paxos_deparse_options(StringInfo out, List *options, bool values);

#endif /* PAXOS_DDL_ORIGIN_ALTER_CLAUSES_H */
