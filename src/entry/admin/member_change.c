/*
 * member_change.c
 *	  A change of the members, from what governs to what is to govern, and its way to the leader
 *	  (protocol.md § 7).
 *
 * Owns: the list of members that a change is made from, and the request for a new one.  Not its
 * business: what a change asks for (admin/member.c, admin/add_member.c), how the leader's server takes
 * the request (admin/leader_side.c), how a configuration is chosen and when it governs
 * (core/px_stream.c).
 *
 * A change is a configuration, made here from the one that governs, and carries
 * the slot of that one as its base.  The leader takes it only while the base is
 * what governs there: so two changes cannot undo each other unseen, and a request
 * sent again because its answer was lost cannot be carried out twice.  Whoever
 * lost an answer looks, after a barrier, what governs now: the wanted members
 * (then it was carried out, by this call or by one that wanted the same), the
 * base still (then it was not, and is asked for again), or something else.
 *
 * The leader promotes new members at moments that no caller can foresee.  A change that has been
 * refused only because of that is built again on the new configuration.
 *
 * No state.
 */
#include "postgres.h"

#include "access/xact.h"
#include "miscadmin.h"

#include "acceptor/caller.h"
#include "acceptor/configuration.h"
#include "admin/form.h"
#include "admin/member_change.h"
#include "base/error.h"
#include "base/require.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/sleep.h"
#include "net/connection.h"
#include "net/node_ids.h"
#include "session/wait.h"
#include "session/wait_state.h"

/* A change is given this long when paxos.statement_timeout is shorter: it waits
 * for what is in flight and for a round of promises. */
#define PATIENCE_MS 10000
#define LOOK_MS 20

/* ------------------------------------------------------------------
 * Lists of members
 * ------------------------------------------------------------------
 */

static void
members_of_value(px_bytes value, PaxosMemberList *members)
{
	px_value_view view;
	px_member_view member;
	uint32_t pos = 0;

	if (!px_value_open(value, &view) || view.kind != PX_VALUE_CONFIG)
		ereport(ERROR, (errcode(ERRCODE_DATA_CORRUPTED), errmsg("the configuration cannot be read"),
						errhint("Call the function on another member, and replace this one.")));
	members->n = 0;
	while (px_value_next_member(&view, &pos, &member))
	{
		PaxosMember *m = &members->m[members->n++];

		memset(m, 0, sizeof(*m));
		paxos_member_of(&member, m);
	}
}

/* Promotes the joining members that vote in 'newest'. */
static void
adopt_promotions(PaxosMemberList *members, const PaxosMemberList *newest)
{
	for (int i = 0; i < members->n; i++)
	{
		PaxosMember *m = &members->m[i];

		for (int j = 0; j < newest->n; j++)
		{
			if (m->joining && newest->m[j].node == m->node && newest->m[j].voter)
			{
				m->joining = false;
				m->voter = true;
			}
		}
	}
}

static bool
same_but_for_promotions(const PaxosMemberList *members, const PaxosMemberList *newest)
{
	PaxosMemberList promoted = *members;

	adopt_promotions(&promoted, newest);
	return promoted.n == newest->n &&
		   memcmp(promoted.m, newest->m, newest->n * sizeof(newest->m[0])) == 0;
}

/* What governs, as far as this node knows. */
static void
governing(PaxosMemberList *members)
{
	PaxosConfiguration c;

	if (!paxos_configuration_now(&c))
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("this node is not in a cluster"),
						errhint("Call the function on a member of the cluster.")));
	members_of_value(c.value, members);
	members->slot = c.slot;
	members->highest_node = px_config_highest(&c.config);
}

/* What governs in the cluster, now or later than the call. */
void
paxos_members_now(PaxosMemberList *members)
{
	(void) paxos_wait_read_index();
	governing(members);
}

/* By name, or by number if no member has that name. */
PaxosMember *
paxos_members_find(PaxosMemberList *members, const char *who)
{
	for (int i = 0; i < members->n; i++)
		if (strcmp(members->m[i].name, who) == 0)
			return &members->m[i];
	for (int i = 0; i < members->n; i++)
		if (strcmp(psprintf("%d", paxos_shown_id(members->m[i].node)),
				   who[0] == '#' ? who + 1 : who) == 0)
			return &members->m[i];
	ereport(ERROR, (errcode(ERRCODE_UNDEFINED_OBJECT), errmsg("no member is called \"%s\"", who),
					errhint("Pass a name or a node id from paxos.members.")));
}

