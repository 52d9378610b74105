/*
 * beginning.c
 *	  How a server begins to vote in a further database that another has founded (protocol.md § 7.1).
 *
 * The way is the same for a server that was there, one that was down, and one that is new.  It asks any member that has the tables
 * for the cluster's ID, and for the first configuration that has this node.  That needs no majority.  Then it flushes three steps:
 *
 *		its identity in the database	as "forming", so it answers nobody yet
 *		a row in the root				this node has begun that database
 *		"begun"							it votes, and its learner loads a snapshot
 *
 * Invariant: a node begins at most once under one id, so it has promised nothing before.  The row without the identity means
 * that it has forgotten what it promised.  The whole server then needs a new id.  For the founder, the listing serves as that row.
 *
 * A later configuration would not do.  The node would call its slot chosen without having the entries below it, and a candidate
 * could wait for these for ever.
 *
 * State: the root's table paxos.further_database, which is local.  After a crash the launcher repeats the steps up to the last.
 */
#include "postgres.h"

#include "access/table.h"
#include "catalog/indexing.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/snapmgr.h"

#include "acceptor/caller.h"
#include "acceptor/identity.h"
#include "acceptor/lock.h"
#include "acceptor/node.h"
#include "acceptor/node_row.h"
#include "admin/form.h"
#include "admin/form_node.h"
#include "admin/leave.h"
#include "base/database_worker.h"
#include "base/error.h"
#include "base/node_connections.h"
#include "base/own_scan.h"
#include "base/places.h"
#include "base/require.h"
#include "base/settings.h"
#include "base/sleep.h"
#include "base/sql_function.h"
#include "replicated/closed.h"
#include "server/beginning.h"
#include "server/following.h"
#include "server/founding.h"
#include "server/status.h"
#include "session/wait.h"
#include "tables/table.h"

PG_FUNCTION_INFO_V1(paxos_sql_first_configuration);

#define TABLE "further_database"
#define COLUMN_NUMBER 1
#define COLUMN_NODE 2

/* The others are often quicker than the founder.  They wait on their side, because its conversion waits for open transactions. */
#define LOOK_MS 4
#define FOUNDER_US UINT64CONST(500000)

#define QUESTION \
	"SELECT cluster, slot, configuration FROM paxos.first_configuration($1::bigint, $2::int, $3::int)"

#define NEW_ID_HINT \
	"In database \"%s\", call paxos_remove_member() for this server, and then paxos_rejoin() on it."

/* A member's answer. */
typedef struct First
{
	pg_uuid_t cluster;
	px_slot slot;
	px_bytes value;
} First;

/* ---- on a member ---- */

/* A server that is a copy of another has that member's id, which stays. */
static bool
is_clone(px_node node, px_node former)
{
	px_config root = paxos_database_status(PAXOS_ROOT).config;

	return px_config_find(&root, node) >= 0 && px_config_find(&root, former) >= 0;
}

static bool
admits(int node, int former)
{
	PaxosDatabaseStatus s = paxos_database_status(paxos_cluster);

	return s.membership == PAXOS_MEMBER && s.applied > 0 && node == (px_node) node &&
		   px_config_find(&s.config, (px_node) node) >= 0 &&
		   (px_config_find(&s.config, (px_node) former) < 0 ||
			is_clone((px_node) node, (px_node) former));
}

/*
 * paxos.first_configuration(number, node, former, OUT cluster, OUT slot, OUT configuration): nulls if that node is no member yet.
 * 'former' is the id under which its server still has tables, or 0.  Without a cluster that works, they may be the last copy.
 */
