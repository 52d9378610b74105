/*
 * core_events.c
 *	  What the core of the proposer is told: answers of members, what other nodes forwarded, and what
 *	  this node itself is at: who it is, its acceptor, its learner.
 *
 * No step waits, and nothing here begins a transaction, a change of membership excepted: it is
 * called in every pass of the proposer's loop.
 *
 * State: that of the life (proposer/life.h), and what has been said of the learner.
 */
#include "postgres.h"

#include "access/xact.h"
#include "storage/lwlock.h"
#include "utils/memutils.h"

#include "acceptor/divergence.h"
#include "acceptor/identity.h"
#include "acceptor/log.h"
#include "acceptor/memory.h"
#include "acceptor/node.h"
#include "acceptor/transition.h"
#include "base/alarm.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "proposer/core_events.h"
#include "proposer/life.h"
#include "proposer/message.h"
#include "proposer/peer.h"
#include "proposer/peer_events.h"
#include "session/queue.h"

/* Other members are asked this often what they are like, and running digests compared. */
#define COMPARE_US 3000000

/* A member that has not answered that for so long cannot be reached. */
#define SILENT_US UINT64CONST(6000000)

/* So many learners that ended with one slot before them are an alarm. */
#define LEARNER_ENDS 3

/*
 * The learner cannot say of itself that it is not there.  Looked at in every pass, so the
 * alarms are touched only when there is something new.  An alarm outlives this process, but
 * not the reason for it.
 */
PaxosLearnerState
paxos_look_for_learner(void)
{
	static PaxosLearnerState said = PAXOS_LEARNER_UNKNOWN;
	static uint32 said_ends = 0;
	static px_usec gone_since = 0;
	PaxosLearnerState state = PAXOS_LEARNER_WORKS;
	px_usec now = paxos_now_us();
	bool works;
	bool running;
	uint32 ends;
	px_slot ended_at;
	char detail[PAXOS_ERROR_TEXT];

	LWLockAcquire(paxos_learner_lock, LW_SHARED);
	works = paxos_shared->learner_works;
	running = paxos_shared->learner_procno >= 0;
	ended_at = paxos_shared->learner_ended_at;
	ends = paxos_shared->applied < ended_at ? paxos_shared->learner_ends : 0;
	LWLockRelease(paxos_learner_lock);

	if (works)
		gone_since = 0;
	else if (gone_since == 0)
		gone_since = now;
	if (ends >= LEARNER_ENDS)
		state = PAXOS_LEARNER_DIES;
	if (!works && now >= gone_since + PAXOS_WORKER_GONE_US)
		state = PAXOS_LEARNER_GONE;
	if (state == said && (state != PAXOS_LEARNER_DIES || ends == said_ends))
		return state;

	if (state != said)
		paxos_alarm_clear_range(PAXOS_ALARM_NO_LEARNER, 0, PG_INT64_MAX);
	if (state == PAXOS_LEARNER_GONE)
		paxos_alarm_raise(PAXOS_ALARM_NO_LEARNER, 0,
						  running ? "the process \"paxos learner\" has started but makes no "
									"progress: nothing is applied here"
								  : "the process \"paxos learner\" is not running: nothing is "
									"applied here");
	else if (state == PAXOS_LEARNER_DIES)
	{
		snprintf(
			detail, sizeof(detail),
			"the process \"paxos learner\" has ended %u times before it had applied slot " UINT64_FORMAT,
			ends, ended_at);
		paxos_alarm_raise(PAXOS_ALARM_NO_LEARNER, ended_at, detail);
	}
	said = state;
	said_ends = ends;
	return state;
}

/*
 * What was durable there when it answered (acceptor/memory.c).  Accepted slots a
 * little late: the next heartbeat's answer says them again.
 */
