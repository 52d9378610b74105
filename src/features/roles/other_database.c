/*
 * other_database.c
 *	  Statements about the whole server that are not issued in its replicated database.
 *
 * Roles belong to the server, and programs such as createuser connect to any of its databases.  PostgreSQL executes their
 * statements in the session, with its password check and its audit, and the rest of the transaction sees their effect.  At the commit
 * the transaction is undone (roles/undo.c), and a worker repeats them in the replicated database (roles/delegate.c).
 *
 * That is impossible if the transaction has changed anything else.  It then fails, like other statements that would change the
 * replicated database on this node only.  CREATE DATABASE raises a warning.  Whatever writes to a table or a catalog uses up a command ID, so the transaction has
 * changed only roles if their statements have used up all of its IDs.  A write that was rolled back counts, too, unless
 * ROLLBACK TO has undone it before the next SAVEPOINT.
 *
 * On a replicated server, each statement has a *home*: the root for roles, and a database for its own settings and privileges.  If all
 * are at home here, nothing is undone.  Otherwise each run of statements with the same home is a transaction there.  But a further
 * database commits its own changes together with those of the root (roles/mixed.c).  What cannot be repeated is rejected.
 *
 * State: of the current transaction, its statements about roles, and which databases it has found to be replicated.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/xact.h"
#include "access/xlog.h"
#include "catalog/pg_database.h"
#include "commands/dbcommands.h"
#include "commands/extension.h"
#include "mb/pg_wchar.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "storage/proc.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/guc_tables.h"
#include "utils/memutils.h"
#include "utils/syscache.h"
#include "utils/timeout.h"

#include "base/clusters.h"
#include "base/compat.h"
#include "base/error.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/stand_aside.h"
#include "base/subtransaction.h"
#include "privileges/built_in.h"
#include "replicated/closed.h"
#include "replicated/database.h"
#include "replicated/one_node.h"
#include "replicated/server.h"
#include "roles/delegate.h"
#include "roles/mixed.h"
#include "roles/order.h"
#include "roles/origin.h"
#include "roles/other_database.h"
#include "roles/taking.h"
#include "roles/undo.h"
#include "roles/updated.h"
#include "session/late_cancel.h"
#include "writeset/alone.h"
#include "writeset/capture.h"

#define HINT_LOCAL "SET paxos.ddl = tables to change one server on purpose."

/* pg_logical_emit_message(), whose macros differ between versions of PostgreSQL. */
#define EMIT_TEXT_MESSAGE 3577
#define EMIT_BYTEA_MESSAGE 3578

/* A replicated database of this server, or one that could not be asked. */
typedef struct Database
{
	int cluster;
	Oid oid;
	PaxosDelegated state;
} Database;

typedef struct Statement
{
	TransactionId xid; /* of its subtransaction */
	const char *name;
	StringInfo description;
	int home; /* on a replicated server, a cluster; else -1 */

	/* For a mixed transaction, if the root is its home. */
	bool renames;
	List *parts;  /* paxos_role_parts() */
	List *taking; /* the descriptions to postpone; NIL if it has taken nothing from a role */
} Statement;

typedef struct Transaction
{
	LocalTransactionId id;
	bool has_asked;
	List *databases;
	List *statements;
	CommandId next_command; /* the first that no statement about roles has used up */
	bool changes_more;
	bool in_root; /* of a replicated server, and has had such a statement */
	bool listens;
	bool has_savepoint;
	bool changed_more_at_savepoint; /* at the latest */
} Transaction;

static Transaction transaction;
static MemoryContext transaction_cxt = NULL; /* it outlasts the undoing */

static Transaction *
current_transaction(void)
{
	if (transaction.id == PaxosMyTransaction())
		return &transaction;
	if (transaction_cxt == NULL)
		transaction_cxt =
			AllocSetContextCreate(TopMemoryContext, "paxos role statements", ALLOCSET_SMALL_SIZES);
	transaction = (Transaction){.id = PaxosMyTransaction(), .next_command = FirstCommandId};
	MemoryContextReset(transaction_cxt);
	return &transaction;
}

/* ---- the replicated databases ---- */

