/*
 * add_member.c
 *	  How a node becomes a member of a cluster that there is: paxos_add_member(), and what it and
 *	  a node that comes back call on other nodes (protocol.md § 7).
 *
 * A node id is one above the highest of all configurations ever chosen, and so
 * never reused: the base check (admin/member_change.c) makes sure that the highest the caller knew
 * is the highest there is.
 *
 * A newcomer is surveyed like the nodes of a new cluster, then records who it
 * will be (join_record): cluster, node id, and the configuration that governs, of
 * which it is not a member.  From then on its acceptor answers, but it counts for
 * nothing and does not stand.  Then the configuration with it as a learner is
 * chosen.  The leader streams to it, its learner loads a snapshot (snapshot/load.c); and when it
 * has caught up the leader's proposer asks for the configuration in which it
 * votes.  If the call ends before that was proposed, the newcomer waits with empty
 * tables (its learner loads nothing before the leader has come to it), and the same
 * call finishes it, under another number if this one was given to somebody else.
 *
 * No state.
 */
#include "postgres.h"

#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/snapmgr.h"

#include "acceptor/caller.h"
#include "acceptor/configuration.h"
#include "acceptor/identity.h"
#include "acceptor/lock.h"
#include "acceptor/memory.h"
#include "acceptor/node_row.h"
#include "admin/form.h"
#include "admin/form_node.h"
#include "admin/member_change.h"
#include "base/error.h"
#include "base/node_connections.h"
#include "base/shmem.h"
#include "base/sql_function.h"
#include "base/version.h"
#include "net/connection.h"
#include "replicated/closed.h"
#include "replicated/database.h"
#include "roles/bootstrap.h"
#include "server/whole.h"
#include "tables/table.h"

PG_FUNCTION_INFO_V1(paxos_add_member);
PG_FUNCTION_INFO_V1(paxos_join_record);
PG_FUNCTION_INFO_V1(paxos_sql_readmit);

/* How long a member is waited for that says whether it is at work. */
#define PATIENCE_MS 10000

/*
 * Set in the session that calls paxos.join_record() if the database is replicated.  An argument would need both nodes to have
 * updated the extension.
 */
#define JOINS_REPLICATED "paxos_join.replicated"

/* paxos.join_record(cluster, node, slot, configuration): who this node will be. */
Datum
paxos_join_record(PG_FUNCTION_ARGS)
{
	pg_uuid_t *cluster = PG_GETARG_UUID_P(0);
	int node = PG_GETARG_INT32(1);
	int64 position = PG_GETARG_INT64(2);
	bytea *bytes = PG_GETARG_BYTEA_PP(3);
	px_bytes value = {(const uint8_t *) VARDATA_ANY(bytes), VARSIZE_ANY_EXHDR(bytes)};
	px_value_view view;
	px_config config;
	PaxosNodeRow row;

	paxos_require_right_place();
	paxos_require_forming_lock();
	if (position < 0 || node < 1 || node > PG_UINT16_MAX || !px_value_open(value, &view) ||
		!px_value_config(&view, (px_slot) position, &config) ||
		px_config_find(&config, (px_node) node) >= 0)
		ereport(
			ERROR,
			(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
			 errmsg("the configuration is malformed or has node %d already", node),
			 errhint("Install the same version of paxos_ext on all nodes, and repeat the call.")));
	paxos_require_node_connections(config.n_members + 1);

	paxos_acceptor_lock_acquire();
	PushActiveSnapshot(GetLatestSnapshot());
	memset(&row, 0, sizeof(row));
	if (paxos_node_row_read(&row) && row.begun &&
		memcmp(&row.cluster_id, cluster, sizeof(*cluster)) != 0)
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("this node belongs to cluster %s already",
							   paxos_uuid_text(&row.cluster_id)),
						errhint("Call paxos_leave_cluster() there first.")));
	paxos_require_new_node();

	/* an earlier attempt's */
	paxos_configuration_forget(0);
	row.cluster_id = *cluster;
	row.node_id = (px_node) node;
	row.begun = true;
	row.removed = false;
	paxos_identity_adopt(&row);
	paxos_node_row_write(&row);
	paxos_configuration_write((px_slot) position, 0, value, false);
	if (GetConfigOption(JOINS_REPLICATED, true, false) != NULL)
		paxos_set_closed(true);
	PopActiveSnapshot();
	paxos_commit_locally();
	paxos_node_reload_at_commit();
	PG_RETURN_VOID();
}

/*
 * Survey the newcomer beside the members that can be reached, and let it record
 * its identity.
 */
