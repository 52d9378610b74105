/*
 * partition_tree.h
 *	  The hierarchy that a table is part of, by partitioning or inheritance: a definition may concern all of it.
 */
#ifndef PAXOS_DDL_ORIGIN_PARTITION_TREE_H
#define PAXOS_DDL_ORIGIN_PARTITION_TREE_H

#include "nodes/pg_list.h"

#include "command/command.h"
#include "ddl/trial/effect.h"

/* Is it partitioned, or has it parents or children? */
extern bool paxos_in_tree(Oid relid);

/* The partitioned table at the top of its tree; itself, if it is no partition. */
extern Oid paxos_tree_top(Oid relid);

/* The tables above the first of these, locked ACCESS SHARE, followed by these. */
extern List *paxos_tree_with_above(const List *relids);

/* In a trial, before and after the statement: the rules of ddl/deparse/table_rules.h for each of these locked tables. */
extern List *paxos_tree_suspects(const List *relids);
extern void paxos_tree_check(PaxosDdlOp *op, const List *relids, const List *suspects);

/*
 * The statement is about this table as it is now, and about what is below it; to be
 * called when nothing of the table has been looked at yet, or all is locked.
 */
extern void paxos_tree_add(PaxosDdlOp *op, Oid relid, bool below);

/* And about the tables that have lost a column, an index or a default in a trial, which has ended. */
extern void paxos_tree_add_dropped(PaxosDdlOp *op, const PaxosEffect *effect);

/* 0A000 if one of the statement's tables belongs to somebody else. */
extern void paxos_tree_check_owners(const PaxosDdlOp *op, Oid owner);

/* Does the role own the table and all below it?  If not, a superuser's ALTER TABLE is executed as a superuser. */
extern bool paxos_tree_has_owner(Oid relid, Oid role);

/* The tables of which it is a partition; the first of them, or InvalidOid. */
extern List *paxos_tree_above(Oid relid);
extern Oid paxos_tree_parent(Oid relid);

/* How large it is, with those below it. */
extern int64 paxos_tree_bytes(Oid relid);

#endif /* PAXOS_DDL_ORIGIN_PARTITION_TREE_H */
