/*
 * definitions.c
 *	  Statements see all DDL that has returned before they began.
 *
 * Owns: which statements wait for that, and what happens to an outdated plan.  session/missed_ddl.c tells whether a plan is
 * outdated.  Keyed operations ask there when they are sent (keyed/submit.c).
 *
 *		a read that has waited for the log			is confirmed, or planned again
 *		a write, and a read with an older snapshot	wait only if the node knows of DDL that it may lack;
 *													otherwise a write is checked when it commits
 *		a query of replicated functions or views	waits unless the node has no leader
 *		DDL, DO, CALL, a query of the catalogs		wait unless the node is unavailable; DO and local procedures
 *													only in a replicated database
 *
 * The last two exceptions keep monitoring and repair working.  Privileges are not part of a plan: PostgreSQL checks them when
 * the executor starts, which is after the wait.  On an unavailable node, a statement that they forbid also waits, as it would never
 * come to the check at its commit.
 *
 * State: the client's message for which a plan was last confirmed.
 */
#include "postgres.h"

#include "access/parallel.h"
#include "access/transam.h"
#include "access/xact.h"
#include "catalog/namespace.h"
#include "catalog/pg_attrdef.h"
#include "catalog/pg_attribute.h"
#include "catalog/pg_auth_members.h"
#include "catalog/pg_class.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_enum.h"
#include "catalog/pg_index.h"
#include "catalog/pg_largeobject_metadata.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_policy.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_subscription.h"
#include "catalog/pg_subscription_rel.h"
#include "catalog/pg_trigger.h"
#include "catalog/pg_type.h"
#include "executor/executor.h"
#include "miscadmin.h"
#include "parser/parsetree.h"
#include "tcop/utility.h"

#include "acceptor/log.h"
#include "acceptor/staleness.h"
#include "base/compat.h"
#include "base/error.h"
#include "base/require.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/stand_aside.h"
#include "base/trial.h"
#include "reads/definitions.h"
#include "reads/transparent_read.h"
#include "replicated/database.h"
#include "session/missed_ddl.h"
#include "tables/object.h"
#include "tables/table.h"
#include "writeset/calls.h"
#include "writeset/restart.h"

static TimestampTz confirmed_for = 0;

/* Then whatever the message still does is planned after its wait. */
static bool
message_is_confirmed(void)
{
	return paxos_request_has_waited() ||
		   (MyBackendType == B_BACKEND && confirmed_for == GetCurrentStatementStartTimestamp());
}

static bool
stands_aside(void)
{
	return !paxos_session_uses_cluster() || message_is_confirmed() || paxos_read_as_it_is ||
		   paxos_trying || paxos_runs_replicated_ddl() || IsBinaryUpgrade || IsParallelWorker() ||
		   paxos_in_own_script();
}

/* Returns false if what has been planned is outdated. */
static bool
confirm(void)
{
	bool is_current = paxos_plan_confirm(paxos_request_began_unavailable());

	confirmed_for = GetCurrentStatementStartTimestamp();
	return is_current;
}

/* ---- queries ---- */

bool
paxos_reads_definitions(const PlannedStmt *stmt)
{
	ListCell *lc;

	foreach (lc, stmt->rtable)
	{
		const RangeTblEntry *rte = lfirst_node(RangeTblEntry, lc);

		switch (rte->rtekind == RTE_RELATION ? rte->relid : InvalidOid)
		{
			case AttrDefaultRelationId:
			case AttributeRelationId:
			case AuthMemRelationId:
			case ConstraintRelationId:
			case EnumRelationId:
			case IndexRelationId:
			case LargeObjectMetadataRelationId:
			case NamespaceRelationId:
			case PolicyRelationId:
			case ProcedureRelationId:
			case RelationRelationId:
			case SubscriptionRelationId:
			case SubscriptionRelRelationId:
			case TriggerRelationId:
			case TypeRelationId:
				return true;
			default:
				break;
		}
	}
	return paxos_calls_privilege_inquiry(stmt);
}

static bool
is_replicated_function(Oid function)
{
	return paxos_object_id(ProcedureRelationId, function) != 0;
}

static bool
uses_replicated_code(const PlannedStmt *stmt)
{
	ListCell *lc;

	foreach (lc, stmt->rtable)
	{
		const RangeTblEntry *rte = lfirst_node(RangeTblEntry, lc);

		if (rte->relkind == RELKIND_VIEW && rte->relid >= FirstNormalObjectId &&
			paxos_object_id(RelationRelationId, rte->relid) != 0)
			return true;
	}
	return paxos_calls_user_function(stmt, is_replicated_function);
}

/* Rows that are only locked are part of the write set, too. */
static bool
writes(const PlannedStmt *stmt)
{
	ListCell *lc;

	foreach (lc, stmt->resultRelations)
	{
		if (paxos_is_consensus_table(rt_fetch(lfirst_int(lc), stmt->rtable)->relid))
			return true;
	}
	foreach (lc, stmt->rowMarks)
	{
		const PlanRowMark *mark = lfirst_node(PlanRowMark, lc);

		if (RowMarkRequiresRowShareLock(mark->markType) &&
			paxos_is_consensus_table(rt_fetch(mark->rti, stmt->rtable)->relid))
			return true;
	}
	return false;
}

