/*
 * partition_tree.h
 *	  The hierarchy that a table is part of, by partitioning or inheritance: a definition may concern all of it.
 */
#ifndef PAXOS_DDL_ORIGIN_PARTITION_TREE_H
#define PAXOS_DDL_ORIGIN_PARTITION_TREE_H

#include "nodes/pg_list.h"

#include "command/command.h"

/* Is it partitioned, or has it parents or children? */
extern bool paxos_in_tree(Oid relid);

/* The partitioned table at the top of its tree; itself, if it is no partition. */
extern Oid paxos_tree_top(Oid relid);

/* The tables above it, it, and those below it, in this order; locked ACCESS SHARE. */
extern List *paxos_tree_around(Oid relid);

/* The same, but of those below it only the default partition, with all below that. */
extern List *paxos_tree_around_default(Oid relid);

/* Of these it and those below it. */
extern List *paxos_tree_below(List *around, Oid relid);

/*
 * The statement is about this table as it is now, and about what is below it; to be
 * called when nothing of the table has been looked at yet, or all is locked.
 */
extern void paxos_tree_add(PaxosDdlOp *op, Oid relid, bool below);

/* And about the other tables that DROP ... CASCADE of these objects (ObjectAddress *) reaches. */
extern void paxos_tree_add_cascade(PaxosDdlOp *op, const List *objects);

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
