/*
 * builder.c
 *	  The backend that builds an index on this node for CREATE INDEX CONCURRENTLY (indexes/concurrently.c).
 *
 * It runs PostgreSQL's own concurrent build, for which the learner is one more writer.  The index is pending from its
 * first transaction on (tables/pending_index.c).  The last transaction leaves it invalid, and gives it the name that
 * says that it is complete.
 *
 * The statement is parsed and executed as the owner of the table, under the limits on user code that apply to all
 * replicated DDL (gate/user_code.c).
 *
 * State: a lock, which keeps the learner from dropping the index until the connection ends.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/xact.h"
#include "catalog/index.h"
#include "catalog/objectaccess.h"
#include "catalog/pg_class.h"
#include "commands/defrem.h"
#include "commands/tablecmds.h"
#include "funcapi.h"
#include "miscadmin.h"
#include "parser/parse_utilcmd.h"
#include "storage/lmgr.h"
#include "utils/backend_status.h"
#include "utils/guc.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"

#include "acceptor/caller.h"
#include "base/compat.h"
#include "base/error.h"
#include "base/shmem.h"
#include "base/stand_aside.h"
#include "base/trial.h"
#include "command/command.h"
#include "ddl/apply/statement.h"
#include "ddl/bindings/binding.h"
#include "ddl/bindings/impostor.h"
#include "ddl/bindings/needed_extension.h"
#include "ddl/bindings/resolution.h"
#include "deadlocks/session.h"
#include "indexes/builder.h"
#include "indexes/parallel_build.h"
#include "indexes/member_calls.h"
#include "session/wait.h"
#include "tables/pending_index.h"
#include "tables/table.h"

PG_FUNCTION_INFO_V1(paxos_sql_build_index);

/* A node that lags gives up if it applies nothing for so long. */
#define CATCH_UP_US UINT64CONST(10000000)

static bool marks_next_relation = false;

/* The user to return to; InvalidOid unless this backend acts as the owner of a table. */
static Oid caller = InvalidOid;

void
paxos_index_builder_access(ObjectAccessType access, Oid class_id, Oid object_id, int sub_id,
						   void *arg)
{
	Relation index;

	if (!marks_next_relation || access != OAT_POST_CREATE || class_id != RelationRelationId)
		return;
	marks_next_relation = false;
	paxos_pending_mark(object_id);
	CommandCounterIncrement();
	paxos_binding_note(class_id, object_id, 0);
	paxos_binding_check_noted();
	paxos_impostors_end();

	/* Not as a setting, which DefineIndex() would take back before the build. */
	index = index_open(object_id, NoLock);
	max_parallel_maintenance_workers = paxos_parallel_build_limit(index);
	index_close(index, NoLock);
}

/* An abort restores the user of the transaction's start, who is the owner after the first commit. */
void
paxos_index_builder_at_abort(void)
{
	if (!OidIsValid(caller))
		return;
	SetUserIdAndSecContext(caller, 0);
	caller = InvalidOid;
	marks_next_relation = false;
	max_parallel_maintenance_workers = 0;
	paxos_end_trying(false);
}

static void
catch_up(px_slot slot)
{
	px_slot before;

	do
	{
		before = paxos_shared->applied;
		if (paxos_applied_in_time(slot, paxos_now_us() + CATCH_UP_US))
			return;
	} while (paxos_shared->applied > before);
	ereport(ERROR, (errcode(ERRCODE_CANNOT_CONNECT_NOW),
					errmsg("this node did not catch up within %d ms", (int) (CATCH_UP_US / 1000))));
}

static bool
is_unchanged(const PaxosDdlOp *op, Oid table)
{
	return OidIsValid(table) && paxos_table_relid(op->table_ids[0]) == table &&
		   paxos_table_altered(op->table_ids[0]) == op->altered[0];
}

/* It waits without a snapshot, for which the holder may be waiting if that is another builder. */
static Oid
lock_table(const PaxosDdlOp *op, px_slot applied)
{
	Oid table;

	while (ActiveSnapshotSet())
		PopActiveSnapshot();
	CommitTransactionCommand();
	StartTransactionCommand();
	catch_up(applied);
	AcceptInvalidationMessages();
	table = paxos_table_relid(op->table_ids[0]);
	InvalidateCatalogSnapshot();
	if (OidIsValid(table))
		LockRelationOid(table, ShareUpdateExclusiveLock);
	if (!is_unchanged(op, table))
		ereport(ERROR, (errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
						errmsg("the table was altered concurrently"),
						errhint("The statement might succeed if retried.")));
	PushActiveSnapshot(GetTransactionSnapshot());
	return table;
}

static Oid
find_pending(Oid table, uint64 key, bool complete)
{
	Oid index = get_relname_relid(paxos_pending_name(key, complete), get_rel_namespace(table));

	return paxos_index_is_pending(index) && IndexGetRelation(index, false) == table ? index
																					: InvalidOid;
}

