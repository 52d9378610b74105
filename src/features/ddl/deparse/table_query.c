/*
 * table_query.c
 *	  Queries of our own on a user's table.
 *
 * SQL refers to a table by name, and no lock keeps the owner of its schema from giving that name to
 * a view, whose functions would then run with our privileges.  So the query is checked between
 * analysis and planning.  SPI cannot be used, since it analyzes again after an invalidation.
 *
 * No state.
 */
#include "postgres.h"

#include "access/relation.h"
#include "access/xact.h"
#include "catalog/namespace.h"
#include "executor/executor.h"
#include "executor/tstoreReceiver.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "parser/analyze.h"
#include "parser/parser.h"
#include "tcop/tcopprot.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "base/compat.h"
#include "base/error.h"
#include "base/trial.h"
#include "ddl/deparse/table_query.h"

static void
refuse_renamed(Oid relid)
{
	ereport(ERROR, (errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
					errmsg("schema of table \"%s\" was renamed concurrently", get_rel_name(relid)),
					errhint("The statement might succeed if retried.")));
}

static bool
uses_another(Node *node, List *relids)
{
	if (node == NULL)
		return false;
	if (IsA(node, RangeTblEntry))
		return ((RangeTblEntry *) node)->rtekind == RTE_RELATION &&
			   !list_member_oid(relids, ((RangeTblEntry *) node)->relid);
	if (IsA(node, Query))
		return query_tree_walker((Query *) node, uses_another, relids, QTW_EXAMINE_RTES_BEFORE);
	return expression_tree_walker(node, uses_another, relids);
}

/* The check comes first, because planning a view evaluates some of its expressions. */
static PlannedStmt *
plan_query(List *relids, const char *sql)
{
	RawStmt *raw = linitial_node(RawStmt, raw_parser(sql, RAW_PARSE_DEFAULT));
	Query *parsed = parse_analyze_fixedparams(raw, sql, NULL, 0, NULL);

	if (uses_another((Node *) parsed, relids))
		refuse_renamed(linitial_oid(relids));
	return pg_plan_query(linitial_node(Query, pg_rewrite_query(parsed)), sql, 0, NULL);
}

/* It runs under the active snapshot.  The caller ends it. */
static QueryDesc *
run_query(List *relids, const char *sql, DestReceiver *receiver)
{
	PlannedStmt *plan = plan_query(relids, sql);
	QueryDesc *query =
		CreateQueryDesc(plan, sql, GetActiveSnapshot(), InvalidSnapshot, receiver, NULL, NULL, 0);

	ExecutorStart(query, 0);
	PaxosRunAll(ExecutorRun, query);
	ExecutorFinish(query);
	return query;
}

static char *
first_value(Tuplestorestate *rows, TupleDesc columns)
{
	TupleTableSlot *row = MakeSingleTupleTableSlot(columns, &TTSOpsMinimalTuple);
	char *text = NULL;

	if (tuplestore_gettupleslot(rows, true, false, row) && !slot_attisnull(row, 1))
	{
		Oid output;
		bool is_varlena;

		getTypeOutputInfo(TupleDescAttr(columns, 0)->atttypid, &output, &is_varlena);
		text = OidOutputFunctionCall(output, row->tts_values[0]);
	}
	ExecDropSingleTupleTableSlot(row);
	return text;
}

char *
paxos_query_table(Oid relid, const char *sql)
{
	PaxosPowers before = paxos_take_powers();
	Tuplestorestate *rows = tuplestore_begin_heap(false, false, work_mem);
	DestReceiver *receiver = CreateDestReceiver(DestTuplestore);
	QueryDesc *query;
	char *text;

	SetTuplestoreDestReceiverParams(receiver, rows, CurrentMemoryContext, false, NULL, NULL);
	CommandCounterIncrement();
	PushActiveSnapshot(GetLatestSnapshot());
	query = run_query(list_make1_oid(relid), sql, receiver);
	text = first_value(rows, query->tupDesc);
	ExecutorEnd(query);
	FreeQueryDesc(query);
	PopActiveSnapshot();
	receiver->rDestroy(receiver);
	tuplestore_end(rows);
	paxos_give_back(before);
	return text;
}

void
paxos_insert_from_table(Oid relid, Oid source, const char *sql)
{
	QueryDesc *query;

	CommandCounterIncrement();
	PushActiveSnapshot(GetTransactionSnapshot());
	query = run_query(list_make2_oid(relid, source), sql, None_Receiver);
	ExecutorEnd(query);
	FreeQueryDesc(query);
	PopActiveSnapshot();
	CommandCounterIncrement();
}

bool
paxos_relation_is_new(Oid relid)
{
	Relation rel = relation_open(relid, AccessShareLock);
	bool created = rel->rd_createSubid != InvalidSubTransactionId;

	relation_close(rel, NoLock);
	return created;
}

Oid
paxos_created_relation(const RangeVar *name)
{
	Oid relid = RangeVarGetRelid(name, AccessExclusiveLock, false);

	if (!paxos_relation_is_new(relid))
		refuse_renamed(relid);
	return relid;
}
