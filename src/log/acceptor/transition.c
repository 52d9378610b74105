/*
 * transition.c
 *	  What changes in the acceptor: its state in shared memory, and how it becomes durable first.
 *
 * Owns: the one shared px_acceptor, every change of it, and the order "copy,
 * persist, publish, answer".  Not its business: what peers call (acceptor/procedures.c), the rules
 * of acceptance (core/px_acceptor.c), the log table (acceptor/log.c), who this node is
 * (acceptor/node.c).
 *
 * Transitions are of two kinds.
 *
 * Durable ones - a Prepare that is granted, an Accept with values or with a
 * longer lease for reads, entries fetched, the log cut - run so:
 *
 *		take the acceptor lock (transaction-long)
 *		run the transition on a copy; write what it says must be durable
 *		commit, flushed									(SPI_commit)
 *		in the commit callback, the lock still held:	run it on the shared
 *		value itself
 *		return the row
 *
 * An Accept that the journal takes (acceptor/journal.c) has no transaction to commit.  It publishes
 * after its flush, and gives the lock back.
 *
 * They are procedures that commit inside: as functions, the transaction and the
 * lock would stay from Execute to Sync, and a peer that is cut or stopped in
 * between, or does not read a large Promise, would hold every other up.
 *
 * Light ones change the shared value under the lightweight lock alone, at any
 * moment, also while a durable one is being flushed: what the own proposer
 * knows chosen, a closed connection, a hand-over, an Accept that neither
 * writes nor lengthens what is durable (the heartbeat).  A heartbeat must not
 * wait for a disk, and a connection's end must end its lease at once.
 *
 * So the shared value may have moved when a durable transition publishes, and
 * putting the copy there would lose what moved: a leader's end would go
 * unnoticed, a hand-over be forgotten.  Publication therefore runs the same
 * transition, with the same message and the same receipt time, on the value
 * that is there then.  It must give the same verdict and need nothing more to
 * be durable (asserted).  Why it does:
 *
 * - No other durable transition runs meanwhile: it would need the lock.  So
 *	 promised, truncated, longest_lease_us and the stream's number are as in the
 *	 copy, and an Accept finds its stream and position unmoved: only its own
 *	 backend, this one, could have moved it by a heartbeat or closed it.
 * - learn, news, votes and fetched only raise chosen: fewer entries would be written,
 *	 not more.
 * - closed and hand-over only take reasons to refuse a Prepare away, or do not
 *	 touch one.  (So what was refused is not run again: it changes nothing.)
 * - A heartbeat could add one: it grants a lease.  The leader would count a lease
 *	 that the Prepare, already durable, breaks.  So while a Prepare is being made
 *	 durable (preparing_owner) a heartbeat goes the long way and waits for the
 *	 lock; then it is refused, for the stream is no longer its own.
 *
 * A heartbeat needs no transaction lock otherwise: it reads and changes one
 * value under the lightweight lock, and what it answers (next) was published,
 * therefore durable.
 *
 * If the commit fails or the backend ends before it, nothing is published and
 * nothing answered.  After the commit record is flushed nothing can go wrong
 * short of a crash of the server; then shared memory is loaded from the
 * tables, which is later than what was answered, never earlier (invariant 2).
 *
 * protocol.md §§ 2, 3, 4; architecture.md § 3 "Of the acceptor".
 */
#include "postgres.h"

#include "access/xact.h"
#include "storage/ipc.h"
#include "utils/snapmgr.h"

#include "acceptor/configuration.h"
#include "acceptor/journal.h"
#include "acceptor/lock.h"
#include "acceptor/log.h"
#include "acceptor/transition.h"
#include "base/alarm.h"
#include "base/shmem.h"
#include "session/fitness.h"
#include "session/queue.h"

PaxosTransition paxos_staged;

uint64 paxos_my_owner = 0;

/*
 * ---- the shared value ----
 */

/*
 * Wake those who act on what changed.  The proposer is not woken for a
 * heartbeat that told nothing new: it looks at heard_at when its timer fires.
 */
