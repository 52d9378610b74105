/*
 * bootstrap.c
 *	  What is replicated of the bootstrap superuser.
 *
 * Each server has got that role from its own initdb, perhaps with its own name and password.  To replace the password unasked would
 * lock the administrator out.  So a *part* of the role is shared only from the first statement that changes it, and snapshots
 * carry only the shared parts.  They are the bits of the ID in the row of paxos.replicated_role that has an empty name.
 *
 * The nodes must not lose their own way in.  A new password would reach them before their password files have it.
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/pg_authid.h"
#include "miscadmin.h"
#include "utils/acl.h"

#include "acceptor/configuration.h"
#include "base/error.h"
#include "base/settings.h"
#include "roles/bootstrap.h"
#include "roles/change.h"
#include "roles/replicated.h"

/* The bits are stored, and 1 is for the settings. */
static int64
bit_of(const char *part)
{
	static const char *const attributes[] = {"password", "validUntil", PAXOS_ROLE_COMMENT};

	for (int i = 0; part != NULL && i < lengthof(attributes); i++)
	{
		if (strcmp(part, attributes[i]) == 0)
			return 2 << i;
	}
	return part == NULL ? 1 : 0;
}

static int64
shared_parts(Snapshot snapshot)
{
	const PaxosReplicatedRole *row = paxos_replicated_role(PAXOS_BOOTSTRAP_ROLE, snapshot);

	return row != NULL ? row->id : 0;
}

bool
paxos_bootstrap_can_share(const char *part)
{
	return bit_of(part) != 0;
}

bool
paxos_bootstrap_is_shared(const char *part, Snapshot snapshot)
{
	return (shared_parts(snapshot) & bit_of(part)) != 0;
}

void
paxos_bootstrap_share(const char *part)
{
	if (!paxos_bootstrap_is_shared(part, NULL))
		paxos_replicated_role_put(PAXOS_BOOTSTRAP_ROLE, shared_parts(NULL) | bit_of(part), true);
}

/* ---- how the nodes log in ---- */

static bool
names_other_role(const char *conninfo)
{
	PQconninfoOption *options = PQconninfoParse(conninfo, NULL);
	Oid role = InvalidOid;

	for (PQconninfoOption *o = options; o != NULL && o->keyword != NULL; o++)
	{
		if (strcmp(o->keyword, "user") == 0 && o->val != NULL)
			role = get_role_oid(o->val, true);
	}
	PQconninfoFree(options);
	return OidIsValid(role) && role != BOOTSTRAP_SUPERUSERID;
}

/* True if in doubt.  pg_hba.conf can trust this node, and ask others for the password that its password file has. */
static bool
needs_password(PaxosConn *conn)
{
	PGresult *result;
	char *error;
	bool needs;

	if (conn == NULL)
		return true;
	if (!PQconnectionUsedPassword(paxos_conn_libpq(conn)) &&
		PQpass(paxos_conn_libpq(conn))[0] == '\0')
		return false;
	result = paxos_conn_query(conn,
							  "SELECT FROM pg_catalog.pg_roles WHERE rolname = session_user"
							  " AND oid = " CppAsString2(BOOTSTRAP_SUPERUSERID),
							  0, NULL, paxos_connect_timeout_ms, &error);
	needs = result == NULL || PQntuples(result) > 0;
	PQclear(result);
	return needs;
}

const char *
paxos_bootstrap_password_user(void)
{
	ListCell *lc;

	foreach (lc, paxos_node_members())
	{
		const PaxosMember *member = lfirst(lc);
		PaxosConn *conn;
		char *error;
		bool needs;

		if (names_other_role(member->conninfo))
			continue;
		conn = paxos_conn_open_as(member->conninfo, PAXOS_STATEMENT_APPLICATION "password",
								  paxos_connect_timeout_ms, false, &error);
		needs = needs_password(conn);
		if (conn != NULL)
			paxos_conn_close(conn);
		if (needs)
			return member->name;
	}
	return NULL;
}

void
paxos_bootstrap_check_newcomer(PaxosConn *conn)
{
	if (!paxos_bootstrap_is_shared("password", NULL) &&
		!paxos_bootstrap_is_shared("validUntil", NULL))
		return;
	if (needs_password(conn))
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("the nodes cannot log in with the password of the bootstrap superuser"),
				 errdetail("That password is replicated in this cluster."),
				 errhint("Create a role for the nodes on the new server, and name it in the "
						 "connection string.")));
	ereport(WARNING,
			(errmsg("the bootstrap superuser of the new server gets the cluster's password"),
			 errdetail("Its own password may cease to work.")));
}
