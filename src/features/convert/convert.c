/*
 * convert.c
 *	  Converting a database that has data (moving-in.md).
 *
 * The conversion is one transaction with a write set, so it takes effect on all nodes or on none.  Its steps turn
 * replication on, replicate the roles, and convert the objects (convert/apply.c).  Before them the session looks for
 * obstacles (convert/obstacles.c), and locks the objects (convert/conversion_lock.c).
 *
 * If there are other members, it also sends them a snapshot of the objects (convert/snapshot_log.c).  Their parallel
 * apply workers load it before the set is proposed, so no learner is held up.  If a worker fails, the transaction is
 * rolled back.
 *
 * State: the progress, in shared memory until the transaction ends.
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/pg_class.h"
#include "funcapi.h"
#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"

#include "acceptor/configuration.h"
#include "analyze/origin.h"
#include "base/compat.h"
#include "base/error.h"
#include "base/require.h"
#include "base/shmem.h"
#include "base/trial.h"
#include "command/result.h"
#include "convert/access_method.h"
#include "convert/conversion_lock.h"
#include "convert/convert.h"
#include "convert/converted_code.h"
#include "convert/inventory.h"
#include "convert/obstacles.h"
#include "convert/snapshot_log.h"
#include "core/px_table.h"
#include "ddl/catalog/object_use.h"
#include "ddl/origin/propagate.h"
#include "ddl/origin/rewrite.h"
#include "ddl/origin/transaction.h"
#include "extensions/adopt.h"
#include "gate/index_code.h"
#include "gate/index_code_check.h"
#include "gate/overload_trust.h"
#include "indexes/entry.h"
#include "keyed/submit.h"
#include "parallel_apply/origin.h"
#include "privileges/change_built_in.h"
#include "replicated/database.h"
#include "roles/origin.h"
#include "sequences/catalog.h"
#include "sequences/mode.h"
#include "session/late_cancel.h"
#include "session/wait.h"
#include "table_locks/bypass.h"
#include "tables/object.h"
#include "values/value_check.h"
#include "writeset/propose.h"

PG_FUNCTION_INFO_V1(paxos_conversion_status);

/* So many obstacles are named in an error. */
#define OBSTACLES_SHOWN 20

typedef enum Phase
{
	PHASE_LOCKING,
	PHASE_CHECKING,
	PHASE_SENDING,
	PHASE_COMMITTING
} Phase;

static const char *const phase_names[] = {
	[PHASE_LOCKING] = "waiting for locks",
	[PHASE_CHECKING] = "checking",
	[PHASE_SENDING] = "sending rows",
	[PHASE_COMMITTING] = "committing",
};

static PaxosConversionProgress progress;

/* The command that turns replication on, encoded; NULL unless this transaction converts the database. */
static char *for_witnesses = NULL;
static Size for_witnesses_len;

/* ------------------------------------------------------------------
 * Progress
 * ------------------------------------------------------------------
 */

static void
publish_progress(void)
{
	LWLockAcquire(paxos_learner_lock, LW_EXCLUSIVE);
	paxos_shared->conversion = progress;
	LWLockRelease(paxos_learner_lock);
}

static void
enter_phase(Phase phase)
{
	progress.phase = phase;
	publish_progress();
}

static void
report_checked(void)
{
	progress.objects_checked++;
	publish_progress();
}

static void
report_sent(int64 rows, int64 bytes)
{
	progress.tables_sent += rows == 0;
	progress.rows_sent += rows;
	progress.bytes_sent += bytes;
	publish_progress();
}

/* A witness does not know whether a write set has been certified, so it is told separately. */
void
paxos_convert_at_outcome(bool committed)
{
	if (progress.pid == 0)
		return;
	if (committed && for_witnesses != NULL)
		(void) paxos_submit_and_leave(for_witnesses, for_witnesses_len, false);
	for_witnesses = NULL;
	paxos_parallel_apply_required = false;

	progress.pid = 0;
	LWLockAcquire(paxos_learner_lock, LW_EXCLUSIVE);
	if (paxos_shared->conversion.pid == MyProcPid)
		paxos_shared->conversion.pid = 0;
	LWLockRelease(paxos_learner_lock);
}

