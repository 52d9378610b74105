/*
 * table_lock.c
 *	  Table locks on all nodes, for paxos.row_locks = cluster.
 *
 * Readers and writers lock a table on their own node only.  A statement that needs SHARE UPDATE
 * EXCLUSIVE or more takes that lock on every node, and so meets them wherever they are:
 *
 *	1. It takes the table's arbiter lock on the first node that responds.  Only such statements take
 *	   that lock.  Without it, two of them could each win on some nodes, and deadlock.
 *	2. It requests the table lock on all nodes at once, so that later sessions queue behind it
 *	   everywhere.  On the other nodes a proxy holds the lock (table_locks/proxy.c).
 *	3. It waits until this node has applied what the former holders have committed, and for those
 *	   that they have prepared.
 *
 * Until then the learners keep working on the table (table_locks/bypass.c).  When the transaction
 * ends, each proxy releases its locks as soon as its node has applied the result.
 *
 * A statement that needs many locks requests them in batches, and with NOWAIT.  A batch that is refused is released, and
 * made smaller.  So a session only ever queues for a single lock, while it holds those that precede it.
 *
 * An object that is no table has no readers or writers to meet, so its lock is taken at the arbiter
 * alone (table_locks/object_lock.c).
 *
 * These locks only make transactions wait.  Certification does not rely on them, so a node that is
 * unfit or does not respond is left out, and a lock that is lost costs a 40001 at worst.
 *
 * State: the locks of the current transaction.  VACUUM keeps one through all its transactions.
 */
#include "postgres.h"

#include "access/xact.h"
#include "access/xlog.h"
#include "catalog/dependency.h"
#include "catalog/pg_class.h"
#include "lib/stringinfo.h"
#include "storage/latch.h"
#include "storage/lmgr.h"
#include "storage/proc.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/resowner.h"

#include "base/compat.h"
#include "base/require.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "ddl/catalog/name_parts.h"
#include "replicated/pins.h"
#include "session/command_lock.h"
#include "session/fitness.h"
#include "session/wait.h"
#include "table_locks/bypass.h"
#include "table_locks/ddl_locks.h"
#include "table_locks/proxy_link.h"
#include "table_locks/table_lock.h"
#include "tables/object.h"
#include "tables/privileges.h"
#include "tables/table.h"
#include "writeset/capture.h"

/* Lets the request for which this one has stepped back reach the arbiter. */
#define REQUEUE_PAUSE_MS 10

/*
 * Two transactions that have both used a table, and both want to lock it, would requeue for ever, by turns.  The one
 * that came first may do so once more, so that the second fails, as in PostgreSQL.
 */
#define MAX_REQUEUES_OF_UPGRADE 2

typedef struct TableLock
{
	int64 id;  /* of an object lock: its key */
	Oid relid; /* of an object lock: InvalidOid */
	LOCKMODE mode;
	LOCKMODE arbiter_mode;
	LOCKMODE mode_elsewhere; /* on the other nodes */
	bool nowait;
	AttrNumber sequence_of; /* if not 0, relid is the sequence of this column of table 'id' */
	const char *what;       /* of an object lock, until it is granted */
	bool granted;
	bool shared; /* the learner may have got the table since */
	uint64 first_request;
	SubTransactionId subtransaction;
} TableLock;

static List *table_locks = NIL; /* in TopMemoryContext, oldest first */
static uint64 last_request = 0;

/* While it is set, the locks outlast commits. */
static Oid kept_table = InvalidOid;

bool
paxos_holds_locks_everywhere(void)
{
	return table_locks != NIL;
}

/* ------------------------------------------------------------------
 * Releasing
 * ------------------------------------------------------------------
 */

/* PostgreSQL releases the locks on this node. */
void
paxos_table_lock_release_all(SubTransactionId subtransaction)
{
	uint64 first = 0;
	bool used = false;

	while (table_locks != NIL &&
		   ((TableLock *) llast(table_locks))->subtransaction >= subtransaction)
	{
		TableLock *lock = llast(table_locks);

		first = lock->first_request;
		used |= lock->granted;
		table_locks = list_delete_last(table_locks);
		pfree(lock);
	}
	if (first != 0)
		paxos_link_release(first, used);
}

