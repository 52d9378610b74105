/*
 * guard.c
 *	  Consensus tables change through the log alone: statements that can go
 *	  that way are sent there, everything else is refused here.
 *
 * Two lines of defence.  The hooks see statements and refuse them with a word
 * about what to use instead: ProcessUtility for DDL and TRUNCATE, ExecutorStart for
 * INSERT, UPDATE, DELETE, MERGE and row locks (to announce them to writeset/announce.c), the object
 * access hook for what a statement does on the side (DROP SCHEMA CASCADE, DROP
 * OWNED, REASSIGN OWNED) and for new local objects that would depend on a
 * consensus table.  What never was a statement - a subscription (logical/subscriber.c),
 * other extensions, code that calls the executor's row functions - meets the
 * backstop: internal BEFORE triggers on every consensus table, ENABLE ALWAYS.
 * The learner's own row functions do not fire triggers; rows of a table that has been
 * announced as part of the transaction's write set pass, and a statement
 * whose changes are known to be captured does without the one for rows (hooks/query.c).
 *
 * Here are the hook for statements and the backstop.  What each statement about tables means is
 * told by hooks/statement.c; queries are hooks/query.c's, side effects hooks/dependents.c's.
 *
 * Why nothing local may depend on a consensus table: DROP TABLE, decided for
 * all nodes, would be refused on the one that has a view over it; a foreign
 * key, rule, policy or trigger would change what a command does on one node
 * and not on the others (protocol.md § 6).
 *
 * Stand aside: while the learner applies (paxos_applying), while a statement
 * is tried (paxos_trying), and in our own extension script.  Reading, VACUUM,
 * ANALYZE, CLUSTER and REINDEX are this node's own business and pass.
 *
 * State: per backend, for the length of a statement; emptied at the end of
 * every transaction.
 */
#include "postgres.h"

#include "access/xact.h"
#include "access/xlog.h"
#include "catalog/pg_authid.h"
#include "catalog/pg_extension.h"
#include "catalog/pg_namespace.h"
#include "commands/dbcommands.h"
#include "commands/defrem.h"
#include "commands/extension.h"
#include "commands/trigger.h"
#include "fmgr.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "storage/lock.h"
#include "tcop/utility.h"
#include "utils/acl.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"
#include "utils/rel.h"

#include "acceptor/node_row.h"
#include "base/clusters.h"
#include "base/compat.h"
#include "base/error.h"
#include "base/flag.h"
#include "base/hold_off.h"
#include "base/settings.h"
#include "base/shmem.h"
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
#include "ddl/origin/restore.h"
#include "ddl/trial/scratch_name.h"
#include "extensions/apply.h"
#include "extensions/change.h"
#include "extensions/change_member.h"
#include "extensions/create.h"
#include "extensions/script.h"
#include "gate/user_code.h"
#include "guard/install.h"
#include "hooks/dependents.h"
#include "hooks/guard.h"
#include "hooks/statement.h"
#include "hooks/unreplicated.h"
#include "indexes/reindex.h"
#include "large_objects/statement.h"
#include "leases/advisory.h"
#include "leases/kv_expiry.h"
#include "leases/session.h"
#include "logical/subscriber.h"
#include "logical/subscription_ddl.h"
#include "logical/unpublished.h"
#include "prepared/table.h"
#include "privileges/change_built_in.h"
#include "replicated/one_node.h"
#include "roles/origin.h"
#include "roles/other_database.h"
#include "sequences/serial.h"
#include "server/whole.h"
#include "table_locks/rebuild.h"
#include "tables/locked.h"
#include "tables/object.h"
#include "tables/own_triggers.h"
#include "tables/table.h"
#include "writeset/beside.h"
#include "writeset/capture.h"

PG_FUNCTION_INFO_V1(paxos_backstop);
PG_FUNCTION_INFO_V1(paxos_backstop_install);

/* The extension came or went: tell the workers when it is committed. */
static bool wake_at_commit = false;
static bool has_seen_prepare =
	false; /* as a statement; the workers of subscriptions execute none */

static const char *const use_functions =
	"Use paxos_insert_if_not_exists(), paxos_cas(), paxos_update_if(), paxos_delete_if() or paxos_upsert().";

