/*
 * read_ahead.c
 *	  One round trip for the locks of many rows of an INSERT, UPDATE or DELETE.
 *
 * The rows that a ModifyTable node takes from its source are read in batches.  When one of them needs a message to the
 * lock manager, this node asks in the same round trip to *keep* the locks of the rest *ahead* (protocol.md § 6.4).
 *
 * That locks nothing.  PostgreSQL gets the rows one by one, and each acquires its own locks as it would anyway, but without a
 * message.  Until then, any other transaction that wants a row gets it.  So waits, deadlocks and SKIP LOCKED are
 * unchanged, and a wrong guess costs only time.
 *
 * What remains is that the source runs early.  row_locks/read_ahead_plan.c says for which statements nobody can tell.  An error
 * in a later row is held back until that row's turn, because an earlier one may wait or fail first.
 *
 * State: a reader for each such node, in the memory of its statement.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/xact.h"
#include "executor/executor.h"
#include "miscadmin.h"
#include "storage/lwlock.h"
#include "utils/memutils.h"
#include "utils/rel.h"

#include "base/compat.h"
#include "base/require.h"
#include "base/subtransaction.h"
#include "row_locks/lock_key.h"
#include "row_locks/manager.h"
#include "row_locks/next_locks.h"
#include "row_locks/read_ahead.h"
#include "row_locks/read_ahead_plan.h"
#include "row_locks/transaction.h"

#define BATCH_ROWS 256
#define BATCH_BYTES ((Size) 1024 * 1024)

/* With fewer rows for each message, the table is kept ahead, too (row_locks/table_ahead.c). */
#define ROWS_PER_MESSAGE 64

/* How often the rows of a batch have needed a message, in one table or partition. */
typedef struct Messages
{
	Oid relid;
	int n;
} Messages;

typedef struct Batch
{
	HeapTuple rows[BATCH_ROWS];
	int n;
	int taken;
	TupleTableSlot
		*after;       /* the row that follows them, still in the source's slot; NULL at its end */
	ErrorData *error; /* or what the source has raised instead */
	List *messages;
	int n_messages; /* in all tables */
	uint64 drawn[BATCH_ROWS];
	int n_drawn;
} Batch;

typedef struct PaxosReader
{
	struct PaxosReader *next;
	MemoryContextCallback gone;
	ModifyTableState *modify;
	PlanState *source;
	ExecProcNodeMtd fetch; /* the source's own function */

	/* Where it has last given out a row.  After an error its memory can outlast its relations. */
	LocalTransactionId transaction;
	SubTransactionId subid;

	PaxosReadAhead verdict;
	bool begun;
	bool far; /* a row has needed a message since the last batch was read */
	MemoryContext memory;
	TupleTableSlot *output;
	Batch *batch; /* or NULL */
} PaxosReader;

PaxosReader *paxos_readers_ahead = NULL;
bool paxos_reading_ahead = false;

/* ---- reading ---- */

static TupleTableSlot *next_row(PlanState *source);

/* A node replaces its function at the first call. */
static TupleTableSlot *
fetch(PaxosReader *reader)
{
	PlanState *source = reader->source;
	TupleTableSlot *row;

	source->ExecProcNode = reader->fetch;
	row = source->ExecProcNode(source);
	reader->fetch = source->ExecProcNode;
	source->ExecProcNode = next_row;
	return TupIsNull(row) ? NULL : row;
}

static Size
size_of(TupleTableSlot *row)
{
	slot_getallattrs(row);
	return heap_compute_data_size(row->tts_tupleDescriptor, row->tts_values, row->tts_isnull);
}

static void
note_drawn_keys(Batch *batch, Relation rel, TupleTableSlot *row)
{
	PaxosLockKeys *keys = paxos_lock_keys(rel);

	if (keys != NULL && paxos_lock_keys_have_primary(keys) &&
		paxos_lock_key_is_drawn(keys, 0, rel, row))
		batch->drawn[batch->n_drawn++] = paxos_lock_key(keys, 0, row);
}

