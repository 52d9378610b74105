/*
 * procedures.c
 *	  The acceptor as peers meet it: procedures paxos.prepare and paxos.accept,
 *	  functions paxos.pre_vote, paxos.hand_over and paxos.forward.
 *
 * Owns: what peers say and are told.  Not its business: how the acceptor changes, and what must be
 * durable before it answers (acceptor/transition.c).
 *
 * protocol.md §§ 2, 3, 4; architecture.md § 3 "Of the acceptor".
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "catalog/pg_type.h"
#include "executor/spi.h"
#include "funcapi.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"

#include "acceptor/accept.h"
#include "acceptor/accept_message.h"
#include "acceptor/caller.h"
#include "acceptor/forward.h"
#include "acceptor/lock.h"
#include "acceptor/log.h"
#include "acceptor/memory.h"
#include "acceptor/transition.h"
#include "base/shmem.h"
#include "base/sql_function.h"
#include "session/wait_state.h"

PG_FUNCTION_INFO_V1(paxos_sql_prepare);
PG_FUNCTION_INFO_V1(paxos_sql_accept);
PG_FUNCTION_INFO_V1(paxos_sql_pre_vote);
PG_FUNCTION_INFO_V1(paxos_sql_hand_over);
PG_FUNCTION_INFO_V1(paxos_sql_forward);

/*
 * ---- arguments ----
 *
 * Peers are trusted to follow the protocol, not to be free of bugs: nothing
 * they send may crash this server or change the state but by a legal
 * transition.
 */

static bool
arg_bool(FunctionCallInfo fcinfo, int n, const char *name)
{
	paxos_require_argument(fcinfo, n, name);
	return PG_GETARG_BOOL(n);
}

/*
 * ---- results ----
 *
 * A descriptor is made once per backend: CALL sets up its function anew each
 * time, so that there is no place in it to keep one.
 */
typedef struct ResultColumn
{
	const char *name;
	Oid type;
} ResultColumn;

static const ResultColumn promise_columns[] = {{"refusal", INT4OID},      {"promised", INT8OID},
											   {"chosen", INT8OID},       {"truncated", INT8OID},
											   {"last_slot", INT8OID},    {"slots", INT8ARRAYOID},
											   {"ballots", INT8ARRAYOID}, {"chosens", BOOLARRAYOID},
											   {"vals", BYTEAARRAYOID},   {"config", INT8OID}};

static const ResultColumn accepted_columns[] = {
	{"refusal", INT4OID}, {"promised", INT8OID}, {"stream_first", INT8OID}, {"next_slot", INT8OID},
	{"applied", INT8OID}, {"durable", INT8OID},  {"truncated", INT8OID},    {"config", INT8OID}};

static const ResultColumn prevote_columns[] = {{"refusal", INT4OID},
											   {"promised", INT8OID},
											   {"voter_chosen", INT8OID},
											   {"truncated", INT8OID},
											   {"config", INT8OID}};

static TupleDesc
result_descriptor(TupleDesc *cache, const ResultColumn *columns, int n)
{
	if (*cache == NULL)
	{
		MemoryContext old = MemoryContextSwitchTo(TopMemoryContext);
		TupleDesc desc = CreateTemplateTupleDesc(n);

		for (int i = 0; i < n; i++)
			TupleDescInitEntry(desc, i + 1, columns[i].name, columns[i].type, -1, 0);
		*cache = BlessTupleDesc(desc);
		MemoryContextSwitchTo(old);
	}
	return *cache;
}

static Datum
accepted_row(FunctionCallInfo fcinfo, const px_accepted *reply)
{
	static TupleDesc desc = NULL;
	Datum values[lengthof(accepted_columns)];
	bool nulls[lengthof(accepted_columns)] = {false};

	values[0] = Int32GetDatum(reply->refusal | (reply->watched ? PAXOS_ANSWER_WATCHED : 0));
	values[1] = Int64GetDatum((int64) reply->promised);
	values[2] = Int64GetDatum((int64) reply->first);
	values[3] = Int64GetDatum((int64) reply->next);
	values[4] = Int64GetDatum((int64) reply->applied);
	values[5] = Int64GetDatum((int64) reply->durable);
	values[6] = Int64GetDatum((int64) reply->truncated);
	values[7] = Int64GetDatum((int64) reply->config);
	return HeapTupleGetDatum(heap_form_tuple(
		result_descriptor(&desc, accepted_columns, lengthof(accepted_columns)), values, nulls));
}

