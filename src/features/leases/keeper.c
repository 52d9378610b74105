/*
 * keeper.c
 *	  The process "paxos keeper": proves this node alive to the others for the sessions it keeps, and
 *	  ends sessions whose clients or keepers have gone (protocol.md § 9.1).
 *
 * Owns: the beat of this node, and looking at the tables.  Not its business: when anything is due
 * (core/px_keeper.c), what clients call (leases/session.c), what they are told (leases/lease_table.c).
 *
 * One cycle, again and again:
 *
 *	look	at paxos.keeper, and at paxos.session if that has changed
 *	beat	if it is due: a command, awaited; then look again
 *	end		sessions of this node whose clients have gone, and those of nodes that are silent
 *	sweep	what is left of sessions that have ended (leases/sweep.c)
 *	trim	recorded changes that are kept no more, which has nothing to do with sessions
 *	expire	rows whose time has passed (leases/expiry.c), which has not either
 *
 * It waits for the result of each command before the next.  If there is none in time, the next beat waits until
 * the node has caught up.  While the learner is merely busy, leases/renew_ahead.c renews the leases instead.
 * Otherwise the node falls silent, and connections whose lease runs out close themselves (leases/deadline.c).
 *
 * All sessions of the node depend on this process.  So it runs no code of users, and it does not wait long
 * for their locks: whoever blocks the tables of sessions is cancelled, by way of the learner.
 *
 * Users also decide how long its steps take, with their ended sessions, recorded changes and catalog entries.
 * leases/renew_ahead.c renews the leases then, too.
 *
 * As long as there is no row in paxos.session, no table's changes are recorded, and no rows expire, it sleeps at the bell
 * of the former, which every definition rings, and nobody hears of it.  The rows it has read are good until
 * the bell rings, which it does before anybody hears of a command that has changed them.  So sessions that
 * are merely kept are read once.  While many are opened and closed the keeper reads them again now and then,
 * and not for each.
 *
 * Beside that it asks for leadership if this node is to have it (proposer/leader_priority.c), and detects
 * deadlocks across nodes (deadlocks/detector.c).
 *
 * State: what the judge of other nodes has seen, and when.  A crash forgets it, and the time of those
 * begins anew.  An error in a cycle is said in the log, once, and the next cycle tries again.
 */
#include "postgres.h"

#include "access/xact.h"
#include "miscadmin.h"
#include "pgstat.h"
#include "postmaster/interrupt.h"
#include "storage/condition_variable.h"
#include "storage/latch.h"
#include "storage/lmgr.h"
#include "tcop/tcopprot.h"
#include "utils/guc.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"

#include "base/clusters.h"
#include "base/compat.h"
#include "base/require.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/worker.h"
#include "command/result.h"
#include "core/px_keeper.h"
#include "deadlocks/detector.h"
#include "feed/change_wait.h"
#include "feed/trim.h"
#include "leases/expiry.h"
#include "leases/keeper.h"
#include "leases/keyed_op.h"
#include "leases/lease_scan.h"
#include "leases/lease_table.h"
#include "leases/sweep.h"
#include "leases/sweep_jobs.h"
#include "proposer/leader_priority.h"
#include "schedulers/cron.h"
#include "session/wait.h"
#include "tables/table.h"

/* So many sessions end in one command: other writers wait for it. */
#define END_AT_ONCE 100

/* For each session that was read the next reading waits so long: a hundred times what it takes. */
#define READ_PAUSE_US 30

/*
 * Without sessions the keeper sleeps at the bell.  While there are some it looks at the bell this often:
 * another node may get one with a shorter time to live.  So it does behind a wake-up for nothing, by a
 * table with the same bell.
 */
#define ASLEEP_US (UINT64CONST(3600) * 1000000)
#define LISTEN_US UINT64CONST(300000)

/* After an error. */
#define AGAIN_US UINT64CONST(1000000)

/* Less than the time between two beats at the shortest time to live. */
#define LOCK_TIMEOUT "250ms"

