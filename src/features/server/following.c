/*
 * following.c
 *	  The members of a further database follow those of the root, by their ids (protocol.md § 7.1).
 *
 * The leader copies the root's configuration, so a new voter votes before it has this database's tables.  But it is no copy of
 * them.  Until enough of the root's voters have the tables, the present voters stay, and the others join without a vote.
 *
 * No state.
 */
#include "postgres.h"

#include "acceptor/memory.h"
#include "admin/form.h"
#include "base/error.h"
#include "base/settings.h"
#include "base/version.h"
#include "server/following.h"
#include "server/status.h"

PaxosMemberList *
paxos_members_of_root(const PaxosRootView *root)
{
	PaxosMemberList *members = palloc0(sizeof(PaxosMemberList));

	for (; members->n < root->members.n; members->n++)
	{
		const PaxosMember *r = &root->members.m[members->n];
		PaxosMember *m = &members->m[members->n];
		char *conninfo = paxos_conninfo_for(r->conninfo, paxos_database);

		paxos_form_check_conninfo(members->n + 1, conninfo);
		m->node = r->node;
		m->voter = r->voter;
		m->joining = r->joining;
		strlcpy(m->name, r->name, sizeof(m->name));
		strlcpy(m->conninfo, conninfo, sizeof(m->conninfo));
	}
	return members;
}

/* All spoke version 7 when the database was founded, even if this node's root has not heard one of them yet. */
void
paxos_note_versions_of_root(const PaxosRootView *root)
{
	for (int i = 0; i < root->members.n; i++)
	{
		if (root->members.m[i].node != root->self)
			paxos_peer_memory_init_version(root->members.m[i].node,
										   Max(root->version, PAXOS_VERSION_1_5));
	}
}

static const PaxosMember *
find(const PaxosMemberList *members, px_node node)
{
	for (int i = 0; i < members->n; i++)
	{
		if (members->m[i].node == node)
			return &members->m[i];
	}
	return NULL;
}

static bool
votes(const PaxosMemberList *members, px_node node)
{
	return find(members, node) != NULL && find(members, node)->voter;
}

static bool
are_same(const PaxosMemberList *a, const PaxosMemberList *b)
{
	return a->n == b->n && memcmp(a->m, b->m, a->n * sizeof(a->m[0])) == 0;
}

/* Is a majority of these voters with this leader, and does every majority have a data node with the tables? */
static bool
can_take_over(const PaxosMemberList *members)
{
	px_config config = {.n_members = members->n};
	bool witness[PX_MAX_MEMBERS] = {false};
	px_slot loaded[PX_MAX_MEMBERS] = {0};
	uint64 present[PX_MAX_MEMBERS] = {0};

	for (int i = 0; i < members->n; i++)
	{
		PaxosPeerStatus peer = paxos_peer_in(paxos_cluster, members->m[i].node);
		bool is_self = members->m[i].node == paxos_shared->node_id;

		config.members[i].node = members->m[i].node;
		config.members[i].voter = members->m[i].voter;
		witness[i] = is_self ? paxos_witness : peer.look.witness;
		loaded[i] = is_self || (peer.look.known && peer.durable > 0);
		present[i] = peer.open;
	}
	return px_quorum_watermark(&config, present) != 0 &&
		   px_quorum_in_tables(&config, witness, loaded) != 0;
}

/* The present voters, and the other members of the root without a vote.  The proposer promotes those that are joining. */
static PaxosMemberList *
with_present_voters(const PaxosMemberList *before, const PaxosMemberList *wanted)
{
	PaxosMemberList *step = palloc0(sizeof(PaxosMemberList));
	int voters = 0;

	for (int i = 0; i < before->n; i++)
	{
		const PaxosMember *m = find(wanted, before->m[i].node);

		voters += before->m[i].voter;
		if (m != NULL || before->m[i].voter)
			step->m[step->n++] = m != NULL ? *m : before->m[i];
	}
	for (int i = 0; i < wanted->n && step->n < PX_MAX_MEMBERS; i++)
	{
		if (find(before, wanted->m[i].node) == NULL)
			step->m[step->n++] = wanted->m[i];
	}
	for (int i = 0; i < step->n; i++)
	{
		PaxosMember *m = &step->m[i];
		bool is_to_vote = m->voter || m->joining;

		m->voter = votes(before, m->node);
		m->joining = !m->voter && is_to_vote && voters++ < PX_MAX_VOTERS;
	}
	return step;
}

/* As the root had them while its new voters were joining. */
static PaxosMemberList *
without_new_voters(const PaxosMemberList *before, const PaxosMemberList *wanted)
{
	PaxosMemberList *step = palloc(sizeof(PaxosMemberList));
	bool has_voter = false;

	*step = *wanted;
	for (PaxosMember *m = step->m; m < step->m + step->n; m++)
	{
		m->joining |= m->voter && !votes(before, m->node);
		m->voter &= !m->joining;
		has_voter |= m->voter;
	}
	return has_voter ? step : NULL;
}

static bool
has_rejoined_server(const PaxosMemberList *before, const PaxosMemberList *wanted)
{
	for (const PaxosMember *old = before->m; old < before->m + before->n; old++)
	{
		for (int i = 0; i < wanted->n && find(wanted, old->node) == NULL; i++)
		{
			if (strcmp(wanted->m[i].name, old->name) == 0 ||
				strcmp(wanted->m[i].conninfo, old->conninfo) == 0)
				return true;
		}
	}
	return false;
}

/* A server that has rejoined loads no tables while its former id is a member, so that id goes first if it can. */
static PaxosMemberList *
step_towards(const PaxosMemberList *before, const PaxosMemberList *wanted)
{
	PaxosMemberList *step = without_new_voters(before, wanted);

	return step != NULL && has_rejoined_server(before, wanted) && can_take_over(step)
			   ? step
			   : with_present_voters(before, wanted);
}

bool
paxos_follow_root(const PaxosMemberList *before, const PaxosRootView *root)
{
	PaxosMemberList *wanted = paxos_members_of_root(root);

	/* It can have caught up here first. */
	for (int i = 0; i < wanted->n; i++)
	{
		PaxosMember *m = &wanted->m[i];

		m->voter |= m->joining && votes(before, m->node);
		m->joining &= !m->voter;
	}
	if (are_same(wanted, before))
		return false;
	if (!can_take_over(wanted))
		wanted = step_towards(before, wanted);
	if (are_same(wanted, before))
		ereport(ERROR,
				(errcode(ERRCODE_CANNOT_CONNECT_NOW),
				 errmsg("it keeps its voters until enough of the new ones have its tables")));
	wanted->slot = before->slot;
	wanted->highest_node = before->highest_node;
	paxos_note_versions_of_root(root);
	(void) paxos_members_propose(before, wanted, false);
	return true;
}
