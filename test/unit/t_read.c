/*
 * t_read.c
 *	  The read index (protocol.md § 9).  Tests of a ⚠ sentence quote it.
 */
#include "solo.h"

#define B(round, node) px_ballot_make(round, node)

static void
want_read(solo *s)
{
	solo_event(s, PX_EV_READ, 0);
}

static const px_action *
done(const solo *s)
{
	return solo_action(s, PX_DO_READ_DONE, 0, 0);
}

static void
ask_from(solo *s, px_node from, uint64_t incarnation, uint64_t seq)
{
	px_forward m;
	px_event ev;

	memset(&m, 0, sizeof(m));
	m.from = from;
	m.incarnation = incarnation;
	m.read_seq = seq;
	memset(&ev, 0, sizeof(ev));
	ev.kind = PX_EV_FORWARD;
	ev.u.forward = &m;
	solo_step(s, &ev);
}

/* An acknowledgement of the message that was sent at 'sent_at'. */
static void
acknowledge(solo *s, px_node node, px_usec sent_at, px_slot next)
{
	const px_peer_view *peer = NULL;
	px_accepted m;
	px_event ev;

	for (int i = 0; i < s->view.n_peers; i++)
	{
		if (s->view.peers[i].node == node)
			peer = &s->view.peers[i];
	}
	memset(&m, 0, sizeof(m));
	m.ballot = s->view.ballot;
	m.promised = m.ballot;
	m.stream = peer->stream;
	m.first = peer->first != 0 ? peer->first : 1;
	m.next = next;
	m.sent_at = sent_at;
	memset(&ev, 0, sizeof(ev));
	ev.kind = PX_EV_ACCEPTED;
	ev.node = node;
	ev.u.accepted = &m;
	solo_step(s, &ev);
}

static px_usec
sent_at(const solo *s, px_node to)
{
	const px_action *a = solo_action(s, PX_DO_SEND_ACCEPT, to, 0);

	return a == NULL ? 0 : a->u.accept.sent_at;
}

/*
 * "a majority ... acknowledged a message sent after that moment".  An
 * acknowledgement of an older message proves nothing: it may have been given
 * before another leader was elected.
 */
static void
test_at_leader(void)
{
	solo *s = solo_new(3);
	px_usec old1;
	px_usec old2;
	px_usec new1;
	px_usec new2;
	px_slot next;

	solo_start(s);
	solo_lead(s);
	solo_tick(s, s->params.heartbeat_us + 1000);
	old1 = sent_at(s, 1);
	old2 = sent_at(s, 2);
	next = s->view.proposed + 1;
	want_read(s);
	ok(solo_count(s, PX_DO_READ_SENT, 0) == 1, "a read is sent at once");
	new1 = sent_at(s, 1);
	new2 = sent_at(s, 2);
	ok(new1 > old1 && new2 > old2, "with a message of its own, for none newer is under way");
	acknowledge(s, 1, old1, next);
	acknowledge(s, 2, old2, next);
	ok(done(s) == NULL, "acknowledgements of older messages confirm nothing");
	acknowledge(s, 1, new1, next);
	ok(done(s) == NULL, "nor does one new acknowledgement of three");
	acknowledge(s, 2, new2, next);
	ok(done(s) != NULL && done(s)->u.read.index == s->view.chosen && done(s)->u.read.seq == 1,
	   "a majority does");
	solo_free(s);
}

/*
 * "sessions waiting when a request is *sent* share its answer, later ones wait
 * for the next ⚠": a session that comes while an answer is under way may read
 * what was acknowledged after that answer's index was noted.
 */
static void
test_sharing(void)
{
	solo *s = solo_new(3);
	px_slot next;
	px_usec at1;
	px_usec at2;

	solo_start(s);
	solo_lead(s);
	want_read(s);
	at1 = sent_at(s, 1);
	at2 = sent_at(s, 2);
	next = s->view.proposed + 1;
	want_read(s);
	is(solo_count(s, PX_DO_READ_SENT, 0), 0, "one request is in flight at a time");
	acknowledge(s, 1, at1, next);
	acknowledge(s, 2, at2, next);
	ok(done(s) != NULL && done(s)->u.read.seq == 1, "the first is answered");
	ok(s->up.wake_at <= s->now, "and there is more to do at once");
	solo_tick(s, 0);
	ok(solo_count(s, PX_DO_READ_SENT, 0) == 1 &&
		   solo_must(s, PX_DO_READ_SENT, 0, 0)->u.read.seq == 2,
	   "the second is sent only then");
	ok(s->up.actions[0].kind == PX_DO_READ_SENT, "before any message that could bring its answer");
	ok(done(s) == NULL, "and waits for an answer of its own");
	solo_free(s);
}

