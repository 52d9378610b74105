/*
 * pending_index.h
 *	  Pending indexes in the learner (apply/pending_index.c).
 */
#ifndef PAXOS_APPLY_PENDING_INDEX_H
#define PAXOS_APPLY_PENDING_INDEX_H

#include "access/tableam.h"

#include "apply/open_table.h"
#include "base/compat.h"
#include "command/command.h"

/* ---- rows ---- */

/* Moves the table's pending indexes from t->result, where they have just been opened, to t->pending. */
extern void paxos_pending_set_apart(PaxosApplyTable *t);
extern void paxos_pending_close(PaxosApplyTable *t);

/* Adds a row that has been stored to those indexes. */
extern void paxos_pending_insert(PaxosApply *apply, PaxosApplyTable *t, TupleTableSlot *row,
								 bool update, PaxosUpdateIndexes which);

/* Has that raised an error, and the index not been given up yet? */
extern bool paxos_pending_failed(void);

/* INDEX_ATTR_BITMAP_KEY as it is on a node without pending indexes. */
extern Bitmapset *paxos_key_columns_without_pending(Relation rel);

/* ---- DDL ---- */

/* Drops the pending indexes that could change the outcome of this command, which has locked its tables. */
extern void paxos_pending_make_way(const PaxosDdlOp *op);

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

/* DROP INDEX: if the command allows it, makes the index pending and returns true. */
extern bool paxos_pending_retire(const PaxosDdlOp *op, Oid table, Oid index);

/* ---- between slots ---- */

/* Takes the next step in dropping those that nobody needs.  Call it before a slot is retried. */
extern void paxos_pending_clean_up(void);

/* Should that be called again soon? */
extern bool paxos_pending_exist(void);

#endif /* PAXOS_APPLY_PENDING_INDEX_H */