static PaxosMembership
membership_in(int cluster)
{
	LWLock *lock = paxos_lock_of(cluster, PAXOS_LWLOCK_IDENTITY);
	PaxosMembership membership;

	LWLockAcquire(lock, LW_SHARED);
	membership = paxos_shared_of(cluster)->membership;
	LWLockRelease(lock);
	return membership;
}

static bool
may_be_member(int cluster)
{
	PaxosMembership membership = membership_in(cluster);

	return membership == PAXOS_NO_DATABASE || membership == PAXOS_JOINING ||
		   membership == PAXOS_MEMBER || membership == PAXOS_QUARANTINED;
}

/* Those that turn out not to be replicated are forgotten. */
static void
ask_databases(Transaction *t, int wait_ms)
{
	for (int i = list_length(t->databases) - 1; i >= 0; i--)
	{
		Database *d = list_nth(t->databases, i);

		if (d->state == PAXOS_DELEGATED_NO_WORKER)
			d->state = paxos_delegate(d->cluster, PAXOS_DELEGATE_ASK, NIL, wait_ms);
		if (d->state == PAXOS_DELEGATED_NOT_REPLICATED)
			t->databases = list_delete_nth_cell(t->databases, i);
	}
}

/* It does not wait for a worker: most callers do not need the answer yet. */
static List *
replicated_databases(void)
{
	Transaction *t = current_transaction();

	if (t->has_asked)
		return t->databases;
	t->databases = NIL;
	for (int cluster = 0; cluster < paxos_n_clusters; cluster++)
	{
		Oid database = get_database_oid(paxos_cluster_database(cluster), true);
		MemoryContext caller;
		Database *d;

		if (!OidIsValid(database) || database == MyDatabaseId || !may_be_member(cluster))
			continue;
		caller = MemoryContextSwitchTo(transaction_cxt);
		d = palloc(sizeof(Database));
		*d = (Database){cluster, database, PAXOS_DELEGATED_NO_WORKER};
		t->databases = lappend(t->databases, d);
		MemoryContextSwitchTo(caller);
	}
	ask_databases(t, PAXOS_DELEGATE_NO_WAIT);
	t->has_asked = true;
	return t->databases;
}

static const char *
name_of(const Database *d)
{
	return paxos_cluster_database(d->cluster);
}

static HeapTuple
row_of(const Database *d)
{
	return SearchSysCacheCopy1(DATABASEOID, ObjectIdGetDatum(d->oid));
}

static int
hint_to_issue_in(const Database *d)
{
	return errhint("Issue it in the replicated database \"%s\" to change all nodes.  " HINT_LOCAL,
				   name_of(d));
}

/* ---- the transaction ---- */

static void
note_other_changes(Transaction *t)
{
	CommandCounterIncrement();
	t->changes_more |= GetCurrentCommandId(false) != t->next_command;
}

/* Why the transaction has to change this node alone; NULL if it need not. */
static const char *
obstacle(const Transaction *t)
{
	ListCell *lc;

	foreach (lc, t->databases)
	{
		if (((const Database *) lfirst(lc))->state == PAXOS_DELEGATED_OF_1_2)
			return "Version 1.2 has replicated the database, and paxos_replicate_database() has not been called again.";
	}
	return t->changes_more
			   ? "The statement is part of a transaction in another database that does not only change roles."
			   : NULL;
}

/* A database that could not be asked may turn out not to be replicated.  The statement and the context can contain a password. */
static void
refuse_obstacle(Transaction *t, const Statement *s)
{
	ask_databases(t, paxos_statement_timeout_ms);
	if (t->databases != NIL && obstacle(t) != NULL)
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("%s would take effect on this node only", s->name),
				 errdetail_internal("%s", obstacle(t)), hint_to_issue_in(linitial(t->databases)),
				 errhidestmt(true), errhidecontext(true)));
}

/* The undoing has ended a SET LOCAL that may have kept the statement out of the log. */
static void
hide_statement(void *arg)
{
	(void) errhidestmt(true);
}