/*
 * What PostgreSQL prepares by itself cannot be ended by the learner: what it has locked
 * would stand in the way until somebody remembers it.  An error in the statement itself would leave
 * the block open, but a PREPARE TRANSACTION that fails must roll back.
 */
void
paxos_guard_before_prepare(void)
{
	ListCell *lc;

	if (!has_seen_prepare || !paxos_extension_here())
		return;
	foreach (lc, paxos_locked_relations())
	{
		Oid table = paxos_consensus_owner(lfirst_oid(lc));

		if (OidIsValid(table))
			ereport(ERROR,
					(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					 errmsg("cannot PREPARE a transaction that has used consensus table \"%s\"",
							get_rel_name(table)),
					 errdetail("Its locks would keep this node from applying the log.")));
	}
}

/* Rows that have no key are known by their place, even if they are only locked. */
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

static bool
extension_named(List *objects)
{
	ListCell *lc;

	foreach (lc, objects)
	{
		if (strcmp(strVal(lfirst(lc)), PAXOS_EXTENSION) == 0)
			return true;
	}
	return false;
}

/* Statements whose effect on a table is this node's own business. */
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

static bool
may_create_databases(void)
{
	HeapTuple role = SearchSysCacheCopy1(AUTHOID, ObjectIdGetDatum(GetUserId()));

	return superuser() ||
		   (HeapTupleIsValid(role) && ((Form_pg_authid) GETSTRUCT(role))->rolcreatedb);
}

/*
 * Could it be carried out at all?  Somebody who may not drop the database must
 * not be able to end its workers by trying.
 */
static bool
may_need_database(const PaxosUtility *u, int cluster)
{
	const Node *parse = u->pstmt->utilityStmt;
	Oid database = get_database_oid(paxos_cluster_database(cluster), true);

	if (!OidIsValid(database) || IsTransactionBlock() ||
		(database == MyDatabaseId && !IsA(parse, CreatedbStmt)) ||
		(u->context != PROCESS_UTILITY_TOPLEVEL && !IsA(parse, RenameStmt)) ||
		((IsA(parse, CreatedbStmt) || IsA(parse, RenameStmt)) && !may_create_databases()))
		return false;
	return PaxosOwnsDatabase(database, GetUserId());
}

/* The cluster out of whose database it needs everybody; -1: none. */
static int
needs_database_alone(Node *parse)
{
	ListCell *lc;

	switch (nodeTag(parse))
	{
		case T_DropdbStmt:
			return paxos_cluster_find(((DropdbStmt *) parse)->dbname);
		case T_RenameStmt:
			return ((RenameStmt *) parse)->renameType == OBJECT_DATABASE
					   ? paxos_cluster_find(((RenameStmt *) parse)->subname)
					   : -1;
		case T_AlterDatabaseStmt:
			foreach (lc, ((AlterDatabaseStmt *) parse)->options)
			{
				if (strcmp(lfirst_node(DefElem, lc)->defname, "tablespace") == 0)
					return paxos_cluster_find(((AlterDatabaseStmt *) parse)->dbname);
			}
			return -1;
		case T_CreatedbStmt:
			foreach (lc, ((CreatedbStmt *) parse)->options)
			{
				DefElem *e = lfirst_node(DefElem, lc);

				if (strcmp(e->defname, "template") == 0 && e->arg != NULL)
					return paxos_cluster_find(defGetString(e));
			}
			return -1;
		default:
			return -1;
	}
}

/*
 * What has gone through the log without a trial has not been seen by those who were preloaded
 * before us, an audit among them.  They are shown the statement as it was typed, about something
 * that does not exist.  PostgreSQL executes that statement, so no role must be able to take the name.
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

static void route_statement(PaxosUtility *u);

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
		route_statement(&part);
	}
}

/* After a local statement.  A snapshot copies a local extension, too. */
static void
check_extensions(const Node *parse)
{
	if ((IsA(parse, CreateExtensionStmt) || IsA(parse, AlterExtensionStmt) ||
		 (IsA(parse, AlterObjectSchemaStmt) &&
		  ((const AlterObjectSchemaStmt *) parse)->objectType == OBJECT_EXTENSION)) &&
		!creating_extension && paxos_extension_here())
		paxos_loadable_check_extensions();
}