static void
remember(PaxosLife *life, PaxosPeer *peer, px_refusal verdict, px_ballot promised, px_slot accepted)
{
	if (peer->node == life->self || !px_memory_heeds(verdict) ||
		(promised <= peer->noted_promised &&
		 life->now < peer->noted_at + (px_usec) paxos_heartbeat_interval_ms * 1000))
		return;
	paxos_peer_memory_note(peer->node, promised, accepted);
	peer->noted_promised = Max(peer->noted_promised, promised);
	peer->noted_at = life->now;
}

/*
 * Between two nodes that do not lead nothing else is sent, so this is also how they find out
 * that they do not reach each other any more.  A leader knows better what is late.
 */
static void
give_up_silent_peer(PaxosLife *life, PaxosPeer *peer)
{
	px_usec patience = Max(SILENT_US, 4 * (px_usec) paxos_election_timeout_ms * 1000);

	if (life->role < PX_RECOVERING && peer->state == PAXOS_PEER_UP && peer->asked &&
		life->now >= peer->asked_at + patience)
		paxos_peer_cut(peer, "it does not answer", life->now);
}

/* Now and then: is the state of the others the same as ours?  And are they there? */
void
paxos_compare_digests(PaxosLife *life)
{
	PaxosDivergence all[PX_MAX_MEMBERS];

	int n = 0;

	life->compare_at = life->now + COMPARE_US;
	for (int i = 0; i < life->n_peers; i++)
	{
		/* A witness has no digests, so nobody waits for its answer. */
		if (life->peers[i]->node != life->self && !life->peers[i]->look.witness)
			all[n++] = life->peers[i]->divergence;
	}
	paxos_divergence_judge(all, n); /* the answers of the last round */
	for (int i = 0; i < life->n_peers; i++)
	{
		if (life->peers[i]->node == life->self)
			continue;
		give_up_silent_peer(life, life->peers[i]);
		paxos_peer_send_look(life->peers[i], life->now);
		paxos_peer_send_digests(life->peers[i], life->now);
	}
}

/* Everything one member's connection has to tell. */
void
paxos_take_peer_events(PaxosLife *life, PaxosPeer *peer)
{
	PaxosPeerEvent pe;
	px_event ev;

	while (paxos_peer_next(peer, &pe, life->now))
	{
		memset(&ev, 0, sizeof(ev));
		ev.node = peer->node;

		/* One that knows is enough: it has seen it chosen. */
		if ((pe.kind == PAXOS_PEER_EV_PREVOTE_REPLY &&
			 pe.u.prevote_reply.refusal == PX_REFUSED_REMOVED) ||
			(pe.kind == PAXOS_PEER_EV_PROMISE && pe.u.promise.refusal == PX_REFUSED_REMOVED))
			life->removed = true;
		switch (pe.kind)
		{
			case PAXOS_PEER_EV_UP:
				life->status_stale = true;
				if (peer->node != life->self)
					paxos_peer_send_look(peer, life->now);
				ev.kind = PX_EV_PEER_UP;
				break;
			case PAXOS_PEER_EV_DOWN:
				life->status_stale = true;
				ev.kind = PX_EV_PEER_DOWN;
				break;
			case PAXOS_PEER_EV_PREVOTE_REPLY:
				remember(life, peer, pe.u.prevote_reply.refusal, pe.u.prevote_reply.promised, 0);
				ev.kind = PX_EV_PREVOTE_REPLY;
				ev.u.prevote_reply = &pe.u.prevote_reply;
				break;
			case PAXOS_PEER_EV_PROMISE:
				remember(life, peer, pe.u.promise.refusal, pe.u.promise.promised,
						 pe.u.promise.last);
				ev.kind = PX_EV_PROMISE;
				ev.u.promise = &pe.u.promise;
				break;
			case PAXOS_PEER_EV_ACCEPTED:
				/* below its first slot there may be a gap */
				remember(life, peer, pe.u.accepted.refusal, pe.u.accepted.promised,
						 pe.u.accepted.next > pe.u.accepted.first ? pe.u.accepted.next - 1 : 0);
				ev.kind = PX_EV_ACCEPTED;
				ev.u.accepted = &pe.u.accepted;
				break;
			case PAXOS_PEER_EV_LOOKED:
				if (!peer->look.known)
					life->status_stale = true;
				peer->look = pe.u.look;
				continue;
			case PAXOS_PEER_EV_COMPARED:
				peer->divergence.node = peer->node;
				paxos_divergence_note(&peer->divergence, &pe.u.compared);
				continue;
			case PAXOS_PEER_EV_HANDOVER_REPLY:
			case PAXOS_PEER_EV_FORWARD_REPLY:
			case PAXOS_PEER_EV_MAIL:
				continue;
		}
		paxos_step(life, &ev);
	}
}