/* Of several, the one whose log the statements need.  If they need none, any can execute them. */
static const Database *
choose_database(const Transaction *t, const List *descriptions, int wait_ms)
{
	const Database *chosen = NULL;
	ListCell *lc;

	foreach (lc, list_length(t->databases) > 1 ? t->databases : NIL)
	{
		const Database *d = lfirst(lc);

		if (paxos_delegate(d->cluster, PAXOS_DELEGATE_TRY, descriptions, wait_ms) !=
			PAXOS_DELEGATED_DONE)
			continue;
		if (chosen != NULL)
			ereport(ERROR,
					(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					 errmsg("cannot change the roles of several clusters from another database"),
					 errdetail("The change concerns the replicated databases \"%s\" and \"%s\".",
							   name_of(chosen), name_of(d)),
					 errhint("Issue it in one of them.  " HINT_LOCAL)));
		chosen = d;
	}
	return chosen != NULL ? chosen : linitial(t->databases);
}

static void
undo_and_delegate(const Transaction *t, const List *descriptions)
{
	int wait_ms = paxos_statement_timeout_ms;
	List *settings = paxos_undo_transaction(transaction_cxt);
	const Database *d = choose_database(t, descriptions, wait_ms);

	if (paxos_delegate(d->cluster, PAXOS_DELEGATE_EXECUTE, descriptions, wait_ms) !=
		PAXOS_DELEGATED_DONE)
		ereport(ERROR, (errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
						errmsg("database \"%s\" has ceased to be replicated", name_of(d)),
						errhint("The transaction might succeed if retried.")));
	HOLD_CANCEL_INTERRUPTS();
	paxos_undo_restore_settings(settings);
	RESUME_CANCEL_INTERRUPTS();
}

static bool
is_here(int cluster)
{
	return get_database_oid(paxos_cluster_database(cluster), true) == MyDatabaseId;
}

/* 'reason' is a sentence, or NULL. */
static void
refuse_away_from_home(const Statement *s, const char *reason)
{
	ereport(ERROR,
			(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			 errmsg("cannot replicate %s together with other changes of this database", s->name),
			 errdetail("The statement is replicated through database \"%s\".%s%s",
					   paxos_cluster_database(s->home), reason != NULL ? "  " : "",
					   reason != NULL ? reason : ""),
			 errhint("Issue it in a transaction of its own, or in that database."),
			 errhidestmt(true), errhidecontext(true)));
}

static const Statement *
first_away_from_home(const List *statements)
{
	ListCell *lc;

	foreach (lc, statements)
	{
		if (!is_here(((const Statement *) lfirst(lc))->home))
			return lfirst(lc);
	}
	return NULL;
}

static List *
live_statements(const Transaction *t)
{
	List *statements = NIL;
	ListCell *lc;

	foreach (lc, t->statements)
	{
		if (TransactionIdIsCurrentTransactionId(((Statement *) lfirst(lc))->xid))
			statements = lappend(statements, lfirst(lc));
	}
	return statements;
}

/* The first statement that cannot be part of a mixed transaction, or NULL.  Sets the reason unless it is obvious. */
static const Statement *
first_unmixable(const Transaction *t, const List *statements, const char **reason)
{
	List *taken = NIL;
	ListCell *lc;

	foreach (lc, statements)
	{
		const Statement *s = lfirst(lc);

		if (is_here(s->home))
			continue;
		if (s->home != PAXOS_ROOT || !PaxosIsFurther(paxos_cluster) || !is_here(paxos_cluster))
			return s;
		if (!paxos_root_is_updated())
			*reason = "Not all members have been updated to version 1.5 of paxos_ext.";
		else if (s->renames)
			*reason = "It renames a role.";
		else if (t->listens)
			*reason = "The transaction has executed LISTEN or UNLISTEN.";
		else if (s->taking != NIL)
			taken = list_concat(taken, s->parts);
		else if (list_intersection(s->parts, taken) != NIL)
			*reason = "It depends on what an earlier statement has dropped, or taken from a role.";
		if (*reason != NULL)
			return s;
	}
	return NULL;
}

static void
require_mixable(const Transaction *t, const List *statements)
{
	const char *reason = NULL;
	const Statement *s = first_unmixable(t, statements, &reason);

	if (s != NULL)
		refuse_away_from_home(s, reason);
}

/* Without other changes, one that cannot be mixed is still sent home, in several transactions. */
static bool
is_mixed(const Transaction *t, const List *statements)
{
	const char *reason = NULL;

	if (t->changes_more)
		require_mixable(t, statements);
	return t->changes_more ||
		   (paxos_capture_current() != NULL && paxos_capture_current()->n_steps > 0 &&
			first_unmixable(t, statements, &reason) == NULL);
}

