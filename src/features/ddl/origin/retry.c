/*
 * retry.c
 *	  Statements that change definitions, begun anew until they have been carried out or have
 *	  failed for a reason of their own.
 *
 * A statement is looked at, tried and written down on this node, and carried out at its slot on
 * the definitions that it was tried on, or not at all.  On one server a lock would keep them as
 * they are; here another node may be quicker at any moment.  Who is overtaken begins anew with
 * the names that were typed, and so hears of the definitions that are there now what PostgreSQL
 * says: a NOTICE, success, or an error.
 *
 * Owns: that loop, and which errors are believed.  Not its business: what an attempt does
 * (ddl/origin/table.c and all that define something), sending one (paxos_ddl_submit()).
 *
 * In a transaction only what was overtaken before it had changed anything is begun anew: behind that
 * its tables are held (ddl/origin/transaction.c).  An error is the transaction's.
 *
 * Else an attempt runs in a subtransaction of its own, so that one that fails leaves no lock and no
 * pin behind.  It is begun anew
 *	- if the slot says that what it was tried on has changed;
 *	- if it held a lock that the learner needed, and was ended by that or as a deadlock;
 *	- if it failed and definitions were changed here since it began: it may have seen half of
 *	  the old ones and half of the new ("cache lookup failed"), or met at its slot what it could
 *	  not see here.  An error that comes back in the same words is believed;
 *	- if a member knows better and this node was behind that member.
 * Before the next attempt this node has applied what overtook the last one.
 *
 * It ends: attempts get paxos.statement_timeout in all, in which the time that they wait for
 * their slots does not count, nor does an attempt that met a table held by another transaction:
 * that is a lock, and lock_timeout is for it.  Nothing is tried again once a command of the
 * statement has been carried out.
 *
 * State: the attempt of this session.  A crash leaves the last command sent done or not done on
 * all nodes alike.
 */
#include "postgres.h"

#include "catalog/pg_inherits.h"
#include "access/relation.h"
#include "access/xact.h"
#include "catalog/pg_proc.h"
#include "mb/pg_wchar.h"
#include "catalog/namespace.h"
#include "miscadmin.h"
#include "storage/latch.h"
#include "storage/lmgr.h"
#include "storage/lwlock.h"
#include "tcop/pquery.h"
#include "tcop/utility.h"
#include "utils/acl.h"
#include "utils/inval.h"
#include "utils/memutils.h"
#include "utils/resowner.h"
#include "utils/snapmgr.h"

#include "base/compat.h"
#include "base/error.h"
#include "base/require.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/trial.h"
#include "base/version.h"
#include "command/command.h"
#include "command/result.h"
#include "ddl/apply/target_schema.h"
#include "ddl/bindings/binding.h"
#include "ddl/bindings/loadable.h"
#include "ddl/bindings/rebuilt_calls.h"
#include "ddl/bindings/resolution.h"
#include "ddl/bindings/since_trial.h"
#include "ddl/bindings/unused_overloads.h"
#include "ddl/catalog/schema_names.h"
#include "ddl/origin/events.h"
#include "ddl/origin/heavy.h"
#include "ddl/origin/members.h"
#include "ddl/origin/not_null.h"
#include "ddl/origin/propagate.h"
#include "ddl/origin/referred.h"
#include "ddl/origin/retry.h"
#include "ddl/origin/transaction.h"
#include "extensions/altered_member.h"
#include "gate/origin.h"
#include "leases/advisory_fence.h"
#include "privileges/defaults.h"
#include "privileges/issuer_rights.h"
#include "privileges/owner_privileges.h"
#include "replicated/held.h"
#include "roles/replicated.h"
#include "sequences/mode.h"
#include "session/command_lock.h"
#include "session/doomed.h"
#include "session/late_cancel.h"
#include "session/wait.h"
#include "table_locks/bypass.h"
#include "table_locks/ddl_locks.h"
#include "table_locks/hold_tables.h"
#include "table_locks/lock_sharing.h"
#include "table_locks/object_lock.h"
#include "table_locks/table_lock.h"
#include "tables/object.h"
#include "tables/origin_only.h"
#include "tables/readable.h"
#include "tables/table.h"
#include "writeset/propose.h"
#include "writeset/restart.h"

