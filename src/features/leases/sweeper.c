/*
 * sweeper.c
 *	  The processes "paxos sweeper", which delete the rows that refer to ended sessions, and those that have expired.
 *
 * Deleting such a row runs code of users: triggers, constraints, generated columns, and cascades to further
 * tables.  That code must not have the rights or the settings of the extension, and nobody else may depend on
 * its process.  So the keeper starts a background worker for the tables of one owner (leases/sweep.c), which
 * becomes that role for good and ends after its job.
 *
 * It connects as the bootstrap superuser, because the owner need not be allowed to log in.  It then takes the
 * owner's session authorization and settings.  All user code runs in a security-restricted operation, including
 * the commit, so it can change neither back.  A transaction that takes too long is ended with SIGTERM, which
 * PL/pgSQL cannot catch.
 *
 * A job without an owner runs no user code, and stays a superuser.  It deletes the sessions themselves, when a
 * referencing table is too large for the keeper to search.
 *
 * State: the job.  If the process is lost, the keeper starts another.
 */
#include "postgres.h"

#include <signal.h>

#include "access/table.h"
#include "access/xact.h"
#include "catalog/pg_db_role_setting.h"
#include "catalog/pg_type.h"
#include "commands/trigger.h"
#include "executor/executor.h"
#include "executor/spi.h"
#include "miscadmin.h"
#include "pgstat.h"
#include "postmaster/bgworker.h"
#include "storage/dsm.h"
#include "storage/lmgr.h"
#include "storage/proc.h"
#include "tcop/tcopprot.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/guc_tables.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"
#include "utils/timeout.h"

#include "base/clusters.h"
#include "base/own_objects.h"
#include "base/settings.h"
#include "base/worker.h"
#include "leases/cascade.h"
#include "leases/expire_rows.h"
#include "leases/owner_path.h"
#include "leases/session_row.h"
#include "leases/sweeper.h"
#include "tables/table.h"

/* A batch of expired rows shrinks if its transaction takes longer than this, unless it is small: a commit can be slow by itself. */
#define BATCH_US UINT64CONST(250000)
#define SMALL_BATCH 128
#define LARGEST_BATCH 1000

static PaxosSweepJob *job = NULL;

/* ------------------------------------------------------------------
 * Becoming the owner
 * ------------------------------------------------------------------
 */

typedef struct ServerSetting
{
	char *name;
	char *value;
	GucSource source;
} ServerSetting;

/* Those from the server's command line and environment.  Once a login has replaced one, nothing else has its value. */
static List *
save_server_settings(void)
{
	int n;
	struct config_generic **settings = PaxosAllSettings(&n);
	List *saved = NIL;

	for (int i = 0; i < n; i++)
	{
		ServerSetting *setting;

		if (settings[i]->context < PGC_SUSET ||
			(settings[i]->source != PGC_S_ARGV && settings[i]->source != PGC_S_ENV_VAR))
			continue;
		setting = palloc(sizeof(ServerSetting));
		setting->name = pstrdup(settings[i]->name);
		setting->value = pstrdup(GetConfigOption(setting->name, false, false));
		setting->source = settings[i]->source;
		saved = lappend(saved, setting);
	}
	return saved;
}

/* Undo what ALTER ROLE ... SET has set for the superuser as which this process has connected. */
static void
drop_role_settings(const List *server_settings)
{
	int n;
	struct config_generic **settings = PaxosAllSettings(&n);
	List *names = NIL;
	ListCell *lc;

	for (int i = 0; i < n; i++)
	{
		if (settings[i]->source != PGC_S_USER && settings[i]->source != PGC_S_DATABASE_USER)
			continue;
		settings[i]->reset_source = PGC_S_DEFAULT; /* or the default could not replace it */
		names = lappend(names, pstrdup(settings[i]->name));
	}
	foreach (lc, names)
	{
		SetConfigOption(lfirst(lc), NULL, PGC_SUSET, PGC_S_DEFAULT);
		SetConfigOption(lfirst(lc), NULL, PGC_SUSET, PGC_S_SESSION);
	}
	if (names == NIL)
		return;
	foreach (lc, server_settings)
	{
		const ServerSetting *setting = lfirst(lc);

		/* It may name an object that this database lacks. */
		(void) set_config_option(setting->name, setting->value, PGC_SUSET, setting->source,
								 GUC_ACTION_SET, true, DEBUG1, false);
	}
	ProcessConfigFile(PGC_SIGHUP);
}