/* paxos.keeper, paxos.session and paxos.lock, as of the last look. */
static Oid own_tables[PAXOS_LOCK_TABLE_ID - PAXOS_KEEPER_TABLE_ID + 1];

/* paxos.session, as it was read last; in rows_cxt. */
static MemoryContext rows_cxt = NULL;
static PaxosSessionRow *rows = NULL;
static int n_rows = 0;
static int n_live = 0; /* the first so many have not ended */
static px_judged *judged = NULL;
static int n_judged = 0;
static px_usec read_at = 0;
static bool changed = true; /* since then */
static int64 heard = -1;    /* the position of its bell */

/* paxos.keeper; in pulses_cxt. */
static MemoryContext pulses_cxt = NULL;
static px_pulse *pulses = NULL;
static int n_pulses = 0;

static px_node self = 0;
static px_usec shortest_of_all = 0; /* time to live */
static px_usec beat_interval = 0;   /* 0: no reason to beat */

static px_usec beaten_at = 0; /* the last beat that has been decided was sent then */
static px_usec tried_at = 0;
static bool unproved = false; /* that attempt has renewed no lease */
static bool behind = false;   /* a command has been sent, and no result has come */
static bool blocked = false;  /* a step has run into lock_timeout */
static char trouble[PAXOS_ERROR_TEXT] = "";

/* ------------------------------------------------------------------
 * Looking
 * ------------------------------------------------------------------
 */

/* Has paxos.session changed since the last call?  Sleeps until it has, but not behind the deadline. */
static bool
hear(px_usec deadline)
{
	bool rung = paxos_change_wait_wait(PAXOS_SESSION_TABLE_ID, &heard, deadline);

	changed = changed || rung;
	if (rung)
		paxos_expiry_may_have_changed();
	return rung;
}

static px_usec
next_reading(void)
{
	return read_at + (px_usec) n_rows * READ_PAUSE_US;
}

static px_pulse *
pulse_of(px_pulse *of, int n, px_node node)
{
	for (int i = 0; i < n; i++)
	{
		if (of[i].node == node)
			return &of[i];
	}
	return NULL;
}

static px_usec
shorter(px_usec a, px_usec b)
{
	return a == 0 || (b != 0 && b < a) ? b : a;
}

/* The transaction's until it is complete: an error leaves nothing behind. */
static MemoryContext
new_context(void)
{
	return AllocSetContextCreate(TopTransactionContext, "paxos keeper look",
								 ALLOCSET_DEFAULT_SIZES);
}

static void
replace_context(MemoryContext *old, MemoryContext new)
{
	MemoryContextSetParent(new, TopMemoryContext);
	if (*old != NULL)
		MemoryContextDelete(*old);
	*old = new;
}

static void
read_sessions(Snapshot snapshot, px_usec now, px_usec served)
{
	MemoryContext cxt = new_context();
	int n;
	int live;
	PaxosSessionRow *found = paxos_scan_sessions(cxt, snapshot, &n, &live);
	px_judged *others = MemoryContextAllocHuge(cxt, sizeof(px_judged) * Max(live, 1));
	int n_others = 0;

	for (int i = 0; i < live; i++)
	{
		const PaxosSessionRow *s = &found[i];

		if (s->node != self)
			others[n_others++] =
				(px_judged){.id = s->id, .node = s->node, .kept = s->kept, .ttl_us = s->ttl_us};
	}
	paxos_sweep_note(found, n, self);
	px_judged_carry(others, n_others, judged, n_judged, served);
	replace_context(&rows_cxt, cxt);
	rows = found;
	n_rows = n;
	n_live = live;
	judged = others;
	n_judged = n_others;
	read_at = now;
	changed = false;
}

static void
read_pulses(Snapshot snapshot, px_usec now, px_usec served, px_usec most_us)
{
	MemoryContext cxt = new_context();
	int n;
	px_pulse *found = paxos_scan_pulses(cxt, snapshot, self, &n);

	for (int i = 0; i < n_judged; i++)
	{
		px_pulse *p = pulse_of(found, n, judged[i].node);

		if (p != NULL)
			p->shortest_ttl_us = shorter(p->shortest_ttl_us, judged[i].ttl_us);
	}
	px_pulses_carry(found, n, pulses, n_pulses, now, served, most_us);
	replace_context(&pulses_cxt, cxt);
	pulses = found;
	n_pulses = n;
}

