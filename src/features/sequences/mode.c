/*
 * mode.c
 *	  How sequences become ordered or interleaved.
 *
 * The mode is a replicated property of a sequence.  paxos.sequences only chooses it for new sequences, so
 * sessions with different settings draw from the same counter.
 *
 * An interleaved sequence becomes ordered in two steps.  At the slot of the change, each node stops drawing
 * its own numbers.  Then every member is asked how far it had come, and the sequence starts after the
 * furthest.  No member can be left out, since it may have drawn numbers that are in no row yet.  If the
 * second step fails or is late, nextval() does it.
 *
 * State: the transaction's id and command after the last change of a mode.
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/pg_class.h"
#include "catalog/pg_sequence.h"
#include "fmgr.h"
#include "miscadmin.h"
#include "tcop/utility.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/resowner.h"
#include "utils/snapmgr.h"

#include "acceptor/caller.h"
#include "acceptor/configuration.h"
#include "base/catalog_scan.h"
#include "base/compat.h"
#include "base/error.h"
#include "base/flag.h"
#include "base/require.h"
#include "base/settings.h"
#include "ddl/catalog/object_use.h"
#include "ddl/origin/retry.h"
#include "ddl/origin/transaction.h"
#include "net/connection.h"
#include "sequences/catalog.h"
#include "sequences/deparse.h"
#include "sequences/mode.h"
#include "sequences/nextval.h"
#include "sequences/ordered_apply.h"
#include "sequences/ordered_deparse.h"
#include "session/wait.h"
#include "tables/object.h"
#include "tables/table.h"
#include "writeset/propose.h"

PG_FUNCTION_INFO_V1(paxos_sequence_mode);
PG_FUNCTION_INFO_V1(paxos_set_sequence_mode);
PG_FUNCTION_INFO_V1(paxos_sql_sequence_next);

static TransactionId changed_in_xid = InvalidTransactionId;
static CommandId changed_in_command = InvalidCommandId;

static bool all_members_answer(int elevel);

/* ------------------------------------------------------------------
 * New sequences
 * ------------------------------------------------------------------
 */

static void
add_seed(PaxosDdlOp *op)
{
	char **settings = palloc_array(char *, 2 * op->n_settings + 2);
	int n = 2 * op->n_settings;
	uint64 seed;

	if (!pg_strong_random(&seed, sizeof(seed)))
		ereport(ERROR,
				(errcode(ERRCODE_INTERNAL_ERROR), errmsg("could not generate random values")));
	for (int i = 0; i < n; i++)
		settings[i] = op->settings[i];
	settings[n] = PAXOS_ORDERED_SEED_SETTING;
	settings[n + 1] = psprintf(UINT64_FORMAT, seed | 1);
	op->settings = settings;
	op->n_settings++;
}

void
paxos_sequence_mode_of_new(PaxosDdlOp *op)
{
	bool alters = op->kind == PAXOS_DDL_ALTER || op->kind == PAXOS_DDL_ALTER_KEYS;

	/* A replicated sequence that is given to a column keeps its mode. */
	if (paxos_sequences == PAXOS_SEQUENCES_ORDERED && paxos_ordered_seed_of(op) == 0 &&
		(op->kind == PAXOS_DDL_CREATE_TABLE || op->kind == PAXOS_DDL_CREATE_OBJECT ||
		 (alters && (op->flags & PAXOS_DDL_REPLACE) == 0)))
		add_seed(op);
}

/* The step names only the sequence's id.  Its lock keeps other DDL away. */
void
paxos_sequence_publish_positions(void)
{
	ListCell *lc;

	foreach (lc, paxos_ordered_to_publish())
	{
		const PaxosOrdered *sequence = lfirst(lc);
		PaxosDdlOp op = {.kind = PAXOS_DDL_RAISE, .schema = "", .owner = ""};
		px_usec waited_us = 0;

		op.sql =
			paxos_deparse_ordered_restart(sequence->id, paxos_sequence_position(sequence->relid));
		PushActiveSnapshot(GetTransactionSnapshot());
		if (!paxos_ddl_define(&op, &waited_us))
			elog(ERROR, "could not add the position of sequence %u to the write set",
				 sequence->relid);
		PopActiveSnapshot();
	}
}