static Datum
promise_row(const px_promise *reply, const px_entry *entries, int n, px_slot last)
{
	static TupleDesc desc = NULL;
	Datum values[lengthof(promise_columns)];
	bool nulls[lengthof(promise_columns)] = {false};
	Datum slots[PX_MAX_WINDOW];
	Datum ballots[PX_MAX_WINDOW];
	Datum chosens[PX_MAX_WINDOW];
	Datum vals[PX_MAX_WINDOW + 1];
	int n_vals = n;

	for (int i = 0; i < n; i++)
	{
		bytea *v = cstring_to_text_with_len((const char *) entries[i].value.data,
											(int) entries[i].value.len);

		slots[i] = Int64GetDatum((int64) entries[i].slot);
		ballots[i] = Int64GetDatum((int64) entries[i].ballot);
		chosens[i] = BoolGetDatum(entries[i].chosen);
		vals[i] = PointerGetDatum(v);
	}
	if (reply->leases.us != 0)
		vals[n_vals++] = PointerGetDatum(paxos_leases_write(reply->leases));
	values[0] = Int32GetDatum(reply->refusal);
	values[1] = Int64GetDatum((int64) reply->promised);
	values[2] = Int64GetDatum((int64) reply->chosen);
	values[3] = Int64GetDatum((int64) reply->truncated);
	values[4] = Int64GetDatum((int64) last);
	values[5] =
		PointerGetDatum(construct_array(slots, n, INT8OID, 8, FLOAT8PASSBYVAL, TYPALIGN_DOUBLE));
	values[6] =
		PointerGetDatum(construct_array(ballots, n, INT8OID, 8, FLOAT8PASSBYVAL, TYPALIGN_DOUBLE));
	values[7] = PointerGetDatum(construct_array(chosens, n, BOOLOID, 1, true, TYPALIGN_CHAR));
	values[8] = PointerGetDatum(construct_array(vals, n_vals, BYTEAOID, -1, false, TYPALIGN_INT));
	values[9] = Int64GetDatum((int64) reply->config);
	return HeapTupleGetDatum(heap_form_tuple(
		result_descriptor(&desc, promise_columns, lengthof(promise_columns)), values, nulls));
}

/*
 * ---- what peers call ----
 */

/*
 * The answer to a Prepare while this acceptor votes for nobody.  It does not say which
 * configuration is recorded here: a leader counts on that as on a vote, and lets servers
 * be switched off (§ 7), but with fsync off a crash can make this node forget it.
 */
static px_promise
not_voting(void)
{
	px_promise reply;
	px_acceptor a = paxos_acceptor_look();

	memset(&reply, 0, sizeof(reply));
	reply.refusal = PX_REFUSED_NOT_VOTING;
	reply.promised = a.promised;
	reply.chosen = a.chosen;
	reply.truncated = a.truncated;
	return reply;
}

/* Does any of these entries of the log fail its checksum? */
static bool
find_damaged(const px_entry *entries, int n)
{
	bool found = false;

	for (int i = 0; i < n; i++)
	{
		px_value_view view;

		if (!px_value_open(entries[i].value, &view))
		{
			paxos_log_damaged(entries[i].slot);
			found = true;
		}
	}
	return found;
}

/*
 * CALL paxos.prepare(cluster, version, sender, ballot, stream, w, handover, ...)
 */
