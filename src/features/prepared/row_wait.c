/*
 * row_wait.c
 *	  Waiting for the rows and unique values of prepared transactions, just before the heap locks or stores a row.
 *
 * A prepared transaction holds no lock in PostgreSQL or in the cluster's lock manager.  A session looks for its pins instead,
 * under the keys that its own lock would note.  It must wait before it has the row, because the learner needs the row for
 * COMMIT PREPARED.  The heap then finds the row updated, and the executor follows it as usual.
 *
 * A transaction of this node releases its rows when it is prepared, and whoever waits for it in the heap would get them.
 * So where transactions can be prepared, sessions wait for each other here, with the same locks that the heap would use.
 *
 * Only the waits that PostgreSQL has are made here.  Other pins, such as those of reads and of keys that many values share,
 * are met at the commit.  There a PREPARE gives up, so these cause no deadlock among the branches of distributed transactions.
 *
 * Safety does not depend on this file.  A session that gets a pinned row is stopped at its slot, or aborted by the learner.
 *
 * State: whether the transaction has waited for a row.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/multixact.h"
#include "access/tableam.h"
#include "storage/bufmgr.h"
#include "storage/proc.h"
#include "storage/procarray.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "base/compat.h"
#include "base/trial.h"
#include "prepared/row_wait.h"
#include "tables/row_identity.h"
#include "tables/row_key.h"
#include "tables/table.h"

/* As in heapam.c. */
static const LOCKMODE queue_modes[] = {[LockTupleKeyShare] = AccessShareLock,
									   [LockTupleShare] = RowShareLock,
									   [LockTupleNoKeyExclusive] = ExclusiveLock,
									   [LockTupleExclusive] = AccessExclusiveLock};

static const LockTupleMode member_modes[] = {[MultiXactStatusForKeyShare] = LockTupleKeyShare,
											 [MultiXactStatusForShare] = LockTupleShare,
											 [MultiXactStatusForNoKeyUpdate] =
												 LockTupleNoKeyExclusive,
											 [MultiXactStatusForUpdate] = LockTupleExclusive,
											 [MultiXactStatusNoKeyUpdate] = LockTupleNoKeyExclusive,
											 [MultiXactStatusUpdate] = LockTupleExclusive};

static LocalTransactionId waited_in = InvalidLocalTransactionId;

/* ---- transactions of this node ---- */

typedef struct Holders
{
	bool any;
	bool own;
	TransactionId conflicting;
} Holders;

static void
add_holder(Holders *holders, TransactionId xid, LockTupleMode held, LockTupleMode wanted)
{
	if (TransactionIdIsCurrentTransactionId(xid))
		holders->any = holders->own = true;
	else if (TransactionIdIsInProgress(xid))
	{
		holders->any = true;
		if (DoLockModesConflict(queue_modes[held], queue_modes[wanted]))
			holders->conflicting = xid;
	}
}

static LockTupleMode
mode_of_single_holder(const HeapTupleHeaderData *header)
{
	if (HEAP_XMAX_IS_KEYSHR_LOCKED(header->t_infomask))
		return LockTupleKeyShare;
	if (HEAP_XMAX_IS_SHR_LOCKED(header->t_infomask))
		return LockTupleShare;
	return (header->t_infomask2 & HEAP_KEYS_UPDATED) != 0 ? LockTupleExclusive
														  : LockTupleNoKeyExclusive;
}

static void
read_header(PaxosRowRequest *request, HeapTupleHeaderData *header)
{
	Buffer buffer = ReadBuffer(request->rel, ItemPointerGetBlockNumber(&request->tid));
	OffsetNumber offset = ItemPointerGetOffsetNumber(&request->tid);
	Page page = BufferGetPage(buffer);

	LockBuffer(buffer, BUFFER_LOCK_SHARE);
	if (offset <= PageGetMaxOffsetNumber(page) && ItemIdIsNormal(PageGetItemId(page, offset)))
		memcpy(header, PageGetItem(page, PageGetItemId(page, offset)), SizeofHeapTupleHeader);
	UnlockReleaseBuffer(buffer);
}

static Holders
holders_of(PaxosRowRequest *request)
{
	HeapTupleHeaderData header = {.t_infomask = HEAP_XMAX_INVALID};
	TransactionId xmax;
	MultiXactMember *members;
	Holders holders = {0};
	int n;

	read_header(request, &header);
	xmax = header.t_choice.t_heap.t_xmax;
	if ((header.t_infomask & (HEAP_XMAX_INVALID | HEAP_XMAX_COMMITTED)) != 0 ||
		!TransactionIdIsValid(xmax) || HEAP_LOCKED_UPGRADED(header.t_infomask))
		return holders;
	if ((header.t_infomask & HEAP_XMAX_IS_MULTI) == 0)
	{
		add_holder(&holders, xmax, mode_of_single_holder(&header), request->mode);
		return holders;
	}
	n = GetMultiXactIdMembers(xmax, &members, false, HEAP_XMAX_IS_LOCKED_ONLY(header.t_infomask));
	for (int i = 0; i < n; i++)
	{
		/* The heap waits for nobody at a version that has been replaced. */
		if (ISUPDATE_from_mxstatus(members[i].status) &&
			!TransactionIdIsInProgress(members[i].xid) && TransactionIdDidCommit(members[i].xid))
		{
			holders = (Holders){.any = true};
			break;
		}
		add_holder(&holders, members[i].xid, member_modes[members[i].status], request->mode);
	}
	if (n > 0)
		pfree(members);
	return holders;
}

void
paxos_prepared_leave_queue(PaxosRowRequest *request)
{
	if (request->is_queued)
		UnlockTuple(request->rel, &request->tid, queue_modes[request->mode]);
	request->is_queued = false;
}

