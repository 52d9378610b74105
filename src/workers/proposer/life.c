/*
 * life.c
 *	  One life of the proposer (proposer/proposer.c): its connections to the members, and each event's
 *	  way through the core, whose actions are carried out in their order.
 *
 * What to send and when is the core's business, how it travels is proposer/message.c's.
 *
 * State: the life, which proposer/proposer.c begins and ends.
 */
#include "postgres.h"

#include "access/xact.h"
#include "pgstat.h"
#include "storage/lwlock.h"
#include "utils/snapmgr.h"
#include "utils/timestamp.h"

#include "acceptor/configuration.h"
#include "acceptor/node.h"
#include "acceptor/transition.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "core/px_trace.h"
#include "proposer/configure.h"
#include "proposer/life.h"
#include "proposer/message.h"
#include "proposer/peer.h"
#include "session/queue.h"

volatile sig_atomic_t paxos_in_life = false;

PaxosMembership
paxos_look_up_membership(void)
{
	PaxosMembership membership;
	bool in_life_before = paxos_in_life;

	/* it may wait for a lock, and SIGTERM must not wait for that */
	paxos_in_life = false;
	SetCurrentStatementStartTimestamp();
	StartTransactionCommand();
	PushActiveSnapshot(GetTransactionSnapshot());
	membership = paxos_node_load();
	PopActiveSnapshot();
	CommitTransactionCommand();
	paxos_in_life = in_life_before;
	return membership;
}

/* A node that leads aims its forwarding connection nowhere else, so it would go on calling a predecessor that has been removed. */
static void
drop_forward_to_stranger(PaxosLife *life)
{
	if (life->forward == NULL || life->forward->node == life->leader ||
		paxos_find_peer(life, life->forward->node) != NULL)
		return;
	paxos_peer_destroy(life->forward);
	life->forward = NULL;
	paxos_peer_sockets_generation++;
}

/*
 * Connections to the members as they are now; those that stay are kept unless
 * their address changed.
 */
void
paxos_load_peers(PaxosLife *life)
{
	MemoryContext caller;
	List *members;
	ListCell *lc;
	PaxosPeer *old[PX_MAX_MEMBERS];
	int n_old = life->n_peers;

	memcpy(old, life->peers, sizeof(old));
	life->n_peers = 0;

	SetCurrentStatementStartTimestamp();
	StartTransactionCommand();
	PushActiveSnapshot(GetTransactionSnapshot());
	members = paxos_node_members();
	caller = MemoryContextSwitchTo(life->context);
	foreach (lc, members)
	{
		PaxosMember *member = lfirst(lc);
		PaxosPeer *peer = NULL;

		if (life->n_peers == PX_MAX_MEMBERS)
			break;
		for (int i = 0; i < n_old; i++)
		{
			if (old[i] != NULL && old[i]->node == member->node &&
				strcmp(old[i]->conninfo, member->conninfo) == 0)
			{
				peer = old[i];
				old[i] = NULL;
			}
		}
		if (peer == NULL)
			peer = paxos_peer_create(member->node, member->conninfo, false, life->now);
		if (member->node == life->self)
			paxos_peer_own_address(member->conninfo);
		life->members[life->n_peers] = *member;
		life->peers[life->n_peers++] = peer;
	}
	life->n_members = life->n_peers;
	MemoryContextSwitchTo(caller);
	PopActiveSnapshot();
	CommitTransactionCommand();

	for (int i = 0; i < n_old; i++)
	{
		if (old[i] != NULL)
			paxos_peer_destroy(old[i]);
	}
	drop_forward_to_stranger(life);
	paxos_peer_sockets_generation++;
	life->status_stale = true;
}

PaxosPeer *
paxos_find_peer(PaxosLife *life, px_node node)
{
	for (int i = 0; i < life->n_peers; i++)
	{
		if (life->peers[i]->node == node)
			return life->peers[i];
	}
	return NULL;
}

/* ---- actions ---- */

/* Forwarding goes to 'leader' from now on. */
static void
aim_forward(PaxosLife *life, px_node leader)
{
	PaxosPeer *peer = paxos_find_peer(life, leader);
	MemoryContext caller;

	if (leader == life->self || peer == NULL)
		return;
	if (life->forward != NULL && life->forward->node == leader &&
		strcmp(life->forward->conninfo, peer->conninfo) == 0)
	{
		/* a leader was just heard of: no need to sit out a back-off */
		paxos_peer_hurry(life->forward, life->now);
		return;
	}
	if (life->forward != NULL)
		paxos_peer_destroy(life->forward);
	caller = MemoryContextSwitchTo(life->context);
	life->forward = paxos_peer_create(leader, peer->conninfo, true, life->now);
	MemoryContextSwitchTo(caller);
	paxos_peer_sockets_generation++;
}

/* This leader has had its slots decided up to 'chosen'. */
static void
count_decisions(PaxosLife *life, px_slot chosen)
{
	pg_atomic_fetch_add_u64(&paxos_shared->n_chosen, chosen - life->chosen);
	for (px_slot s = life->chosen + 1; s <= Min(chosen, life->counted_proposed); s++)
		paxos_histogram_add(&paxos_shared->decide_us,
							life->now - life->proposed_at[s % PX_MAX_WINDOW]);
}

