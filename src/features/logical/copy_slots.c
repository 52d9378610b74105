/*
 * copy_slots.c
 *	  The publisher's slots of initial copies that another node has begun.
 *
 * The name of such a slot has a node's OIDs and system identifier, so PostgreSQL would neither find nor drop it on another
 * node.  The cluster therefore records the name before the slot is created.
 *
 * State: in a worker that copies a table, libpqwalreceiver's functions.
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/pg_subscription_rel.h"
#include "catalog/pg_type.h"
#include "fmgr.h"
#include "miscadmin.h"
#include "replication/slot.h"
#include "replication/walreceiver.h"
#include "replication/worker_internal.h"
#include "utils/builtins.h"

#include "base/compat.h"
#include "logical/copy_slots.h"

static WalReceiverFunctionsType wrapped;
static walrcv_endstreaming_fn end_streaming = NULL;

char *
paxos_copy_slot_name(Oid oid, Oid relid)
{
	char *name = palloc(NAMEDATALEN);

	ReplicationSlotNameForTablesync(oid, relid, name, NAMEDATALEN);
	return name;
}

/* An earlier worker can have made the copy, and ended before the cluster had recorded that. */
static void
copy_slot(const char *from, const char *to)
{
	Oid type = NAMEOID;
	char *sql = psprintf(
		"SELECT (pg_catalog.pg_copy_logical_replication_slot(%s, %s)).slot_name WHERE NOT EXISTS"
		" (SELECT FROM pg_catalog.pg_replication_slots WHERE slot_name = %s)",
		quote_literal_cstr(from), quote_literal_cstr(to), quote_literal_cstr(to));
	WalRcvExecResult *result = walrcv_exec(LogRepWorkerWalRcvConn, sql, 1, &type);

	if (result->status != WALRCV_OK_TUPLES)
		ereport(
			ERROR,
			(errcode(ERRCODE_CONNECTION_FAILURE),
			 errmsg("could not copy replication slot \"%s\" on publisher: %s", from, result->err),
			 errhint(
				 "If the slot is gone, remove the table from the publication and refresh the subscription.  Then empty the table, add it, and refresh again.")));
	walrcv_clear_result(result);
}

/*
 * PostgreSQL 15 drops the slot before it commits the end of the copy.  If that commit failed, no node could go on.  So it
 * comes first, as in later versions.
 */
static void
commit_and_end_streaming(WalReceiverConn *connection, TimeLineID *timeline)
{
	if (MyLogicalRepWorker->relstate == SUBREL_STATE_SYNCDONE &&
		TransactionIdIsValid(GetTopTransactionIdIfAny()))
	{
		CommitTransactionCommand();
		StartTransactionCommand();
	}
	end_streaming(connection, timeline);
}

/* Once the rows are committed, the slot has the changes that follow them.  Until then the copy begins anew. */
void
paxos_copy_slot_take(const PaxosSubscriptionState *state)
{
	char *own = paxos_copy_slot_name(MySubscription->oid, MyLogicalRepWorker->relid);

	wrapped = *WalReceiverFunctions;
	end_streaming = wrapped.walrcv_endstreaming;
	wrapped.walrcv_endstreaming = commit_and_end_streaming;
	WalReceiverFunctions = &wrapped;
	if (state->slot_name[0] == '\0' || strcmp(state->slot_name, own) == 0)
		return;
	if (state->state == SUBREL_STATE_FINISHEDCOPY)
		copy_slot(state->slot_name, own);
	ReplicationSlotDropAtPubNode(LogRepWorkerWalRcvConn, state->slot_name, true);
}

void
paxos_copy_slots_drop(const Subscription *subscription, const List *names)
{
	WalReceiverConn *connection;
	char *error;
	ListCell *lc;

	load_file("libpqwalreceiver", false);
	connection = PaxosConnectToPublisher(subscription, &error);
	if (connection == NULL)
	{
		foreach (lc, names)
			ereport(WARNING, (errcode(ERRCODE_CONNECTION_FAILURE),
							  errmsg("could not drop replication slot \"%s\" on publisher: %s",
									 (char *) lfirst(lc), error)));
		return;
	}
	PG_TRY();
	{
		foreach (lc, names)
			ReplicationSlotDropAtPubNode(connection, lfirst(lc), true);
	}
	PG_FINALLY();
	{
		walrcv_disconnect(connection);
	}
	PG_END_TRY();
}