/* For an answer of the cluster about what this node lacks, when the statement has failed. */
#define CATCH_UP_US UINT64CONST(5000000)

#define PAUSE_MS 5

/* One attempt may have waited for a lock as long as another statement took. */
#define LEAST_ATTEMPTS 3

typedef struct Attempt
{
	bool running;      /* inside the subtransaction */
	bool done;         /* a command of the statement has been carried out */
	bool locking;      /* it waits for table locks on all nodes */
	bool runs_code;    /* the slot has found that it must become one (gate/apply.c) */
	bool heavy;        /* an autocommit statement has become a write set (ddl/origin/heavy.c) */
	const char *text;  /* of the statement, while it is running */
	px_slot base;      /* all definitions up to here were visible when it began */
	List *roles;       /* the replicated roles at that time, while it is running */
	px_slot sent;      /* the slot at which it was found to be overtaken; 0: not sent */
	px_usec waited_us; /* for slots */
	px_usec held_us;   /* for held tables, in all attempts of the statement */
} Attempt;

static Attempt attempt = {0};

/* Since the last autocommit statement began, this session has executed DDL as a step of a transaction. */
static bool ran_step = false;

/* ------------------------------------------------------------------
 * Sending
 * ------------------------------------------------------------------
 */

/*
 * An error of the slot that the definitions make, and not the rows: what comes up after an index
 * has been built for an hour is not found out once more.
 */
static bool
of_definitions(int sqlstate)
{
	switch (ERRCODE_TO_CATEGORY(sqlstate))
	{
		case ERRCODE_FEATURE_NOT_SUPPORTED:
		case ERRCODE_DEPENDENT_PRIVILEGE_DESCRIPTORS_STILL_EXIST:
		case ERRCODE_INVALID_SCHEMA_NAME:
		case ERRCODE_SYNTAX_ERROR_OR_ACCESS_RULE_VIOLATION:
		case ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE:
			return true;
		default:
			return false;
	}
}

/* Names alone: any PostgreSQL reads that. */
static bool
is_read_by_all(const PaxosDdlOp *op)
{
	switch (op->kind)
	{
		case PAXOS_DDL_DROP_TABLE:
		case PAXOS_DDL_DROP_INDEX:
		case PAXOS_DDL_DROP_TRIGGER:
		case PAXOS_DDL_DROP_OBJECT:
		case PAXOS_DDL_RAISE:
		case PAXOS_DDL_RECORD:
			return true;
		default:
			return false;
	}
}

/* A node that was unavailable has tried the statement without waiting.  Returns false if it has lacked other DDL. */
static bool
catch_up(void)
{
	px_slot defined = paxos_queue_defined();

	if (!paxos_session_uses_cluster() || attempt.done || !paxos_ddl_may_be_missing())
		return true;
	paxos_refuse_if_stuck();
	(void) paxos_wait_up_to_date();
	return paxos_queue_defined() == defined;
}

/* Returns false if other DDL has been applied meanwhile, or a privilege lost: the statement must be tried again. */
static bool
lock_tables(const PaxosDdlOp *op, bool *locked)
{
	px_usec began = paxos_now_us();
	px_slot defined = paxos_queue_defined();
	List *rights = paxos_locks_tables_everywhere() ? paxos_issuer_rights(op) : NIL;
	bool objects;
	bool tables;

	attempt.locking = true;
	*locked = paxos_lock_tables_of_ddl(op, paxos_ddl_in_transaction, &tables);
	objects = paxos_lock_objects_of_ddl(op, paxos_ddl_in_transaction);
	attempt.locking = false;
	if (!tables && !objects)
		return true;
	attempt.waited_us += paxos_now_us() - began;
	return paxos_queue_defined() == defined && !paxos_issuer_has_lost(rights);
}

bool
paxos_ddl_lock_before_trial(const ObjectAddress *object)
{
	px_usec began = paxos_now_us();
	px_slot defined = paxos_queue_defined();
	bool acquired;

	attempt.locking = true;
	acquired = paxos_lock_own_object(object, paxos_ddl_in_transaction);
	attempt.locking = false;
	attempt.waited_us += paxos_now_us() - began;
	return !acquired || paxos_queue_defined() == defined;
}

