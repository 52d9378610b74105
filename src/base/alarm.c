/*
 * alarm.c
 *	  What is wrong on this node now: raising and clearing, the server's log, and
 *	  the view paxos.alarms.
 *
 * Owns: the list of standing alarms in shared memory.  Not its business: finding
 * out what is wrong, and what follows from it; an alarm is said, never asked.
 *
 * An alarm stands from the moment its finder raises it until the same finder, or
 * a later life of it, clears it.  It is identified by its kind and the slot it is
 * about (0: none in particular).  Each raising and clearing is logged once; raised
 * again while it stands it only changes its detail, so a finder may raise on
 * every look.
 *
 * Shared memory, so a restart of the server forgets all of them.  What must
 * outlive one is durable where it belongs (paxos.node says that this node has
 * lost its memory, a damaged value is still damaged, a running digest that
 * differs goes on to differ), and its finder raises the alarm again.
 *
 * When the list is full a further alarm is only logged.
 */
#include "postgres.h"

#include "funcapi.h"
#include "mb/pg_wchar.h"
#include "utils/builtins.h"
#include "utils/timestamp.h"

#include "base/alarm.h"
#include "base/confidential.h"
#include "base/require.h"
#include "base/shmem.h"

PG_FUNCTION_INFO_V1(paxos_alarms);

static const struct
{
	const char *name;
	const char *hint;
} kinds[] = {
	[PAXOS_ALARM_FSYNC_OFF] = {"fsync off",
							   "Set fsync and full_page_writes to on and restart the server."},
	[PAXOS_ALARM_AMNESIA] =
		{"amnesia",
		 "To read a restored backup, stop it and run \"paxosctl open --copied\".  "
		 "Otherwise run CALL paxos_rejoin() on this node, which drops its tables and joins as a new node.  If only the "
		 "journal file is missing, stop the server and put the file back instead.  If a "
		 "majority of the voters is quarantined, call paxos_recover_from_majority_loss().  Call "
		 "paxos_trust_node(true) only if you are certain that the node has the files it last "
		 "ran with (they were moved, or changed owner, while it was stopped)."},
	[PAXOS_ALARM_SUPERSEDED] =
		{"superseded",
		 "Use the recovered cluster.  To save rows that only this node has, read them with "
		 "paxos.read_consistency = local.  Then call paxos_leave_cluster(force => true) here, and "
		 "add this server to the recovered cluster."},
	[PAXOS_ALARM_SPLIT_BRAIN] =
		{"split brain",
		 "Decide which cluster to keep, because both may accept writes.  Keep clients away from the "
		 "other, save the rows that only it has, and call paxos_leave_cluster(force => true) on its "
		 "nodes."},
	[PAXOS_ALARM_DATABASE] =
		{"database",
		 "See the column \"problem\" of paxos.databases, and paxos.alarms in that database."},
	[PAXOS_ALARM_TWIN] =
		{"twin", "Stop whichever of the two servers is the copy, and never start it again."},
	[PAXOS_ALARM_STUCK] =
		{"stuck",
		 "Fix the cause of the error; the log entry is retried automatically.  If the node "
		 "waits for a member that is down, bring that member back or call paxos_fail_command()."},
	[PAXOS_ALARM_FAILED] =
		{"command failed",
		 "The command had no effect, and the cluster continues.  The server log has the error.  "
		 "This alarm ends after a day."},
	[PAXOS_ALARM_CORRUPT_VALUE] =
		{"corrupt value",
		 "The entry is fetched from another member automatically.  Check this server's disk and "
		 "memory."},
	[PAXOS_ALARM_DIVERGENCE] =
		{"divergence",
		 "Find out what changed the tables of this node.  Then call paxos_resync() here, which "
		 "replaces them with those of another member."},
	[PAXOS_ALARM_NO_LEARNER] =
		{"no learner",
		 "Check the server log for why the process \"paxos learner\" exits or did not start.  "
		 "If it says \"too many background workers\", raise max_worker_processes and restart "
		 "the server."},
	[PAXOS_ALARM_LIBRARY] =
		{"library changed",
		 "Run CALL paxos_rebuild_text() on this node.  It rebuilds the indexes that depend on "
		 "the collation, and the node resumes."},
	[PAXOS_ALARM_ZONES] =
		{"time zones changed",
		 "Run CALL paxos_rebuild_text() on this node: it rebuilds the indexes.  Update the rows of a table whose columns, constraints or partitions are named."},
	[PAXOS_ALARM_EXTENSION_TABLES] =
		{"extension tables local",
		 "Call paxos_replicate_database() on the node whose rows all nodes are to have."},
	[PAXOS_ALARM_NOT_NULL] =
		{"constraints unchecked",
		 "Call paxos_replicate_not_null() on the node whose constraint names all nodes are to have.  If a column is NOT NULL on some nodes only, run SET NOT NULL or DROP NOT NULL for it first."},
	[PAXOS_ALARM_TRIGGER_FUNCTIONS] =
		{"trigger functions differ",
		 "Run CREATE OR REPLACE FUNCTION with the definition that all nodes are to have.  If the function has another name on a node, also run CREATE OR REPLACE TRIGGER."},
	[PAXOS_ALARM_DEFINITION] =
		{"definition not portable",
		 "Nodes may compute different values from it.  Use functions that give the same result "
		 "on every server."},
	[PAXOS_ALARM_LOG] =
		{"log not written",
		 "Free disk space, or fix the cause of the error.  The node resumes automatically."},
	[PAXOS_ALARM_HELD] = {"changes held",
						  "Check the application that reads the subscription, delete its row from "
						  "paxos.subscription, or raise paxos.change_hold_size."},
	[PAXOS_ALARM_NO_PROPOSER] =
		{"no proposer",
		 "Check the server log for why the process \"paxos proposer\" exits or did not start.  "
		 "If it says \"too many background workers\", raise max_worker_processes and restart "
		 "the server."},
	[PAXOS_ALARM_NO_KEEPER] =
		{"no keeper",
		 "Check the server log for why the process \"paxos keeper\" exits or did not start.  If "
		 "it says \"too many background workers\", raise max_worker_processes and restart the "
		 "server."},
	[PAXOS_ALARM_UNFIT] =
		{"member unfit",
		 "The other members go on without it.  See paxos_health() and paxos.alarms on that member, and check its load, disk and network."},
	[PAXOS_ALARM_UNREACHABLE] =
		{"member unreachable",
		 "Start the member's server, or fix the network; last_error in paxos.members shows the cause.  If the server is lost, replace the member."},
	[PAXOS_ALARM_LOGIN] =
		{"login failed",
		 "See last_error in paxos.members.  Check the password file and the certificates of this server, and pg_hba.conf and the nodes' role on the other."},
	[PAXOS_ALARM_NO_TOLERANCE] =
		{"no failure tolerated",
		 "Do not stop another voter.  Bring back or replace those that paxos.cluster shows as unreachable or quarantined."},
	[PAXOS_ALARM_HELD_UP] =
		{"held up",
		 "End the process or transaction that holds the locks.  To end a command, call paxos_fail_command(), or paxos_resync() if another member has applied it."},
	[PAXOS_ALARM_CERTIFICATE] =
		{"certificate expires",
		 "Run \"paxosctl renew\" on this server, or replace the file and reload the configuration.  Without a valid certificate, the node cannot return after a restart."},
	[PAXOS_ALARM_SETTING] =
		{"setting not adopted",
		 "\"paxosctl config show\" gives the reason.  Remove it and reload the configuration, or set another value."},
	[PAXOS_ALARM_PREPARED] =
		{"prepared transaction",
		 "It keeps its locks on all nodes.  Start its transaction manager, or find out the decision and run COMMIT PREPARED or ROLLBACK PREPARED."},
	[PAXOS_ALARM_NOT_DELETED] =
		{"rows not deleted",
		 "Rows of an ended lease stay.  Fix the trigger, constraint or privilege that the error names, or raise max_worker_processes.  The deletion is retried every 10 seconds."},
	[PAXOS_ALARM_NOT_EXPIRED] =
		{"rows not expired",
		 "Fix the trigger, constraint or privilege that the error names, or raise max_worker_processes.  The deletion is retried every 10 seconds."},
	[PAXOS_ALARM_WITNESS] =
		{"witness filling up",
		 "Writes fail when it is full.  Bring back or remove the data node that is down or lags, or give the witness more disk space and a larger paxos.log_hold_size."},
	[PAXOS_ALARM_DRAINING] = {"draining", "Restart the server, or call paxos_undrain()."},
};