/* A leader that is not ready has an index that may lie below what was told. */
static void
test_not_ready(void)
{
	solo *s = solo_new(3);
	const px_action *a;

	solo_start(s);
	solo_stand(s);
	solo_promise(s, 1, NULL, 0, 0);
	solo_promise(s, 2, NULL, 0, 0);
	is(s->view.role, PX_RECOVERING, "elected, not ready");
	ask_from(s, 2, 4, 9);
	want_read(s);
	for (int i = 0; i < 3; i++)
	{
		acknowledge(s, 1, 1, 1);
		acknowledge(s, 2, 1, 1);
	}
	ok(done(s) == NULL, "it answers no read");
	solo_accepted(s, 1, 2);
	solo_accepted(s, 2, 2);
	is(s->view.role, PX_LEADER, "ready");
	ok(solo_count(s, PX_DO_SEND_ACCEPT, 2) == 1, "what waited is confirmed at once");
	solo_accepted(s, 1, 2);
	a = solo_action(s, PX_DO_SEND_ACCEPT, 2, 0);
	ok(a != NULL && a->u.accept.read.incarnation == 4 && a->u.accept.read.seq == 9 &&
		   a->u.accept.read.index == 1,
	   "the follower's read, in its next Accept");
	solo_accepted(s, 2, 2);
	ok(done(s) != NULL && done(s)->u.read.index == 1, "the own read");
	solo_free(s);
}

static void
test_for_follower(void)
{
	solo *s = solo_new(3);
	const px_action *a;
	px_slot index;

	solo_start(s);
	solo_lead(s);
	index = s->view.chosen;
	ask_from(s, 3, 2, 5);
	solo_batch(s, "x");
	solo_accepted(s, 1, index + 2);
	solo_accepted(s, 2, index + 2);
	solo_promise(s, 3, NULL, 0, index + 1);
	a = solo_action(s, PX_DO_SEND_ACCEPT, 3, 0);
	ok(a != NULL && a->u.accept.read.seq == 5 && a->u.accept.read.index == index,
	   "a follower is answered with the index noted when it asked");
	solo_tick(s, s->params.heartbeat_us + 1000);
	a = solo_action(s, PX_DO_SEND_ACCEPT, 3, 0);
	ok(a != NULL && a->u.accept.read.seq == 5, "every later Accept repeats it");
	a = solo_action(s, PX_DO_SEND_ACCEPT, 2, 0);
	ok(a != NULL && a->u.accept.read.seq == 0, "to that member alone");
	ask_from(s, 3, 2, 5);
	a = solo_action(s, PX_DO_SEND_ACCEPT, 3, 0);
	ok(a != NULL && a->u.accept.read.seq == 5 && a->u.accept.read.index == index,
	   "asked again under the same number it answers again");
	solo_free(s);
}

/* The number of the request that the last step answered to this member; 0: none. */
static uint64_t
answered(const solo *s, px_node to)
{
	const px_action *a = solo_action(s, PX_DO_SEND_ACCEPT, to, 0);

	return a == NULL ? 0 : a->u.accept.read.seq;
}

/* It leads, and every member has answered all that it was sent. */
static void
lead_idly(solo *s)
{
	solo_start(s);
	solo_lead(s);
	for (int i = 0; i < s->view.n_peers; i++)
	{
		if (!s->view.peers[i].open)
			solo_promise(s, s->view.peers[i].node, NULL, 0, 0);
	}
	solo_tick(s, s->params.heartbeat_us + 1000);
	for (int i = 0; i < s->view.n_peers; i++)
		solo_accepted(s, s->view.peers[i].node, s->view.proposed + 1);
}

/* "A voter that asks is one of that majority". */
static void
test_asker_confirms(void)
{
	solo *s = solo_new(3);

	s->params.thrifty = true;
	lead_idly(s);
	ask_from(s, 3, 1, 7);
	ok(sent_at(s, 1) != 0 && solo_count(s, PX_DO_SEND_ACCEPT, 0) == 1,
	   "of three voters the leader asks its own acceptor alone");
	solo_accepted(s, 1, 2);
	is(answered(s, 3), 7, "and answers without a round trip to another node");
	solo_batch(s, "x");
	ask_from(s, 3, 1, 8);
	ok(sent_at(s, 2) != 0, "it asks the others while its own acceptor is busy");
	solo_accepted(s, 3, 3);
	ok(answered(s, 3) != 8, "the asker does not count twice");
	solo_accepted(s, 2, 3);
	is(answered(s, 3), 8, "any other voter completes the majority");
	want_read(s);
	solo_accepted(s, 2, 3);
	ok(done(s) == NULL, "the leader does not count for its own read by asking");
	solo_accepted(s, 3, 3);
	ok(done(s) != NULL, "that takes two acknowledgements");
	solo_free(s);

	s = solo_new(5);
	s->params.thrifty = true;
	lead_idly(s);
	ask_from(s, 3, 1, 7);
	solo_accepted(s, 1, 2);
	is(answered(s, 3), 0, "leader and asker are no majority of five");
	solo_accepted(s, 5, 2);
	is(answered(s, 3), 7, "with a third voter they are");
	solo_free(s);

	s = solo_new(4);
	s->params.thrifty = true;
	s->config.members[3].voter = false;
	lead_idly(s);
	ask_from(s, 4, 1, 7);
	solo_accepted(s, 1, 2);
	is(answered(s, 4), 0, "an asker without a vote confirms nothing");
	solo_accepted(s, 2, 2);
	is(answered(s, 4), 7, "it needs a majority of the voters");
	solo_free(s);
}

