/*
 * alter.h
 *	  Statements that change the definition of consensus tables, or say something about
 *	  them, at their slot (protocol.md § 6).
 */
#ifndef PAXOS_DDL_APPLY_ALTER_H
#define PAXOS_DDL_APPLY_ALTER_H

#include "nodes/parsenodes.h"
#include "nodes/pg_list.h"

#include "command/command.h"

/*
 * Statements that change definitions, or say something about them (ddl/apply/alter.c).
 * Returns the tables at the other ends of foreign keys that may have ended.
 */
extern List *paxos_alter_apply(const PaxosDdlOp *op);

/* Is the constraint of this name, if there is one, a foreign key (ddl/origin/alter.c)? */
extern bool paxos_is_foreign_key(Oid table, const char *name);

/* ENABLE or DISABLE TRIGGER? */
extern bool paxos_switches_trigger(const AlterTableCmd *cmd);

/* Statements of a command with PAXOS_DDL_TREE; 'made': the table that it has just made. */
extern List *paxos_alter_run(const PaxosDdlOp *op, List *statements, Oid made);

/* Before SET SCHEMA: the names that each node has chosen by itself give way. */
extern void paxos_alter_make_way(Oid table, Oid nsp);

/* Only the statements, on one table, for a rehearsal. */
extern void paxos_alter_run_on(const PaxosDdlOp *op, Oid table);

/* Do these clauses of ALTER TABLE drop the constraint? */
extern bool paxos_drops_constraint(List *cmds, const char *constraint);

/* And does that free its name among relations? */
extern bool paxos_drops_index_named(List *cmds, Oid table, const char *name);

#endif /* PAXOS_DDL_APPLY_ALTER_H */