static List *
commit_mixed(const List *statements)
{
	MemoryContext caller = MemoryContextSwitchTo(transaction_cxt);
	List *giving = NIL;
	List *taking = NIL;
	ListCell *lc;

	foreach (lc, statements)
	{
		const Statement *s = lfirst(lc);

		if (s->taking != NIL)
			taking = list_concat(taking, s->taking);
		else if (s->home == PAXOS_ROOT)
			giving = lappend(giving, s->description);
	}
	MemoryContextSwitchTo(caller);
	return paxos_mixed_commit(giving, taking, transaction_cxt);
}

static List *
commit_in_runs(const List *statements)
{
	MemoryContext caller;
	List *descriptions = NIL;
	List *settings;
	List *all;

	caller = MemoryContextSwitchTo(transaction_cxt);
	all = list_copy(statements);
	MemoryContextSwitchTo(caller);
	settings = paxos_undo_transaction(transaction_cxt);
	for (int i = 0; i < list_length(all); i++)
	{
		const Statement *s = list_nth(all, i);

		descriptions = lappend(descriptions, s->description);
		if (i + 1 < list_length(all) && ((const Statement *) list_nth(all, i + 1))->home == s->home)
			continue;
		if (paxos_delegate(s->home, PAXOS_DELEGATE_EXECUTE, descriptions,
						   paxos_statement_timeout_ms) != PAXOS_DELEGATED_DONE)
			ereport(ERROR, (errcode(ERRCODE_CANNOT_CONNECT_NOW),
							errmsg("database \"%s\" is not available on this node",
								   paxos_cluster_database(s->home)),
							errhint("Connect to another node.")));
		descriptions = NIL;
	}
	return settings;
}

static void
send_home(const Transaction *t, const List *statements, bool prepares)
{
	const Statement *away = first_away_from_home(statements);
	List *settings;

	if (away == NULL)
		return;
	if (prepares)
		refuse_away_from_home(away, "The transaction is being prepared.");
	settings = is_mixed(t, statements) ? commit_mixed(statements) : commit_in_runs(statements);
	HOLD_CANCEL_INTERRUPTS();
	paxos_undo_restore_settings(settings);
	RESUME_CANCEL_INTERRUPTS();
}

static void
end_transaction(Transaction *t, const List *statements, bool prepares)
{
	MemoryContext caller;
	List *descriptions = NIL;
	ListCell *lc;

	note_other_changes(t);
	if (((const Statement *) linitial(statements))->home >= 0)
	{
		send_home(t, statements, prepares);
		return;
	}
	refuse_obstacle(t, linitial(statements));
	if (t->databases == NIL)
		return;
	if (prepares)
		ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						errmsg("cannot PREPARE a transaction that has changed replicated roles"),
						errhint("Use COMMIT.  " HINT_LOCAL)));
	caller = MemoryContextSwitchTo(transaction_cxt);
	foreach (lc, statements)
		descriptions = lappend(descriptions, ((Statement *) lfirst(lc))->description);
	MemoryContextSwitchTo(caller);
	undo_and_delegate(t, descriptions);
}

/* PostgreSQL stops the timer of a statement before its commit, but here the commit does the statement's work. */
static bool
start_timer(void)
{
	if (StatementTimeout <= 0 || MyBackendType != B_BACKEND ||
		get_timeout_active(STATEMENT_TIMEOUT))
		return false;
	enable_timeout_after(STATEMENT_TIMEOUT, StatementTimeout);
	return true;
}

/* Pausing DDL can wait for prepared transactions, and for CREATE DATABASE.  The write set then finds the pauses in effect. */
static pg_noinline void
pause_ddl(void)
{
	bool sets_timer = start_timer();

	paxos_order_before_attempt();
	if (sets_timer)
		disable_timeout(STATEMENT_TIMEOUT, false);
}

static pg_noinline void
delegate_statements(bool prepares)
{
	ErrorContextCallback hiding = {.previous = error_context_stack, .callback = hide_statement};
	List *statements = live_statements(&transaction);
	bool sets_timer;

	if (statements == NIL)
		return;
	sets_timer = start_timer();
	error_context_stack = &hiding;
	end_transaction(&transaction, statements, prepares);
	error_context_stack = hiding.previous;
	if (sets_timer)
		disable_timeout(STATEMENT_TIMEOUT, false);
	paxos_cancel_postpone(); /* it has come too late */
}

