/*
 * pause.c
 *	  Holds a backend between reading an index and fetching the row, where a busy machine could.
 *
 * pause_fetch(table regclass, key int): the next fetch from that table waits for the local advisory lock (0, key).
 */
#include "postgres.h"

#include "access/table.h"
#include "access/tableam.h"
#include "fmgr.h"
#include "utils/fmgrprotos.h"

PG_MODULE_MAGIC;
PG_FUNCTION_INFO_V1(pause_fetch);

static const TableAmRoutine *original = NULL;
static TableAmRoutine pausing;
static int32 lock_key = 0;

static bool
fetch(struct IndexFetchTableData *scan, ItemPointer tid, Snapshot snapshot, TupleTableSlot *slot,
	  bool *call_again, bool *all_dead)
{
	scan->rel->rd_tableam = original;
	(void) DirectFunctionCall2(pg_advisory_xact_lock_int4, Int32GetDatum(0),
							   Int32GetDatum(lock_key));
	return original->index_fetch_tuple(scan, tid, snapshot, slot, call_again, all_dead);
}

Datum
pause_fetch(PG_FUNCTION_ARGS)
{
	Relation rel = table_open(PG_GETARG_OID(0), AccessShareLock);

	lock_key = PG_GETARG_INT32(1);
	original = rel->rd_tableam;
	pausing = *original;
	pausing.index_fetch_tuple = fetch;
	rel->rd_tableam = &pausing;
	table_close(rel, AccessShareLock);
	PG_RETURN_VOID();
}
