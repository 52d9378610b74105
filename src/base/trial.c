/*
 * trial.c
 *	  Trying a statement: it is carried out in a subtransaction that is rolled back, so that what is
 *	  wrong with it is known before it is sent.  Acting as a superuser or as the owner of a table.
 *
 * Errors of a trial reach the user as if PostgreSQL had carried out the statement; what is tried
 * again and again is not written to the log of the server.
 *
 * State: what is being tried, and whether with a superuser's privileges.  An error ends both.
 */
#include "postgres.h"

#include "commands/event_trigger.h"
#include "access/htup_details.h"
#include "access/xact.h"
#include "catalog/namespace.h"
#include "catalog/pg_authid.h"
#include "catalog/pg_namespace.h"
#include "executor/spi.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "tcop/utility.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/inval.h"
#include "utils/memutils.h"
#include "utils/resowner.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

#include "base/compat.h"
#include "base/error.h"
#include "base/own_objects.h"
#include "base/stand_aside.h"
#include "base/subtransaction.h"
#include "base/trial.h"
#include "base/worker_settings.h"

/* The subtransaction in which the powers were taken; they end when it aborts. */
static SubTransactionId powers_taken_in = InvalidSubTransactionId;

static const char *running_text = NULL;
static bool runs_unseen = false;

typedef struct SchemaName
{
	Oid nsp;
	NameData name;
} SchemaName;

static List *schema_names = NIL; /* in TopMemoryContext */

/* How many of them belong to the statements around the current one; -1 if none is running. */
static int outer_names = -1;

/* The type cache keeps the constraints of domains as they were simplified, with the settings and privileges of that moment. */
static void
forget_domain_constraints(void)
{
	CallSyscacheCallbacks(CONSTROID, 0);
}

static void
lose_powers(void)
{
	powers_taken_in = InvalidSubTransactionId;
	forget_domain_constraints();
}

void
paxos_powers_at_rollback(SubTransactionId ended)
{
	if (ended <= powers_taken_in)
		lose_powers();
}

bool
paxos_has_powers(void)
{
	return powers_taken_in != InvalidSubTransactionId;
}

bool
paxos_limits_user_code(void)
{
	return paxos_refuses_user_code || paxos_applying || runs_unseen || paxos_has_powers();
}

bool
paxos_runs_replicated_ddl(void)
{
	return paxos_applying || (paxos_trying && paxos_has_powers());
}

bool
paxos_is_for_issuer(void)
{
	return paxos_trying || OidIsValid(paxos_acting_for) || (paxos_has_powers() && !paxos_applying);
}

bool
paxos_is_for_ordinary_role(void)
{
	return paxos_is_for_issuer() &&
		   !has_privs_of_role(paxos_trying_for, get_role_oid(PAXOS_PEER_ROLE, true));
}

Oid
paxos_issuer(void)
{
	return paxos_is_for_issuer() ? paxos_trying_for : GetUserId();
}

void
paxos_note_issuer(void)
{
	paxos_trying_for = paxos_issuer();
}

PaxosPowers
paxos_take_powers(void)
{
	PaxosPowers before;

	paxos_note_issuer();
	before.taken_in = powers_taken_in;
	if (!paxos_has_powers())
		powers_taken_in = GetCurrentSubTransactionId();
	before.nest_level = paxos_secure_search_path();
	paxos_fix_settings_of_data();
	forget_domain_constraints();
	GetUserIdAndSecContext(&before.user, &before.security);
	SetUserIdAndSecContext(BOOTSTRAP_SUPERUSERID, before.security | SECURITY_LOCAL_USERID_CHANGE);
	(void) set_config_option("session_replication_role", "replica", PGC_SUSET, PGC_S_SESSION,
							 GUC_ACTION_SAVE, true, ERROR, false);
	return before;
}

PaxosPowers
paxos_restrict_to_owner(Oid owner)
{
	PaxosPowers before;
	Oid user;
	int security;

	GetUserIdAndSecContext(&user, &security);

	/* The owner has to count as the issuer, too. */
	SetUserIdAndSecContext(owner, security | SECURITY_LOCAL_USERID_CHANGE);
	before = paxos_take_powers();
	SetUserIdAndSecContext(owner, before.security | SECURITY_RESTRICTED_OPERATION);
	before.user = user;
	before.security = security;
	return before;
}

void
paxos_give_back(PaxosPowers before)
{
	SetUserIdAndSecContext(before.user, before.security);
	AtEOXact_GUC(true, before.nest_level);
	powers_taken_in = before.taken_in;
	forget_domain_constraints();
}

/* ------------------------------------------------------------------
 * Trying
 * ------------------------------------------------------------------
 */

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

/* The same, for what the trial alone needs: no event trigger of the user's sees it, and no function of a user runs. */
void
paxos_ddl_run_unseen(const char *sql)
{
	bool outer = runs_unseen;
	int nest_level = NewGUCNestLevel();

	(void) set_config_option("session_replication_role", "replica", PGC_SUSET, PGC_S_SESSION,
							 GUC_ACTION_SAVE, true, ERROR, false);
	runs_unseen = true;
	PG_TRY();
	{
		paxos_ddl_run_text(sql);
	}
	PG_FINALLY();
	{
		runs_unseen = outer;
	}
	PG_END_TRY();
	AtEOXact_GUC(true, nest_level);
}

bool
paxos_has_disabled_triggers(void)
{
	return runs_unseen || paxos_has_powers();
}

void
paxos_ddl_run_as(Oid role, int security_flags, void (*run)(const char *sql), const char *sql)
{
	Oid outer = paxos_acting_for;
	Oid user;
	int security;

	GetUserIdAndSecContext(&user, &security);
	paxos_note_issuer();
	paxos_acting_for = paxos_trying_for;
	SetUserIdAndSecContext(role, security | SECURITY_LOCAL_USERID_CHANGE | security_flags);
	PG_TRY();
	{
		run(sql);
	}
	PG_FINALLY();
	{
		paxos_acting_for = outer;
	}
	PG_END_TRY();
	SetUserIdAndSecContext(user, security);
}

static ErrorData *
error_as(Oid role, void (*simplify)(void *arg), void *arg)
{
	PaxosPowers before = paxos_take_powers();
	ErrorData *error;

	SetUserIdAndSecContext(role, before.security | SECURITY_LOCAL_USERID_CHANGE |
									 SECURITY_RESTRICTED_OPERATION);
	error = paxos_catch_error(simplify, arg);
	paxos_give_back(before);
	return error;
}

void
paxos_simplify_as(Oid owner, const char *description, void (*simplify)(void *arg), void *arg)
{
	ErrorData *error = error_as(owner, simplify, arg);

	if (error == NULL)
		return;
	if (error->sqlerrcode != ERRCODE_INSUFFICIENT_PRIVILEGE || error->filename == NULL ||
		strcmp(error->filename, "aclchk.c") != 0 || !superuser_arg(paxos_trying_for))
		ReThrowError(error);
	error = error_as(BOOTSTRAP_SUPERUSERID, simplify, arg);
	if (error == NULL)
		return;
	if (ERRCODE_TO_CATEGORY(error->sqlerrcode) == ERRCODE_OPERATOR_INTERVENTION ||
		ERRCODE_TO_CATEGORY(error->sqlerrcode) == ERRCODE_TRANSACTION_ROLLBACK)
		ReThrowError(error);
	ereport(
		ERROR,
		(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
		 errmsg("a constant part of %s would be invalid", description),
		 errdetail(
			 "Its owner lacks a privilege to evaluate that part, and it fails for a superuser, too."),
		 errhint("Drop or change it first.")));
}
