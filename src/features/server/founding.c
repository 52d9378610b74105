/*
 * founding.c
 *	  How the cluster of a further database comes about, on the server that has created it (protocol.md § 7.1).
 *
 * The founder forms a cluster of one under its id in the root, and converts the database.  Its first change of the configuration
 * then brings all members of the root at once, whether they are up or not.  They begin by themselves (server/beginning.c).
 *
 * Clients are let in when the tables would survive whatever the root survives: a majority of the voters has loaded them, and
 * every majority has a data node that has.  A crash before that abandons the database (server/launcher.c).
 *
 * No state.
 */
#include "postgres.h"

#include "utils/snapmgr.h"

#include "acceptor/caller.h"
#include "acceptor/identity.h"
#include "acceptor/lock.h"
#include "acceptor/memory.h"
#include "acceptor/node_row.h"
#include "admin/form.h"
#include "admin/form_node.h"
#include "base/database_worker.h"
#include "base/error.h"
#include "base/node_connections.h"
#include "base/places.h"
#include "base/settings.h"
#include "base/sleep.h"
#include "base/sql_function.h"
#include "base/version.h"
#include "replicated/closed.h"
#include "replicated/database.h"
#include "roles/replicated.h"
#include "server/following.h"
#include "server/founding.h"
#include "server/status.h"

#define LOOK_MS 2
#define LONGEST_LOOK_MS 100
#define START_US UINT64CONST(30000000)

/* If it has not elected itself by then, it finds out whether it can connect to itself. */
#define ELECTION_US UINT64CONST(2000000)

/* For a majority, while no snapshot is being sent. */
#define NO_PROGRESS_US UINT64CONST(60000000)

#define TABLES_QUERY                                                                                 \
	"SELECT durable > 0, pg_catalog.current_setting('paxos.witness')::bool FROM paxos.node_status()" \
	" WHERE cluster_id = $1::uuid AND state = 'member'"

/* What the founder knows of the members, in the order of the configuration. */
typedef struct Copies
{
	px_config config;
	PaxosConn *conns[PX_MAX_MEMBERS];
	px_slot loaded[PX_MAX_MEMBERS]; /* 1 or 0 */
	bool witness[PX_MAX_MEMBERS];
} Copies;

int64
paxos_founding_number(const PaxosRootView *root)
{
	int64 number;

	if (!pg_strong_random(&number, sizeof(number)))
		ereport(ERROR,
				(errcode(ERRCODE_INTERNAL_ERROR), errmsg("could not generate random values")));
	number &= PG_INT64_MAX - 1;
	return root->version >= PAXOS_VERSION_1_5 ? Max(number, 2) : number + 1;
}

static void
await_start(px_usec began)
{
	if (paxos_now_us() > began + START_US)
		ereport(ERROR, (errcode(ERRCODE_CONFIGURATION_LIMIT_EXCEEDED),
						errmsg("the workers of database \"%s\" have not started", paxos_database),
						errhint("Check the server log, and max_worker_processes.")));
	(void) paxos_place_start_workers(paxos_cluster);
	PAXOS_SLEEP(LOOK_MS, "PaxosStart");
}

void
paxos_founding_await_workers(void)
{
	px_usec began = paxos_now_us();

	while (paxos_database_status(paxos_cluster).membership < PAXOS_NO_CLUSTER)
		await_start(began);
}

static void
await_election(const PaxosMember *self)
{
	FormNode node = {.name = pstrdup(self->name), .conninfo = pstrdup(self->conninfo)};
	px_usec began = paxos_now_us();

	while (!*(volatile bool *) &paxos_shared->reaches_leader)
	{
		if (node.conn == NULL && paxos_now_us() > began + ELECTION_US)
			paxos_form_survey(&node);
		await_start(began);
	}
	paxos_conn_close(node.conn);
}

void
paxos_founding_alone(const PaxosMember *self)
{
	PaxosNodeRow row = {.cluster_id = paxos_random_uuid(), .node_id = self->node, .begun = true};
	PaxosMember only = *self;

	only.voter = true;
	only.joining = false;
	paxos_founding_await_workers();
	paxos_acceptor_lock_acquire();
	PushActiveSnapshot(GetLatestSnapshot());
	if (!paxos_database_replicated()) /* a copy goes on from the slot of its template */
		paxos_require_new_node();
	paxos_replicated_roles_clear();
	paxos_identity_adopt(&row);
	paxos_node_row_write(&row);
	paxos_configuration_write(0, 0, paxos_configuration_encode(&only, 1, 0), true);
	paxos_set_closed(false);
	PopActiveSnapshot();
	paxos_commit_locally();
	paxos_node_reload_at_commit();
	paxos_database_worker_commit();
	await_election(self);
}

