/*
 * forward.c
 *	  A Forward at the node that is taken to lead: its batches go to the proposer, and its request for a
 *	  read index is answered here if that can be done (protocol.md §§ 5, 9).
 *
 * It is answered at once, before anything is decided.  What does not fit into the queue is dropped: its
 * origin hears nothing of it and sends again.
 *
 * Not its business: how it travels (acceptor/forward_message.c), and when an index may be given
 * (core/px_read.c).
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "fmgr.h"
#include "libpq/pqformat.h"

#include "acceptor/caller.h"
#include "acceptor/direct_call.h"
#include "acceptor/forward.h"
#include "acceptor/forward_message.h"
#include "acceptor/log.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/sql_function.h"
#include "session/queue.h"

PG_FUNCTION_INFO_V1(paxos_sql_forward_batches);

bool
paxos_forward(const px_forward *m)
{
	bool leads;

	for (int i = 0; i < m->n_batches; i++)
	{
		px_batch_view view;
		px_batch_view first;

		if (!px_batch_open(m->batches[i], &view) || !px_batch_open(m->batches[0], &first) ||
			view.origin != m->from || view.incarnation != m->incarnation ||
			view.sequence != first.sequence + i || first.sequence == 0)
			ereport(ERROR, (errcode(ERRCODE_DATA_CORRUPTED),
							errmsg("origin batch %d of node %u is malformed or out of order", i,
								   m->from)));
	}

	LWLockAcquire(paxos_proposer_lock, LW_SHARED);
	leads = paxos_shared->proposer_procno >= 0 &&
			(paxos_shared->role == PX_LEADER || paxos_shared->role == PX_RECOVERING);
	LWLockRelease(paxos_proposer_lock);

	if (leads && (m->n_batches > 0 || m->read_seq != 0))
	{
		if (!paxos_queue_put_forward(m) && paxos_trace_level >= PAXOS_TRACE_ROLES)
			ereport(LOG, (errhidestmt(true), errhidecontext(true),
						  errmsg("paxos: forward from node %u dropped: no room", m->from)));
	}
	return leads;
}

static bool
read_at_once(const px_forward *m, bool may_vote, px_forward_reply *reply)
{
	px_read_offer offer;
	px_ballot promised;

	LWLockAcquire(paxos_proposer_lock, LW_SHARED);
	offer = paxos_shared->read_offer;
	LWLockRelease(paxos_proposer_lock);
	promised = may_vote ? paxos_acceptor_look().promised : 0;
	return px_read_at_once(&offer, promised, m, reply);
}

static void
answer_message(const char *message, int len, StringInfo answer)
{
	PaxosSender sender;
	bool may_vote;
	px_forward m;
	px_bytes batches[PX_MAX_OUTBOX];
	px_forward_reply reply = {0};

	paxos_forward_read(message, len, &sender, &m, batches);
	paxos_refuse_removed(
		paxos_check_sender(&sender.cluster, sender.version, sender.node, &may_vote));
	if (m.read_seq != 0 && read_at_once(&m, may_vote, &reply))
		m.read_seq = 0;
	reply.leads = paxos_forward(&m);
	paxos_forward_reply_write(answer, &reply);
}

/*
 * SELECT paxos.forward_batches(message): the answer.
 */
Datum
paxos_sql_forward_batches(PG_FUNCTION_ARGS)
{
	static const PaxosDirectCall direct = {PAXOS_CALL_FORWARD_BATCHES, "forward_batches",
										   "SELECT 1", answer_message};
	bytea *message;
	StringInfoData answer;

	paxos_require_argument(fcinfo, 0, "message");
	message = PG_GETARG_BYTEA_PP(0);
	pq_begintypsend(&answer);
	answer_message(VARDATA_ANY(message), (int) VARSIZE_ANY_EXHDR(message), &answer);
	paxos_direct_call_expect(&direct, fcinfo);
	PG_RETURN_BYTEA_P(pq_endtypsend(&answer));
}