/*
 * Those who have waited wake up together, and would all find the row free.  So they queue for it even then.  A transaction
 * that holds the row must not queue, because the others are waiting for it.
 */
static void
await_holders(PaxosRowRequest *request)
{
	for (;;)
	{
		Holders holders = holders_of(request);
		bool conflicts = TransactionIdIsValid(holders.conflicting);

		if (!request->is_queued && !holders.own &&
			(conflicts || (!holders.any && waited_in == PaxosMyTransaction())))
		{
			LockTuple(request->rel, &request->tid, queue_modes[request->mode]);
			request->is_queued = true;
		}
		else if (conflicts)
		{
			XactLockTableWait(holders.conflicting, request->rel, &request->tid, request->operation);
			waited_in = PaxosMyTransaction();
		}
		else
			return;
	}
}

/* ---- prepared transactions ---- */

/* 0 if no prepared transaction has rows of the table.  All new tables have the same numbers. */
static int64
pinned_table(Relation rel)
{
	int64 table_id = paxos_pins_exist() ? paxos_table_id(RelationGetRelid(rel)) : 0;

	if (table_id == 0 || px_number_is_open(table_id) ||
		(paxos_pins_user(table_id) == 0 &&
		 paxos_pins_table_blocker(table_id, ShareUpdateExclusiveLock) == 0))
		return 0;
	return table_id;
}

static px_slot
blocker_of_values(Relation rel, int64 table_id, TupleTableSlot **rows, int n_rows)
{
	const PaxosKeys *exact = paxos_exact_keys_of(rel, table_id);
	uint64 *keys = palloc_array(uint64, (n_rows * paxos_keys_max(exact)) + 1);
	int n = 0;

	keys[n++] = px_key_any(table_id);
	for (int i = 0; i < n_rows; i++)
		n += paxos_keys_of_row(exact, rows[i], keys + n);
	return paxos_pins_locker(keys, n);
}

/* The keys are those of replicated/window.c. */
static px_slot
blocker_of_row(const PaxosRowRequest *request, int64 table_id, TupleTableSlot *row)
{
	Relation rel = request->rel;
	const PaxosKeys *unique = paxos_keys_of(rel, table_id);
	uint64 key = OidIsValid(PaxosPrimaryKeyIndex(rel))
					 ? paxos_key_of_row(unique, row)
					 : paxos_identity_key(paxos_identity_of(rel, table_id), row);
	TupleTableSlot *after = request->after;
	bool has_new_values = after != NULL && !paxos_keys_unchanged(unique, row, after);
	uint64 keys[3];
	int n = 0;
	px_slot blocker;

	keys[n++] =
		request->operation == XLTW_Lock ? px_key_kept(px_key_any(table_id)) : px_key_any(table_id);
	keys[n++] = request->mode == LockTupleKeyShare ? px_key_kept(key)
				: request->mode == LockTupleShare  ? px_key_shared(key)
												   : key;
	if (request->mode == LockTupleExclusive || has_new_values)
		keys[n++] = px_key_gone(key);
	blocker = paxos_pins_locker(keys, n);
	return blocker == 0 && has_new_values ? blocker_of_values(rel, table_id, &after, 1) : blocker;
}

/* The executor calls the access method in the memory of the whole query. */
static MemoryContext
begin_memory(void)
{
	return MemoryContextSwitchTo(
		AllocSetContextCreate(CurrentMemoryContext, "paxos pinned row", ALLOCSET_DEFAULT_SIZES));
}

static px_slot
blocker_of_request(PaxosRowRequest *request)
{
	int64 table_id = pinned_table(request->rel);
	px_slot blocker = 0;
	MemoryContext caller;
	TupleTableSlot *row;

	if (table_id == 0)
		return 0;
	caller = begin_memory();
	row = table_slot_create(request->rel, NULL);
	if (table_tuple_fetch_row_version(request->rel, &request->tid, SnapshotAny, row))
		blocker = blocker_of_row(request, table_id, row);
	ExecDropSingleTupleTableSlot(row);
	MemoryContextDelete(MemoryContextSwitchTo(caller));
	return blocker;
}

bool
paxos_prepared_await_row(PaxosRowRequest *request)
{
	px_usec waited_us = 0;

	if (paxos_runs_replicated_ddl() || !ItemPointerIsValid(&request->tid) ||
		ItemPointerIndicatesMovedPartitions(&request->tid))
		return true;
	for (;;)
	{
		px_slot blocker;

		/* In this order, because a transaction has its pins before it releases its rows. */
		if (max_prepared_xacts > 0 && request->policy == LockWaitBlock)
			await_holders(request);
		blocker = blocker_of_request(request);
		if (blocker == 0)
			return true;
		if (request->policy == LockWaitSkip)
			return false;
		if (request->policy == LockWaitError)
			ereport(ERROR, (errcode(ERRCODE_LOCK_NOT_AVAILABLE),
							errmsg("could not obtain lock on row in relation \"%s\"",
								   RelationGetRelationName(request->rel))));
		paxos_prepared_leave_queue(request);
		paxos_pins_await_lock(blocker, &waited_us);
		waited_in = PaxosMyTransaction();
	}
}

void
paxos_prepared_await_new_rows(Relation rel, TupleTableSlot **rows, int n)
{
	px_usec waited_us = 0;
	int64 table_id;

	while (!paxos_runs_replicated_ddl() && (table_id = pinned_table(rel)) != 0)
	{
		MemoryContext caller = begin_memory();
		px_slot blocker = blocker_of_values(rel, table_id, rows, n);

		MemoryContextDelete(MemoryContextSwitchTo(caller));
		if (blocker == 0)
			return;
		paxos_pins_await_lock(blocker, &waited_us);
	}
}