/* As at a login of the role. */
static void
apply_role_settings(Oid role)
{
	Relation catalog = table_open(DbRoleSettingRelationId, AccessShareLock);
	Snapshot snapshot = RegisterSnapshot(GetCatalogSnapshot(DbRoleSettingRelationId));

	ApplySetting(snapshot, MyDatabaseId, role, catalog, PGC_S_DATABASE_USER);
	ApplySetting(snapshot, InvalidOid, role, catalog, PGC_S_USER);
	ApplySetting(snapshot, MyDatabaseId, InvalidOid, catalog, PGC_S_DATABASE);
	ApplySetting(snapshot, InvalidOid, InvalidOid, catalog, PGC_S_GLOBAL);
	UnregisterSnapshot(snapshot);
	table_close(catalog, AccessShareLock);
}

static void
become_owner(const List *server_settings)
{
	static const char *const fixed[][2] = {{"search_path", PAXOS_SAFE_SEARCH_PATH},
										   {"default_transaction_isolation", "read committed"},
										   {"default_transaction_read_only", "off"},
										   {"default_toast_compression", "pglz"},
										   {"session_replication_role", "origin"},
										   {"lock_timeout", "1s"},
										   {"exit_on_error", "off"},
										   {"gin_fuzzy_search_limit", "0"},
										   {"paxos.read_consistency", "local"},
										   {"paxos.local_writes", "allow"}};

	StartTransactionCommand();
	SetConfigOption("role", "none", PGC_SUSET, PGC_S_OVERRIDE);
	SetConfigOption("session_authorization", GetUserNameFromId(job->owner, false), PGC_SUSET,
					PGC_S_OVERRIDE);
	drop_role_settings(server_settings);
	paxos_owner_path_init();
	apply_role_settings(job->owner);
	for (int i = 0; i < lengthof(fixed); i++)
		SetConfigOption(fixed[i][0], fixed[i][1], PGC_SUSET, PGC_S_OVERRIDE);
	paxos_cascade_begin();
	CommitTransactionCommand();
	if (GetSessionUserId() != job->owner || GetUserId() != job->owner)
		elog(FATAL, "could not become role %u", job->owner);
	MyProc->roleId = job->owner; /* counts as the role that has logged in */
	paxos_worker_report_user();
}

/* ------------------------------------------------------------------
 * Sweeping
 * ------------------------------------------------------------------
 */

/* The owner's keys, with their tables locked.  Deletions come first, so that a row is not updated if it goes anyway. */
static List *
keys_of_owner(void)
{
	List *keys = NIL;
	int n_deleting = 0;
	ListCell *lc;

	foreach (lc, paxos_session_keys())
	{
		PaxosSessionKey *key = lfirst(lc);

		if (key->owner != job->owner)
			continue;
		LockRelationOid(key->table, AccessShareLock);
		if (paxos_session_key_is_current(key))
			keys = key->sets_null ? lappend(keys, key) : list_insert_nth(keys, n_deleting++, key);
	}
	return keys;
}

/*
 * Those of the sessions that the key may refer to, as an array; 0 if there are none, so that no statement trigger
 * fires.  Their rows are locked, because a session that is deleted meanwhile could be opened again.
 */