const char *
paxos_alarm_name(PaxosAlarmKind kind)
{
	return kinds[kind].name;
}

const char *
paxos_alarm_hint(PaxosAlarmKind kind)
{
	return kinds[kind].hint;
}

/* Needs the lock; NULL: it does not stand. */
static PaxosAlarm *
find(PaxosAlarmKind kind, px_slot subject)
{
	for (int i = 0; i < paxos_shared->n_alarms; i++)
	{
		PaxosAlarm *a = &paxos_shared->alarms[i];

		if (a->kind == kind && a->subject == subject)
			return a;
	}
	return NULL;
}

void
paxos_alarm_raise(PaxosAlarmKind kind, px_slot subject, const char *detail)
{
	PaxosAlarm *a;
	int length = pg_mbcliplen(detail, (int) strlen(detail), sizeof(a->detail) - 1);
	bool fresh;

	LWLockAcquire(paxos_integrity_lock, LW_EXCLUSIVE);
	a = find(kind, subject);
	fresh = a == NULL;
	if (fresh && paxos_shared->n_alarms < PAXOS_MAX_ALARMS)
	{
		a = &paxos_shared->alarms[paxos_shared->n_alarms++];
		a->kind = kind;
		a->subject = subject;
		a->since = GetCurrentTimestamp();
	}
	if (a != NULL)
		strlcpy(a->detail, detail, length + 1);
	LWLockRelease(paxos_integrity_lock);

	/* Whoever drains a node needs no warning of that. */
	if (fresh)
		ereport(kind == PAXOS_ALARM_DRAINING ? LOG : WARNING,
				(errhidestmt(true), errhidecontext(true),
				 errmsg("paxos: alarm \"%s\": %s", kinds[kind].name, detail),
				 errhint("%s", kinds[kind].hint)));
}

