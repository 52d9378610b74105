/*
 * command_lock.h
 *	  The locks that accompany a table lock (session/command_lock.c).
 */
#ifndef PAXOS_SESSION_COMMAND_LOCK_H
#define PAXOS_SESSION_COMMAND_LOCK_H

#include "catalog/pg_class.h"
#include "miscadmin.h"
#include "storage/lock.h"

#include "command/command.h"

/* In pg_locks they are locks on the table as an object, with an objsubid that no column has. */
#define PaxosSetCommandLockTag(tag, relid) \
	SET_LOCKTAG_OBJECT(tag, MyDatabaseId, RelationRelationId, relid, 0x7FFF)
#define PaxosSetArbiterLockTag(tag, relid) \
	SET_LOCKTAG_OBJECT(tag, MyDatabaseId, RelationRelationId, relid, 0x7FFE)

/* The lock on an object or a name.  In pg_locks its classid is that of paxos.object. */
extern LOCKTAG paxos_object_lock_tag(int64 key);

/* Can this table, view or sequence be locked on all nodes?  'id' is its number in the cluster. */
extern bool paxos_is_lockable(int64 id);

/* The relation with that number on this node, or InvalidOid. */
extern Oid paxos_lockable_relid(int64 id);

/*
 * Takes the command lock of each table of a command, and returns the locks for
 * paxos_command_unlock().  After an error they are released like any other lock.  Meanwhile the
 * caller must not open these tables.
 */
extern List *paxos_command_lock(const PaxosCommand *command);
extern void paxos_command_unlock(List *locks);

#endif /* PAXOS_SESSION_COMMAND_LOCK_H */