/* The forwarding connection may be aimed elsewhere by any step. */
void
paxos_take_forward_events(PaxosLife *life)
{
	PaxosPeerEvent pe;

	while (life->forward != NULL && paxos_peer_next(life->forward, &pe, life->now))
	{
		if (pe.kind != PAXOS_PEER_EV_FORWARD_REPLY)
		{
			life->status_stale = true; /* it came up, or went down */
			continue;
		}
		pe.u.forward_reply.promised = paxos_acceptor_look().promised;
		paxos_step(life, &(px_event){.kind = PX_EV_FORWARD_REPLY,
									 .node = life->forward->node,
									 .u.forward_reply = &pe.u.forward_reply});
	}
}

/*
 * Who this node is, has it changed?  False when the life must end.  The
 * generation is read without the lock: a change is seen in this pass or the
 * next.
 */
static bool
check_identity(PaxosLife *life, const px_acceptor *acceptor)
{
	PaxosMembership membership;
	px_config config;
	bool same;

	/*
	 * Removed: a leader stays until the others have recorded that (the core says
	 * when), everybody else goes at once.  Told by another member, this node may
	 * not have the configuration that says so.
	 */
	if (life->removed && life->role < PX_RECOVERING)
	{
		paxos_in_life = false;
		paxos_node_mark_removed();
		(void) paxos_look_up_membership();
		return false;
	}
	if (px_acceptor_config_due(acceptor))
	{
		bool in_life_before = paxos_in_life;

		paxos_in_life = false;
		paxos_acceptor_settle_configuration();
		paxos_in_life = in_life_before;
		(void) paxos_look_up_membership();
	}
	else if (acceptor->config.slot > life->config.slot)
		(void) paxos_look_up_membership(); /* a snapshot has brought it */
	if (*(volatile uint64 *) &paxos_shared->identity_generation == life->identity_generation)
		return true;

	LWLockAcquire(paxos_identity_lock, LW_SHARED);
	life->identity_generation = paxos_shared->identity_generation;
	membership = paxos_shared->membership;
	config = paxos_shared->config;
	same = paxos_shared->node_id == life->self &&
		   memcmp(&paxos_shared->cluster_id, &life->cluster_id, UUID_LEN) == 0;
	LWLockRelease(paxos_identity_lock);

	if (!same || (membership != PAXOS_MEMBER && membership != PAXOS_REMOVED))
		return false;
	if (config.slot > life->config.slot)
	{
		life->config = config;
		life->may_vote = px_config_is_voter(&config, life->self);
		paxos_load_peers(life);
		paxos_step(life, &(px_event){.kind = PX_EV_CONFIG, .u.config = &life->config});
	}
	return true;
}

/*
 * What the own acceptor and learner are at now, if the core does not know.
 * False when the life must end.
 */
