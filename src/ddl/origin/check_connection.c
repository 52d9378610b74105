/*
 * check_connection.c
 *	  A session's connections for the check that precedes DDL (ddl/origin/members.c).
 *
 * A login takes three or more round trips, and the check itself one.  So a session keeps its connections
 * for the next statement of a migration.  The other end closes an idle one, which frees its slot there.
 *
 * State: the idle connections.  Losing one costs a login.
 */
#include "postgres.h"

#include "utils/guc.h"

#include "base/shmem.h"
#include "ddl/origin/check_connection.h"

#define IDLE_TIMEOUT_MS 3000

typedef struct IdleConnection
{
	PaxosConn *conn; /* NULL: unused */
	px_node node;
	px_usec since;
	px_slot applied;
} IdleConnection;

static IdleConnection idle[PX_MAX_MEMBERS];

PaxosConn *
paxos_check_connection_take(px_node node, px_slot *applied)
{
	px_usec now = paxos_now_us();
	PaxosConn *conn = NULL;

	for (int i = 0; i < PX_MAX_MEMBERS; i++)
	{
		if (idle[i].conn == NULL)
			continue;
		if (now >= idle[i].since + (px_usec) IDLE_TIMEOUT_MS * 1000)
			paxos_conn_close(idle[i].conn);
		else if (idle[i].node == node)
		{
			conn = idle[i].conn;
			*applied = idle[i].applied;
		}
		else
			continue;
		idle[i].conn = NULL;
	}
	if (conn != NULL)
		paxos_conn_set_session(conn, false);
	return conn;
}

void
paxos_check_connection_keep(px_node node, PaxosConn *conn, px_slot applied)
{
	int i = 0;

	while (i < PX_MAX_MEMBERS && idle[i].conn != NULL)
		i++;

	if (i == PX_MAX_MEMBERS)
	{
		paxos_conn_close(conn);
		return;
	}
	paxos_conn_set_session(conn, true);
	idle[i] = (IdleConnection){conn, node, paxos_now_us(), applied};
}

static bool serves_check = false;

bool
paxos_check_connection_ends(const ErrorData *error)
{
	return serves_check && error->sqlerrcode == ERRCODE_IDLE_SESSION_TIMEOUT;
}

void
paxos_check_connection_serve(void)
{
	if (strcmp(paxos_client_application(), PAXOS_CHECK_APPLICATION) != 0)
		return;
	(void) set_config_option("idle_session_timeout", CppAsString2(IDLE_TIMEOUT_MS), PGC_USERSET,
							 PGC_S_SESSION, GUC_ACTION_SET, true, DEBUG1, false);
	serves_check = true;
}