/* The leader's answer can be "unknown", because it steps down if the others take long to begin. */
static px_config
store_configuration(const PaxosMemberList *members)
{
	px_bytes value = paxos_configuration_encode(members->m, members->n, 0);
	px_usec began = paxos_now_us();

	for (;;)
	{
		px_config config = paxos_database_status(paxos_cluster).config;
		px_slot slot;

		if (config.slot != 0)
			return config;
		if (paxos_configure_here(0, value, true, paxos_election_timeout_ms, &slot) !=
			PX_CHANGE_DONE)
			await_start(began);
	}
}

/* One that has greeted this node has begun. */
static void
ask_for_copy(Copies *copies, int i, const PaxosMember *member)
{
	pg_uuid_t cluster = paxos_own_cluster_id();
	const char *params[] = {paxos_uuid_text(&cluster)};
	PaxosMemory memory;
	PGresult *result;
	char *error;

	paxos_peer_memory_get(member->node, &memory);
	if (copies->conns[i] == NULL && memory.incarnation != 0)
		copies->conns[i] =
			paxos_conn_open(member->conninfo, paxos_connect_timeout_ms, false, &error);
	if (copies->conns[i] == NULL)
		return;
	result = paxos_conn_query(copies->conns[i], TABLES_QUERY, 1, params, paxos_connect_timeout_ms,
							  &error);
	if (result != NULL && PQntuples(result) == 1)
	{
		copies->loaded[i] = PQgetvalue(result, 0, 0)[0] == 't';
		copies->witness[i] = PQgetvalue(result, 0, 1)[0] == 't';
	}
	if (result == NULL || copies->loaded[i] != 0)
	{
		paxos_conn_close(copies->conns[i]);
		copies->conns[i] = NULL;
	}
	PQclear(result);
}

/* Returns whether a voter that can be reached still lacks the tables. */
static bool
ask_for_copies(Copies *copies, const PaxosMemberList *members)
{
	bool awaited = false;

	for (int i = 0; i < members->n; i++)
	{
		const PaxosMember *m = &members->m[i];

		if (m->node == paxos_shared->node_id)
			copies->loaded[i] = 1;
		if (!m->voter || copies->loaded[i] != 0 || !paxos_peer_in(PAXOS_ROOT, m->node).connected)
			continue;
		ask_for_copy(copies, i, m);
		awaited |= copies->loaded[i] == 0;
	}
	return awaited;
}

static bool
is_listed(int64 number)
{
	PaxosListing listing;

	(void) paxos_listing_copy(&listing);
	return paxos_listed(&listing, number, NULL) != NULL;
}

/* The voters beyond a majority get as long again as that has taken.  If it is no longer listed, the caller's next step says so. */
static void
await_copies(Copies *copies, const PaxosMemberList *members, int64 number)
{
	px_usec began = paxos_now_us();
	px_usec progress_at = began;
	px_usec enough_at = 0;

	while (is_listed(number))
	{
		bool awaited = ask_for_copies(copies, members);
		bool majority = px_quorum_watermark(&copies->config, copies->loaded) != 0;
		px_usec now = paxos_now_us();

		if (enough_at == 0 && majority &&
			px_quorum_in_tables(&copies->config, copies->witness, copies->loaded) != 0)
			enough_at = now;
		if (enough_at != 0 && (!awaited || now > enough_at + (enough_at - began)))
			return;
		if (majority && !awaited)
			ereport(ERROR,
					(errcode(ERRCODE_CANNOT_CONNECT_NOW),
					 errmsg("too few data nodes can take database \"%s\"", paxos_database),
					 errdetail("A witness has no tables to give to a node that is down now."),
					 errhint("Start the data nodes that are down, or remove them.")));
		if (paxos_shared->serving_until > now)
			progress_at = now;
		if (enough_at == 0 && now > progress_at + NO_PROGRESS_US)
			ereport(ERROR,
					(errcode(ERRCODE_CANNOT_CONNECT_NOW),
					 errmsg("too few members have taken database \"%s\"", paxos_database),
					 errhint("Their server logs say why.  The nodes must be able to connect to all "
							 "databases.")));
		PAXOS_SLEEP(Min(LOOK_MS + (long) ((now - began) / 50000), LONGEST_LOOK_MS),
					"PaxosDatabase");
	}
}

void
paxos_founding_share(const PaxosRootView *root, int64 number)
{
	PaxosMemberList *members = paxos_members_of_root(root);
	Copies copies = {0};

	if (members->n == 1)
		return;
	paxos_require_node_connections(members->n);
	paxos_note_versions_of_root(root);
	copies.config = store_configuration(members);
	await_copies(&copies, members, number);
}
