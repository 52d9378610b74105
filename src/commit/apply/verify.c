/*
 * verify.c
 *	  paxos_verify() at the slot: the digest of a table's rows, kept until somebody asks for it.
 *
 * admin/verify.c describes the steps.
 *
 * State: the last few verifications, in a table of this node.  Its rows with a negative table_id
 * belong to acceptor/failure_record.c.  And, until the slot is committed, the readers that wait for it.
 */
#include "postgres.h"

#include <inttypes.h>

#include "access/table.h"
#include "access/tableam.h"
#include "access/xact.h"
#include "catalog/pg_type.h"
#include "executor/spi.h"
#include "executor/tuptable.h"
#include "miscadmin.h"
#include "storage/proc.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "apply/execution.h"
#include "apply/verify.h"
#include "base/digest.h"
#include "base/shmem.h"
#include "command/command.h"
#include "command/result.h"
#include "session/yield.h"
#include "tables/table.h"
#include "values/value_text.h"

#define KEPT_VERIFICATIONS 100

/* How long the learner waits for a reader to take its snapshot. */
#define READER_TIMEOUT_MS 1000

typedef struct Reader
{
	uint64 key;
	px_slot slot;
} Reader;

static List *readers = NIL;

/* ---- reading ---- */

static uint64
row_digest(TupleTableSlot *row, const FmgrInfo *outputs)
{
	TupleDesc desc = row->tts_tupleDescriptor;
	uint64 digest = 0;

	slot_getallattrs(row);
	for (int i = 0; i < desc->natts; i++)
	{
		if (TupleDescAttr(desc, i)->attisdropped)
			continue;
		digest = paxos_digest_fold(digest, i + 1);
		digest = paxos_digest_text(
			digest, row->tts_isnull[i]
						? NULL
						: OutputFunctionCall((FmgrInfo *) &outputs[i], row->tts_values[i]));
	}
	return digest;
}

PaxosVerifyReport
paxos_verify_read(Oid relid, Snapshot snapshot)
{
	MemoryContext caller = CurrentMemoryContext;
	MemoryContext row_cxt;
	PaxosVerifyReport report = {.node = paxos_shared->node_id};
	Relation rel;
	TupleDesc desc;
	FmgrInfo *outputs;
	TableScanDesc scan;
	TupleTableSlot *row;
	Oid save_user;
	int save_context;
	int nest_level;

	rel = table_open(relid, NoLock);

	/* Output functions are the column types'; as the owner, as everything of his. */
	GetUserIdAndSecContext(&save_user, &save_context);
	SetUserIdAndSecContext(rel->rd_rel->relowner, save_context | SECURITY_RESTRICTED_OPERATION);
	nest_level = NewGUCNestLevel();

	desc = RelationGetDescr(rel);
	outputs = paxos_outputs(desc);
	row_cxt = AllocSetContextCreate(caller, "paxos verify row", ALLOCSET_DEFAULT_SIZES);
	row = table_slot_create(rel, NULL);
	scan = table_beginscan(rel, snapshot, 0, NULL);
	while (table_scan_getnextslot(scan, ForwardScanDirection, row))
	{
		CHECK_FOR_INTERRUPTS();
		MemoryContextSwitchTo(row_cxt);
		report.digest += row_digest(row, outputs);
		report.rows++;
		MemoryContextSwitchTo(caller);
		MemoryContextReset(row_cxt);
	}
	table_endscan(scan);
	ExecDropSingleTupleTableSlot(row);
	MemoryContextDelete(row_cxt);
	table_close(rel, NoLock);

	AtEOXact_GUC(false, nest_level);
	SetUserIdAndSecContext(save_user, save_context);
	return report;
}

/* ---- at the slot ---- */

/* This node's own report, or NULL. */
static const PaxosVerifyReport *
own_report(const PaxosVerifyOp *op)
{
	for (int i = 0; i < op->n_reports; i++)
	{
		if (op->reports[i].node == paxos_shared->node_id)
			return &op->reports[i];
	}
	return NULL;
}

/* The result goes into the running digest, so a node whose report differs raises the alarm. */
static void
result_of_report(const PaxosVerifyReport *report, PaxosCommandResult *result)
{
	result->failed = report->unreadable;
	result->applied = !report->unreadable;
	if (report->unreadable)
	{
		result->sqlstate = ERRCODE_DATA_CORRUPTED;
		result->message = pstrdup("the table could not be read");
	}
	else
		result->current = psprintf("{\"rows\": " UINT64_FORMAT ", \"digest\": \"%016" PRIx64 "\"}",
								   report->rows, report->digest);
}