/* paxos.conversion_status() */
Datum
paxos_conversion_status(PG_FUNCTION_ARGS)
{
	ReturnSetInfo *rsinfo = (ReturnSetInfo *) fcinfo->resultinfo;
	PaxosConversionProgress p;

	paxos_require_database();
	InitMaterializedSRF(fcinfo, 0);
	LWLockAcquire(paxos_learner_lock, LW_SHARED);
	p = paxos_shared->conversion;
	LWLockRelease(paxos_learner_lock);
	if (p.pid != 0)
	{
		Datum values[] = {Int32GetDatum(p.pid),           BoolGetDatum(p.dry_run),
						  TimestampTzGetDatum(p.started), CStringGetTextDatum(phase_names[p.phase]),
						  Int32GetDatum(p.objects),       Int32GetDatum(p.objects_checked),
						  Int32GetDatum(p.tables),        Int32GetDatum(p.tables_sent),
						  Int64GetDatum(p.rows_sent),     Int64GetDatum(p.bytes_sent)};
		bool nulls[lengthof(values)] = {false};

		tuplestore_putvalues(rsinfo->setResult, rsinfo->setDesc, values, nulls);
	}
	return (Datum) 0;
}

/* ------------------------------------------------------------------
 * Checking
 * ------------------------------------------------------------------
 */

static PaxosConversion
begin_conversion(bool is_dry_run)
{
	PaxosConversion conversion = {NIL};

	if (IsolationUsesXactSnapshot())
		ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						errmsg("a database can be converted only in READ COMMITTED"),
						errhint("SET default_transaction_isolation = 'read committed' first.")));
	if (!pg_strong_random(&conversion.seed, sizeof(conversion.seed)))
		ereport(ERROR,
				(errcode(ERRCODE_INTERNAL_ERROR), errmsg("could not generate random values")));

	progress = (PaxosConversionProgress){
		.pid = MyProcPid, .dry_run = is_dry_run, .started = GetCurrentTimestamp()};
	enter_phase(PHASE_LOCKING);
	return conversion;
}

static List *
check(const PaxosConversion *conversion)
{
	progress.objects = list_length(conversion->objects);
	progress.objects_checked = 0;
	progress.tables = list_length(paxos_tables_among(conversion->objects));
	enter_phase(PHASE_CHECKING);
	return paxos_find_obstacles(conversion, report_checked);
}

/* Writes go on meanwhile, and no lock is left afterwards. */
static List *
dry_run(PaxosConversion *conversion, const List *extensions)
{
	List *volatile obstacles = NIL;

	PAXOS_TRIAL();
	{
		conversion->objects = paxos_conversion_lock(true, extensions);
		obstacles = check(conversion);
	}
	PAXOS_END_TRIAL();
	return obstacles;
}

static List *
extensions_to_convert(List **obstacles)
{
	return paxos_database_replicates_all_kinds() ? NIL : paxos_extensions_to_convert(obstacles);
}

/* In a database that version 1.2 has replicated, it is not obvious what these are. */
static void
notice_objects(const List *objects)
{
	ListCell *lc;

	foreach (lc, paxos_database_lacks_kinds() ? objects : NIL)
		ereport(NOTICE,
				(errmsg("%s would be converted",
						getObjectDescription(&((PaxosConverted *) lfirst(lc))->address, false))));
}

void
paxos_convert_dry_run(FunctionCallInfo fcinfo)
{
	ReturnSetInfo *rsinfo = (ReturnSetInfo *) fcinfo->resultinfo;
	PaxosConversion conversion;
	List *obstacles = NIL;
	List *extensions;
	ListCell *lc;

	InitMaterializedSRF(fcinfo, 0);
	conversion = begin_conversion(true);
	extensions = extensions_to_convert(&obstacles);
	foreach (lc, list_concat(obstacles, dry_run(&conversion, extensions)))
	{
		const PaxosObstacle *obstacle = lfirst(lc);
		const char *texts[] = {obstacle->object, obstacle->error->message, obstacle->error->detail,
							   obstacle->error->hint};
		Datum values[lengthof(texts)];
		bool nulls[lengthof(texts)];

		for (int i = 0; i < lengthof(texts); i++)
		{
			nulls[i] = texts[i] == NULL;
			values[i] = nulls[i] ? (Datum) 0 : CStringGetTextDatum(texts[i]);
		}
		tuplestore_putvalues(rsinfo->setResult, rsinfo->setDesc, values, nulls);
	}
	notice_objects(conversion.objects);
}