void
paxos_other_database_before_commit(bool prepares)
{
	if (transaction.id != PaxosMyTransaction())
		return;
	if (transaction.in_root && !prepares)
		pause_ddl();
	delegate_statements(prepares);
}

/* These write nothing before the commit, and would be lost with it. */
void
paxos_other_database_access(ObjectAccessType access, Oid class_id, Oid object_id, int sub_id,
							void *arg)
{
	if (access == OAT_FUNCTION_EXECUTE &&
		(object_id == F_PG_NOTIFY || object_id == EMIT_TEXT_MESSAGE ||
		 object_id == EMIT_BYTEA_MESSAGE))
		current_transaction()->changes_more = true;
}

static bool
acts_at_commit(const Node *stmt)
{
	return IsA(stmt, NotifyStmt) || IsA(stmt, ListenStmt) || IsA(stmt, UnlistenStmt);
}

/* ROLLBACK TO goes back to the latest savepoint at least.  It can come in a failed transaction, and reads no catalog. */
static void
note_savepoint(TransactionStmtKind kind)
{
	Transaction *t;

	if (kind == TRANS_STMT_SAVEPOINT && (paxos_server_is_whole() || !paxos_database_replicated()))
	{
		t = current_transaction();
		note_other_changes(t);
		t->has_savepoint = true;
		t->changed_more_at_savepoint = t->changes_more;
	}
	else if (kind == TRANS_STMT_ROLLBACK_TO && current_transaction()->has_savepoint)
	{
		t = current_transaction();
		CommandCounterIncrement();
		t->next_command = GetCurrentCommandId(false);
		t->changes_more = t->changed_more_at_savepoint;
	}
}

/* ---- statements ---- */

static char *
text_of(const PaxosUtility *u)
{
	const char *start = u->query_string + Max(u->pstmt->stmt_location, 0);

	return u->pstmt->stmt_len > 0 ? pnstrdup(start, u->pstmt->stmt_len) : pstrdup(start);
}

/* Names and passwords are stored as bytes, so a conversion would give another result than this session has seen. */
static void
check_encoding(const Transaction *t, const Statement *s)
{
	Database home = {s->home};
	bool is_ascii = true;
	ListCell *lc;

	if (s->home >= 0)
		home.oid = get_database_oid(name_of(&home), true);
	for (int i = 0; i < s->description->len; i++)
		is_ascii &= !IS_HIGHBIT_SET(s->description->data[i]);
	foreach (lc, is_ascii ? NIL : s->home >= 0 ? list_make1(&home) : t->databases)
	{
		HeapTuple row = row_of(lfirst(lc));

		if (row != NULL && ((Form_pg_database) GETSTRUCT(row))->encoding != GetDatabaseEncoding())
			ereport(ERROR,
					(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					 errmsg("cannot replicate %s from a database with another encoding", s->name),
					 errdetail("The statement or the name of its user is not in ASCII."),
					 hint_to_issue_in(lfirst(lc)), errhidestmt(true), errhidecontext(true)));
	}
}

static void
pass(void *arg)
{
	paxos_utility_pass(arg);
}

/* The dispatcher is next in the chain, and would send the statement through this database's log. */
static void
skip_dispatcher(void *arg)
{
	PaxosUtility u = *(PaxosUtility *) arg;

	u.rest++;
	paxos_utility_pass(&u);
}

/* DROP ROLE is postponed for each role that has existed, because a later statement can create one of the others. */
static void
note_effect(Statement *s, const Node *stmt, const List *rights)
{
	List *lost = paxos_role_rights_lost(stmt, rights);
	ListCell *lc;

	s->renames = IsA(stmt, RenameStmt);
	s->parts = paxos_role_parts(stmt, lost);
	if (lost != NIL && !IsA(stmt, DropRoleStmt))
		s->taking = list_make1(s->description);
	foreach (lc, IsA(stmt, DropRoleStmt) ? lost : NIL)
		s->taking = lappend(
			s->taking,
			paxos_delegate_describe(
				psprintf("DROP ROLE IF EXISTS %s", quote_identifier(strVal(lfirst(lc)))), stmt));
}

