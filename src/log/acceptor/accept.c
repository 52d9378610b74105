/*
 * accept.c
 *	  An Accept at this node's acceptor: what of it is stored, and when it is answered.
 *
 * Owns: procedure paxos.accept_slots(), which every write calls on every member, and what an Accept
 * is, however it has come.  Not its business: how it travels (acceptor/accept_message.c), and how the
 * acceptor changes (acceptor/transition.c).
 *
 * protocol.md § 4; architecture.md § 3 "Of the acceptor".
 */
#include "postgres.h"

#include <sys/statvfs.h>

#include "access/htup_details.h"
#include "catalog/pg_type.h"
#include "executor/spi.h"
#include "fmgr.h"
#include "funcapi.h"
#include "lib/stringinfo.h"
#include "libpq/pqformat.h"
#include "miscadmin.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"

#include "acceptor/accept.h"
#include "acceptor/accept_message.h"
#include "acceptor/caller.h"
#include "acceptor/direct_call.h"
#include "acceptor/journal.h"
#include "acceptor/lock.h"
#include "acceptor/log.h"
#include "acceptor/staleness.h"
#include "acceptor/transition.h"
#include "acceptor/vote.h"
#include "base/alarm.h"
#include "base/idle_node.h"
#include "base/shmem.h"
#include "base/sql_function.h"
#include "session/read_lease.h"
#include "session/wait_state.h"

PG_FUNCTION_INFO_V1(paxos_sql_accept_slots);

/* A log that has been written for so long without an error is in order again. */
#define LOG_MENDED_US UINT64CONST(10000000)

/* Room for a full journal. */
#define LEAST_FREE_BYTES (UINT64CONST(1024) * 1024)

static bool
failure_is_old(px_usec now)
{
	px_usec failed_at = pg_atomic_read_u64(&paxos_shared->log_failed_at_us);

	return failed_at != 0 && now >= failed_at + LOG_MENDED_US;
}

/* Slots have been written.  One that fits between two that do not says little. */
static void
log_written(px_usec now)
{
	if (!failure_is_old(now))
		return;
	pg_atomic_write_u64(&paxos_shared->log_failed_at_us, 0);
	(void) paxos_alarm_clear(PAXOS_ALARM_LOG, 0);
}

/*
 * In an idle cluster no write comes that would show it.  There it is enough that the log has all that is chosen, that the
 * journal could be moved to the table, and that the disk has room again.
 */
static void
heartbeat_taken(const px_accept *m, px_usec now)
{
	struct statvfs disk;

	if (failure_is_old(now) && paxos_acceptor_look().chosen >= m->chosen &&
		paxos_journal_idle_at() == 0 && statvfs(DatabasePath, &disk) == 0 &&
		(disk.f_blocks == 0 || (uint64) disk.f_bavail * disk.f_frsize >= LEAST_FREE_BYTES))
		log_written(now);
}

/* PostgreSQL has no SQLSTATE of its own for a quota, or for a file that may not grow. */
static bool
is_of_machine(const ErrorData *edata)
{
	int class = ERRCODE_TO_CATEGORY(edata->sqlerrcode);
	int why = edata->saved_errno;

	return class == ERRCODE_INSUFFICIENT_RESOURCES || class == ERRCODE_SYSTEM_ERROR ||
		   (edata->sqlerrcode == ERRCODE_INTERNAL_ERROR &&
			(why == EDQUOT || why == EFBIG || why == EROFS));
}

/* An Accept has met an error, which is still to be dealt with: is it one of disk or memory? */
static void
note_failure(void)
{
	MemoryContext context =
		AllocSetContextCreate(TopMemoryContext, "paxos failure", ALLOCSET_SMALL_SIZES);
	ErrorData *edata;

	context = MemoryContextSwitchTo(context);
	edata = CopyErrorData();
	if (is_of_machine(edata))
	{
		pg_atomic_write_u64(&paxos_shared->log_failed_at_us, paxos_now_us());
		paxos_alarm_raise(PAXOS_ALARM_LOG, 0, edata->message);
	}
	MemoryContextDelete(MemoryContextSwitchTo(context));
}

/* What can be said without the log; false: it must be asked. */
static bool
answer_lightly(const px_accept *m, bool may_vote, px_usec now, px_accepted *reply)
{
	px_acceptor a;

	if (may_vote && paxos_my_owner != 0)
	{
		paxos_fresh_before_accept();
		return m->n_values == 0 && paxos_acceptor_accept_lightly(m, now, reply);
	}
	a = paxos_acceptor_look();
	memset(reply, 0, sizeof(*reply));
	reply->promised = a.promised;
	reply->truncated = a.truncated;
	if (!may_vote)
		reply->refusal = PX_REFUSED_NOT_VOTING;
	else
	{
		/* No Prepare came over this connection: not the open stream's. */
		reply->refusal = m->ballot < a.promised ? PX_REFUSED_BALLOT : PX_REFUSED_STREAM;
		reply->config = a.config.slot;
	}
	return true;
}

/* What the staged Accept stores; returns how many. */
static int
entries_to_store(const px_accept *m, px_entry *entries)
{
	if (paxos_staged.reply.accepted.refusal != PX_REFUSED_NOT)
		return 0;
	for (int i = 0; i < paxos_staged.todo.store; i++)
	{
		int j = paxos_staged.todo.skip + i;

		entries[i] = (px_entry){.slot = m->first + j, .ballot = m->ballot, .value = m->values[j]};
	}
	return paxos_staged.todo.store;
}