static void
wake_for_change(const px_acceptor *before, const px_acceptor *after)
{
	if (after->chosen != before->chosen || after->told_chosen != before->told_chosen ||
		after->positioned != before->positioned)
		paxos_wake_learner_for_chosen();
	if (px_acceptor_config_due(after) || after->promised != before->promised ||
		after->open != before->open || after->stream != before->stream ||
		after->positioned != before->positioned || after->lost_at != before->lost_at ||
		after->handover != before->handover || after->truncated != before->truncated ||
		after->read.seq != before->read.seq || after->read.incarnation != before->read.incarnation)
		paxos_wake_proposer();
}

void
paxos_acceptor_learn(px_ballot ballot, px_slot chosen)
{
	px_acceptor before;
	px_acceptor after;

	LWLockAcquire(paxos_acceptor_lock, LW_EXCLUSIVE);
	before = paxos_shared->acceptor;
	px_acceptor_learn(&paxos_shared->acceptor, ballot, chosen);
	after = paxos_shared->acceptor;
	LWLockRelease(paxos_acceptor_lock);

	if (after.chosen != before.chosen)
		paxos_wake_learner_for_chosen();
	if (px_acceptor_config_due(&after))
		paxos_wake_proposer();
}

void
paxos_acceptor_handover_used(void)
{
	LWLockAcquire(paxos_acceptor_lock, LW_EXCLUSIVE);
	paxos_shared->acceptor.handover = 0;
	LWLockRelease(paxos_acceptor_lock);
}

/*
 * A backend that opened streams ends: its peer's connection is gone, and with
 * it a lease that is mere stickiness, so that the others need not wait for a
 * time-out when a leader's server is killed.
 */
static void
connection_ended(int code, Datum arg)
{
	px_acceptor before;
	px_acceptor after;

	LWLockAcquire(paxos_acceptor_lock, LW_EXCLUSIVE);
	before = paxos_shared->acceptor;
	px_acceptor_closed(&paxos_shared->acceptor, paxos_my_owner, paxos_now_us());
	after = paxos_shared->acceptor;
	LWLockRelease(paxos_acceptor_lock);

	if (before.open && !after.open)
		paxos_fitness_stream_closed(after.lost_at);

	/* A transition that has not committed is thrown away by the abort to come. */
	wake_for_change(&before, &after);
}

void
paxos_number_this_connection(void)
{
	if (paxos_my_owner != 0)
		return;
	before_shmem_exit(connection_ended, (Datum) 0);
	LWLockAcquire(paxos_acceptor_lock, LW_EXCLUSIVE);
	paxos_my_owner = paxos_shared->next_owner++;
	LWLockRelease(paxos_acceptor_lock);
}

/*
 * ---- durable transitions ----
 */

/* Run the paxos_staged transition on *a, leaving its reply in the paxos_transition_stage. */
static void
run(px_acceptor *a, px_acceptor_todo *todo)
{
	switch (paxos_staged.kind)
	{
		case PAXOS_TO_PREPARE:
			px_acceptor_prepare(a, &paxos_staged.m.prepare, paxos_staged.owner, paxos_staged.now,
								todo, &paxos_staged.reply.promise);
			break;
		case PAXOS_TO_ACCEPT:
			px_acceptor_accept(a, &paxos_staged.m.accept, paxos_staged.owner, paxos_staged.now,
							   paxos_staged.applied, paxos_staged.durable, todo,
							   &paxos_staged.reply.accepted);
			break;
		case PAXOS_TO_FETCHED:
			memset(todo, 0, sizeof(*todo));
			px_acceptor_fetched(a, paxos_staged.m.fetched.first, paxos_staged.m.fetched.last);
			if (paxos_staged.m.fetched.config_at != 0)
				px_acceptor_holds_config(a, paxos_staged.m.fetched.config_at);
			break;
		case PAXOS_TO_SETTLED:
			memset(todo, 0, sizeof(*todo));
			if (paxos_staged.m.settled.config.n_members > 0)
				px_acceptor_config(a, &paxos_staged.m.settled.config, paxos_staged.m.settled.next);
			else if (a->config.n_members > 0)
			{
				px_config current = a->config;

				px_acceptor_config(a, &current, paxos_staged.m.settled.next);
			}
			else
				a->config_at = paxos_staged.m.settled.next;
			break;
		case PAXOS_TO_CUT:
			/* with a snapshot all of it is known chosen, stored nowhere here */
			memset(todo, 0, sizeof(*todo));
			if (paxos_staged.m.cut.to > a->chosen)
				px_acceptor_fetched(a, a->chosen + 1, paxos_staged.m.cut.to);
			px_acceptor_truncate(a, paxos_staged.m.cut.to);
			if (paxos_staged.m.cut.config.n_members > 0)
				px_acceptor_config(a, &paxos_staged.m.cut.config, paxos_staged.m.cut.next);
			todo->persist_state = true;
			break;
		case PAXOS_NO_TRANSITION:
			memset(todo, 0, sizeof(*todo));
			break;
	}
}

