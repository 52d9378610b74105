/*
 * t_early.c
 *	  Early learning (protocol.md § 4.1): when a leader allows it, how an acceptor counts votes, and
 *	  what reads and row locks wait for.
 */
#include "px_lock_appoint.h"
#include "solo.h"

#define B(round, node) px_ballot_make(round, node)
#define NEAR_US 2000
#define FAR_US 20000

/* ---- the leader, node 1; its no-op is slot 1 ---- */

static void
all_answer(solo *s)
{
	for (int i = 0; i < s->config.n_members; i++)
		solo_accepted(s, s->config.members[i].node, s->view.proposed + 1);
}

static solo *
leader(int n_voters, px_usec near_us)
{
	solo *s = solo_new(n_voters);

	s->params.early = true;
	s->params.near_us = near_us;
	s->params.thrifty = true;
	s->params.tell_delay_us = 5000;
	solo_start(s);
	solo_lead(s);
	for (int i = 0; i < n_voters; i++)
	{
		if (!s->view.peers[i].open)
			solo_promise(s, s->config.members[i].node, NULL, 0, 0);
	}
	solo_tick(s, s->params.heartbeat_us);
	all_answer(s);
	return s;
}

static const px_accept *
sent_to(const solo *s, px_node node)
{
	return &solo_must(s, PX_DO_SEND_ACCEPT, node, 0)->u.accept;
}

/* So many heartbeats, which the nodes from 'first_far' on answer late. */
static void
heartbeats(solo *s, int n, px_node first_far)
{
	while (n-- > 0)
	{
		solo_tick(s, s->params.heartbeat_us);
		for (px_node node = 1; node <= s->config.n_members; node++)
		{
			if (node == first_far)
				s->now += FAR_US;
			solo_accepted(s, node, s->view.proposed + 1);
		}
	}
}

static void
three_voters(void)
{
	solo *s = leader(3, 0);

	solo_forward(s, 3, 1, true, 1, 1);
	is(sent_to(s, 3)->early.upto, 2, "a distant origin may learn its slot early");
	is(sent_to(s, 3)->early.leader_vote, 1, "the Accept is not the leader's vote for it");
	is(sent_to(s, 2)->early.vote_to, 0, "with three voters, nobody sends a vote directly");
	solo_accepted(s, 1, 3);
	is(sent_to(s, 3)->early.leader_vote, 2, "the answer of the leader's acceptor is passed on");
	is(solo_count(s, PX_DO_SEND_ACCEPT, 0), 1, "to the origin alone");
	solo_tick(s, 1);
	is(solo_count(s, PX_DO_SEND_ACCEPT, 0), 0, "and once");
	solo_accepted(s, 3, 3);
	ok(sent_to(s, 3)->chosen == 2 && sent_to(s, 3)->early.upto == 0,
	   "the origin is still told that the slot is chosen");

	solo_batch(s, "x");
	is(sent_to(s, 2)->early.upto, 0, "the leader's own writes are not learned early");
	solo_tick(s, s->params.heartbeat_us);
	all_answer(s);
	solo_configure(s, 1, 0, true, "1 2");
	ok(sent_to(s, 3)->n_values == 1 && sent_to(s, 3)->early.upto == 0, "nor is a configuration");
	solo_free(s);

	s = leader(3, 0);
	px_proposer_allow_early(s->p, false);
	solo_forward(s, 3, 1, true, 1, 1);
	is(sent_to(s, 3)->early.upto, 0, "nor anything while it is not allowed");
	solo_free(s);
}

static void
five_voters(void)
{
	solo *s = leader(5, 0);

	solo_forward(s, 4, 1, true, 1, 1);
	ok(sent_to(s, 2)->early.vote_to == 1 << 3 && sent_to(s, 3)->early.vote_to == 1 << 3 &&
		   sent_to(s, 5)->early.vote_to == 1 << 3,
	   "with five voters, all others are asked at once to send the origin their votes");
	ok(sent_to(s, 1)->early.vote_to == 0 && sent_to(s, 4)->early.vote_to == 0,
	   "but not the leader's acceptor, or the origin itself");
	solo_free(s);
}

/* Does a write of node 3 cost an additional message? */
static bool
passes_vote_on(solo *s, uint64_t sequence)
{
	bool does;

	solo_forward(s, 3, 1, true, sequence, 1);
	solo_accepted(s, 1, s->view.proposed + 1);
	does = solo_count(s, PX_DO_SEND_ACCEPT, 3) > 0;
	solo_tick(s, s->params.heartbeat_us);
	all_answer(s);
	return does;
}