static void
hold_in_session(Oid relid, bool hold)
{
	LOCKTAG tags[2];

	SET_LOCKTAG_RELATION(tags[0], MyDatabaseId, relid);
	PaxosSetCommandLockTag(tags[1], relid);
	for (int i = 0; i < lengthof(tags); i++)
	{
		if (hold)
			(void) LockAcquire(&tags[i], AccessExclusiveLock, true, false);
		else
			(void) LockRelease(&tags[i], AccessExclusiveLock, true);
	}
}

/* No earlier, or the session would wait for its proxies during its turn. */
void
paxos_table_lock_after_locks(bool committed)
{
	if (committed && OidIsValid(kept_table))
		return;
	kept_table = InvalidOid; /* an abort releases session-level locks, too */
	if (table_locks != NIL)
		paxos_table_lock_release_all(TopSubTransactionId);
	paxos_link_end_transaction();
}

/* ------------------------------------------------------------------
 * Acquiring
 * ------------------------------------------------------------------
 */

static PaxosLockAnswer
lock_here(const LOCKTAG *tag, LOCKMODE mode, bool nowait)
{
	return LockAcquire(tag, mode, false, nowait) == LOCKACQUIRE_NOT_AVAIL ? PAXOS_LOCK_BUSY
																		  : PAXOS_LOCK_GRANTED;
}

static px_usec
lock_deadline(const TableLock *lock)
{
	return LockTimeout > 0 && !lock->nowait ? paxos_now_us() + (px_usec) LockTimeout * 1000 : 0;
}

/* 'locks' is a single lock or a batch, here and below.  The locks of a batch differ only in what they lock. */
static PaxosLockRequest
new_request(const List *locks, LOCKMODE mode, PaxosLockTarget target, bool nowait)
{
	const TableLock *first = linitial(locks);
	PaxosLockRequest request = {++last_request, first->id, mode,
								target,         nowait,    first->sequence_of};
	StringInfoData ids;
	StringInfoData columns;
	ListCell *lc;

	if (list_length(locks) == 1)
		return request;
	initStringInfo(&ids);
	initStringInfo(&columns);
	foreach (lc, locks)
	{
		const TableLock *lock = lfirst(lc);
		char before = lock == first ? '{' : ',';

		appendStringInfo(&ids, "%c" INT64_FORMAT, before, lock->id);
		appendStringInfo(&columns, "%c%d", before, lock->sequence_of);
	}
	appendStringInfoChar(&ids, '}');
	appendStringInfoChar(&columns, '}');
	request.relations = ids.data;
	request.sequences_of = columns.data;
	return request;
}

static PaxosLockAnswer
lock_arbiter_here(const List *locks, bool nowait)
{
	ListCell *lc;

	foreach (lc, locks)
	{
		const TableLock *lock = lfirst(lc);
		LOCKTAG tag;

		if (OidIsValid(lock->relid))
			PaxosSetArbiterLockTag(tag, lock->relid);
		else
			tag = paxos_object_lock_tag(lock->id);
		if (lock_here(&tag, lock->arbiter_mode, nowait) == PAXOS_LOCK_BUSY)
			return PAXOS_LOCK_BUSY;
	}
	return PAXOS_LOCK_GRANTED;
}

static PaxosLockAnswer
lock_at_arbiter(const List *locks, const px_node *nodes, int n, bool nowait)
{
	const TableLock *lock = linitial(locks);
	PaxosLockTarget target = OidIsValid(lock->relid) ? PAXOS_TARGET_ARBITER : PAXOS_TARGET_OBJECT;
	PaxosLockRequest request = new_request(locks, lock->arbiter_mode, target, nowait);

	if (list_length(locks) == 1)
		paxos_bypass_acquiring(lock->relid, lock->mode, true);
	for (int i = 0; i < n && nodes[i] != paxos_shared->node_id; i++)
	{
		PaxosLockAnswer answer;

		if (!paxos_link_request(nodes[i], &request))
			continue;
		answer = paxos_link_await(lock_deadline(lock));
		if (answer != PAXOS_LOCK_NO_TABLE)
			return answer;
	}
	return lock_arbiter_here(locks, nowait);
}