/* "its acceptor takes the answer only in the open stream of the ballot it has promised ⚠" */
static void
test_answer_of_deposed_leader(void)
{
	px_prepare old = {.from = 1, .ballot = B(1, 1), .stream = 1};
	px_prepare newer = {.from = 2, .ballot = B(2, 2), .stream = 1};
	px_accept m = {.from = 1, .ballot = old.ballot, .stream = 1, .first = 1};
	px_acceptor a;
	px_acceptor_todo todo;
	px_promise promise;
	px_accepted accepted;

	px_acceptor_init(&a, 0, 0, 0, 0, 1);
	px_acceptor_prepare(&a, &old, 1, 2, &todo, &promise);
	m.read = (px_read_answer){.incarnation = 1, .seq = 1};
	px_acceptor_accept(&a, &m, 1, 3, 0, 0, &todo, &accepted);
	is(a.read.seq, 1, "an acceptor takes its leader's answer");
	px_acceptor_prepare(&a, &newer, 2, 4, &todo, &promise);
	m.read.seq = 2;
	px_acceptor_news(&a, &m, 1);
	px_acceptor_accept(&a, &m, 1, 5, 0, 0, &todo, &accepted);
	is(a.read.seq, 1, "but not after it has promised another");
}

/* The asker's side. */
static void
test_at_follower(void)
{
	solo *s = solo_new(3);
	const px_action *a;

	solo_start(s);
	want_read(s);
	is(solo_count(s, PX_DO_READ_SENT, 0), 0, "without a leader a read is not sent");
	s->local.leader = B(1, 2);
	s->local.promised = B(1, 2);
	s->local.heard_at = s->now;
	solo_local(s);
	a = solo_action(s, PX_DO_SEND_FORWARD, 2, 0);
	ok(a != NULL && a->u.fwd.forward.read_seq == 1 && solo_count(s, PX_DO_READ_SENT, 0) == 1,
	   "with one it is");
	s->local.heard_at = ++s->now;
	solo_local(s);
	solo_tick(s, 1000);
	is(solo_count(s, PX_DO_SEND_FORWARD, 0), 0, "once");
	s->local.read.incarnation = 7;
	s->local.read.seq = 1;
	s->local.read.index = 3;
	solo_local(s);
	ok(done(s) == NULL, "an answer to another life is not ours");
	solo_tick(s, 4 * s->params.heartbeat_us);
	a = solo_action(s, PX_DO_SEND_FORWARD, 2, 0);
	ok(a != NULL && a->u.fwd.forward.read_seq == 1 && solo_count(s, PX_DO_READ_SENT, 0) == 0,
	   "unanswered it is repeated under the same number");
	s->local.leader = B(2, 3);
	s->local.promised = B(2, 3);
	solo_local(s);
	a = solo_action(s, PX_DO_SEND_FORWARD, 3, 0);
	ok(a != NULL && a->u.fwd.forward.read_seq == 1, "and sent to a new leader");
	s->local.read.incarnation = 1;
	s->local.read.seq = 1;
	s->local.read.index = 12;
	solo_local(s);
	ok(done(s) != NULL && done(s)->u.read.index == 12, "the answer is passed on");
	solo_local(s);
	ok(done(s) == NULL, "once");
	solo_free(s);
}

/* A leader of a majority that is gone confirms nothing. */
static void
test_deposed(void)
{
	solo *s = solo_new(3);

	solo_start(s);
	solo_lead(s);
	want_read(s);
	solo_accepted_refused(s, 2, PX_REFUSED_BALLOT, B(9, 2));
	ok(done(s) == NULL && s->view.role == PX_FOLLOWER, "deposed, it answers nothing");
	solo_free(s);

	s = solo_new(3);
	solo_start(s);
	solo_lead(s);
	want_read(s);
	for (int i = 0; i < 30; i++)
	{
		solo_tick(s, s->params.heartbeat_us);
		if (done(s) != NULL)
			break;
		if (s->view.role == PX_LEADER)
			solo_accepted(s, 1, s->view.proposed + 1);
	}
	ok(done(s) == NULL, "cut off, neither");
	solo_free(s);
}