/* The commit publishes the staged Accept, and gives the lock back. */
static void
store_in_tables(const px_acceptor *copy, const px_entry *entries, int n)
{
	SPI_connect_ext(SPI_OPT_NONATOMIC);
	paxos_push_fresh_snapshot();
	if (paxos_staged.reply.accepted.refusal == PX_REFUSED_NOT)
		paxos_transition_write_row(copy);
	if (n > 0)
		paxos_log_put_many(entries, n);
	PopActiveSnapshot();
	if (paxos_staged.todo.persist_state || n > 0)
		paxos_commit_locally();
	SPI_commit();
	SPI_finish();
}

/* With what must be durable before it is answered. */
static void
answer_durably(const px_accept *m, bool may_journal, px_usec now, px_accepted *reply)
{
	px_entry entries[PX_MAX_WINDOW];
	px_acceptor copy;
	px_usec before;
	int n;

	paxos_acceptor_hear_news(m);
	paxos_acceptor_mark_busy(m, now);
	paxos_acceptor_lock_acquire();

	paxos_staged.m.accept = *m;
	paxos_staged.now = now;
	paxos_staged.owner = paxos_my_owner;
	paxos_staged.kind = PAXOS_TO_ACCEPT;
	copy = paxos_transition_stage();
	n = entries_to_store(m, entries);

	before = paxos_now_us();
	if (may_journal && n > 0 && paxos_log_append(&paxos_staged.todo, entries))
	{
		paxos_transition_publish();
		paxos_acceptor_lock_release();
	}
	else
		store_in_tables(&copy, entries, n);
	*reply = paxos_staged.reply.accepted;
	if (n == 0)
		return;
	paxos_histogram_add(&paxos_shared->flush_us, paxos_now_us() - before);
	paxos_alarm_clear_range(PAXOS_ALARM_CORRUPT_VALUE, m->first, m->first + m->n_values - 1);
	log_written(before);
}

void
paxos_accept(px_accept *m, bool may_vote, bool may_journal, px_accepted *reply)
{
	px_usec now = paxos_now_us();

	m->ballot = paxos_check_own_ballot(m->ballot, m->from);
	if (Max(m->lease_us, Max(m->leases.us, m->grant.us)) > PAXOS_MAX_LEASE_US)
		ereport(ERROR,
				(errcode(ERRCODE_NUMERIC_VALUE_OUT_OF_RANGE), errmsg("lease_us is out of range")));
	if (m->first == 0)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE), errmsg("first_slot must be positive")));
	for (int i = 0; i < m->n_values; i++)
	{
		px_value_view view;

		/* What is stored will be applied: nothing malformed ever is. */
		if (!px_value_open(m->values[i], &view))
			ereport(ERROR,
					(errcode(ERRCODE_DATA_CORRUPTED),
					 errmsg("the value for slot " UINT64_FORMAT " is malformed", m->first + i)));
	}
	m->to = paxos_shared->node_id;
	m->config_at = px_accept_config_at(m);

	if (!answer_lightly(m, may_vote, now, reply))
	{
		PG_TRY();
		{
			answer_durably(m, may_journal, now, reply);
		}
		PG_CATCH();
		{
			note_failure();
			PG_RE_THROW();
		}
		PG_END_TRY();
	}
	if (m->n_values == 0 && reply->refusal == PX_REFUSED_NOT)
		heartbeat_taken(m, now);
	paxos_vote_send(m, reply);
	reply->watched = reply->refusal == PX_REFUSED_NOT && paxos_waits_watched();
	reply->unused = !reply->watched && paxos_node_is_unused();
	paxos_trace_message(m->n_values == 0 ? "heartbeat" : "accept", m->from, m->ballot, m->stream,
						m->first, reply->refusal);
}

static void
answer_message(const char *message, int len, StringInfo answer)
{
	PaxosSender sender;
	bool may_vote;
	px_accept m;
	px_bytes values[PX_MAX_WINDOW];
	px_accepted reply;

	paxos_accept_read(message, len, &sender, &m, values);
	(void) paxos_check_sender(&sender.cluster, sender.version, sender.node, &may_vote);
	m.wish = paxos_read_lease_wish(m.chosen, paxos_now_us());
	paxos_accept(&m, may_vote, true, &reply);
	paxos_accepted_write(answer, &reply);
}

/*
 * CALL paxos.accept_slots(message): its place is taken by the answer.
 */
Datum
paxos_sql_accept_slots(PG_FUNCTION_ARGS)
{
	static const PaxosDirectCall direct = {PAXOS_CALL_ACCEPT_SLOTS, "message", "CALL",
										   answer_message};
	static TupleDesc desc = NULL;
	bytea *message;
	StringInfoData answer;
	Datum column;
	bool isnull = false;

	paxos_require_argument(fcinfo, 0, "message");
	message = PG_GETARG_BYTEA_PP(0);
	paxos_require_nonatomic(fcinfo);
	pq_begintypsend(&answer);
	answer_message(VARDATA_ANY(message), (int) VARSIZE_ANY_EXHDR(message), &answer);
	paxos_direct_call_expect(&direct, fcinfo);

	if (desc == NULL)
	{
		MemoryContext old = MemoryContextSwitchTo(TopMemoryContext);
		TupleDesc made = CreateTemplateTupleDesc(1);

		TupleDescInitEntry(made, 1, "message", BYTEAOID, -1, 0);
		desc = BlessTupleDesc(made);
		MemoryContextSwitchTo(old);
	}
	column = PointerGetDatum(pq_endtypsend(&answer));
	return HeapTupleGetDatum(heap_form_tuple(desc, &column, &isnull));
}
