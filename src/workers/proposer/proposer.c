/*
 * proposer.c
 *	  The proposer process: an event loop around core/px_proposer.
 *
 * What this file owns: the process, its loop, and waiting.  What the core is told is
 * proposer/core_events.c's business, its actions are carried out by proposer/life.c; what to send
 * and when is the core's, sessions are session/queue.c's.
 *
 * The process has two states.  *Idle*: no database, no extension, no cluster, or
 * quarantined; it looks again every few seconds and when its latch is set, and does
 * nothing else.  A *life*: this node is a member; the proposer's core runs under
 * one incarnation, raised and flushed before anything is numbered in it
 * (protocol.md § 1).  A life ends when this node is no longer a member, and the
 * process when it is told to end or fails; the postmaster starts another.
 *
 * One pass of the loop in a life:
 *
 *		wait for latch, sockets, time
 *		what other nodes forwarded -> PX_EV_FORWARD
 *		waiting commands -> a batch -> PX_EV_BATCH
 *		sockets: answers -> events
 *		the own node: acceptor and learner, if anything differs -> PX_EV_LOCAL
 *		commands again; waiting reads -> PX_EV_READ
 *		time -> PX_EV_TICK
 *		the mailbox's messages and their replies (proposer/mail.c)
 *
 * Commands come before the answers, so that the slot which an answer makes room
 * for takes along all that is there; and once more after them, for what they
 * freed in the window.  While slots are in flight, or a Forward is unanswered,
 * nobody wakes this process for a command: it would only be put where others
 * wait already.  An answer or the timer wakes it soon (proposer_gathers).  So it is
 * while commands stay in the queue for sessions that are about to come back
 * (session/group_commit.c): the last of them wakes it.
 *
 * No step waits, nothing in the loop reads a table
 * or begins a transaction (a change of membership excepted), and the disk is
 * only ever waited for by acceptors: a heartbeat leaves on time while a flush
 * takes seconds.
 *
 * Commands stay in the queue, where they can still be withdrawn with a definite
 * "never sent", until there is a leader to give them to: this node, ready, or
 * one to which the forwarding connection is up.
 *
 * On SIGTERM a leader hands leadership over before it goes (protocol.md § 3.6),
 * so that a clean shutdown costs the others no election timeout.  The own
 * acceptor's backend ends in the same moment; the other members are enough for
 * the hand-over.
 *
 * All state is volatile.  A crash closes the streams, which ends this node's
 * leadership at the acceptors; sessions whose commands were numbered are settled
 * by the next life's first batch (protocol.md § 5).
 */
#include "postgres.h"

#include <signal.h>

#include "miscadmin.h"
#include "pgstat.h"
#include "postmaster/interrupt.h"
#include "storage/ipc.h"
#include "storage/latch.h"
#include "storage/lwlock.h"
#include "utils/guc.h"
#include "utils/memutils.h"

#include "acceptor/configuration.h"
#include "acceptor/identity.h"
#include "acceptor/log.h"
#include "acceptor/node.h"
#include "acceptor/transition.h"
#include "base/clusters.h"
#include "base/compat.h"
#include "base/idle_node.h"
#include "base/places.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/version.h"
#include "base/worker.h"
#include "net/connection.h"
#include "proposer/ask_decoding.h"
#include "proposer/configure.h"
#include "proposer/core_events.h"
#include "proposer/life.h"
#include "proposer/mail.h"
#include "proposer/member_alarms.h"
#include "proposer/member_version.h"
#include "proposer/message.h"
#include "proposer/peer.h"
#include "proposer/peer_events.h"
#include "proposer/proposer.h"
#include "proposer/split_brain.h"
#include "row_locks/manager.h"
#include "session/draining.h"
#include "session/group_commit.h"
#include "session/mailbox.h"
#include "session/queue.h"
#include "table_locks/bypass.h"

/* How often an idle proposer looks whether there is a cluster now. */
#define IDLE_LOOK_MS 3000

/*
 * By how much one node's clock may run faster than another's while a lease runs, parts per
 * million; taken off every lease.  A machine's own rate is off by a hundred at most, but
 * chrony corrects a wrong clock by letting it run up to a twelfth too fast or too slow: two
 * nodes corrected in opposite ways differ by a fifth.
 */
#define LEASE_DRIFT_PPM 200000

/* Writes pause for so long when the holder of a read lease fails. */
#define READ_LEASE_US 250000

