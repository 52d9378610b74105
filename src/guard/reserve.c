/*
 * reserve.c
 *	  Clients cannot keep the other nodes out: the last free connections of a
 *	  member are for nodes.
 *
 * Owns: one decision, at the end of the authentication of a connection, whether
 * a client may have the slot it has just got.  (A slot is one of max_connections
 * here, not one of the log.)  No state of its own: a crash has nothing to lose.
 *
 * Why: nodes come in by the same door as clients.  A pool of clients that takes
 * every connection, or takes the one that a node lost a moment ago, would
 * turn a busy server into one that is down for the cluster: it hears no
 * Accept and its vote is missing, while it thinks it is well.
 *
 * PostgreSQL judges only by the number of connections still free, and so do we.
 * From the last free one upwards:
 *
 *	server's own   what PostgreSQL refuses to a role without superuser rights
 *				   anyway; most nodes connect with such a role, so that theirs
 *				   must be counted above it
 *	nodes		   as many as all other members can hold here, see
 *				   base/node_connections.c
 *	superusers	   superuser_reserved_connections once more: who comes to look why
 *				   the server is full gets in, as without us
 *	special		   reserved_connections once more (16 and later), for its role
 *	the rest	   everybody
 *
 * So each kind of client must leave free what is listed above its own line.
 *
 * ALTER DATABASE ... CONNECTION LIMIT and ALTER ROLE ... CONNECTION LIMIT shut nodes
 * out as well, later in the start of their session, where nobody is asked.  Of the
 * database's limit clients leave what nodes lack; a node that will meet either limit
 * all the same is an alarm here, where it can be put right.
 *
 * What is not guarded: a connection that has not authenticated yet holds a slot
 * as well, for authentication_timeout at most.  Against these PostgreSQL
 * cannot defend even its superusers; a node that is refused by them tries again.
 *
 * Walsenders have slots of their own, and so have workers.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/xlog.h"
#include "catalog/pg_auth_members.h"
#include "catalog/pg_authid.h"
#include "libpq/libpq-be.h"
#include "miscadmin.h"
#include "postmaster/postmaster.h"
#include "storage/procarray.h"
#include "utils/acl.h"
#include "utils/catcache.h"
#include "utils/syscache.h"

#include "base/alarm.h"
#include "base/catalog_scan.h"
#include "base/clusters.h"
#include "base/compat.h"
#include "base/hold_off.h"
#include "base/node_connections.h"
#include "base/own_objects.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "guard/reserve.h"
#include "net/connection.h"

/*
 * Is the role this one, or a member of it, directly or through others?
 *
 * Not is_member_of_role(): what that remembers for the whole session would be
 * computed before the session has a database, and so without
 * pg_database_owner, and before it listens for changes of memberships.
 */
bool
paxos_role_belongs(Oid role, Oid to)
{
	List *roles = list_make1_oid(role);
	bool found = false;

	if (!OidIsValid(role) || !OidIsValid(to))
		return false;

	/* the list grows while we walk it, by what is not in it yet */
	for (int i = 0; i < list_length(roles) && !found; i++)
	{
		Oid member = list_nth_oid(roles, i);
		CatCList *memberships;

		found = member == to;
		memberships = SearchSysCacheList1(AUTHMEMMEMROLE, ObjectIdGetDatum(member));
		for (int j = 0; j < memberships->n_members; j++)
		{
			HeapTuple tuple = &memberships->members[j]->tuple;

			roles =
				list_append_unique_oid(roles, ((Form_pg_auth_members) GETSTRUCT(tuple))->roleid);
		}
		ReleaseSysCacheList(memberships);
	}
	list_free(roles);
	return found;
}

/* The same of a role. */
static int
limit_of_role(Oid role)
{
	HeapTuple tuple = SearchSysCache1(AUTHOID, ObjectIdGetDatum(role));
	int limit = -1;

	if (HeapTupleIsValid(tuple))
	{
		limit = ((Form_pg_authid) GETSTRUCT(tuple))->rolconnlimit;
		ReleaseSysCache(tuple);
	}
	return limit;
}

