/*
 * owned_apply.h
 *	  OWNED BY of sequences that are replicated objects (sequences/owned_apply.c).
 */
#ifndef PAXOS_SEQUENCES_OWNED_APPLY_H
#define PAXOS_SEQUENCES_OWNED_APPLY_H

#include "nodes/parsenodes.h"

#include "command/command.h"

/* The argument of ALTER SEQUENCE ... OWNED BY.  NIL for any other statement. */
extern List *paxos_owned_by_statement(const Node *stmt);

/* Executes that statement of a command, whose first table is the new owner.  'checking': only look for obstacles. */
extern void paxos_owned_by_apply(const PaxosDdlOp *op, const List *names, Oid sequence,
								 bool checking);

/* Before all consensus tables are dropped: their sequences that are objects remain. */
extern void paxos_owned_by_release_all(void);

/* The statement of a snapshot, when the tables are in their places. */
extern void paxos_owned_by_load(const AlterSeqStmt *stmt);

/* Around ALTER TABLE.  A sequence that has followed its table to another owner or schema counts as changed. */
extern List *paxos_owned_by_remember(const PaxosDdlOp *op);
extern void paxos_owned_by_note_changes(const List *remembered, int64 number);

#endif /* PAXOS_SEQUENCES_OWNED_APPLY_H */