static px_refusal
staged_refusal(void)
{
	return paxos_staged.kind == PAXOS_TO_PREPARE  ? paxos_staged.reply.promise.refusal
		   : paxos_staged.kind == PAXOS_TO_ACCEPT ? paxos_staged.reply.accepted.refusal
												  : PX_REFUSED_NOT;
}

/*
 * Stage a transition: the caller has filled kind, message, owner and now, and
 * holds the acceptor lock.  Runs it on a copy; the changed copy tells what to
 * write.  From here on the transaction's end publishes it or drops it.
 */
px_acceptor
paxos_transition_stage(void)
{
	px_acceptor copy;

	LWLockAcquire(paxos_learner_lock, LW_SHARED);
	paxos_staged.applied = paxos_shared->applied;
	paxos_staged.durable = paxos_shared->durable;
	LWLockRelease(paxos_learner_lock);

	LWLockAcquire(paxos_acceptor_lock, LW_EXCLUSIVE);
	copy = paxos_shared->acceptor;
	run(&copy, &paxos_staged.todo);
	if (paxos_staged.kind == PAXOS_TO_PREPARE && staged_refusal() == PX_REFUSED_NOT)
	{
		/* In the same hold of the lock as the copy: no heartbeat in between. */
		PX_ASSERT(paxos_shared->preparing_owner == 0);
		paxos_shared->preparing_owner = paxos_staged.owner;
	}
	LWLockRelease(paxos_acceptor_lock);
	return copy;
}

/* Write the acceptor's row if the transition asks for it. */
void
paxos_transition_write_row(const px_acceptor *copy)
{
	PaxosAcceptorRow row;

	if (!paxos_staged.todo.persist_state)
		return;
	row.promised = copy->promised;
	row.truncated = copy->truncated;
	row.longest_lease_us = copy->longest_lease_us;
	paxos_acceptor_row_write(&row);
}

static void
publish(void)
{
	px_acceptor before;
	px_acceptor after;
	px_acceptor_todo todo;
	px_refusal refusal = staged_refusal();

	/*
	 * What was refused changes nothing.  Run again it might not be refused: the
	 * connection may have ended since by whose lease it was.
	 */
	if (refusal != PX_REFUSED_NOT)
		return;

	LWLockAcquire(paxos_acceptor_lock, LW_EXCLUSIVE);
	before = paxos_shared->acceptor;
	after = before;
	run(&after, &todo);

	/* See the head of this file. */
	PX_ASSERT(staged_refusal() == PX_REFUSED_NOT);
	PX_ASSERT(!todo.persist_state || paxos_staged.todo.persist_state);
	PX_ASSERT(todo.skip >= paxos_staged.todo.skip);
	PX_ASSERT(todo.skip + todo.store == paxos_staged.todo.skip + paxos_staged.todo.store);
	PX_ASSERT(after.promised >= before.promised);

	paxos_shared->acceptor = after;
	if (after.positioned && after.next > after.first)
		paxos_shared->accepted = Max(paxos_shared->accepted, after.next - 1);
	if (paxos_shared->preparing_owner == paxos_staged.owner &&
		paxos_staged.kind == PAXOS_TO_PREPARE)
		paxos_shared->preparing_owner = 0;
	LWLockRelease(paxos_acceptor_lock);

	wake_for_change(&before, &after);
	if ((paxos_staged.kind == PAXOS_TO_FETCHED || paxos_staged.kind == PAXOS_TO_CUT) &&
		after.chosen != before.chosen)
		paxos_wake_proposer(); /* a candidate may be waiting to catch up */
}