static Datum
referenced_sessions(const PaxosSessionKey *key, const int64 *sessions, int n)
{
	bool *found = palloc0_array(bool, n);
	bool known = paxos_session_key_find(key, sessions, n, false, found);
	Datum *ids = palloc_array(Datum, n);
	int n_ids = 0;

	for (int i = 0; i < n; i++)
	{
		if ((found[i] || !known) &&
			paxos_session_row_lock(sessions[i], LockTupleKeyShare, LockWaitBlock, true) ==
				PAXOS_SESSION_LOCKED_ENDED)
			ids[n_ids++] = Int64GetDatum(sessions[i]);
	}
	if (n_ids == 0)
		return (Datum) 0;
	return PointerGetDatum(
		construct_array(ids, n_ids, INT8OID, sizeof(int64), FLOAT8PASSBYVAL, TYPALIGN_DOUBLE));
}

/* A key, and those of the ended sessions that it refers to. */
typedef struct Reference
{
	const PaxosSessionKey *key;
	Datum sessions;
} Reference;

/* A BEFORE trigger can skip the change, and any trigger can insert new rows. */
static void
check_swept(const Reference *reference)
{
	ArrayType *sessions = DatumGetArrayTypeP(reference->sessions);
	int n = ARR_DIMS(sessions)[0];
	bool *found = palloc0_array(bool, n);

	CommandCounterIncrement();
	(void) paxos_session_key_find(reference->key, (int64 *) ARR_DATA_PTR(sessions), n, false,
								  found);
	if (memchr(found, true, n) != NULL)
		ereport(ERROR, (errcode(ERRCODE_FOREIGN_KEY_VIOLATION),
						errmsg("triggers have kept rows of table %s that refer to an ended session",
							   paxos_qualified_name(reference->key->table))));
}

int64
paxos_sweeper_execute(const char *sql, int n, Oid *types, Datum *values)
{
	int rc;

	pgstat_report_activity(STATE_RUNNING, sql);
	rc = SPI_execute_snapshot(SPI_prepare(sql, n, types), values, NULL, InvalidSnapshot,
							  InvalidSnapshot, false, false, 0);
	if (rc < 0)
		elog(ERROR, "could not execute \"%s\": %s", sql, SPI_result_code_string(rc));
	return (int64) SPI_processed;
}

/*
 * One statement for references with the same table and action.  Like a referential action, it only queues its AFTER triggers:
 * a foreign key between two swept tables must be checked last.
 */
static void
execute_action(const List *references)
{
	const PaxosSessionKey *first = ((const Reference *) linitial(references))->key;
	const char *table = paxos_qualified_name(first->table);
	Oid *types = palloc_array(Oid, list_length(references));
	Datum *values = palloc_array(Datum, list_length(references));
	Bitmapset *columns = NULL;
	StringInfoData sql;
	StringInfoData where;
	ListCell *lc;
	int n = 0;

	initStringInfo(&sql);
	initStringInfo(&where);
	appendStringInfo(&sql, first->sets_null ? "UPDATE ONLY %s SET" : "DELETE FROM ONLY %s", table);
	foreach (lc, references)
	{
		const Reference *reference = lfirst(lc);
		AttrNumber attnum = reference->key->column;
		const char *column = quote_identifier(get_attname(first->table, attnum, false));
		const char *refers = psprintf("%s OPERATOR(pg_catalog.=) ANY ($%d)", column, n + 1);

		if (bms_is_member(attnum, columns))
			continue;
		columns = bms_add_member(columns, attnum);
		if (first->sets_null)
			appendStringInfo(&sql, "%s %s = CASE WHEN %s THEN NULL ELSE %s END", n > 0 ? "," : "",
							 column, refers, column);
		appendStringInfo(&where, " %s %s", n > 0 ? "OR" : "WHERE", refers);
		types[n] = INT8ARRAYOID;
		values[n++] = reference->sessions;
	}
	appendStringInfoString(&sql, where.data);
	if (paxos_table_id(first->table) == PAXOS_KV_EXPIRY_TABLE_ID)
		paxos_expire_keys_of(values[0]);
	(void) paxos_sweeper_execute(sql.data, n, types, values);
}

