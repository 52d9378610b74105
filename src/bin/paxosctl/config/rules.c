/*
 * rules.c
 *	  The clients' rules in pg_hba.conf.
 *
 * libpq tries no further host after one has rejected its login.  So members must have the same rules, whether these are shared
 * or their own.  They are compared as PostgreSQL has parsed them, and in their order.
 */
#include "rules.h"
#include "fixes.h"

bool
is_rules(const char *name)
{
	return equal_ignoring_case(name, RULES_SETTING);
}

/* Reports a file that is not in effect.  Returns the rules; NULL if they are unknown, or do not matter. */
static PGresult *
read_rules(const Member *member)
{
	PGresult *rules =
		member->conn != NULL
			? try_query(member->conn, "SELECT * FROM paxos.client_rules()", NO_PARAMETERS)
			: NULL;

	for (int i = 0; i < PQntuples(rules); i++)
	{
		if (field(rules, i, "error") == NULL)
			continue;
		problem(member, "pg_hba", "has an error in pg_hba.conf, and would not start again: %s",
				field(rules, i, "error"));
		suggest(FIX, "after you have corrected it", sql_on(member, "SELECT pg_reload_conf()"));
		return NULL;
	}
	if (equal(field(rules, 0, "is_loaded"), "f"))
	{
		problem(member, "pg_hba", "has not been reloaded since its pg_hba.conf was changed");
		suggest(FIX, NULL, sql_on(member, "SELECT pg_reload_conf()"));
	}
	return succeeded(rules) && !member->witness ? rules : NULL;
}

static bool
same_rule(const PGresult *a, int i, const PGresult *b, int j)
{
	return equal(field(a, i, "rule"), field(b, j, "rule")) &&
		   equal(field(a, i, "options"), field(b, j, "options"));
}

/* The first row in which they differ, or -1. */
static int
first_difference(const PGresult *a, const PGresult *b)
{
	int i = 0;

	while (same_rule(a, i, b, i))
		i++;
	return i < PQntuples(a) || i < PQntuples(b) ? i : -1;
}

/* Is that rule of 'a' missing in 'b'? */
static bool
is_only_in(const PGresult *a, int i, const PGresult *b)
{
	for (int j = 0; j < PQntuples(b); j++)
	{
		if (same_rule(a, i, b, j))
			return false;
	}
	return i < PQntuples(a);
}

static void
report_difference(const Member *member, const PGresult *rules, const Member *model,
				  const PGresult *wanted)
{
	int i = first_difference(rules, wanted);
	const char *own = field(rules, i, "rule");
	const char *other = field(wanted, i, "rule");
	const char *how = equal(own, other)              ? format("\"%s\" has other options", own)
					  : is_only_in(wanted, i, rules) ? format("it lacks \"%s\"", other)
					  : is_only_in(rules, i, wanted) ? format("it also has \"%s\"", own)
													 : format("\"%s\" comes earlier", own);

	problem(member, "pg_hba", "has other rules in pg_hba.conf than %s: %s", model->name, how);
	suggest(CHECK, "to see all its rules", sql_on(member, "TABLE pg_hba_file_rules"));
	suggest(FIX, "after you have moved the clients' lines from all servers to a file rules.conf",
			paxosctl_on(model, "config set " RULES_SETTING " --value-file rules.conf"));
}

/* The model has the commonest rules. */
void
compare_rules(const Cluster *cluster)
{
	PGresult *rules[MAX_MEMBERS];
	int model = 0;
	int best = 0;

	for (int i = 0; i < cluster->n_members; i++)
		rules[i] = read_rules(&cluster->members[i]);
	for (int i = 0; i < cluster->n_members; i++)
	{
		int score = 0;

		for (int j = 0; rules[i] != NULL && j < cluster->n_members; j++)
			score += rules[j] != NULL && first_difference(rules[i], rules[j]) < 0;
		if (score > best)
		{
			model = i;
			best = score;
		}
	}
	for (int i = 0; i < cluster->n_members; i++)
	{
		if (rules[i] != NULL && first_difference(rules[i], rules[model]) >= 0)
			report_difference(&cluster->members[i], rules[i], &cluster->members[model],
							  rules[model]);
	}
}
