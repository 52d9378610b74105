/*
 * failure_ask.c
 *	  Asking other members about a command that cannot be applied (protocol.md § 6.3).  The other
 *	  end is acceptor/failure_report.c.
 *
 * The learner waits for each answer, so a member to which the proposer has no connection is not
 * asked.  A former member is, for the proposer knows nothing about it.
 *
 * State: the connection, for the duration of one question.
 */
#include "postgres.h"

#include "access/xact.h"

#include "acceptor/caller.h"
#include "acceptor/configuration.h"
#include "acceptor/failure_report.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/version.h"
#include "learner/failure_ask.h"
#include "net/connection.h"

static PaxosConn *conn = NULL;

void
paxos_report_close(void)
{
	PaxosConn *c = conn;

	conn = NULL;
	paxos_conn_close(c);
}

/* What the proposer knows of a member; false: nothing. */
static bool
peer_status(px_node node, PaxosPeerStatus *status)
{
	bool found = false;

	LWLockAcquire(paxos_proposer_lock, LW_SHARED);
	for (int i = 0; i < paxos_shared->n_peers && !found; i++)
	{
		found = paxos_shared->peers[i].node == node;
		if (found)
			*status = paxos_shared->peers[i];
	}
	LWLockRelease(paxos_proposer_lock);
	return found;
}

static void
add_report(PaxosReports *reports, px_node node, bool elector)
{
	PaxosPeerStatus peer;
	bool witness = peer_status(node, &peer) && peer.look.known && peer.look.witness;

	if (node != paxos_shared->node_id)
		reports->of[reports->n++] = (px_report){
			.node = node,
			.elector = elector,
			.stance = witness ? PX_STANCE_WITNESS : PX_STANCE_UNKNOWN,
		};
}

void
paxos_reports_begin(px_slot slot, PaxosReports *reports)
{
	MemoryContext caller = CurrentMemoryContext;
	px_config electors = {0};

	if (slot != 0)
	{
		StartTransactionCommand();
		paxos_configuration_governing(slot, &electors);
		CommitTransactionCommand();
		MemoryContextSwitchTo(caller);
	}

	LWLockAcquire(paxos_identity_lock, LW_SHARED);
	reports->config = paxos_shared->config;
	LWLockRelease(paxos_identity_lock);

	reports->n = 0;
	for (int i = 0; i < electors.n_members; i++)
		add_report(reports, electors.members[i].node, true);
	for (int i = 0; i < reports->config.n_members; i++)
	{
		if (px_config_find(&electors, reports->config.members[i].node) < 0)
			add_report(reports, reports->config.members[i].node, false);
	}
}

static bool
connect_to(px_node node)
{
	MemoryContext caller = CurrentMemoryContext;
	PaxosPeerStatus peer;
	PaxosMember member;
	bool known;
	char *error = NULL;

	if (peer_status(node, &peer) && !peer.connected)
		return false;
	StartTransactionCommand();
	known = paxos_configuration_last_with(node, &member);
	CommitTransactionCommand();
	MemoryContextSwitchTo(caller);
	if (known)
		conn = paxos_conn_open(member.conninfo, paxos_connect_timeout_ms, true, &error);
	return conn != NULL;
}

static PGresult *
ask(px_node node, px_slot slot, int64 question)
{
	char *params[5];
	char *error;

	(void) paxos_caller_arguments(&params[0], &params[1], &params[2]);
	params[1] = psprintf("%d", paxos_version_with(node));
	params[3] = psprintf(UINT64_FORMAT, slot);
	params[4] = psprintf(INT64_FORMAT, question);
	return paxos_conn_query(
		conn,
		"SELECT row_count, digest"
		" FROM paxos.verified($1::uuid, $2::int, $3::int, $4::bigint, $5::bigint)",
		lengthof(params), (const char *const *) params, paxos_connect_timeout_ms, &error);
}

bool
paxos_report_interrupt(const PaxosFailureRecord *about, px_node node)
{
	PGresult *res;
	bool interrupts;

	if (!connect_to(node))
		return false;
	res = ask(node, about->slot, paxos_failure_interruption(about->command));
	interrupts = res != NULL && PQntuples(res) == 1 && strcmp(PQgetvalue(res, 0, 0), "1") == 0;
	PQclear(res);
	paxos_report_close();
	return interrupts;
}

void
paxos_report_ask(const PaxosFailureRecord *about, px_report *report)
{
	PGresult *res;

	if (!connect_to(report->node))
		return;
	res = ask(report->node, about->slot,
			  paxos_failure_question(about->command,
									 px_record_fails(about->state) ? about->sqlstate : 0));
	if (res != NULL && PQntuples(res) == 1)
	{
		char *rest;

		report->answered = true;
		report->stance = (px_stance) strtol(PQgetvalue(res, 0, 0), NULL, 10);
		report->error = (uint32) strtoul(PQgetvalue(res, 0, 1), &rest, 10);
		report->earlier = (uint32) strtoul(rest, &rest, 10);
		report->overruled = strtol(rest, NULL, 10) != 0;
	}
	PQclear(res);
	paxos_report_close();
}