static void
distance(void)
{
	solo *s = leader(3, NEAR_US);

	heartbeats(s, 6, 0);
	ok(!passes_vote_on(s, 1), "near members get no additional message");
	heartbeats(s, 2, 2);
	ok(!passes_vote_on(s, 2), "a few slow answers are no distance");
	heartbeats(s, 6, 1);
	ok(!passes_vote_on(s, 3), "nor is slowness that the leader's acceptor shares");
	heartbeats(s, 6, 3);
	ok(!passes_vote_on(s, 4), "a distant origin gains nothing if a majority is near the leader");
	heartbeats(s, 6, 2);
	ok(passes_vote_on(s, 5), "it does if the majority is distant, too");
	ok(!passes_vote_on(s, 6), "one fast answer ends that");
	solo_free(s);
}

static void
ask_for_read(solo *s, px_node from)
{
	px_forward m = {.from = from, .incarnation = 1, .read_seq = 1};
	px_event ev = {.kind = PX_EV_FORWARD, .u.forward = &m};

	solo_step(s, &ev);
}

static void
reads(void)
{
	solo *s = leader(3, 0);

	solo_forward(s, 3, 1, true, 1, 1);
	ok(s->up.actions[0].kind == PX_DO_PUBLISH && s->up.actions[0].u.publish.offer.index == 2,
	   "immediate answers cover the slot before any Accept names it");
	solo_accepted(s, 1, 3);
	ask_for_read(s, 2);
	solo_accepted(s, 1, 3);
	ok(sent_to(s, 2)->read.index == 2 && sent_to(s, 2)->early.leader_vote == 2,
	   "so does an answer in the stream, which brings the vote that the reader needs");
	solo_free(s);

	s = leader(3, 0);
	solo_forward(s, 3, 1, true, 1, 1);
	solo_event(s, PX_EV_READ, 0);
	solo_accepted(s, 1, 3);
	solo_accepted(s, 2, 2);
	is(solo_count(s, PX_DO_READ_DONE, 0), 0, "the leader's sessions get no index that may be lost");
	solo_accepted(s, 3, 3);
	is(solo_must(s, PX_DO_READ_DONE, 0, 0)->u.read.index, 2, "they get it when it is chosen");
	solo_free(s);
}

/* ---- the acceptor of node 2; the leader is node 1 ---- */

static px_acceptor a;
static px_accepted reply;

static void
promise(px_ballot ballot)
{
	px_prepare m = {.from = px_ballot_node(ballot), .ballot = ballot, .stream = 1};
	px_acceptor_todo todo;
	px_promise answer;

	px_acceptor_prepare(&a, &m, 1, 0, &todo, &answer);
}

static px_config
voters(int n, px_slot slot)
{
	px_config config = {.slot = slot, .n_members = (uint8_t) n};

	for (int i = 0; i < n; i++)
		config.members[i] = (px_member){(px_node) (i + 1), true};
	return config;
}

static void
acceptor(px_config config)
{
	px_acceptor_init(&a, 0, 0, 0, 0, 0);
	px_acceptor_config(&a, &config, 0);
	promise(B(1, 1));
}

/* The next Accept of the stream, with n values. */
static px_accept
message(uint16_t n, px_slot upto, px_slot leader_vote)
{
	return (px_accept){.from = 1,
					   .to = 2,
					   .ballot = a.promised,
					   .stream = 1,
					   .first = a.positioned ? a.next : 1,
					   .n_values = n,
					   .early = {.upto = upto, .leader_vote = leader_vote}};
}

static px_slot
take(px_accept m)
{
	px_acceptor_todo todo;

	px_acceptor_accept(&a, &m, 1, 0, 0, 0, &todo, &reply);
	return a.chosen;
}

static px_slot
vote(px_node from, px_ballot ballot, px_slot accepted)
{
	px_acceptor_vote(&a, &(px_vote){from, ballot, accepted});
	return a.chosen;
}