/* How many were there. */
static int
clear(PaxosAlarmKind kind, px_slot from, px_slot to)
{
	int kept = 0;
	int n;

	/*
	 * Without the lock: whoever clears has done what ends the alarm, and its
	 * finder, who looks at that, has raised it before or does not find it.
	 */
	if (*(volatile int *) &paxos_shared->n_alarms == 0)
		return 0;

	LWLockAcquire(paxos_integrity_lock, LW_EXCLUSIVE);
	n = paxos_shared->n_alarms;
	for (int i = 0; i < n; i++)
	{
		PaxosAlarm *a = &paxos_shared->alarms[i];

		if (a->kind != kind || a->subject < from || a->subject > to)
			paxos_shared->alarms[kept++] = *a;
	}
	paxos_shared->n_alarms = kept;
	LWLockRelease(paxos_integrity_lock);

	if (kept < n)
		ereport(LOG, (errhidestmt(true), errhidecontext(true),
					  errmsg("paxos: alarm \"%s\" is cleared", kinds[kind].name)));
	return n - kept;
}

bool
paxos_alarm_clear(PaxosAlarmKind kind, px_slot subject)
{
	return clear(kind, subject, subject) > 0;
}

void
paxos_alarm_clear_range(PaxosAlarmKind kind, px_slot from, px_slot to)
{
	(void) clear(kind, from, to);
}

void
paxos_alarm_expire(PaxosAlarmKind kind, int after_ms)
{
	px_slot subject = paxos_alarm_highest(kind);
	const PaxosAlarm *a;
	bool expired;

	if (subject == 0)
		return;
	LWLockAcquire(paxos_integrity_lock, LW_SHARED);
	a = find(kind, subject);
	expired = a != NULL && TimestampDifferenceExceeds(a->since, GetCurrentTimestamp(), after_ms);
	LWLockRelease(paxos_integrity_lock);
	if (expired)
		(void) clear(kind, 0, subject);
}

bool
paxos_alarm_stands(PaxosAlarmKind kind)
{
	bool stands = false;

	LWLockAcquire(paxos_integrity_lock, LW_SHARED);
	for (int i = 0; i < paxos_shared->n_alarms; i++)
		stands |= paxos_shared->alarms[i].kind == kind;
	LWLockRelease(paxos_integrity_lock);
	return stands;
}

px_slot
paxos_alarm_highest(PaxosAlarmKind kind)
{
	px_slot highest = 0;

	if (*(volatile int *) &paxos_shared->n_alarms == 0)
		return 0;
	LWLockAcquire(paxos_integrity_lock, LW_SHARED);
	for (int i = 0; i < paxos_shared->n_alarms; i++)
	{
		if (paxos_shared->alarms[i].kind == kind)
			highest = Max(highest, paxos_shared->alarms[i].subject);
	}
	LWLockRelease(paxos_integrity_lock);
	return highest;
}

/* paxos.node_alarms(): behind the view paxos.alarms */
Datum
paxos_alarms(PG_FUNCTION_ARGS)
{
	ReturnSetInfo *rsinfo = (ReturnSetInfo *) fcinfo->resultinfo;
	PaxosAlarm alarms[PAXOS_MAX_ALARMS];
	int n;

	paxos_require_database();
	InitMaterializedSRF(fcinfo, 0);

	LWLockAcquire(paxos_integrity_lock, LW_SHARED);
	n = paxos_shared->n_alarms;
	memcpy(alarms, paxos_shared->alarms, sizeof(PaxosAlarm) * n);
	LWLockRelease(paxos_integrity_lock);

	for (int i = 0; i < n; i++)
	{
		Datum values[5];
		bool nulls[5] = {false};
		const char *detail = alarms[i].detail;

		/* These can quote rows or show other roles' activity. */
		if (alarms[i].kind == PAXOS_ALARM_STUCK || alarms[i].kind == PAXOS_ALARM_HELD ||
			alarms[i].kind == PAXOS_ALARM_HELD_UP || alarms[i].kind == PAXOS_ALARM_NOT_DELETED ||
			alarms[i].kind == PAXOS_ALARM_NOT_EXPIRED)
			detail = paxos_confidential(detail);

		values[0] = CStringGetTextDatum(kinds[alarms[i].kind].name);
		values[1] = TimestampTzGetDatum(alarms[i].since);
		values[2] = Int64GetDatum((int64) alarms[i].subject);
		nulls[2] = alarms[i].subject == 0;
		values[3] = CStringGetTextDatum(detail);
		values[4] = CStringGetTextDatum(kinds[alarms[i].kind].hint);
		tuplestore_putvalues(rsinfo->setResult, rsinfo->setDesc, values, nulls);
	}
	return (Datum) 0;
}
