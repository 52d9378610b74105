/*
 * clusters.c
 *	  The clusters of this server: one for each database that paxos.database names.
 *
 * Nothing is shared between them: each has its own members, log, workers and shared memory, and a
 * process works for one of them.  So all other files speak of *the* cluster, and find it in variables
 * that this process has set once: paxos_database, paxos_shared, and those of the parts that init.c lays
 * out.  Who has to look at another one, because it drops its database or counts connections, names it
 * (paxos_shared_of(), paxos_lock_of()).
 *
 * When a process knows for which it works:
 *
 *	workers		they are told when they are registered
 *	clients		at the end of authentication (guard/reserve.c), by the database's name
 *	others		such as parallel workers and those of other extensions: with their first statement,
 *				if there is more than one cluster (hooks/chains.c)
 *
 * In a database that has none the variables are those of the first, as on a server with one cluster:
 * the functions find out that they are in the wrong place (base/require.c).
 *
 * State: which cluster this process works for.  The list is made in the postmaster and never changes.  Further databases
 * are not in it, but have places (base/places.c).
 */
#include "postgres.h"

#include "access/xact.h"
#include "commands/dbcommands.h"
#include "miscadmin.h"
#include "storage/ipc.h"
#include "storage/shmem.h"
#include "utils/memutils.h"

#include "base/clusters.h"
#include "base/places.h"
#include "base/settings.h"

int paxos_n_clusters = 1;
int paxos_n_places = 0;
int paxos_cluster = 0;

static char *databases[PAXOS_MAX_CLUSTERS] = {"postgres"};
static void (*attach_shmem)(void) = NULL;
static bool chosen = false;
static bool has_cluster = false;
static bool lays_out_anew = false;

/* ---- the list ---- */

/* The text is changed. */
char *
paxos_next_item(char **text)
{
	char *name = *text;
	char *end;

	if (name == NULL)
		return NULL;
	name += strspn(name, " \t\n");
	if (*name == '"' && (end = strchr(name + 1, '"')) != NULL &&
		(end[1 + strspn(end + 1, " \t\n")] == ',' || end[1 + strspn(end + 1, " \t\n")] == '\0'))
	{
		name++;
		*text = strchr(end + 1, ',');
	}
	else
	{
		*text = end = strchr(name, ',');
		if (end == NULL)
			end = name + strlen(name);
		while (end > name && strchr(" \t\n", end[-1]) != NULL)
			end--;
	}
	if (*text != NULL)
		(*text)++;
	*end = '\0';
	return name;
}

int
paxos_cluster_named(const char *database)
{
	for (int i = 0; i < paxos_n_clusters && database != NULL; i++)
	{
		if (strcmp(databases[i], database) == 0)
			return i;
	}
	return -1;
}

int
paxos_cluster_find(const char *database)
{
	int cluster = paxos_cluster_named(database);

	return cluster >= 0 || database == NULL ? cluster : paxos_place_named(database);
}

char *
paxos_cluster_database(int cluster)
{
	PaxosDatabasePlace place;

	if (!PaxosIsFurther(cluster))
		return databases[cluster];
	return pstrdup(paxos_place_get(cluster, &place) ? NameStr(place.name) : "");
}

char *
paxos_databases_text(void)
{
	StringInfoData text;

	initStringInfo(&text);
	appendStringInfo(&text, "database%s", paxos_n_clusters > 1 ? "s" : "");
	for (int i = 0; i < paxos_n_clusters; i++)
		appendStringInfo(&text, "%s \"%s\"",
						 i == 0                      ? ""
						 : i == paxos_n_clusters - 1 ? " and"
													 : ",",
						 databases[i]);
	return text.data;
}

/* ---- which one this process works for ---- */

const char *
paxos_shmem_name(const char *part)
{
	return paxos_cluster == 0 ? part : psprintf("%s %d", part, paxos_cluster + 1);
}