/* Lets the learner use the tables meanwhile, except under a lock that the transaction has already: it may have changed those. */
static void
admit_learner(const List *locks)
{
	const TableLock *first = linitial(locks);
	List *relids = NIL;
	ListCell *lc;

	foreach (lc, locks)
	{
		Oid relid = ((TableLock *) lfirst(lc))->relid;
		LOCKTAG tag;

		SET_LOCKTAG_RELATION(tag, MyDatabaseId, relid);
		if (!PaxosLockHeldByMe(&tag, first->mode))
			relids = lappend_oid(relids, relid);
	}
	if (list_length(locks) == 1)
		paxos_bypass_acquiring(first->relid, relids != NIL ? first->mode : NoLock, false);
	else
		paxos_bypass_acquiring_batch(relids, first->mode);
}

static PaxosLockAnswer
lock_tables_here(const List *locks, bool nowait)
{
	ListCell *lc;

	foreach (lc, locks)
	{
		const TableLock *lock = lfirst(lc);
		LOCKTAG tags[2];

		SET_LOCKTAG_RELATION(tags[0], MyDatabaseId, lock->relid);
		PaxosSetCommandLockTag(tags[1], lock->relid);
		for (int i = 0; i < lengthof(tags); i++)
		{
			if (lock_here(&tags[i], lock->mode, nowait) == PAXOS_LOCK_BUSY)
				return PAXOS_LOCK_BUSY;
		}
	}
	return PAXOS_LOCK_GRANTED;
}

static PaxosLockAnswer
lock_on_all_nodes(const List *locks, const px_node *nodes, int n, bool nowait)
{
	const TableLock *lock = linitial(locks);
	PaxosLockRequest request = new_request(locks, lock->mode_elsewhere, PAXOS_TARGET_TABLE, nowait);
	PaxosLockAnswer answer;
	px_usec deadline;

	admit_learner(locks);
	for (int i = 0; i < n; i++)
	{
		if (nodes[i] != paxos_shared->node_id)
			(void) paxos_link_request(nodes[i], &request);
	}
	deadline = lock_deadline(lock);

	paxos_bypass_allow_interrupt();
	answer = lock_tables_here(locks, nowait);
	(void) paxos_bypass_forbid_interrupt();

	if (answer == PAXOS_LOCK_GRANTED)
		answer = paxos_link_await(deadline);
	return answer == PAXOS_LOCK_NO_TABLE ? PAXOS_LOCK_GRANTED : answer;
}

/* If a node was left out, the learner may be in the middle of one of its transactions. */
static void
wait_for_learner(TableLock *lock)
{
	LOCKTAG tag;

	SET_LOCKTAG_RELATION(tag, MyDatabaseId, lock->relid);
	WaitForLockers(tag, lock->mode, false);
	AcceptInvalidationMessages();
	lock->shared = false;
}

/* The learners still share the lock, and so can commit them.  Returns false instead of a wait that is not allowed. */
static bool
wait_for_prepared(const TableLock *lock, bool nowait)
{
	px_usec waited_us = 0;
	px_slot blocker;

	while (lock->sequence_of == 0 &&
		   (blocker = paxos_pins_table_blocker(lock->id, lock->mode)) != 0)
	{
		if (nowait)
			return false;
		paxos_pins_await_lock(blocker, &waited_us);
	}
	return true;
}

