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
 * Before the clauses, which are changed, are tried on the copy: names are chosen and
 * conversions looked at, which can set PAXOS_DDL_EMPTY.  Returns, for each clause, its USING
 * written down, or NULL.
 */
extern char **paxos_alter_prepare(PaxosAlter *s, Oid copy, List *cmds);

/*
 * After the trial, and with the session's settings: computes the defaults of new columns for the existing rows.  That
 * runs users' functions, so it is kept apart from writing the clauses down.
 */
extern void paxos_alter_compute_defaults(PaxosAlter *s, List *cmds, Oid copy);

/*
 * All clauses, from what the trial made of the copy, to s->sql; nothing, if there is nothing
 * to do.  before: the constraints that it had; below: the table and all its partitions;
 * indexes: what paxos_partition_indexes() found of those.
 */
extern void paxos_deparse_alter(PaxosAlter *s, AlterTableStmt *stmt, Oid copy, char **using,
								List *before, List *below, List *indexes);

/* What SET STATISTICS says; -1: DEFAULT. */
extern int paxos_alter_statistics_target(const AlterTableCmd *cmd);

/* "(name = value, ...)" of options, or their names (ddl/origin/alter_clauses.c). */
extern void paxos_deparse_options(StringInfo out, List *options, bool values);

#endif /* PAXOS_DDL_ORIGIN_ALTER_CLAUSES_H */
