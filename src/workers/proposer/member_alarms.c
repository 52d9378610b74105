/*
 * member_alarms.c
 *	  The alarms "member unreachable", "login failed", "member unfit", "no failure tolerated" and "witness filling up".
 *
 * The proposer has a connection to every member, and sends the others a message at least every 3
 * seconds.  A member is missing when it has not answered for a grace period, which is long enough for
 * a server to restart.  There is one alarm of each kind, whose detail names the members, so that
 * many missing members cannot crowd out the other alarms.
 *
 * "No failure tolerated" needs a voter that is missing or quarantined.  A complete cluster of one or
 * two tolerates no failure either, but it was set up so, and an alarm that never clears is ignored.
 *
 * These alarms only report.  paxos_health() and the protocol do not depend on them.  A witness that is full is also
 * published for the sessions, which then send no writes (acceptor/truncate.c).
 *
 * State: when each member last answered, in the proposer's memory.  A new proposer starts a new
 * grace period.
 */
#include "postgres.h"

#include "lib/stringinfo.h"

#include "base/alarm.h"
#include "base/settings.h"
#include "proposer/member_alarms.h"
#include "session/fitness.h"

#define MIN_GRACE_US UINT64CONST(10000000)

#define UNFIT_GRACE_TIMEOUTS 5

#define WITNESS_ALARM_PERCENT 50

typedef enum Reach
{
	REACH_OK,
	REACH_SILENT,
	REACH_REFUSED,    /* its server answers, but this node cannot log in */
	REACH_QUARANTINED /* it answers, but does not vote; it has an alarm of its own */
} Reach;

typedef struct Contact
{
	px_usec answered_at;
	Reach reach;
	px_node node;
} Contact;

/* In the order of life->members, as of the configuration in config_slot. */
static Contact contacts[PX_MAX_MEMBERS];
static int n_contacts = 0;
static px_slot config_slot = 0;
static px_usec updated_at = 0;

static Contact
previous_contact(px_node node, px_usec now)
{
	for (int i = 0; i < n_contacts; i++)
	{
		if (contacts[i].node == node)
			return contacts[i];
	}
	return (Contact){.answered_at = now, .reach = REACH_OK, .node = node};
}

/* Raises the alarm if there are members in that state, and otherwise clears it. */
static void
report_members(const PaxosLife *life, Reach reach, PaxosAlarmKind kind, const char *verb)
{
	StringInfoData detail;
	int n = 0;

	initStringInfo(&detail);
	appendStringInfo(&detail, "this node cannot %s ", verb);
	for (int i = 0; i < n_contacts; i++)
	{
		if (contacts[i].reach == reach)
			appendStringInfo(&detail, "%s\"%s\"", n++ > 0 ? ", " : "", life->members[i].name);
	}
	if (n > 0)
		paxos_alarm_raise(kind, 0, detail.data);
	else
		(void) paxos_alarm_clear(kind, 0);
	pfree(detail.data);
}

static void
report_tolerance(const PaxosLife *life)
{
	int voters = px_config_voters(&life->config);
	int majority = px_quorum_size(&life->config);
	int reached = voters;
	char detail[PAXOS_ERROR_TEXT];

	for (int i = 0; i < n_contacts; i++)
	{
		if (contacts[i].reach != REACH_OK && px_config_is_voter(&life->config, contacts[i].node))
			reached--;
	}
	if (reached == voters || reached > majority)
	{
		(void) paxos_alarm_clear(PAXOS_ALARM_NO_TOLERANCE, 0);
		return;
	}
	snprintf(detail, sizeof(detail), "%d of %d voters are available to this node: %s", reached,
			 voters,
			 reached == majority ? "no further failure is tolerated" : "that is not a majority");
	paxos_alarm_raise(PAXOS_ALARM_NO_TOLERANCE, 0, detail);
}