/* 'came_first', unless NULL, is set to whether the arbiter lock was free. */
static PaxosLockAnswer
acquire(const List *locks, bool *came_first)
{
	const TableLock *first = linitial(locks);
	bool nowait = first->nowait || list_length(locks) > 1;
	px_node nodes[PX_MAX_MEMBERS];
	int n = paxos_link_members(nodes);
	PaxosLockAnswer answer = lock_at_arbiter(locks, nodes, n, nowait || came_first != NULL);
	ListCell *lc;

	if (came_first != NULL)
		*came_first = answer != PAXOS_LOCK_BUSY;
	if (answer == PAXOS_LOCK_BUSY && !nowait)
		answer = lock_at_arbiter(locks, nodes, n, false);
	if (answer != PAXOS_LOCK_GRANTED || !OidIsValid(first->relid))
		return answer;

	answer = lock_on_all_nodes(locks, nodes, n, nowait);
	if (answer != PAXOS_LOCK_GRANTED)
		return answer;
	(void) paxos_wait_read_index();
	foreach (lc, locks)
	{
		if (!wait_for_prepared(lfirst(lc), nowait))
			return PAXOS_LOCK_BUSY;
	}

	paxos_bypass_end();
	foreach (lc, locks)
		wait_for_learner(lfirst(lc));
	foreach (lc, locks)
		((TableLock *) lfirst(lc))->granted = true;
	return PAXOS_LOCK_GRANTED;
}

/* Returns the copies that the transaction keeps. */
static List *
remember(const List *wanted)
{
	List *copies = NIL;
	ListCell *lc;

	foreach (lc, wanted)
	{
		MemoryContext old = MemoryContextSwitchTo(TopMemoryContext);
		TableLock *lock = palloc(sizeof(TableLock));

		*lock = *(const TableLock *) lfirst(lc);
		lock->first_request = last_request + 1;
		lock->subtransaction = GetCurrentSubTransactionId();
		table_locks = lappend(table_locks, lock);
		MemoryContextSwitchTo(old);
		copies = lappend(copies, lock);
	}
	return copies;
}

/* One attempt, in a subtransaction, so that it gets all the locks on all nodes, or none. */
static PaxosLockAnswer
try_to_acquire(const List *wanted, bool *came_first)
{
	MemoryContext context = CurrentMemoryContext;
	ResourceOwner owner = CurrentResourceOwner;
	volatile PaxosLockAnswer answer = PAXOS_LOCK_CANCELED;
	ErrorData *volatile error = NULL;

	paxos_fitness_require();
	BeginInternalSubTransaction(NULL);
	MemoryContextSwitchTo(context);
	PG_TRY();
	{
		answer = acquire(remember(wanted), came_first);
	}
	PG_CATCH();
	{
		bool requeue = paxos_bypass_forbid_interrupt() == PAXOS_INTERRUPT_REQUEUE;

		MemoryContextSwitchTo(context);
		if (requeue && geterrcode() == ERRCODE_QUERY_CANCELED)
			answer = PAXOS_LOCK_REQUEUE;
		else
			error = CopyErrorData();
		FlushErrorState();
	}
	PG_END_TRY();
	if (answer == PAXOS_LOCK_GRANTED)
		ReleaseCurrentSubTransaction();
	else
		RollbackAndReleaseCurrentSubTransaction();
	paxos_bypass_end();
	MemoryContextSwitchTo(context);
	CurrentResourceOwner = owner;
	if (error != NULL)
		ReThrowError(error);
	return answer;
}

static bool
covers(LOCKMODE held, LOCKMODE wanted)
{
	return held == wanted || (held > wanted && held != ShareLock);
}

static bool
is_held(const TableLock *wanted)
{
	ListCell *lc;

	foreach (lc, table_locks)
	{
		const TableLock *lock = lfirst(lc);

		if (lock->relid == wanted->relid && lock->id == wanted->id &&
			covers(lock->mode, wanted->mode) && covers(lock->arbiter_mode, wanted->arbiter_mode) &&
			covers(lock->mode_elsewhere, wanted->mode_elsewhere))
			return true;
	}
	return false;
}

void
paxos_share_table_locks(LOCKMASK modes)
{
	ListCell *lc;

	foreach (lc, table_locks)
	{
		TableLock *lock = lfirst(lc);

		lock->shared |= (modes & LOCKBIT_ON(lock->mode)) != 0;
	}
	paxos_bypass_modes(modes);
}

