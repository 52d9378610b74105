/*
 * pending_apply.h
 *	  Pending indexes in the learner (indexes/pending_apply.c).
 */
#ifndef PAXOS_INDEXES_PENDING_APPLY_H
#define PAXOS_INDEXES_PENDING_APPLY_H

#include "command/command.h"

/* ---- DDL ---- */

/* Drops the pending indexes that could change the outcome of this command, which has locked its tables. */
extern void paxos_pending_make_way(const PaxosDdlOp *op);

/* Likewise in a trial: those of a table and its children, and those that use objects which the statement could drop. */
extern void paxos_pending_leave_table(Oid table);
extern void paxos_pending_leave_objects(bool of_extensions);

/*
 * Before a command, and after it has failed and been rolled back.  If a builder has created an index in its way
 * meanwhile, the error may be this node's alone, and the slot must be retried.
 */
extern void paxos_pending_begin_command(void);
extern bool paxos_pending_came_meanwhile(const PaxosDdlOp *op);

/* Renames the pending index that has this name, if there is one. */
extern void paxos_pending_free_name(const char *name, Oid nsp);

/* CREATE INDEX: if this node has built the index already, gives it its name and returns true. */
extern bool paxos_pending_adopt(const PaxosDdlOp *op, Oid table, const char *name);

/* DROP INDEX: if the command allows it and the table is in use, makes the index pending and returns true. */
extern bool paxos_pending_retire(const PaxosDdlOp *op, Oid table, Oid index);

/* ---- between slots ---- */

/* Takes the next step in dropping those that nobody needs.  Call it before a slot is retried. */
extern void paxos_pending_clean_up(void);

/* Should that be called again soon? */
extern bool paxos_pending_exist(void);

#endif /* PAXOS_INDEXES_PENDING_APPLY_H */
