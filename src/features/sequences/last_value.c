/*
 * last_value.c
 *	  Queries that read the position of an ordered sequence, such as those of pg_sequences and pg_dump.
 *
 * The query waits as for a consensus table, and then asks the holder.  Without an answer, and on a standby, it shows the
 * end of the reserved range.  Only the query gets that position.  In the sequence's relation it would be behind the rows
 * after the next nextval(), and would reach backups in that state.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/relation.h"
#include "access/tableam.h"
#include "access/xact.h"
#include "access/xlog.h"
#include "catalog/pg_type.h"
#include "commands/sequence.h"
#include "executor/executor.h"
#include "funcapi.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"

#include "base/builtin_call.h"
#include "base/compat.h"
#include "base/sql_function.h"
#include "hooks/call_rewrite.h"
#include "reads/read_consistency.h"
#include "sequences/catalog.h"
#include "sequences/last_value.h"
#include "sequences/nextval.h"
#include "sequences/ordered_catalog.h"
#include "tables/table.h"

PG_FUNCTION_INFO_V1(paxos_sequence_last_value);
PG_FUNCTION_INFO_V1(paxos_sequence_data);

#ifndef F_PG_GET_SEQUENCE_DATA
#define F_PG_GET_SEQUENCE_DATA InvalidOid
#endif

/* Returns false if the relation has the position. */
static bool
read_position(Oid relid, px_sequence_position *position)
{
	if (!paxos_is_ordered(relid))
		return false;
	if (!RecoveryInProgress())
		paxos_read_wait();
	return paxos_ordered_position(relid, position);
}

/* ---- functions ---- */

static bool
may_read(Oid relid, AclMode any_of)
{
	return get_rel_relkind(relid) == RELKIND_SEQUENCE &&
		   pg_class_aclcheck(relid, GetUserId(), any_of) == ACLCHECK_OK;
}

/* paxos.sequence_last_value(regclass) */
Datum
paxos_sequence_last_value(PG_FUNCTION_ARGS)
{
	Oid relid = PG_GETARG_OID(0);
	px_sequence_position position;

	paxos_builtin_check_execute(F_PG_SEQUENCE_LAST_VALUE);
	if (!may_read(relid, ACL_SELECT | ACL_USAGE) || !read_position(relid, &position))
		return pg_sequence_last_value(fcinfo);
	if (!position.called)
		PG_RETURN_NULL();
	PG_RETURN_INT64(position.value);
}

/* paxos.sequence_data(regclass).  Like pg_get_sequence_data(), it returns nulls for what it cannot read. */
Datum
paxos_sequence_data(PG_FUNCTION_ARGS)
{
	Oid relid = PG_GETARG_OID(0);
	px_sequence_position position = {0};
	Datum values[2];
	bool nulls[2];
	Relation rel;
	bool readable;

	if (OidIsValid(F_PG_GET_SEQUENCE_DATA))
		paxos_builtin_check_execute(F_PG_GET_SEQUENCE_DATA);
	rel = may_read(relid, ACL_SELECT) ? try_relation_open(relid, AccessShareLock) : NULL;
	readable = rel != NULL && !RELATION_IS_OTHER_TEMP(rel) &&
			   (RelationIsPermanent(rel) || !RecoveryInProgress());
	if (readable && !read_position(relid, &position))
		position = paxos_sequence_position(relid);
	if (rel != NULL)
		relation_close(rel, AccessShareLock);
	values[0] = Int64GetDatum(position.value);
	values[1] = BoolGetDatum(position.called);
	nulls[0] = nulls[1] = !readable;
	return paxos_result_row(fcinfo, values, nulls);
}

void
paxos_last_value_replace_call(FuncExpr *call)
{
	bool last_value = call->funcid == F_PG_SEQUENCE_LAST_VALUE;
	Oid type = REGCLASSOID;

	if ((!last_value && call->funcid != F_PG_GET_SEQUENCE_DATA) || !paxos_calls_are_replaced() ||
		!paxos_ordered_any())
		return;
	call->funcid =
		paxos_internal_function(last_value ? "sequence_last_value" : "sequence_data", 1, &type);
}

/* ---- scans ---- */

static TupleTableSlot *
next_row(ScanState *scan)
{
	Relation rel = scan->ss_currentRelation;
	TupleTableSlot *slot = scan->ss_ScanTupleSlot;
	px_sequence_position position;

	if (scan->ss_currentScanDesc == NULL)
		scan->ss_currentScanDesc = table_beginscan(rel, scan->ps.state->es_snapshot, 0, NULL);
	if (!table_scan_getnextslot(scan->ss_currentScanDesc, scan->ps.state->es_direction, slot))
		return NULL;
	if (read_position(RelationGetRelid(rel), &position))
	{
		/* A materialized tuple is the slot's own copy. */
		HeapTuple tuple = ExecFetchSlotHeapTuple(slot, true, NULL);
		Form_pg_sequence_data row = (Form_pg_sequence_data) GETSTRUCT(tuple);

		row->last_value = position.value;
		row->is_called = position.called;
	}
	return slot;
}

static bool
recheck_row(ScanState *scan, TupleTableSlot *slot)
{
	return true;
}

static TupleTableSlot *
scan_sequence(PlanState *scan)
{
	return ExecScan((ScanState *) scan, next_row, recheck_row);
}

static bool
watch_scans(PlanState *node, void *context)
{
	if (IsA(node, SeqScanState) &&
		((ScanState *) node)->ss_currentRelation->rd_rel->relkind == RELKIND_SEQUENCE)
		ExecSetExecProcNode(node, scan_sequence);
	return planstate_tree_walker(node, watch_scans, context);
}

void
paxos_last_value_watch(QueryDesc *query)
{
	bool has_sequence = false;
	ListCell *lc;

	foreach (lc, query->plannedstmt->rtable)
	{
		const RangeTblEntry *rte = lfirst(lc);

		has_sequence |= rte->rtekind == RTE_RELATION && rte->relkind == RELKIND_SEQUENCE;
	}
	if (!has_sequence || IsInParallelMode() || !paxos_calls_are_replaced() || !paxos_ordered_any())
		return;

	/* A parallel worker would read the relation, and would not wait.  Any plan can run without workers. */
	query->plannedstmt->parallelModeNeeded = false;
	(void) watch_scans(query->planstate, NULL);
}
