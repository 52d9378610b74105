/*
 * owner_code.c
 *	  Whose code a maintenance command is running.
 *
 * ANALYZE and its kin evaluate a table's expressions as its owner.  That code can take locks, and must not be spared
 * because a superuser has issued the command (session/unblock.c, session/lock_space.c).  Its locks can last as long as the
 * transaction, so the mark does, too; or longer, while the session has other advisory locks than before.  The next process in
 * its place drops it with its login.  The lock table is the server's, so this works in every database.
 *
 * State: in shared memory, one role for each process, which it and its parallel workers write.
 */
#include "postgres.h"

#include "access/parallel.h"
#include "access/xact.h"
#include "catalog/objectaccess.h"
#include "executor/executor.h"
#include "miscadmin.h"
#include "port/atomics.h"
#include "storage/shmem.h"
#include "utils/hsearch.h"

#include "base/compat.h"
#include "base/flag.h"
#include "base/stand_aside.h"
#include "session/owner_code.h"

static pg_atomic_uint32 *owners = NULL;

static bool in_maintenance = false;
static bool looks_again = false;
static HTAB *own_locks = NULL; /* the tags of the advisory locks from before the mark */

Size
paxos_owner_code_shmem_size(void)
{
	return MAXALIGN(mul_size(sizeof(pg_atomic_uint32), MaxBackends));
}

void
paxos_owner_code_shmem_init(void)
{
	bool found;

	owners = ShmemInitStruct("paxos owner code", paxos_owner_code_shmem_size(), &found);
	for (int i = 0; i < MaxBackends && !found; i++)
		pg_atomic_init_u32(&owners[i], InvalidOid);
}

Oid
paxos_owner_code_of(const PGPROC *proc)
{
	ptrdiff_t number = proc - ProcGlobal->allProcs;

	return number < MaxBackends ? pg_atomic_read_u32(&owners[number]) : InvalidOid;
}

/* A parallel worker's locks count as its leader's. */
static pg_atomic_uint32 *
own_mark(void)
{
	return &owners[IsParallelWorker() ? MyProc->lockGroupLeader - ProcGlobal->allProcs
									  : PaxosMyProcNumber()];
}

static bool
is_marked(void)
{
	return OidIsValid(pg_atomic_read_u32(own_mark()));
}

static bool
look_up_locks_in(int partition, HASHACTION action)
{
	bool all_found = true;

#if PG_VERSION_NUM >= 160000
	dlist_iter iter;

	dlist_foreach (iter, &MyProc->myProcLocks[partition])
	{
		const PROCLOCK *held = dlist_container(PROCLOCK, procLink, iter.cur);
#else
	const SHM_QUEUE *all = &MyProc->myProcLocks[partition];

	for (const SHM_QUEUE *link = all->next; link != all; link = link->next)
	{
		const PROCLOCK *held =
			(const PROCLOCK *) ((const char *) link - offsetof(PROCLOCK, procLink));
#endif

		if (held->holdMask != 0 && LOCK_LOCKMETHOD(*held->tag.myLock) == USER_LOCKMETHOD &&
			(own_locks == NULL ||
			 hash_search(own_locks, &held->tag.myLock->tag, action, NULL) == NULL))
			all_found = false;
	}
	return all_found;
}

/*
 * Looks up each advisory lock of this session in own_locks, or enters it.  No hook sees all calls that take one.  The
 * planner makes some for its estimates.
 */
static bool
look_up_advisory_locks(HASHACTION action)
{
	bool all_found = true;

	for (int i = 0; i < NUM_LOCK_PARTITIONS; i++)
	{
		LWLockAcquire(LockHashPartitionLockByIndex(i), LW_SHARED);
		all_found &= look_up_locks_in(i, action);
		LWLockRelease(LockHashPartitionLockByIndex(i));
	}
	return all_found;
}

static void
remember_own_locks(void)
{
	HASHCTL ctl = {.keysize = sizeof(LOCKTAG), .entrysize = sizeof(LOCKTAG)};

	hash_destroy(own_locks);
	own_locks = NULL;
	own_locks = hash_create("paxos own advisory locks", 16, &ctl, HASH_ELEM | HASH_BLOBS);
	(void) look_up_advisory_locks(HASH_ENTER);
}

static void
drop_needless_mark(void)
{
	if (!IsParallelWorker() && is_marked() && look_up_advisory_locks(HASH_FIND))
		pg_atomic_write_u32(own_mark(), InvalidOid);
}

/* The transaction's own locks are released only afterwards, so the next statement looks again. */
static void
at_transaction_end(XactEvent event, void *arg)
{
	if ((event != XACT_EVENT_COMMIT && event != XACT_EVENT_ABORT && event != XACT_EVENT_PREPARE) ||
		!is_marked())
		return;
	drop_needless_mark();
	looks_again = true;
}

/*
 * Code takes locks with a function, a query or a utility statement.  The first role stays, because its code can call
 * another role's SECURITY DEFINER function.
 */
static void
mark_code(void)
{
	/* The learner has no role. */
	bool helps_client = IsParallelWorker() && OidIsValid(MyProc->lockGroupLeader->roleId);

	if (looks_again)
		drop_needless_mark();
	looks_again = false;
	if ((in_maintenance || helps_client) && InSecurityRestrictedOperation() && !is_marked() &&
		!superuser())
		pg_atomic_write_u32(own_mark(), GetUserId());
}

void
paxos_owner_code_note(void)
{
	if (unlikely(in_maintenance || looks_again || IsParallelWorker()))
		mark_code();
}

void
paxos_owner_code_access(ObjectAccessType access, Oid class_id, Oid object_id, int sub_id, void *arg)
{
	if (access == OAT_FUNCTION_EXECUTE)
		paxos_owner_code_note();
}

void
paxos_owner_code_start(PaxosExecutorCall *e)
{
	paxos_owner_code_note();
	paxos_executor_pass(e);
}

void
paxos_owner_code_utility(PaxosUtility *u)
{
	const Node *stmt = u->pstmt->utilityStmt;
	bool outer = in_maintenance;

	/* What a learner builds is verified.  A node's connection that acts for a role must not be spared either. */
	bool maintains =
		!paxos_applying &&
		(IsA(stmt, VacuumStmt) || IsA(stmt, ClusterStmt) || IsA(stmt, ReindexStmt) ||
		 IsA(stmt, IndexStmt) || IsA(stmt, RefreshMatViewStmt) || OidIsValid(paxos_installing_for));

	paxos_owner_code_note();
	if (maintains && !outer && !is_marked())
		remember_own_locks();
	PAXOS_WITH_FLAG(in_maintenance, outer || maintains, paxos_utility_pass(u));
}

void
paxos_owner_code_install(void)
{
	RegisterXactCallback(at_transaction_end, NULL);
}