/*
 * Behind the result of a beat sent at 'sent_us'; 0: just so.  The snapshot comes after the clock: what a
 * backend has noted before 'now' is in it.  Behind a beat the rows have to be those of that time; else
 * they may be older for a moment, and others are judged a little later.
 */
static void
look(px_usec sent_us)
{
	px_usec now;
	px_usec served;
	px_served clock;
	bool fresh = sent_us != 0;
	Snapshot snapshot;

	for (int i = 0; i < lengthof(own_tables); i++)
	{
		own_tables[i] = paxos_table_relid(PAXOS_KEEPER_TABLE_ID + i);
		LockRelationOid(own_tables[i], AccessShareLock);
	}
	now = paxos_now_us();
	(void) hear(0);
	snapshot = RegisterSnapshot(GetLatestSnapshot());

	/* After the snapshot, or a pause in between would count as silence after a heartbeat that it shows. */
	served = paxos_kept_served(&clock);
	if (changed && (sent_us != 0 || now >= next_reading()))
	{
		read_sessions(snapshot, now, served);
		fresh = true;
	}
	read_pulses(snapshot, now, served, clock.most_us);
	UnregisterSnapshot(snapshot);

	if (fresh)
		paxos_kept_compare(rows, n_live, self, read_at, sent_us);
	beat_interval = shortest_of_all = paxos_kept_shortest();
	for (int i = 0; i < n_pulses; i++)
	{
		shortest_of_all = shorter(shortest_of_all, pulses[i].shortest_ttl_us);
		if (px_pulse_suspect(&pulses[i], now))
			beat_interval = shorter(beat_interval, pulses[i].shortest_ttl_us);
	}
	beat_interval = px_beat_interval(beat_interval);
}

/* ------------------------------------------------------------------
 * Commands
 * ------------------------------------------------------------------
 */

/*
 * How long an answer is awaited: as long as a lease can be of use.  That is longer than from one beat to the
 * next, because other nodes may be far away.  Any role can have a short lease, which must not make the keeper give
 * up on the others.
 */
static px_usec
patience(void)
{
	return 4 * Max(beat_interval, px_beat_interval((px_usec) paxos_session_ttl_ms * 1000));
}

static void
submit(const PaxosTxn *txn, PaxosCommandResult *result)
{
	paxos_statement_timeout_ms = (int) (patience() / 1000);
	behind = true;
	paxos_row_submit(txn, result);
	behind = false;
}

void
paxos_keeper_add_beat(PaxosTxn *txn, px_node node, int64 initial)
{
	PaxosKeyedOp *op = paxos_row_op(&txn->then_ops, PAXOS_VERB_UPSERT, PAXOS_KEEPER_TABLE_ID);

	paxos_row_key(op, PAXOS_KEEPER_NODE, paxos_row_int(node));
	paxos_row_value(op, PAXOS_KEEPER_NODE, paxos_row_int(node));
	paxos_row_value(op, PAXOS_KEEPER_BEAT, paxos_row_int(initial));
	paxos_row_set(op, PAXOS_KEEPER_BEAT, PAXOS_SET_ADD, "1");
}

static void
beat(void)
{
	PaxosTxn txn = {0};
	PaxosCommandResult result;
	px_usec sent_us;

	paxos_keeper_add_beat(&txn, self, 1);
	sent_us = paxos_now_us();
	submit(&txn, &result);
	beaten_at = sent_us;
	paxos_kept_beat(beat_interval);
}

/*
 * On the condition that no other node has become its keeper, nor opened a new session with its number.  The node that
 * ends it sweeps it.
 */
