/*
 * prepare.c
 *	  PREPARE TRANSACTION: the write set is stored on all nodes, and the transaction is rolled back here.
 *
 * PostgreSQL's own prepared transactions do not serve.  The learner could not end one that blocks it, its commit could not
 * include the watermark, and no snapshot could carry it.  They remain for transactions that use only local tables.
 *
 * So this does what PrepareTransaction() does before its record: it fires deferred triggers, closes cursors, and makes the
 * same refusals.  Any error ends the block.  The rollback loses all that is not in the set, so a transaction with local
 * changes or locks is refused.  Settings are the exception, and are kept.
 *
 * State: of the transaction.
 */
#include "postgres.h"

#include "access/twophase.h"
#include "access/xact.h"
#include "access/xlog.h"
#include "catalog/pg_class.h"
#include "catalog/pg_largeobject.h"
#include "catalog/pg_largeobject_metadata.h"
#include "commands/async.h"
#include "commands/trigger.h"
#include "miscadmin.h"
#include "storage/proc.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/pgstat_internal.h"
#include "utils/portal.h"
#include "utils/snapmgr.h"
#include "utils/timestamp.h"

#include "base/clusters.h"
#include "base/compat.h"
#include "base/error.h"
#include "base/settings.h"
#include "base/stand_aside.h"
#include "base/utility.h"
#include "hooks/dependents.h"
#include "hooks/transaction.h"
#include "large_objects/capture.h"
#include "leases/advisory.h"
#include "notify/capture.h"
#include "prepared/finish.h"
#include "prepared/list.h"
#include "prepared/prepare.h"
#include "prepared/table.h"
#include "replicated/database.h"
#include "replicated/one_node.h"
#include "replicated/pins.h"
#include "sequences/calls.h"
#include "tables/table.h"
#include "writeset/beside.h"
#include "writeset/capture.h"
#include "writeset/commit.h"
#include "writeset/propose.h"

/* What the locks of the transaction show. */
typedef struct Locks
{
	List *tables;    /* consensus tables */
	Oid local_table; /* one that it has more than read */
	bool internal;   /* the same of the extension's other tables */
	bool advisory;
} Locks;

static bool keeps_settings = false;

/* ---- what the transaction has used ---- */

static void
add_relation(Locks *locks, Oid relid, LOCKMASK modes)
{
	Oid table = paxos_consensus_owner(relid);
	char kind = get_rel_relkind(relid);
	const char *name = get_rel_name(relid);

	if (OidIsValid(table))
		locks->tables = list_append_unique_oid(locks->tables, table);
	else if (modes == LOCKBIT_ON(AccessShareLock) || name == NULL)
		return;
	else if (paxos_internal_relid(name) == relid)
		locks->internal = true;
	else if (kind == RELKIND_RELATION || kind == RELKIND_PARTITIONED_TABLE ||
			 kind == RELKIND_MATVIEW || kind == RELKIND_FOREIGN_TABLE)
		locks->local_table = relid;
}

static Locks
own_locks(void)
{
	const LockData *data = GetLockStatusData();
	Locks locks = {0};

	for (int i = 0; i < data->nelements; i++)
	{
		const LockInstanceData *lock = &data->locks[i];

		if (lock->pid != MyProcPid || lock->holdMask == 0)
			continue;
		locks.advisory |= lock->locktag.locktag_type == LOCKTAG_ADVISORY;
		if (lock->locktag.locktag_type == LOCKTAG_RELATION &&
			lock->locktag.locktag_field2 >= FirstNormalObjectId)
			add_relation(&locks, lock->locktag.locktag_field2, lock->holdMask);
	}
	return locks;
}

/* A transaction ID alone proves nothing, because a coordinator can ask for one.  Any write or row lock uses up a command ID. */
static bool
has_written(void)
{
	CommandCounterIncrement();
	return TransactionIdIsValid(GetTopTransactionIdIfAny()) &&
		   GetCurrentCommandId(false) != FirstCommandId;
}

/* In a replicated database, a branch that has done nothing must also be found on the other nodes. */
static bool
is_for_cluster(const Locks *locks)
{
	if (locks->tables != NIL || paxos_capture_current() != NULL)
		return true;
	return paxos_database_replicated() && !has_written() && !OidIsValid(locks->local_table) &&
		   !locks->internal && !(locks->advisory && paxos_advisory_locks == PAXOS_ADVISORY_LOCAL);
}

