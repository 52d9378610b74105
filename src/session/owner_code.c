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
#include "parser/analyze.h"
#include "port/atomics.h"
#include "storage/shmem.h"
#include "tcop/utility.h"
#include "utils/hsearch.h"

#include "base/compat.h"
#include "base/stand_aside.h"
#include "session/owner_code.h"

static ProcessUtility_hook_type previous_utility = NULL;
static object_access_hook_type previous_access = NULL;
static post_parse_analyze_hook_type previous_analyze = NULL;
static ExecutorStart_hook_type previous_start = NULL;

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

static inline void
note_code(void)
{
	if (unlikely(in_maintenance || looks_again || IsParallelWorker()))
		mark_code();
}

static void
object_access(ObjectAccessType access, Oid class_id, Oid object_id, int sub_id, void *arg)
{
	if (previous_access != NULL)
		previous_access(access, class_id, object_id, sub_id, arg);
	if (access == OAT_FUNCTION_EXECUTE)
		note_code();
}

static void
analyze(ParseState *pstate, Query *query, JumbleState *jstate)
{
	note_code();
	if (previous_analyze != NULL)
		previous_analyze(pstate, query, jstate);
}

static void
start(QueryDesc *query, int flags)
{
	note_code();
	previous_start(query, flags);
}

static void
utility(PlannedStmt *pstmt, const char *query_string, bool read_only_tree,
		ProcessUtilityContext context, ParamListInfo params, QueryEnvironment *query_env,
		DestReceiver *dest, QueryCompletion *qc)
{
	const Node *stmt = pstmt->utilityStmt;
	bool outer = in_maintenance;

	/* What a learner builds is verified.  A node's connection that acts for a role must not be spared either. */
	bool maintains =
		!paxos_applying &&
		(IsA(stmt, VacuumStmt) || IsA(stmt, ClusterStmt) || IsA(stmt, ReindexStmt) ||
		 IsA(stmt, IndexStmt) || IsA(stmt, RefreshMatViewStmt) || OidIsValid(paxos_installing_for));

	note_code();
	if (maintains && !outer && !is_marked())
		remember_own_locks();
	in_maintenance |= maintains;
	PG_TRY();
	{
		previous_utility(pstmt, query_string, read_only_tree, context, params, query_env, dest, qc);
	}
	PG_FINALLY();
	{
		in_maintenance = outer;
	}
	PG_END_TRY();
}

void
paxos_owner_code_install_hooks(void)
{
	previous_utility = ProcessUtility_hook ? ProcessUtility_hook : standard_ProcessUtility;
	ProcessUtility_hook = utility;
	previous_access = object_access_hook;
	object_access_hook = object_access;
	previous_analyze = post_parse_analyze_hook;
	post_parse_analyze_hook = analyze;
	previous_start = ExecutorStart_hook ? ExecutorStart_hook : standard_ExecutorStart;
	ExecutorStart_hook = start;
	RegisterXactCallback(at_transaction_end, NULL);
}