bool
paxos_ddl_lock_tables_before_trial(Oid table, LOCKMODE mode, bool below)
{
	px_usec began = paxos_now_us();
	px_slot defined = paxos_queue_defined();
	bool acquired;

	attempt.locking = true;
	acquired = paxos_lock_tables_for_ddl(list_make1_oid(table), mode);
	if (below)
		acquired |= paxos_lock_tables_for_ddl(find_all_inheritors(table, NoLock, NULL), mode);
	attempt.locking = false;
	attempt.waited_us += paxos_now_us() - began;
	return !acquired || paxos_queue_defined() == defined;
}

bool
paxos_ddl_reserve(const PaxosDdlOp *op)
{
	List *rights = paxos_issuer_rights(op);
	bool locked;

	paxos_ddl_in_transaction = true;
	if (!lock_tables(op, &locked) || !paxos_hold_tables(op, &attempt.held_us))
		return false;
	for (int i = 0; i < op->n_tables; i++)
	{
		Oid relid = paxos_table_relid(op->table_ids[i]);

		if (!OidIsValid(relid))
			return false;

		/* The step locks this one, and releases it at once (leases/session_row.c). */
		if (op->table_ids[i] != PAXOS_SESSION_TABLE_ID)
			LockRelationOid(relid, paxos_ddl_lock_mode(op, i));
		if (paxos_table_relid(op->table_ids[i]) != relid ||
			paxos_table_altered(op->table_ids[i]) != op->altered[i])
			return false;
	}
	return !paxos_issuer_has_lost(rights);
}

/* 'locked': the session holds table locks for the command, and the learner has to share them. */
static char *
send_command(const PaxosCommand *command, bool locked, Size *len, px_slot *decided_at)
{
	char *volatile bytes = paxos_command_encode(command, len);
	List *command_locks = paxos_command_lock(command);

	if (locked)
		paxos_share_locks_for(&command->u.ddl);
	PG_TRY();
	{
		bytes = paxos_submit_definition(bytes, *len, &command->request_id, len, decided_at);
	}
	PG_FINALLY();
	{
		paxos_bypass_end();
	}
	PG_END_TRY();
	paxos_command_unlock(command_locks);
	return bytes;
}

/*
 * PostgreSQL simplifies constraints and generated columns, which can call their functions.  No learner would get past
 * that (gate/user_code.c), and DDL on partitions is not rehearsed.  As a transaction, it fails on the origin instead.
 */
static bool
may_call_users_function(const PaxosDdlOp *op)
{
	bool may = (op->flags & PAXOS_DDL_EMPTY) != 0;

	if ((op->flags & PAXOS_DDL_TREE) == 0 || op->n_tables == 0 ||
		(op->kind != PAXOS_DDL_CREATE_TABLE && op->kind != PAXOS_DDL_ALTER &&
		 op->kind != PAXOS_DDL_ALTER_KEYS))
		return false;
	for (int i = 0; i < op->n_objects && !may; i++)
	{
		ObjectAddress object;
		int64 altered;

		may = paxos_object_of_id(op->object_ids[i], &object, &altered) &&
			  object.classId == ProcedureRelationId;
	}
	for (int i = 0; i < op->n_tables && !may; i++)
	{
		Oid relid = paxos_table_relid(op->table_ids[i]);
		Relation rel = OidIsValid(relid) ? try_relation_open(relid, AccessShareLock) : NULL;

		if (rel == NULL)
			continue;
		may = paxos_has_origin_only(rel);
		relation_close(rel, AccessShareLock);
	}
	return may;
}

void
paxos_ddl_continue_as_transaction(void)
{
	attempt.heavy = paxos_ddl_in_transaction = true;
}

int64
paxos_ddl_unseen(void)
{
	return PaxosTableId(Max(attempt.base, attempt.sent) + 1, 0);
}

/* Constraints are validated without row-level security, and foreign keys by a superuser, so an error can quote any row. */
static void
raise_result(PaxosCommandResult *result)
{
	if (ERRCODE_TO_CATEGORY(result->sqlstate) == ERRCODE_INTEGRITY_CONSTRAINT_VIOLATION &&
		result->table_name != NULL &&
		!paxos_role_reads_named_table(result->schema_name, result->table_name, paxos_issuer()))
		paxos_result_hide_values(result);
	paxos_result_raise(result);
}

