/*
 * database_settings.c
 *	  Settings that may have a value for each database with a cluster.
 *
 * Where a server stands among the others is another matter in each of its clusters.  So such a setting
 * is one value for all of them, or a list: 'shop=10, stock=5'.  A database that is not in the list has
 * the default.  SHOW and current_setting() say what holds in the database where they are asked, which is
 * how other nodes ask (proposer/leader_priority.c).
 *
 * ALTER DATABASE ... SET would not do: workers read that only when they begin.
 *
 * No state.
 */
#include "postgres.h"

#include "utils/builtins.h"

#include "base/clusters.h"
#include "base/database_settings.h"
#include "base/settings.h"
#include "base/shmem.h"

#define HIGHEST_PRIORITY 100
#define VALUE_BYTES 32

/* Splits 'shop=10'; NULL: there is no value.  The item is changed. */
static char *
value_of(char *item)
{
	char *value = strrchr(item, '=');

	if (value == NULL)
		return NULL;
	*value++ = '\0';
	for (char *end = value - 1; end > item && end[-1] == ' '; end--)
		end[-1] = '\0';
	return value + strspn(value, " ");
}

static bool
is_priority(const char *value)
{
	int n;

	return parse_int(value, &n, 0, NULL) && n >= 0 && n <= HIGHEST_PRIORITY;
}

static bool
is_bool(const char *value)
{
	bool b;

	return parse_bool(value, &b);
}

static bool
check(const char *text, bool (*valid)(const char *))
{
	char *rest = pstrdup(text);
	char *item;

	if (strchr(text, '=') == NULL)
		return valid(text);
	while ((item = paxos_next_item(&rest)) != NULL)
	{
		char *value = value_of(item);

		if (value == NULL || !valid(value))
			return false;
		if (paxos_cluster_named(item) >= 0)
			continue;
		GUC_check_errdetail("Database \"%s\" is not in paxos.database.", item);
		return false;
	}
	return true;
}

/*
 * Copies what holds in this process's cluster; "": the default.  What is longer is no value of these
 * settings.
 */
static void
look_up(const char *text, char *value, Size size)
{
	int cluster = PaxosIsFurther(paxos_cluster) ? PAXOS_ROOT : paxos_cluster;
	char *copy;
	char *rest;
	char *item;

	if (strchr(text, '=') == NULL)
	{
		strlcpy(value, text, size);
		return;
	}
	value[0] = '\0';
	rest = copy = pstrdup(text);
	while ((item = paxos_next_item(&rest)) != NULL)
	{
		char *of_item = value_of(item);

		if (of_item != NULL && paxos_cluster_named(item) == cluster)
			strlcpy(value, of_item, size);
	}
	pfree(copy);
}

bool
paxos_check_witness(char **value, void **extra, GucSource source)
{
	return check(*value, is_bool);
}

bool
paxos_check_leader_priority(char **value, void **extra, GucSource source)
{
	return check(*value, is_priority);
}

bool
paxos_witness_here(void)
{
	char value[VALUE_BYTES];
	bool on = false;

	look_up(paxos_witnesses, value, sizeof(value));
	return parse_bool(value, &on) && on;
}

int
paxos_leader_priority(void)
{
	char value[VALUE_BYTES];
	int n = 0;

	/* A further database is led where its root is. */
	if (PaxosIsFurther(paxos_cluster))
		return paxos_shared_of(PAXOS_ROOT)->role == PX_LEADER ? HIGHEST_PRIORITY : 0;
	look_up(paxos_leader_priorities, value, sizeof(value));
	return parse_int(value, &n, 0, NULL) ? n : 0;
}

const char *
paxos_show_witness(void)
{
	return paxos_witness_here() ? "on" : "off";
}

const char *
paxos_show_leader_priority(void)
{
	return psprintf("%d", paxos_leader_priority());
}