static void
counting(void)
{
	px_config config = voters(3, 0);
	px_accept m;

	acceptor(config);
	is(take(message(1, 1, 0)), 0, "an acceptor's own vote is no majority");
	is(take(message(0, 1, 1)), 1, "with the leader's it is one of three");
	is(take(message(2, 2, 3)), 2, "votes count only as far as the leader allows");
	m = message(1, 4, 4);
	px_acceptor_news(&a, &m, 1);
	is(a.told_chosen, 3, "its own vote counts only when it is durable");
	m.early.config = 7;
	is(take(m), 3, "and only in the leader's configuration");

	config.members[1].voter = false;
	acceptor(config);
	is(take(message(1, 1, 1)), 0, "a non-voting member does not count itself");
	is(vote(3, B(1, 1), 1), 1, "but learns from the votes of others");

	acceptor(voters(5, 0));
	is(take(message(2, 2, 2)), 0, "two of five are no majority");
	is(vote(1, B(1, 1), 2), 0, "a vote counts once");
	is(vote(9, B(1, 1), 2), 0, "that of a stranger not at all");
	is(vote(3, B(2, 3), 2), 0, "nor that of another ballot");
	is(vote(3, B(1, 1), 1), 1, "a third vote decides the slots that it covers");
	vote(3, B(1, 1), 3);
	is(take(message(1, 3, 3)), 3, "a vote can arrive before the value");
	vote(3, B(1, 1), 4);
	promise(B(2, 1));
	is(take(message(4, 4, 4)), 3, "votes end with their ballot");

	acceptor(voters(5, 0));
	vote(3, B(1, 1), 9);
	take(message(1, 0, 0));
	config = voters(5, 1);
	config.members[2].node = 4;
	config.members[3].node = 5;
	config.members[4].node = 6;
	px_acceptor_config(&a, &config, 0);
	m = message(1, 2, 2);
	m.early.config = 1;
	is(take(m), 1, "and are not inherited by the members of the next configuration");
}

static void
sending(void)
{
	px_node to[PX_MAX_MEMBERS];
	px_vote own;
	px_accept m;

	acceptor(voters(5, 0));
	m = message(2, 2, 0);
	m.early.vote_to = 1 << 2 | 1 << 4;
	take(m);
	ok(px_acceptor_vote_for(&a, &m, &reply, &own, to) == 2 && to[0] == 3 && to[1] == 5 &&
		   own.from == 2 && own.ballot == B(1, 1) && own.accepted == 2,
	   "an acceptor votes to the members that the Accept names");
	promise(B(2, 3));
	take(m);
	is(px_acceptor_vote_for(&a, &m, &reply, &own, to), 0, "unless it has rejected the Accept");
}

static void
read_answers(void)
{
	px_accept m;

	acceptor(voters(3, 0));
	m = message(1, 1, 0);
	m.read = (px_read_answer){1, 1, 1};
	take(m);
	is(a.read.seq, 0, "an index that may never be chosen is not taken");
	m = message(0, 1, 1);
	m.read = (px_read_answer){1, 1, 1};
	take(m);
	is(a.read.seq, 1, "until it is known to be chosen");
}

static uint32_t
epoch_at(px_lock_appointer *appointer, const px_lock_view *view, px_usec now)
{
	px_lock_appointer_tick(appointer, view, 0, now);
	return appointer->epoch.number;
}

static void
lock_epochs(void)
{
	px_lock_appointer appointer;
	px_config config = {.n_members = 3, .members = {{1, true}, {2, true}, {3, true}}};
	px_lock_view view = {.leader = 1,
						 .ballot = B(1, 1),
						 .chosen = 5,
						 .pending = 5,
						 .heartbeat_us = 100,
						 .timeout_us = 1000,
						 .config = &config,
						 .n_connected = 3,
						 .connected = {1, 2, 3}};

	px_lock_appointer_begin(&appointer, &view, &(px_roster){.self = 1}, 0, 0, 1);
	is(epoch_at(&appointer, &view, 1), 1, "an epoch");
	view.n_connected = 2;
	is(epoch_at(&appointer, &view, 2), 1,
	   "the next waits for the last commands of a node that has gone");
	view.pending = 7;
	is(epoch_at(&appointer, &view, 102), 1, "and for their slots");
	view.chosen = 7;
	view.pending = 9;
	is(epoch_at(&appointer, &view, 103), 2, "but not for later ones");
}

void
run_tests(void)
{
	three_voters();
	five_voters();
	distance();
	reads();
	counting();
	sending();
	read_answers();
	lock_epochs();
}
