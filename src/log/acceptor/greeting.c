/*
 * greeting.c
 *	  The greeting that begins every connection of a proposer.
 *
 * Two nodes that are to work together compare first.  A connection begins with
 *
 * 		SELECT paxos.greet(..., incarnation, instance, what I remember of you)
 *
 * and its answer says what the greeted remembers of the greeter.  Either compares with its own
 * durable state, read *after* it heard (what it heard was true before, and its own state only grows),
 * and the one that shows less quarantines itself, durably, before the first vote: the acceptor votes for
 * nobody over a connection whose greeting found it wanting, the proposer asks nobody for a vote
 * before the answer is in.  So in every quorum a node counts in, all pairs with the leader have
 * compared.  What only a member remembers that is not reachable is not noticed: said in the manual.
 *
 * The greeting also tells lives apart.  Of one node the highest incarnation is alive, the others are
 * over: a message of one of those is refused.  Two instances (one for each start of a server) in one
 * incarnation come from one data directory and its copy: the second to be heard is refused, and
 * quarantines itself.  It would number its batches as the other did.
 *
 * No state of its own (memory.c).
 */
#include "postgres.h"

#include "access/xact.h"
#include "utils/snapmgr.h"

#include "acceptor/caller.h"
#include "acceptor/greeting.h"
#include "acceptor/identity.h"
#include "acceptor/log.h"
#include "acceptor/memory.h"
#include "acceptor/node_row.h"
#include "base/alarm.h"
#include "base/error.h"
#include "base/shmem.h"
#include "base/sql_function.h"
#include "base/version.h"

PG_FUNCTION_INFO_V1(paxos_sql_greet);
PG_FUNCTION_INFO_V1(paxos_sql_is_instance);

/* ---- in shared memory ---- */

/* A life of a node begins, or goes on over another connection. */
static px_welcome
greet(px_node node, uint64 incarnation, uint64 instance)
{
	PaxosMemory known;
	px_welcome welcome;

	paxos_peer_memory_get(node, &known);
	LWLockAcquire(paxos_integrity_lock, LW_EXCLUSIVE);
	welcome = px_memory_greet(paxos_peer_memory_find(node, true), known.incarnation, incarnation,
							  instance);
	paxos_shared->first_greetings += known.incarnation == 0;
	LWLockRelease(paxos_integrity_lock);
	if (known.incarnation == 0)
		paxos_wake_proposer();
	return welcome;
}

/* ---- comparing ---- */

bool
paxos_peer_memory_compare(px_node by, uint64 incarnation, px_ballot promised, px_slot accepted)
{
	px_memory remembered = {
		.node = by, .incarnation = incarnation, .promised = promised, .accepted = accepted};
	px_memory own = {0};
	px_slot log_ends;
	px_acceptor a;
	PaxosNodeRow row;
	char why[PAXOS_ERROR_TEXT] = "";
	bool fenced;
	bool own_transaction = !IsTransactionState();

	LWLockAcquire(paxos_integrity_lock, LW_EXCLUSIVE);
	paxos_shared->claims.incarnation = Max(paxos_shared->claims.incarnation, incarnation);
	paxos_shared->claims.promised = Max(paxos_shared->claims.promised, promised);
	paxos_shared->claims.accepted = Max(paxos_shared->claims.accepted, accepted);
	LWLockRelease(paxos_integrity_lock);

	/* After what was heard. */
	a = paxos_acceptor_look();
	LWLockAcquire(paxos_acceptor_lock, LW_SHARED);
	own.accepted = paxos_shared->accepted;
	LWLockRelease(paxos_acceptor_lock);
	own.accepted = Max(own.accepted, Max(a.truncated, a.chosen));
	log_ends = own.accepted;
	own.promised = a.promised;
	LWLockAcquire(paxos_identity_lock, LW_SHARED);
	own.incarnation = paxos_shared->node_incarnation;
	fenced = paxos_shared->membership == PAXOS_QUARANTINED;
	LWLockRelease(paxos_identity_lock);

	/* one reason is enough, and the first one tells most */
	if (fenced)
		return false;
	if (px_memory_compare(&remembered, &own) == PX_FORGOT_NOTHING)
		return true;

	if (own_transaction)
		StartTransactionCommand();
	PushActiveSnapshot(GetLatestSnapshot());
	if (!paxos_node_row_read(&row))
		memset(&row, 0, sizeof(row));
	PopActiveSnapshot();

	/* what an operator has overruled counts as shown; and the row may be ahead of
	 * shared memory */
	own.incarnation = Max(own.incarnation, row.incarnation);
	own.promised = Max(own.promised, row.overruled_promised);
	own.accepted = Max(own.accepted, row.overruled_accepted);
	switch (px_memory_compare(&remembered, &own))
	{
		case PX_FORGOT_NOTHING:
			break;
		case PX_FORGOT_INCARNATION:
			snprintf(why, sizeof(why),
					 "node %u has seen this node in incarnation " UINT64_FORMAT
					 ", but its own tables have incarnation " UINT64_FORMAT
					 ": the tables are outdated, or another server runs as this node",
					 by, incarnation, own.incarnation);
			break;
		case PX_FORGOT_PROMISE:
			snprintf(why, sizeof(why),
					 "node %u remembers that this node promised ballot " UINT64_FORMAT
					 ".%u, its own tables say " UINT64_FORMAT
					 ".%u: it has forgotten what it promised",
					 by, px_ballot_round(promised), px_ballot_node(promised),
					 px_ballot_round(a.promised), px_ballot_node(a.promised));
			break;
		case PX_FORGOT_VALUE:
			snprintf(why, sizeof(why),
					 "node %u remembers that this node accepted slot " UINT64_FORMAT
					 ", its own log ends at " UINT64_FORMAT ": it has forgotten what it accepted",
					 by, accepted, log_ends);
			break;
	}
	if (why[0] != '\0')
		paxos_identity_doubt(why);
	if (own_transaction)
		CommitTransactionCommand();
	return why[0] == '\0';
}