/* A converted table has its privileges in the text of its command. */
static void
send_privileges(PaxosDdlOp *op)
{
	if (op->kind == PAXOS_DDL_CREATE_TABLE && (op->flags & PAXOS_DDL_ROWS) == 0)
	{
		Oid owner = get_role_oid(op->owner, false);
		Oid nsp = get_namespace_oid(op->schema, false);

		paxos_default_privileges_send(op, OBJECT_TABLE, owner, nsp);
		paxos_default_privileges_send(op, OBJECT_SEQUENCE, owner, nsp);
	}
	paxos_ddl_ask_roles(paxos_privileges_grantees(op));
}

bool
paxos_ddl_submit(PaxosDdlOp *op)
{
	px_usec began;
	px_slot decided_at;
	Size len;
	char *bytes;
	PaxosCommand command = {0};
	PaxosCommandResult result;
	bool role_suffices = paxos_ddl_role_suffices(op);
	List *overloads;
	bool locked;

	/* A function that the statement calls sets a sequence.  That is no command of the statement, and can be repeated. */
	bool aside = attempt.running && op->kind == PAXOS_DDL_RAISE;

	/* Names and settings can come from a database with another encoding, or from the startup packet. */
	if (op->sql != NULL)
		(void) pg_verifymbstr(op->sql, (int) strlen(op->sql), false);
	if (!is_read_by_all(op))
		paxos_version_require_oldest();
	if (op->extensions != NIL)
		paxos_ddl_ask_extensions(op->extensions);
	paxos_members_require_same(op);
	paxos_ddl_ask_collations(op->collations);
	send_privileges(op);
	paxos_sequence_mode_of_new(op);
	paxos_need_casts(op);
	paxos_binding_send(op);
	paxos_target_schemas_send(op);
	paxos_not_null_send(op);
	if (!paxos_schema_names_send(op))
		return false;
	overloads = paxos_unused_overloads(op);
	if (attempt.running && !paxos_ddl_in_transaction &&
		(overloads != NIL || paxos_rebuilt_definitions(op) != NIL || paxos_ddl_is_heavy(op) ||
		 may_call_users_function(op) || !role_suffices || attempt.runs_code ||
		 paxos_code_in_statement(op) || paxos_loadable_needs_transaction(op)))
		paxos_ddl_continue_as_transaction();
	if (!catch_up() || !lock_tables(op, &locked))
		return false;
	if (!attempt.done && (paxos_casts_have_changed(op) ||
						  (paxos_ddl_in_transaction && paxos_overloads_have_changed(op))))
		return false;
	if (op->kind != PAXOS_DDL_RAISE)
	{
		paxos_ddl_note_issued();
		paxos_events_note_sent();
	}

	/* setval() takes effect at once, in a transaction or not, where others know the sequence */
	began = paxos_now_us();
	if (op->kind == PAXOS_DDL_RAISE    ? paxos_ddl_needs_own(op)
		: op->kind == PAXOS_DDL_RECORD ? false
									   : paxos_ddl_in_transaction)
	{
		PaxosCodeBefore before = paxos_code_before_step(op);
		px_slot defined = overloads != NIL ? paxos_define_last_visible() : 0;
		CommandId step = GetCurrentCommandId(false);
		bool done = paxos_ddl_define(op, &attempt.held_us);

		attempt.waited_us += paxos_now_us() - began;
		ran_step |= done;
		if (!done)
			return false;
		paxos_require_same_meaning(op);
		paxos_require_unused(overloads, step);

		/* That check shows what other nodes will call only if they have the same catalogs. */
		if (paxos_calls_namesake(op, overloads))
			paxos_define_depends_on_all(defined);
		paxos_code_after_step(op, &before);
		return true;
	}
	command.kind = PAXOS_COMMAND_DDL;
	command.u.ddl = *op;
	if (attempt.running && !aside)
	{
		command.u.ddl.roles = paxos_roles_digest(op, attempt.roles);
		command.u.ddl.unseen = op->unseen != 0 ? op->unseen : paxos_ddl_unseen();
	}
	command.lease = paxos_advisory_lease;

	/* A statement has no argument for a request id, but who stops waiting wants to ask. */
	if (!pg_strong_random(command.request_id.data, UUID_LEN))
		ereport(ERROR,
				(errcode(ERRCODE_INTERNAL_ERROR), errmsg("could not generate random values")));
	command.request_id.data[6] = (command.request_id.data[6] & 0x0f) | 0x40; /* version 4 */
	command.request_id.data[8] = (command.request_id.data[8] & 0x3f) | 0x80; /* variant */
	command.has_request_id = true;
	command.request_retention_us = (uint64) paxos_request_retention_s * 1000000;

	bytes = send_command(&command, locked, &len, &decided_at);
	attempt.waited_us += paxos_now_us() - began;
	if (!paxos_result_decode(bytes, len, &result))
		ereport(ERROR, (errcode(ERRCODE_DATA_CORRUPTED),
						errmsg("the result of a command cannot be read")));
	paxos_advisory_fence_check_result(&result);
	AcceptInvalidationMessages();
	if (!aside)
		attempt.sent = decided_at;
	if (result.failed && result.sqlstate == ERRCODE_T_R_SERIALIZATION_FAILURE)
		return false;
	if (result.failed && result.sqlstate == ERRCODE_NO_ACTIVE_SQL_TRANSACTION && attempt.running)
	{
		attempt.runs_code = true;
		return false;
	}
	/* The table has got rows, which the next attempt will send (ddl/origin/rewrite.c). */
	if (result.failed && result.sqlstate == ERRCODE_FEATURE_NOT_SUPPORTED &&
		(op->flags & PAXOS_DDL_EMPTY) != 0)
		return false;
	if (result.failed && result.sqlstate == ERRCODE_LOCK_NOT_AVAILABLE &&
		paxos_held_wait_after(&command, &result, &attempt.held_us))
		return false;
	if (!aside && (!result.failed || !of_definitions(result.sqlstate)))
	{
		/* From here on a cancellation does not mean that nothing was done. */
		attempt.done = true;
		paxos_command_decided = true;
		paxos_doomed_decided();
	}
	if (result.failed)
		raise_result(&result);
	return true;
}