static void
add_end(PaxosTxn *txn, px_node node, px_node keeper, int64 id, int32 kept, const char *why)
{
	PaxosKeyedOp *op = paxos_row_op(&txn->then_ops, PAXOS_VERB_UPDATE, PAXOS_SESSION_TABLE_ID);

	paxos_row_key(op, PAXOS_SESSION_ID, paxos_row_int(id));
	paxos_row_set(op, PAXOS_SESSION_ENDED, PAXOS_SET_ASSIGN, why);
	paxos_row_set(op, PAXOS_SESSION_NODE, PAXOS_SET_ASSIGN, paxos_row_int(node));
	paxos_row_where(op, PAXOS_SESSION_ENDED, "");
	paxos_row_where(op, PAXOS_SESSION_NODE, paxos_row_int(keeper));
	paxos_row_where(op, PAXOS_SESSION_KEPT, paxos_row_int(kept));
}

void
paxos_keeper_add_gone(PaxosTxn *txn, px_node node, const px_kept *session)
{
	add_end(txn, node, node, session->id, session->kept,
			session->connection ? "disconnected" : "client silent");
}

/* Returns whether any was there to be ended. */
static bool
end_own(void)
{
	PaxosKept *gone = palloc_array(PaxosKept, END_AT_ONCE);
	int n = paxos_kept_strike(gone, END_AT_ONCE);
	PaxosTxn txn = {0};
	PaxosCommandResult result;

	if (n == 0)
		return false;
	for (int i = 0; i < n; i++)
		paxos_keeper_add_gone(&txn, self, &gone[i].s);
	submit(&txn, &result);
	for (int i = 0; i < n; i++)
		paxos_kept_over(gone[i].s.id);
	return true;
}

/* Members that would judge this node's sessions before us. */
static unsigned
rank_for(px_node silent)
{
	unsigned rank = 0;

	LWLockAcquire(paxos_identity_lock, LW_SHARED);
	for (int i = 0; i < paxos_shared->config.n_members; i++)
	{
		px_node node = paxos_shared->config.members[i].node;

		if (node < self && node != silent)
			rank++;
	}
	LWLockRelease(paxos_identity_lock);
	return rank;
}

static bool
end_of_node(const px_pulse *p)
{
	px_usec served = paxos_kept_served(NULL);
	unsigned rank = rank_for(p->node);
	PaxosTxn txn = {0};
	PaxosCommandResult result;
	PaxosKeyedOp *comparison;
	px_judged *over[END_AT_ONCE];
	int n = 0;

	for (int i = 0; i < n_judged && n < END_AT_ONCE; i++)
	{
		if (judged[i].node != p->node || !px_judged_over(&judged[i], p, rank, served))
			continue;
		over[n++] = &judged[i];
		add_end(&txn, self, p->node, judged[i].id, judged[i].kept, "node silent");
	}
	if (n == 0)
		return false;
	comparison = paxos_row_op(&txn.comparisons, PAXOS_VERB_EXISTS, PAXOS_KEEPER_TABLE_ID);
	paxos_row_key(comparison, PAXOS_KEEPER_NODE, paxos_row_int(p->node));
	paxos_row_where(comparison, PAXOS_KEEPER_BEAT, paxos_row_int(p->beat));
	submit(&txn, &result);
	if (!result.applied)
		return false;
	for (int i = 0; i < n; i++)
		over[i]->node = 0; /* nobody's, until they are read again */
	ereport(LOG,
			(errmsg("paxos keeper: node %u is not responding, and %d of its sessions have ended",
					p->node, n)));
	return true;
}

static bool
release_locks(void)
{
	PaxosTxn txn = {0};
	PaxosCommandResult result;

	if (!paxos_sweep_release(&txn))
		return false;
	submit(&txn, &result);
	return true;
}

/*
 * Send a command that changes nothing, but for which the learner has to lock the tables of sessions.  It cancels
 * whoever is in the way (session/yield.c).  The result is not awaited, so that the keeper is next in the queue.
 */