static void
do_publish(PaxosLife *life, const px_action *a)
{
	bool role_changed = life->role != a->u.publish.role || life->ready != a->u.publish.ready;
	bool leader_changed = life->leader != a->u.publish.leader;
	bool learned =
		life->ballot != a->u.publish.ballot || life->chosen != a->u.publish.chosen || role_changed;

	if (a->u.publish.role >= PX_RECOVERING && life->role >= PX_RECOVERING &&
		life->ballot == a->u.publish.ballot && a->u.publish.chosen > life->chosen)
		count_decisions(life, a->u.publish.chosen);
	if (life->ballot != a->u.publish.ballot)
		life->counted_proposed = a->u.publish.chosen;

	if (a->u.publish.ready != life->ready)
		ereport(LOG,
				(errmsg(a->u.publish.ready ? "paxos: this node, %u, leads the cluster"
										   : "paxos: this node, %u, no longer leads the cluster",
						life->self)));
	if (role_changed || leader_changed)
	{
		if (paxos_trace_level >= PAXOS_TRACE_ROLES && life->role != a->u.publish.role)
		{
			char ballot[PX_TRACE_BYTES];

			ereport(LOG, (errmsg("paxos: node %u, ballot %s, is %s, leader %u%s%s", life->self,
								 px_trace_ballot(ballot, sizeof(ballot), a->u.publish.ballot),
								 px_role_name(a->u.publish.role), a->u.publish.leader,
								 px_proposer_reason(life->core)[0] ? ": " : "",
								 px_proposer_reason(life->core))));
		}
		pgstat_report_activity(STATE_RUNNING, px_role_name(a->u.publish.role));
	}

	/*
	 * Leadership ended, and not by a hand-over, which withdraws it: what is left
	 * of it is the lease that each acceptor granted with the last Accept, and
	 * they would refuse everybody else until it runs out.  The end of the stream
	 * ends it (protocol.md § 3.1).  Seen when two nodes stood at once and each
	 * spoilt the other's ballot: a second without service.
	 */
	if ((life->role == PX_RECOVERING || life->role == PX_LEADER) &&
		a->u.publish.role < PX_RECOVERING)
	{
		for (int i = 0; i < life->n_peers; i++)
			paxos_peer_renew(life->peers[i], life->now);
	}

	life->role = a->u.publish.role;
	life->ballot = a->u.publish.ballot;
	life->leader = a->u.publish.leader;
	life->chosen = a->u.publish.chosen;
	life->ready = a->u.publish.ready;
	life->removed = a->u.publish.removed;

	LWLockAcquire(paxos_proposer_lock, LW_EXCLUSIVE);
	paxos_shared->role = life->role;
	paxos_shared->ballot = life->ballot;
	paxos_shared->leader = life->leader;
	paxos_shared->leader_chosen = life->chosen;
	paxos_shared->read_offer = a->u.publish.offer;
	paxos_shared->ready = life->ready;
	LWLockRelease(paxos_proposer_lock);

	/* Only a ballot that streams values can know what this node's acceptor
	 * received in it to be chosen. */
	if (life->role >= PX_RECOVERING && learned)
		paxos_acceptor_learn(life->ballot, life->chosen);

	if (leader_changed)
	{
		aim_forward(life, life->leader);
		drop_forward_to_stranger(life);
		life->status_stale = true;
	}
	if (role_changed)
		life->status_stale = true;
}

/* Count what is proposed for the first time in this ballot. */
static void
count_proposal(PaxosLife *life, px_slot position, px_bytes value)
{
	px_value_view view;
	px_batch_view batch;
	uint32_t at = 0;
	uint64 commands = 0;

	if (position <= life->counted_proposed)
		return;
	life->counted_proposed = position;
	life->proposed_at[position % PX_MAX_WINDOW] = life->now;
	pg_atomic_fetch_add_u64(&paxos_shared->n_proposals, 1);

	/* this process made the value: its checksum needs no second look */
	if (value.len < PX_VALUE_HEADER_BYTES || value.data[1] != PX_VALUE_BATCHES)
		return;
	memset(&view, 0, sizeof(view));
	view.kind = PX_VALUE_BATCHES;
	view.parts.data = value.data + PX_VALUE_HEADER_BYTES;
	view.parts.len = value.len - PX_VALUE_HEADER_BYTES;
	while (px_value_next_batch(&view, &at, &batch))
		commands += batch.n_commands;
	paxos_histogram_add(&paxos_shared->batch_commands, commands);
}

static void
do_send_accept(PaxosLife *life, PaxosPeer *peer, const px_action *a)
{
	px_accept m = a->u.accept;
	px_bytes values[PX_MAX_WINDOW];

	PX_ASSERT(m.n_values <= PX_MAX_WINDOW);
	for (int i = 0; i < m.n_values; i++)
		values[i] = px_proposer_value(life->core, m.first + i);
	m.values = values;
	paxos_peer_send_accept(peer, &m, life->now);
	for (int i = 0; i < m.n_values; i++)
		count_proposal(life, m.first + i, values[i]);
}