/* FORCE ROW LEVEL SECURITY applies to them. */
static void
fire_triggers(void)
{
	EState *estate = CreateExecutorState();
	Oid user;
	int security;

	GetUserIdAndSecContext(&user, &security);
	SetUserIdAndSecContext(user, security & ~SECURITY_NOFORCE_RLS);
	AfterTriggerEndQuery(estate);
	SetUserIdAndSecContext(user, security);
	ExecResetTupleTable(estate->es_tupleTable, false);
	ExecCloseResultRelations(estate);
	FreeExecutorState(estate);
}

/*
 * Sweeps the first of the keys, and removes it from the list.  Returns a list of Reference.  All keys that update its table go with it:
 * a second update of a row would check all its foreign keys, before a cascade of several levels has deleted it.
 */
static List *
sweep_next(List **keys, const int64 *sessions, int n)
{
	const PaxosSessionKey *first = linitial(*keys);
	List *references = NIL;
	ListCell *lc;

	foreach (lc, *keys)
	{
		const PaxosSessionKey *key = lfirst(lc);
		Reference *reference;

		if (key != first && !(first->sets_null && key->table == first->table))
			continue;
		*keys = foreach_delete_current (*keys, lc);
		reference = palloc(sizeof(Reference));
		*reference = (Reference){key, referenced_sessions(key, sessions, n)};
		if (reference->sessions != (Datum) 0)
			references = lappend(references, reference);
	}
	if (references != NIL)
		execute_action(references);
	return references;
}

/* Sweeps the sessions, or else a batch of the pass.  Leaves the security-restricted operation open for the commit. */
static void
sweep_tables(const int64 *sessions, int n, PaxosExpiryPass *pass)
{
	List *swept = NIL;
	int nest_level = paxos_owner_path_set();
	ListCell *lc;

	/* PostgreSQL's own referential actions ignore FORCE ROW LEVEL SECURITY, too. */
	SetUserIdAndSecContext(job->owner, SECURITY_LOCAL_USERID_CHANGE |
										   SECURITY_RESTRICTED_OPERATION | SECURITY_NOFORCE_RLS);
	AfterTriggerSetState(makeNode(ConstraintsSetStmt)); /* SET CONSTRAINTS ALL IMMEDIATE */
	PushActiveSnapshot(GetTransactionSnapshot());
	SPI_connect();
	AfterTriggerBeginQuery();
	if (pass != NULL)
		paxos_expire_batch(pass);
	for (List *keys = pass != NULL ? NIL : keys_of_owner(); keys != NIL;)
		swept = list_concat(swept, sweep_next(&keys, sessions, n));
	fire_triggers();
	AtEOXact_GUC(false, nest_level);
	foreach (lc, swept)
		check_swept(lfirst(lc));
	SPI_finish();
	PopActiveSnapshot();
}

static PaxosSweepResult
note_error(void)
{
	ErrorData *error = CopyErrorData();
	int sqlstate = error->sqlerrcode;
	const char *message = error->message;

	FlushErrorState();
	AbortCurrentTransaction();

	/* A cancellation is the learner's, which needs a lock. */
	if (ERRCODE_TO_CATEGORY(sqlstate) == ERRCODE_TRANSACTION_ROLLBACK ||
		sqlstate == ERRCODE_QUERY_CANCELED)
		return PAXOS_SWEEP_CONFLICT;
	if (ERRCODE_TO_CATEGORY(sqlstate) == ERRCODE_SYNTAX_ERROR_OR_ACCESS_RULE_VIOLATION &&
		paxos_owner_path_omitted != NULL)
		message =
			psprintf("%s (schema \"%s\" is not searched, because it has objects of other roles)",
					 message, paxos_owner_path_omitted);
	text_to_cstring_buffer(cstring_to_text(message), job->error, sizeof(job->error));
	return PAXOS_SWEEP_FAILED;
}