/* How long a leader that is told to end tries to hand over. */
#define HAND_OVER_US 1000000

/* Election timeouts between two attempts of an unfit leader to hand over. */
#define MAKE_ROOM_TIMEOUTS 3

/* Origin batches waiting at a leader, in all. */
#define INTAKE_BYTES (16 * 1024 * 1024)

/*
 * While this much is numbered and not applied, only urgent commands leave the queue.  Nothing can overtake a numbered
 * batch, so more would delay the heartbeats of leases, overflow the intake, and be sent again after each time-out.
 */
#define BACKLOG_BYTES (INTAKE_BYTES / 4)

/*
 * Between the beginnings of two slots in flight: more than a flush and a round
 * trip take near by, little beside a far round trip.  Measured with 16 and 64
 * sessions on three local nodes: a slot at once for whatever is there costs more
 * than half of the throughput.  Shorter gaps (0.3 to 1.2 ms) gained nothing.
 */
#define PIPELINE_GAP_US 10000

/*
 * How long a follower none of whose sessions waits may stay behind what is
 * chosen when no further Accept follows: its plain reads are older by so much.
 * A message costs both sides about as much as a small command.
 */
#define TELL_DELAY_US 5000

/*
 * A member whose round trip is shorter than this does not learn early.  It would gain
 * little, and a busy machine looks the same.
 */
#define NEAR_US 2000

/*
 * A follower sends commands on while a Forward is unanswered only so long after
 * it: what its sessions send meanwhile travels together.  Each Forward wakes
 * three processes.
 */
#define FORWARD_GAP_US 10000

/* Servers that are started together find each other within this time. */
#define ALONE_US UINT64CONST(10000000)

/* A joining member this close behind what is chosen has caught up. */
#define CAUGHT_UP_SLOTS 256

static volatile sig_atomic_t end_requested = false;
static uint32 idle_event = 0;
static uint32 loop_event = 0;

/*
 * SIGTERM.  In a life the loop looks at the flag by itself; outside of it the
 * process may be waiting in the middle of a transaction, where the ordinary
 * interrupt ends it.
 */
static void
handle_end(SIGNAL_ARGS)
{
	int save_errno = errno;

	end_requested = true;
	if (!paxos_in_life)
	{
		InterruptPending = true;
		ProcDiePending = true;
	}
	SetLatch(MyLatch);
	errno = save_errno;
}

/* Nobody leads from here any more, whatever the reason. */
static void
withdraw_published(void)
{
	pg_atomic_write_u32(&paxos_shared->proposer_gathers, PAXOS_GATHERS_NOT);
	LWLockAcquire(paxos_proposer_lock, LW_EXCLUSIVE);
	paxos_shared->role = PX_FOLLOWER;
	paxos_shared->ballot = 0;
	paxos_shared->leader = 0;
	paxos_shared->read_offer = (px_read_offer){0};
	paxos_shared->ready = paxos_shared->reaches_leader = false;
	for (int i = 0; i < paxos_shared->n_peers; i++)
		paxos_shared->peers[i].connected = paxos_shared->peers[i].open = false;
	LWLockRelease(paxos_proposer_lock);
	paxos_configure_abandon();
	paxos_member_alarms_clear();
	paxos_split_brain_end();
}

static void
at_exit(int code, Datum arg)
{
	/* an error may have thrown us out of a locked section */
	LWLockReleaseAll();
	withdraw_published();
}

static px_usec
election_timeout_us(void)
{
	/* the core wants it above the heartbeat, and sense wants it well above */
	return (px_usec) Max(paxos_election_timeout_ms, 2 * paxos_heartbeat_interval_ms) * 1000;
}

static void
retime(PaxosLife *life)
{
	px_proposer_retime(life->core, (px_usec) paxos_heartbeat_interval_ms * 1000,
					   election_timeout_us(), election_timeout_us(),
					   (uint16_t) Min(paxos_pipeline_depth, PX_MAX_WINDOW));
}

/* The first election of a further database has a short timeout, until it is won or the usual one has passed. */
#define FOUNDING_US 20000
static bool founds = false;

/* ---- what sessions want ---- */

/* Is there somebody who would take a batch now? */
static bool
leader_reachable(const PaxosLife *life)
{
	if (life->ending)
		return false;
	if (life->leader == life->self)
		return life->ready;
	return life->leader != 0 && life->forward != NULL && life->forward->node == life->leader &&
		   life->forward->state == PAXOS_PEER_UP;
}

