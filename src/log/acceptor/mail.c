/*
 * mail.c
 *	  Receives the messages of another node's mailbox (session/mailbox.c).
 *
 * The argument of the call is the sender (acceptor/wire.c) followed by encoded messages.  Its result is the
 * encoded replies.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "fmgr.h"
#include "libpq/pqformat.h"

#include "acceptor/caller.h"
#include "acceptor/direct_call.h"
#include "acceptor/wire.h"
#include "session/mailbox.h"

PG_FUNCTION_INFO_V1(paxos_sql_deliver_messages);

static void
deliver(const char *argument, int len, StringInfo answer)
{
	StringInfoData buf = {.data = (char *) argument, .len = len};
	PaxosSender sender;
	bool may_vote;
	px_node from;

	paxos_wire_get_sender(&buf, &sender);
	from = paxos_check_sender(&sender.cluster, sender.version, sender.node, &may_vote);
	paxos_refuse_removed(from);
	paxos_mailbox_deliver(from, argument + buf.cursor, len - buf.cursor, answer);
}

/*
 * SELECT paxos.deliver_messages(messages): the replies.
 */
Datum
paxos_sql_deliver_messages(PG_FUNCTION_ARGS)
{
	static const PaxosDirectCall direct = {PAXOS_CALL_DELIVER_MESSAGES, "deliver_messages",
										   "SELECT 1", deliver};
	bytea *argument = PG_GETARG_BYTEA_PP(0);
	StringInfoData answer;

	pq_begintypsend(&answer);
	deliver(VARDATA_ANY(argument), (int) VARSIZE_ANY_EXHDR(argument), &answer);
	paxos_direct_call_expect(&direct, fcinfo);
	PG_RETURN_BYTEA_P(pq_endtypsend(&answer));
}