Datum
paxos_sql_first_configuration(PG_FUNCTION_ARGS)
{
	pg_uuid_t *cluster = palloc(sizeof(pg_uuid_t));
	PaxosDatabasePlace place;
	PaxosConfiguration c;

	paxos_require_database();
	if (!paxos_place_get(paxos_cluster, &place) || place.number != PG_GETARG_INT64(0))
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("this node does not have that database yet")));
	if (!admits(PG_GETARG_INT32(1), PG_GETARG_INT32(2)) ||
		!paxos_configuration_first_with((px_node) PG_GETARG_INT32(1), &c))
		return paxos_result_row(fcinfo, (Datum[]){0, 0, 0}, (bool[]){true, true, true});
	if (PG_GETARG_INT32(2) != 0)
		(void) paxos_wait_read_index();
	*cluster = paxos_own_cluster_id();
	return paxos_result_row(fcinfo,
							(Datum[]){UUIDPGetDatum(cluster), Int64GetDatum((int64) c.slot),
									  PointerGetDatum(cstring_to_text_with_len(
										  (const char *) c.value.data, (int) c.value.len))},
							(bool[]){false, false, false});
}

/* ---- in the database ---- */

static First
first_of(PGresult *result)
{
	bytea *bytes =
		DatumGetByteaPP(DirectFunctionCall1(byteain, CStringGetDatum(PQgetvalue(result, 0, 2))));

	return (First){
		*DatumGetUUIDP(DirectFunctionCall1(uuid_in, CStringGetDatum(PQgetvalue(result, 0, 0)))),
		strtou64(PQgetvalue(result, 0, 1), NULL, 10),
		{(const uint8_t *) VARDATA_ANY(bytes), VARSIZE_ANY_EXHDR(bytes)}};
}

/* Returns why it has not answered, or NULL. */
static const char *
ask_member(const PaxosMember *member, const char *const *params, px_usec deadline, First *first)
{
	char *error = NULL;
	PaxosConn *conn = paxos_form_connect(member->conninfo, &error);
	bool answered = false;

	while (conn != NULL)
	{
		PGresult *result =
			paxos_conn_query(conn, QUESTION, 3, params, PAXOS_FORM_TIMEOUT_MS, &error);
		bool failed = result == NULL;

		answered = !failed && PQntuples(result) == 1 && !PQgetisnull(result, 0, 0);
		if (answered)
			*first = first_of(result);
		else if (!failed)
			error = "it does not know this node yet, or has no tables";
		PQclear(result);
		if (answered || failed || paxos_now_us() > deadline)
			break;
		PAXOS_SLEEP(LOOK_MS, "PaxosDatabase");
	}
	paxos_conn_close(conn);
	return answered ? NULL : error;
}

/* Returns the member that has answered. */
static const PaxosMember *
ask_members(const PaxosRootView *root, int64 number, px_node former, First *first)
{
	const char *params[] = {psprintf(INT64_FORMAT, number), psprintf("%u", root->self),
							psprintf("%u", former)};
	const PaxosMemberList *members = paxos_members_of_root(root);
	px_usec deadline = root->only_first ? paxos_now_us() + FOUNDER_US : 0;
	char *why = NULL;

	for (int i = 0; i < 2 * members->n; i++)
	{
		const PaxosMember *m = &members->m[i % members->n];
		const char *error;

		if (m->node == root->self || (m->node == root->first) != (i < members->n) ||
			(root->only_first && m->node != root->first))
			continue;
		error = ask_member(m, params, deadline, first);
		if (error == NULL)
			return m;
		if (why == NULL)
			why = psprintf("member \"%s\": %s", m->name, error);
	}
	ereport(ERROR,
			(errcode(ERRCODE_CANNOT_CONNECT_NOW),
			 errmsg("no member has added this node: %s", why != NULL ? why : "there is no other")));
}

/* An empty database that a user has made here can have another encoding or locale. */
static void
require_alike(const PaxosMember *member, const PaxosMember *self)
{
	FormNode there = {.name = pstrdup(member->name), .conninfo = pstrdup(member->conninfo)};
	FormNode here = {.name = pstrdup(self->name), .conninfo = pstrdup(self->conninfo)};

	paxos_form_survey(&there);
	paxos_form_survey(&here);
	paxos_form_must_agree(&there, &here);
}

static char *
record(const void *argument)
{
	const PaxosRootView *root = argument;
	PaxosDatabasePlace place = paxos_further_require_number();
	PaxosNodeRow row = {0};
	px_node former = paxos_node_row_read(&row) && row.begun ? row.node_id : 0;
	const PaxosMember *member;
	First first = {0};