/*
 * Until when commands, if they came now, would wait here or in the core for an
 * answer that is under way; 0: they are of use at once.
 */
static px_usec
gathers_until(const PaxosLife *life)
{
	px_usec until = 0;

	/* (a full outbox is emptied by the learner, not by an answer) */
	if (!leader_reachable(life) || !px_proposer_batch_room(life->core))
		return 0;
	if (life->leader == life->self)
		until = px_proposer_gathers_until(life->core);
	else if (life->forward->n_commands_pending > 0)
		until = life->forwarded_at + FORWARD_GAP_US;
	return until > life->now ? until : 0;
}

static bool
has_backlog(const PaxosLife *life)
{
	return px_proposer_outbox_bytes(life->core) >= BACKLOG_BYTES;
}

static bool
may_take_commands(const PaxosLife *life)
{
	return paxos_queue_pending() && leader_reachable(life) && px_proposer_batch_room(life->core) &&
		   (life->leader == life->self || gathers_until(life) == 0) &&
		   (paxos_queue_has_urgent() || !has_backlog(life));
}

static void
take_commands(PaxosLife *life)
{
	while (may_take_commands(life) && paxos_group_commit_holds_until(life->now) == 0)
	{
		px_event ev = {.kind = PX_EV_BATCH};
		uint64_t sequence;
		px_batch_writer *writer = px_proposer_batch(life->core, &sequence);

		/*
		 * Nothing there after all (withdrawn in between): the batch is not
		 * completed, and the next one gets its number.
		 */
		if (paxos_queue_drain(writer, life->incarnation, sequence,
							  (uint32) paxos_batch_size_kb * 1024, has_backlog(life),
							  &ev.u.back_in_us) == 0)
			break;
		paxos_step(life, &ev);
	}
}

/*
 * Give leadership away.  Where members are not alike, to the one that should have it: no witness,
 * and of the others the one with the highest priority.  The core says no if that one could not take
 * over, and then gives it to whoever has most of the log.
 */
static void
hand_over(PaxosLife *life)
{
	static px_proposer_view view;
	bool alike = true;
	PaxosPeer *best = NULL;
	px_slot best_next = 0;

	px_proposer_look(life->core, &view);
	for (int i = 0; i < view.n_peers; i++)
	{
		const px_peer_view *v = &view.peers[i];
		PaxosPeer *peer = paxos_find_peer(life, v->node);

		if (v->node == life->self || peer == NULL || !v->voter || !v->open)
			continue;
		alike = alike && !peer->look.witness && peer->look.leader_priority == 0;
		if (peer->look.witness ||
			(best != NULL &&
			 (peer->look.leader_priority < best->look.leader_priority ||
			  (peer->look.leader_priority == best->look.leader_priority && v->next <= best_next))))
			continue;
		best = peer;
		best_next = v->next;
	}
	if (!alike && best != NULL)
		paxos_step_simple(life, PX_EV_TRANSFER, best->node);
	if (life->role == PX_LEADER)
		paxos_step_simple(life, PX_EV_TRANSFER, 0);
}

/* What sessions ask of a leader. */
static void
take_requests(PaxosLife *life)
{
	px_configure configure;

	if (paxos_configure_take(&configure))
	{
		paxos_step(life, &(px_event){.kind = PX_EV_CONFIGURE, .u.configure = &configure});
	}
	if (*(volatile bool *) &paxos_shared->transfer_wanted)
	{
		px_node to;

		LWLockAcquire(paxos_proposer_lock, LW_EXCLUSIVE);
		to = paxos_shared->transfer_to;
		paxos_shared->transfer_wanted = false;
		LWLockRelease(paxos_proposer_lock);
		if (to == 0)
			hand_over(life);
		else
			paxos_step_simple(life, PX_EV_TRANSFER, to);
	}
}

/*
 * A member that joined to vote has caught up: ask for the configuration in which
 * it does.  Looked at once in a heartbeat, and refused by the core while another
 * change is in progress or the majority would not be there.
 */