/* A statement that fails can use up a command ID, too, and its error can be caught. */
static void
role_statement(PaxosUtility *u, int home)
{
	Transaction *t = current_transaction();
	Node *stmt = u->pstmt->utilityStmt;
	MemoryContext caller = MemoryContextSwitchTo(transaction_cxt);
	Statement *s = palloc(sizeof(Statement));
	bool is_away = home >= 0 && !is_here(home);
	List *rights = is_away ? paxos_role_rights(stmt) : NIL;
	ErrorData *error;

	*s = (Statement){.xid = GetCurrentTransactionId(),
					 .name = CreateCommandName(stmt),
					 .description = paxos_delegate_describe(text_of(u), stmt),
					 .home = home};
	MemoryContextSwitchTo(caller);
	note_other_changes(t);
	if (is_away && t->changes_more)
		require_mixable(t, list_make1(s));
	if (is_away || obstacle(t) == NULL)
		check_encoding(t, s);
	if (is_away)
	{
		paxos_note_uncommitted_roles();
		paxos_alone_ends_slowly();
	}
	error = paxos_catch_error(is_away ? skip_dispatcher : pass, u);
	CommandCounterIncrement();
	t->next_command = GetCurrentCommandId(false);
	if (error != NULL)
		ReThrowError(error);
	MemoryContextSwitchTo(transaction_cxt);
	if (is_away)
		note_effect(s, stmt, rights);
	t->statements = lappend(t->statements, s);
	MemoryContextSwitchTo(caller);
	if (home < 0 && obstacle(t) != NULL)
		refuse_obstacle(t, s);
}

static void
refuse_from_here(const char *what, Oid database)
{
	ListCell *lc;

	ask_databases(current_transaction(), paxos_statement_timeout_ms);
	foreach (lc, replicated_databases())
	{
		if (!OidIsValid(database) || ((const Database *) lfirst(lc))->oid == database)
			ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
							errmsg("%s would change on this node only", what),
							hint_to_issue_in(lfirst(lc))));
	}
}

static char *
parameter_privileges(void)
{
	StringInfo states = makeStringInfo();
	ListCell *lc;

	foreach (lc, paxos_granted_parameters())
		appendStringInfoString(states, paxos_parameter_state(lfirst(lc)));
	return states->data;
}

/* They are about the objects of this database, but also change the owners and privileges of all databases and parameters. */
static void
owned_statement(PaxosUtility *u, const Database *d)
{
	HeapTuple before = row_of(d);
	char *parameters = parameter_privileges();
	HeapTuple after;

	paxos_utility_pass(u);
	CommandCounterIncrement();
	after = row_of(d);
	if (before != NULL && after != NULL && !ItemPointerEquals(&before->t_self, &after->t_self))
		refuse_from_here(psprintf("the owner or privileges of database \"%s\"", name_of(d)),
						 d->oid);
	if (strcmp(parameters, parameter_privileges()) != 0)
		refuse_from_here("privileges on parameters", InvalidOid);
}

/* Only a replicated server has these options on all nodes (roles/database_options.c).  The tablespace is each node's own. */
static void
alter_database(PaxosUtility *u)
{
	const AlterDatabaseStmt *stmt = (AlterDatabaseStmt *) u->pstmt->utilityStmt;
	Oid database = get_database_oid(stmt->dbname, true);
	bool is_replicated = database == MyDatabaseId && paxos_database_replicated();
	ListCell *lc;

	if (database != MyDatabaseId && paxos_cluster_find(stmt->dbname) >= 0)
	{
		(void) replicated_databases();
		ask_databases(current_transaction(), paxos_statement_timeout_ms);
		foreach (lc, replicated_databases())
			is_replicated |= ((const Database *) lfirst(lc))->oid == database;
	}
	if (is_replicated && stmt->options != NIL && PaxosOwnsDatabase(database, GetUserId()) &&
		strcmp(linitial_node(DefElem, stmt->options)->defname, "tablespace") != 0)
		paxos_refuse_one_node("ALTER DATABASE",
							  "These options of the database are not replicated.");
	paxos_utility_pass(u);
}