/* ------------------------------------------------------------------
 * Changing the mode
 * ------------------------------------------------------------------
 */

static bool
is_replicated(Oid relid)
{
	return get_rel_relkind(relid) == RELKIND_SEQUENCE &&
		   (paxos_ddl_is_known(relid) || paxos_object_id(RelationRelationId, relid) != 0);
}

/* Each node has rounded START of a column's interleaved sequence up to a number of its own. */
static int64
common_start(Oid relid)
{
	FormData_pg_sequence s = paxos_sequence_options(relid);

	return OidIsValid(paxos_consensus_owner(relid)) &&
				   (uint64) s.seqstart - (uint64) s.seqmin < PAXOS_SEQUENCE_STEP
			   ? s.seqmin
			   : s.seqstart;
}

static PaxosDdlOp
command_for(Oid relid, bool ordered)
{
	Oid table = paxos_consensus_owner(relid);
	PaxosDdlOp op = {.owner = GetUserNameFromId(paxos_ddl_owner_of(relid), false)};

	if (OidIsValid(table))
	{
		op.kind = PAXOS_DDL_ALTER;
		op.schema = paxos_schema_of(table);
		paxos_object_need_table(&op, paxos_table_id(table));
	}
	else
	{
		ObjectAddress object;

		ObjectAddressSet(object, RelationRelationId, relid);
		op.kind = PAXOS_DDL_ALTER_OBJECT;
		op.schema = paxos_object_name(&object);
		paxos_object_need(&op, paxos_object_id(RelationRelationId, relid));
	}
	op.sql = paxos_deparse_sequence_mode(relid, ordered, common_start(relid));
	if (ordered)
		add_seed(&op);
	return op;
}

static void
report_not_interleavable(int elevel, Oid relid)
{
	ereport(elevel,
			(errcode(elevel >= ERROR ? ERRCODE_FEATURE_NOT_SUPPORTED : ERRCODE_WARNING),
			 errmsg("sequence \"%s\" cannot be interleaved", paxos_relation_name(relid)),
			 errdetail("An interleaved sequence cannot have CYCLE or a small range, and that of a "
					   "column must have INCREMENT 1."),
			 errhint("Use ALTER SEQUENCE first.")));
}

static bool
submit_mode(Oid relid, bool ordered, bool uses_locks, int elevel)
{
	for (;;)
	{
		PaxosDdlOp op;
		bool done;

		CHECK_FOR_INTERRUPTS();
		AcceptInvalidationMessages();
		if (!is_replicated(relid) || paxos_is_ordered(relid) == ordered)
			return false;
		if (!ordered && !paxos_sequence_can_interleave(relid))
		{
			report_not_interleavable(elevel, relid);
			return false;
		}
		op = command_for(relid, ordered);
		op.uses_locks = uses_locks;

		/* From here on, a new owner makes the command fail. */
		AcceptInvalidationMessages();
		if (!is_replicated(relid))
			return false;
		if (!PaxosOwnsRelation(relid, GetUserId()))
			aclcheck_error(ACLCHECK_NOT_OWNER, OBJECT_SEQUENCE, paxos_relation_name(relid));
		PAXOS_WITH_FLAG(paxos_ddl_in_transaction, false, done = paxos_ddl_submit(&op));
		if (done)
			return true;
	}
}

/*
 * The command's locks on all nodes would keep the members from reading their positions.  The rollback of a subtransaction
 * releases them, and does not undo the command.
 */
static bool
set_mode(Oid relid, bool ordered, bool uses_locks, int elevel)
{
	MemoryContext context = CurrentMemoryContext;
	ResourceOwner owner = CurrentResourceOwner;
	ErrorData *volatile error = NULL;
	volatile bool changed = false;

	BeginInternalSubTransaction(NULL);
	MemoryContextSwitchTo(context);
	PG_TRY();
	{
		changed = submit_mode(relid, ordered, uses_locks, elevel);
	}
	PG_CATCH();
	{
		MemoryContextSwitchTo(context);
		error = CopyErrorData();
		FlushErrorState();
	}
	PG_END_TRY();
	RollbackAndReleaseCurrentSubTransaction();
	MemoryContextSwitchTo(context);
	CurrentResourceOwner = owner;
	if (error != NULL)
		ReThrowError(error);
	if (changed && ordered)
		paxos_ordered_find_start(relid);
	return changed;
}