static void
promote_joiners(PaxosLife *life, const px_proposer_view *view)
{
	for (int i = 0; i < life->n_members; i++)
	{
		PaxosMember *m = &life->members[i];

		for (int j = 0; m->joining && j < view->n_peers; j++)
		{
			const px_peer_view *peer = &view->peers[j];

			if (peer->node == m->node && peer->open && peer->applied > 0 &&
				peer->durable + CAUGHT_UP_SLOTS >= view->chosen)
			{
				MemoryContext caller = MemoryContextSwitchTo(life->pass_context);
				px_configure configure;

				memset(&configure, 0, sizeof(configure));
				configure.request = PAXOS_OWN_REQUEST;
				configure.base = life->config.slot;
				configure.value = paxos_configuration_promoting(
					life->members, life->n_members, px_config_highest(&life->config), m->node);
				paxos_step(life, &(px_event){.kind = PX_EV_CONFIGURE, .u.configure = &configure});
				MemoryContextSwitchTo(caller);
				MemoryContextReset(life->pass_context);
				return;
			}
		}
	}
}

/*
 * The first batch of a life goes out at once, empty if need be: when it is
 * applied, the sessions that wait for what earlier lives numbered are settled.
 */
static void
first_batch(PaxosLife *life)
{
	uint64_t sequence;

	(void) px_proposer_batch(life->core, &sequence);
	paxos_step_simple(life, PX_EV_BATCH, 0);
}

/* ---- what others may see ---- */

/* Whom this node can talk to.  A partition is counted when it begins, and said once. */
static void
publish_reach(PaxosLife *life)
{
	bool connected[PX_MAX_MEMBERS] = {false};
	bool away[PX_MAX_MEMBERS] = {false};
	PaxosDatabasePlace place;
	bool majority;

	for (int i = 0; i < life->config.n_members; i++)
	{
		PaxosPeer *peer = paxos_find_peer(life, life->config.members[i].node);

		connected[i] = peer != NULL && peer->state == PAXOS_PEER_UP;
		away[i] = !connected[i];
	}
	majority = px_quorum_tally(&life->config, connected, away) == PX_TALLY_WON;

	/* The members of a new database are still beginning. */
	if (!majority && paxos_place_get(paxos_cluster, &place) && !place.ready)
		life->had_majority = false;
	if (life->had_majority && !majority && !life->ending)
		pg_atomic_fetch_add_u64(&paxos_shared->n_partitions, 1);
	if (!majority && !life->ending && !life->said_partition &&
		(life->had_majority || life->now >= life->begun_at + ALONE_US))
	{
		ereport(WARNING,
				(errmsg("paxos: this node cannot reach a majority of the voters, and accepts no "
						"writes"),
				 errhint("Start the missing servers, or fix the network.  paxos.members shows "
						 "which members cannot be reached, and why.")));
		life->said_partition = true;
	}
	if (majority && life->said_partition)
	{
		ereport(LOG, (errmsg("paxos: this node reaches a majority of the voters again")));
		life->said_partition = false;
	}
	life->had_majority = majority;

	LWLockAcquire(paxos_proposer_lock, LW_EXCLUSIVE);
	paxos_shared->reaches_leader = leader_reachable(life);
	LWLockRelease(paxos_proposer_lock);
}

static void
publish_status(PaxosLife *life)
{
	static px_proposer_view view;
	TimestampTz wall = GetCurrentTimestamp();
	bool leads;

	px_proposer_look(life->core, &view);
	leads = view.role >= PX_RECOVERING;

	px_proposer_allow_early(life->core, leads && paxos_early_learning);

	LWLockAcquire(paxos_proposer_lock, LW_EXCLUSIVE);
	paxos_shared->incarnation = life->incarnation;
	paxos_shared->elections_started = view.elections_started;
	paxos_shared->elections_won = view.elections_won;
	paxos_shared->batches_resent = view.batches_resent;
	paxos_shared->n_peers = view.n_peers;
	for (int i = 0; i < view.n_peers; i++)
	{
		const px_peer_view *v = &view.peers[i];
		PaxosPeerStatus *s = &paxos_shared->peers[i];
		PaxosPeer *peer = paxos_find_peer(life, v->node);

		if (s->node != v->node)
			s->postgres = 0;
		s->node = v->node;
		s->conninfo_hash = peer != NULL ? paxos_conninfo_hash(peer->conninfo) : 0;
		s->voter = v->voter;
		s->open = v->open;
		s->next = v->next;
		/* Who does not lead gets no such answers: what it has are those of a time when it led. */
		s->applied = leads ? v->applied : peer != NULL ? peer->look.applied : 0;
		s->durable = leads ? v->durable : 0;
		s->rtt_us = leads ? v->rtt_us : 0;
		s->look = peer != NULL ? peer->look : (PaxosLook){0};
		s->connected = peer != NULL && peer->state == PAXOS_PEER_UP;
		if (s->connected)
			s->postgres = PQserverVersion(peer->conn) / 10000;
		s->last_contact =
			peer == NULL || peer->answered_at == 0
				? 0
				: wall - (TimestampTz) (life->now - Min(life->now, peer->answered_at));
		strlcpy(s->last_error, peer == NULL ? "" : peer->last_error, sizeof(s->last_error));
	}
	LWLockRelease(paxos_proposer_lock);
	publish_reach(life);
	paxos_member_alarms_update(life);
	paxos_split_brain_update(life);
	life->status_stale = false;
	life->status_at = life->now;

	if (life->ready && view.change == PX_CHANGE_NONE)
		promote_joiners(life, &view);
}