static void
reject_obstacles(const List *obstacles)
{
	int n = list_length(obstacles);
	StringInfoData detail;

	if (n == 0)
		return;
	initStringInfo(&detail);
	for (int i = 0; i < Min(n, OBSTACLES_SHOWN); i++)
	{
		const PaxosObstacle *obstacle = list_nth(obstacles, i);

		appendStringInfo(&detail, "%s%s: %s", i > 0 ? "\n" : "", obstacle->object,
						 obstacle->error->message);
	}
	ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					errmsg_plural("cannot convert the database because of %d obstacle",
								  "cannot convert the database because of %d obstacles", n, n),
					errdetail_internal("%s", detail.data),
					errhint("paxos_conversion_obstacles() lists all of them, with details.  "
							"paxos_replicate_new_objects() leaves the existing objects local.")));
}

/* ------------------------------------------------------------------
 * Converting
 * ------------------------------------------------------------------
 */

static void
note_positions(PaxosConversion *conversion)
{
	ListCell *lc;

	foreach (lc, conversion->objects)
	{
		PaxosConverted *object = lfirst(lc);

		if (paxos_object_is_sequence(&object->address))
			object->position = paxos_sequence_position(object->address.objectId);
	}
}

static void
send_snapshot(PaxosConversion *conversion)
{
	PaxosCommand turn_on = paxos_database_command(true);

	PAXOS_TRIAL();
	{
		PaxosPowers before = paxos_take_powers();

		paxos_database_apply(&turn_on.u.ddl, PX_OPEN_SLOT);
		paxos_conversion_pretend(conversion);
		paxos_conversion_make_logged(conversion);
		paxos_snapshot_log_send(conversion, paxos_tables_among(conversion->objects), report_sent);
		paxos_give_back(before);
	}
	PAXOS_END_TRIAL();
}

/* The learner does it, because it has to be committed before this transaction is. */
static void
freeze_tables(const PaxosConversion *conversion)
{
	PaxosCommand command = {.kind = PAXOS_COMMAND_DDL,
							.u.ddl = paxos_conversion_command(conversion, PAXOS_DDL_FREEZE)};
	PaxosCommandResult result;
	ListCell *lc;

	foreach (lc, lappend_oid(paxos_tables_among(conversion->objects), paxos_database_table()))
		paxos_becoming_claim(lfirst_oid(lc));
	paxos_bypass_modes(PAXOS_ALL_LOCK_MODES);
	PG_TRY();
	{
		(void) paxos_submit_command(&command, &result);
	}
	PG_FINALLY();
	{
		paxos_bypass_end();
	}
	PG_END_TRY();
	if (result.failed)
		paxos_result_raise(&result);
	paxos_command_decided = false; /* a cancel still undoes everything */
	paxos_cancel_resume();
	AcceptInvalidationMessages();
}

static void
add_step(const PaxosDdlOp *op)
{
	px_usec waited_us = 0;

	if (!paxos_ddl_define(op, &waited_us))
		ereport(ERROR, (errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
						errmsg("a replicated object was changed during the conversion"),
						errhint("The call might succeed if retried.")));
}