/* The session is about to rely on a lock that it has kept from an earlier command. */
static void
reclaim(Oid relid)
{
	ListCell *lc;

	foreach (lc, table_locks)
	{
		TableLock *lock = lfirst(lc);

		if (lock->relid == relid && lock->shared)
			wait_for_learner(lock);
	}
}

static bool
is_upgrade(Oid relid)
{
	LOCKTAG tag;

	SET_LOCKTAG_RELATION(tag, MyDatabaseId, relid);
	for (LOCKMODE mode = AccessShareLock; mode <= MaxLockMode; mode++)
	{
		if (PaxosLockHeldByMe(&tag, mode))
			return true;
	}
	return false;
}

/* Finds out how other nodes know the relation. */
static void
identify(TableLock *lock)
{
	Oid table;
	int32 column;

	lock->id = paxos_table_id(lock->relid);
	if (lock->id == 0)
		lock->id = paxos_object_id(RelationRelationId, lock->relid);
	if (lock->id == 0 && get_rel_relkind(lock->relid) == RELKIND_SEQUENCE &&
		(sequenceIsOwned(lock->relid, DEPENDENCY_AUTO, &table, &column) ||
		 sequenceIsOwned(lock->relid, DEPENDENCY_INTERNAL, &table, &column)))
	{
		lock->id = paxos_table_id(table);
		lock->sequence_of = (AttrNumber) column;
	}
}

static void
report_refusal(PaxosLockAnswer answer, LOCKMODE mode, const char *what)
{
	if (answer == PAXOS_LOCK_BUSY)
		ereport(ERROR,
				(errcode(ERRCODE_LOCK_NOT_AVAILABLE), errmsg("could not obtain lock on %s", what)));
	if (answer == PAXOS_LOCK_DEADLOCK || answer == PAXOS_LOCK_REQUEUE)
		ereport(ERROR, (errcode(ERRCODE_T_R_DEADLOCK_DETECTED), errmsg("deadlock detected"),
						errdetail("Process %d waits for %s on %s on another node.", MyProcPid,
								  GetLockmodeName(DEFAULT_LOCKMETHOD, mode), what),
						errhint("The transaction might succeed if retried.")));
	ereport(ERROR, (errcode(ERRCODE_QUERY_CANCELED),
					errmsg("canceling statement due to a request on another node"),
					errdetail("The wait for the lock on %s was canceled there.", what)));
}

/* Does the transaction have to request it? */
static bool
is_missing(TableLock *wanted)
{
	if (!OidIsValid(wanted->relid))
		return !is_held(wanted);
	reclaim(wanted->relid);
	identify(wanted);
	return get_rel_relkind(wanted->relid) != '\0' && paxos_is_lockable(wanted->id) &&
		   !is_held(wanted);
}

/* Queues for a lock that is missing. */
static void
lock_one(TableLock *wanted)
{
	static uint32 wait_event = 0;
	Oid relid = wanted->relid;
	char *name = get_rel_name(relid);
	List *alone = list_make1(wanted);
	PaxosLockAnswer answer;
	int requeues = 0;
	bool came_first = false;

	if (OidIsValid(relid) && name == NULL)
		return;
	answer = try_to_acquire(alone, OidIsValid(relid) && is_upgrade(relid) ? &came_first : NULL);
	while (answer == PAXOS_LOCK_REQUEUE && OidIsValid(relid))
	{
		if (++requeues > MAX_REQUEUES_OF_UPGRADE + (came_first ? 1 : 0) && is_upgrade(relid))
			break;
		(void) WaitLatch(MyLatch, WL_TIMEOUT | WL_EXIT_ON_PM_DEATH, REQUEUE_PAUSE_MS,
						 paxos_wait_event(&wait_event, "PaxosTableLock"));
		CHECK_FOR_INTERRUPTS();
		answer = try_to_acquire(alone, NULL);
	}
	if (answer != PAXOS_LOCK_GRANTED)
		report_refusal(answer, wanted->mode,
					   OidIsValid(relid) ? psprintf("relation \"%s\"", name) : wanted->what);
}