/* Send the statement through the log, refuse it, or execute it on this node. */
static void
route_statement(PaxosUtility *u)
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
	check_extensions(parse);
	if (refuses)
		paxos_unreplicated_refuse(parse);
}

/* The workers stop first, or the learner would cancel the statement for its locks as soon as anybody writes. */
static void
drop_own_extension(PaxosUtility *u)
{
	ObjectAddress extension = {ExtensionRelationId, get_extension_oid(PAXOS_EXTENSION, false), 0};
	bool stops_workers = !XactReadOnly && paxos_membership_here() >= PAXOS_FORMING &&
						 has_privs_of_role(GetUserId(), paxos_object_owner(&extension));

	if (stops_workers)
	{
		paxos_prepared_check_none("drop extension \"" PAXOS_EXTENSION "\"", false);
		paxos_hold_off_until_end();
	}
	wake_at_commit = true;
	paxos_dropping_extension = true;
	PG_TRY();
	{
		paxos_utility_next(u);
	}
	PG_FINALLY();
	{
		paxos_dropping_extension = false;
	}
	PG_END_TRY();
	if (stops_workers)
		paxos_node_reload_at_commit();
	else if (paxos_in_cluster_database())
		(void) paxos_for_all_databases(PAXOS_ALL_DROP_EXTENSION, NULL, NULL);
}

void
paxos_guard_utility(PaxosUtility *u)
{
	Node *parse = u->pstmt->utilityStmt;
	int cluster;

	u->follows_writes = TransactionIdIsValid(GetTopTransactionIdIfAny());
	if (paxos_trying)
		paxos_user_code_check_statement(u->pstmt, u->query_string);

	if (paxos_script_skips(u))
		return;

	/* pg_upgrade puts the catalogs back as they were, word by word. */
	if (paxos_applying || paxos_trying || IsBinaryUpgrade)
	{
		paxos_utility_next(u);
		return;
	}

	/* No catalog may be looked at in a failed transaction. */
	if (IsA(parse, TransactionStmt))
	{
		if (((TransactionStmt *) parse)->kind == TRANS_STMT_PREPARE &&
			!IsAbortedTransactionBlockState() && paxos_extension_here())
			has_seen_prepare = true;
		paxos_utility_next(u);
		return;
	}

	if (IsAbortedTransactionBlockState() || !IsTransactionState())
	{
		paxos_utility_next(u);
		return;
	}

	if (IsA(parse, DiscardStmt))
	{
		bool all = ((DiscardStmt *) parse)->target == DISCARD_ALL;

		paxos_utility_next(u);
		if (all)
		{
			paxos_session_discard();
			paxos_advisory_discard();
		}
		return;
	}

	cluster = needs_database_alone(parse);
	if (cluster >= 0 && may_need_database(u, cluster))
	{
		paxos_workers_hold_off(cluster, true);
		PG_TRY();
		{
			paxos_utility_next(u);
			if (IsA(parse, DropdbStmt) || IsA(parse, RenameStmt))
				paxos_workers_forget_database(cluster);
		}
		PG_FINALLY();
		{
			paxos_workers_hold_off(cluster, false);
		}
		PG_END_TRY();
		return;
	}

	if (IsA(parse, CreateExtensionStmt) && !paxos_extension_creation_is_replicated(parse))
	{
		if (strcmp(((CreateExtensionStmt *) parse)->extname, PAXOS_EXTENSION) == 0)
		{
			paxos_install_check_role();
			wake_at_commit = true;
		}
		paxos_extension_create_here(u);
		check_extensions(parse);
		return;
	}

	if (paxos_in_own_script())
		paxos_install_secure_script();
	if (!paxos_extension_here() || paxos_in_own_script())
	{
		paxos_utility_next(u);
		return;
	}

	if (IsA(parse, DropStmt) && ((DropStmt *) parse)->removeType == OBJECT_EXTENSION &&
		extension_named(((DropStmt *) parse)->objects))
	{
		if (!paxos_restore_keeps_extension((DropStmt *) parse))
			drop_own_extension(u);
		return;
	}
	if (paxos_restore_repeats_comment(parse))
		return;

	/* Maintenance runs users' functions, whose statements get none of its exemptions. */
	PAXOS_WITH_FLAG(paxos_local_statement, false, paxos_events_around(u, route_statement));
}

