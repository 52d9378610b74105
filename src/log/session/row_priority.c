/*
 * row_priority.c
 *	  The learner gets a row before sessions that come later.
 *
 * PostgreSQL grants a shared row lock even if somebody waits for an exclusive one.  With enough short transactions, such as
 * inserts that refer to the row, new holders come faster than the learner cancels them.  So it makes them wait for an object
 * lock.  That lock covers the table, because an older version of the row leads to the same one.  Unlike a table lock, it has no
 * holders that would have to be canceled.
 *
 * State: the table, in shared memory, so that sessions usually need no lock.  It does no harm if an error leaves it there.
 */
#include "postgres.h"

#include "catalog/pg_class.h"
#include "miscadmin.h"
#include "storage/lock.h"

#include "base/shmem.h"
#include "base/stand_aside.h"
#include "session/row_priority.h"

/* No column has this number.  session/command_lock.h uses the higher ones. */
#define PRIORITY_SUB_ID 0x7FFD

static LOCKTAG
tag_of(Oid relid)
{
	LOCKTAG tag;

	SET_LOCKTAG_OBJECT(tag, MyDatabaseId, RelationRelationId, relid, PRIORITY_SUB_ID);
	return tag;
}

void
paxos_row_priority_begin(Oid relid)
{
	LOCKTAG tag = tag_of(relid);

	(void) LockAcquire(&tag, ExclusiveLock, false, false);
	pg_atomic_write_u32(&paxos_shared->priority_table, relid);
}

void
paxos_row_priority_end(Oid relid)
{
	LOCKTAG tag = tag_of(relid);

	pg_atomic_write_u32(&paxos_shared->priority_table, InvalidOid);
	(void) LockRelease(&tag, ExclusiveLock, false);
}

void
paxos_row_priority_wait(Oid relid)
{
	LOCKTAG tag;

	if (paxos_applying || paxos_shared == NULL ||
		pg_atomic_read_u32(&paxos_shared->priority_table) != relid)
		return;
	tag = tag_of(relid);
	(void) LockAcquire(&tag, ShareLock, false, false);
	(void) LockRelease(&tag, ShareLock, false);
}
