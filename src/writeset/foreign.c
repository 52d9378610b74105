/*
 * foreign.c
 *	  Statements that change foreign tables: a transaction with one of them has no write set.
 *
 * Owns: noticing them.  What follows is paxos_writeset_foreign()'s (writeset/capture.c).
 *
 * postgres_fdw, and others like it, commit on the other server in a callback of
 * XACT_EVENT_PRE_COMMIT.  They register it when they are first used, so it runs before ours: the
 * rows there would stand, and the client be told that nothing has happened and that it might try
 * again.  The other way round is no better: in the turn the learner would wait for a server it
 * knows nothing of, and what the cluster has decided could not be taken back if that one refused.
 *
 * A foreign table is named by the statement, or is a partition into which a row is routed.  The
 * first is seen before anything has happened; the second when it has, and the error takes it
 * back.
 *
 * A wrapper also ends its remote transaction if a table was only read.  So such a statement is not certified before its commit
 * (writeset/alone.c).
 *
 * State: whether the transaction has read a foreign table.
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/namespace.h"
#include "catalog/pg_class.h"
#include "catalog/pg_inherits.h"
#include "executor/executor.h"
#include "miscadmin.h"
#include "nodes/execnodes.h"
#include "optimizer/plancat.h"
#include "parser/parsetree.h"
#include "storage/lmgr.h"
#include "storage/lock.h"
#include "storage/proc.h"
#include "tcop/utility.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"

#include "base/compat.h"
#include "base/stand_aside.h"
#include "writeset/capture.h"
#include "writeset/foreign.h"

static get_relation_info_hook_type previous_relation_info = NULL;
static ExecutorStart_hook_type previous_start = NULL;
static ExecutorFinish_hook_type previous_finish = NULL;
static ProcessUtility_hook_type previous_utility = NULL;

static LocalTransactionId read_in = InvalidLocalTransactionId;

bool
paxos_foreign_was_read(void)
{
	return read_in == PaxosMyTransaction();
}

/* Planning can be enough to open a connection. */
static void
relation_info(PlannerInfo *root, Oid relid, bool is_parent, RelOptInfo *rel)
{
	if (previous_relation_info != NULL)
		previous_relation_info(root, relid, is_parent, rel);
	if (OidIsValid(rel->serverid))
		read_in = PaxosMyTransaction();
}

static void
start(QueryDesc *query, int flags)
{
	const PlannedStmt *stmt = query->plannedstmt;
	ListCell *lc;

	if ((flags & EXEC_FLAG_EXPLAIN_ONLY) == 0)
	{
		foreach (lc, stmt->resultRelations)
		{
			if (get_rel_relkind(rt_fetch(lfirst_int(lc), stmt->rtable)->relid) ==
				RELKIND_FOREIGN_TABLE)
				paxos_writeset_foreign();
		}
		foreach (lc, stmt->rtable)
		{
			if (lfirst_node(RangeTblEntry, lc)->relkind == RELKIND_FOREIGN_TABLE)
				read_in = PaxosMyTransaction();
		}
	}
	previous_start(query, flags);
}

static void
finish(QueryDesc *query)
{
	ListCell *lc;

	previous_finish(query);
	foreach (lc, query->estate->es_tuple_routing_result_relations)
	{
		const ResultRelInfo *routed = lfirst(lc);

		if (routed->ri_RelationDesc->rd_rel->relkind == RELKIND_FOREIGN_TABLE)
			paxos_writeset_foreign();
	}
}

/* The relation, or any partition of it that this transaction has locked as who changes it does. */
static void
look_at(const RangeVar *rv, bool all_of_it)
{
	Oid relid = paxos_extension_here() ? RangeVarGetRelid(rv, NoLock, true) : InvalidOid;
	ListCell *lc;

	if (!OidIsValid(relid))
		return;
	if (get_rel_relkind(relid) == RELKIND_FOREIGN_TABLE)
		paxos_writeset_foreign();
	if (!rv->inh || !has_subclass(relid))
		return;
	foreach (lc, find_all_inheritors(relid, NoLock, NULL))
	{
		LOCKTAG tag;

		SET_LOCKTAG_RELATION(tag, MyDatabaseId, lfirst_oid(lc));
		if (get_rel_relkind(lfirst_oid(lc)) == RELKIND_FOREIGN_TABLE &&
			(all_of_it || PaxosLockHeldByMe(&tag, RowExclusiveLock)))
			paxos_writeset_foreign();
	}
}

static void
utility(PlannedStmt *pstmt, const char *query_string, bool read_only_tree,
		ProcessUtilityContext context, ParamListInfo params, QueryEnvironment *query_env,
		DestReceiver *dest, QueryCompletion *qc)
{
	Node *parse = pstmt->utilityStmt;
	RangeVar *filled = NULL;
	ListCell *lc;

	if (IsA(parse, VacuumStmt) || IsA(parse, ImportForeignSchemaStmt))
		read_in = PaxosMyTransaction();
	if (IsA(parse, CopyStmt) && ((CopyStmt *) parse)->is_from)
		filled = ((CopyStmt *) parse)->relation;
	if (IsA(parse, TruncateStmt))
	{
		foreach (lc, ((TruncateStmt *) parse)->relations)
			look_at(lfirst_node(RangeVar, lc), true);
	}
	if (filled != NULL)
		look_at(filled, false);
	previous_utility(pstmt, query_string, read_only_tree, context, params, query_env, dest, qc);
	if (filled != NULL)
		look_at(filled, false);
}

void
paxos_foreign_install_hooks(void)
{
	previous_relation_info = get_relation_info_hook;
	get_relation_info_hook = relation_info;
	previous_start = ExecutorStart_hook ? ExecutorStart_hook : standard_ExecutorStart;
	ExecutorStart_hook = start;
	previous_finish = ExecutorFinish_hook ? ExecutorFinish_hook : standard_ExecutorFinish;
	ExecutorFinish_hook = finish;
	previous_utility = ProcessUtility_hook ? ProcessUtility_hook : standard_ProcessUtility;
	ProcessUtility_hook = utility;
}
