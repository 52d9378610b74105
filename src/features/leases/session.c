/*
 * session.c
 *	  Sessions with a time to live, where clients call: paxos_session(), paxos_session_open(),
 *	  paxos_session_keep() and paxos_session_close().
 *
 * A session is a row of paxos.session.  A client names it by its number, on whichever node it comes to;
 * a call on another node than the last one makes that its keeper, by one command, and from then on
 * calls are looks into shared memory (leases/lease_table.c).  A connection may have one of its own, which
 * lives as long as the connection does.
 *
 * Opening, moving and closing are commands of the backend itself.  The time just before each was sent is
 * a proof that the session lived then, so this node can vouch for it at once (core/px_keeper.h).  Not this
 * file's business: how a session ends whose client has gone (leases/keeper.c).
 *
 * What was done is not undone by ROLLBACK, as with advisory locks of a session of PostgreSQL's.  These
 * (leases/advisory.c) belong to a second session of the connection, which no client names: so neither
 * paxos_session_close() nor DISCARD ALL take them away behind PostgreSQL's back.
 *
 * State: the numbers of this connection's own sessions.  They go with the process, whose end the keeper is
 * told; a killed server has forgotten all of them, and its keeper ends what it does not know.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "commands/extension.h"
#include "fmgr.h"
#include "miscadmin.h"
#include "storage/ipc.h"
#include "storage/proc.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/guc.h"
#include "utils/guc_tables.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/timestamp.h"

#include "base/compat.h"
#include "base/early_exit.h"
#include "base/error.h"
#include "base/once.h"
#include "base/own_scan.h"
#include "base/require.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/sleep.h"
#include "base/sql_function.h"
#include "command/result.h"
#include "keyed/functions.h"
#include "leases/deadline.h"
#include "leases/keyed_op.h"
#include "leases/lease_table.h"
#include "leases/session.h"
#include "leases/session_row.h"
#include "net/node_ids.h"
#include "session/cells.h"
#include "session/wait.h"
#include "tables/table.h"
#include "writeset/capture.h"

PG_FUNCTION_INFO_V1(paxos_session);
PG_FUNCTION_INFO_V1(paxos_session_open);
PG_FUNCTION_INFO_V1(paxos_session_keep);
PG_FUNCTION_INFO_V1(paxos_session_close);
PG_FUNCTION_INFO_V1(paxos_session_vouched);

/* libpq/libpq.h, where these stand, wants the headers of GSSAPI installed. */
struct Port;
extern bool pq_check_connection(void);
extern int pq_setkeepalivesidle(int idle, struct Port *port);
extern int pq_setkeepalivesinterval(int interval, struct Port *port);
extern int pq_setkeepalivescount(int count, struct Port *port);

/* As for paxos.session_ttl. */
#define LEAST_TTL_US (UINT64CONST(2) * 1000000)
#define MOST_TTL_US (UINT64CONST(24) * 60 * 60 * 1000000)

/* So long the process "paxos keeper" is waited for, and looked for so often. */
#define KEEPER_WITHIN_US UINT64CONST(3000000)
#define LOOK_MS 20L

static int64 own = 0;
static int64 own_for_locks = 0;

/* ------------------------------------------------------------------
 * What the tables say
 * ------------------------------------------------------------------
 */