void
paxos_members_check_name(const PaxosMemberList *members, const PaxosMember *self, const char *name)
{
	if (name[0] == '\0' || strlen(name) >= PX_MAX_NAME)
		ereport(ERROR, (errcode(ERRCODE_INVALID_PARAMETER_VALUE),
						errmsg("a node name must have 1 to %d bytes", PX_MAX_NAME - 1),
						errhint("Choose another name.")));
	for (int i = 0; i < members->n; i++)
		if (&members->m[i] != self && strcmp(members->m[i].name, name) == 0)
			ereport(
				ERROR,
				(errcode(ERRCODE_DUPLICATE_OBJECT),
				 errmsg("a member is called \"%s\" already", name),
				 errhint(
					 "Choose another name, or remove that member with paxos_remove_member() first.")));
}

void
paxos_members_begin_change(const char *function)
{
	paxos_require_member();
	if (IsTransactionBlock() || IsSubTransaction())
		ereport(ERROR, (errcode(ERRCODE_ACTIVE_SQL_TRANSACTION),
						errmsg("%s cannot run inside a transaction block", function),
						errdetail("Its effects cannot be rolled back."),
						errhint("Call it as a single statement, without BEGIN.")));
	(void) paxos_waits_begin(PAXOS_WAIT_MEMBERS, 0); /* until the transaction ends */
}

/* ------------------------------------------------------------------
 * The way to the leader
 * ------------------------------------------------------------------
 */

void
paxos_change_await(void)
{
	PAXOS_SLEEP(LOOK_MS, "PaxosConfigure");
}

void
paxos_leader_await(void)
{
	PAXOS_SLEEP(LOOK_MS, "PaxosLeader");
}

px_node
paxos_leader_known(void)
{
	px_node leader;

	LWLockAcquire(paxos_proposer_lock, LW_SHARED);
	leader = paxos_shared->leader;
	LWLockRelease(paxos_proposer_lock);
	return leader;
}

px_usec
paxos_change_patience(void)
{
	if (paxos_statement_timeout_ms == 0)
		return UINT64CONST(3600) * 1000000;
	return (px_usec) Max(paxos_statement_timeout_ms, PATIENCE_MS) * 1000;
}

/*
 * A connection to the leader as this node knows it, or NULL.  Also when that is
 * this server: one way for all.
 */
PaxosConn *
paxos_leader_connect(px_node *leader)
{
	PaxosMember member;
	char *error;

	*leader = paxos_leader_known();
	if (*leader == 0 || !paxos_node_member(*leader, &member))
		return NULL;
	return paxos_form_connect(member.conninfo, &error);
}

/* Until this node itself goes by the configuration of that slot, or a later one. */
static void
wait_until_governed(px_slot position, px_usec deadline)
{
	for (;;)
	{
		px_slot governs;
		PaxosMembership membership;

		LWLockAcquire(paxos_identity_lock, LW_SHARED);
		governs = paxos_shared->config.slot;
		membership = paxos_shared->membership;
		LWLockRelease(paxos_identity_lock);

		/* A node that was removed by this very call may not hear of it. */
		if (governs >= position || membership != PAXOS_MEMBER || paxos_now_us() > deadline)
			return;
		paxos_change_await();
	}
}

static char *
configuration_text(const PaxosMemberList *members)
{
	return paxos_bytea_text(
		paxos_configuration_encode(members->m, members->n, members->highest_node));
}

static bool
has_this_node(const PaxosMemberList *members)
{
	for (int i = 0; i < members->n; i++)
		if (members->m[i].node == paxos_shared->node_id)
			return true;
	return false;
}

/* 0: another node has told this one that it is removed, but not where in the log. */
static px_slot
slot_of_removal(void)
{
	PaxosMemberList newest;

	governing(&newest);
	return has_this_node(&newest) ? 0 : newest.slot;
}