/* They are changed by functions, which no statement hook sees. */
static bool
has_changed_local_large_objects(void)
{
	if (paxos_large_objects_changed())
		return false;
	for (const PgStat_SubXactStatus *level =
			 pgstat_get_xact_stack_level(GetCurrentTransactionNestLevel());
		 level != NULL; level = level->prev)
	{
		for (const PgStat_TableXactStatus *t = level->first; t != NULL; t = t->next)
		{
			Oid relid = *(const Oid *) t->parent; /* as in writeset/commit.c */

			if (relid == LargeObjectRelationId || relid == LargeObjectMetadataRelationId)
				return true;
		}
	}
	return false;
}

/* ---- refusals ---- */

static void
refuse(const char *what)
{
	ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					errmsg("cannot PREPARE a transaction that has %s", what)));
}

static void
check_as_postgres(const char *gid)
{
	if ((MyXactFlags & XACT_FLAGS_ACCESSEDTEMPNAMESPACE) != 0)
		refuse("operated on temporary objects");
	if (XactHasExportedSnapshots())
		refuse("exported snapshots");
	if (strlen(gid) >= GIDSIZE)
		ereport(ERROR, (errcode(ERRCODE_INVALID_PARAMETER_VALUE),
						errmsg("transaction identifier \"%s\" is too long", gid)));
	if (max_prepared_xacts == 0)
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("prepared transactions are disabled"),
						errhint("Set max_prepared_transactions to a nonzero value.")));
	AtPrepare_Notify();
}

static void
report_duplicate(const char *gid)
{
	ereport(ERROR, (errcode(ERRCODE_DUPLICATE_OBJECT),
					errmsg("transaction identifier \"%s\" is already in use", gid)));
}

static bool
has_local_changes(const Locks *locks)
{
	return OidIsValid(locks->local_table) || paxos_capture_local() ||
		   paxos_has_changed_one_node() || has_changed_local_large_objects();
}

static void
check_nothing_local(const Locks *locks)
{
	if (has_local_changes(locks))
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("cannot PREPARE a transaction that has used consensus tables and changed "
						"local objects"),
				 OidIsValid(locks->local_table)
					 ? errdetail("It has changed or locked table \"%s\", which other nodes do not "
								 "have.",
								 get_rel_name(locks->local_table))
					 : 0,
				 errhint("Use two transactions.")));

	/* Those of the session cannot be told from those of the transaction, which the rollback would release. */
	if (locks->advisory && paxos_advisory_locks == PAXOS_ADVISORY_LOCAL)
		refuse("used consensus tables and holds local advisory locks");
}

/* ---- preparing ---- */

/* The commit's way discards the events, which the rollback of a savepoint would still look at. */
static void
fire_deferred_triggers(void)
{
	if (IsSubTransaction())
		AfterTriggerSetState(makeNode(ConstraintsSetStmt));
	else
		AfterTriggerFireDeferred();
}

static PaxosPreparation
describe(char *gid, const Locks *locks)
{
	PaxosPreparation as = {.gid = gid, .time = GetCurrentTimestamp()};
	ListCell *lc;

	paxos_prepared_set_owner(&as, GetUserId());
	as.tables = palloc_array(int64, list_length(locks->tables) + 1);
	foreach (lc, locks->tables)
	{
		int64 table_id = paxos_table_id(lfirst_oid(lc));

		if (table_id != 0 && !px_number_is_open(table_id))
			as.tables[as.n_tables++] = table_id;
	}
	return as;
}

static void
prepare(char *gid, Locks locks)
{
	CommandId before = GetCurrentCommandId(false);
	PaxosCommandResult result;
	PaxosPreparation as;

	do
		fire_deferred_triggers();
	while (PreCommit_Portals(true));
	CommandCounterIncrement();
	if (GetCurrentCommandId(false) != before)
		locks = own_locks();
	paxos_transaction_check_prepare();
	check_as_postgres(gid);
	if (paxos_is_prepared_locally(gid))
		report_duplicate(gid);
	check_nothing_local(&locks);
	as = describe(gid, &locks);
	if (paxos_writeset_prepare(&as))
		return;
	result =
		paxos_prepared_send(&(PaxosCommand){.kind = PAXOS_COMMAND_PREPARE, .u.prepare.as = &as});
	if (result.failed)
		paxos_result_raise(&result);
}