/* The row as this node has applied it.  Returns the name of its role, or NULL if there is no row. */
static char *
read_row(int64 id, PaxosSessionRow *row)
{
	Relation rel = table_open(paxos_table_relid(PAXOS_SESSION_TABLE_ID), AccessShareLock);
	ScanKeyData key;
	SysScanDesc scan;
	HeapTuple tuple;
	char *role = NULL;

	ScanKeyInit(&key, PAXOS_SESSION_ID, BTEqualStrategyNumber, F_INT8EQ, Int64GetDatum(id));
	scan = paxos_own_scan(rel, PaxosPrimaryKeyIndex(rel), 1, &key);
	tuple = systable_getnext(scan);
	if (HeapTupleIsValid(tuple))
	{
		Datum values[PAXOS_SESSION_LABEL];
		bool nulls[PAXOS_SESSION_LABEL];

		heap_deform_tuple(tuple, RelationGetDescr(rel), values, nulls);
		row->id = id;
		row->ended = VARSIZE_ANY_EXHDR(DatumGetPointer(values[PAXOS_SESSION_ENDED - 1])) > 0;
		row->node = (px_node) DatumGetInt32(values[PAXOS_SESSION_NODE - 1]);
		row->kept = DatumGetInt32(values[PAXOS_SESSION_KEPT - 1]);
		row->connection = DatumGetBool(values[PAXOS_SESSION_CONNECTION - 1]);
		row->ttl_us = (px_usec) DatumGetInt32(values[PAXOS_SESSION_TTL_MS - 1]) * 1000;
		role = TextDatumGetCString(values[PAXOS_SESSION_ROLE - 1]);
		row->role = get_role_oid(role, true);
	}
	systable_endscan(scan);
	table_close(rel, AccessShareLock); /* nothing is locked while a command is waited for */
	return role;
}

/* ------------------------------------------------------------------
 * Who may, and where
 * ------------------------------------------------------------------
 */

static void
refuse_to_wait(const char *function)
{
	ereport(ERROR, (errcode(ERRCODE_ACTIVE_SQL_TRANSACTION),
					errmsg("%s cannot run in a transaction that has changed or locked "
						   "consensus tables",
						   function),
					errdetail("Other transactions would be blocked during the wait."),
					errhint("Call it earlier in the transaction, or in an autocommit statement.")));
}

void
paxos_session_may_wait(const char *function)
{
	paxos_api_begin_wait(function);
	if (paxos_capture_current() != NULL)
		refuse_to_wait(function);
}

/* Just after a start of the server, or of that process, it is waited for a little. */
static bool
keeper_runs(void)
{
	px_usec until = paxos_now_us() + KEEPER_WITHIN_US;

	for (;;)
	{
		bool runs;

		LWLockAcquire(paxos_keeper_lock, LW_SHARED);
		runs = paxos_shared->keeper_procno >= 0;
		LWLockRelease(paxos_keeper_lock);
		if (runs || paxos_now_us() >= until)
			return runs;
		PAXOS_SLEEP(LOOK_MS, "PaxosStart");
	}
}

/* Before any command about sessions. */
static void
need_keepers(void)
{
	if (!keeper_runs())
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("the process \"paxos keeper\" of this node is not running"),
						errhint("Try again in a moment.  If the problem persists, check the server "
								"log; if it says \"too many background workers\", raise "
								"max_worker_processes.")));
}

static void
begin_command(const char *function)
{
	/* INSERT ... VALUES (paxos_session()) has locked no row yet, and what it waits for is short */
	paxos_api_begin_wait(function);
	if (!paxos_capture_is_empty())
		refuse_to_wait(function);
	need_keepers();
}

static void
check_role(int64 id, Oid role)
{
	if (OidIsValid(role) ? has_privs_of_role(GetUserId(), role) : superuser())
		return;
	ereport(ERROR, (errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
					errmsg("permission denied for session %lld", (long long) id),
					errdetail("Another role has opened it.")));
}

static void session_over(int64 id) pg_attribute_noreturn();

static void
session_over(int64 id)
{
	ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
					errmsg("session %lld has ended", (long long) id),
					errdetail("Its locks and dependent rows are gone, or will be shortly."),
					errhint("Open another one.")));
}

void
paxos_session_refer_to(int64 session)
{
	PaxosSessionRow row;

	if (read_row(session, &row) == NULL)
		(void) paxos_wait_read_index(); /* another node may have opened it just now */
	if (paxos_session_row_lock(session, LockTupleKeyShare, LockWaitBlock, false) !=
			PAXOS_SESSION_LOCKED_ALIVE ||
		read_row(session, &row) == NULL)
		session_over(session);
	if (!paxos_session_skips_role_check(session))
		check_role(session, row.role);
}

/* ------------------------------------------------------------------
 * Commands
 * ------------------------------------------------------------------
 */