/* ------------------------------------------------------------------
 * Judging a failed attempt
 * ------------------------------------------------------------------
 */

/* Said of what vanished, or changed, under the hands of who looked at it. */
static bool
is_of_the_moment(const ErrorData *error)
{
	return error->sqlerrcode == ERRCODE_T_R_SERIALIZATION_FAILURE ||
		   error->sqlerrcode == ERRCODE_INTERNAL_ERROR || paxos_error_of_catalogs(error);
}

bool
paxos_ddl_was_overtaken(const ErrorData *error)
{
	return error->sqlerrcode == ERRCODE_T_R_SERIALIZATION_FAILURE ||
		   error->sqlerrcode == ERRCODE_DUPLICATE_TABLE || paxos_doomed_caused(error);
}

static bool
repeats(const ErrorData *error, const ErrorData *before)
{
	return before != NULL && before->sqlerrcode == error->sqlerrcode &&
		   strcmp(before->message, error->message) == 0;
}

/* May another attempt come to another end? */
static bool
is_doubtful(const ErrorData *error, const ErrorData *before)
{
	if (attempt.done || error->elevel != ERROR)
		return false;
	if (paxos_doomed_caused(error))
		return true;

	/* An attempt that was overtaken keeps its locks for the next, which would close the same cycle again. */
	if (error->sqlerrcode == ERRCODE_T_R_DEADLOCK_DETECTED && paxos_holds_locks_everywhere())
		return false;
	if (attempt.locking && error->sqlerrcode != ERRCODE_T_R_DEADLOCK_DETECTED)
		return false;
	if (ERRCODE_TO_CATEGORY(error->sqlerrcode) == ERRCODE_OPERATOR_INTERVENTION ||
		error->sqlerrcode == ERRCODE_T_R_STATEMENT_COMPLETION_UNKNOWN)
		return false;
	if (error->sqlerrcode == ERRCODE_T_R_SERIALIZATION_FAILURE ||
		error->sqlerrcode == ERRCODE_T_R_DEADLOCK_DETECTED)
		return true;

	/* If it repeats without concurrent DDL, PostgreSQL leaves a check of the statement to that index. */
	if (paxos_error_of_catalogs(error) && !repeats(error, before))
		return true;

	/* Another session of this node makes a table of that name: it was met at the row type. */
	if (before == NULL && error->sqlerrcode == ERRCODE_DUPLICATE_OBJECT)
		return true;
	if (!is_of_the_moment(error) && repeats(error, before))
		return false;

	/* A member that has been asked may be ahead of this node. */
	if (error->sqlerrcode == ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE &&
		paxos_queue_defined() <= attempt.base)
		(void) paxos_caught_up_in_time(paxos_now_us() + CATCH_UP_US);
	return paxos_queue_defined() > attempt.base;
}