static void
refuse_beside_roles(const char *what)
{
	ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					errmsg("cannot change roles in a transaction that has %s", what),
					errdetail("Roles are replicated through database \"%s\".",
							  paxos_cluster_database(PAXOS_ROOT)),
					errhint("Change the roles in a transaction of their own.")));
}

static void
explain_hidden(void *arg)
{
	errcontext("preparing the commit of a transaction that has changed roles");
}

/* Advisory locks outlast the undoing, and the set carries the notifications. */
void
paxos_prepare_hidden(char *gid)
{
	ErrorContextCallback context = {.previous = error_context_stack, .callback = explain_hidden};
	Locks locks = own_locks();
	PaxosPreparation as;

	if (paxos_commit_begun())
		elog(ERROR, "a write set was certified before the roles of its transaction");
	paxos_dependents_before_commit();
	paxos_sequence_calls_refuse_unreplaced();
	paxos_beside_commit();
	if ((MyXactFlags & XACT_FLAGS_ACCESSEDTEMPNAMESPACE) != 0)
		refuse_beside_roles("used temporary objects");
	if (has_local_changes(&locks) || (locks.internal && paxos_capture_current() == NULL))
		refuse_beside_roles("changed local objects, or other databases");
	error_context_stack = &context;
	if (!paxos_notified_by_log())
		AtPrepare_Notify();
	paxos_advisory_hold_past_set();
	as = describe(gid, &locks);
	(void) paxos_writeset_prepare(&as);
	error_context_stack = context.previous;
}

/* SET outlasts PREPARE TRANSACTION.  The rollback expects the levels that there have been. */
static void
keep_settings(void)
{
	int level = NewGUCNestLevel() - 1;

	AtEOXact_GUC(true, 1);
	for (int i = 0; i < level; i++)
		(void) NewGUCNestLevel();
	keeps_settings = true;
}

/* The rollback has put back the user of before, but not the setting "role". */
void
paxos_prepare_at_abort(void)
{
	if (keeps_settings)
		SetUserIdAndSecContext(GetOuterUserId(), 0);
	keeps_settings = false;
}

/* Returns false if the transaction is for PostgreSQL. */
static bool
try_to_prepare(char *gid)
{
	Locks locks = own_locks();

	if (paxos_gid_is_hidden(gid))
		ereport(ERROR, (errcode(ERRCODE_RESERVED_NAME),
						errmsg("transaction identifier \"%s\" is reserved", gid)));
	if (paxos_is_prepared_elsewhere(gid))
		report_duplicate(gid);
	if (is_for_cluster(&locks))
	{
		prepare(gid, locks);
		return true;
	}
	if (paxos_prepared_find(gid) != NULL)
		report_duplicate(gid);
	return false;
}

static void
prepare_statement(PaxosUtility *u, char *gid)
{
	volatile bool prepared = false;
	TransactionStmt *rollback;

	PG_TRY();
	{
		prepared = try_to_prepare(gid);
	}
	PG_CATCH();
	{
		UserAbortTransactionBlock(false);
		PG_RE_THROW();
	}
	PG_END_TRY();
	if (prepared)
	{
		keep_settings();
		rollback = castNode(TransactionStmt, paxos_utility_copy(u));
		rollback->kind = TRANS_STMT_ROLLBACK;
	}
	paxos_utility_pass(u);
}

void
paxos_prepared_statement(PaxosUtility *u)
{
	const TransactionStmt *stmt = castNode(TransactionStmt, u->pstmt->utilityStmt);
	bool can_be_ours =
		!IsAbortedTransactionBlockState() && !RecoveryInProgress() && paxos_extension_here();
	bool prepares = stmt->kind == TRANS_STMT_PREPARE;

	if (can_be_ours && prepares && IsTransactionBlock())
		prepare_statement(u, stmt->gid);
	else if (!can_be_ours || prepares ||
			 !paxos_prepared_finish(stmt->gid, stmt->kind == TRANS_STMT_COMMIT_PREPARED,
									u->context == PROCESS_UTILITY_TOPLEVEL))
		paxos_utility_pass(u);
}
