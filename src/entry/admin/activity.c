/*
 * activity.c
 *	  The function behind the view paxos.activity: which sessions of this server wait, for what, and
 *	  since when.
 *
 * A session says that it waits (session/wait_state.c).  For what, when it has sent a command or a request,
 * is the state of its cell in the queue (session/queue.h), seen together with what this node knows of
 * its leader and its learner: a command that has been sent waits for a majority, or for this node to
 * apply what a majority has decided.
 *
 * As with pg_stat_activity, others than members of pg_read_all_stats see their own sessions.
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/pg_authid.h"
#include "fmgr.h"
#include "funcapi.h"
#include "miscadmin.h"
#include "storage/proc.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/timestamp.h"

#include "acceptor/log.h"
#include "acceptor/staleness.h"
#include "base/confidential.h"
#include "base/require.h"
#include "base/shmem.h"
#include "session/cells.h"
#include "session/wait.h"
#include "session/wait_state.h"
#include "tables/table.h"

PG_FUNCTION_INFO_V1(paxos_activity);

/* What this node is at, for all rows of one answer. */
typedef struct Outlook
{
	bool led;    /* a leader takes its commands */
	bool behind; /* there are decided slots that it has not applied */
	char *stuck; /* why it cannot; NULL: it can */
	px_slot applied;
} Outlook;

static Outlook
look_at_node(void)
{
	px_acceptor a = paxos_acceptor_look();
	Outlook node = {0};

	LWLockAcquire(paxos_proposer_lock, LW_SHARED);
	node.led = paxos_shared->proposer_procno >= 0 && paxos_shared->reaches_leader;
	LWLockRelease(paxos_proposer_lock);
	node.led = node.led && paxos_leader_heard(&a, paxos_now_us());

	LWLockAcquire(paxos_learner_lock, LW_SHARED);
	node.applied = paxos_shared->applied;
	if (paxos_shared->stuck)
		node.stuck = psprintf("slot " UINT64_FORMAT " cannot be applied: %s",
							  paxos_shared->stuck_slot, paxos_shared->stuck_why);
	LWLockRelease(paxos_learner_lock);
	if (node.stuck != NULL)
		node.stuck = pstrdup(paxos_confidential(node.stuck));
	node.behind = node.stuck != NULL || Max(a.chosen, a.told_chosen) > node.applied;
	return node;
}

/* What a cell waits for; NULL: for nothing. */
static const char *
awaited(PaxosCellState state, const Outlook *node)
{
	switch (state)
	{
		case PAXOS_CELL_FREE:
		case PAXOS_CELL_DONE:
			return NULL;
		case PAXOS_CELL_QUEUED:
			return node->led ? "queue" : "leader";
		case PAXOS_CELL_NUMBERED:
			return node->behind ? "learner" : node->led ? "majority" : "leader";
		case PAXOS_CELL_READ_WANTED:
		case PAXOS_CELL_READ_SENT:
			return node->led ? "read index" : "leader";
		case PAXOS_CELL_WAIT_APPLIED:
			return "learner";
		case PAXOS_CELL_TURN:
		case PAXOS_CELL_COMMITTING:
			return "turn";
	}
	return NULL;
}

static char *
explain(const char *what, const PaxosWaits *waits, px_slot target, const Outlook *node)
{
	Oid relid;

	if (strcmp(what, "leader") == 0)
		return paxos_why_undecided();
	if (strcmp(what, "learner") == 0)
		return node->stuck != NULL ? node->stuck
			   : target != 0       ? psprintf("slot " UINT64_FORMAT
											  " must be applied; this node is at slot " UINT64_FORMAT,
											  target, node->applied)
								   : NULL;
	if (waits->kind == PAXOS_WAIT_LOCK && waits->subject != 0)
		return psprintf("token " INT64_FORMAT, waits->subject);
	if (waits->kind == PAXOS_WAIT_CHANGE)
	{
		relid = paxos_table_relid(waits->subject);
		return OidIsValid(relid) ? get_rel_name(relid) : NULL;
	}
	return NULL;
}

/* paxos.session_waits() */
Datum
paxos_activity(PG_FUNCTION_ARGS)
{
	static const char *const kinds[] = {
		[PAXOS_WAIT_NONE] = NULL,           [PAXOS_WAIT_CELL] = NULL,
		[PAXOS_WAIT_LOCK] = "lock",         [PAXOS_WAIT_CHANGE] = "change",
		[PAXOS_WAIT_HELD] = "held table",   [PAXOS_WAIT_MEMBERS] = "members",
		[PAXOS_WAIT_ROW_LOCK] = "row lock", [PAXOS_WAIT_MEMORY] = "queue",
		[PAXOS_WAIT_PREPARED] = "prepared"};
	ReturnSetInfo *rsinfo = (ReturnSetInfo *) fcinfo->resultinfo;
	bool sees_all = has_privs_of_role(GetUserId(), ROLE_PG_READ_ALL_STATS);
	Outlook node;

	paxos_require_database();
	InitMaterializedSRF(fcinfo, 0);
	node = look_at_node();

	for (int i = 0; i < paxos_queue->n_cells; i++)
	{
		PGPROC *proc = &ProcGlobal->allProcs[i];
		PaxosWaits waits = paxos_waits_of(i);
		PaxosCellState state;
		px_slot target;
		const char *what;
		char *detail;
		Datum values[4];
		bool nulls[4] = {false};

		LWLockAcquire(paxos_queue_lock, LW_SHARED);
		state = paxos_queue->cells[i].state;
		target = state == PAXOS_CELL_WAIT_APPLIED ? paxos_queue->cells[i].target : 0;
		LWLockRelease(paxos_queue_lock);

		what = awaited(state, &node);

		/* Without a leader, no lock is granted and no holder commits. */
		if (what == NULL)
			what = waits.kind == PAXOS_WAIT_ROW_LOCK && !node.led ? "leader" : kinds[waits.kind];
		if (what == NULL || proc->pid == 0 ||
			!(sees_all || has_privs_of_role(GetUserId(), proc->roleId)))
			continue;
		detail = explain(what, &waits, target, &node);
		values[0] = Int32GetDatum(proc->pid);
		values[1] = CStringGetTextDatum(what);
		values[2] = TimestampTzGetDatum(waits.since);
		values[3] = detail != NULL ? CStringGetTextDatum(detail) : (Datum) 0;
		nulls[3] = detail == NULL;
		tuplestore_putvalues(rsinfo->setResult, rsinfo->setDesc, values, nulls);
	}
	return (Datum) 0;
}
