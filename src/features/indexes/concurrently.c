/*
 * concurrently.c
 *	  CREATE INDEX CONCURRENTLY and DROP INDEX CONCURRENTLY on the origin.
 *
 * The index is built before anything is in the log.  Every member builds a pending index of its own
 * (indexes/builder.c), which affects no result (apply/pending_rows.c).  Then an ordinary CREATE INDEX is sent that
 * names it.  A node that has it complete only renames it at the slot.  Any other node builds the index there, with the
 * same result, and is the only one that lags meanwhile.
 *
 * So the replicated state has no phases.  A node that is down, restarts or joins needs no special treatment, and after
 * an error, a cancel or a crash only pending indexes are left, which each learner drops.  A statement waits for that where its
 * client would otherwise find them in the catalogs.
 *
 * From its slot on, the index constrains writes.  The command therefore needs the table to itself for a moment, like
 * any CREATE INDEX.  With paxos.row_locks = cluster it asks for that lock again and again, each time briefly, so that
 * a long transaction delays the statement but no other writer.
 *
 * State: how long the current request for that lock may wait.
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/index.h"
#include "catalog/objectaddress.h"
#include "miscadmin.h"
#include "storage/latch.h"
#include "storage/proc.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"

#include "acceptor/log.h"
#include "base/compat.h"
#include "base/error.h"
#include "base/require.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/sleep.h"
#include "base/subtransaction.h"
#include "command/ddl_option.h"
#include "ddl/bindings/binding.h"
#include "ddl/bindings/resolution.h"
#include "ddl/bindings/since_trial.h"
#include "ddl/origin/propagate.h"
#include "ddl/origin/statement.h"
#include "ddl/origin/transaction.h"
#include "indexes/await_lockers.h"
#include "indexes/concurrently.h"
#include "indexes/member_calls.h"
#include "session/wait.h"
#include "table_locks/bypass.h"
#include "table_locks/table_lock.h"
#include "tables/object.h"
#include "tables/pending_index.h"
#include "tables/table.h"

/* How long writers queue behind one request for the lock.  They then have four times as long for themselves. */
#define FIRST_LOCK_WAIT_MS 50
#define LONGEST_LOCK_WAIT_MS 400
#define PAUSE_FACTOR 4

/* A node gives up its index when a concurrent write does not fit it.  The next build finds out if the row has stayed. */
#define MAX_BUILDS_PER_NODE 5

/* How long a failed build may take to disappear.  Its error must not wait for a long transaction. */
#define CLEAN_UP_MS 2000
#define BUILDER_LOOK_MS 10

struct PaxosIndexBuild
{
	PaxosDdlOp op;
	char *name;
	uint64 key;
	px_slot applied; /* when the statement was tried */
	char *command;   /* as a bytea literal */
	List *members;
	bool overtaken;
};

static int lock_wait_ms = 0;
static bool waits_briefly = false; /* an error leaves it set */

bool
paxos_concurrently_possible(void)
{
	return !paxos_ddl_in_transaction;
}

/* ------------------------------------------------------------------
 * The command
 * ------------------------------------------------------------------
 */

bool
paxos_concurrently_submit(PaxosDdlOp *op)
{
	int user_timeout = LockTimeout;
	volatile bool done = false;

	if (paxos_ddl_in_transaction || !paxos_locks_tables_everywhere() ||
		paxos_ddl_leaves_writers_alone(op))
		return paxos_ddl_submit(op);

	/* This lock can be waited for, since it blocks no writer.  Autovacuum yields only to a request that waits. */
	paxos_lock_table(paxos_table_relid(op->table_ids[0]), ShareUpdateExclusiveLock, false);
	PG_TRY();
	{
		waits_briefly = true;
		LockTimeout = lock_wait_ms;
		done = paxos_ddl_submit(op);
		waits_briefly = false;
	}
	PG_FINALLY();
	{
		LockTimeout = user_timeout;
	}
	PG_END_TRY();
	return done;
}

