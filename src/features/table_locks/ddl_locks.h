/*
 * ddl_locks.h
 *	  Which table locks a DDL command needs (table_locks/ddl_locks.c).
 */
#ifndef PAXOS_TABLE_LOCKS_DDL_LOCKS_H
#define PAXOS_TABLE_LOCKS_DDL_LOCKS_H

#include "nodes/pg_list.h"
#include "storage/lockdefs.h"

#include "command/command.h"

typedef struct PaxosDdlLock
{
	Oid relid;
	LOCKMODE mode;
} PaxosDdlLock;

/* The locks on tables, views and sequences that the command takes, from SHARE UPDATE EXCLUSIVE upward. */
extern List *paxos_ddl_locks(const PaxosDdlOp *op);

/* The OIDs of the tables with whose writers it conflicts in certification. */
extern List *paxos_ddl_certified_tables(const PaxosDdlOp *op);

/* The mode for the table at that position of op->table_ids. */
extern LOCKMODE paxos_ddl_lock_mode(const PaxosDdlOp *op, int position);

/* For a command of kind ALTER: the mode for the tables that it alters. */
extern LOCKMODE paxos_alter_lock_mode(const PaxosDdlOp *op);

/* Locks the indexes and sequences of a table, as far as these statements may need them exclusively. */
extern void paxos_alter_lock_parts(List *statements, Oid relid);

/* Can the statement drop or rebuild a foreign key, and so need the table at its other end? */
extern bool paxos_alter_needs_partners(const Node *stmt);

/* The mode in which a statement on 'table' locks those partners; or NoLock. */
extern LOCKMODE paxos_alter_partner_mode(const Node *stmt, Oid table);

/* The OIDs of the partners that the command locks exclusively, without its own tables. */
extern List *paxos_ddl_exclusive_partners(const PaxosDdlOp *op);

/* Is the command's table at that position listed only because it gets or keeps the triggers of a foreign key? */
extern bool paxos_ddl_only_refers_to(const PaxosDdlOp *op, int position);

#endif /* PAXOS_TABLE_LOCKS_DDL_LOCKS_H */
