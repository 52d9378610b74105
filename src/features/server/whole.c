/*
 * whole.c
 *	  What an administrator does in the root, for all databases of the server.
 *
 * Changes of the members reach further databases through the launchers.  What concerns one server, and may have to work without
 * a majority, is repeated in each database by a database worker.
 *
 * No state.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "utils/builtins.h"

#include "admin/form.h"
#include "admin/form_node.h"
#include "admin/leave.h"
#include "base/database_worker.h"
#include "base/error.h"
#include "base/places.h"
#include "base/settings.h"
#include "base/sleep.h"
#include "base/subtransaction.h"
#include "server/further.h"
#include "server/status.h"
#include "server/whole.h"

#define LOOK_MS 20
#define FOLLOW_US UINT64CONST(15000000)

typedef struct Task
{
	PaxosForAll what;
	PaxosMember as;
} Task;

static char *
call(const char *function)
{
	return paxos_server_query(
		psprintf("SELECT %s.%s",
				 paxos_server_query("SELECT extnamespace::regnamespace FROM pg_extension"
									" WHERE extname = 'paxos_ext'",
									0, NULL),
				 function),
		0, NULL);
}

static void
execute_drop(void *arg)
{
	(void) paxos_server_query("DROP EXTENSION paxos_ext", 0, NULL);
}

/* No user has created it here, so none has to drop it.  But a user's objects do not go with it. */
static bool
drop_extension(void)
{
	ErrorData *error = paxos_catch_error(execute_drop, NULL);

	if (error != NULL && error->sqlerrcode != ERRCODE_DEPENDENT_OBJECTS_STILL_EXIST)
		ReThrowError(error);
	if (error != NULL)
		ereport(WARNING, (errmsg("database \"%s\" keeps extension \"paxos_ext\"", paxos_database),
						  error->detail != NULL ? errdetail_internal("%s", error->detail) : 0,
						  errhint("Drop these objects and the extension in that database.")));
	return error == NULL;
}

/* The place goes on keeping clients out.  If the server joins again, the launcher prepares the database like any other member's. */
static void
drop_extension_after_leaving(void)
{
	PaxosDatabasePlace place;

	if (!paxos_place_get(paxos_cluster, &place) || !drop_extension())
		return;
	place.prepared = false;
	place.founder = false;
	paxos_place_update(paxos_cluster, &place);
}

static void
detach(bool force)
{
	paxos_detach_here(force);
	paxos_database_worker_commit();
	(void) drop_extension();
}

static char *
in_one_database(const void *argument)
{
	const Task *task = argument;
	PaxosMembership membership = paxos_await_membership();
	const char *params[] = {paxos_conninfo_for(task->as.conninfo, paxos_database), task->as.name};

	if (task->what == PAXOS_ALL_DROP_EXTENSION && membership == PAXOS_NO_CLUSTER)
		drop_extension_after_leaving();
	if (membership < PAXOS_FORMING)
		return NULL;
	if (task->what == PAXOS_ALL_DRAIN && membership == PAXOS_MEMBER)
		return paxos_server_query("SELECT handed_over FROM paxos.drain('0')", 0, NULL);
	if (task->what == PAXOS_ALL_UNDRAIN)
		(void) call("paxos_undrain()");
	else if (task->what == PAXOS_ALL_LEAVE)
		paxos_leave_here(false);
	else if (task->what == PAXOS_ALL_CHECK_DETACH)
		paxos_check_detach_here(membership);
	else if (task->what == PAXOS_ALL_DETACH)
	{
		paxos_check_detach_here(membership);
		detach(false);
	}
	else if (task->what == PAXOS_ALL_FORCE_DETACH)
		detach(true);
	else if (task->what == PAXOS_ALL_TRUST && membership == PAXOS_QUARANTINED)
		(void) call("paxos_trust_node(true)");
	else if (task->what == PAXOS_ALL_RECOVER)
		(void) paxos_server_query("SELECT paxos.recover_as(true, $1, $2)", 2, params);
	return NULL;
}

static void
name_database(void *name)
{
	errcontext("database \"%s\"", (const char *) name);
}

bool
paxos_for_all_databases(PaxosForAll what, const char *conninfo, const char *name)
{
	Task task = {what};
	bool all = true;

	strlcpy(task.as.conninfo, conninfo != NULL ? conninfo : "", sizeof(task.as.conninfo));
	strlcpy(task.as.name, name != NULL ? name : "", sizeof(task.as.name));
	for (int cluster = paxos_n_clusters;
		 cluster < PaxosAllClusters() && paxos_cluster == PAXOS_ROOT && max_worker_processes > 0;
		 cluster++)
	{
		PaxosDatabasePlace place;
		ErrorContextCallback context = {error_context_stack, name_database, NameStr(place.name)};
		char *answer;

		if (!paxos_place_get(cluster, &place) || !place.ready || !place.prepared ||
			place.database == MyDatabaseId)
			continue;
		error_context_stack = &context;
		answer = paxos_database_worker_call(cluster, place.database, in_one_database, &task,
											sizeof(task));
		error_context_stack = context.previous;
		all &= answer == NULL || answer[0] == 't';
	}
	return all;
}

void
paxos_trust_further_databases(void)
{
	(void) paxos_for_all_databases(PAXOS_ALL_TRUST, NULL, NULL);
}

void
paxos_refuse_in_further_database(const char *function)
{
	if (PaxosIsFurther(paxos_cluster))
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("cannot call %s in this database", function),
				 errdetail("It is replicated as a part of the whole server."),
				 errhint("Call it in database \"%s\".", paxos_cluster_database(PAXOS_ROOT))));
}

/* Numbers are enough: the members of a further database change only towards those of the root. */
void
paxos_further_await_members(void)
{
	px_usec deadline = paxos_now_us() + FOLLOW_US;

	for (int cluster = paxos_n_clusters; cluster < PaxosAllClusters(); cluster++)
	{
		for (;;)
		{
			PaxosDatabaseStatus root = paxos_database_status(PAXOS_ROOT);
			PaxosDatabaseStatus s = paxos_database_status(cluster);
			PaxosDatabasePlace place;

			if (!paxos_place_get(cluster, &place) || !place.ready || s.membership != PAXOS_MEMBER ||
				(s.config.n_members <= root.config.n_members &&
				 px_config_voters(&s.config) <= px_config_voters(&root.config)))
				break;
			if (paxos_now_us() > deadline)
			{
				ereport(
					WARNING,
					(errmsg("database \"%s\" has not followed the change yet", NameStr(place.name)),
					 errhint("Check paxos.cluster_databases before you stop another member.")));
				break;
			}
			PAXOS_SLEEP(LOOK_MS, "PaxosDatabase");
		}
	}
}

void
paxos_further_require_room(const char *conninfo, int members)
{
	const char *params[] = {psprintf("%d", members)};
	PaxosListing listing;
	char *error;
	char *room;

	if (paxos_cluster != PAXOS_ROOT || !paxos_listing_copy(&listing) || !listing.whole)
		return;

	/* If there is no answer, the survey of the new member says why. */
	room = paxos_conn_ask_once(paxos_form_connect(conninfo, &error),
							   "SELECT paxos.database_room(NULL, false, $1::int)", 1, params,
							   PAXOS_FORM_TIMEOUT_MS);
	if (room != NULL && atoi(room) < Max(listing.n, 1))
		paxos_refuse_for_room("The new member", atoi(room));
}
