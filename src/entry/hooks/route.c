/*
 * route.c
 *	  A utility statement is sent through the log, refused, or executed on this node.
 *
 * Each feature is asked whether the statement is one of its own.  hooks/statement.c has the remaining statements about tables.
 */
#include "postgres.h"

#include "access/xlog.h"
#include "commands/extension.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "tcop/utility.h"
#include "utils/guc.h"

#include "base/compat.h"
#include "base/error.h"
#include "base/stand_aside.h"
#include "base/utility.h"
#include "convert/conversion_lock.h"
#include "ddl/bindings/loadable.h"
#include "ddl/catalog/kinds.h"
#include "ddl/origin/alter.h"
#include "ddl/origin/events.h"
#include "ddl/origin/local_alter.h"
#include "ddl/origin/object_split.h"
#include "ddl/origin/object_statement.h"
#include "ddl/origin/policy.h"
#include "ddl/trial/scratch_name.h"
#include "extensions/change.h"
#include "extensions/change_member.h"
#include "extensions/create.h"
#include "hooks/dependents.h"
#include "hooks/route.h"
#include "hooks/statement.h"
#include "hooks/unreplicated.h"
#include "indexes/reindex.h"
#include "large_objects/statement.h"
#include "logical/subscription_ddl.h"
#include "logical/unpublished.h"
#include "privileges/change_built_in.h"
#include "replicated/one_node.h"
#include "roles/origin.h"
#include "sequences/serial.h"
#include "table_locks/rebuild.h"
#include "writeset/beside.h"
#include "writeset/capture.h"

/* Rows without a key are identified by their ctid, even if they are only locked. */
static bool
knows_rows_by_place(void)
{
	const PaxosCapture *set = paxos_capture_current();

	for (int i = 0; set != NULL && i < set->n_tables; i++)
	{
		if (set->tables[i].identifies)
			return true;
	}
	return paxos_writeset_active();
}

/* Statements whose effect on a table is local to this node. */
static bool
is_local_statement(Node *parse)
{
	switch (nodeTag(parse))
	{
		case T_VacuumStmt:
		case T_ClusterStmt:
		case T_ReindexStmt:
		case T_GrantStmt:
		case T_GrantRoleStmt:
		case T_CommentStmt:
		case T_SecLabelStmt:
		case T_AlterCollationStmt: /* REFRESH VERSION */
			return true;
		default:
			return false;
	}
}

/*
 * Libraries that were loaded before this one, such as an audit, have not seen a statement that went through the log without
 * a trial.  They get its text, with a parse tree that names a missing object.  No role must be able to take that name.
 */
static void
show_to_others(const PaxosUtility *done)
{
	PaxosUtility u = *done;
	char *nothing;
	Node *parse;
	int nest_level;

	if (paxos_utility_was_shown())
		return;
	nothing = paxos_unused_name();
	parse = paxos_utility_copy(&u);
	switch (nodeTag(parse))
	{
		case T_DropStmt:
			if (!((DropStmt *) parse)->concurrent)
				return;
			((DropStmt *) parse)->objects = list_make1(list_make1(makeString(nothing)));
			((DropStmt *) parse)->missing_ok = true;
			((DropStmt *) parse)->concurrent = false;
			break;
		case T_AlterTableStmt:
			((AlterTableStmt *) parse)->relation = makeRangeVar(NULL, nothing, -1);
			((AlterTableStmt *) parse)->missing_ok = true;
			break;
		case T_AlterSeqStmt:
			((AlterSeqStmt *) parse)->sequence = makeRangeVar(NULL, nothing, -1);
			((AlterSeqStmt *) parse)->missing_ok = true;
			break;
		default:
			return;
	}
	u.qc = NULL;
	nest_level = NewGUCNestLevel();
	(void) set_config_option("client_min_messages", "error", PGC_USERSET, PGC_S_SESSION,
							 GUC_ACTION_SAVE, true, ERROR, false);
	paxos_utility_next(&u);
	AtEOXact_GUC(true, nest_level);
}