/* A leader that is slow, unfit or draining hands over.  The others have been told of its grade at an earlier tick. */
static void
make_room_if_unfit(PaxosLife *life)
{
	PaxosPeer *best = NULL;

	if (life->role != PX_LEADER || life->now < life->make_room_at)
		return;
	for (int i = 0; i < life->n_peers; i++)
	{
		PaxosPeer *peer = life->peers[i];

		if (!peer->look.witness && paxos_lock_manager_prefers(life->ballot, peer->node) &&
			(best == NULL || peer->look.leader_priority > best->look.leader_priority))
			best = peer;
	}
	if (best == NULL)
		return;
	ereport(LOG, (errmsg("paxos: this node %s, and hands leadership to node %u",
						 paxos_is_draining() ? "is draining" : "lags, is slow or cannot be reached",
						 best->node)));
	life->make_room_at = life->now + MAKE_ROOM_TIMEOUTS * election_timeout_us();
	paxos_step_simple(life, PX_EV_TRANSFER, best->node);
}

/* The row lock manager hears who leads and who is connected when it asks, and when that changes. */
static px_usec
tick_row_locks(PaxosLife *life)
{
	px_lock_view view;

	if (founds && (life->ready || life->now > life->begun_at + election_timeout_us()))
	{
		founds = false;
		retime(life);
	}
	if (life->now < life->row_locks_at && !life->status_stale && !paxos_lock_manager_wants_tick())
		return life->row_locks_at;
	make_room_if_unfit(life);
	view = (px_lock_view){.leader = life->leader,
						  .ballot = life->ballot,
						  .timeout_us = election_timeout_us(),
						  .lag_us = (px_usec) paxos_lag_timeout_ms * 1000,
						  .heartbeat_us = (px_usec) paxos_heartbeat_interval_ms * 1000,
						  .draining = paxos_is_draining(),
						  .keeps_keyed = paxos_version_in_use() >= PAXOS_VERSION_1_5,
						  .config = &life->config};
	if (life->ready)
	{
		static px_proposer_view core;

		px_proposer_look(life->core, &core);
		view.chosen = life->chosen;
		view.pending = core.proposed + core.intake;
	}
	else if (life->leader == life->self)
		view.leader = 0;
	for (int i = 0; i < life->n_peers; i++)
	{
		if (life->peers[i]->node == life->self || life->peers[i]->state == PAXOS_PEER_UP)
			view.connected[view.n_connected++] = life->peers[i]->node;
	}
	life->row_locks_at = paxos_lock_manager_tick(&view);
	return life->row_locks_at;
}

/* ---- waiting ---- */

static void
wait_list_add(PaxosLife *life, PaxosPeer *peer)
{
	pgsocket sock;
	uint32 interest = paxos_peer_interest(peer, &sock);

	if (interest == 0)
		return;
	life->waited[life->n_waited] = peer;
	life->waited_for[life->n_waited] = interest;
	life->waited_at[life->n_waited] = AddWaitEventToSet(life->set, interest, sock, NULL, peer);
	life->n_waited++;
}

