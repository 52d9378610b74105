/*
 * clients.c
 *	  The clients of a node that is draining: new ones are turned away, and the others leave between two transactions.
 *
 * A login is refused with 57P03, on which libpq tries the next host of its list.  Superusers and members of pg_monitor
 * are admitted and stay, but are told that the node is read-only (reads/read_only_report.c).
 *
 * Invariant: no transaction is cut short, and no client misses the answer to its COMMIT.  A session marks itself as
 * working before it looks at the flag, and paxos_drain() sets the flag before it looks at the marks.  So a session that
 * is seen idle ends itself before its next statement, and SIGTERM cannot hit a transaction.  pg_stat_activity would not
 * do: it shows a session as idle before its answer is sent, and track_activities can be off.
 *
 * State: a mark for each backend, in shared memory.
 */
#include "postgres.h"

#include <signal.h>

#include "access/xact.h"
#include "catalog/pg_authid.h"
#include "miscadmin.h"
#include "storage/ipc.h"
#include "storage/proc.h"
#include "storage/shmem.h"
#include "utils/acl.h"

#include "base/clusters.h"
#include "base/compat.h"
#include "base/own_objects.h"
#include "drain/clients.h"
#include "guard/reserve.h"
#include "net/connection.h"
#include "session/draining.h"

/* A mark is 0, or a client's process id, doubled, plus this bit.  Only its own backend writes it. */
#define WORKING 1

static pg_atomic_uint64 *marks = NULL; /* by process number */

static bool is_client = false; /* it has a mark */
static bool is_working = false;

Size
paxos_drain_clients_shmem_size(void)
{
	return MAXALIGN(mul_size(sizeof(pg_atomic_uint64), MaxBackends));
}

void
paxos_drain_clients_shmem_init(void)
{
	bool found;

	marks =
		paxos_shmem_part_of_root("paxos drain clients", paxos_drain_clients_shmem_size(), &found);
	for (int i = 0; !found && i < MaxBackends; i++)
		pg_atomic_init_u64(&marks[i], 0);
}

static void
mark(bool working)
{
	is_working = working;
	(void) pg_atomic_exchange_u64(&marks[PaxosMyProcNumber()],
								  (uint64) MyProcPid * 2 + (working ? WORKING : 0));
}

void
paxos_drain_spare_session(void)
{
	if (is_client)
		pg_atomic_write_u64(&marks[PaxosMyProcNumber()], 0);
	is_client = false;
}

/* It runs after the callbacks that release the session's cluster-wide locks. */
static void
at_exit(int code, Datum arg)
{
	paxos_drain_spare_session();
}

/* paxosctl asks other members with the nodes' role. */
static bool
may_watch(const char *user_name)
{
	Oid role = get_role_oid(user_name, true);

	return OidIsValid(role) && (superuser_arg(role) || paxos_role_belongs(role, ROLE_PG_MONITOR) ||
								paxos_role_belongs(role, get_role_oid(PAXOS_PEER_ROLE, true)));
}

void
paxos_drain_admit(const Port *port)
{
	if (MyBackendType != B_BACKEND || paxos_cluster_find(port->database_name) < 0 ||
		paxos_client_is_node())
		return;
	if ((paxos_is_draining() || strcmp(paxos_client_application(), "paxosctl") == 0) &&
		may_watch(port->user_name))
		return;
	if (paxos_is_draining())
		ereport(FATAL, (errcode(ERRCODE_CANNOT_CONNECT_NOW), errmsg("this node is draining"),
						errhint("Connect to another node.")));
	on_shmem_exit(at_exit, (Datum) 0);
	is_client = true;
	mark(false);
}

void
paxos_drain_before_statement(void)
{
	if (!is_client || is_working || proc_exit_inprogress)
		return;
	mark(true);
	if (paxos_is_draining())
		ereport(FATAL, (errcode(ERRCODE_ADMIN_SHUTDOWN),
						errmsg("terminating connection because this node is draining"),
						errdetail("The statement was not executed."),
						errhint("Connect to another node.")));
}

void
paxos_drain_after_request(void)
{
	if (is_client && is_working && !IsTransactionOrTransactionBlock())
		mark(false);
}

PaxosClientCount
paxos_drain_dismiss_clients(void)
{
	PaxosClientCount count = {0};

	for (int i = 0; i < MaxBackends; i++)
	{
		uint64 seen = pg_atomic_read_u64(&marks[i]);

		if ((seen & WORKING) != 0)
			count.working++;
		else if (seen != 0 && kill((pid_t) (seen / 2), SIGTERM) == 0)
			count.leaving++;
	}
	return count;
}