void
paxos_peer_memory_twin(px_node by, uint64 incarnation)
{
	char why[PAXOS_ERROR_TEXT];

	snprintf(
		why, sizeof(why),
		"node %u has seen another server that claims to be this node, in incarnation " UINT64_FORMAT
		", too: one of the two is a copy",
		by, incarnation);
	StartTransactionCommand();
	paxos_identity_doubt(why);
	CommitTransactionCommand();
}

/* ---- the greeting ---- */

/*
 * paxos.greet(cluster, version, sender, incarnation, instance,
 *		remembered_incarnation, remembered_promised, remembered_accepted, receiver, speaks)
 */
Datum
paxos_sql_greet(PG_FUNCTION_ARGS)
{
	px_node from = paxos_peer_check_asker(fcinfo, NULL);
	uint64 incarnation = paxos_arg_u64(fcinfo, 3, "incarnation");
	uint64 instance = paxos_arg_u64(fcinfo, 4, "instance");
	PaxosMemory of_us;
	PaxosMemory of_them;
	px_welcome welcome;
	Datum values[5];
	bool nulls[5] = {false};

	of_us.incarnation = paxos_arg_u64(fcinfo, 5, "remembered_incarnation");
	of_us.promised = paxos_arg_u64(fcinfo, 6, "remembered_promised");
	of_us.accepted = paxos_arg_u64(fcinfo, 7, "remembered_accepted");
	(void) paxos_check_ballot(of_us.promised, "remembered_promised");

	/*
	 * A server that left its cluster and came back answers under its old address
	 * as another node: what is remembered of the old one is not about it.
	 */
	paxos_require_argument(fcinfo, 8, "receiver");
	if (PG_GETARG_INT32(8) != paxos_shared->node_id)
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("this is node %u", paxos_shared->node_id)));
	paxos_require_argument(fcinfo, 9, "speaks");
	if (PG_GETARG_INT32(9) < PG_GETARG_INT32(1))
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("a peer that uses protocol version %d cannot support only version %d",
						PG_GETARG_INT32(1), PG_GETARG_INT32(9))));
	if (PG_GETARG_INT32(9) < paxos_protocol_min)
		paxos_version_refuse(PG_GETARG_INT32(9));
	if (from == paxos_shared->node_id)
	{
		/* Our own proposer, or one that says so. */
		memset(&of_them, 0, sizeof(of_them));
		welcome = instance == paxos_shared->instance ? PX_WELCOME : PX_WELCOME_TWIN;
	}
	else
	{
		welcome = greet(from, incarnation, instance);
		paxos_peer_memory_get(from, &of_them);
		(void) paxos_peer_memory_compare(from, of_us.incarnation, of_us.promised, of_us.accepted);
	}
	if (welcome == PX_WELCOME)
	{
		paxos_peer_memory_greeted(from, incarnation);
		if (from != paxos_shared->node_id)
			paxos_peer_memory_note_version(from, PG_GETARG_INT32(9));
	}
	else
		ereport(LOG, (errhidestmt(true), errhidecontext(true),
					  errmsg("paxos: a proposer of node %u was rejected", from),
					  welcome == PX_WELCOME_TWIN
						  ? errdetail("Another server claims to be that node.")
						  : errdetail("It has incarnation " UINT64_FORMAT ", but " UINT64_FORMAT
									  " has already been seen.",
									  incarnation, of_them.incarnation)));
	if (welcome == PX_WELCOME_TWIN && from != paxos_shared->node_id)
		paxos_alarm_raise(PAXOS_ALARM_TWIN, 0,
						  psprintf("two servers claim to be node %u, in incarnation " UINT64_FORMAT,
								   from, incarnation));

	values[0] = Int32GetDatum(welcome);
	values[1] = Int64GetDatum((int64) of_them.incarnation);
	values[2] = Int64GetDatum((int64) of_them.promised);
	values[3] = Int64GetDatum((int64) of_them.accepted);
	values[4] = Int32GetDatum(paxos_protocol_max);
	PG_RETURN_DATUM(paxos_result_row(fcinfo, values, nulls));
}

/* paxos.is_instance(instance): is this the very server that asks? */
Datum
paxos_sql_is_instance(PG_FUNCTION_ARGS)
{
	paxos_require_preload();
	PG_RETURN_BOOL((uint64) PG_GETARG_INT64(0) == paxos_shared->instance);
}