static void
clear_tables(void)
{
	static const AttrNumber first_key = 1;
	PaxosCommand command = {.kind = PAXOS_COMMAND_TXN};
	char *bytes;
	Size len;

	for (int64 id = PAXOS_KEEPER_TABLE_ID; id <= PAXOS_LOCK_TABLE_ID; id++)
	{
		PaxosKeyedOp *op = paxos_row_op(&command.u.txn.comparisons, PAXOS_VERB_EXISTS, id);

		paxos_row_key(op, first_key, "0");
		if (id == PAXOS_LOCK_TABLE_ID)
			paxos_row_key(op, first_key + 1, "");
	}
	bytes = paxos_command_encode(&command, &len);
	(void) paxos_submit_and_leave(bytes, len, false);
}

/* Can they be read at the moment?  Needs no transaction. */
static bool
tables_are_free(void)
{
	for (int i = 0; i < lengthof(own_tables); i++)
	{
		LOCKTAG tag;

		SET_LOCKTAG_RELATION(tag, MyDatabaseId, own_tables[i]);
		if (!OidIsValid(own_tables[i]))
			continue;
		if (LockAcquire(&tag, AccessShareLock, true, true) == LOCKACQUIRE_NOT_AVAIL)
			return false;
		(void) LockRelease(&tag, AccessShareLock, true);
	}
	return true;
}

/* ------------------------------------------------------------------
 * The process
 * ------------------------------------------------------------------
 */

/* How long recorded changes can wait until they are looked at again; 0: there are none. */
static px_usec trim_again = 0;

/* When the sweep has work again. */
static px_usec sweep_at = 0;

/* A step of a cycle, in a transaction of its own. */
typedef enum Step
{
	LOOK,
	CATCH_UP,
	BEAT,
	LOOK_BEHIND_BEAT,
	END_OWN,
	END_OF_NODES,
	RELEASE_LOCKS,
	EXAMINE,
	DISPATCH,
	CLEAR_TABLES,
	TRIM,
	EXPIRE,
	DETECT_DEADLOCKS
} Step;

static bool
take(Step step)
{
	bool any = false;

	switch (step)
	{
		case LOOK:
		case LOOK_BEHIND_BEAT:
			look(step == LOOK ? 0 : beaten_at);
			return n_rows > 0 || paxos_sweep_jobs_run();
		case CATCH_UP:
			if (!paxos_caught_up_in_time(paxos_now_us() + patience()))
				return false;
			behind = false;
			return true;
		case BEAT:
			beat();
			return true;
		case END_OWN:
			return end_own();
		case END_OF_NODES:
			for (int i = 0; i < n_pulses; i++)
				any |= end_of_node(&pulses[i]);
			return any;
		case RELEASE_LOCKS:
			return release_locks();
		case EXAMINE:
			/* A shorter lease can be opened meanwhile. */
			paxos_statement_timeout_ms =
				(int) (Max(Min(beat_interval,
							   px_beat_interval((px_usec) paxos_session_ttl_ms * 1000)),
						   AGAIN_US) /
					   1000);
			return paxos_sweep_examine();
		case DISPATCH:
			sweep_at = 0;
			any = paxos_sweep_dispatch();
			sweep_at = paxos_sweep_next();
			return any;
		case CLEAR_TABLES:
			clear_tables();
			return true;
		case TRIM:
			trim_again = paxos_trim();
			return true;
		case EXPIRE:
			paxos_expiry_dispatch();
			return true;
		case DETECT_DEADLOCKS:
			paxos_deadlock_detect();
			return true;
	}
	return false;
}

typedef enum Outcome
{
	NOTHING, /* was to be done */
	DONE,
	OVERTAKEN, /* by the learner, or a change of another node */
	FAILED
} Outcome;

/* An error is said unless it is that of the last time. */
static Outcome
judge_error(const ErrorData *edata)
{
	int class = ERRCODE_TO_CATEGORY(edata->sqlerrcode);
	const char *message = edata->message;

	if (class == ERRCODE_TRANSACTION_ROLLBACK || edata->sqlerrcode == ERRCODE_QUERY_CANCELED)
		return OVERTAKEN;
	if (edata->sqlerrcode == ERRCODE_LOCK_NOT_AVAILABLE)
	{
		blocked = true;
		return OVERTAKEN;
	}
	if (strncmp(trouble, message, sizeof(trouble) - 1) != 0)
		ereport(LOG, (errmsg("paxos keeper: %s", message)));
	strlcpy(trouble, message, sizeof(trouble));
	return FAILED;
}