/* Returns the rows of the tables that the conversion will empty (convert/apply.c). */
static List *
save_unlogged(const PaxosConversion *conversion)
{
	List *relids = paxos_conversion_unlogged(conversion->objects);
	List *saved = NIL;
	ListCell *lc;

	foreach (lc, relids)
	{
		ObjectAddress relation = {RelationRelationId, lfirst_oid(lc), 0};

		if (paxos_converted_kind(&relation) != PAXOS_CONVERTED_COLUMN_SEQUENCE)
			ereport(NOTICE,
					(errmsg("unlogged %s becomes logged", getObjectDescription(&relation, false))));
		if (get_rel_relkind(relation.objectId) == RELKIND_RELATION)
			saved = lappend(
				saved, paxos_rewrite_save(relation.objectId,
										  Max(maintenance_work_mem / list_length(relids), 64)));
	}
	return saved;
}

/* The step that checks the rows of the other tables has found these empty. */
static void
restore_unlogged(const List *saved)
{
	ListCell *lc;

	foreach (lc, saved)
		paxos_converted_check_rows(paxos_rewrite_restore(lfirst(lc)));
}

static void
convert(PaxosConversion *conversion)
{
	List *unlogged = save_unlogged(conversion);
	PaxosCommand turn_on = paxos_database_command(true);
	PaxosDdlOp needs = {0};
	PaxosDdlOp op;
	MemoryContext old;
	ListCell *lc;

	/* Rows can have been written since the dry run. */
	foreach (lc, paxos_tables_among(conversion->objects))
		paxos_value_check_stored(lfirst_oid(lc));

	/* The snapshot refers to the objects that are replicated already by their names. */
	foreach (lc, paxos_object_ids())
		paxos_object_need(&needs, *(int64 *) lfirst(lc));
	note_positions(conversion);
	if (list_length(paxos_node_members()) > 1)
	{
		enter_phase(PHASE_SENDING);
		send_snapshot(conversion);
		freeze_tables(conversion);
		paxos_analyze_note_converted(paxos_tables_among(conversion->objects));
		paxos_writeset_is_heavy();
		paxos_parallel_apply_required = true;
	}
	enter_phase(PHASE_COMMITTING);

	add_step(&turn_on.u.ddl);
	foreach (lc, paxos_role_commands_for_all())
		add_step(&((PaxosCommand *) lfirst(lc))->u.ddl);
	op = paxos_conversion_command(conversion, PAXOS_DDL_CONVERT);
	op.n_objects = needs.n_objects;
	op.object_ids = needs.object_ids;
	op.objects_altered = needs.objects_altered;
	add_step(&op);
	foreach (lc, paxos_code_users())
	{
		paxos_code_check(lfirst(lc));
		paxos_code_check_overloads(lfirst(lc));
		paxos_code_note_checked(lfirst(lc));
	}
	foreach (lc, paxos_tables_among(conversion->objects))
		paxos_index_entry_check_table(lfirst_oid(lc));
	restore_unlogged(unlogged);
	if (paxos_built_ins_command(&op))
		add_step(&op);

	paxos_ddl_note_issued();
	old = MemoryContextSwitchTo(TopTransactionContext);
	for_witnesses = paxos_command_encode(&turn_on, &for_witnesses_len);
	MemoryContextSwitchTo(old);
}

bool
paxos_convert_database(void)
{
	PaxosConversion conversion;
	List *obstacles = NIL;
	List *extensions;
	uint64 version;

	AcceptInvalidationMessages();
	if (paxos_database_replicates_all_kinds() ||
		(paxos_database_replicated() && !paxos_has_extensions_to_convert() &&
		 paxos_objects_to_convert() == NIL))
		return false;
	conversion = begin_conversion(false);
	version = paxos_schema_version();
	extensions = extensions_to_convert(&obstacles);
	reject_obstacles(list_concat(obstacles, dry_run(&conversion, extensions)));

	enter_phase(PHASE_LOCKING);
	conversion.objects = paxos_conversion_lock(false, extensions);
	if (paxos_database_replicates_all_kinds()) /* by a call whose locks this one has waited for */
		return false;

	/* The count tells of a first large object, which is created without DDL. */
	if (paxos_schema_version() != version || list_length(conversion.objects) != progress.objects)
		reject_obstacles(check(&conversion));

	/* This asks the members how far they have counted, and so cannot be a step. */
	paxos_sequences_make_ordered();
	convert(&conversion);
	return true;
}
