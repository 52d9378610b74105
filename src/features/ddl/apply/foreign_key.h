/*
 * foreign_key.h
 *	  Foreign keys between consensus tables at the slot.
 */
#ifndef PAXOS_DDL_APPLY_FOREIGN_KEY_H
#define PAXOS_DDL_APPLY_FOREIGN_KEY_H

#include "nodes/nodes.h"
#include "nodes/pg_list.h"

#include "command/command.h"

/* The same at the slot. */
extern void paxos_fkey_apply_alter(const PaxosDdlOp *op);

/* Carries out one of these statements at the slot; false: it is something else. */
extern bool paxos_fkey_apply_clause(const PaxosDdlOp *op, Node *stmt);

/* The last DDL on each table that a CREATE TABLE refers to, as text. */
extern char *paxos_fkey_parents_altered(const PaxosDdlOp *op);

/*
 * Are they still those whose columns and privileges the origin has checked?  For a step of a transaction only the origin
 * asks, before and after it has locked the tables.
 */
extern bool paxos_fkey_parents_unaltered(const PaxosDdlOp *op);

/* Raises 40001 if not. */
extern void paxos_fkey_require_parents_unaltered(const PaxosDdlOp *op);

/* At the slot: carry these statements (of RawStmt) out on the table just made. */
extern void paxos_fkey_apply(const PaxosDdlOp *op, List *statements, Oid relid);

/*
 * For a snapshot: if the statement adds a foreign key, execute it without validating the rows, which the other
 * node has done, and return true.  Validation could run a user's cast as a superuser.
 */
extern bool paxos_fkey_restore(Node *stmt, const char *sql);

/* 2BP01 if a table that stays refers to one of these; Invalid ones are passed over. */
extern void paxos_fkey_check_drop(const Oid *relids, int n, bool at_slot);

/* The same if a foreign key needs this index of the table referred to. */
extern void paxos_fkey_check_drop_index(Oid table, Oid index, bool at_slot);

/* Is it an ALTER TABLE that adds one, and does nothing else? */
extern bool paxos_adds_foreign_key(Node *stmt);

/*
 * Before and after a statement about the table, so that the foreign keys that ALTER COLUMN ... TYPE creates again get the same
 * index on all nodes.  The former raises 0A000 if that is not possible.
 */
extern List *paxos_fkey_remember_indexes(const Node *stmt, Oid table);
extern void paxos_fkey_choose_indexes(const List *remembered);

#endif /* PAXOS_DDL_APPLY_FOREIGN_KEY_H */