/* A node is at the door: will PostgreSQL let it in?  This connection is not counted yet. */
static void
judge_node(Oid role, Oid database, int of_database)
{
	int of_role = limit_of_role(role);
	char *why = NULL;

	paxos_shared->nodes_role = role;
	if (superuser_arg(role))
		return;
	if (of_database >= 0 && CountDBConnections(database) >= of_database)
		why = psprintf("database \"%s\" has as many connections as its limit allows: %d",
					   paxos_database, of_database);
	else if (of_role >= 0 && CountUserBackends(role) >= of_role)
		why = psprintf("role \"%s\" has as many connections as its limit allows: %d",
					   GetUserNameFromId(role, false), of_role);
	if (why != NULL)
		paxos_alarm_raise(PAXOS_ALARM_KEPT_OUT, 0, why);
	else
		(void) paxos_alarm_clear(PAXOS_ALARM_KEPT_OUT, 0);
}

/* A client leaves free, of the limit of the database, what nodes lack that are not here. */
static void
leave_room_in_database(Oid role, Oid database, int limit, int for_nodes)
{
	int there;
	Oid nodes = paxos_shared->nodes_role;

	/* no limit holds for superusers, nor for nodes that are */
	if (limit < 0 || superuser_arg(role))
		return;
	there = CountDBConnections(database) + 1;
	if (there + for_nodes <= limit || there > limit)
		return;
	if (OidIsValid(nodes))
		for_nodes = superuser_arg(nodes) ? 0 : for_nodes - CountUserBackends(nodes);
	for_nodes = Min(for_nodes, limit / 4);
	if (for_nodes <= 0 || there + for_nodes <= limit)
		return;
	ereport(
		FATAL,
		(errcode(ERRCODE_TOO_MANY_CONNECTIONS),
		 errmsg("remaining connection slots are reserved for nodes of the cluster"),
		 errdetail("Database \"%s\" has a limit of %d connections.", paxos_database, limit),
		 errhint("Close connections that are not needed, or raise the limit with ALTER DATABASE "
				 "... CONNECTION LIMIT.")));
}

/*
 * The connection is authenticated and has its slot; it is still in the
 * transaction in which it finds out about its role, so that catalogs shared by
 * all databases can be read.
 */
void
paxos_reserve_admit(const Port *port)
{
	bool known;
	int cluster;
	int for_nodes;
	int for_server = PaxosSuperuserReserved + PaxosRoleReserved;
	int leave_free;
	Oid role;
	bool is_superuser;
	bool is_node;

	cluster = paxos_cluster_use_database(port->database_name);
	if (MyBackendType != B_BACKEND)
		return;
	role = get_role_oid(port->user_name, true);
	if (!OidIsValid(role))
		return;
	is_superuser = superuser_arg(role);
	if (paxos_client_claims_node() &&
		(is_superuser || paxos_role_belongs(role, get_role_oid(PAXOS_PEER_ROLE, true))))
		paxos_client_confirm_node();
	is_node = paxos_client_has_node_slot();
	paxos_hold_off_note_client(is_node);

	known = true;
	for_nodes = paxos_all_node_connections(&known);
	if (for_nodes == 0)
		return;

	if (cluster >= 0)
	{
		Form_pg_database database = paxos_database_at_login(paxos_database);

		if (database != NULL && is_node)
			judge_node(role, database->oid, database->datconnlimit);
		else if (database != NULL)
			leave_room_in_database(role, database->oid, database->datconnlimit,
								   paxos_node_connections(cluster, &known));
	}

	leave_free = for_server + for_nodes + PaxosSuperuserReserved + PaxosRoleReserved;
	if (is_node || paxos_have_free_procs(leave_free))
		return;

	if (is_superuser)
		leave_free = for_server + for_nodes;
	else if (PaxosRoleReserved > 0 && paxos_role_belongs(role, PAXOS_ROLE_OF_RESERVED))
		leave_free = for_server + for_nodes + PaxosSuperuserReserved;
	if (paxos_have_free_procs(leave_free))
		return;

	ereport(FATAL,
			(errcode(ERRCODE_TOO_MANY_CONNECTIONS),
			 errmsg("remaining connection slots are reserved for nodes of the cluster"),
			 known ? 0
				   : errdetail("It is not known yet whether this server belongs to a cluster: "
							   "no worker has connected to %s since the server started.",
							   paxos_databases_text()),
			 errhint("Close connections that are not needed, or raise max_connections.")));
}