void
paxos_guard_at_end(bool committed)
{
	if (committed && wake_at_commit)
	{
		paxos_wake_proposer();
		paxos_wake_learner();
	}
	wake_at_commit = false;
	paxos_dropping_extension = false;
	paxos_local_statement = false;
	paxos_truncating = 0;
}

void
paxos_guard_install(void)
{
	paxos_dependents_install();
	paxos_local_alter_install();
}

/* ------------------------------------------------------------------
 * The backstop
 * ------------------------------------------------------------------
 */

/* paxos.backstop(): the trigger function */
Datum
paxos_backstop(PG_FUNCTION_ARGS)
{
	TriggerData *data = (TriggerData *) fcinfo->context;
	bool subscribes;

	if (!CALLED_AS_TRIGGER(fcinfo))
		ereport(ERROR, (errcode(ERRCODE_E_R_I_E_TRIGGER_PROTOCOL_VIOLATED),
						errmsg("paxos.backstop() must be called as a trigger")));
	paxos_require_preload();
	if (paxos_runs_script && creating_extension)
		paxos_refuse(RelationGetRelid(data->tg_relation), "a change by the script of an extension",
					 NULL);
	subscribes = paxos_subscriber_announce(data);
	if (TRIGGER_FIRED_BY_TRUNCATE(data->tg_event) && (subscribes || paxos_truncating > 0) &&
		paxos_table_id(RelationGetRelid(data->tg_relation)) == PAXOS_KV_TABLE_ID)
		paxos_kv_expiry_forget(data);
	if (subscribes && TRIGGER_FIRED_BY_TRUNCATE(data->tg_event))
		return PointerGetDatum(NULL);
	if (TRIGGER_FIRED_FOR_ROW(data->tg_event) &&
		paxos_writeset_captures(RelationGetRelid(data->tg_relation)))
	{
		if (TRIGGER_FIRED_BY_INSERT(data->tg_event) && subscribes)
			return PointerGetDatum(paxos_subscriber_new_row(data));
		if (TRIGGER_FIRED_BY_INSERT(data->tg_event))
			paxos_writeset_proposes(RelationGetRelid(data->tg_relation), data->tg_trigslot);
		else
			paxos_writeset_needs_key(RelationGetRelid(data->tg_relation));
		return PointerGetDatum(TRIGGER_FIRED_BY_UPDATE(data->tg_event) ? data->tg_newtuple
																	   : data->tg_trigtuple);
	}
	if (TRIGGER_FIRED_BY_TRUNCATE(data->tg_event) && paxos_truncating > 0)
	{
		paxos_writeset_will_truncate(RelationGetRelid(data->tg_relation), paxos_truncating);
		return PointerGetDatum(NULL);
	}
	paxos_refuse(RelationGetRelid(data->tg_relation),
				 TRIGGER_FIRED_BY_INSERT(data->tg_event)   ? "direct INSERT"
				 : TRIGGER_FIRED_BY_UPDATE(data->tg_event) ? "direct UPDATE"
				 : TRIGGER_FIRED_BY_DELETE(data->tg_event) ? "direct DELETE"
														   : "TRUNCATE",
				 use_functions);
	PG_RETURN_NULL();
}

/*
 * paxos.backstop_install(regclass): for the extension script, which makes
 * paxos.kv.  Here too it is said that the library must be preloaded, and where
 * the extension belongs.
 */
Datum
paxos_backstop_install(PG_FUNCTION_ARGS)
{
	paxos_require_preload();
	if (!paxos_in_own_script())
		ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						errmsg("paxos.backstop_install() belongs to CREATE EXTENSION")));
	if (paxos_cluster_find(get_database_name(MyDatabaseId)) < 0)
		ereport(
			ERROR,
			(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			 errmsg("extension \"paxos_ext\" belongs in %s", paxos_databases_text()),
			 errdetail("paxos.database names the database whose tables are replicated."),
			 errhint(
				 "Connect to it, or change paxos.database in postgresql.conf and restart the server.")));
	paxos_backstop_create(PG_GETARG_OID(0));
	PG_RETURN_VOID();
}
