/*
 * wait_report.c
 *	  What one node knows of lock waits, and its encoding for other nodes.
 *
 * No node knows all about a wait.  The row lock manager knows who blocks a session, but only the session's
 * node knows when it began to wait.  Every node has paxos.lock, but only the node of a connection knows which
 * process owns a lease.  So a report has three lists, which deadlocks/wait_graph.c joins.
 *
 * The encoding is a series of records, each a type byte and fields in network byte order.  Its size is limited, and
 * the largest waits are left out first.  So a role cannot hide the deadlocks of others with many waits for many blockers.
 *
 * No state.
 */
#include "postgres.h"

#include "lib/qunique.h"
#include "libpq/pqformat.h"
#include "miscadmin.h"

#include "base/error.h"
#include "base/shmem.h"
#include "deadlocks/local_waits.h"
#include "deadlocks/session.h"
#include "deadlocks/wait_report.h"
#include "leases/lease_table.h"
#include "replicated/pins.h"
#include "row_locks/row_wait.h"
#include "session/wait_state.h"
#include "tables/table.h"

#define RECORD_APPLIED 'a'
#define RECORD_LOCK_WAIT 'w'
#define RECORD_CLUSTER_WAIT 'c'
#define RECORD_LEASE_OWNER 'o'

/* A wait with more blockers is sent as several. */
#define BLOCKERS_PER_RECORD 1000

PaxosLockWait *
paxos_lock_wait_make(PaxosLockKind kind, PaxosParty waiter, int room)
{
	PaxosLockWait *wait = palloc_object(PaxosLockWait);

	*wait = (PaxosLockWait){.kind = kind, .waiter = waiter};
	wait->locktype = wait->mode = wait->relation = wait->object = "";
	wait->blockers = palloc_array(PaxosParty, room);
	return wait;
}

/* The name of a connection's lock stands in quotes (leases/advisory.c). */
bool
paxos_lock_wait_is_named(const PaxosLockWait *wait)
{
	return strcmp(wait->locktype, "paxos_lock") == 0 ||
		   (strchr(wait->object, '"') != NULL && strcmp(wait->locktype, "prepared") != 0);
}

static void
add_cluster_wait(PaxosWaitReport *report, PaxosClusterWait wait)
{
	PaxosClusterWait *copy = palloc_object(PaxosClusterWait);

	*copy = wait;
	report->cluster_waits = lappend(report->cluster_waits, copy);
}

static void
add_lease_owner(PaxosWaitReport *report, PaxosLeaseOwner owner)
{
	PaxosLeaseOwner *copy = palloc_object(PaxosLeaseOwner);

	*copy = owner;
	report->lease_owners = lappend(report->lease_owners, copy);
}

static int
compare_parties(const void *a, const void *b)
{
	return (*(const PaxosParty *) a > *(const PaxosParty *) b) -
		   (*(const PaxosParty *) a < *(const PaxosParty *) b);
}

static void
add_row_waits(PaxosWaitReport *report)
{
	int64 table_id = 0;
	const char *relation = "";
	ListCell *lc;

	foreach (lc, paxos_row_lock_waits())
	{
		const PaxosRowWait *row = lfirst(lc);
		PaxosLockWait *wait = paxos_lock_wait_make(
			PAXOS_LOCK_KIND_ROW, paxos_process_party(row->waiter.node, row->waiter.pid),
			row->n_blockers);

		if (row->table_id != table_id)
			relation = paxos_wait_relation_name(paxos_table_relid(row->table_id));
		table_id = row->table_id;
		wait->locktype = "row";
		wait->mode = row->mode;
		wait->relation = relation;

		/* A session can hold the row in several modes. */
		for (int i = 0; i < row->n_blockers; i++)
			wait->blockers[i] = paxos_process_party(row->blockers[i].node, row->blockers[i].pid);
		qsort(wait->blockers, row->n_blockers, sizeof(PaxosParty), compare_parties);
		wait->n_blockers =
			(int) qunique(wait->blockers, row->n_blockers, sizeof(PaxosParty), compare_parties);
		report->lock_waits = lappend(report->lock_waits, wait);
	}
}