static void
fill_batch(void *arg)
{
	PaxosReader *reader = arg;
	Batch *batch = reader->batch;
	Size bytes = 0;

	while (batch->after != NULL && batch->n < BATCH_ROWS &&
		   (bytes += size_of(batch->after)) <= BATCH_BYTES)
	{
		MemoryContext old = MemoryContextSwitchTo(reader->memory);

		batch->rows[batch->n++] = ExecCopySlotHeapTuple(batch->after);
		MemoryContextSwitchTo(old);
		if (reader->verdict == PAXOS_READ_AHEAD_DRAWS)
			note_drawn_keys(batch, reader->modify->resultRelInfo->ri_RelationDesc, batch->after);
		batch->after = fetch(reader);
	}
}

static bool
is_about_a_row(const ErrorData *error)
{
	int category = ERRCODE_TO_CATEGORY(error->sqlerrcode);

	return category == ERRCODE_DATA_EXCEPTION || category == ERRCODE_CARDINALITY_VIOLATION ||
		   category == ERRCODE_INTEGRITY_CONSTRAINT_VIOLATION;
}

/* SQL and procedural languages add a context of their own.  A function in C can reach them through a domain. */
static void
note_depth(void *is_nested)
{
	*(bool *) is_nested = error_context_stack->arg != is_nested;
}

/*
 * The source cannot run in a subtransaction, because its buffer pins would belong to that.  After an error it is not
 * called again, and the abort cleans up.  The rows before must not be stored under what an interrupted function has left
 * behind: its role, settings, snapshot or SPI connection.
 */
static void
fill_or_hold_error(PaxosReader *reader)
{
	Oid user[2];
	int security[2];
	bool is_nested = false;
	ErrorContextCallback depth = {error_context_stack, note_depth, &is_nested};
	ErrorData *error;

	GetUserIdAndSecContext(&user[0], &security[0]);
	paxos_reading_ahead = true;
	error_context_stack = &depth;
	error = paxos_intercept_error(fill_batch, reader);
	error_context_stack = depth.previous;
	paxos_reading_ahead = false;
	if (error == NULL)
		return;
	GetUserIdAndSecContext(&user[1], &security[1]);
	if (!is_about_a_row(error) || is_nested || user[0] != user[1] || security[0] != security[1])
		ReThrowError(error);
	LWLockReleaseAll();
	reader->source->ExecProcNode = next_row;
	reader->batch->error = error;
}

static void
read_batch(PaxosReader *reader, TupleTableSlot *first)
{
	EState *estate = reader->source->state;

	if (reader->memory == NULL)
	{
		reader->memory =
			AllocSetContextCreate(estate->es_query_cxt, "paxos read ahead", ALLOCSET_DEFAULT_SIZES);

		/* RETURNING may have been compiled for this kind of slot. */
		reader->output = ExecInitExtraTupleSlot(estate, ExecGetResultType(reader->source),
												ExecGetResultSlotOps(reader->source, NULL));
	}
	ExecClearTuple(reader->output);
	MemoryContextReset(reader->memory);
	reader->batch = MemoryContextAllocZero(reader->memory, sizeof(Batch));
	reader->batch->after = first;
	reader->far = false;
	fill_or_hold_error(reader);
}

/* A statement that is expected to have one row, or whose keys may need no message, first has to show the need. */
static bool
wants_batch(PaxosReader *reader)
{
	bool first = !reader->begun;

	reader->begun = true;
	if (first ? reader->source->plan->plan_rows < 2 : !reader->far)
		return false;
	if (reader->verdict == PAXOS_READ_AHEAD_UNKNOWN)
		reader->verdict = paxos_plan_can_read_ahead(reader->modify);
	return reader->verdict == PAXOS_READ_AHEAD_FREELY ||
		   (reader->verdict == PAXOS_READ_AHEAD_DRAWS && !first);
}

static TupleTableSlot *
take_from_batch(PaxosReader *reader)
{
	CHECK_FOR_INTERRUPTS();
	ExecForceStoreHeapTuple(reader->batch->rows[reader->batch->taken++], reader->output, false);
	return reader->output;
}