static void give_up(ErrorData *error) pg_attribute_noreturn();

static void
give_up(ErrorData *error)
{
	if (error != NULL && error->sqlerrcode != ERRCODE_INTERNAL_ERROR &&
		error->sqlerrcode != ERRCODE_QUERY_CANCELED && !paxos_error_of_catalogs(error))
		ReThrowError(error);
	ereport(ERROR, (errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
					errmsg("objects that the statement refers to were repeatedly changed by "
						   "concurrent DDL"),
					errdetail("The statement has not been executed."),
					errhint("The statement might succeed if retried.")));
}

/* ------------------------------------------------------------------
 * The loop
 * ------------------------------------------------------------------
 */

/* What attempts have had of their time. */
typedef struct Spent
{
	int attempts;
	px_usec us;
	px_usec began; /* the last one, and what had been waited for held tables by then */
	px_usec held_us;
} Spent;

static void
begin_attempt(Spent *spent)
{
	spent->began = paxos_now_us();
	spent->held_us = attempt.held_us;
	attempt.waited_us = 0;
	attempt.locking = false;
	paxos_trial_forget_schema_names();
}

/* It has come to no end.  Was it the last one? */
static bool
was_last(Spent *spent)
{
	if (attempt.held_us != spent->held_us)
		return false;
	spent->attempts++;
	spent->us += paxos_now_us() - spent->began - attempt.waited_us;
	return paxos_statement_timeout_ms != 0 && spent->attempts >= LEAST_ATTEMPTS &&
		   spent->us > (px_usec) paxos_statement_timeout_ms * 1000;
}

/*
 * Is it a statement of its own?  The learner then shares its locks, so nothing may rely on them.  A message Bind does not
 * begin a pipeline, although it opens a portal and can call functions.
 */
static bool
stands_alone(const PaxosUtility *u)
{
	return u->context == PROCESS_UTILITY_TOPLEVEL && !IsTransactionBlock() && !IsSubTransaction() &&
		   (MyXactFlags & XACT_FLAGS_PIPELINING) == 0 && !PaxosFenceIsSet() && !u->follows_writes &&
		   !paxos_writeset_pending() && (ActivePortal == NULL || !paxos_has_open_cursor());
}

void
paxos_ddl_begin_statement(PaxosUtility *u, const char *what)
{
	paxos_require_preload();

	/* In an attempt there is a subtransaction, and all else has been looked at. */
	if (attempt.running)
		MyXactFlags |= XACT_FLAGS_NEEDIMMEDIATECOMMIT;
	PreventCommandIfReadOnly(CreateCommandName(u->pstmt->utilityStmt));
	PreventCommandDuringRecovery(what);
	paxos_require_tables();
}

/*
 * See what there is now: all that overtook the last attempt, and the snapshot that queries of
 * this one take.
 */
static void
look_anew(px_slot overtaken_by)
{
	static uint32 wait_event = 0;

	paxos_cancel_resume();
	CHECK_FOR_INTERRUPTS();
	if (overtaken_by > paxos_applied_here())
		(void) paxos_applied_in_time(overtaken_by, paxos_now_us() + CATCH_UP_US);
	else if (overtaken_by != 0)
	{
		/* It was somebody of this node, who needs a moment as well. */
		(void) WaitLatch(MyLatch, WL_LATCH_SET | WL_TIMEOUT | WL_EXIT_ON_PM_DEATH, PAUSE_MS,
						 paxos_wait_event(&wait_event, "PaxosDefinition"));
		ResetLatch(MyLatch);
		CHECK_FOR_INTERRUPTS();
	}
	attempt.base = paxos_applied_here();
	attempt.sent = 0;
	AcceptInvalidationMessages();
	PushActiveSnapshot(GetLatestSnapshot());
	attempt.roles = paxos_roles_for_digest(GetActiveSnapshot());
}

/*
 * NULL: it has come to its end, and '*done' says to which.  Others that look at statements keep
 * what they know of each in memory under that in which it runs, until that goes (pgaudit).
 */