/* The exclusive lock of an earlier change has given the transaction an id, without a write. */
static bool
has_written(void)
{
	TransactionId xid = GetTopTransactionIdIfAny();

	return TransactionIdIsValid(xid) &&
		   (xid != changed_in_xid || GetCurrentCommandId(false) != changed_in_command ||
			paxos_writeset_pending());
}

static void
check_may_change_mode(void)
{
	PreventCommandIfReadOnly("changing the mode of a sequence");
	PreventCommandDuringRecovery("changing the mode of a sequence");
	paxos_require_tables();
	if (IsTransactionBlock() || has_written())
		ereport(ERROR,
				(errcode(ERRCODE_ACTIVE_SQL_TRANSACTION),
				 errmsg("the mode of a sequence cannot be changed inside a transaction block"),
				 errdetail("The change would outlive a rollback.")));
}

bool
paxos_sequence_set_mode(Oid relid, bool ordered)
{
	bool changed;

	check_may_change_mode();
	if (ordered && !paxos_is_ordered(relid))
		(void) all_members_answer(ERROR);
	changed = set_mode(relid, ordered, true, ERROR);
	changed_in_xid = GetTopTransactionIdIfAny();
	changed_in_command = GetCurrentCommandId(false);
	return changed;
}

void
paxos_sequences_make_ordered(void)
{
	List *relids = NIL;
	ListCell *lc;

	foreach (lc, paxos_scan_all(SequenceRelationId, NULL))
	{
		Oid relid = ((Form_pg_sequence) lfirst_form(lc))->seqrelid;

		if (is_replicated(relid) && !paxos_is_ordered(relid))
			relids = lappend_oid(relids, relid);
	}
	if (relids != NIL && !all_members_answer(WARNING))
		return;
	foreach (lc, relids)
		(void) set_mode(lfirst_oid(lc), true, false, WARNING);
}

/* paxos_sequence_mode(regclass) */
Datum
paxos_sequence_mode(PG_FUNCTION_ARGS)
{
	Oid relid = PG_GETARG_OID(0);

	if (!is_replicated(relid))
		PG_RETURN_NULL();
	PG_RETURN_TEXT_P(cstring_to_text(paxos_is_ordered(relid) ? "ordered" : "interleaved"));
}

/* paxos_set_sequence_mode(regclass, text) */
Datum
paxos_set_sequence_mode(PG_FUNCTION_ARGS)
{
	Oid relid = PG_GETARG_OID(0);
	char *mode = text_to_cstring(PG_GETARG_TEXT_PP(1));
	char *name = paxos_relation_name(relid);

	if (strcmp(mode, "ordered") != 0 && strcmp(mode, "interleaved") != 0)
		ereport(ERROR, (errcode(ERRCODE_INVALID_PARAMETER_VALUE),
						errmsg("unrecognized sequence mode \"%s\"", mode),
						errhint("Valid modes are \"ordered\" and \"interleaved\".")));
	if (!is_replicated(relid))
		ereport(ERROR, (errcode(ERRCODE_WRONG_OBJECT_TYPE),
						errmsg("\"%s\" is not a replicated sequence", name)));
	if (!PaxosOwnsRelation(relid, GetUserId()))
		aclcheck_error(ACLCHECK_NOT_OWNER, OBJECT_SEQUENCE, name);
	PG_RETURN_BOOL(paxos_sequence_set_mode(relid, strcmp(mode, "ordered") == 0));
}

/* ------------------------------------------------------------------
 * The first number after a change to ordered
 * ------------------------------------------------------------------
 */

/*
 * paxos.sequence_next(cluster, version, sender, applied, id).  Null on a witness, and if the sequence is
 * gone; the sender's command then has no effect.
 */