static void
run_local_statement(PaxosUtility *u)
{
	const Node *parse = u->pstmt->utilityStmt;

	/* Replicated rows are committed asynchronously.  VACUUM cannot mark them all-visible until that is flushed. */
	if (IsA(parse, VacuumStmt) && !RecoveryInProgress())
		XLogFlush(GetLastImportantRecPtr() + 1);
	if (!IsA(parse, VacuumStmt) && !IsA(parse, ClusterStmt) && !IsA(parse, ReindexStmt))
		paxos_note_one_node();
	paxos_local_statement = true;
	paxos_local_alter_run(u, IsA(parse, ReindexStmt) ? paxos_reindex_run : paxos_utility_next);
}

/* A statement that is not about a replicated role or object. */
static void
run_remaining(PaxosUtility *u)
{
	Node *parse = u->pstmt->utilityStmt;
	uint64 began;

	if (is_local_statement(parse))
	{
		if (IsA(parse, ClusterStmt) && knows_rows_by_place())
			ereport(
				ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("cannot CLUSTER in a transaction that changes consensus "
						"tables"),
				 paxos_writeset_active()
					 ? 0
					 : errdetail(
						   "Locking rows of a table without a primary key counts as a change.")));

		paxos_maintenance_run(u, run_local_statement);
		return;
	}
	if (paxos_handle_statement(u))
	{
		show_to_others(u);
		return;
	}

	began = paxos_dependents_begin(parse);
	paxos_local_alter_run(u, paxos_changes_nothing_local(parse) ? paxos_utility_next
																: paxos_beside_run);
	paxos_dependents_check(began);
}

/* Several parts are steps of one transaction, like the statements of a function. */
static void
route_parts(const PaxosUtility *u, List *parts)
{
	ListCell *lc;

	PreventCommandIfReadOnly(CreateCommandName(u->pstmt->utilityStmt));
	(void) paxos_events_begin();
	foreach (lc, parts)
	{
		PaxosUtility part = *u;

		(void) paxos_utility_copy(&part);
		part.pstmt->utilityStmt = lfirst(lc);
		part.qc = NULL; /* the client gets the tag of its own statement */
		if (list_length(parts) > 1)
			part.context = PROCESS_UTILITY_QUERY;
		paxos_route_statement(&part);
	}
}

void
paxos_route_check_extensions(const Node *parse)
{
	if ((IsA(parse, CreateExtensionStmt) || IsA(parse, AlterExtensionStmt) ||
		 (IsA(parse, AlterObjectSchemaStmt) &&
		  ((const AlterObjectSchemaStmt *) parse)->objectType == OBJECT_EXTENSION)) &&
		!creating_extension && paxos_extension_here())
		paxos_loadable_check_extensions();
}

void
paxos_route_statement(PaxosUtility *u)
{
	Node *parse = u->pstmt->utilityStmt;
	ObjectAddress subject;
	List *parts;
	bool refuses;

	paxos_require_known_statement(parse);
	if (paxos_alters_replicated_large_objects(parse))
	{
		paxos_utility_next(u);
		return;
	}
	if (IsA(parse, TruncateStmt) || (IsA(parse, CopyStmt) && ((CopyStmt *) parse)->is_from))
		paxos_conversion_await(false);
	else if ((IsA(parse, ExplainStmt) || paxos_utility_is_ddl(parse)) &&
			 !paxos_changes_nothing_local(parse))
		paxos_conversion_await(true);
	if (paxos_split_statement(parse, &parts))
	{
		route_parts(u, parts);
		return;
	}
	paxos_utility_looks_at(u->query_string);
	if (paxos_built_in_change(u))
		return;
	if (paxos_role_statement(u))
	{
		if (IsA(parse, ReassignOwnedStmt))
			paxos_subscriptions_send_owners();
		return;
	}
	if (paxos_subscription_statement(u))
		return;

	/* A sequence that has become an object would keep its table from becoming local (ddl/origin/partition.c). */
	if (!paxos_creates_local_table(parse))
		paxos_serial_prepare(u);
	paxos_unpublished_check(parse);
	if (paxos_extension_create(u) || paxos_extension_statement(u) || paxos_member_change(u) ||
		paxos_object_statement(u) || paxos_policy_statement(u) || paxos_alter_statement(u))
	{
		show_to_others(u);
		return;
	}
	refuses = paxos_unreplicated_check(parse);
	subject = paxos_unreplicated_subject(parse);
	run_remaining(u);
	paxos_unreplicated_check_result(parse, &subject);
	paxos_route_check_extensions(parse);
	if (refuses)
		paxos_unreplicated_refuse(parse);
}
