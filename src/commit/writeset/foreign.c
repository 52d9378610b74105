/*
 * foreign.c
 *	  Statements that change foreign tables: a transaction with one of them has no write set.
 *
 * Owns: noticing them.  What follows is paxos_writeset_foreign()'s (writeset/announce.c).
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

#include "catalog/namespace.h"
#include "catalog/pg_class.h"
#include "catalog/pg_inherits.h"
#include "executor/executor.h"
#include "miscadmin.h"
#include "nodes/execnodes.h"
#include "parser/parsetree.h"
#include "storage/lock.h"
#include "storage/proc.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"

#include "base/compat.h"
#include "base/stand_aside.h"
#include "writeset/capture.h"
#include "writeset/foreign.h"

static LocalTransactionId read_in = InvalidLocalTransactionId;

bool
paxos_foreign_was_read(void)
{
	return read_in == PaxosMyTransaction();
}

/* Planning can be enough to open a connection. */
void
paxos_foreign_note_planned(const RelOptInfo *rel)
{
	if (OidIsValid(rel->serverid))
		read_in = PaxosMyTransaction();
}

void
paxos_foreign_start(PaxosExecutorCall *e)
{
	const PlannedStmt *stmt = e->query->plannedstmt;
	ListCell *lc;

	if ((e->flags & EXEC_FLAG_EXPLAIN_ONLY) == 0)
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
	paxos_executor_pass(e);
}

void
paxos_foreign_finish(PaxosExecutorCall *e)
{
	ListCell *lc;

	paxos_executor_pass(e);
	foreach (lc, e->query->estate->es_tuple_routing_result_relations)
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

void
paxos_foreign_utility(PaxosUtility *u)
{
	Node *parse = u->pstmt->utilityStmt;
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
	paxos_utility_pass(u);
	if (filled != NULL)
		look_at(filled, false);
}
