/*
 * rebuild.c
 *	  Which nodes VACUUM FULL, CLUSTER and REINDEX lock.
 *
 * They change no row, but keep the learner from the table.  On a node that serves clients, they therefore stop the writers of all
 * nodes (table_locks/statement.c).  A drained node may fall behind instead, because no other node waits for it.  There the statement
 * takes only PostgreSQL's locks, and marks its session (table_locks/bypass.c).  While a session has that mark:
 *
 * - the learner waits for its locks, unless the session can be waiting for the learner (session/yield.c);
 * - as long as the node is drained, other nodes do not lock their tables here (table_locks/proxy.c), and the alarm "held up" is not
 *   raised (session/watchdog.c).
 *
 * The mark depends neither on the node's fitness, nor on its staying drained.
 *
 * State: the mark.  It lasts through all transactions of the statement, until the last one has released its locks.
 */
#include "postgres.h"

#include "base/flag.h"
#include "base/require.h"
#include "session/draining.h"
#include "table_locks/bypass.h"
#include "table_locks/rebuild.h"
#include "table_locks/statement.h"
#include "table_locks/table_lock.h"
#include "writeset/capture.h"

static bool is_marked = false;
static bool is_running = false;

/* A transaction with changes or locks on other nodes cannot end without the learner. */
static bool
rebuilds_alone(const Node *stmt)
{
	return paxos_is_rebuild(stmt) && paxos_member_here() && paxos_is_draining() &&
		   !paxos_writeset_active() && !paxos_holds_locks_everywhere();
}

void
paxos_maintenance_run(PaxosUtility *u, void (*run)(PaxosUtility *u))
{
	const Node *stmt = u->pstmt->utilityStmt;

	if (rebuilds_alone(stmt))
	{
		is_marked = true;
		paxos_bypass_rebuilding(true);
		PAXOS_WITH_FLAG(is_running, true, run(u));
		return;
	}
	paxos_lock_for_maintenance(stmt, u->context == PROCESS_UTILITY_TOPLEVEL);
	run(u);
	if (IsA(stmt, VacuumStmt))
		paxos_vacuum_has_ended();
}

void
paxos_rebuild_after_locks(void)
{
	if (!is_marked || is_running)
		return;
	is_marked = false;
	paxos_bypass_rebuilding(false);
}