static TupleTableSlot *
next_row(PlanState *source)
{
	PaxosReader *reader = paxos_readers_ahead;
	const Batch *batch;
	TupleTableSlot *row;

	while (reader->source != source)
		reader = reader->next;
	reader->transaction = PaxosMyTransaction();
	reader->subid = GetCurrentSubTransactionId();
	batch = reader->batch;
	if (batch != NULL && batch->taken < batch->n)
		return take_from_batch(reader);
	if (batch != NULL && batch->error != NULL)
		ReThrowError(batch->error);
	row = batch != NULL ? batch->after : fetch(reader);
	reader->batch = NULL;
	if (row == NULL || !wants_batch(reader) || size_of(row) > BATCH_BYTES)
		return row;
	read_batch(reader, row);
	return take_from_batch(reader);
}

/* ---- for the access method ---- */

static bool
is_storing(const PaxosReader *reader)
{
	return reader->transaction == PaxosMyTransaction() && SubTransactionIsActive(reader->subid);
}

bool
paxos_read_ahead_has_drawn(uint64 key)
{
	for (const PaxosReader *reader = paxos_readers_ahead; reader != NULL; reader = reader->next)
	{
		for (int i = 0; reader->batch != NULL && i < reader->batch->n_drawn; i++)
		{
			if (reader->batch->drawn[i] == key)
				return true;
		}
	}
	return false;
}

static int
count_message(Batch *batch, Oid relid)
{
	ListCell *lc;
	Messages *messages;

	foreach (lc, batch->messages)
	{
		messages = lfirst(lc);
		if (messages->relid == relid)
			return ++messages->n;
	}
	messages = palloc(sizeof(Messages));
	*messages = (Messages){relid, 1};
	batch->messages = lappend(batch->messages, messages);
	return 1;
}

/*
 * A second message shows that locks were refused or recalled, perhaps for a transaction that has ended since.  Or they
 * were the wrong ones.  So they are asked for again, but ever more seldom.
 */
static void
ask_for_batch(PaxosReader *reader, Relation rel)
{
	Batch *batch = reader->batch;
	MemoryContext old = MemoryContextSwitchTo(reader->memory);
	int n;

	if (batch->messages == NIL)
		paxos_row_locks_give_back_ahead();
	n = count_message(batch, RelationGetRelid(rel));
	MemoryContextSwitchTo(old);
	if ((n & (n - 1)) == 0)
		paxos_keep_next_locks(reader->modify, rel, batch->rows + batch->taken,
							  batch->n - batch->taken);
}

bool
paxos_read_ahead_before_message(Relation rel)
{
	for (PaxosReader *reader = paxos_readers_ahead; reader != NULL; reader = reader->next)
	{
		if (!is_storing(reader) || !paxos_statement_stores_in(reader->modify, rel))
			continue;
		reader->far = true;
		if (reader->batch == NULL || reader->batch->taken == reader->batch->n)
			return false;
		ask_for_batch(reader, rel);
		return ++reader->batch->n_messages <= reader->batch->n / ROWS_PER_MESSAGE;
	}
	return false;
}

/* ---- the start of a statement ---- */

static void
forget(void *gone)
{
	PaxosReader **link = &paxos_readers_ahead;

	while (*link != gone)
		link = &(*link)->next;
	*link = (*link)->next;
}

static void
watch_node(PlanState *node)
{
	PlanState *source = outerPlanState(node);
	PaxosReader *reader;

	if (!IsA(node, ModifyTableState) || ((ModifyTableState *) node)->operation == CMD_MERGE ||
		(IsA(source, ResultState) && outerPlanState(source) == NULL))
		return;
	reader = MemoryContextAllocZero(node->state->es_query_cxt, sizeof(PaxosReader));
	reader->modify = (ModifyTableState *) node;
	reader->source = source;
	reader->fetch = source->ExecProcNode;
	reader->gone = (MemoryContextCallback){.func = forget, .arg = reader};
	MemoryContextRegisterResetCallback(node->state->es_query_cxt, &reader->gone);
	reader->next = paxos_readers_ahead;
	paxos_readers_ahead = reader;
	source->ExecProcNode = next_row;
}

void
paxos_read_ahead_watch(QueryDesc *query)
{
	ListCell *lc;

	if (paxos_lock_manager_is_here() || !paxos_row_locks_wanted())
		return;
	if (!list_member_ptr(query->estate->es_auxmodifytables, query->planstate))
		watch_node(query->planstate);
	foreach (lc, query->estate->es_auxmodifytables)
		watch_node(lfirst(lc));
}
