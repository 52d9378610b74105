/*
 * login_triggers.c
 *	  For which connections login triggers fire.
 *
 * A trigger that uses a consensus table needs a majority, and its failure ends the connection.  So triggers do not fire for
 * the connections that make up a majority or repair one: those of nodes and of paxosctl, and those of administrators on a node
 * that is unavailable.  Nobody gains by this.  A superuser can turn event_triggers off, and a node is trusted with all data.
 *
 * No other role gets past a trigger.  But libpq tries the next host of its list only if the server refuses it during
 * authentication, which is before any trigger.  So an unavailable node of a replicated database refuses those roles then.
 *
 * State: whether the database was replicated at the last login, in shared memory, because authentication cannot read its tables.
 */
#include "postgres.h"

#include "catalog/pg_authid.h"
#include "commands/event_trigger.h"
#include "miscadmin.h"
#include "storage/shmem.h"
#include "utils/acl.h"

#include "base/catalog_scan.h"
#include "base/clusters.h"
#include "base/compat.h"
#include "base/own_objects.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "guard/reserve.h"
#include "hooks/login_triggers.h"
#include "net/connection.h"
#include "reads/availability.h"
#include "replicated/database.h"
#include "session/wait.h"
#include "tables/damage.h"

/* As long as other waits at a login (reads/availability.c). */
#define PATIENCE_ELECTION_TIMEOUTS 3

static pg_atomic_uint32 *was_replicated = NULL;

Size
paxos_login_triggers_shmem_size(void)
{
	return MAXALIGN(sizeof(pg_atomic_uint32));
}

void
paxos_login_triggers_shmem_init(void)
{
	bool found;

	was_replicated =
		paxos_shmem_part("paxos login triggers", paxos_login_triggers_shmem_size(), &found);
	if (!found)
		pg_atomic_init_u32(was_replicated, 0);
}

bool
paxos_login_was_replicated(void)
{
	return pg_atomic_read_u32(was_replicated) != 0;
}

static bool
is_administrator(Oid role)
{
	return superuser_arg(role) || paxos_role_belongs(role, get_role_oid(PAXOS_PEER_ROLE, true));
}

/* A read lease outlasts the majority, so the leader is asked in any case. */
static bool
can_write(void)
{
	px_usec patience = (px_usec) paxos_election_timeout_ms * 1000 * PATIENCE_ELECTION_TIMEOUTS;

	return paxos_damage() == 0 && paxos_try_catch_up() &&
		   paxos_caught_up_in_time(paxos_now_us() + patience) && paxos_try_become_fit();
}

static bool
has_login_triggers(const char *name)
{
	Form_pg_database database = paxos_database_at_login(name);

	return database != NULL && PaxosHasLoginTriggers(database);
}

/* Monitoring wants this very node, and gets in if the triggers need no majority. */
void
paxos_login_triggers_admit(const Port *port)
{
	Oid role;

	if (!paxos_serves_client() || !paxos_login_was_replicated() ||
		!has_login_triggers(port->database_name))
		return;
	role = get_role_oid(port->user_name, true);
	if (!OidIsValid(role) || is_administrator(role) || paxos_role_belongs(role, ROLE_PG_MONITOR) ||
		paxos_membership_here() != PAXOS_MEMBER || can_write())
		return;
	ereport(FATAL,
			(errcode(ERRCODE_CANNOT_CONNECT_NOW), errmsg("this node cannot fire login triggers"),
			 errdetail("It has no majority, or is not up to date."),
			 errhint("Connect to another node.")));
}

/* Just after a start that is not known yet, and can_write() waits for the workers. */
static bool
may_be_in_cluster(void)
{
	PaxosMembership membership = paxos_membership_here();

	return membership != PAXOS_NO_EXTENSION && membership != PAXOS_NO_CLUSTER;
}

void
paxos_login_triggers_decide(void)
{
	if (paxos_serves_client())
		pg_atomic_write_u32(was_replicated, paxos_database_replicated());
	if (!PaxosLoginTriggersFire() || MyBackendType != B_BACKEND ||
		!is_administrator(GetAuthenticatedUserId()))
		return;
	if (paxos_client_is_node() || strcmp(paxos_client_application(), "paxosctl") == 0)
		PaxosSkipLoginTriggers();
	else if (paxos_serves_client() && may_be_in_cluster() && !can_write() && may_be_in_cluster())
	{
		PaxosSkipLoginTriggers();
		ereport(WARNING, (errmsg("login triggers were not fired"),
						  errdetail("This node has no majority, or is not up to date.")));
	}
}