void
paxos_session_require(PaxosKeyedOp *op, int64 session)
{
	PaxosSessionRow row;
	const char *role;

	paxos_row_key(op, PAXOS_SESSION_ID, paxos_row_int(session));
	paxos_row_where(op, PAXOS_SESSION_ENDED, "");
	if (paxos_session_is_own(session))
	{
		paxos_row_where(op, PAXOS_SESSION_CONNECTION, "t");
		return;
	}
	role = read_row(session, &row);
	if (role != NULL)
		check_role(session, row.role); /* the node may have caught up since the caller's check */
	paxos_row_where(op, PAXOS_SESSION_ROLE,
					role != NULL ? role : GetUserNameFromId(GetUserId(), false));
}

/* Whoever keeps a session has a row there: its beat is a condition of others. */
static void
need_keeper(PaxosTxn *txn)
{
	PaxosKeyedOp *op = paxos_row_op(&txn->then_ops, PAXOS_VERB_INSERT, PAXOS_KEEPER_TABLE_ID);
	char *self = paxos_row_int(paxos_shared->node_id);

	paxos_row_key(op, PAXOS_KEEPER_NODE, self);
	paxos_row_value(op, PAXOS_KEEPER_NODE, self);
	paxos_row_value(op, PAXOS_KEEPER_BEAT, "0");
}

typedef void (*Submit)(const PaxosTxn *txn, PaxosCommandResult *result);

/* The call has outlasted its reservation, and others have taken the room.  Nobody would know this session's number, and it would take the next room. */
static void
close_unknown(const PaxosSessionRow *row)
{
	PaxosTxn txn = {0};
	PaxosCommandResult result;
	PaxosKeyedOp *op = paxos_row_op(&txn.then_ops, PAXOS_VERB_UPDATE, PAXOS_SESSION_TABLE_ID);

	paxos_session_require(op, row->id);
	paxos_row_set(op, PAXOS_SESSION_ENDED, PAXOS_SET_ASSIGN, "closed");
	paxos_row_submit(&txn, &result);
	paxos_wake_keeper();
}

/* False: there is one with this number, or was. */
static bool
insert_row(const PaxosSessionRow *row, const char *label, Submit submit)
{
	px_usec sent_us = paxos_now_us();
	PaxosTxn txn = {0};
	PaxosCommandResult result;
	PaxosKeyedOp *op;

	need_keeper(&txn);
	op = paxos_row_op(&txn.then_ops, PAXOS_VERB_INSERT, PAXOS_SESSION_TABLE_ID);
	paxos_row_key(op, PAXOS_SESSION_ID, paxos_row_int(row->id));
	paxos_row_value(op, PAXOS_SESSION_ID, paxos_row_int(row->id));
	paxos_row_value(op, PAXOS_SESSION_ENDED, "");
	paxos_row_value(op, PAXOS_SESSION_NODE, paxos_row_int(row->node));
	paxos_row_value(op, PAXOS_SESSION_KEPT, paxos_row_int(row->kept));
	paxos_row_value(op, PAXOS_SESSION_CONNECTION, row->connection ? "t" : "f");
	paxos_row_value(op, PAXOS_SESSION_TTL_MS, paxos_row_int((int64) (row->ttl_us / 1000)));
	paxos_row_value(op, PAXOS_SESSION_ROLE, GetUserNameFromId(row->role, false));
	paxos_row_value(op, PAXOS_SESSION_LABEL, label);
	submit(&txn, &result);
	if (!result.parts[1].applied)
		return false;
	if (!paxos_kept_note(row, sent_us, true))
	{
		if (!row->connection && row->kept == 0) /* see first_move_count() */
			close_unknown(row);
		paxos_kept_refuse(row);
	}
	return true;
}

