/*
 * trial.c
 *	  Trying a statement in a subtransaction that is rolled back, to find its errors before it is sent.
 *
 * The errors reach the user as if PostgreSQL had executed the statement.  State: the text that runs, and the names of its schemas.
 */
#include "postgres.h"

#include "commands/event_trigger.h"
#include "access/htup_details.h"
#include "access/xact.h"
#include "catalog/namespace.h"
#include "executor/spi.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "tcop/utility.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/memutils.h"
#include "utils/resowner.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

#include "base/compat.h"
#include "base/error.h"
#include "base/stand_aside.h"
#include "base/trial.h"

static const char *running_text = NULL;

typedef struct SchemaName
{
	Oid nsp;
	NameData name;
} SchemaName;

static List *schema_names = NIL; /* in TopMemoryContext */

/* How many of them belong to the statements around the current one; -1 if none is running. */
static int outer_names = -1;

int
paxos_trial_watch_schema_names(void)
{
	int before = outer_names;

	outer_names = list_length(schema_names);
	return before;
}

void
paxos_trial_forget_schema_names(void)
{
	while (list_length(schema_names) > outer_names)
	{
		pfree(llast(schema_names));
		schema_names = list_delete_last(schema_names);
	}
}

void
paxos_trial_unwatch_schema_names(int before)
{
	paxos_trial_forget_schema_names();
	outer_names = before;
}

void
paxos_trial_note_schema_name(Oid nsp, const char *name)
{
	MemoryContext caller;
	SchemaName *noted;
	ListCell *lc;

	if (outer_names < 0 || paxos_trying)
		return;
	foreach (lc, schema_names)
	{
		noted = lfirst(lc);
		if (noted->nsp == nsp && strcmp(NameStr(noted->name), name) == 0)
			return;
	}
	caller = MemoryContextSwitchTo(TopMemoryContext);
	noted = palloc(sizeof(SchemaName));
	noted->nsp = nsp;
	namestrcpy(&noted->name, name);
	schema_names = lappend(schema_names, noted);
	MemoryContextSwitchTo(caller);
}

void
paxos_trial_keep_schema_names(void)
{
	ListCell *lc;

	foreach (lc, schema_names)
	{
		SchemaName *noted = lfirst(lc);
		HeapTuple row;
		Oid holder;

		LockDatabaseObject(NamespaceRelationId, noted->nsp, 0, AccessShareLock);
		row = SearchSysCacheCopy1(NAMESPACEOID, ObjectIdGetDatum(noted->nsp));
		holder = get_namespace_oid(NameStr(noted->name), true);
		if (holder == noted->nsp)
			continue;

		/* The statement itself may have renamed or dropped it. */
		if (HeapTupleIsValid(row)
				? !TransactionIdIsCurrentTransactionId(HeapTupleHeaderGetXmin(row->t_data))
				: OidIsValid(holder))
			ereport(ERROR, (errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
							errmsg("schema \"%s\" was renamed concurrently", NameStr(noted->name)),
							errhint("The statement might succeed if retried.")));
	}
}

void
paxos_trial_begin(PaxosTrial *trial)
{
	trial->context = CurrentMemoryContext;
	trial->owner = CurrentResourceOwner;
	BeginInternalSubTransaction(NULL);
	MemoryContextSwitchTo(trial->context);
	trial->nest_level = NewGUCNestLevel();
	(void) set_config_option("default_tablespace", "", PGC_USERSET, PGC_S_SESSION, GUC_ACTION_SAVE,
							 true, ERROR, false);
	trial->collects = EventTriggerBeginCompleteQuery();
	trial->nested = paxos_begin_trying();
}

static void
stop_trying(const PaxosTrial *trial)
{
	paxos_end_trying(trial->nested);
	if (trial->collects)
		EventTriggerEndCompleteQuery();
}

void
paxos_trial_end(PaxosTrial *trial)
{
	stop_trying(trial);
	AtEOXact_GUC(true, trial->nest_level);
	RollbackAndReleaseCurrentSubTransaction();
	MemoryContextSwitchTo(trial->context);
	CurrentResourceOwner = trial->owner;
}

static ErrorData *
abandon(PaxosTrial *trial)
{
	ErrorData *error;

	stop_trying(trial);
	MemoryContextSwitchTo(trial->context);
	error = CopyErrorData();
	FlushErrorState();
	RollbackAndReleaseCurrentSubTransaction();
	MemoryContextSwitchTo(trial->context);
	CurrentResourceOwner = trial->owner;
	return error;
}

bool
paxos_trial_met(const ErrorData *error)
{
	return error->sqlerrcode == ERRCODE_INTERNAL_ERROR && error->message_id != NULL &&
		   (strcmp(error->message_id, "tuple concurrently updated") == 0 ||
			strcmp(error->message_id, "tuple concurrently deleted") == 0);
}

static void rethrow(ErrorData *error) pg_attribute_noreturn();

static void
rethrow(ErrorData *error)
{
	if (paxos_trial_met(error))
		ereport(ERROR, (errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
						errmsg("an object that the statement uses was changed concurrently"),
						errhint("The statement might succeed if retried.")));
	ReThrowError(error);
}

void
paxos_trial_rethrow(PaxosTrial *trial)
{
	rethrow(abandon(trial));
}

void
paxos_trial_catch_concurrent_update(PaxosTrial *trial)
{
	ErrorData *error = abandon(trial);

	if (!paxos_trial_met(error))
		ReThrowError(error);
	FreeErrorData(error);
}

void
paxos_ddl_run_text(const char *sql)
{
	const char *outer = running_text;

	if (SPI_connect() != SPI_OK_CONNECT)
		elog(ERROR, "SPI_connect failed");
	running_text = sql;
	PG_TRY();
	{
		if (SPI_execute(sql, false, 0) < 0)
			elog(ERROR, "SPI_execute failed");
	}
	PG_FINALLY();
	{
		running_text = outer;
	}
	PG_END_TRY();
	SPI_finish();
}

void
paxos_ddl_run_parsed(const char *sql, Node *stmt)
{
	const char *outer = running_text;
	PlannedStmt *planned = makeNode(PlannedStmt);

	planned->commandType = CMD_UTILITY;
	planned->canSetTag = true;
	planned->utilityStmt = stmt;
	CommandCounterIncrement();
	PushActiveSnapshot(GetTransactionSnapshot());
	running_text = sql;
	PG_TRY();
	{
		ProcessUtility(planned, sql, true, PROCESS_UTILITY_QUERY, NULL, NULL, None_Receiver, NULL);
	}
	PG_FINALLY();
	{
		running_text = outer;
	}
	PG_END_TRY();
	PopActiveSnapshot();
	CommandCounterIncrement();
}

bool
paxos_trial_runs(const char *sql)
{
	return sql == running_text;
}
