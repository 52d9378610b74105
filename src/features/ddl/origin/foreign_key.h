/*
 * foreign_key.h
 *	  Foreign keys between consensus tables, for the statements that make and drop
 *	  tables (ddl/origin/foreign_key.c).
 */
#ifndef PAXOS_DDL_ORIGIN_FOREIGN_KEY_H
#define PAXOS_DDL_ORIGIN_FOREIGN_KEY_H

#include "nodes/parsenodes.h"
#include "nodes/pg_list.h"

#include "base/utility.h"
#include "command/command.h"
#include "ddl/origin/statement.h"

/* The constraints of a column, or one of a table, without foreign keys. */
extern List *paxos_fkey_leave_out(List *constraints);

/* 0A000 if the name is that of a key to a single partition, which has another name on other nodes. */
extern void paxos_fkey_refuse_derived(Oid table, const char *name);
extern void paxos_fkey_check_drop_derived(Oid table, const char *name);

/* In the trial of CREATE TABLE: appends the statements that add its keys to op->sql, and sets op->table_ids. */
extern void paxos_deparse_fkeys(PaxosDdlOp *op, Oid relid);

/* In the trial of ALTER TABLE: checks the keys, and returns the statements that add the new ones.  The command gets the tables that they refer to. */
extern char *paxos_deparse_fkey_clauses(PaxosAlter *s, const AlterTableStmt *stmt,
										const List *below);

/* Does it add, alter or drop one foreign key, and do nothing else?  The second function then executes it. */
extern bool paxos_fkey_is_subject(const AlterTableStmt *stmt, Oid table);
extern bool paxos_fkey_alter(PaxosAlter *s, AlterTableStmt *stmt);

#endif /* PAXOS_DDL_ORIGIN_FOREIGN_KEY_H */