/* Make the set fit the sockets: built anew only when one came or went. */
static void
prepare_wait(PaxosLife *life)
{
	if (life->set != NULL && life->set_generation == paxos_peer_sockets_generation)
	{
		for (int i = 0; i < life->n_waited; i++)
		{
			pgsocket sock;
			uint32 interest = paxos_peer_interest(life->waited[i], &sock);

			if (interest != life->waited_for[i] && interest != 0)
			{
				ModifyWaitEvent(life->set, life->waited_at[i], interest, NULL);
				life->waited_for[i] = interest;
			}
		}
		return;
	}

	if (life->set != NULL)
		FreeWaitEventSet(life->set);
	life->set = PaxosCreateWaitEventSet(PAXOS_MAX_EVENTS);
	life->set_generation = paxos_peer_sockets_generation;
	life->n_waited = 0;
	AddWaitEventToSet(life->set, WL_LATCH_SET, PGINVALID_SOCKET, MyLatch, NULL);
	AddWaitEventToSet(life->set, WL_EXIT_ON_PM_DEATH, PGINVALID_SOCKET, NULL, NULL);
	for (int i = 0; i < life->n_peers; i++)
		wait_list_add(life, life->peers[i]);
	if (life->forward != NULL)
		wait_list_add(life, life->forward);
	for (int i = 0; i < life->n_mail; i++)
		wait_list_add(life, life->mail[i].peer);
}

static px_usec
earlier(px_usec a, px_usec b)
{
	if (a == 0)
		return b;
	return b == 0 || a < b ? a : b;
}

/* Let time pass in the connections; when do they want to be looked at again? */
static px_usec
tick_peers(PaxosLife *life)
{
	static uint32 greetings_seen = 0;
	uint32 greetings = *(volatile uint32 *) &paxos_shared->first_greetings;
	px_usec at = 0;

	/* A member that has just begun has turned the first connection away, and CREATE DATABASE waits for the next. */
	for (int i = 0; greetings != greetings_seen && i < life->n_peers; i++)
		paxos_peer_hurry(life->peers[i], life->now);
	greetings_seen = greetings;

	for (int i = 0; i < life->n_peers; i++)
		at = earlier(at, paxos_peer_tick(life->peers[i], life->now));
	if (life->forward != NULL)
		at = earlier(at, paxos_peer_tick(life->forward, life->now));
	return at;
}

static void
wait_for_something(PaxosLife *life, px_usec until)
{
	WaitEvent events[PAXOS_MAX_EVENTS];
	px_usec now = paxos_now_us();
	px_usec gather = gathers_until(life);
	long timeout_ms = -1;
	int n;

	/*
	 * Who queued a command before this has set the latch, and the wait ends at
	 * once; who does later and sees the flag counts on what ends it.
	 */
	if (gather != 0)
		pg_atomic_write_u32(&paxos_shared->proposer_gathers, PAXOS_GATHERS_FOR_ANSWER);
	else if (may_take_commands(life))
	{
		gather = Max(paxos_group_commit_holds_until(now), now);
		pg_atomic_write_u32(&paxos_shared->proposer_gathers, PAXOS_GATHERS_FOR_CROWD);
	}
	until = earlier(until, gather);
	if (until != 0)
		timeout_ms = now >= until ? 0 : (long) ((until - now + 999) / 1000);
	prepare_wait(life);
	n = WaitEventSetWait(life->set, timeout_ms, events, lengthof(events),
						 paxos_wait_event(&loop_event, "PaxosProposer"));
	ResetLatch(MyLatch);
	if (gather != 0)
	{
		pg_atomic_write_u32(&paxos_shared->proposer_gathers, PAXOS_GATHERS_NOT);
		pg_memory_barrier();
	}
	life->now = paxos_now_us();

	for (int i = 0; i < n; i++)
	{
		if (events[i].user_data != NULL)
			paxos_peer_ready(events[i].user_data, life->now);
	}
}

/* ---- settings and signals ---- */

static void
reload_settings(PaxosLife *life)
{
	ConfigReloadPending = false;
	ProcessConfigFile(PGC_SIGHUP);

	/* fsync may have been switched off: that quarantines the node (protocol.md § 10),
	 * and check_identity() will see it */
	(void) paxos_look_up_membership();
	retime(life);
}

/*
 * Told to end.  True when there is nothing (more) to hand over: a node that
 * does not lead goes at once, one that does when the hand-over has been sent and
 * answered, or when nobody could take it, or when it takes too long.
 */
