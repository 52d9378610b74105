/*
 * compare.c
 *	  The settings that should have one value on all members.
 *
 * These are the shared ones, and those that affect the protocol or the result of a statement.  Settings for speed, memory
 * and logging may well differ.  A member is compared with the shared value's holders, or else with the commonest value.
 */
#include <string.h>

#include "compare.h"
#include "fixes.h"
#include "server.h"
#include "values.h"

/* clang-format off */
static const char *const of_protocol[] = {
	"paxos.election_timeout", "paxos.heartbeat_interval", "paxos.lag_timeout", MAX_DATABASES};

/* A witness runs no statements.  paxos.read_consistency is meant to be chosen for each member. */
static const char *const of_results[] = {
	"paxos.advisory_locks", "paxos.ddl", "paxos.digest_secret", "paxos.local_writes", "paxos.notify",
	"paxos.report_read_only", "paxos.request_retention", "paxos.row_locks", "paxos.sequences", "paxos.xmin",
	"array_nulls", "backslash_quote", "bytea_output", "check_function_bodies", "createrole_self_grant", "DateStyle",
	"default_table_access_method", "default_text_search_config", "default_transaction_deferrable",
	"default_transaction_isolation", "extra_float_digits", "gin_fuzzy_search_limit", "IntervalStyle", "lc_monetary",
	"lc_numeric", "lc_time", "lo_compat_privileges", "max_prepared_transactions", "password_encryption",
	"quote_all_identifiers", "restrict_nonsystem_relation_kind", "row_security", "search_path", "session_replication_role",
	"standard_conforming_strings", "TimeZone", "timezone_abbreviations", "transform_null_equals", "xmlbinary", "xmloption"};
/* clang-format on */

static bool
is_listed(const char *name, const char *const *names, int n)
{
	while (n > 0 && !equal(names[n - 1], name))
		n--;
	return n > 0;
}

/* NULL if the member's value is unknown, or does not matter. */
static const char *
compared_value(const Member *member, const char *name)
{
	if (!member_is_up(member) ||
		(member->witness && is_listed(name, of_results, lengthof(of_results))))
		return NULL;
	return value_on(member, name).text;
}

/* The member whose value the others should have.  Among equals, it is this server. */
static const Member *
model_for(const Cluster *cluster, const char *name, const char *shared)
{
	const Member *model = NULL;
	int best = 0;

	for (const Member *m = cluster->members; m < cluster->members + cluster->n_members; m++)
	{
		const char *value = compared_value(m, name);
		int score = equal(value, shared) ? MAX_MEMBERS : 0;

		for (int i = 0; i < cluster->n_members; i++)
			score += equal(value, compared_value(&cluster->members[i], name));
		if (score > best || (score == best && score > 0 && m->self))
		{
			model = m;
			best = score;
		}
	}
	return model;
}

static void
suggest_value(const Member *member, const Member *model, const char *name, const char *shared)
{
	Value value = value_on(model, name);

	if (equal(value.source, "database") || equal(value_on(member, name).source, "database"))
		suggest(CHECK, "to see what ALTER DATABASE has set", sql_on(member, "\\drds"));
	else if (is_secret(name))
		suggest(CHECK, "to see the value that all members need", sql_on(model, "SHOW %s", name));
	else if (shared != NULL && !equal(value_on(member, name).source, "command line"))
		suggest(FIX, NULL,
				paxosctl_on(model, format("config set %s %s", name, quote_shell(shared))));
	else
		suggest_setting(member, name, value.text);
}

/* A member that waits for a restart, or has rejected the shared value, is reported for that. */
static bool
is_explained(const Member *member, const char *name)
{
	const PGresult *shared = shared_settings(member->conn);
	int row = row_named(shared, name);

	return pending_settings(member->conn, name) != NULL ||
		   (row >= 0 && field(shared, row, "error") != NULL);
}

static void
compare_setting(const Cluster *cluster, const char *name, const char *shared)
{
	const Member *model = model_for(cluster, name, shared);

	for (const Member *m = cluster->members; m < cluster->members + cluster->n_members; m++)
	{
		const char *value = compared_value(m, name);

		if (value == NULL || equal(value, compared_value(model, name)) || is_explained(m, name) ||
			is_explained(model, name))
			continue;
		if (is_secret(name))
			problem(m, "setting", "has another value of %s than %s", name, model->name);
		else
			problem(m, "setting", "has %s = %s, but %s has %s", name, value, model->name,
					compared_value(model, name));
		suggest_value(m, model, name, shared);
	}
}

void
compare_settings(const Cluster *cluster)
{
	const PGresult *shared = shared_settings(server.conn);

	for (int i = 0; i < PQntuples(shared); i++)
	{
		if (field(shared, i, "value") != NULL)
			compare_setting(cluster, field(shared, i, "name"), field(shared, i, "value"));
	}
	for (int i = 0; i < lengthof(of_protocol) + lengthof(of_results); i++)
	{
		const char *name =
			i < lengthof(of_protocol) ? of_protocol[i] : of_results[i - lengthof(of_protocol)];
		int row = row_named(shared, name);

		if (row < 0 || field(shared, row, "value") == NULL)
			compare_setting(cluster, name, NULL);
	}
}