static void
do_send_forward(PaxosLife *life, const px_action *a)
{
	px_forward m = a->u.fwd.forward;
	px_bytes batches[PX_MAX_OUTBOX];

	PX_ASSERT(m.n_batches <= PX_MAX_OUTBOX);
	for (int i = 0; i < m.n_batches; i++)
		batches[i] = px_proposer_batch_bytes(life->core, a->u.fwd.first_seq + i);
	m.batches = batches;
	aim_forward(life, a->to);
	if (life->forward != NULL && life->forward->node == a->to)
	{
		paxos_peer_send_forward(life->forward, &m, life->now);
		if (m.n_batches > 0)
			life->forwarded_at = life->now;
	}
}

static void
do_action(PaxosLife *life, const px_action *a)
{
	PaxosPeer *peer;

	switch (a->kind)
	{
		case PX_DO_PUBLISH:
			do_publish(life, a);
			return;
		case PX_DO_SEND_FORWARD:
			do_send_forward(life, a);
			return;
		case PX_DO_FETCH:
			LWLockAcquire(paxos_learner_lock, LW_EXCLUSIVE);
			paxos_shared->fetch_to = a->u.fetch_to;
			paxos_shared->fetch_from = a->to;
			LWLockRelease(paxos_learner_lock);
			paxos_wake_learner();
			return;
		case PX_DO_READ_SENT:
			life->read_told = false;
			paxos_queue_read_sent(a->u.read.seq);
			return;
		case PX_DO_READ_DONE:
			pg_atomic_fetch_add_u64(&paxos_shared->n_read_indexes, 1);
			paxos_queue_read_done(a->u.read.seq, a->u.read.index);
			return;
		case PX_DO_HANDOVER_USED:
			paxos_acceptor_handover_used();
			return;
		case PX_DO_CONFIGURED:
			if (paxos_trace_level >= PAXOS_TRACE_ROLES)
				ereport(
					LOG,
					(errmsg("paxos: a change of the configuration: %s, slot " UINT64_FORMAT,
							px_change_result_name(a->u.configured.result), a->u.configured.slot)));
			paxos_configure_answer(a->u.configured.request, a->u.configured.result,
								   a->u.configured.slot);
			return;
		case PX_DO_SEND_PREVOTE:
		case PX_DO_SEND_PREPARE:
		case PX_DO_SEND_ACCEPT:
		case PX_DO_SEND_HANDOVER:
		case PX_DO_RESET_PEER:
			break;
	}

	peer = paxos_find_peer(life, a->to);
	if (peer == NULL)
		return;
	switch (a->kind)
	{
		case PX_DO_SEND_PREVOTE:
			paxos_peer_send_prevote(peer, &a->u.prevote, life->now);
			break;
		case PX_DO_SEND_PREPARE:
			paxos_peer_send_prepare(peer, &a->u.prepare, life->now);
			break;
		case PX_DO_SEND_ACCEPT:
			do_send_accept(life, peer, a);
			break;
		case PX_DO_SEND_HANDOVER:
			paxos_peer_send_handover(peer, &a->u.handover, life->now);
			break;
		case PX_DO_RESET_PEER:
			paxos_peer_cut(peer, px_proposer_reason(life->core), life->now);
			break;
		default:
			break;
	}
}

/* Run one event through the core and do what it says. */
void
paxos_step(PaxosLife *life, px_event *ev)
{
	bool trace = paxos_trace_level >= PAXOS_TRACE_MESSAGES;
	char line[PX_TRACE_BYTES];

	life->now = paxos_now_us();
	ev->now = life->now;
	ev->wall_us = (uint64) (GetCurrentTimestamp() +
							(POSTGRES_EPOCH_JDATE - UNIX_EPOCH_JDATE) * USECS_PER_DAY);
	if (trace && ev->kind != PX_EV_TICK)
		ereport(LOG,
				(errmsg_internal("paxos: %s", px_trace_event(line, sizeof(line), life->self, ev)),
				 errhidestmt(true)));

	px_proposer_step(life->core, ev, &life->update);
	life->wake_at = life->update.wake_at;

	if (trace && px_proposer_reason(life->core)[0] != '\0')
		ereport(LOG, (errmsg_internal("paxos: %u: %s", life->self, px_proposer_reason(life->core)),
					  errhidestmt(true)));
	for (int i = 0; i < life->update.n_actions; i++)
	{
		if (trace)
			ereport(LOG,
					(errmsg_internal("paxos: %s", px_trace_action(line, sizeof(line), life->self,
																  &life->update.actions[i])),
					 errhidestmt(true)));
		do_action(life, &life->update.actions[i]);
	}
}

void
paxos_step_simple(PaxosLife *life, px_event_kind kind, px_node node)
{
	paxos_step(life, &(px_event){.kind = kind, .node = node});
}