Datum
paxos_sql_prepare(PG_FUNCTION_ARGS)
{
	MemoryContext caller = CurrentMemoryContext;
	px_node from;
	bool may_vote;
	px_prepare m;
	px_acceptor copy;
	px_entry entries[PX_MAX_WINDOW];
	int n = 0;
	px_slot last = 0;
	MemoryContext old;
	Datum row;

	from = paxos_peer_check_asker(fcinfo, &may_vote);
	memset(&m, 0, sizeof(m));
	m.from = from;
	m.ballot = paxos_check_own_ballot(paxos_arg_u64(fcinfo, 3, "ballot"), from);
	m.stream = paxos_arg_u64(fcinfo, 4, "stream");
	m.w = paxos_arg_u64(fcinfo, 5, "w");
	m.handover = paxos_check_ballot(paxos_arg_u64(fcinfo, 6, "handover"), "handover");
	if (m.stream == 0)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE), errmsg("stream must be positive")));
	paxos_require_nonatomic(fcinfo);

	if (!may_vote)
	{
		px_promise reply = not_voting();

		paxos_trace_message("prepare", from, m.ballot, m.stream, m.w, reply.refusal);
		return promise_row(&reply, NULL, 0, 0);
	}

	/* Its own acceptor promised this ballot before we heard of it. */
	if (from != paxos_shared->node_id)
		paxos_peer_memory_note(from, m.ballot, 0);

	paxos_number_this_connection();
	SPI_connect_ext(SPI_OPT_NONATOMIC);
	paxos_acceptor_lock_acquire();
	paxos_push_fresh_snapshot();
	old = MemoryContextSwitchTo(caller); /* outlives the commit */
	n = paxos_log_above(m.w, PX_MAX_WINDOW, entries, &last);
	MemoryContextSwitchTo(old);

	/*
	 * A promise that leaves out a value, or reports another, lets the new leader
	 * propose something else where this one may have been chosen.  What was
	 * accepted here cannot be told any more, so nothing is promised until
	 * another member has said what was chosen in that slot (protocol.md § 4).
	 */
	if (find_damaged(entries, n))
	{
		paxos_staged.reply.promise = not_voting();
		PopActiveSnapshot();
		SPI_commit();
		paxos_trace_message("prepare", from, m.ballot, m.stream, m.w, PX_REFUSED_NOT_VOTING);
		old = MemoryContextSwitchTo(caller);
		row = promise_row(&paxos_staged.reply.promise, NULL, 0, 0);
		MemoryContextSwitchTo(old);
		SPI_finish();
		return row;
	}

	paxos_staged.m.prepare = m;
	paxos_staged.now = paxos_now_us();
	paxos_staged.owner = paxos_my_owner;
	paxos_staged.kind = PAXOS_TO_PREPARE;
	copy = paxos_transition_stage();
	if (paxos_staged.reply.promise.refusal == PX_REFUSED_NOT)
		paxos_transition_write_row(&copy);
	else
	{
		n = 0;
		last = 0;
	}
	PopActiveSnapshot();
	if (paxos_staged.todo.persist_state)
		paxos_commit_locally();
	SPI_commit(); /* publishes, and gives the lock back */
	paxos_trace_message("prepare", from, m.ballot, m.stream, m.w,
						paxos_staged.reply.promise.refusal);

	old = MemoryContextSwitchTo(caller);
	row = promise_row(&paxos_staged.reply.promise, entries, n, last);
	MemoryContextSwitchTo(old);
	SPI_finish();
	return row;
}

/*
 * CALL paxos.accept(cluster, version, sender, ballot, stream, first_slot, vals,
 *		chosen, sent_at, lease_us, lease_readable, truncatable,
 *		read_incarnation, read_seq, read_index, ...)
 *
 * A member of 1.4 calls this until it has prepared paxos.accept_slots() (acceptor/accept.c).
 */
Datum
paxos_sql_accept(PG_FUNCTION_ARGS)
{
	bool may_vote;
	px_accept m;
	px_bytes values[PX_MAX_WINDOW];
	px_accepted reply;

	memset(&m, 0, sizeof(m));
	m.from = paxos_peer_check_asker(fcinfo, &may_vote);
	m.ballot = paxos_arg_u64(fcinfo, 3, "ballot");
	m.stream = paxos_arg_u64(fcinfo, 4, "stream");
	m.first = paxos_arg_u64(fcinfo, 5, "first_slot");
	m.n_values = (uint16_t) paxos_arg_bytes_array(fcinfo, 6, "vals", PX_MAX_WINDOW,
												  PX_MAX_VALUE_BYTES, values);
	m.values = values;
	m.chosen = paxos_arg_u64(fcinfo, 7, "chosen");
	m.sent_at = paxos_arg_u64(fcinfo, 8, "sent_at");
	m.lease_us = paxos_arg_u64(fcinfo, 9, "lease_us");
	m.lease_readable = arg_bool(fcinfo, 10, "lease_readable");
	m.truncatable = paxos_arg_u64(fcinfo, 11, "truncatable");
	m.read.incarnation = paxos_arg_u64(fcinfo, 12, "read_incarnation");
	m.read.seq = paxos_arg_u64(fcinfo, 13, "read_seq");
	m.read.index = paxos_arg_u64(fcinfo, 14, "read_index");
	paxos_require_nonatomic(fcinfo);
	paxos_accept(&m, may_vote, false, &reply);
	return accepted_row(fcinfo, &reply);
}

