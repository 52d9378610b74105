/*
 * fence.c
 *	  paxos.fence: a transaction commits only while a lock is held.
 *
 * A client that was paused goes on as if it still had its lock, when another has had it for long.
 * What it writes then must not count.  With paxos.fence a transaction depends on the lock: it commits
 * at a slot at which the token holds it, or not at all.
 *
 * A token holds its lock until the lock's row is deleted or its lease ends (leases/lock_queue.c).
 * Before it is proposed, the transaction locks that row FOR KEY SHARE, and its write set gets the key
 * of the lease (writeset/lease_keys.c).  The origin checks that the token holds the lock at the base of
 * the set, and certification that neither has happened since.  paxos.session is not locked, because any
 * role with REFERENCES on it could then make the commit fail, by adding or dropping a foreign key.
 *
 * A transaction that has changed tables of this node alone goes through the log for the row lock.  One
 * that has changed nothing does not.
 *
 * The row is locked at the end, and not with the first statement: a savepoint that is rolled back
 * would release it.  So the setting counts as it is at COMMIT.
 *
 * Yet what the transaction reads must include what the former holder has done, also on a node that
 * has not heard yet that he has gone.  So the first statement behind the setting waits until this node
 * shows that the token holds its lock, and gets a new snapshot (reads/read_consistency.c).
 *
 * Keyed operations are no transactions: with a fence, statements go the way of write sets
 * (keyed/plan.c), definitions that of transactions (ddl/origin/retry.c), and functions send a comparison, which is
 * judged at the slot (keyed/call.c).  So does paxos_txn() where its caller says {"lock": token}.
 *
 * State: the setting and the fence of the last commit, in this process.
 */
#include "postgres.h"

#include "access/table.h"
#include "access/tableam.h"
#include "access/xact.h"
#include "executor/tuptable.h"
#include "miscadmin.h"
#include "storage/ipc.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "base/compat.h"
#include "base/error.h"
#include "base/require.h"
#include "base/settings.h"
#include "base/stand_aside.h"
#include "feed/position.h"
#include "leases/fence.h"
#include "leases/lock_queue.h"
#include "session/wait.h"
#include "tables/table.h"
#include "writeset/capture.h"
#include "writeset/lease_keys.h"

static int64 token = 0;  /* 0: none */
static int64 unseen = 0; /* the same, until a statement has waited for it */

/* What paxos_fence_take() has found last; zeros if that transaction was not fenced. */
static int64 taken_token = 0;
static int64 taken_lease = 0;

/* ------------------------------------------------------------------
 * The setting
 * ------------------------------------------------------------------
 */

/* As a default it would outlive the lock, and meet processes that know nothing of it. */
static bool
is_default(GucSource source)
{
	return source < PGC_S_CLIENT || source == PGC_S_TEST;
}

bool
paxos_check_fence(char **newval, void **extra, GucSource source)
{
	int64 *value = PaxosGucAlloc(sizeof(int64));
	char *end = NULL;

	if (value == NULL)
		return false;
	*value = 0;
	*extra = value;
	if (*newval == NULL || (*newval)[0] == '\0')
		return true;
	errno = 0;
	*value = strtoi64(*newval, &end, 10);
	if (errno != 0 || *end != '\0' || *value <= 0)
		GUC_check_errdetail("The value is not a token from paxos_lock().");
	else if (is_default(source))
		GUC_check_errdetail("It can be set by SET and SET LOCAL only.");
	else
		return true;
	*extra = NULL;
	PaxosGucFree(value);
	return false;
}

void
paxos_assign_fence(const char *newval, void *extra)
{
	int64 value = extra != NULL ? *(int64 *) extra : 0;

	if (value != token)
		unseen = value;
	token = value;
}

/* ------------------------------------------------------------------
 * Reading
 * ------------------------------------------------------------------
 */

int64
paxos_fence_unseen(void)
{
	return unseen;
}

/*
 * The slot of the token is not enough: there it took its place in the queue, and others have held the
 * lock since.  A token that nobody was given, or that is lost, is found out at the commit.
 */
px_slot
paxos_fence_wait(void)
{
	px_slot slot = paxos_position_slot(token);
	Snapshot snapshot;

	/* not the transaction's, as long as it has none: that would be too old when we have waited */
	if (FirstSnapshotSet && IsolationUsesXactSnapshot())
		snapshot = RegisterSnapshot(GetTransactionSnapshot());
	else
		snapshot = RegisterSnapshot(GetCatalogSnapshot(paxos_internal_relid("lock")));
	if (!paxos_token_holds(token, snapshot))
		slot = paxos_wait_read_index();
	UnregisterSnapshot(snapshot);
	unseen = 0;
	return slot;
}

/* ------------------------------------------------------------------
 * Committing
 * ------------------------------------------------------------------
 */