/* A sequence is locked only after the rows of its table have been applied (table_locks/proxy.c). */
static bool
go_together(const TableLock *a, const TableLock *b)
{
	return a->mode == b->mode && a->arbiter_mode == b->arbiter_mode &&
		   (get_rel_relkind(a->relid) == RELKIND_SEQUENCE) ==
			   (get_rel_relkind(b->relid) == RELKIND_SEQUENCE);
}

/* The missing locks from '*position' on that fit into one batch.  Advances the position past them. */
static List *
next_batch(const List *wanted, int *position, int size)
{
	List *batch = NIL;

	for (; *position < list_length(wanted) && list_length(batch) < size; ++*position)
	{
		TableLock *lock = list_nth(wanted, *position);

		if (!is_missing(lock))
			continue;
		if (batch != NIL && !go_together(linitial(batch), lock))
			break;
		batch = lappend(batch, lock);
	}
	return batch;
}

/*
 * Takes the locks in their order.  They are all on relations, or all on objects.  Without 'may_queue', it stops at the first
 * that is not part of a batch.  Returns whether any lock is new to the transaction.
 */
static bool
lock_in_order(const List *wanted, bool may_queue)
{
	int before = list_length(table_locks);
	int size = PAXOS_LOCK_BATCH;
	int done = 0;

	while (done < list_length(wanted))
	{
		int next = done;
		List *batch = next_batch(wanted, &next, size);
		PaxosLockAnswer answer = PAXOS_LOCK_GRANTED;

		if (list_length(batch) > 1)
			answer = try_to_acquire(batch, NULL);
		else if (batch == NIL || !may_queue)
			break;
		else
			lock_one(linitial(batch));
		if (answer == PAXOS_LOCK_GRANTED)
		{
			done = next;
			size = Min(2 * size, PAXOS_LOCK_BATCH);
		}
		else
			size = Max(list_length(batch) / 4, 1);
	}
	return list_length(table_locks) > before;
}

static List *
want(List *wanted, TableLock lock)
{
	TableLock *copy = palloc(sizeof(TableLock));

	*copy = lock;
	return lappend(wanted, copy);
}

static List *
want_tables(const List *relids, LOCKMODE mode, LOCKMODE arbiter_mode, bool nowait)
{
	List *wanted = NIL;
	ListCell *lc;

	if (mode < ShareUpdateExclusiveLock || !paxos_locks_tables_everywhere())
		return NIL;
	foreach (lc, relids)
	{
		if (OidIsValid(lfirst_oid(lc)))
			wanted = want(wanted, (TableLock){0, lfirst_oid(lc), mode, arbiter_mode, mode, nowait});
	}
	return wanted;
}

void
paxos_lock_tables(const List *relids, LOCKMODE mode, bool nowait)
{
	(void) lock_in_order(want_tables(relids, mode, mode, nowait), true);
}

void
paxos_lock_table(Oid relid, LOCKMODE mode, bool nowait)
{
	paxos_lock_tables(list_make1_oid(relid), mode, nowait);
}

void
paxos_lock_tables_ahead(const List *relids, LOCKMODE mode)
{
	(void) lock_in_order(want_tables(relids, mode, mode, false), false);
}

/* Two CREATE INDEX on one table would both change its row in paxos.tables. */
static List *
want_for_ddl(const List *relids, LOCKMODE mode)
{
	return want_tables(relids, mode, mode == ShareLock ? ShareRowExclusiveLock : mode, false);
}

bool
paxos_lock_tables_for_ddl(const List *relids, LOCKMODE mode)
{
	return lock_in_order(want_for_ddl(relids, mode), true);
}

void
paxos_lock_to_rebuild(Oid relid, LOCKMODE mode)
{
	TableLock wanted = {0, relid, mode, Max(mode, ExclusiveLock), ExclusiveLock};

	(void) lock_in_order(list_make1(&wanted), true);
}