void
paxos_transition_at_outcome(bool committed)
{
	if (paxos_staged.kind != PAXOS_NO_TRANSITION)
	{
		if (committed)
			publish();
		else if (paxos_staged.kind == PAXOS_TO_PREPARE)
		{
			LWLockAcquire(paxos_acceptor_lock, LW_EXCLUSIVE);
			if (paxos_shared->preparing_owner == paxos_staged.owner)
				paxos_shared->preparing_owner = 0;
			LWLockRelease(paxos_acceptor_lock);
		}
		paxos_staged.kind = PAXOS_NO_TRANSITION;
	}
	if (paxos_staged.busy != 0)
	{
		/*
		 * Only what is ours: a backend whose stream was closed while it waited
		 * must not wipe out the mark of the one that came after.
		 */
		uint64 mine = paxos_staged.busy;

		(void) pg_atomic_compare_exchange_u64(&paxos_shared->accept_busy_since_us, &mine, 0);
		paxos_staged.busy = 0;
	}
}

void
paxos_transition_publish(void)
{
	paxos_journal_at_outcome(true);
	paxos_transition_at_outcome(true);
}

/*
 * A snapshot that sees what the lock's former holder committed.  Under a
 * transaction-wide snapshot there is none.
 */
void
paxos_push_fresh_snapshot(void)
{
	if (IsolationUsesXactSnapshot())
		ereport(ERROR,
				(errcode(ERRCODE_ACTIVE_SQL_TRANSACTION),
				 errmsg("an acceptor works at transaction isolation level READ COMMITTED only")));
	PushActiveSnapshot(GetTransactionSnapshot());
}

void
paxos_log_store_fetched(const px_entry *entries, int n)
{
	px_acceptor copy;

	Assert(n > 0);
	StartTransactionCommand();
	paxos_acceptor_lock_acquire();
	paxos_push_fresh_snapshot();

	paxos_staged.kind = PAXOS_TO_FETCHED;
	paxos_staged.now = paxos_now_us();
	paxos_staged.owner = 0;
	paxos_staged.m.fetched.first = entries[0].slot;
	paxos_staged.m.fetched.last = entries[n - 1].slot;
	paxos_staged.m.fetched.config_at = 0;
	for (int i = n - 1; i >= 0; i--)
		if (px_value_is_config(entries[i].value))
			paxos_staged.m.fetched.config_at = entries[i].slot;
	copy = paxos_acceptor_look();
	if (entries[0].slot > copy.chosen + 1)
		ereport(ERROR, (errcode(ERRCODE_INTERNAL_ERROR),
						errmsg("fetched entries begin at slot " UINT64_FORMAT
							   ", above the chosen watermark " UINT64_FORMAT,
							   entries[0].slot, copy.chosen)));
	(void) paxos_transition_stage();
	for (int i = 0; i < n; i++)
	{
		PX_ASSERT(entries[i].chosen);
		PX_ASSERT(entries[i].slot == entries[0].slot + i);
		if (entries[i].slot > copy.truncated)
		{
			paxos_log_put_many(entries + i, n - i);
			break;
		}
	}
	PopActiveSnapshot();
	paxos_commit_locally();
	CommitTransactionCommand();

	paxos_alarm_clear_range(PAXOS_ALARM_CORRUPT_VALUE, entries[0].slot, entries[n - 1].slot);
	pg_atomic_fetch_add_u64(&paxos_shared->n_fetched_entries, n);
}

void
paxos_acceptor_settle_configuration(void)
{
	PaxosConfiguration c;

	SetCurrentStatementStartTimestamp();
	StartTransactionCommand();
	paxos_acceptor_lock_acquire();
	paxos_push_fresh_snapshot();

	/* Under the lock nothing is accepted; chosen may rise meanwhile, and then it is
	 * due again. */
	(void) paxos_configuration_settle(paxos_acceptor_look().chosen, &c);
	paxos_staged.kind = PAXOS_TO_SETTLED;
	paxos_staged.now = paxos_now_us();
	paxos_staged.owner = 0;
	paxos_staged.m.settled.config = c.config;
	paxos_staged.m.settled.next = c.next;
	(void) paxos_transition_stage();
	PopActiveSnapshot();
	paxos_commit_locally();
	CommitTransactionCommand();
}