/* This node becomes its keeper, again perhaps. */
static void
take_over(int64 id)
{
	px_usec sent_us = paxos_now_us();
	PaxosTxn txn = {0};
	PaxosCommandResult result;
	PaxosSessionRow row;
	PaxosKeyedOp *op;

	need_keeper(&txn);
	op = paxos_row_op(&txn.then_ops, PAXOS_VERB_UPDATE, PAXOS_SESSION_TABLE_ID);
	paxos_session_require(op, id);
	paxos_row_set(op, PAXOS_SESSION_NODE, PAXOS_SET_ASSIGN, paxos_row_int(paxos_shared->node_id));
	paxos_row_set(op, PAXOS_SESSION_KEPT, PAXOS_SET_ADD, "1");
	paxos_row_submit(&txn, &result);
	if (!result.parts[1].applied)
		session_over(id);

	/* Others may have ended it or taken it over since: then there is nothing to vouch for. */
	if (read_row(id, &row) && !row.ended && row.node == paxos_shared->node_id &&
		!paxos_kept_note(&row, sent_us, false))
		paxos_kept_refuse(&row);
}

/* ------------------------------------------------------------------
 * A connection's own sessions
 * ------------------------------------------------------------------
 */

bool
paxos_session_is_own(int64 session)
{
	return session != 0 && (session == own || session == own_for_locks);
}

/* If this connection has lost a session, another role may have opened one with its number. */
static bool
find_kept(int64 session, bool heard, PaxosKept *kept)
{
	return paxos_kept_find(session, heard, kept) &&
		   (kept->s.connection || !paxos_session_is_own(session));
}

bool
paxos_session_skips_role_check(int64 session)
{
	return paxos_session_is_own(session) && !InSecurityRestrictedOperation();
}

static void
discard(int64 *which)
{
	if (*which != 0)
		paxos_kept_disconnect(*which);
	*which = 0;
}

void
paxos_session_discard(void)
{
	discard(&own);
}

void
paxos_session_discard_locks(void)
{
	discard(&own_for_locks);
}

static void
at_exit(void)
{
	/* an error may have thrown us out of a locked section */
	LWLockReleaseAll();
	discard(&own);
	discard(&own_for_locks);
}

/*
 * A client whose machine has gone closes no connection.  Unless somebody has decided about keepalives it
 * is noticed within two thirds of a time to live.
 */
static void
look_after_client(px_usec ttl_us)
{
	int third = (int) Max(ttl_us / 3000000, 1);

	if (MyProcPort == NULL)
		return;
	if (tcp_keepalives_idle == 0)
		(void) pq_setkeepalivesidle(third, (struct Port *) MyProcPort);
	if (tcp_keepalives_interval == 0)
		(void) pq_setkeepalivesinterval(Max(third / 3, 1), (struct Port *) MyProcPort);
	if (tcp_keepalives_count == 0)
		(void) pq_setkeepalivescount(3, (struct Port *) MyProcPort);
}

/* 62 bits by chance: no two are alike, wherever they are drawn. */
static int64
new_number(void)
{
	uint64 number;

	do
	{
		if (!pg_strong_random(&number, sizeof(number)))
			ereport(ERROR,
					(errcode(ERRCODE_INTERNAL_ERROR), errmsg("could not generate random values")));
		number >>= 2;
	} while (number == 0);
	return (int64) number;
}

/*
 * A number that a client has chosen may have been used before, even on this node.  Keepers tell sessions apart by
 * their count of moves, in their memory and in the commands that end them.  So that count begins at random: far
 * from zero, where those of other sessions begin, and from the end of its range.
 */
static int32
first_move_count(void)
{
	return (int32) ((1 << 29) + new_number() % (1 << 29));
}

static void
need_privilege(void)
{
	Oid relid = paxos_table_relid(PAXOS_SESSION_TABLE_ID);
	AclResult allowed = pg_class_aclcheck(relid, GetUserId(), ACL_INSERT);

	if (allowed != ACLCHECK_OK)
		aclcheck_error(allowed, OBJECT_TABLE, get_rel_name(relid));
}

/* A role that gives sessions up faster than the keeper ends them would take the entries of all connections. */
static void
wait_for_backlog(const PaxosSessionRow *row, Oid login)
{
	px_usec until =
		paxos_now_us() + px_max64(KEEPER_WITHIN_US, (px_usec) paxos_statement_timeout_ms * 1000);

	/* The keeper knows only the owner of a session that it finds in the table. */
	while (paxos_kept_has_backlog(login) ||
		   (row->role != login && paxos_kept_has_backlog(row->role)))
	{
		if (paxos_statement_timeout_ms != 0 && paxos_now_us() > until)
			paxos_kept_refuse(row);
		PAXOS_SLEEP(LOOK_MS, "PaxosLock");
	}
}

