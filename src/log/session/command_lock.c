/*
 * command_lock.c
 *	  The lock that a session holds on a table while its command is in the log.
 *
 * A session releases its table locks before it waits for a keyed operation or for DDL, because the
 * learner may need them for an earlier slot.  LOCK TABLE would not see such a writer.  It would go
 * ahead, the command would reach its slot, and the learner would cancel the holder of the lock.
 *
 * So the session holds the table's command lock instead, which the learner never takes.  Whoever
 * locks a table on all nodes takes the command lock next, in the same mode, and thereby waits for the
 * commands in progress.
 *
 * No state.
 */
#include "postgres.h"

#include "session/command_lock.h"
#include "tables/number.h"
#include "tables/object.h"
#include "tables/table.h"

typedef struct CommandLock
{
	LOCKTAG tag;
	LOCKMODE mode;
} CommandLock;

/* Leases and advisory locks must never wait for a table lock.  A new table is not known elsewhere. */
bool
paxos_is_lockable(int64 id)
{
	return id != 0 && (id == PAXOS_KV_TABLE_ID || !PaxosTableIsOwn(id)) &&
		   !paxos_number_is_open(id);
}

Oid
paxos_lockable_relid(int64 id)
{
	Oid relid = paxos_table_relid(id);
	ObjectAddress object;
	int64 altered;

	if (!OidIsValid(relid) && paxos_object_of_id(id, &object, &altered) &&
		object.classId == RelationRelationId)
		return object.objectId;
	return relid;
}

LOCKTAG
paxos_object_lock_tag(int64 key)
{
	LOCKTAG tag;

	SET_LOCKTAG_OBJECT(tag, MyDatabaseId, paxos_internal_relid("object"), (uint32) key,
					   (uint16) ((uint64) key >> 32));
	return tag;
}

static List *
lock_table(List *locks, int64 table_id, LOCKMODE mode)
{
	Oid relid = paxos_is_lockable(table_id) ? paxos_table_relid(table_id) : InvalidOid;
	CommandLock *lock;

	if (!OidIsValid(relid))
		return locks;
	lock = palloc(sizeof(CommandLock));
	PaxosSetCommandLockTag(lock->tag, relid);
	lock->mode = mode;
	(void) LockAcquire(&lock->tag, mode, false, false);
	return lappend(locks, lock);
}

static List *
lock_list(List *locks, const PaxosKeyedList *list)
{
	for (int i = 0; i < list->n; i++)
	{
		const PaxosKeyedOp *op = &list->ops[i];

		if (i == 0 || op->table_id != op[-1].table_id ||
			PaxosVerbWrites(op->verb) != PaxosVerbWrites(op[-1].verb))
			locks = lock_table(locks, op->table_id, PaxosVerbLockMode(op->verb));
	}
	return locks;
}

List *
paxos_command_lock(const PaxosCommand *command)
{
	List *locks = NIL;

	switch (command->kind)
	{
		case PAXOS_COMMAND_KEYED:
			return lock_table(NIL, command->u.keyed.table_id,
							  PaxosVerbLockMode(command->u.keyed.verb));
		case PAXOS_COMMAND_VERIFY:
			return lock_table(NIL, command->u.verify.table_id, AccessShareLock);
		case PAXOS_COMMAND_LIST:
			return lock_list(NIL, &command->u.list);
		case PAXOS_COMMAND_TXN:
			locks = lock_list(locks, &command->u.txn.comparisons);
			locks = lock_list(locks, &command->u.txn.then_ops);
			return lock_list(locks, &command->u.txn.else_ops);
		case PAXOS_COMMAND_DDL:
			for (int i = 0; i < command->u.ddl.n_tables; i++)
				locks = lock_table(locks, command->u.ddl.table_ids[i], AccessShareLock);
			return locks;
		default:
			return NIL; /* a session with a write set keeps its table locks */
	}
}

void
paxos_command_unlock(List *locks)
{
	ListCell *lc;

	foreach (lc, locks)
	{
		const CommandLock *lock = lfirst(lc);

		(void) LockRelease(&lock->tag, lock->mode, false);
	}
	list_free_deep(locks);
}