static Outcome
try_step(Step step)
{
	volatile Outcome outcome = FAILED;

	SetCurrentStatementStartTimestamp();
	StartTransactionCommand();
	PG_TRY();
	{
		outcome = take(step) ? DONE : NOTHING;
		CommitTransactionCommand();
	}
	PG_CATCH();
	{
		ErrorData *edata;

		MemoryContextSwitchTo(TopMemoryContext);
		edata = CopyErrorData();
		FlushErrorState();
		AbortCurrentTransaction();
		outcome = judge_error(edata);
		FreeErrorData(edata);
	}
	PG_END_TRY();
	MemoryContextSwitchTo(TopMemoryContext);
	return outcome;
}

/* A beat that has failed is retried soon, however long the time to live is. */
static px_usec
next_beat(void)
{
	px_served clock;

	if (unproved)
		return tried_at + Min(beat_interval, AGAIN_US);
	(void) paxos_kept_served(&clock);
	return Min(tried_at + beat_interval, px_served_due(&clock));
}

/* Returns false if a step has failed. */
static bool
sweep(void)
{
	Outcome released = try_step(RELEASE_LOCKS);
	Outcome examined;

	if (released == DONE)
		released = try_step(RELEASE_LOCKS); /* sees that they are gone */
	examined = try_step(EXAMINE);
	if (examined == OVERTAKEN)
		paxos_sweep_conflict();
	return try_step(DISPATCH) != FAILED && released != FAILED && examined != FAILED;
}

/* How long it may sleep then; 0: until the tables change. */
static px_usec
run_cycle(void)
{
	px_usec now;
	px_usec next;
	Outcome looked;
	bool busy;
	bool swept;

	LWLockAcquire(paxos_identity_lock, LW_SHARED);
	self = paxos_shared->node_id;
	LWLockRelease(paxos_identity_lock);
	if (!paxos_member_here())
	{
		/* if it was removed, it does not hear any more how its sessions end */
		changed = true;
		paxos_kept_compare(NULL, 0, self, paxos_now_us(), 0);
		paxos_sweep_jobs_stop();
		return 0;
	}
	if (blocked)
	{
		blocked = false;
		if (!tables_are_free())
			(void) try_step(CLEAR_TABLES);
	}
	switch (try_step(LOOK))
	{
		case NOTHING:
			return 0;
		case DONE:
			break;
		default:
			return blocked ? 1 : AGAIN_US;
	}

	if (beat_interval != 0 && paxos_now_us() >= next_beat())
	{
		if (behind && try_step(CATCH_UP) != DONE)
			return Min(beat_interval / 4, AGAIN_US);
		tried_at = paxos_now_us();
		unproved = true;
		if (try_step(BEAT) != DONE)
			return 1;
		looked = try_step(LOOK_BEHIND_BEAT);
		unproved = looked == OVERTAKEN || looked == FAILED;
		while (!unproved && try_step(END_OF_NODES) == DONE)
		{
			if (paxos_now_us() >= tried_at + beat_interval)
				return 1;
			(void) try_step(END_OWN);
		}
	}
	busy = try_step(END_OWN) == DONE;
	if (busy)
		(void) try_step(LOOK);
	swept = sweep();
	if (busy || blocked)
		return 1;
	if (swept)
		trouble[0] = '\0';

	now = paxos_now_us();
	/* others' sessions may be shorter than those that this node beats for; or none lives any more */
	next = now + (shortest_of_all == 0 ? AGAIN_US : px_beat_interval(shortest_of_all));
	next = Min(next, Max(sweep_at, swept ? now : now + AGAIN_US));
	if (beat_interval != 0)
		next = Min(next, next_beat());
	if (changed)
		next = Min(next, next_reading());
	return next > now ? next - now : 1;
}