static void
introduce(const PaxosMemberList *members, const PaxosMember *newcomer)
{
	FormNode *nodes = palloc0(sizeof(FormNode) * (members->n + 1));
	FormNode *fresh;
	pg_uuid_t attempt = paxos_random_uuid();
	char *cluster;
	char *version;
	char *self;
	int n = 0;
	PaxosConfiguration c;

	(void) paxos_caller_arguments(&cluster, &version, &self);
	for (int i = 0; i < members->n; i++)
	{
		FormNode *node = &nodes[n];
		char *error;

		node->name = pstrdup(members->m[i].name);
		node->conninfo = pstrdup(members->m[i].conninfo);
		node->conn = paxos_form_connect(node->conninfo, &error);
		if (node->conn == NULL)
		{
			ereport(NOTICE, (errmsg("could not check whether member \"%s\" can connect to the "
									"new node, because that member is unreachable",
									node->name)));
			continue;
		}
		n++;
	}
	fresh = &nodes[n++];
	fresh->name = pstrdup(newcomer->name);
	fresh->conninfo = pstrdup(newcomer->conninfo);
	for (int i = 0; i < n; i++)
		paxos_form_survey(&nodes[i]);
	for (int i = 0; i < n - 1; i++)
		paxos_form_must_agree(&nodes[i], fresh);
	paxos_form_must_read(nodes, n - 1, fresh);
	paxos_bootstrap_check_newcomer(fresh->conn);
	for (int i = 0; i < n; i++)
	{
		paxos_form_probe_node(&nodes[i]);
		paxos_form_must_speak_alike(&nodes[i]);
	}
	paxos_form_lock_all(nodes, n, &attempt, "paxos_add_member()");
	paxos_form_reach_all(nodes, n, &attempt);

	/* Its id must still be free.  Other changes are noticed when this one is proposed. */
	if (!paxos_configuration_now(&c) || px_config_highest(&c.config) != members->highest_node)
		ereport(ERROR, (errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
						errmsg("the configuration was changed concurrently"),
						errhint("Check paxos.members, and repeat the call.")));
	if (paxos_database_replicated())
		PQclear(paxos_form_ask(fresh, "record the new member", "SET " JOINS_REPLICATED " = on", 0,
							   NULL, PAXOS_FORM_TIMEOUT_MS, NULL));
	{
		const char *params[] = {cluster, psprintf("%u", newcomer->node),
								psprintf(UINT64_FORMAT, c.slot), paxos_bytea_text(c.value)};

		PQclear(paxos_form_ask(fresh, "record the new member",
							   "SELECT paxos.join_record($1::uuid, $2::int, $3::bigint, $4::bytea)",
							   4, params, PAXOS_FORM_TIMEOUT_MS, NULL));
	}
	paxos_form_unlock_all(nodes, n);
}

/*
 * Above every id that ever was a member's; and no other member, the one that goes
 * included, has the same remainder, by which their sequences are told apart.  If the new member
 * is to be named after its id, that name must be free too.
 */
static px_node
new_id(const PaxosMemberList *members, bool default_name)
{
	StaticAssertStmt(PAXOS_SEQUENCE_STEP > PX_MAX_MEMBERS, "there is always a remainder left");

	for (int id = members->highest_node + 1; id <= PG_UINT16_MAX; id++)
	{
		bool taken = false;

		for (int i = 0; i < members->n && !taken; i++)
			taken = members->m[i].node % PAXOS_SEQUENCE_STEP == id % PAXOS_SEQUENCE_STEP ||
					(default_name && strcmp(members->m[i].name, psprintf("node%d", id)) == 0);
		if (!taken)
			return (px_node) id;
	}
	ereport(ERROR, (errcode(ERRCODE_PROGRAM_LIMIT_EXCEEDED),
					errmsg("all node ids of this cluster have been used"),
					errhint("Create a new cluster, and move the data with pg_dump.")));
}

px_node
paxos_member_add(const char *conninfo, const char *name, bool voter, px_node replaces)
{
	PaxosMemberList members;
	PaxosMemberList wanted;
	PaxosMember *m;

	paxos_form_check_conninfo(1, conninfo);
	paxos_members_now(&members);
	for (int i = 0; i < members.n; i++)
	{
		m = &members.m[i];
		if (strcmp(m->conninfo, conninfo) != 0 || m->node == replaces)
			continue;
		ereport(ERROR, (errcode(ERRCODE_DUPLICATE_OBJECT),
						errmsg("member \"%s\" has this connection string already", m->name),
						errhint("If that server has left the cluster, call "
								"paxos_remove_member('%u') first.",
								m->node)));
	}
	if (members.n >= PX_MAX_MEMBERS)
		ereport(ERROR, (errcode(ERRCODE_PROGRAM_LIMIT_EXCEEDED),
						errmsg("a cluster has at most %d members", PX_MAX_MEMBERS),
						errhint("Remove a member with paxos_remove_member() first.")));

	wanted = members;
	wanted.n = 0;
	for (int i = 0; i < members.n; i++)
		if (members.m[i].node != replaces)
			wanted.m[wanted.n++] = members.m[i];
	m = &wanted.m[wanted.n];
	memset(m, 0, sizeof(*m));
	m->node = new_id(&members, name == NULL);
	m->voter = false;
	m->joining = voter;
	strlcpy(m->conninfo, conninfo, sizeof(m->conninfo));
	strlcpy(m->name, name != NULL ? name : psprintf("node%u", m->node), sizeof(m->name));
	paxos_members_check_name(&wanted, NULL, name != NULL ? name : m->name);

	paxos_further_require_room(conninfo, wanted.n + 1);

	/* without the one that goes, which may be the very server that comes */
	introduce(&wanted, m);
	wanted.n++;
	(void) paxos_members_propose(&members, &wanted, false);

	/* introduce() has checked that.  The newcomer may fail before it greets anybody. */
	paxos_peer_memory_init_version(m->node, paxos_protocol_max);
	return m->node;
}