void
paxos_fence_raise_not_held(void)
{
	ereport(ERROR,
			(errcode(ERRCODE_LOCK_NOT_AVAILABLE),
			 errmsg("token %s does not hold its lock", paxos_fence),
			 errdetail("The lock was released, or its session has ended."),
			 errhint("The token is permanently invalid.  Call paxos_lock(), and retry with the "
					 "new token.")));
}

int64
paxos_fence_token(void)
{
	return token;
}

void
paxos_fence_comparison(PaxosKeyedOp *comparison, int64 held)
{
	memset(comparison, 0, sizeof(*comparison));
	comparison->verb = PAXOS_VERB_HOLDS;
	comparison->table_id = PAXOS_LOCK_TABLE_ID;
	comparison->n_key = 1;
	comparison->key = palloc0(sizeof(PaxosColumn));
	comparison->key->attnum = PAXOS_LOCK_TOKEN;
	comparison->key->text = psprintf(INT64_FORMAT, held);
}

/* Does the token hold its lock, and by which row? */
static bool
holds(int64 held_token, PaxosPlace *place)
{
	Snapshot snapshot = RegisterSnapshot(GetLatestSnapshot());
	bool held = paxos_place_of_token(held_token, snapshot, place) &&
				paxos_place_owner(place->session, snapshot, NULL) &&
				paxos_place_holds(place, snapshot);

	UnregisterSnapshot(snapshot);
	return held;
}

/* FOR KEY SHARE, as a statement would have it.  False: the row has gone. */
static bool
lock_row(ItemPointerData tid)
{
	Relation rel = paxos_open_internal("lock", RowShareLock);
	TupleTableSlot *row = table_slot_create(rel, NULL);
	Snapshot snapshot = RegisterSnapshot(GetLatestSnapshot());
	TM_FailureData failure;
	TM_Result result;

	paxos_writeset_locks(RelationGetRelid(rel));
	result =
		table_tuple_lock(rel, &tid, snapshot, row, GetCurrentCommandId(false), LockTupleKeyShare,
						 LockWaitBlock, TUPLE_LOCK_FLAG_FIND_LAST_VERSION, &failure);
	if (result == TM_Ok)
		paxos_writeset_row_lock(RelationGetRelid(rel), row, PAXOS_HOLD_KEY_SHARE);
	UnregisterSnapshot(snapshot);
	ExecDropSingleTupleTableSlot(row);
	table_close(rel, NoLock);
	return result == TM_Ok;
}

void
paxos_fence_take(bool *needs_set)
{
	PaxosPlace place;

	taken_token = taken_lease = 0;

	/* An exiting session only drops its temporary objects. */
	if (token == 0 || paxos_applying || proc_exit_inprogress ||
		!TransactionIdIsValid(GetTopTransactionIdIfAny()))
		return;
	if (!paxos_extension_here())
		paxos_require_member();
	if (paxos_is_serializable() && !paxos_writeset_active())
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("paxos.fence does not guard local tables in a SERIALIZABLE transaction"),
				 errhint("Use READ COMMITTED or REPEATABLE READ.")));

	/* a transaction without queries has not waited yet */
	if (unseen != 0)
		(void) paxos_fence_wait();

	if (!holds(token, &place) || !lock_row(place.tid))
		paxos_fence_raise_not_held();
	taken_token = token;
	taken_lease = place.session;
}

bool
paxos_fence_add(int64 held_token)
{
	PaxosPlace place;
	PaxosCapture *set;
	PaxosCaptureToken *entry;
	MemoryContext caller;

	if (!holds(held_token, &place) || !lock_row(place.tid))
		return false;
	set = paxos_capture_current();
	caller = MemoryContextSwitchTo(set->cxt);
	entry = palloc_object(PaxosCaptureToken);
	*entry = (PaxosCaptureToken){GetCurrentSubTransactionId(), held_token, place.session};
	set->tokens = lappend(set->tokens, entry);
	MemoryContextSwitchTo(caller);
	return true;
}

void
paxos_fence_put(PaxosPartRows *rows)
{
	ListCell *lc;

	paxos_lease_keys_fence(&rows->body, taken_lease);
	foreach (lc, paxos_capture_current()->tokens)
		paxos_lease_keys_fence(&rows->body, ((PaxosCaptureToken *) lfirst(lc))->lease);
}

void
paxos_fence_check(void)
{
	PaxosPlace place;
	ListCell *lc;

	if (taken_token != 0 && !holds(taken_token, &place))
		paxos_fence_raise_not_held();
	foreach (lc, paxos_capture_current()->tokens)
	{
		if (!holds(((PaxosCaptureToken *) lfirst(lc))->token, &place))
			ereport(ERROR,
					(errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
					 errmsg("could not serialize access due to the loss of a lock"),
					 errdetail("A token that paxos_txn() has compared no longer holds its lock."),
					 errhint("The transaction might succeed if retried.")));
	}
}