/* One that paxos.database names is about to get a cluster of its own. */
static void
create_database(PaxosUtility *u)
{
	const char *name = pstrdup(((const CreatedbStmt *) u->pstmt->utilityStmt)->dbname);
	bool warns = paxos_cluster_find(name) < 0 &&
				 (paxos_database_replicated() || replicated_databases() != NIL);

	paxos_utility_pass(u);
	if (warns)
		ereport(
			WARNING,
			(errmsg("database \"%s\" is created on this node only", name),
			 errdetail("It is not replicated, and is unavailable if this server fails."),
			 errhint(
				 "Use a schema of the replicated database, or form a cluster for the new one.  " HINT_LOCAL)));
}

/* Outside of a replicated database, "tables" is also the default. */
bool
paxos_is_meant_for_this_node(void)
{
	GucSource source = paxos_setting_record("paxos.ddl")->source;

	return paxos_ddl_scope == PAXOS_DDL_TABLES && source > PGC_S_DYNAMIC_DEFAULT &&
		   source != PGC_S_DATABASE;
}

static bool
grants_on_parameters(const Node *stmt)
{
	return IsA(stmt, GrantStmt) && ((const GrantStmt *) stmt)->objtype == OBJECT_PARAMETER_ACL;
}

/* The name of the database, or NULL. */
static Node *
commented_database(const Node *stmt)
{
	const CommentStmt *comment = (const CommentStmt *) stmt;

	return IsA(stmt, CommentStmt) && comment->objtype == OBJECT_DATABASE ? comment->object : NULL;
}

/* Statements about roles, and those of privileges/change_built_in.c that any database can issue. */
static bool
is_delegated(Node *stmt, Oid database)
{
	if (commented_database(stmt) != NULL)
		return !OidIsValid(database) ||
			   get_database_oid(strVal(commented_database(stmt)), true) == database;
	return grants_on_parameters(stmt) || paxos_is_role_statement(stmt, database);
}

static bool
concerns_server(Node *stmt)
{
	return (IsA(stmt, CreatedbStmt) ||
			(IsA(stmt, AlterDatabaseStmt) && MyBackendType == B_BACKEND) ||
			is_delegated(stmt, InvalidOid)) &&
		   paxos_shared != NULL && IsUnderPostmaster && !IsBinaryUpgrade && !creating_extension &&
		   !XactReadOnly && !paxos_applying && !paxos_trying && !paxos_is_meant_for_this_node();
}

/* A new node becomes a member before its snapshot is loaded.  A server that has left is opened by a setting of the database. */
static bool
lacks_roles(int cluster, const Node *stmt)
{
	PaxosMembership membership = membership_in(cluster);
	bool has_left = membership == PAXOS_NO_EXTENSION || membership == PAXOS_NO_CLUSTER;

	return pg_atomic_read_u64(paxos_closed_mark_of(cluster)) == PAXOS_MARK_CLOSED &&
		   ((has_left && !IsA(stmt, AlterDatabaseSetStmt)) || membership == PAXOS_JOINING ||
			membership == PAXOS_REMOVED || (membership == PAXOS_MEMBER && !paxos_witness));
}

/* Without the data, a database does not yet count as replicated.  But its snapshot would undo the statement.  And a
 * former member would keep it from the cluster. */
static void
refuse_outside_cluster(Node *stmt)
{
	if (IsA(stmt, DropOwnedStmt) || IsA(stmt, ReassignOwnedStmt))
		return;
	for (int cluster = 0; cluster < paxos_n_clusters; cluster++)
	{
		const char *name = paxos_cluster_database(cluster);
		Oid database;

		if (!lacks_roles(cluster, stmt))
			continue;
		database = get_database_oid(name, true);
		if (database != MyDatabaseId && is_delegated(stmt, database))
			ereport(
				ERROR,
				(errcode(ERRCODE_CANNOT_CONNECT_NOW),
				 errmsg("cannot execute %s while this server is joining a cluster, or has left it",
						CreateCommandName(stmt)),
				 errdetail("It would not reach the nodes of database \"%s\".", name),
				 errhint("Connect to another node.  " HINT_LOCAL), errhidestmt(true),
				 errhidecontext(true)));
	}
}

/* The first replicated database that the statement concerns, or NULL. */
static const Database *
concerned_database(Node *stmt)
{
	ListCell *lc;

	if (!concerns_server(stmt) || paxos_database_replicated())
		return NULL;
	refuse_outside_cluster(stmt);
	foreach (lc, replicated_databases())
	{
		if (is_delegated(stmt, ((const Database *) lfirst(lc))->oid))
			return lfirst(lc);
	}
	return NULL;
}

