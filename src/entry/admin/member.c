/*
 * member.c
 *	  Changes of who the members are: paxos_remove_member(), paxos_promote_member(),
 *	  paxos_demote_member(), paxos_alter_member(); and paxos_transfer_leadership().
 *
 * Owns: what such a change asks for, and the checks before.  Not its business: how it comes about
 * (admin/member_change.c), how a member is added (admin/add_member.c).
 *
 * No state.
 */
#include "postgres.h"

#include "utils/builtins.h"

#include "acceptor/caller.h"
#include "acceptor/configuration.h"
#include "admin/form.h"
#include "admin/form_node.h"
#include "admin/member_change.h"
#include "base/error.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "net/connection.h"
#include "server/whole.h"

PG_FUNCTION_INFO_V1(paxos_remove_member);
PG_FUNCTION_INFO_V1(paxos_promote_member);
PG_FUNCTION_INFO_V1(paxos_demote_member);
PG_FUNCTION_INFO_V1(paxos_alter_member);
PG_FUNCTION_INFO_V1(paxos_transfer_leadership);

static const char *
who_argument(FunctionCallInfo fcinfo)
{
	if (PG_ARGISNULL(0))
		ereport(ERROR, (errcode(ERRCODE_NULL_VALUE_NOT_ALLOWED), errmsg("member must not be null"),
						errhint("Pass a name or a node id from paxos.members.")));
	return text_to_cstring(PG_GETARG_TEXT_PP(0));
}

static bool
force_argument(FunctionCallInfo fcinfo, int n)
{
	return !PG_ARGISNULL(n) && PG_GETARG_BOOL(n);
}

static void
begin_change(const char *function)
{
	paxos_refuse_in_further_database(function);
	paxos_members_begin_change(function);
}

static Datum
propose(FunctionCallInfo fcinfo, const PaxosMemberList *before, PaxosMemberList *wanted)
{
	px_slot slot = paxos_members_propose(before, wanted, force_argument(fcinfo, 1));

	paxos_further_await_members();
	fcinfo->isnull = slot == 0;
	return Int64GetDatum((int64) slot);
}

/* paxos_remove_member(member text, force boolean DEFAULT false) */
Datum
paxos_remove_member(PG_FUNCTION_ARGS)
{
	PaxosMemberList before;
	PaxosMemberList members;
	PaxosMember *m;

	begin_change("paxos_remove_member()");
	paxos_members_now(&before);
	members = before;
	m = paxos_members_find(&members, who_argument(fcinfo));
	memmove(m, m + 1, (&members.m[members.n] - (m + 1)) * sizeof(*m));
	members.n--;
	return propose(fcinfo, &before, &members);
}

static Datum
set_voter(FunctionCallInfo fcinfo, const char *function, bool voter)
{
	PaxosMemberList before;
	PaxosMemberList members;
	PaxosMember *m;

	begin_change(function);
	paxos_members_now(&before);
	members = before;
	m = paxos_members_find(&members, who_argument(fcinfo));
	if (m->voter == voter && !m->joining)
		PG_RETURN_INT64((int64) members.slot);
	m->voter = voter;
	m->joining = false;
	return propose(fcinfo, &before, &members);
}

/* paxos_promote_member(member text, force boolean DEFAULT false) */
Datum
paxos_promote_member(PG_FUNCTION_ARGS)
{
	return set_voter(fcinfo, "paxos_promote_member()", true);
}

/* paxos_demote_member(member text, force boolean DEFAULT false) */
Datum
paxos_demote_member(PG_FUNCTION_ARGS)
{
	return set_voter(fcinfo, "paxos_demote_member()", false);
}

/* The address must lead to that very member. */
static void
check_leads_to(const PaxosMember *m, const char *conninfo)
{
	FormNode node = {.name = pstrdup(m->name), .conninfo = pstrdup(conninfo)};
	pg_uuid_t cluster;

	paxos_form_survey(&node);
	paxos_form_probe_node(&node);
	paxos_conn_close(node.conn);
	cluster = paxos_own_cluster_id();
	if (!node.recorded || memcmp(&node.cluster, &cluster, sizeof(cluster)) != 0 ||
		node.node_id != m->node)
		ereport(
			ERROR,
			(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
			 errmsg("\"%s\" does not lead to member \"%s\"", conninfo, m->name),
			 errhint(
				 "Start the member at its new address first.  To use another server, call paxos_add_member().")));
}