void
paxos_keep_lock_for_vacuum(Oid relid)
{
	ListCell *lc;

	foreach (lc, table_locks)
	{
		TableLock *lock = lfirst(lc);

		lock->subtransaction = TopSubTransactionId; /* the next transaction counts anew */
		if (lock->relid == relid && !OidIsValid(kept_table))
		{
			hold_in_session(relid, true);
			kept_table = relid;
		}
	}
}

void
paxos_vacuum_has_ended(void)
{
	if (OidIsValid(kept_table))
		hold_in_session(kept_table, false);
	kept_table = InvalidOid;
}

bool
paxos_lock_at_arbiter(const List *locks)
{
	List *wanted = NIL;
	ListCell *lc;

	foreach (lc, locks)
	{
		const PaxosObjectLock *lock = lfirst(lc);

		wanted = want(wanted, (TableLock){.id = lock->key,
										  .mode = lock->mode,
										  .arbiter_mode = lock->mode,
										  .what = lock->what});
	}
	return lock_in_order(wanted, true);
}

/*
 * The arbiter mode for a table that the command merely refers to, or NoLock.  It conflicts with other DDL on
 * the table, but not with its readers and writers.  Autocommit DDL on an object is simply tried again.
 */
static LOCKMODE
mode_of_reference(const PaxosDdlOp *op, bool in_transaction)
{
	if (op->kind == PAXOS_DDL_NOTE)
		return ShareUpdateExclusiveLock;
	if (in_transaction && (op->flags & PAXOS_DDL_VALUES) == 0 &&
		(op->kind == PAXOS_DDL_CREATE_OBJECT || op->kind == PAXOS_DDL_ALTER_OBJECT))
		return ShareLock;
	return NoLock;
}

/* A definition can name a table on which the user has no privilege.  That must not block the table's DDL. */
static void
lock_references(const PaxosDdlOp *op, LOCKMODE arbiter_mode)
{
	List *wanted = NIL;

	for (int i = 0; i < op->n_tables; i++)
	{
		Oid relid = paxos_table_relid(op->table_ids[i]);

		if (OidIsValid(relid) && paxos_has_any_privilege(relid))
			wanted =
				want(wanted, (TableLock){0, relid, AccessShareLock, arbiter_mode, AccessShareLock});
	}
	(void) lock_in_order(wanted, true);
}

bool
paxos_lock_tables_of_ddl(const PaxosDdlOp *op, bool in_transaction, bool *acquired)
{
	List *locks = paxos_locks_tables_everywhere() ? paxos_ddl_locks(op) : NIL;
	LOCKMODE reference =
		paxos_locks_tables_everywhere() ? mode_of_reference(op, in_transaction) : NoLock;
	int before = list_length(table_locks);
	List *wanted = NIL;
	ListCell *lc;

	foreach (lc, locks)
	{
		const PaxosDdlLock *lock = lfirst(lc);

		wanted = list_concat(wanted, want_for_ddl(list_make1_oid(lock->relid), lock->mode));
	}
	(void) lock_in_order(wanted, true);
	if (reference != NoLock)
		lock_references(op, reference);

	/* The name of a function can include the row type of a table. */
	if (in_transaction && op->kind == PAXOS_DDL_NOTE_OBJECT && paxos_locks_tables_everywhere())
		lock_references(paxos_name_parts(op), ShareLock);
	*acquired = list_length(table_locks) > before;
	return locks != NIL;
}

/*
 * In certification DDL conflicts with every writer of its tables, whatever its lock mode
 * (replicated/window.c).  On a busy table, a transaction with VALIDATE CONSTRAINT would lose every time.
 * So once it has lost, and not to other DDL, writers have to wait for its commit.
 */
void
paxos_lock_out_writers(px_slot base)
{
	const PaxosCapture *set = paxos_capture_current();

	if (paxos_queue_defined() > base)
		return;
	for (int i = 0; i < set->n_steps; i++)
		paxos_lock_tables(paxos_ddl_certified_tables(&set->steps[i].step.ddl), ExclusiveLock,
						  false);
}