bool
paxos_plan_has_consensus_table(const PlannedStmt *stmt)
{
	ListCell *lc;

	foreach (lc, stmt->rtable)
	{
		const RangeTblEntry *rte = lfirst_node(RangeTblEntry, lc);

		if (rte->rtekind == RTE_RELATION && paxos_is_consensus_table(rte->relid))
			return true;
	}
	return false;
}

static bool
hears_leader(void)
{
	px_acceptor acceptor = paxos_acceptor_look();

	return !paxos_witness && paxos_leader_heard(&acceptor, paxos_now_us());
}

void
paxos_definitions_confirm(QueryDesc *query)
{
	if (!stands_aside() && !confirm() && (query == NULL || !paxos_restart_outdated(query)))
		ereport(ERROR, (errcode(ERRCODE_CANNOT_CONNECT_NOW),
						errmsg("the statement was planned before this node had caught up with DDL"),
						errhint("Retry the transaction.")));
}

void
paxos_definitions_check(QueryDesc *query, bool reads)
{
	const PlannedStmt *stmt = query->plannedstmt;
	bool is_write;
	bool waits;
	px_slot as_of;

	if (stands_aside())
		return;
	is_write = writes(stmt);
	if (unlikely(paxos_request_began_unavailable()) && paxos_plan_has_consensus_table(stmt) &&
		!PaxosPlanIsPermitted(stmt))
		waits = true;
	else if (is_write || reads)
		waits = paxos_message_has_waited() || paxos_plan_is_in_doubt(&as_of);
	else
		waits = stmt->commandType == CMD_SELECT && paxos_reads_are_transparent() &&
				uses_replicated_code(stmt) && paxos_member_here() &&
				(paxos_statement_try_read_index() || hears_leader());
	if (waits)
	{
		(void) paxos_statement_read_index();
		paxos_definitions_confirm(query);
	}
	else if (is_write)
		paxos_plan_writes();
}

/* ---- other statements ---- */

static bool
names_consensus_table(const RangeVar *name)
{
	Oid relid = name != NULL ? RangeVarGetRelid(name, NoLock, true) : InvalidOid;

	return OidIsValid(relid) && paxos_is_consensus_table(relid);
}

static bool
utility_writes(const Node *statement)
{
	ListCell *lc;

	if (IsA(statement, CopyStmt))
		return ((const CopyStmt *) statement)->is_from &&
			   names_consensus_table(((const CopyStmt *) statement)->relation);
	if (!IsA(statement, TruncateStmt))
		return false;
	foreach (lc, ((const TruncateStmt *) statement)->relations)
	{
		if (names_consensus_table(lfirst(lc)))
			return true;
	}
	return false;
}

/* These look up their names, or run other statements, only when they are executed.  Temporary tables should cost no round trip. */
static bool
waits_in_advance(Node *statement)
{
	if (IsA(statement, CreateStmt))
		return ((const CreateStmt *) statement)->relation->relpersistence != RELPERSISTENCE_TEMP;
	if (IsA(statement, DoStmt))
		return paxos_database_replicated();
	if (IsA(statement, CallStmt))
		return paxos_database_replicated() ||
			   is_replicated_function(((const CallStmt *) statement)->funcexpr->funcid);
	return !IsA(statement, CreateTableAsStmt) && !IsA(statement, ExplainStmt) &&
		   !IsA(statement, PrepareStmt) && !IsA(statement, ExecuteStmt) &&
		   GetCommandLogLevel(statement) == LOGSTMT_DDL;
}

/* The administrator must be able to update the script, and to drop local objects that keep it from being updated. */
static bool
awaits_update(void)
{
	return paxos_membership_here() == PAXOS_NO_DATABASE && paxos_script_is_outdated();
}

static void
check_utility(const PaxosUtility *u)
{
	Node *statement = u->pstmt->utilityStmt;
	bool is_top_level = u->context == PROCESS_UTILITY_TOPLEVEL;
	px_slot as_of;

	if (!utility_writes(statement))
	{
		if (is_top_level && paxos_reads_are_transparent() && waits_in_advance(statement) &&
			!awaits_update() && paxos_member_here() && paxos_statement_try_read_index())
			(void) confirm();
		return;
	}
	paxos_plan_begin();
	if (!paxos_plan_is_in_doubt(&as_of))
	{
		paxos_plan_writes();
		return;
	}
	(void) paxos_statement_read_index();
	if (is_top_level)
		(void) confirm();
	else
		paxos_definitions_confirm(NULL);
}

void
paxos_definitions_utility(PaxosUtility *u)
{
	if (!IsA(u->pstmt->utilityStmt, TransactionStmt) && !stands_aside() && paxos_extension_here())
		check_utility(u);
	paxos_utility_pass(u);
}