/* Until a backend of this node wakes it, paxos.session has been changed, or the time is over. */
static void
sleep_until(px_usec until)
{
	static uint32 wait_event = 0;
	px_usec now;

	while ((now = paxos_now_us()) < until)
	{
		int rc = WaitLatch(MyLatch, WL_LATCH_SET | WL_TIMEOUT | WL_EXIT_ON_PM_DEATH,
						   (long) (Min(until - now, LISTEN_US) / 1000 + 1),
						   paxos_wait_event(&wait_event, "PaxosKeeperMain"));

		/* what has been heard already waits until 'until' */
		if ((rc & WL_LATCH_SET) != 0 || (!changed && hear(0)) || !tables_are_free())
			return;
	}
}

/* Returns when to do it again; 0: not before the latch is set. */
static px_usec
detect_deadlocks(void)
{
	px_usec at = paxos_deadlock_detect_at();

	if (at == 0 || at > paxos_now_us())
		return at;
	return try_step(DETECT_DEADLOCKS) == DONE ? paxos_deadlock_detect_at()
											  : paxos_now_us() + AGAIN_US;
}

/* The same. */
static px_usec
expire_rows(void)
{
	px_usec at = paxos_expiry_next();

	if (!paxos_member_here())
		return 0;
	if (at != 0 && at <= paxos_now_us() && try_step(EXPIRE) != DONE)
		return paxos_now_us() + AGAIN_US;
	return paxos_expiry_next();
}

static void
one_round(void)
{
	static bool for_nothing = false;
	px_usec prefer_at;
	px_usec turned_at;
	px_usec until;
	px_usec sleep;

	paxos_worker_heed();
	ResetLatch(MyLatch);

	prefer_at = paxos_prefer();
	sleep = run_cycle();
	turned_at = paxos_now_us();
	if (paxos_member_here() && try_step(TRIM) != DONE)
		trim_again = AGAIN_US;
	if (sleep != 0)
		sleep -= Min(sleep - 1, paxos_now_us() - turned_at);
	if (trim_again != 0)
		sleep = sleep == 0 ? trim_again : Min(sleep, trim_again);
	paxos_kept_sleeps(sleep);

	/* A session that was opened during the cycle may not have woken the keeper. */
	if (sleep != 0)
		sleep = shorter(sleep, px_beat_interval(paxos_kept_shortest()));
	(void) pgstat_report_stat(sleep == 0 || sleep > LISTEN_US); /* autovacuum lives on it */
	until = paxos_now_us() + (sleep > 0 ? sleep : for_nothing ? LISTEN_US : ASLEEP_US);
	until = shorter(shorter(until, prefer_at), detect_deadlocks());
	until = shorter(shorter(until, paxos_cron_reload_jobs()), expire_rows());
	if (sleep > 0 || for_nothing)
		sleep_until(until);
	else if (!ConfigReloadPending)
	{
		paxos_change_wait_sleep(PAXOS_SESSION_TABLE_ID, heard, until);
		(void) hear(0);
	}
	for_nothing = sleep == 0 && !for_nothing;
}

void
paxos_keeper_main(Datum arg)
{
	paxos_cluster_use(DatumGetInt32(arg));
	paxos_worker_begin(SignalHandlerForConfigReload, die, paxos_keeper_lock,
					   &paxos_shared->keeper_procno);

	SetConfigOption("lock_timeout", LOCK_TIMEOUT, PGC_USERSET, PGC_S_OVERRIDE);

	for (;;)
	{
		PG_TRY();
		{
			one_round();
		}
		PG_CATCH();
		{
			/* the learner's wish to have a lock, when that had been given up */
			if (geterrcode() != ERRCODE_QUERY_CANCELED)
				PG_RE_THROW();
			MemoryContextSwitchTo(TopMemoryContext);
			FlushErrorState();
			ConditionVariableCancelSleep();
		}
		PG_END_TRY();
	}
}