/*
 * SELECT paxos.pre_vote(cluster, version, sender, chosen)
 */
Datum
paxos_sql_pre_vote(PG_FUNCTION_ARGS)
{
	static TupleDesc desc = NULL;
	bool may_vote;
	px_prevote m;
	px_acceptor a;
	px_prevote_reply reply;
	Datum values[lengthof(prevote_columns)];
	bool nulls[lengthof(prevote_columns)] = {false};

	m.from = paxos_peer_check_asker(fcinfo, &may_vote);
	m.chosen = paxos_arg_u64(fcinfo, 3, "chosen");
	a = paxos_acceptor_look();
	px_acceptor_prevote(&a, &m, paxos_now_us(), &reply);
	if (!may_vote && reply.refusal != PX_REFUSED_REMOVED)
	{
		reply.refusal = PX_REFUSED_NOT_VOTING;
		reply.config = 0;
	}
	paxos_trace_message("pre-vote", m.from, 0, 0, m.chosen, reply.refusal);

	values[0] = Int32GetDatum(reply.refusal);
	values[1] = Int64GetDatum((int64) reply.promised);
	values[2] = Int64GetDatum((int64) reply.chosen);
	values[3] = Int64GetDatum((int64) reply.truncated);
	values[4] = Int64GetDatum((int64) reply.config);
	PG_RETURN_DATUM(HeapTupleGetDatum(heap_form_tuple(
		result_descriptor(&desc, prevote_columns, lengthof(prevote_columns)), values, nulls)));
}

/*
 * SELECT paxos.hand_over(cluster, version, sender, ballot): true if taken.
 */
Datum
paxos_sql_hand_over(PG_FUNCTION_ARGS)
{
	bool may_vote;
	px_handover m;
	bool taken = false;

	memset(&m, 0, sizeof(m));
	m.from = paxos_peer_check_asker(fcinfo, &may_vote);
	m.ballot = paxos_check_own_ballot(paxos_arg_u64(fcinfo, 3, "ballot"), m.from);
	LWLockAcquire(paxos_identity_lock, LW_SHARED);
	m.to = paxos_shared->node_id;
	LWLockRelease(paxos_identity_lock);

	if (may_vote)
	{
		LWLockAcquire(paxos_acceptor_lock, LW_EXCLUSIVE);
		taken = px_acceptor_handover(&paxos_shared->acceptor, &m, m.to, paxos_now_us());
		LWLockRelease(paxos_acceptor_lock);
	}
	if (taken)
		paxos_wake_proposer();
	paxos_trace_message("hand-over", m.from, m.ballot, 0, 0,
						taken      ? PX_REFUSED_NOT
						: may_vote ? PX_REFUSED_BALLOT
								   : PX_REFUSED_NOT_VOTING);
	PG_RETURN_BOOL(taken);
}

/*
 * SELECT paxos.forward(cluster, version, sender, incarnation, resend, batches,
 *		read_seq): does this node lead?
 *
 * A member of 1.4 calls this until it has prepared paxos.forward_batches() (acceptor/forward.c).
 */
Datum
paxos_sql_forward(PG_FUNCTION_ARGS)
{
	px_forward m;
	px_bytes batches[PX_MAX_OUTBOX];

	memset(&m, 0, sizeof(m));
	m.from = paxos_peer_check(fcinfo, NULL);
	m.incarnation = paxos_arg_u64(fcinfo, 3, "incarnation");
	m.resend = arg_bool(fcinfo, 4, "resend");
	m.n_batches = (uint16_t) paxos_arg_bytes_array(fcinfo, 5, "batches", PX_MAX_OUTBOX,
												   PX_MAX_BATCH_BYTES, batches);
	m.batches = batches;
	m.read_seq = paxos_arg_u64(fcinfo, 6, "read_seq");
	PG_RETURN_BOOL(paxos_forward(&m));
}