/* Autovacuum and some background workers do not log in. */
static Oid
login_role(void)
{
	return OidIsValid(MyProc->roleId) ? MyProc->roleId : GetSessionUserId();
}

/*
 * Whoever has the privileges of a session's role can close it, which terminates the connection.  Advisory locks
 * are taken under any role, so theirs is the one that has logged in, as for pg_terminate_backend().  The other
 * session outlives the function that opens it, too, so it does not belong to the owner of a SECURITY DEFINER one.
 */
static int64
open_connections(int64 *which, px_usec ttl_us, const char *label, bool disconnects, Submit submit)
{
	PaxosSessionRow row = {.id = new_number(),
						   .node = paxos_shared->node_id,
						   .connection = true,
						   .ttl_us = ttl_us,
						   .role = which == &own_for_locks ? login_role() : GetOuterUserId()};

	paxos_deadline_prepare();
	PAXOS_ONCE(paxos_at_early_exit(at_exit));
	look_after_client(ttl_us);
	wait_for_backlog(&row, login_role());
	paxos_kept_begin(&row, login_role(), disconnects);
	*which = row.id;
	PG_TRY();
	{
		(void) insert_row(&row, label, submit);
	}
	PG_CATCH();
	{
		/* if it is there nevertheless, the keeper finds it without a connection */
		discard(which);
		PG_RE_THROW();
	}
	PG_END_TRY();
	return *which;
}

static int64
open_own(px_usec ttl_us)
{
	PreventCommandIfParallelMode("paxos_session()");
	if (InSecurityRestrictedOperation())
		ereport(ERROR, (errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
						errmsg("cannot open the session of a connection within "
							   "security-restricted operation")));
	need_privilege();
	begin_command("paxos_session()");
	return open_connections(&own, ttl_us, NULL, paxos_session_loss == PAXOS_LOSS_DISCONNECT,
							paxos_row_submit);
}

/* ------------------------------------------------------------------
 * For whoever acts in the name of a session
 * ------------------------------------------------------------------
 */

int64
paxos_session_use(bool named, int64 session)
{
	PaxosKept kept;
	PaxosSessionRow row;

	paxos_require_database();
	if (!named && own == 0)
		return open_own((px_usec) paxos_session_ttl_ms * 1000);
	if (!named)
		session = own;
	if (find_kept(session, false, &kept))
	{
		if (!paxos_session_skips_role_check(session))
			check_role(session, kept.role);
		if (find_kept(session, true, &kept))
			return session;
	}
	if (paxos_session_is_own(session))
	{
		discard(session == own ? &own : &own_for_locks);
		session_over(session);
	}

	/* Not kept here.  It may have been opened elsewhere a moment ago. */
	begin_command("a function that names a session");
	if (!read_row(session, &row))
	{
		(void) paxos_wait_read_index();
		if (!read_row(session, &row))
			session_over(session);
	}
	check_role(session, row.role);
	if (row.ended)
		session_over(session);
	if (row.connection)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("session %lld belongs to a connection to node %d", (long long) session,
						paxos_shown_id(row.node)),
				 errhint("Use paxos_session_open() for a session that several nodes can use.")));
	paxos_kept_reserve(&row);
	take_over(session);
	return session;
}

/* The lease outlasts maintenance, whose code belongs to the owner of a table and can have changed the setting. */
static px_usec
ttl_for_locks(void)
{
	int ms = paxos_session_ttl_ms;

	if (InSecurityRestrictedOperation())
		ms = ((const struct config_int *) paxos_setting_record("paxos.session_ttl"))->reset_val;
	return (px_usec) ms * 1000;
}

int64
paxos_session_for_locks(bool holds)
{
	PaxosKept kept;

	if (own_for_locks != 0 && !find_kept(own_for_locks, true, &kept))
	{
		if (holds)
			ereport(FATAL, (errcode(ERRCODE_ADMIN_SHUTDOWN),
							errmsg("terminating connection because it has lost its advisory locks"),
							errdetail("This node could not renew its lease in time.")));
		discard(&own_for_locks);
	}
	if (own_for_locks == 0)
	{
		need_keepers();
		(void) open_connections(&own_for_locks, ttl_for_locks(),
								psprintf("advisory locks of process %d", MyProcPid), false,
								paxos_row_submit_part);
	}
	return own_for_locks;
}