/* As in pg_locks, a prepared transaction is process 0.  It waits for nobody, so no cycle has this wait. */
static void
add_prepared_wait(PaxosWaitReport *report, PaxosParty waiter, PaxosWaits waits)
{
	PaxosPinned blocker;
	PaxosLockWait *wait;

	if (waits.kind != PAXOS_WAIT_PREPARED || !paxos_pins_find((px_slot) waits.subject, &blocker))
		return;
	wait = paxos_lock_wait_make(PAXOS_LOCK_KIND_ROW, waiter, 1);
	wait->since = waits.since;
	wait->timeout_ms = DeadlockTimeout;
	wait->locktype = "prepared";
	wait->object = pstrdup(blocker.gid);
	wait->blockers[wait->n_blockers++] = paxos_process_party(blocker.origin, 0);
	report->lock_waits = lappend(report->lock_waits, wait);
}

void
paxos_wait_report_collect(PaxosWaitReport *report, px_node self)
{
	ListCell *lc;

	for (int i = 0; i < MaxBackends; i++)
	{
		const PGPROC *proc = &ProcGlobal->allProcs[i];
		PaxosBackendWait wait = paxos_deadlock_wait_of(proc);

		if (wait.since != 0 && proc->databaseId == MyDatabaseId)
			add_cluster_wait(report, (PaxosClusterWait){paxos_process_party(self, proc->pid),
														wait.since, wait.timeout_ms, wait.token});
		if (proc->databaseId == MyDatabaseId)
			add_prepared_wait(report, paxos_process_party(self, proc->pid), paxos_waits_of(i));
	}
	foreach (lc, paxos_kept_of_connections())
	{
		const PaxosKept *kept = lfirst(lc);

		add_lease_owner(report,
						(PaxosLeaseOwner){kept->s.id, paxos_process_party(self, kept->pid)});
	}
	add_row_waits(report);
	report->lock_waits = list_concat(report->lock_waits, paxos_local_waits(self));
	report->applied = Max(report->applied, paxos_applied_here());
}

/* ------------------------------------------------------------------
 * Encoding
 * ------------------------------------------------------------------
 */

typedef struct Encoder
{
	List *parts;
	int max_bytes; /* of a part */
	int room;      /* negative if records have been left out */
	StringInfoData record;
} Encoder;

static void
end_record(Encoder *encoder)
{
	encoder->room -= encoder->record.len;
	if (encoder->room >= 0)
	{
		if (encoder->parts == NIL ||
			((StringInfo) llast(encoder->parts))->len + encoder->record.len > encoder->max_bytes)
			encoder->parts = lappend(encoder->parts, makeStringInfo());
		appendBinaryStringInfo(llast(encoder->parts), encoder->record.data, encoder->record.len);
	}
	resetStringInfo(&encoder->record);
}

/* Unlike pq_sendstring(), in the encoding of the database, which all nodes share. */
static void
put_string(StringInfo out, const char *text)
{
	appendBinaryStringInfo(out, text, (int) strlen(text) + 1);
}

static void
encode_lock_wait(Encoder *encoder, const PaxosLockWait *wait)
{
	StringInfo out = &encoder->record;

	for (int done = 0; done < wait->n_blockers && encoder->room >= 0;)
	{
		int n = Min(wait->n_blockers - done, BLOCKERS_PER_RECORD);

		pq_sendbyte(out, RECORD_LOCK_WAIT);
		pq_sendint16(out, (uint16) n);
		pq_sendbyte(out, (uint8) wait->kind);
		pq_sendint64(out, wait->waiter);
		pq_sendint64(out, (uint64) wait->since);
		pq_sendint32(out, (uint32) wait->timeout_ms);
		pq_sendint64(out, wait->sleeper);
		pq_sendint64(out, (uint64) wait->sleeps_since);
		pq_sendbyte(out, wait->soft);
		put_string(out, wait->locktype);
		put_string(out, wait->mode);
		put_string(out, wait->relation);
		put_string(out, wait->object);
		while (n-- > 0)
			pq_sendint64(out, wait->blockers[done++]);
		end_record(encoder);
	}
}

static int
size_of(const PaxosLockWait *wait)
{
	return (int) (strlen(wait->relation) + strlen(wait->object) +
				  sizeof(PaxosParty) * wait->n_blockers);
}