/* One transaction, for n sessions of the job from 'first' on, or for a batch of the pass. */
static void
sweep(int first, int n, PaxosExpiryPass *pass)
{
	volatile PaxosSweepResult result = PAXOS_SWEEP_DONE;
	bool *removed = MemoryContextAllocZero(TopMemoryContext, sizeof(bool) * n);
	Oid user = GetUserId();

	for (int i = first; i < first + n; i++)
		job->results[i] = PAXOS_SWEEP_RUNNING;
	PG_TRY();
	{
		SetCurrentStatementStartTimestamp();
		StartTransactionCommand();
		MyXactFlags |=
			XACT_FLAGS_PIPELINING; /* users' code must do nothing that a rollback does not undo */
		if (OidIsValid(job->owner))
			sweep_tables(job->sessions + first, n, pass);
		else
			(void) paxos_remove_sessions(job->sessions + first, n, 0, removed);
		CommitTransactionCommand();
	}
	PG_CATCH();
	{
		MemoryContextSwitchTo(TopMemoryContext);
		result = note_error();
	}
	PG_END_TRY();
	SetUserIdAndSecContext(user, 0);
	for (int i = 0; i < n; i++)
	{
		bool stays = result == PAXOS_SWEEP_DONE && !OidIsValid(job->owner) && !removed[i];

		job->results[first + i] = stays ? PAXOS_SWEEP_FAILED : result;
	}
}

/* A batch that fails is divided, until the row that cannot be deleted is alone.  The pass then goes on behind it. */
static void
expire_batch(void)
{
	PaxosExpiryPass before = job->pass;
	PaxosExpiryPass after = before;
	px_usec began = paxos_now_us();

	/* It counts as failed if this process is terminated. */
	job->pass.batch = Max(before.batch / 4, 1);
	job->pass.passed += before.batch == 1;
	job->pass.has_failed |= before.batch == 1;
	sweep(0, 1, &after);
	after.batch_us = paxos_now_us() - began;
	if (job->results[0] == PAXOS_SWEEP_CONFLICT)
	{
		before.batch = job->pass.batch;
		job->pass = before;
	}
	else if (job->results[0] == PAXOS_SWEEP_DONE)
	{
		if (!after.is_over)
			after.batch = after.batch_us < BATCH_US || after.batch < SMALL_BATCH
							  ? Min(2 * after.batch, LARGEST_BATCH)
							  : after.batch / 2;
		job->pass = after;
	}
}

static void
terminate_self(void)
{
	(void) kill(MyProcPid, SIGTERM);
}

void
paxos_sweeper_main(Datum arg)
{
	dsm_segment *segment = dsm_attach(DatumGetUInt32(arg));
	TimeoutId limit;
	px_usec began;
	int step;
	int next = 0;
	const List *server_settings = save_server_settings();

	if (segment == NULL)
		return; /* the keeper has ended */
	job = dsm_segment_address(segment);
	paxos_cluster_use(job->cluster);
	pqsignal(SIGTERM, die);
	BackgroundWorkerUnblockSignals();
	BackgroundWorkerInitializeConnection(paxos_database, NULL, BGWORKER_BYPASS_ALLOWCONN);
	limit = RegisterTimeout(USER_TIMEOUT, terminate_self);
	began = paxos_now_us();
	pg_atomic_write_u64(&job->began_us, began);
	if (job->pass.may_be_restored && paxos_restore_is_running())
	{
		job->results[0] = PAXOS_SWEEP_CONFLICT;
		return;
	}
	job->pass.may_be_restored = false;
	if (OidIsValid(job->owner))
	{
		/* A role can give itself settings that take minutes to check. */
		enable_timeout_after(limit, PAXOS_SWEEP_LIMIT_MS);
		become_owner(server_settings);
	}
	else
		paxos_worker_secure();

	step = job->singly ? 1 : job->n;
	do
	{
		if (OidIsValid(job->owner))
			enable_timeout_after(limit, PAXOS_SWEEP_LIMIT_MS);
		if (OidIsValid(job->pass.table))
			expire_batch();
		else
		{
			sweep(next, step, NULL);
			next += step;
		}
		disable_timeout(limit, false);
	} while (next < job->n && !job->pass.is_over && paxos_now_us() < began + PAXOS_SWEEP_SLICE_US);
}