static ErrorData *
run(PaxosUtility *u, PaxosDdlAttempt function, void *arg, px_slot overtaken_by, bool *done)
{
	MemoryContext context = CurrentMemoryContext;
	MemoryContext own =
		AllocSetContextCreate(context, "paxos attempt at a definition", ALLOCSET_DEFAULT_SIZES);
	ResourceOwner owner = CurrentResourceOwner;
	ErrorData *volatile error = NULL;

	BeginInternalSubTransaction(NULL);
	MemoryContextSwitchTo(own);
	attempt.running = true;
	attempt.text = u->query_string;
	PG_TRY();
	{
		look_anew(overtaken_by);
		*done = paxos_watch_attempt(u, function, arg);
		attempt.running = false;
		PopActiveSnapshot();
		ReleaseCurrentSubTransaction();
	}
	PG_CATCH();
	{
		attempt.running = false;
		MemoryContextSwitchTo(context);
		error = CopyErrorData();
		FlushErrorState();
		RollbackAndReleaseCurrentSubTransaction();
		MemoryContextDeleteChildren(own);
	}
	PG_END_TRY();
	MemoryContextSwitchTo(context);
	CurrentResourceOwner = owner;
	return error;
}

/*
 * A statement within an autocommit statement.  Unless it is one of its steps, it comes from a function, such as
 * one in the query of CREATE TABLE AS.  That can still fail, so its DDL is part of the transaction.
 */
static void
run_nested(PaxosUtility *u, PaxosDdlAttempt function, void *arg)
{
	if (u->query_string != attempt.text && !paxos_trial_runs(u->query_string))
		paxos_ddl_in_transaction = true;
	if (!paxos_watch_attempt(u, function, arg))
		give_up(NULL);
}

static void
run_in_transaction(PaxosUtility *u, PaxosDdlAttempt function, void *arg)
{
	Spent spent = {0};

	memset(&attempt, 0, sizeof(attempt));
	paxos_ddl_in_transaction = true;
	for (;;)
	{
		begin_attempt(&spent);
		if (paxos_watch_attempt(u, function, arg))
			return;
		if (was_last(&spent))
			give_up(NULL);
		CHECK_FOR_INTERRUPTS();
		AcceptInvalidationMessages();
	}
}

static void
run_autocommit(PaxosUtility *u, PaxosDdlAttempt function, void *arg)
{
	Spent spent = {0};
	ErrorData *before = NULL;
	px_slot overtaken_by = 0;
	bool done = false;

	memset(&attempt, 0, sizeof(attempt));
	paxos_ddl_in_transaction = false;

	/* Until the learner has passed our own commit, that looks like concurrent DDL, and a failure would be repeated. */
	if (ran_step && paxos_queue_defined() > paxos_applied_here())
		overtaken_by = paxos_queue_defined();
	ran_step = false;
	for (;;)
	{
		ErrorData *error;

		begin_attempt(&spent);
		error = run(u, function, arg, overtaken_by, &done);
		if (error == NULL && done)
			return;
		if (error != NULL && !is_doubtful(error, before))
			ReThrowError(error);
		if (was_last(&spent))
			give_up(error);
		if (error != NULL && attempt.heavy)
		{
			paxos_writeset_begin_anew();
			attempt.heavy = paxos_ddl_in_transaction = false;
		}
		overtaken_by = Max(Max(paxos_queue_defined(), attempt.sent), 1);
		before = error;
	}
}

/* A statement leaves the mode as it has found it: a deferred trigger can run DDL before an outer one is sent. */
void
paxos_ddl_until_done(PaxosUtility *u, PaxosDdlAttempt function, void *arg)
{
	bool has_triggers = paxos_events_begin();
	bool outer = paxos_ddl_in_transaction;
	int outer_names = paxos_trial_watch_schema_names();

	PG_TRY();
	{
		if (attempt.running)
			run_nested(u, function, arg);
		else if (paxos_shared == NULL || has_triggers || !stands_alone(u))
			run_in_transaction(u, function, arg);
		else
			run_autocommit(u, function, arg);
	}
	PG_FINALLY();
	{
		paxos_ddl_in_transaction = outer;
		paxos_trial_unwatch_schema_names(outer_names);
	}
	PG_END_TRY();
}
