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
 * A CONNECTION LIMIT does not concern nodes (guard/unseen.c).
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
#include "utils/acl.h"
#include "utils/catcache.h"
#include "utils/syscache.h"

#include "base/clusters.h"
#include "base/compat.h"
#include "base/hold_off.h"
#include "base/node_connections.h"
#include "base/own_objects.h"
#include "base/settings.h"
#include "guard/reserve.h"
#include "guard/unseen.h"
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
	if ((paxos_client_claims_node() || strcmp(paxos_client_application(), "paxosctl") == 0) &&
		(is_superuser || paxos_role_belongs(role, get_role_oid(PAXOS_PEER_ROLE, true))))
	{
		if (paxos_client_claims_node())
			paxos_client_confirm_node();
		if (cluster >= 0)
			paxos_unseen_admit(port->database_name);
	}
	is_node = paxos_client_has_node_slot();
	paxos_hold_off_note_client(is_node);

	known = true;
	for_nodes = paxos_all_node_connections(&known);
	if (for_nodes == 0)
		return;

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