/*
 * The slots up to 'to' leave the log with the caller's transaction, in which it
 * holds the acceptor lock: the row is written, the transition published when the
 * transaction commits.  So is a configuration that a snapshot has brought.
 */
void
paxos_acceptor_stage_cut(px_slot to)
{
	px_acceptor copy;
	PaxosConfiguration c;

	PX_ASSERT(paxos_staged.kind == PAXOS_NO_TRANSITION);

	if (paxos_journal_moves_with_cut(to))
		paxos_log_absorb();
	memset(&paxos_staged.m.cut, 0, sizeof(paxos_staged.m.cut));
	if (paxos_configuration_read(&c) && c.recorded &&
		(c.slot > paxos_acceptor_look().config.slot || paxos_acceptor_look().config.n_members == 0))
	{
		paxos_staged.m.cut.config = c.config;
		paxos_staged.m.cut.next = c.next;
	}
	paxos_staged.kind = PAXOS_TO_CUT;
	paxos_staged.now = paxos_now_us();
	paxos_staged.owner = 0;
	paxos_staged.m.cut.to = to;
	copy = paxos_transition_stage();
	paxos_transition_write_row(&copy);
}

/*
 * ---- Accepts that write nothing ----
 */

/*
 * An Accept that needs nothing durable, on the shared value itself.  False: it
 * must go the long way.
 */
bool
paxos_acceptor_accept_lightly(const px_accept *m, px_usec now, px_accepted *reply)
{
	px_acceptor before;
	px_acceptor after;
	px_acceptor_todo todo;
	px_slot applied;
	px_slot durable;
	bool done = false;

	LWLockAcquire(paxos_learner_lock, LW_SHARED);
	applied = paxos_shared->applied;
	durable = paxos_shared->durable;
	LWLockRelease(paxos_learner_lock);

	LWLockAcquire(paxos_acceptor_lock, LW_EXCLUSIVE);
	if (paxos_shared->preparing_owner == 0)
	{
		before = paxos_shared->acceptor;
		after = before;
		px_acceptor_accept(&after, m, paxos_my_owner, now, applied, durable, &todo, reply);
		if (!todo.persist_state && todo.store == 0)
		{
			paxos_shared->acceptor = after;
			done = true;
		}
	}
	LWLockRelease(paxos_acceptor_lock);

	if (done)
		wake_for_change(&before, &after);
	return done;
}

/*
 * Under load chosen travels with the next slots' values: told at once, it lets
 * the sessions go on that wait for the slots before, a flush earlier.
 */
void
paxos_acceptor_hear_news(const px_accept *m)
{
	px_acceptor before;
	px_acceptor after;

	LWLockAcquire(paxos_acceptor_lock, LW_EXCLUSIVE);
	before = paxos_shared->acceptor;
	px_acceptor_news(&paxos_shared->acceptor, m, paxos_my_owner);
	after = paxos_shared->acceptor;
	LWLockRelease(paxos_acceptor_lock);

	wake_for_change(&before, &after);
}

void
paxos_acceptor_hear_vote(const px_vote *m)
{
	px_acceptor before;
	px_acceptor after;

	LWLockAcquire(paxos_acceptor_lock, LW_EXCLUSIVE);
	before = paxos_shared->acceptor;
	px_acceptor_vote(&paxos_shared->acceptor, m);
	after = paxos_shared->acceptor;
	LWLockRelease(paxos_acceptor_lock);

	wake_for_change(&before, &after);
}

/*
 * Tell the proposer that the leader is being heard although nothing is
 * published until the flush is done: a slow disk must not look like a dead
 * leader.  Only for the open stream's own backend, the single writer.
 */
void
paxos_acceptor_mark_busy(const px_accept *m, px_usec now)
{
	px_acceptor a = paxos_acceptor_look();

	if (a.open && a.owner == paxos_my_owner && a.promised == m->ballot && a.stream == m->stream)
	{
		paxos_staged.busy = now;
		pg_atomic_write_u64(&paxos_shared->accept_busy_since_us, now);
	}
}
