/*
 * object_lock.h
 *	  Cluster-wide locks on objects that are no tables, and on new names (table_locks/object_lock.c).
 */
#ifndef PAXOS_TABLE_LOCKS_OBJECT_LOCK_H
#define PAXOS_TABLE_LOCKS_OBJECT_LOCK_H

#include "catalog/objectaddress.h"
#include "storage/lockdefs.h"

#include "command/command.h"
#include "roles/replicated.h"

/*
 * The next two do nothing unless paxos.row_locks is cluster, and return whether they have taken a lock that the
 * transaction did not have.  If so, and with 'in_transaction', this node has applied what the former holders
 * have committed.
 */

/* The locks of a command whose trial has checked the privileges. */
extern bool paxos_lock_objects_of_ddl(const PaxosDdlOp *op, bool in_transaction);

/* The exclusive lock on an object, if the current user has the privileges of its owner. */
extern bool paxos_lock_own_object(const ObjectAddress *object, bool in_transaction);

/* Locks the name of a new extension, and waits for what former holders have committed. */
extern void paxos_lock_extension_name(const char *name);

/* Locks a role, or with NULL the database's settings and privileges, and waits for what former holders have committed. */
extern void paxos_lock_role_name(const char *name, PaxosRolePart part, LOCKMODE mode);

#endif /* PAXOS_TABLE_LOCKS_OBJECT_LOCK_H */