void *
paxos_shmem_part(const char *part, Size size, bool *found)
{
	void *memory = ShmemInitStruct(paxos_shmem_name(part), size, found);

	if (lays_out_anew)
	{
		memset(memory, 0, size);
		*found = false;
	}
	return memory;
}

void *
paxos_shmem_part_of_root(const char *part, Size size, bool *found)
{
	return PaxosIsFurther(paxos_cluster) ? ShmemInitStruct(part, size, found)
										 : paxos_shmem_part(part, size, found);
}

void
paxos_cluster_lay_out_anew(int cluster)
{
	int own = paxos_cluster;

	/* After an error, this process would be working for the wrong cluster. */
	ExitOnAnyError = true;
	HOLD_INTERRUPTS();
	paxos_cluster = cluster;
	lays_out_anew = true;
	attach_shmem();
	lays_out_anew = false;
	paxos_cluster = own;
	attach_shmem();
	RESUME_INTERRUPTS();
	ExitOnAnyError = false;
}

/* False: the place has been released since it was found. */
static bool
use(int cluster, const char *database)
{
	chosen = true;
	has_cluster = cluster >= 0;
	if (cluster == paxos_cluster || cluster < 0)
		return has_cluster;
	if (PaxosIsFurther(cluster) && !paxos_place_attach(cluster, database))
		return has_cluster = false;
	paxos_cluster = cluster;
	paxos_database = MemoryContextStrdup(TopMemoryContext, paxos_cluster_database(cluster));
	attach_shmem();
	return true;
}

void
paxos_cluster_use(int cluster)
{
	if (!use(cluster, NULL) && cluster >= 0)
		proc_exit(0);
	paxos_place_check_worker();
}

int
paxos_cluster_use_database(const char *database)
{
	if (!chosen)
		(void) use(paxos_cluster_find(database), database);
	return has_cluster ? paxos_cluster : -1;
}

/* No catalog may be looked at in a failed transaction. */
void
paxos_cluster_choose(void)
{
	if (chosen || !IsTransactionState() || !OidIsValid(MyDatabaseId))
		return;
	(void) paxos_cluster_use_database(get_database_name(MyDatabaseId));
}

const char *
paxos_show_database(void)
{
	return has_cluster ? paxos_database : paxos_databases;
}

/* ---- the start ---- */

static void
unusable(const char *why)
{
	ereport(FATAL,
			(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
			 errmsg("invalid value for parameter \"paxos.database\": \"%s\"", paxos_databases),
			 errdetail_internal("%s", why)));
}

void
paxos_clusters_read(void)
{
	char *rest = MemoryContextStrdup(TopMemoryContext, paxos_databases);
	char *name;
	int n = 0;

	while ((name = paxos_next_item(&rest)) != NULL)
	{
		if (name[0] == '\0' && (n > 0 || rest != NULL))
			unusable("A name is missing.");
		if (n == PAXOS_MAX_CLUSTERS)
			unusable(psprintf("A server can have %d clusters.", PAXOS_MAX_CLUSTERS));
		for (int i = 0; i < n; i++)
		{
			if (strcmp(databases[i], name) == 0)
				unusable(psprintf("Database \"%s\" is named twice.", name));
		}
		databases[n++] = name;
	}
	paxos_n_clusters = n;
	paxos_database = databases[0];

	/* With one cluster a server starts all the same, and an alarm says what is missing.  PostgreSQL has a
	 * worker of its own. */
	if (n > 1 && max_worker_processes <= PAXOS_WORKERS * n)
		ereport(FATAL,
				(errcode(ERRCODE_CONFIGURATION_LIMIT_EXCEEDED),
				 errmsg("max_worker_processes = %d is too low for %d databases with "
						"consensus tables",
						max_worker_processes, n),
				 errdetail("Each database in paxos.database has %d processes.", PAXOS_WORKERS),
				 errhint("Set max_worker_processes to %d at least.", PAXOS_WORKERS * (n + 1))));
}

void
paxos_clusters_begin(void (*attach)(void))
{
	attach_shmem = attach;
}