static px_read_offer
offer_of(const solo *s)
{
	return solo_must(s, PX_DO_PUBLISH, 0, 0)->u.publish.offer;
}

static bool
at_once(const px_read_offer *offer, px_ballot promised, px_node from, px_slot chosen)
{
	px_forward m = {.from = from, .incarnation = 4, .read_seq = 9, .chosen = chosen};
	px_forward_reply reply = {.leads = true};
	bool answered = px_read_at_once(offer, promised, &m, &reply);

	ok(answered ? reply.read.incarnation == 4 && reply.read.seq == 9 &&
					  reply.read.index == offer->index && reply.unless_above == offer->ballot
				: reply.read.seq == 0,
	   "the reply says what was answered");
	return answered;
}

/* "neither acceptor has promised a higher ballot": the leader's side. */
static void
test_answer_at_once(void)
{
	solo *s = solo_new(4);
	px_read_offer offer;

	s->config.members[1].voter = false;
	solo_start(s);
	solo_stand(s);
	solo_promise(s, 1, NULL, 0, 0);
	solo_promise(s, 3, NULL, 0, 0);
	offer = offer_of(s);
	ok(!at_once(&offer, s->view.ballot, 3, 99) && !at_once(&offer, 0, 3, 99),
	   "a leader that is not ready offers nothing");
	solo_accepted(s, 1, 2);
	solo_accepted(s, 3, 2);
	offer = offer_of(s);
	ok(at_once(&offer, offer.ballot, 3, 1) && at_once(&offer, offer.ballot, 4, 1),
	   "each of two other voters makes a majority with the leader");
	ok(!at_once(&offer, offer.ballot, 2, 1), "a learner does not");
	ok(!at_once(&offer, B(9, 3), 4, 1), "nor a leader whose acceptor has promised another");
	ok(!at_once(&offer, 0, 4, 1), "or may not vote");
	ok(!at_once(&offer, offer.ballot, 3, 0), "who lacks slots gets them, the long way");
	solo_event(s, PX_EV_TRANSFER, 3);
	is(offer_of(s).ballot, 0, "a hand-over withdraws the offer");
	solo_free(s);

	s = solo_new(5);
	solo_start(s);
	solo_lead(s);
	offer = offer_of(s);
	ok(!at_once(&offer, offer.ballot, 2, 1), "two of five are too few");
	solo_free(s);
}

static bool
takes(solo *s, uint64_t incarnation, uint64_t seq, px_ballot unless_above, px_ballot promised)
{
	px_forward_reply m = {true, {incarnation, seq, 12}, unless_above, promised};
	px_event ev = {.kind = PX_EV_FORWARD_REPLY, .node = 2, .u.forward_reply = &m};

	solo_step(s, &ev);
	return done(s) != NULL && done(s)->u.read.index == 12;
}

/* The same, the asker's side. */
static void
test_take_at_once(void)
{
	solo *s = solo_new(3);

	solo_start(s);
	s->local.leader = s->local.promised = B(1, 2);
	s->local.heard_at = s->now;
	s->local.chosen = 7;
	solo_local(s);
	want_read(s);
	is(solo_must(s, PX_DO_SEND_FORWARD, 2, 0)->u.fwd.forward.chosen, 7,
	   "a request says what is known");
	ok(!takes(s, 1, 1, B(1, 2), B(2, 3)),
	   "who has promised a higher ballot does not take the answer");
	ok(!takes(s, 7, 1, B(1, 2), B(1, 2)), "nor one to another life");
	ok(takes(s, 1, 1, B(1, 2), B(1, 2)), "otherwise it does");
	ok(!takes(s, 1, 1, B(1, 2), B(1, 2)), "once");
	want_read(s);
	ok(!takes(s, 1, 1, B(1, 2), B(1, 2)), "an earlier answer is none to the next request");
	s->local.may_vote = false;
	solo_local(s);
	ok(!takes(s, 1, 2, B(1, 2), B(1, 2)), "who may not vote confirms nothing");
	ok(takes(s, 1, 2, 0, B(2, 3)),
	   "an answer under the lease of release 1.2 needs no confirmation");
	solo_free(s);
}

void
run_tests(void)
{
	test_answer_at_once();
	test_take_at_once();
	test_at_leader();
	test_sharing();
	test_not_ready();
	test_for_follower();
	test_asker_confirms();
	test_answer_of_deposed_leader();
	test_at_follower();
	test_deposed();
}