static int
compare_sizes(const ListCell *a, const ListCell *b)
{
	return size_of(lfirst(a)) - size_of(lfirst(b));
}

List *
paxos_wait_report_encode(const PaxosWaitReport *report, int max_bytes, int max_total,
						 bool *is_complete)
{
	Encoder encoder = {.max_bytes = max_bytes, .room = max_total};
	List *lock_waits = list_copy(report->lock_waits);
	StringInfo out = &encoder.record;
	ListCell *lc;

	initStringInfo(out);
	pq_sendbyte(out, RECORD_APPLIED);
	pq_sendint64(out, report->applied);
	end_record(&encoder);
	foreach (lc, report->cluster_waits)
	{
		const PaxosClusterWait *wait = lfirst(lc);

		pq_sendbyte(out, RECORD_CLUSTER_WAIT);
		pq_sendint64(out, wait->process);
		pq_sendint64(out, (uint64) wait->since);
		pq_sendint32(out, (uint32) wait->timeout_ms);
		pq_sendint64(out, (uint64) wait->token);
		end_record(&encoder);
	}
	foreach (lc, report->lease_owners)
	{
		const PaxosLeaseOwner *owner = lfirst(lc);

		pq_sendbyte(out, RECORD_LEASE_OWNER);
		pq_sendint64(out, (uint64) owner->lease);
		pq_sendint64(out, owner->process);
		end_record(&encoder);
	}
	list_sort(lock_waits, compare_sizes);
	foreach (lc, lock_waits)
		encode_lock_wait(&encoder, lfirst(lc));
	*is_complete = encoder.room >= 0;
	return encoder.parts;
}

/* ------------------------------------------------------------------
 * Decoding
 * ------------------------------------------------------------------
 */

static const char *
get_string(StringInfo in)
{
	const char *text = in->data + in->cursor;
	int len = (int) strnlen(text, in->len - in->cursor);

	(void) pq_getmsgbytes(in, len + 1);
	return text;
}

static PaxosLockWait *
decode_lock_wait(StringInfo in)
{
	int n = (int) pq_getmsgint(in, 2);
	PaxosLockWait *wait = paxos_lock_wait_make((PaxosLockKind) pq_getmsgbyte(in), 0, n);

	wait->waiter = (PaxosParty) pq_getmsgint64(in);
	wait->since = pq_getmsgint64(in);
	wait->timeout_ms = (int) pq_getmsgint(in, 4);
	wait->sleeper = (PaxosParty) pq_getmsgint64(in);
	wait->sleeps_since = pq_getmsgint64(in);
	wait->soft = pq_getmsgbyte(in) != 0;
	wait->locktype = get_string(in);
	wait->mode = get_string(in);
	wait->relation = get_string(in);
	wait->object = get_string(in);
	while (wait->n_blockers < n)
		wait->blockers[wait->n_blockers++] = (PaxosParty) pq_getmsgint64(in);
	return wait;
}

void
paxos_wait_report_decode(PaxosWaitReport *report, char *data, int len)
{
	StringInfoData in = {.data = data, .len = len};

	while (in.cursor < in.len)
	{
		PaxosClusterWait wait;
		PaxosLeaseOwner owner;
		px_slot applied;

		switch (pq_getmsgbyte(&in))
		{
			case RECORD_APPLIED:
				applied = (px_slot) pq_getmsgint64(&in);
				report->applied = Max(report->applied, applied);
				break;
			case RECORD_CLUSTER_WAIT:
				wait.process = (PaxosParty) pq_getmsgint64(&in);
				wait.since = pq_getmsgint64(&in);
				wait.timeout_ms = (int) pq_getmsgint(&in, 4);
				wait.token = pq_getmsgint64(&in);
				add_cluster_wait(report, wait);
				break;
			case RECORD_LEASE_OWNER:
				owner.lease = pq_getmsgint64(&in);
				owner.process = (PaxosParty) pq_getmsgint64(&in);
				add_lease_owner(report, owner);
				break;
			case RECORD_LOCK_WAIT:
				report->lock_waits = lappend(report->lock_waits, decode_lock_wait(&in));
				break;
			default:
				ereport(ERROR, (errcode(ERRCODE_PROTOCOL_VIOLATION),
								errmsg("invalid report of lock waits from another node")));
		}
	}
}
