/*
 * read_only_report.c
 *	  paxos.report_read_only: a node that cannot write says that it is read-only, so that a client with a
 *	  list of hosts passes over it.
 *
 * Clients ask in two ways.  libpq looks at the value of default_transaction_read_only that is reported at
 * login.  pgJDBC and older versions of libpq run SHOW transaction_read_only.  Both get "on" from a node
 * that is unavailable (reads/availability.c), is unfit or is damaged.  During an election the answer waits for
 * the outcome, because every node would have to say "on".  A node that is draining or closed says "on" regardless of the setting.
 *
 * Only the answers change.  No transaction is made read-only, so nothing fails with 25006, the functions
 * that repair a node work, and a connection can write as soon as its node can.  A client that was told
 * "on" at login is told the real value when the node has recovered.
 *
 * State: of this process.
 */
#include "postgres.h"

#include "access/xact.h"
#include "libpq/pqformat.h"
#include "miscadmin.h"

#include "base/flag.h"
#include "base/require.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "reads/availability.h"
#include "reads/read_only_report.h"
#include "replicated/closed.h"
#include "replicated/database.h"
#include "session/draining.h"
#include "session/fitness.h"
#include "tables/damage.h"

static bool logged_in = false;
static bool reported_on = false;

static bool
is_damaged(void)
{
	return paxos_damage() != 0;
}

static bool
turns_clients_away(void)
{
	return paxos_is_draining() || paxos_is_closed();
}

static bool
looks_writable(void)
{
	return paxos_looks_available() && paxos_is_fit(paxos_shared->node_id) && !is_damaged();
}

/* The read index proves that a leader with a majority can be reached.  A server that is starting may turn out to have no cluster. */
static bool
must_say_read_only(bool (*catch_up)(void))
{
	if (turns_clients_away())
		return paxos_serves_client();
	return paxos_report_read_only && paxos_session_uses_cluster() && paxos_serves_client() &&
		   (is_damaged() || !catch_up() || !paxos_try_become_fit()) && paxos_session_uses_cluster();
}

/* The client may have come for local tables, and then should not pay for a round trip. */
static bool
login_needs_no_proof(void)
{
	return !paxos_database_was_replicated() && !turns_clients_away() && looks_writable();
}

static void
send_parameter_status(bool read_only)
{
	StringInfoData message;

	pq_beginmessage(&message, 'S');
	pq_sendstring(&message, "default_transaction_read_only");
	pq_sendstring(&message, read_only ? "on" : "off");
	pq_endmessage(&message);
}

void
paxos_read_only_report(void)
{
	if (!logged_in)
	{
		logged_in = true;
		HOLD_CANCEL_INTERRUPTS();
		reported_on = !login_needs_no_proof() && must_say_read_only(paxos_try_catch_up_for_login);
		RESUME_CANCEL_INTERRUPTS();
		if (reported_on)
			send_parameter_status(true);
	}
	else if (reported_on && !turns_clients_away() &&
			 (!paxos_report_read_only || !paxos_session_uses_cluster() || looks_writable()))
	{
		reported_on = false;
		send_parameter_status(DefaultXactReadOnly);
	}
}

/* The variable that the statement shows, if it is one of the two. */
static bool *
shown_variable(const Node *statement)
{
	const char *name;

	if (!IsA(statement, VariableShowStmt))
		return NULL;
	name = ((const VariableShowStmt *) statement)->name;
	if (pg_strcasecmp(name, "transaction_read_only") == 0)
		return &XactReadOnly;
	return pg_strcasecmp(name, "default_transaction_read_only") == 0 ? &DefaultXactReadOnly : NULL;
}

void
paxos_read_only_utility(PaxosUtility *u)
{
	bool *shown = shown_variable(u->pstmt->utilityStmt);

	if (shown == NULL || *shown || !must_say_read_only(paxos_try_catch_up))
		paxos_utility_pass(u);
	else
		PAXOS_WITH_FLAG(*shown, true, paxos_utility_pass(u));
}
