/*
 * apply.h
 *	  ALTER SEQUENCE, and numbers behind which all nodes go on, at the slot.
 */
#ifndef PAXOS_SEQUENCES_APPLY_H
#define PAXOS_SEQUENCES_APPLY_H

#include "nodes/nodes.h"
#include "nodes/parsenodes.h"
#include "nodes/pg_list.h"

#include "command/command.h"

/* Is one of the options one that the sequence of a column may have? */
extern bool paxos_sequence_has_options(const List *options);

/* Alters, renames, comments on or drops a column's sequence at the slot; false: the statement is another one. */
extern bool paxos_sequence_apply(Node *stmt, Oid table);

/* Before ALTER COLUMN ... TYPE, which gives the sequence of an identity the new type, too. */
extern void paxos_sequence_prepare_type(Oid table, const AlterTableCmd *cmd);

/* If it is GRANT ... ON SEQUENCE, put the sequence in the place of the column that names it. */
extern void paxos_sequence_bind_grant(GrantStmt *stmt, Oid table);

/* PAXOS_DDL_RAISE; everything is locked, and as it was. */
extern void paxos_setval_apply(const PaxosDdlOp *op);

#endif /* PAXOS_SEQUENCES_APPLY_H */