/* Returns false if a brief wait for the lock has timed out, and the user's lock_timeout has not. */
static bool
try_until_done(PaxosUtility *u, PaxosDdlAttempt attempt, void *arg, px_usec began)
{
	MemoryContext context = CurrentMemoryContext;
	volatile bool done = true;

	waits_briefly = false;
	PG_TRY();
	{
		paxos_ddl_until_done(u, attempt, arg);
	}
	PG_CATCH();
	{
		if (!waits_briefly || geterrcode() != ERRCODE_LOCK_NOT_AVAILABLE ||
			(LockTimeout > 0 && paxos_now_us() >= began + (px_usec) LockTimeout * 1000))
			PG_RE_THROW();

		/* The attempt's subtransaction has been rolled back. */
		MemoryContextSwitchTo(context);
		FlushErrorState();
		done = false;
	}
	PG_END_TRY();
	return done;
}

void
paxos_concurrently_until_done(PaxosUtility *u, PaxosDdlAttempt attempt, void *arg)
{
	static uint32 wait_event = 0;
	px_usec began = paxos_now_us();

	lock_wait_ms = FIRST_LOCK_WAIT_MS;
	while (!try_until_done(u, attempt, arg, began))
	{
		px_usec until = paxos_now_us() + (px_usec) lock_wait_ms * PAUSE_FACTOR * 1000;

		while (paxos_now_us() < until)
		{
			(void) WaitLatch(MyLatch, WL_LATCH_SET | WL_TIMEOUT | WL_EXIT_ON_PM_DEATH, lock_wait_ms,
							 paxos_wait_event(&wait_event, "PaxosTableLock"));
			ResetLatch(MyLatch);
			CHECK_FOR_INTERRUPTS();
		}
		lock_wait_ms = Min(2 * lock_wait_ms, LONGEST_LOCK_WAIT_MS);
	}
}

/* ------------------------------------------------------------------
 * What is left
 * ------------------------------------------------------------------
 */

/* Gives up the locks and snapshots of the statement, for which builders and the learner would wait. */
static void
begin_new_transaction(void)
{
	MemoryContext context = CurrentMemoryContext;

	while (ActiveSnapshotSet())
		PopActiveSnapshot();
	CommitTransactionCommand();
	StartTransactionCommand();
	MemoryContextSwitchTo(context);
}

static void
explain_wait(void *arg)
{
	errcontext("waiting for the last users of the dropped index, which is removed automatically");
}

void
paxos_concurrently_await_drop(int64 table_id)
{
	ErrorContextCallback context = {.previous = error_context_stack, .callback = explain_wait};

	begin_new_transaction();
	error_context_stack = &context;
	list_free(paxos_ddl_await_members(paxos_acceptor_look().chosen,
									  (px_usec) paxos_election_timeout_ms * 1000));
	paxos_await_lockers(table_id);
	error_context_stack = context.previous;
}

/* The builder of a statement that has just been canceled has yet to notice that. */
bool
paxos_concurrently_await_leftover(Oid index)
{
	int64 table_id = paxos_table_id(IndexGetRelation(index, true));
	px_usec until = paxos_now_us() + (px_usec) CLEAN_UP_MS * 1000;

	while (paxos_pending_has_builder(index))
	{
		if (paxos_now_us() > until)
			return false;
		PAXOS_SLEEP(BUILDER_LOOK_MS, "PaxosTableLock");
		AcceptInvalidationMessages();
	}
	paxos_concurrently_await_drop(table_id);
	return true;
}

static void
await_briefly(void *table_id)
{
	(void) set_config_option("lock_timeout", CppAsString2(CLEAN_UP_MS), PGC_USERSET, PGC_S_SESSION,
							 GUC_ACTION_SAVE, true, ERROR, false);
	paxos_await_lockers(*(int64 *) table_id);
}

/* The builders end with their connections. */
static void
clean_up_build(const PaxosIndexBuild *build, List *calls)
{
	int64 table_id = build->op.table_ids[0];
	ErrorData *error;

	paxos_calls_close(calls);
	error = paxos_catch_error(await_briefly, &table_id);
	if (error != NULL && error->sqlerrcode == ERRCODE_QUERY_CANCELED)
		ReThrowError(error);
}

/* ------------------------------------------------------------------
 * The builds
 * ------------------------------------------------------------------
 */