/* paxos_add_member(conninfo text, name text DEFAULT NULL, voter boolean DEFAULT true) */
Datum
paxos_add_member(PG_FUNCTION_ARGS)
{
	paxos_refuse_in_further_database("paxos_add_member()");
	paxos_members_begin_change("paxos_add_member()");
	if (PG_ARGISNULL(0) || PG_ARGISNULL(2))
		ereport(
			ERROR,
			(errcode(ERRCODE_NULL_VALUE_NOT_ALLOWED), errmsg("conninfo and voter must not be null"),
			 errhint(
				 "Pass the connection string of the new server, and true or false for voter.")));
	PG_RETURN_INT32(paxos_member_add(text_to_cstring(PG_GETARG_TEXT_PP(0)),
									 PG_ARGISNULL(1) ? NULL : text_to_cstring(PG_GETARG_TEXT_PP(1)),
									 PG_GETARG_BOOL(2), 0));
}

/* Is an active member at work under this member's own address? */
static bool
is_at_work(px_node node)
{
	const char *params[] = {paxos_uuid_text(&paxos_shared->cluster_id), psprintf("%u", node)};
	PaxosMemberList members;
	char *error;

	paxos_members_now(&members);
	for (int i = 0; i < members.n; i++)
	{
		if (members.m[i].node == node)
			return paxos_conn_ask_once(
					   paxos_form_connect(members.m[i].conninfo, &error),
					   "SELECT true FROM paxos.node_status() WHERE cluster_id = $1::uuid AND "
					   "node_id = $2::int AND state = 'member'",
					   2, params, PATIENCE_MS) != NULL;
	}
	return false;
}

/* When the server at that address was started, if it is in no cluster; otherwise NULL. */
static char *
start_of_free_server(const char *conninfo)
{
	char *error;

	return paxos_conn_ask_once(
		paxos_form_connect(conninfo, &error),
		"SELECT extract(epoch FROM pg_postmaster_start_time()) FROM paxos.node_status() WHERE node_id IS NULL",
		0, NULL, PATIENCE_MS);
}

/*
 * The member whose address leads to the server that has just left the cluster, or NULL.  Two
 * connection strings can differ and lead to the same server, so the servers are compared.
 */
static const PaxosMember *
member_at(const PaxosMemberList *members, const char *conninfo)
{
	char *start = start_of_free_server(conninfo);

	for (int i = 0; start != NULL && i < members->n; i++)
	{
		char *other = start_of_free_server(members->m[i].conninfo);

		if (other != NULL && strcmp(other, start) == 0)
			return &members->m[i];
	}
	return NULL;
}

/*
 * paxos.readmit(cluster, version, sender, conninfo, name, voter): a node that
 * has lost its memory or was removed comes as a new one; its old self goes in the
 * same change.  But not if that is at work: then a copy of it comes, and a healthy
 * member must not go because somebody wants to use its clone.
 *
 * A copy from before an earlier rejoin knows only a node id that has been removed since.  It
 * replaces the member that its server has been in the meantime, whose data it has overwritten.
 */
Datum
paxos_sql_readmit(PG_FUNCTION_ARGS)
{
	px_node old = paxos_peer_check_asker(fcinfo, NULL);
	char *name = PG_ARGISNULL(4) ? NULL : text_to_cstring(PG_GETARG_TEXT_PP(4));
	PaxosMemberList members;
	const PaxosMember *overwritten;
	char *conninfo;
	bool voter;

	if (PG_ARGISNULL(3) || PG_ARGISNULL(5))
		ereport(
			ERROR,
			(errcode(ERRCODE_NULL_VALUE_NOT_ALLOWED), errmsg("conninfo and voter must not be null"),
			 errhint(
				 "Pass the connection string of the new server, and true or false for voter.")));
	paxos_members_begin_change("paxos.readmit()");
	conninfo = text_to_cstring(PG_GETARG_TEXT_PP(3));
	voter = PG_GETARG_BOOL(5);
	paxos_form_check_conninfo(1, conninfo);

	paxos_members_now(&members);
	overwritten = member_at(&members, conninfo);
	if (overwritten != NULL)
	{
		old = overwritten->node;
		name = pstrdup(overwritten->name);
		voter = overwritten->voter || overwritten->joining;
	}
	else if (is_at_work(old))
		old = 0;

	/* somebody else may have the name by now, and this one cannot be asked again */
	paxos_members_now(&members);
	for (int i = 0; name != NULL && i < members.n; i++)
	{
		if (members.m[i].node != old && strcmp(members.m[i].name, name) == 0)
			name = NULL;
	}
	PG_RETURN_INT32(paxos_member_add(conninfo, name, voter, old));
}