/* Members that answer, and so have no other alarm.  A node that is unfit itself may have old news. */
static void
report_unfit(PaxosLife *life)
{
	px_usec grace = UNFIT_GRACE_TIMEOUTS * (px_usec) paxos_election_timeout_ms * 1000;
	StringInfoData detail;

	initStringInfo(&detail);
	for (int i = 0; i < n_contacts && paxos_is_fit(life->self); i++)
	{
		const PaxosPeer *peer = paxos_find_peer(life, contacts[i].node);
		px_rating rating = paxos_rating(contacts[i].node);

		if (!px_is_fit(rating.grade) && contacts[i].reach == REACH_OK && peer != NULL &&
			peer->state == PAXOS_PEER_UP && peer->answered_at > rating.since &&
			life->now >= Max(rating.since, peer->up_at) + grace)
			appendStringInfo(
				&detail, "%s\"%s\" %s", detail.len > 0 ? "; " : "", life->members[i].name,
				life->members[i].joining ? "is still joining" : paxos_grade_text(rating.grade));
	}
	if (detail.len > 0)
		paxos_alarm_raise(PAXOS_ALARM_UNFIT, 0, detail.data);
	else
		(void) paxos_alarm_clear(PAXOS_ALARM_UNFIT, 0);
	pfree(detail.data);
}

static void
report_witness(PaxosLife *life)
{
	const PaxosMember *fullest = NULL;
	int most = 0;

	for (int i = 0; i < life->n_members; i++)
	{
		const PaxosPeer *peer = paxos_find_peer(life, life->members[i].node);
		int used = 0;

		if (life->members[i].node == life->self)
			used = paxos_shared->witness_room_used;
		else if (peer != NULL && peer->state == PAXOS_PEER_UP)
			used = peer->look.room_used;
		if (used > most)
		{
			most = used;
			fullest = &life->members[i];
		}
	}
	paxos_shared->full_witness = most >= 100 ? fullest->node : 0;
	if (most >= WITNESS_ALARM_PERCENT)
	{
		char *detail =
			psprintf("witness \"%s\" has used %d%% of its room for writes that a data node lacks",
					 fullest->name, most);

		paxos_alarm_raise(PAXOS_ALARM_WITNESS, 0, detail);
		pfree(detail);
	}
	else
		(void) paxos_alarm_clear(PAXOS_ALARM_WITNESS, 0);
}

void
paxos_member_alarms_update(PaxosLife *life)
{
	px_usec grace = Max(MIN_GRACE_US, 4 * (px_usec) paxos_election_timeout_ms * 1000);
	Contact current[PX_MAX_MEMBERS];
	bool changed = life->n_members != n_contacts || life->config.slot != config_slot;

	/* If this process stood still, the others have had no chance to answer. */
	bool paused = life->now > updated_at + grace / 2;

	for (int i = 0; i < life->n_members; i++)
	{
		const PaxosPeer *peer = paxos_find_peer(life, life->members[i].node);
		Contact contact = previous_contact(life->members[i].node, life->now);
		Reach before = contact.reach;
		bool up = peer != NULL && peer->state == PAXOS_PEER_UP;

		/* A follower sends nothing to its own acceptor, so there the connection is enough. */
		if ((paused && before == REACH_OK) || (up && contact.node == life->self))
			contact.answered_at = life->now;
		else if (up && !peer->look.quarantined)
			contact.answered_at = Max(contact.answered_at, peer->answered_at);

		if (life->now < contact.answered_at + grace)
			contact.reach = REACH_OK;
		else if (up && life->now < peer->answered_at + grace)
			contact.reach = REACH_QUARANTINED;
		else
			contact.reach = peer != NULL && peer->refused ? REACH_REFUSED : REACH_SILENT;
		changed |= contact.reach != before;
		current[i] = contact;
	}
	n_contacts = life->n_members;
	memcpy(contacts, current, sizeof(Contact) * n_contacts);
	config_slot = life->config.slot;
	updated_at = life->now;

	if (changed)
	{
		report_members(life, REACH_SILENT, PAXOS_ALARM_UNREACHABLE, "reach");
		report_members(life, REACH_REFUSED, PAXOS_ALARM_LOGIN, "log in to");
		report_tolerance(life);
	}
	report_unfit(life);
	report_witness(life);
}

void
paxos_member_alarms_clear(void)
{
	n_contacts = 0;
	paxos_shared->full_witness = 0;
	(void) paxos_alarm_clear(PAXOS_ALARM_WITNESS, 0);
	(void) paxos_alarm_clear(PAXOS_ALARM_UNREACHABLE, 0);
	(void) paxos_alarm_clear(PAXOS_ALARM_LOGIN, 0);
	(void) paxos_alarm_clear(PAXOS_ALARM_UNFIT, 0);
	(void) paxos_alarm_clear(PAXOS_ALARM_NO_TOLERANCE, 0);
}