/* The text tells whoever looks at the command that its slot does not read the table. */
static char *
with_concurrently(const char *sql)
{
	const char *rest = strstr(sql, "INDEX ") + strlen("INDEX ");

	return psprintf("%.*sCONCURRENTLY %s", (int) (rest - sql), sql, rest);
}

PaxosIndexBuild *
paxos_concurrently_prepare(const PaxosDdlOp *op, const char *name, MemoryContext context)
{
	MemoryContext caller = MemoryContextSwitchTo(context);
	PaxosIndexBuild *build = palloc0(sizeof(PaxosIndexBuild));
	PaxosCommand command = {.kind = PAXOS_COMMAND_DDL, .u.ddl = *op};
	Size len;
	char *bytes;

	command.u.ddl.unseen = paxos_ddl_unseen();
	paxos_binding_send(&command.u.ddl);
	paxos_require_same_meaning(op);
	bytes = paxos_command_encode(&command, &len);
	if (!paxos_command_decode(bytes, len, &command))
		elog(ERROR, "a definition cannot be read again");
	build->op = command.u.ddl;
	build->op.extensions = list_copy(op->extensions);
	build->op.sql = with_concurrently(op->sql);
	build->name = pstrdup(name);
	build->key = paxos_calls_key();
	build->applied = Max(paxos_applied_here(), paxos_queue_defined());
	build->command = palloc0(2 * len + 3);
	strlcpy(build->command, "\\x", 3);
	(void) hex_encode(bytes, len, build->command + 2);
	build->members = paxos_node_members();
	paxos_ddl_add_option(&build->op, PAXOS_OPTION_BUILT_AS, paxos_pending_name(build->key, true));
	MemoryContextSwitchTo(caller);
	return build;
}

static void
start_builder(const PaxosIndexBuild *build, PaxosMemberCall *call)
{
	const char *params[] = {psprintf("%d", MyProcPid),
							psprintf(UINT64_FORMAT, build->key),
							psprintf(UINT64_FORMAT, build->applied),
							build->command,
							psprintf("%d", LockTimeout),
							psprintf("%d", maintenance_work_mem)};

	paxos_call_send(call, "CALL paxos.build_index($1, $2, $3, $4, $5, $6, $7, $8, $9, NULL)",
					lengthof(params), params);
}

/*
 * The builder was canceled, by the learner perhaps, or has lost its connection.  Or it was the victim of a deadlock,
 * which can be a false one: the builders of two statements may wait for each other on different nodes.
 */
static bool
was_interrupted(const PaxosMemberCall *call)
{
	return call->sqlstate == 0 || call->sqlstate == ERRCODE_QUERY_CANCELED ||
		   call->sqlstate == ERRCODE_ADMIN_SHUTDOWN ||
		   ERRCODE_TO_CATEGORY(call->sqlstate) == ERRCODE_TRANSACTION_ROLLBACK;
}

/* The member is stuck, or is a witness. */
static bool
cannot_take_part(const PaxosMemberCall *call)
{
	return call->sqlstate == ERRCODE_CANNOT_CONNECT_NOW ||
		   call->sqlstate == ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE;
}

static char *
with_real_name(const PaxosIndexBuild *build, const char *text)
{
	char *pending = paxos_pending_name(build->key, false);
	const char *at = strstr(text, pending);

	if (at == NULL)
		return pstrdup(text);
	return psprintf("%.*s%s%s", (int) (at - text), text, build->name, at + strlen(pending));
}

static void
raise_error_of(const PaxosIndexBuild *build, const PaxosMemberCall *call, List *calls)
{
	if (call->sqlstate != ERRCODE_LOCK_NOT_AVAILABLE)
		clean_up_build(build, calls);
	ereport(ERROR,
			(errcode(call->sqlstate), errmsg_internal("%s", with_real_name(build, call->message)),
			 call->detail != NULL ? errdetail_internal("%s", call->detail) : 0,
			 call->hint != NULL ? errhint("%s", call->hint) : 0));
}