Datum
paxos_sql_sequence_next(PG_FUNCTION_ARGS)
{
	PaxosOrdered sequence;

	(void) paxos_peer_check(fcinfo, NULL);
	if (paxos_witness)
		PG_RETURN_NULL();
	paxos_wait_applied(paxos_arg_u64(fcinfo, 3, "applied"));
	AcceptInvalidationMessages();
	if (!paxos_ordered_find_id(paxos_arg_u64(fcinfo, 4, "id"), &sequence))
		PG_RETURN_NULL();
	PG_RETURN_INT64(paxos_sequence_next(sequence.relid));
}

/* Returns false if the member does not answer.  A null leaves '*next' as it is. */
static bool
ask_for_next(const PaxosMember *member, const char *const *params, int n_params, int64 *next)
{
	char *error = NULL;
	PaxosConn *conn = paxos_conn_open_as(member->conninfo, PAXOS_STATEMENT_APPLICATION "sequence",
										 paxos_connect_timeout_ms, false, &error);
	PGresult *result = NULL;
	bool answered;

	if (conn != NULL)
		result =
			paxos_conn_exec(conn,
							"SELECT paxos.sequence_next($1::pg_catalog.uuid, $2::int, $3::int, "
							"$4::bigint, $5::bigint)",
							n_params, params, 0, 2 * paxos_connect_timeout_ms, &error);
	answered = PQresultStatus(result) == PGRES_TUPLES_OK && PQntuples(result) == 1;
	if (!answered)
		ereport(LOG_SERVER_ONLY,
				(errmsg("could not ask node \"%s\" about a sequence: %s", member->name,
						result != NULL ? PQresultErrorMessage(result) : error)));
	else if (!PQgetisnull(result, 0, 0))
		*next = strtoi64(PQgetvalue(result, 0, 0), NULL, 10);
	PQclear(result);
	paxos_conn_close(conn);
	return answered;
}

/* Moves '*furthest' to the furthest number of the other members.  Returns one that does not answer. */
static const PaxosMember *
ask_members(uint64 id, bool ascending, int64 *furthest)
{
	char *params[5];
	px_node self = paxos_caller_arguments(&params[0], &params[1], &params[2]);
	ListCell *lc;

	params[3] = psprintf(UINT64_FORMAT, paxos_wait_read_index());
	params[4] = psprintf(UINT64_FORMAT, id);
	foreach (lc, paxos_node_members())
	{
		const PaxosMember *member = lfirst(lc);
		int64 next = *furthest;

		if (member->node != self &&
			!ask_for_next(member, (const char *const *) params, lengthof(params), &next))
			return member;
		*furthest = ascending ? Max(*furthest, next) : Min(*furthest, next);
	}
	return NULL;
}

/* A sequence that became ordered now could not be used until the absent member is back. */
static bool
all_members_answer(int elevel)
{
	int64 ignored = 0;
	const PaxosMember *silent;

	silent = ask_members(0, true, &ignored);
	if (silent != NULL)
		ereport(
			elevel,
			(errcode(elevel >= ERROR ? ERRCODE_CANNOT_CONNECT_NOW : ERRCODE_WARNING),
			 errmsg("existing sequences cannot become ordered while node \"%s\" does not answer",
					silent->name),
			 errdetail("They must go on above the numbers that it has drawn."),
			 errhint("Start or remove that node, and repeat the call.")));
	return silent == NULL;
}

px_sequence_position
paxos_sequence_gather(const PaxosOrdered *sequence)
{
	int64 furthest = paxos_sequence_next(sequence->relid);
	const PaxosMember *silent =
		ask_members(sequence->id, sequence->state.options.increment > 0, &furthest);

	if (silent != NULL)
		ereport(ERROR,
				(errcode(ERRCODE_CANNOT_CONNECT_NOW),
				 errmsg("could not determine the next number of sequence \"%s\"",
						paxos_relation_name(sequence->relid)),
				 errdetail("The sequence has become ordered, and node \"%s\" does not say which "
						   "numbers it had drawn before.",
						   silent->name),
				 errhint("Start or remove that node, or set the position with setval().")));

	/* The last number of all may have been drawn. */
	return (px_sequence_position){furthest, furthest == PG_INT64_MAX || furthest == PG_INT64_MIN};
}