/* paxos_alter_member(member text, conninfo text DEFAULT NULL, name text DEFAULT NULL) */
Datum
paxos_alter_member(PG_FUNCTION_ARGS)
{
	PaxosMemberList before;
	PaxosMemberList members;
	PaxosMember *m;
	char *conninfo = NULL;
	char *name = NULL;

	begin_change("paxos_alter_member()");
	if (!PG_ARGISNULL(1))
		conninfo = text_to_cstring(PG_GETARG_TEXT_PP(1));
	if (!PG_ARGISNULL(2))
		name = text_to_cstring(PG_GETARG_TEXT_PP(2));
	paxos_members_now(&before);
	members = before;
	m = paxos_members_find(&members, who_argument(fcinfo));
	if (conninfo != NULL)
	{
		paxos_form_check_conninfo(1, conninfo);
		for (int i = 0; i < members.n; i++)
			if (&members.m[i] != m && strcmp(members.m[i].conninfo, conninfo) == 0)
				ereport(
					ERROR,
					(errcode(ERRCODE_DUPLICATE_OBJECT),
					 errmsg("member \"%s\" has this connection string already", members.m[i].name),
					 errhint(
						 "Each member needs an address of its own.  The view paxos.cluster shows those in use.")));
		check_leads_to(m, conninfo);
		memset(m->conninfo, 0, sizeof(m->conninfo));
		strlcpy(m->conninfo, conninfo, sizeof(m->conninfo));
	}
	if (name != NULL)
	{
		paxos_members_check_name(&members, m, name);
		memset(m->name, 0, sizeof(m->name));
		strlcpy(m->name, name, sizeof(m->name));
	}
	PG_RETURN_INT64((int64) paxos_members_propose(&before, &members, false));
}

/* paxos_transfer_leadership(member text DEFAULT NULL) RETURNS int */
Datum
paxos_transfer_leadership(PG_FUNCTION_ARGS)
{
	px_usec deadline = paxos_now_us() + paxos_change_patience();
	px_node to = 0;
	px_node from = 0;
	px_usec again_at = 0;
	char *cluster;
	char *version;
	char *self;

	begin_change("paxos_transfer_leadership()");
	if (!PG_ARGISNULL(0))
	{
		PaxosMemberList members;
		PaxosMember *m;

		paxos_members_now(&members);
		m = paxos_members_find(&members, text_to_cstring(PG_GETARG_TEXT_PP(0)));
		if (!m->voter)
			ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
							errmsg("member \"%s\" does not vote and cannot lead", m->name),
							errhint("Give it a vote with paxos_promote_member() first.")));
		to = m->node;
	}

	(void) paxos_caller_arguments(&cluster, &version, &self);
	for (;;)
	{
		px_node leader = paxos_leader_known();

		if (leader != 0 && (to != 0 ? leader == to : from != 0 && leader != from))
			PG_RETURN_INT32(leader);
		if (paxos_now_us() > deadline)
			ereport(
				ERROR,
				(errcode(ERRCODE_CANNOT_CONNECT_NOW),
				 errmsg("leadership was not handed over in time"),
				 from == 0 ? errdetail("No leader is known.")
						   : errdetail("Node %u was asked to hand it over.", from),
				 errhint(
					 "Check in paxos.cluster that the member is reachable and has no lag, and repeat the call.")));
		if (leader != 0 && (from == 0 || paxos_now_us() > again_at))
		{
			px_node asked;
			const char *params[] = {cluster, version, self, psprintf("%u", to)};
			const char *leads =
				paxos_conn_ask_once(paxos_leader_connect(&asked),
									"SELECT paxos.transfer($1::uuid, $2::int, $3::int, $4::int)", 4,
									params, PAXOS_FORM_TIMEOUT_MS);

			if (leads != NULL && leads[0] == 't')
			{
				from = asked;
				again_at = paxos_now_us() + 2 * (px_usec) paxos_election_timeout_ms * 1000;
			}
		}
		paxos_leader_await();
	}
}
