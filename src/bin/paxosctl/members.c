/*
 * members.c
 *	  paxosctl remove and paxosctl transfer.
 *
 * The SQL functions make the binding checks.  Those here fail sooner, and also in a dry run.
 */
#include "cluster.h"
#include "commands.h"
#include "further.h"
#include "keys/due.h"
#include "keys/replace.h"
#include "options.h"
#include "plan.h"
#include "report.h"
#include "server.h"

/* An ordinary role has been granted the documented functions. */
static const char *
own_prefix(void)
{
	return server.superuser ? "paxos." : format("%s.paxos_", extension_schema(server.conn));
}

static void
remove_step(const void *argument)
{
	const Member *member = argument;

	if (is_managed(member) && !options.keep_keys)
		mark_keys_due(member->name);
	query(server.conn, format("SELECT %sremove_member($1::text, $2::boolean)", own_prefix()),
		  PARAMETERS(member->name, json_bool(options.force)));
}

static void
revoke_step(const void *conninfo)
{
	revoke_keys(conninfo);
}

/* 'member' is NULL if an earlier run has removed it. */
static void
plan_revocation(const Cluster *cluster, const Member *member)
{
	const Member *any = member != NULL ? member : cluster->members;

	if (is_managed(any) && !options.keep_keys)
		plan_add(revoke_step, member != NULL && member->conn != NULL ? member->conninfo : NULL,
				 REVOKE_KEYS_STEP);
}

static void
check_further_majorities(const Cluster *cluster, const Member *member)
{
	for (const Cluster *c = cluster->next; c != NULL && !options.force; c = c->next)
	{
		Cluster after = without_member(c, member_with_id(c, member->id));

		if (!has_quorum(c) || !has_quorum(&after))
			fail(EXIT_ERROR, trimmed(missing_votes(c, member_with_id(c, member->id))),
				 "Wait until \"paxosctl status\" shows no problem in it, or use --force.",
				 "database \"%s\" would have no quorum without member \"%s\"", c->database,
				 member->name);
	}
}

/* An earlier run has removed it from the root, and has not seen the end. */
static bool
is_half_removed(const Cluster *cluster, const char *name)
{
	return query_value(server.conn, "SELECT 1 FROM paxos.members WHERE $1 IN (name, node_id::text)",
					   PARAMETERS(name)) == NULL &&
		   has_quorum(cluster) &&
		   further_without(server.conn, LACKS_MEMBER, PARAMETERS(name)) != NULL;
}

void
command_remove(void)
{
	const Cluster *cluster;
	const Member *member;
	Member removed; /* a survey overwrites the cluster */
	Cluster after;

	open_cluster_database();
	cluster = survey_cluster();
	if (is_half_removed(cluster, options.argument))
	{
		plan_further_removal(cluster, options.argument);
		plan_revocation(cluster, NULL);
		plan_run();
		result_add("removed", quote_json(options.argument));
		return;
	}
	member = find_member(cluster, options.argument);
	require_quorum(cluster);

	after = without_member(cluster, member);
	if (after.voters == 0)
		fail(EXIT_ERROR, NULL, "To dissolve the cluster, see \"Uninstall\" in the manual.",
			 "member \"%s\" is the only voter", member->name);
	if (!has_quorum(&after) && !options.force)
		fail(EXIT_ERROR,
			 format("Only %d of the remaining %d voters can be reached.", after.voters_up,
					after.voters),
			 "Start or remove the members that are down first, or use --force.",
			 "the cluster would have no quorum without member \"%s\"", member->name);
	check_further_majorities(cluster, member);

	removed = *member;
	member = &removed;
	plan_add(remove_step, member, "remove member \"%s\", leaving %d voter%s, of which %d may fail",
			 member->name, after.voters, plural(after.voters), failures_tolerated(&after));
	plan_further_removal(cluster, member->name);
	plan_revocation(cluster, member);
	plan_run();
	result_add("removed", quote_json(member->name));
	note("Member \"%s\" has been removed.", member->name);
	if (member->conninfo == NULL && !options.keep_keys)
		note("If paxosctl has set it up, it can still log in as a node.  A superuser must run "
			 "\"paxosctl rekey\".");
}

static void
transfer_step(const void *argument)
{
	const Member *member = argument;
	const char *id =
		query_value(server.conn, format("SELECT %stransfer_leadership($1::text)", own_prefix()),
					PARAMETERS(member != NULL ? member->name : NULL));
	const char *name = query_value(server.conn, "SELECT name FROM paxos.members WHERE node_id = $1",
								   PARAMETERS(id));

	result_add("leader", quote_json(name));
	note("Member \"%s\" is the leader.", name);
}

void
command_transfer(void)
{
	const Cluster *cluster;
	const Member *member = NULL;

	open_cluster_database();
	cluster = survey_cluster();
	if (options.argument != NULL)
		member = find_member(cluster, options.argument);
	require_quorum(cluster);
	if (member != NULL && (!member_is_up(member) || !member->voter))
		fail(EXIT_ERROR,
			 member->voter ? format("It is %s.", member_state(member)) : "It does not vote.",
			 "\"paxosctl status\" shows the members.", "member \"%s\" cannot be the leader",
			 member->name);

	plan_add(transfer_step, member, "make %s the leader",
			 member != NULL ? format("member \"%s\"", member->name)
							: "the most up-to-date follower");
	plan_run();
}