static bool
may_end(PaxosLife *life)
{
	if (!life->ending)
	{
		life->ending = true;
		life->end_by = paxos_now_us() + HAND_OVER_US;
		if (life->role == PX_LEADER)
			hand_over(life);
	}
	if (paxos_now_us() >= life->end_by)
		return true;
	if (life->role == PX_HANDING_OVER)
		return false;

	/* the HandOver may still be on its way; its answer says that it was taken */
	for (int i = 0; i < life->n_peers; i++)
	{
		if (paxos_peer_handing_over(life->peers[i]))
			return false;
	}
	return true;
}

/* ---- a life ---- */

static void
begin_life(PaxosLife *life)
{
	px_proposer_params params;
	MemoryContext context =
		AllocSetContextCreate(TopMemoryContext, "paxos proposer", ALLOCSET_DEFAULT_SIZES);
	Size bytes;
	char *memory;
	uint64 seed;

	memset(life, 0, sizeof(*life));
	life->context = context;
	life->pass_context =
		AllocSetContextCreate(context, "paxos proposer pass", ALLOCSET_DEFAULT_SIZES);
	life->now = life->begun_at = paxos_now_us();
	LWLockAcquire(paxos_identity_lock, LW_SHARED);
	life->identity_generation = paxos_shared->identity_generation;
	life->self = paxos_shared->node_id;
	life->cluster_id = paxos_shared->cluster_id;
	life->config = paxos_shared->config;
	LWLockRelease(paxos_identity_lock);
	life->may_vote = px_config_is_voter(&life->config, life->self);

	/* Flushed before anything is numbered in it. */
	life->incarnation = paxos_node_new_incarnation();

	if (!pg_strong_random(&seed, sizeof(seed)))
		seed = life->now ^ ((uint64) MyProcPid << 32);
	memset(&params, 0, sizeof(params));
	params.self = life->self;
	params.incarnation = life->incarnation;
	params.seed = seed;
	params.heartbeat_us = (px_usec) paxos_heartbeat_interval_ms * 1000;
	params.election_timeout_us = election_timeout_us();
	params.stand_back_us = paxos_witness ? 2 * election_timeout_us() : 0;
	params.pipeline_depth = (uint16_t) Min(paxos_pipeline_depth, PX_MAX_WINDOW);
	params.pipeline_gap_us = PIPELINE_GAP_US;
	params.tell_delay_us = TELL_DELAY_US;
	params.unused_delay_us = PAXOS_UNUSED_GATHER_US;
	params.gather_commands = PAXOS_GROUP_COMMIT_COMMANDS;
	params.thrifty = true;
	params.near_us = NEAR_US;
	params.outbox_depth = PX_MAX_OUTBOX;
	params.max_batch_bytes = PX_MAX_BATCH_BYTES;
	params.max_value_bytes = PX_MAX_VALUE_BYTES;
	params.intake_bytes = INTAKE_BYTES;
	params.lease_us = election_timeout_us();
	params.read_leases = true;
	params.read_lease_us = READ_LEASE_US;
	params.drift_ppm = LEASE_DRIFT_PPM;

	/* CREATE DATABASE waits for the first election, and its only member has nobody to wait for. */
	founds = PaxosIsFurther(paxos_cluster) && life->config.slot == 0 && life->config.n_members == 1;
	if (founds)
	{
		params.heartbeat_us = FOUNDING_US / 2;
		params.election_timeout_us = params.lease_us = FOUNDING_US;
	}

	/* Large, and mostly never touched: the system gives it page by page. */
	bytes = px_proposer_bytes(&params);
	memory = MemoryContextAllocHuge(context, bytes + PG_CACHE_LINE_SIZE);
	life->core = px_proposer_init((void *) TYPEALIGN(PG_CACHE_LINE_SIZE, memory), bytes, &params,
								  &life->config, life->now);

	paxos_peer_identity(&life->cluster_id, life->self, life->incarnation);
	paxos_peer_seed(px_random(&seed));
	paxos_load_peers(life);
	paxos_split_brain_begin(life);
	paxos_queue_proposer_started();

	/* An earlier process may have exited with unsent messages. */
	for (int i = 0; i < life->n_peers; i++)
		paxos_mailbox_lost(life->peers[i]->node);
}

static void
end_life(PaxosLife *life)
{
	paxos_mail_end(life);
	for (int i = 0; i < life->n_peers; i++)
		paxos_peer_destroy(life->peers[i]);
	if (life->forward != NULL)
		paxos_peer_destroy(life->forward);
	if (life->set != NULL)
		FreeWaitEventSet(life->set);
	withdraw_published();
	MemoryContextDelete(life->context);
}