px_slot
paxos_members_propose(const PaxosMemberList *before, PaxosMemberList *wanted, bool force)
{
	px_usec deadline = paxos_now_us() + paxos_change_patience();
	px_usec refuse_at = 0;
	px_slot base = wanted->slot;
	bool may_be_done = false;
	char *cluster;
	char *version;
	char *self;
	const char *why = "No leader is known";

	(void) paxos_caller_arguments(&cluster, &version, &self);
	for (;;)
	{
		px_usec now = paxos_now_us();
		int left_ms = now >= deadline ? 0 : (int) Min((deadline - now) / 1000, INT_MAX / 2);
		const char *value = base == wanted->slot ? configuration_text(wanted) : "";
		px_node leader;
		PaxosConn *conn;
		PGresult *answer;
		char *error = NULL;
		char *detail = NULL;
		px_change_result result = PX_CHANGE_UNKNOWN;
		px_slot at = 0;

		if (!has_this_node(wanted) && paxos_membership_here() == PAXOS_REMOVED)
			return slot_of_removal();
		if (left_ms == 0)
			ereport(ERROR, (errcode(ERRCODE_CANNOT_CONNECT_NOW),
							errmsg("the configuration was not changed in time"),
							errdetail_internal("%s.", why),
							errhint("Check paxos.members before you retry, because the change "
									"may still take effect.")));
		conn = paxos_leader_connect(&leader);
		if (conn == NULL)
		{
			paxos_leader_await();
			continue;
		}
		{
			const char *params[] = {cluster,
									version,
									self,
									psprintf(UINT64_FORMAT, base),
									value,
									force ? "true" : "false",
									psprintf("%d", left_ms)};

			answer = paxos_conn_query(conn,
									  "SELECT result, slot, why FROM paxos.configure($1::uuid, "
									  "$2::int, $3::int, $4::bigint, $5::bytea, $6::boolean, "
									  "$7::int)",
									  7, params, left_ms + 2000, &error);
		}
		if (answer != NULL)
		{
			result = (px_change_result) atoi(PQgetvalue(answer, 0, 0));
			at = (px_slot) strtoull(PQgetvalue(answer, 0, 1), NULL, 10);
			detail = paxos_form_field(answer, 2);
		}
		PQclear(answer);
		paxos_conn_close(conn);

		switch (result)
		{
			case PX_CHANGE_DONE:
				wait_until_governed(at, deadline);
				return at;
			case PX_CHANGE_NO_MAJORITY:
				/* A new leader may not have heard all voters yet. */
				if (refuse_at == 0)
					refuse_at =
						now + (px_usec) Min(paxos_election_timeout_ms, PATIENCE_MS / 2) * 1000;
				if (now < refuse_at)
					break;
				ereport(ERROR,
						(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						 errmsg("the change would leave the cluster without a live majority: %s",
								detail ? detail : "too few voters can be reached"),
						 errhint("Bring them back, or call the function with force => true.")));
				break;
			case PX_CHANGE_INVALID:
			case PX_CHANGE_NODE_ID:
				ereport(ERROR, (errcode(ERRCODE_INTERNAL_ERROR),
								errmsg("the leader rejected the configuration: %s",
									   px_change_result_name(result)),
								errhint("See the server log of the leader.")));
				break;
			case PX_CHANGE_UNKNOWN:
				may_be_done = true;
				break;
			case PX_CHANGE_NOT_LEADER:
			case PX_CHANGE_BUSY:
			case PX_CHANGE_BASE:
			case PX_CHANGE_BEHIND:
				break;
		}

		/* See what governs now, and go on from there. */
		if (error != NULL)
			why = error;
		else if (result == PX_CHANGE_BEHIND)
			why = "Too few voters of the new configuration have caught up with the current one";
		else
			why = psprintf("The leader, node %u, reported: %s", leader,
						   px_change_result_name(result));
		if (paxos_now_us() < deadline)
		{
			PaxosMemberList newest;

			/*
			 * A node that removes itself gets no barrier once that has happened.  It goes by what it
			 * knows, and the leader refuses an outdated base.
			 */
			if (has_this_node(wanted))
				paxos_members_now(&newest);
			else
				governing(&newest);
			if (newest.slot != wanted->slot && !same_but_for_promotions(wanted, &newest))
			{
				/* After an unknown outcome, another call may have undone this one. */
				if (may_be_done || newest.highest_node != before->highest_node ||
					!same_but_for_promotions(before, &newest))
					ereport(
						ERROR,
						(errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
						 errmsg("the configuration was changed concurrently"),
						 errdetail(
							 "Slot " UINT64_FORMAT
							 " held the configuration when this call began, and now slot " UINT64_FORMAT
							 " does.",
							 before->slot, newest.slot),
						 errhint("Check paxos.members, and retry if the change is still "
								 "needed.")));
				adopt_promotions(wanted, &newest);
				wanted->slot = newest.slot;
			}
			base = newest.slot;
			paxos_change_await();
		}
	}
}