/* The slot would find out the same. */
static bool
is_overtaken(const PaxosIndexBuild *build)
{
	const PaxosDdlOp *op = &build->op;
	Oid table = paxos_table_relid(op->table_ids[0]);

	for (int i = 0; i < op->n_objects; i++)
	{
		ObjectAddress object;
		int64 altered;

		if (!paxos_object_of_id(op->object_ids[i], &object, &altered) ||
			altered != op->objects_altered[i])
			return true;
	}
	return !OidIsValid(table) || paxos_table_altered(op->table_ids[0]) != op->altered[0] ||
		   OidIsValid(get_relname_relid(build->name, get_rel_namespace(table))) ||
		   paxos_resolution_has_changed(op);
}

typedef enum Round
{
	ROUND_COMPLETE, /* every node had its index */
	ROUND_BUILT,    /* a node has built it, or was interrupted */
	ROUND_OVERTAKEN
} Round;

static Round
run_round(const PaxosIndexBuild *build, List *calls)
{
	Round round = ROUND_COMPLETE;
	PaxosMemberCall *call;
	const PaxosMemberCall *own = NULL;
	bool any = false;
	ListCell *lc;

	foreach (lc, calls)
	{
		call = lfirst(lc);
		if (call->member->node == paxos_shared->node_id ||
			(paxos_bypass_takes_part(call->member->node) &&
			 call->sqlstate != ERRCODE_CANNOT_CONNECT_NOW))
			start_builder(build, call);
		if (call->member->node == paxos_shared->node_id)
			own = call;
	}
	while ((call = paxos_calls_next(calls)) != NULL)
	{
		if (call->sqlstate == ERRCODE_T_R_SERIALIZATION_FAILURE)
		{
			/* The member may be ahead of this node.  Or its learner has canceled the builder. */
			(void) paxos_wait_read_index();
			AcceptInvalidationMessages();
			if (is_overtaken(build))
				return ROUND_OVERTAKEN;
		}
		if (call->message == NULL)
			any = true;
		else if (!was_interrupted(call) && !cannot_take_part(call))
			raise_error_of(build, call, calls);
		if (call->message == NULL ? strcmp(call->values[0], "t") == 0 : was_interrupted(call))
			round = ROUND_BUILT;
	}

	/* If every node built the index at the slot, the whole cluster would wait. */
	if (!any && round == ROUND_COMPLETE)
		ereport(
			ERROR,
			(errcode(ERRCODE_CANNOT_CONNECT_NOW),
			 errmsg("could not build index \"%s\" on any node", build->name),
			 own != NULL && own->message != NULL ? errdetail("On this node: %s.", own->message) : 0,
			 errhint("The index was not created.  Retry the statement.")));
	return round;
}

/* A node that has finished early may lose its index while others build, so the last round is one without any build. */
static bool
build_on_all_nodes(const PaxosIndexBuild *build, List *calls)
{
	for (int i = 0; i <= MAX_BUILDS_PER_NODE; i++)
	{
		Round round = run_round(build, calls);

		if (round != ROUND_BUILT)
			return round == ROUND_COMPLETE;
	}
	ereport(
		ERROR,
		(errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
		 errmsg("the build of index \"%s\" was repeatedly interrupted", build->name),
		 errdetail(
			 "Concurrent writes did not fit the index, or the build was canceled or deadlocked on a node."),
		 errhint("The statement might succeed if retried.")));
	return false;
}

static bool
send_command(PaxosUtility *u, void *arg)
{
	PaxosIndexBuild *build = arg;
	PaxosDdlOp op = build->op;

	paxos_ddl_begin_statement(u, "CREATE INDEX on a consensus table");
	build->overtaken = is_overtaken(build);
	if (build->overtaken)
		return true;

	/* The builders may have waited for their locks. */
	paxos_ddl_check_owner(paxos_table_relid(op.table_ids[0]));
	return paxos_concurrently_submit(&op);
}

bool
paxos_concurrently_create(PaxosUtility *u, PaxosIndexBuild *build)
{
	List *calls = paxos_calls_new(build->members, "index build");

	begin_new_transaction();
	build->overtaken = !build_on_all_nodes(build, calls);
	if (!build->overtaken)
		paxos_concurrently_until_done(u, send_command, build);
	paxos_calls_close(calls);
	return !build->overtaken;
}