/* ---- on a replicated server ---- */

/* -1: it is about a local database. */
static int
home_of(Node *stmt)
{
	List *names = commented_database(stmt) != NULL ? list_make1(commented_database(stmt))
				  : grants_on_parameters(stmt)     ? NIL
												   : paxos_databases_of_role_statement(stmt);
	int home = names == NIL ? PAXOS_ROOT : paxos_cluster_find(strVal(linitial(names)));
	ListCell *lc;

	foreach (lc, names)
	{
		if (paxos_cluster_find(strVal(lfirst(lc))) != home)
			ereport(ERROR,
					(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					 errmsg("cannot change the privileges on several databases in one statement"),
					 errhint("Issue one statement for each database.")));
	}
	return home;
}

/* The launcher sends the result for each further database, when it gets the lock. */
static void
owned_statement_of_server(PaxosUtility *u)
{
	const int n = PaxosAllClusters();
	HeapTuple before[PAXOS_MAX_ALL_CLUSTERS];
	Database d[PAXOS_MAX_ALL_CLUSTERS];

	for (int i = 0; i < n; i++)
	{
		d[i] = (Database){i, get_database_oid(paxos_cluster_database(i), true)};
		before[i] = d[i].oid != MyDatabaseId ? row_of(&d[i]) : NULL;
	}
	paxos_utility_pass(u);
	CommandCounterIncrement();
	for (int i = 0; i < n; i++)
	{
		HeapTuple after = before[i] != NULL ? row_of(&d[i]) : NULL;

		if (after == NULL || ItemPointerEquals(&before[i]->t_self, &after->t_self))
			continue;
		paxos_note_one_node(); /* it is in no write set */
		LockSharedObject(DatabaseRelationId, d[i].oid, 1, RowExclusiveLock);
		paxos_shared_of(i)->privileges_changed = true;
		paxos_wake_launcher();
	}
}

static void
statement_of_server(PaxosUtility *u)
{
	Node *stmt = u->pstmt->utilityStmt;
	int home = home_of(stmt);
	bool stands_alone = u->context == PROCESS_UTILITY_TOPLEVEL && !IsTransactionBlock() &&
						current_transaction()->statements == NIL;

	current_transaction()->in_root = is_here(PAXOS_ROOT);
	if (IsA(stmt, DropOwnedStmt) || IsA(stmt, ReassignOwnedStmt))
		owned_statement_of_server(u);
	else if (home < 0 || (is_here(home) && stands_alone))
		paxos_utility_pass(u);
	else
	{
		/* PostgreSQL checks it against this node's roles first, and only the root's sessions wait for those. */
		if (!is_here(PAXOS_ROOT) &&
			(current_transaction()->statements == NIL || IsA(stmt, DropRoleStmt)))
			paxos_roles_catch_up_root(IsA(stmt, DropRoleStmt));
		role_statement(u, home);
	}
}

void
paxos_other_database_utility(PaxosUtility *u)
{
	Node *stmt = u->pstmt->utilityStmt;
	const Database *database;

	if (concerns_server(stmt) && IsA(stmt, CreatedbStmt))
	{
		create_database(u);
		return;
	}
	if (IsA(stmt, AlterDatabaseStmt) && !is_delegated(stmt, InvalidOid) && concerns_server(stmt))
	{
		alter_database(u);
		return;
	}
	if (IsA(stmt, TransactionStmt))
		note_savepoint(((TransactionStmt *) stmt)->kind);
	if (acts_at_commit(stmt))
		current_transaction()->changes_more = true;
	if (IsA(stmt, ListenStmt) || IsA(stmt, UnlistenStmt))
		current_transaction()->listens = true;
	if (paxos_server_is_whole() && concerns_server(stmt) && !paxos_roles_delegated)
	{
		statement_of_server(u);
		return;
	}
	database = concerned_database(stmt);
	if (database == NULL)
		paxos_utility_pass(u);
	else if (IsA(stmt, DropOwnedStmt) || IsA(stmt, ReassignOwnedStmt))
		owned_statement(u, database);
	else
		role_statement(u, -1);
}