bool
paxos_session_locks_have_other_ttl(void)
{
	PaxosKept kept;

	return own_for_locks != 0 && find_kept(own_for_locks, false, &kept) &&
		   kept.s.ttl_us != ttl_for_locks();
}

void
paxos_session_holds_locks(bool holds)
{
	if (own_for_locks != 0)
		paxos_kept_needed(own_for_locks, holds);
}

px_usec
paxos_session_left(int64 session)
{
	PaxosKept kept;

	return find_kept(session, false, &kept) ? px_kept_left(&kept.s, paxos_now_us()) : 0;
}

/* What waits here speaks for its client, which may have gone without a word. */
px_usec
paxos_session_waits(int64 session)
{
	static int64 looked_after = 0;
	bool there = MyProcPort == NULL || pq_check_connection();
	PaxosKept kept;

	if (!there)
		ClientConnectionLost = InterruptPending = true;
	else if (session != own_for_locks) /* leases/advisory.c replaces that one when it has ended */
		(void) paxos_session_use(true, session);
	if (session != looked_after && paxos_kept_find(session, false, &kept))
	{
		look_after_client(kept.s.ttl_us);
		looked_after = session;
	}
	return paxos_session_left(session);
}

/* ------------------------------------------------------------------
 * SQL
 * ------------------------------------------------------------------
 */

static px_usec
ttl_argument(FunctionCallInfo fcinfo, int arg)
{
	const Interval *ttl;
	px_usec us;

	if (PG_ARGISNULL(arg))
		return (px_usec) paxos_session_ttl_ms * 1000;
	ttl = PG_GETARG_INTERVAL_P(arg);
	us = ttl->month == 0 && ttl->day >= 0 && ttl->day <= 1 && ttl->time >= 0 &&
				 ttl->time <= (int64) MOST_TTL_US
			 ? (px_usec) ttl->time + ttl->day * MOST_TTL_US
			 : 0;
	if (us < LEAST_TTL_US || us > MOST_TTL_US)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("the time to live of a session must be between 2 seconds and 1 day")));
	return us / 1000 * 1000;
}

/* paxos_session(ttl interval) */
Datum
paxos_session(PG_FUNCTION_ARGS)
{
	px_usec ttl_us = ttl_argument(fcinfo, 0);

	paxos_require_database();
	PG_RETURN_INT64(own == 0 ? open_own(ttl_us) : paxos_session_use(false, 0));
}

/* paxos_session_open(ttl interval, label text, session bigint) */
Datum
paxos_session_open(PG_FUNCTION_ARGS)
{
	PaxosSessionRow row = {.id = PG_ARGISNULL(2) ? new_number() : PG_GETARG_INT64(2),
						   .kept = PG_ARGISNULL(2) ? 0 : first_move_count(),
						   .ttl_us = ttl_argument(fcinfo, 0),
						   .role = GetUserId()};
	char *label = PG_ARGISNULL(1) ? NULL : paxos_api_cstring(PG_GETARG_TEXT_PP(1));

	if (row.id <= 0)
		ereport(ERROR, (errcode(ERRCODE_INVALID_PARAMETER_VALUE),
						errmsg("the number of a session must be positive")));
	paxos_require_database();
	need_privilege();
	begin_command("paxos_session_open()");
	paxos_kept_reserve(&row);
	row.node = paxos_shared->node_id;
	if (!insert_row(&row, label, paxos_row_submit))
		(void) paxos_session_use(true, row.id); /* the call is repeated, perhaps on another node */
	PG_RETURN_INT64(row.id);
}

static Datum
left_as_interval(int64 session)
{
	Interval *left = palloc0(sizeof(Interval));

	left->time = (int64) paxos_session_left(session);
	return IntervalPGetDatum(left);
}

