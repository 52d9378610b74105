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

/*
 * In a trial: the foreign keys of a CREATE TABLE, which is changed, refer to empty
 * copies.  Errors where they may not refer.  What it returns is for _write(): that appends
 * to op->sql the statements that add the keys of the table tried, sets op->table_ids,
 * and drops the copies.
 */
extern List *paxos_fkey_divert(CreateStmt *stmt, const char *schema);
extern void paxos_deparse_fkeys(PaxosDdlOp *op, Oid relid, List *parents);

/* The constraints of a column, or one of a table, without foreign keys. */
extern List *paxos_fkey_leave_out(List *constraints);

/*
 * ALTER TABLE that adds one foreign key, or drops one, and does nothing else, on this
 * consensus table.  False: it is something else.
 */
extern bool paxos_fkey_alter(PaxosUtility *u, AlterTableStmt *stmt, Oid table, bool *done);

/*
 * Does ALTER TABLE add a foreign key, in any of its clauses?  In a trial on a copy: those of a
 * statement that is changed refer to empty copies, as above; and, tried, they are taken from the
 * copy and written down, "; ..." each, with the tables that they refer to in 'op'.
 */
extern bool paxos_fkey_among(AlterTableStmt *stmt);
extern List *paxos_fkey_divert_clauses(AlterTableStmt *stmt, Oid table, Oid copy);
extern char *paxos_deparse_fkey_clauses(PaxosDdlOp *op, Oid table, Oid copy, List *parents);

/*
 * In a trial of ALTER TABLE, on a copy without foreign keys that has been altered: could
 * the table's keep their columns?  PostgreSQL's error if not.
 */
extern void paxos_fkey_try(Oid table, Oid copy, List *cmds);

/* 0A000 if the name is that of a key to a single partition, which has another name on other nodes. */
extern void paxos_fkey_refuse_derived(Oid table, const char *name);

#endif /* PAXOS_DDL_ORIGIN_FOREIGN_KEY_H */