bool
paxos_check_local(PaxosLife *life)
{
	px_acceptor acceptor = paxos_acceptor_look();
	px_local local;
	px_origin origin;
	bool busy;
	PaxosLearnerState learner = paxos_look_for_learner();

	if (!check_identity(life, &acceptor))
		return false;

	memset(&local, 0, sizeof(local));
	local.promised = acceptor.promised;
	local.chosen = px_acceptor_settled(&acceptor);
	local.config = acceptor.config.slot;
	local.truncated = acceptor.truncated;
	local.leader = acceptor.open ? acceptor.promised : 0;
	local.heard_at = acceptor.heard_at;
	local.lost_at = acceptor.lost_at;
	if (acceptor.promised == 0 && life->may_vote)
	{
		/* A cluster just formed: no leader is waited for, where there has been none. */
		if (life->unled_at == 0)
			life->unled_at = paxos_now_us();
		local.lost_at = life->unled_at;
	}
	local.leased_until = acceptor.lease_ballot != 0 ? acceptor.lease_until : 0;
	local.handover = acceptor.handover;
	local.read.incarnation = acceptor.read.incarnation;
	local.read.seq = acceptor.read.seq;
	local.read.index = acceptor.read.index;

	LWLockAcquire(paxos_learner_lock, LW_SHARED);
	local.applied = paxos_shared->applied;
	local.log_time_us = paxos_shared->log_time_us;
	local.gaps_seen = paxos_shared->gaps_seen;
	local.stuck = paxos_shared->stuck || learner != PAXOS_LEARNER_WORKS;
	origin = px_origins_get(&paxos_shared->origins, life->self);
	if (paxos_shared->own_chosen.incarnation == origin.incarnation)
		origin.last = Max(origin.last, paxos_shared->own_chosen.last);
	LWLockRelease(paxos_learner_lock);
	local.own_incarnation = origin.incarnation;
	local.own_last = origin.last;

	if (px_proposer_foreign(life->core, origin.incarnation, origin.last))
	{
		StartTransactionCommand();
		paxos_identity_doubt(
			psprintf("the log has batches of this node in incarnation " UINT64_FORMAT
					 ", but its own tables have incarnation " UINT64_FORMAT
					 ": the tables are outdated, or another server runs as this node",
					 origin.incarnation, life->incarnation - 1));
		CommitTransactionCommand();
		return false;
	}

	/*
	 * A leader that is removed, or loses its vote, is told by the core when to go.  Where
	 * nobody applies no session would hear what became of its writes: such a node does not
	 * stand, and a leader makes room as one that is stuck does.
	 */
	local.may_vote =
		(life->may_vote && learner != PAXOS_LEARNER_GONE) || life->role >= PX_RECOVERING;

	/*
	 * A leader is being heard right now: its Accept is being flushed.  Without
	 * this a disk that takes a second would make every follower stand.  The
	 * core needs to know it to a heartbeat, not in every pass.
	 */
	busy = pg_atomic_read_u64(&paxos_shared->accept_busy_since_us) != 0;
	if (busy)
	{
		px_usec now = paxos_now_us();

		if (local.heard_at < life->local.heard_at)
			local.heard_at = life->local.heard_at;
		if (now - Min(now, local.heard_at) > (px_usec) paxos_heartbeat_interval_ms * 1000)
			local.heard_at = now;
	}

	if (life->local_told && memcmp(&local, &life->local, sizeof(local)) == 0)
		return true;
	life->local = local;
	life->local_told = true;
	paxos_step(life, &(px_event){.kind = PX_EV_LOCAL, .u.local = &life->local});
	return true;
}

void
paxos_take_forwarded(PaxosLife *life)
{
	MemoryContext caller = MemoryContextSwitchTo(life->pass_context);
	px_forward forward;
	bool any = false;

	/* as many as there may be at most: others must get their turn, too */
	for (int i = 0; i < PX_MAX_INTAKE && paxos_queue_take_forward(&forward); i++)
	{
		paxos_step(life,
				   &(px_event){.kind = PX_EV_FORWARD, .node = forward.from, .u.forward = &forward});
		any = true;
	}
	MemoryContextSwitchTo(caller);
	if (any)
		MemoryContextReset(life->pass_context);
}