/* DefineIndex() pops the snapshot, and returns in another transaction. */
static void
build(const PaxosDdlOp *op, Oid table, uint64 key, MemoryContext context)
{
	IndexStmt *stmt;
	PaxosPowers before;
	LockRelId table_lock = {.relId = table, .dbId = MyDatabaseId};
	Oid earlier = find_pending(table, key, false);
	Oid index;

	MemoryContextSwitchTo(context);
	caller = GetUserId();
	(void) paxos_begin_trying();
	if (OidIsValid(earlier))
		paxos_pending_abandon(earlier);
	before = paxos_take_powers();
	SetUserIdAndSecContext(paxos_ddl_owner_of(table), SECURITY_RESTRICTED_OPERATION);

	paxos_impostors_begin(NULL);
	stmt = (IndexStmt *) paxos_ddl_parse_one(op->sql, T_IndexStmt);
	stmt->relation = paxos_range_var(table);
	stmt = transformIndexStmt(table, stmt, op->sql);
	if (paxos_resolution_has_changed(op))
		ereport(ERROR, (errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
						errmsg("an object that the index could use was changed concurrently"),
						errhint("The statement might succeed if retried.")));
	stmt->idxname = paxos_pending_name(key, false);
	stmt->if_not_exists = false;
	stmt->concurrent = true;

	/* A transaction cannot start in a restricted operation.  DefineIndex() begins its own ones. */
	SetUserIdAndSecContext(paxos_ddl_owner_of(table), 0);
	LockRelationIdForSession(&table_lock, ShareUpdateExclusiveLock);
	marks_next_relation = true;
	paxos_binding_expect(op);
	paxos_needed_extensions_check(op, false);
	index = PaxosDefineIndex(table, stmt).objectId;
	max_parallel_maintenance_workers = 0;

	/* Its last transaction, which makes the index valid, is still open. */
	LockRelationOid(table, ShareUpdateExclusiveLock);
	UnlockRelationIdForSession(&table_lock, ShareUpdateExclusiveLock);
	PushActiveSnapshot(GetTransactionSnapshot());
	CommandCounterIncrement();
	paxos_index_set_valid(index, false);
	RenameRelationInternal(index, paxos_pending_name(key, true), true, true);

	before.nest_level = NewGUCNestLevel(); /* the first commit has ended the one that it had */
	paxos_give_back(before);
	paxos_end_trying(false);
	caller = InvalidOid;
}

static void
set_number(const char *setting, int value)
{
	SetConfigOption(setting, psprintf("%d", value), PGC_SUSET, PGC_S_OVERRIDE);
}

/*
 * CALL paxos.build_index(cluster, version, sender, pid, key, applied, command, lock_timeout_ms, memory_kb, built)
 *
 * 'command' is the CREATE INDEX that session 'pid' of the sender has tried as of slot 'applied'.  Returns false if the
 * index was complete already.
 */
Datum
paxos_sql_build_index(PG_FUNCTION_ARGS)
{
	MemoryContext context = CurrentMemoryContext;
	px_node sender = paxos_called_begin(fcinfo, 9);
	uint64 key = paxos_arg_u64(fcinfo, 4, "key");
	px_slot applied = paxos_arg_u64(fcinfo, 5, "applied");
	bytea *bytes = PG_GETARG_BYTEA_PP(6);
	PaxosCommand command;
	PaxosDdlOp *op = &command.u.ddl;
	TupleDesc desc;
	LOCKTAG tag;
	Oid table;
	bool complete;
	Datum built;
	bool isnull = false;

	if (!paxos_command_decode(VARDATA_ANY(bytes), VARSIZE_ANY_EXHDR(bytes), &command) ||
		command.kind != PAXOS_COMMAND_DDL || op->kind != PAXOS_DDL_CREATE_INDEX ||
		op->n_tables != 1 || op->altered == NULL || PaxosTableIsOwn(op->table_ids[0]))
		ereport(ERROR,
				(errcode(ERRCODE_PROTOCOL_VIOLATION), errmsg("the command is no CREATE INDEX")));
	paxos_require_nonatomic(fcinfo);
	if (get_call_result_type(fcinfo, NULL, &desc) != TYPEFUNC_COMPOSITE)
		elog(ERROR, "return type must be a row type");
	set_number("lock_timeout", PG_GETARG_INT32(7));
	set_number("maintenance_work_mem", PG_GETARG_INT32(8));
	pgstat_report_activity(STATE_RUNNING, op->sql);
	paxos_deadlock_act_for(sender, PG_GETARG_INT32(3));

	PaxosSetBuildLockTag(tag, key);
	if (!PaxosLockHeldByMe(&tag, ExclusiveLock))
		(void) LockAcquire(&tag, ExclusiveLock, true, false);

	table = lock_table(op, applied);
	complete = OidIsValid(find_pending(table, key, true));
	if (!complete)
		build(op, table, key, context);
	PopActiveSnapshot();
	CommitTransactionCommand();
	StartTransactionCommand();
	paxos_wake_learner();

	MemoryContextSwitchTo(context);
	built = BoolGetDatum(!complete);
	PG_RETURN_DATUM(HeapTupleGetDatum(heap_form_tuple(BlessTupleDesc(desc), &built, &isnull)));
}