/* paxos_session_keep(session bigint) */
Datum
paxos_session_keep(PG_FUNCTION_ARGS)
{
	paxos_require_argument(fcinfo, 0, "session");
	return left_as_interval(paxos_session_use(true, PG_GETARG_INT64(0)));
}

/* The result of paxos.session_vouched() shows these columns. */
static bool
may_see_vouched(void)
{
	static const AttrNumber shown[] = {PAXOS_SESSION_ID, PAXOS_SESSION_NODE, PAXOS_SESSION_TTL_MS};
	Oid relid = paxos_internal_relid("session");

	if (pg_class_aclcheck(relid, GetUserId(), ACL_SELECT) == ACLCHECK_OK)
		return true;
	for (int i = 0; i < lengthof(shown); i++)
	{
		if (pg_attribute_aclcheck(relid, shown[i], GetUserId(), ACL_SELECT) != ACLCHECK_OK)
			return false;
	}
	return true;
}

/* paxos.session_vouched(session bigint): no sign of life; null if another node keeps it */
Datum
paxos_session_vouched(PG_FUNCTION_ARGS)
{
	PaxosKept kept;

	paxos_require_database();
	if (!may_see_vouched() || !paxos_kept_find(PG_GETARG_INT64(0), false, &kept))
		PG_RETURN_NULL();
	return left_as_interval(PG_GETARG_INT64(0));
}

static void
leave_to_keeper(int code, Datum arg)
{
	const PaxosSessionRow *row = (const PaxosSessionRow *) DatumGetPointer(arg);

	if (row->connection && !row->ended && row->node == paxos_shared->node_id)
		paxos_kept_abandon(row, login_role());
}

/* paxos_session_close(session bigint) */
Datum
paxos_session_close(PG_FUNCTION_ARGS)
{
	int64 session = PG_ARGISNULL(0) ? own : PG_GETARG_INT64(0);
	PaxosTxn txn = {0};
	PaxosCommandResult result;
	PaxosSessionRow row;
	PaxosKeyedOp *op;
	bool by_client;
	bool had_connection;

	paxos_require_database();
	if (session == 0)
		PG_RETURN_BOOL(false);
	if (session == own_for_locks)
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("session %lld has the advisory locks of this connection",
							   (long long) session),
						errhint("Release them with pg_advisory_unlock_all().")));
	begin_command("paxos_session_close()");
	if (!read_row(session, &row))
	{
		(void) paxos_wait_read_index();
		if (!read_row(session, &row))
			PG_RETURN_BOOL(false);
	}
	if (session == own && !row.connection) /* see find_kept() */
	{
		discard(&own);
		PG_RETURN_BOOL(false);
	}
	if (!paxos_session_skips_role_check(session))
		check_role(session, row.role);

	/* Another role's word says nothing of what the client is doing. */
	by_client = session == own || row.role == GetUserId() || row.role == GetSessionUserId();

	op = paxos_row_op(&txn.then_ops, PAXOS_VERB_UPDATE, PAXOS_SESSION_TABLE_ID);
	paxos_session_require(op, session);
	paxos_row_set(op, PAXOS_SESSION_ENDED, PAXOS_SET_ASSIGN, by_client ? "closed" : "killed");
	paxos_row_set(op, PAXOS_SESSION_NODE, PAXOS_SET_ASSIGN, paxos_row_int(paxos_shared->node_id));

	/* Before anybody can take its locks nobody here relies on it any more. */
	paxos_kept_closing(session);
	had_connection = row.connection && paxos_kept_remove(session);
	if (session == own)
		own = 0;
	paxos_queue_attach(); /* its exit callback must be registered before ours */
	PG_ENSURE_ERROR_CLEANUP(leave_to_keeper, PointerGetDatum(&row));
	{
		paxos_row_submit(&txn, &result);
	}
	PG_END_ENSURE_ERROR_CLEANUP(leave_to_keeper, PointerGetDatum(&row));
	if (!row.connection && result.parts[0].applied)
		(void) paxos_kept_remove(session);
	paxos_wake_keeper();

	/* the keeper may have been quicker, when it saw the connection end */
	PG_RETURN_BOOL(result.parts[0].applied || had_connection);
}