	if (former == root->self)
		elog(ERROR, "this node has begun already");
	paxos_require_node_connections(root->members.n);
	member = ask_members(root, place.number, former, &first);
	if (place.existed)
		require_alike(member, paxos_further_own_member(root));
	if (former != 0)
	{
		paxos_leave_here(false);
		paxos_database_worker_commit();
	}

	row = (PaxosNodeRow){.cluster_id = first.cluster, .node_id = root->self};
	paxos_acceptor_lock_acquire();
	PushActiveSnapshot(GetLatestSnapshot());
	paxos_require_new_node();
	paxos_configuration_forget(0);
	paxos_identity_adopt(&row);
	paxos_node_row_write(&row);
	paxos_configuration_write(first.slot, 0, first.value, true);
	paxos_set_closed(true);
	PopActiveSnapshot();
	paxos_commit_locally();
	paxos_node_reload_at_commit();
	return NULL;
}

void
paxos_beginning_record(int cluster, const PaxosRootView *root)
{
	(void) paxos_database_worker_call_in(cluster, record, root, sizeof(*root));
}

static char *
finish(const void *argument)
{
	const PaxosRootView *root = argument;
	PaxosNodeRow row;

	(void) paxos_node_load(); /* the first load of a cluster forgets the versions */
	paxos_note_versions_of_root(root);
	paxos_acceptor_lock_acquire();
	PushActiveSnapshot(GetLatestSnapshot());
	if (!paxos_node_row_read(&row) || row.node_id != root->self)
		elog(ERROR, "this node has not recorded its identity");
	row.begun = true;
	paxos_node_row_write(&row);
	PopActiveSnapshot();
	paxos_commit_locally();
	paxos_node_reload_at_commit();
	return NULL;
}

void
paxos_beginning_finish(int cluster, const PaxosRootView *root)
{
	(void) paxos_database_worker_call_in(cluster, finish, root, sizeof(*root));
}

void
paxos_refuse_own_id(void)
{
	PaxosDatabasePlace place;

	if (paxos_place_get(paxos_cluster, &place) && paxos_has_root_ids(place.number))
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("a server cannot join database \"%s\" alone", paxos_database),
						errdetail("It has one node id in all databases."),
						errhint(NEW_ID_HINT, paxos_cluster_database(PAXOS_ROOT))));
}

/* ---- in the root ---- */

/* The id under which this server has begun that database, or 0. */
static px_node
begun_as(int64 number, bool forget)
{
	Relation rel = paxos_open_internal(TABLE, forget ? RowExclusiveLock : AccessShareLock);
	px_node node = 0;
	ScanKeyData key;
	SysScanDesc scan;
	HeapTuple row;

	ScanKeyInit(&key, COLUMN_NUMBER, BTEqualStrategyNumber, F_INT8EQ, Int64GetDatum(number));
	scan = paxos_own_scan(rel, InvalidOid, 1, &key);
	row = systable_getnext(scan);
	if (HeapTupleIsValid(row))
	{
		Datum text = DirectFunctionCall1(nameout, paxos_own_value(rel, row, COLUMN_NODE));

		node = (px_node) pg_strtoint32(DatumGetCString(text));
		if (forget)
			CatalogTupleDelete(rel, &row->t_self);
	}
	systable_endscan(scan);
	table_close(rel, NoLock);
	return node;
}

void
paxos_beginning_forget(int64 number)
{
	(void) begun_as(number, true);
}

void
paxos_beginning_note(int64 number, px_node self)
{
	Relation rel = paxos_open_internal(TABLE, RowExclusiveLock);
	NameData node;

	paxos_beginning_forget(number);
	namestrcpy(&node, psprintf("%u", self));
	paxos_own_insert(rel, (Datum[]){Int64GetDatum(number), NameGetDatum(&node)},
					 (bool[]){false, false});
	table_close(rel, NoLock);
	paxos_commit_locally();
}

/* The view paxos.databases shows only the message. */
void
paxos_beginning_require_first(const PaxosListed *row, px_node self)
{
	if (row->origin == self || begun_as(row->number, false) == self)
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("this node has forgotten what it promised there; call "
							   "paxos_remove_member() for it, and then paxos_rejoin()")));
}