static void
note_reader(uint64 key, px_slot slot)
{
	MemoryContext caller = MemoryContextSwitchTo(TopMemoryContext);
	Reader *reader = palloc(sizeof(Reader));

	*reader = (Reader){key, slot};
	readers = lappend(readers, reader);
	MemoryContextSwitchTo(caller);

	/* As after DDL, the transaction ends with this slot. */
	paxos_execution.outcome->ends_transaction = true;
}

void
paxos_verify_execute(const PaxosCommandCall *call, PaxosCommandResult *result)
{
	const PaxosVerifyOp *op = &call->command->u.verify;
	PaxosVerifyReport report;
	Oid relid;

	memset(result, 0, sizeof(*result));
	result->table_id = op->table_id;
	if (op->step == PAXOS_VERIFY_COMPARE)
	{
		result_of_report(own_report(op) != NULL ? own_report(op) : &op->reports[0], result);
		return;
	}
	relid = paxos_table_relid(op->table_id);
	if (!OidIsValid(relid))
	{
		result->failed = true;
		result->sqlstate = ERRCODE_UNDEFINED_TABLE;
		result->message = pstrdup("the table does not exist any more");
		return;
	}
	if (op->step == PAXOS_VERIFY_SNAPSHOT)
	{
		note_reader(op->key, call->slot);
		result->applied = true;
		return;
	}
	if (!paxos_lock_for_apply(relid, AccessShareLock))
		ereport(ERROR,
				(errcode(ERRCODE_DATA_CORRUPTED),
				 errmsg("relation %u of consensus table " INT64_FORMAT " is missing on this node",
						relid, op->table_id)));
	report = paxos_verify_read(relid, SnapshotSelf);
	result_of_report(&report, result);
}

/* A reader that is too slow makes this fail with a lock timeout, and has nothing to report. */
void
paxos_verify_offer_snapshot(px_slot applied)
{
	List *waiting = readers;
	ListCell *lc;

	if (waiting == NIL)
		return;
	readers = NIL;
	StartTransactionCommand();
	PG_TRY();
	{
		LockTimeout = READER_TIMEOUT_MS;
		foreach (lc, waiting)
		{
			const Reader *reader = lfirst(lc);
			LOCKTAG tag;

			PaxosSetVerifyLockTag(tag, reader->key);
			if (reader->slot == applied)
				(void) LockAcquire(&tag, ExclusiveLock, false, false);
		}
	}
	PG_FINALLY();
	{
		LockTimeout = 0;
		list_free_deep(waiting);
	}
	PG_END_TRY();
	CommitTransactionCommand();
}

/*
 * 'current' is read again by whoever asks, so that the session's own answer and
 * the others' are made of the same bytes.
 */
void
paxos_verify_keep(const PaxosVerifyOp *op, px_slot slot, const PaxosCommandResult *result)
{
	Oid types[4] = {INT8OID, INT8OID, TEXTOID, TEXTOID};
	Datum values[4] = {0};
	char nulls[4] = {' ', ' ', ' ', ' '};

	if (op->step != PAXOS_VERIFY_READ && own_report(op) == NULL)
		return;
	values[0] = Int64GetDatum((int64) (op->step == PAXOS_VERIFY_COMPARE ? op->key : slot));
	values[1] = Int64GetDatum(op->table_id);
	if (result->failed)
	{
		nulls[2] = 'n';
		values[3] = CStringGetTextDatum(result->message != NULL ? result->message : "failed");
	}
	else
	{
		values[2] = CStringGetTextDatum(result->current);
		nulls[3] = 'n';
	}
	SPI_connect();
	if (SPI_execute_with_args(
			"INSERT INTO paxos.verification SELECT $1, $2, ($3::json ->> 'rows')::bigint, "
			"$3::json ->> 'digest', $4 "
			"ON CONFLICT (slot, table_id) DO UPDATE SET row_count = excluded.row_count, "
			"digest = excluded.digest, error = excluded.error",
			4, types, values, nulls, false, 0) != SPI_OK_INSERT ||
		SPI_execute("DELETE FROM paxos.verification WHERE table_id >= 0 AND slot < "
					"(SELECT slot FROM paxos.verification WHERE table_id >= 0 "
					"ORDER BY slot DESC OFFSET " CppAsString2(KEPT_VERIFICATIONS) " LIMIT 1)",
					false, 0) != SPI_OK_DELETE)
		elog(ERROR, "could not keep a verification");
	SPI_finish();
}
