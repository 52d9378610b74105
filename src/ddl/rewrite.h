/*
 * rewrite.h
 *	  ALTER TABLE whose rows are computed on the origin (ddl/rewrite.c).
 */
#ifndef PAXOS_DDL_REWRITE_H
#define PAXOS_DDL_REWRITE_H

#include "ddl/statement.h"

/*
 * Was the statement written down for empty tables (PAXOS_DDL_EMPTY), or does it validate a constraint that only the
 * origin evaluates?  Then the second function replaces paxos_alter_send().
 */
extern bool paxos_alter_needs_origin(const PaxosAlter *s);
extern bool paxos_alter_rewrite(PaxosAlter *s, const AlterTableStmt *stmt);

#endif /* PAXOS_DDL_REWRITE_H */