/* Returns when this node is no longer a member; does not return on SIGTERM. */
static void
live(void)
{
	static PaxosLife the_life; /* large */
	PaxosLife *life = &the_life;
	bool alive;

	begin_life(life);
	paxos_in_life = true;
	alive = paxos_check_local(life);
	if (alive)
		first_batch(life);

	while (alive)
	{
		px_usec peers_at;
		PaxosPeer *own;

		CHECK_FOR_INTERRUPTS();
		if (ConfigReloadPending)
			reload_settings(life);

		paxos_take_forwarded(life);
		take_commands(life);
		for (int i = 0; i < life->n_peers; i++)
			paxos_take_peer_events(life, life->peers[i]);
		paxos_take_forward_events(life);
		alive = paxos_check_local(life);
		if (!alive)
			break;
		take_commands(life);
		take_requests(life);
		if (!life->read_told && paxos_queue_read_wanted())
		{
			life->read_told = true;
			paxos_step_simple(life, PX_EV_READ, 0);
		}
		if (paxos_now_us() >= life->wake_at)
			paxos_step_simple(life, PX_EV_TICK, 0);

		/* by time-out a connection may come to an end, or begin */
		peers_at = earlier(tick_peers(life), tick_row_locks(life));
		paxos_member_versions_ask(life);
		paxos_decoding_ask_members(life);
		peers_at = earlier(peers_at, paxos_mail_exchange(life));

		if (end_requested && may_end(life))
			proc_exit(1);

		/*
		 * When the own acceptor raises an error, it may be because the
		 * extension or the cluster is gone.
		 */
		own = paxos_find_peer(life, life->self);
		if (own != NULL && own->error_count != life->own_errors)
		{
			life->own_errors = own->error_count;
			if (own->sql_error && paxos_look_up_membership() != PAXOS_MEMBER)
				break;
		}

		if (life->status_stale ||
			life->now >= life->status_at + (px_usec) paxos_heartbeat_interval_ms * 1000)
			publish_status(life);

		paxos_bypass_serve(life->now);

		if (life->now >= life->compare_at)
			paxos_compare_digests(life);

		peers_at = earlier(earlier(peers_at, life->wake_at), life->compare_at);
		if (life->ending)
			peers_at = earlier(peers_at, life->end_by);
		wait_for_something(life, peers_at);
	}

	paxos_in_life = false;
	end_life(life);
}

/*
 * Is this node an active member, and no copy of one that lives?  A twin
 * is looked for again: it may be gone.
 */
static bool
may_live(void)
{
	PaxosMembership membership = paxos_look_up_membership();

	if (membership == PAXOS_QUARANTINED && paxos_shared->twin_seen &&
		paxos_identity_check_address())
		membership = paxos_look_up_membership();
	return membership == PAXOS_MEMBER &&
		   (paxos_identity_check_address() || paxos_look_up_membership() == PAXOS_MEMBER);
}

void
paxos_proposer_main(Datum arg)
{
	paxos_cluster_use(DatumGetInt32(arg));
	pqsignal(SIGINT, SIG_IGN);
	paxos_worker_begin(SignalHandlerForConfigReload, handle_end, paxos_proposer_lock,
					   &paxos_shared->proposer_procno);
	before_shmem_exit(at_exit, (Datum) 0);
	LWLockAcquire(paxos_proposer_lock, LW_EXCLUSIVE);
	paxos_shared->read_offer = (px_read_offer){0};
	LWLockRelease(paxos_proposer_lock);

	for (;;)
	{
		px_acceptor acceptor;

		paxos_worker_heed();
		acceptor = paxos_acceptor_look();
		if (px_acceptor_config_due(&acceptor))
			paxos_acceptor_settle_configuration(); /* this node joins */
		if (may_live())
			live();
		if (end_requested)
			proc_exit(1);
		(void) paxos_look_for_learner();
		pgstat_report_activity(STATE_IDLE, NULL);
		(void) WaitLatch(MyLatch, WL_LATCH_SET | WL_TIMEOUT | WL_EXIT_ON_PM_DEATH, IDLE_LOOK_MS,
						 paxos_wait_event(&idle_event, "PaxosProposerIdle"));
		ResetLatch(MyLatch);
	}
}
