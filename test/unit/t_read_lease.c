/*
 * t_read_lease.c
 *	  Read leases (protocol.md § 9.3): the leader of node 1, and an acceptor.
 */
#include "solo.h"

#define MS UINT64_C(1000)
#define LEASE_US (200 * MS)
#define B(round, node) px_ballot_make((round), (node))

static solo *
start(bool thrifty)
{
	solo *s = solo_new(3);

	s->params.read_leases = true;
	s->params.read_lease_us = LEASE_US;
	s->params.drift_ppm = 200000;
	s->params.thrifty = thrifty;
	solo_start(s);
	return s;
}

static void
all_answer(solo *s)
{
	for (int i = 0; i < s->config.n_members; i++)
		solo_accepted(s, s->config.members[i].node, s->view.proposed + 1);
}

static solo *
leader(void)
{
	solo *s = start(false);

	solo_lead(s);
	solo_promise(s, 3, NULL, 0, 0);
	all_answer(s);
	return s;
}

static px_accept
sent_to(const solo *s, px_node node)
{
	const px_action *a = solo_action(s, PX_DO_SEND_ACCEPT, node, 0);

	return a != NULL ? a->u.accept : (px_accept){0};
}

/* Node 3 asks, and nodes 1 and 2 confirm.  Returns its grant. */
static px_grant
ask(solo *s, px_lease_wish wish)
{
	px_slot next = s->view.proposed + 1;

	solo_wish(3, wish);
	solo_accepted(s, 3, next);
	solo_accepted(s, 1, next);
	solo_accepted(s, 2, next);
	return sent_to(s, 3).grant;
}

/* A slot that a majority without node 3 accepts at once.  Is it chosen? */
static bool
write_without_3(solo *s)
{
	solo_batch(s, "w");
	solo_tick(s, 0);
	solo_accepted(s, 1, s->view.proposed + 1);
	solo_accepted(s, 2, s->view.proposed + 1);
	s->local.own_incarnation = 1;
	s->local.own_last = s->view.sequence;
	solo_local(s);
	return s->view.chosen == s->view.proposed;
}

static void
granting(void)
{
	solo *s = leader();

	solo_wish(3, PX_LEASE_IF_NEAR);
	solo_accepted(s, 3, 2);
	ok(sent_to(s, 1).leases.holders == px_holder_bit(3) && sent_to(s, 2).leases.us == LEASE_US,
	   "a member that asks is named to everybody");
	is(sent_to(s, 3).grant.us, 0, "and gets nothing yet");
	solo_accepted(s, 1, 2);
	is(sent_to(s, 3).grant.us, 0, "one acceptor of three is too few");
	solo_accepted(s, 2, 2);
	ok(sent_to(s, 3).grant.us == LEASE_US * 4 / 5 && sent_to(s, 3).grant.asked_at == s->now,
	   "a majority confirms a lease, less the drift");

	s->now += 30 * MS;
	solo_accepted(s, 3, 2);
	solo_tick(s, 21 * MS);
	is(sent_to(s, 3).grant.us / MS, LEASE_US / MS * 4 / 5 - 30,
	   "a renewal lasts no longer than the majority remembers");
	solo_accepted(s, 1, 2);
	solo_accepted(s, 2, 2);
	solo_tick(s, 51 * MS);
	is(sent_to(s, 3).grant.us, LEASE_US * 4 / 5, "nor longer than a lease from the request");
	solo_free(s);

	s = leader();
	(void) ask(s, PX_LEASE_IF_NEAR);
	solo_wish(3, PX_LEASE_NONE);
	solo_accepted(s, 3, 2);
	solo_wish(3, PX_LEASE_IF_NEAR);
	solo_accepted(s, 3, 2);
	is(sent_to(s, 3).grant.us, 0, "what was confirmed before a name was dropped does not count");
	solo_free(s);

	s = leader();
	(void) ask(s, PX_LEASE_IF_NEAR);
	solo_peer(s, 3, true);
	solo_promise(s, 3, NULL, 0, 0);
	ok(sent_to(s, 3).ballot != 0 && sent_to(s, 3).grant.us == 0,
	   "a request of an earlier stream is not granted");
	solo_free(s);
}

static void
waiting(void)
{
	solo *s = leader();

	(void) ask(s, PX_LEASE_IF_NEAR);
	solo_batch(s, "a");
	solo_accepted(s, 1, 3);
	solo_accepted(s, 2, 3);
	is(s->view.chosen, 1, "a majority is not enough");
	solo_accepted(s, 3, 3);
	is(s->view.chosen, 2, "the holder's answer completes it");

	solo_peer(s, 3, false);
	ok(!write_without_3(s), "a closed connection proves nothing");
	solo_tick(s, LEASE_US - MS);
	is(s->view.chosen, 2, "the leader waits for the whole lease");
	ok(s->up.wake_at <= s->now + 2 * MS, "and no longer");
	solo_tick(s, 2 * MS);
	is(s->view.chosen, 3, "then it goes on");
	solo_free(s);

	s = leader();
	(void) ask(s, PX_LEASE_IF_NEAR);
	solo_wish(3, PX_LEASE_NONE);
	solo_accepted(s, 3, 2);
	ok(write_without_3(s), "a lease that is returned holds up nothing");
	solo_free(s);

	s = start(true);
	solo_lead(s);
	solo_promise(s, 3, NULL, 0, 0);
	solo_wish(2, PX_LEASE_IF_NEAR);
	all_answer(s);
	(void) ask(s, PX_LEASE_IF_NEAR);
	solo_batch(s, "a");
	ok(sent_to(s, 2).n_values == 1 && sent_to(s, 3).n_values == 1, "holders get values at once");
	solo_free(s);
}

/* Writes for which node 3 takes 'late_us' longer than the others, until it is recalled.  Returns their number. */
static int
writes_until_recall(solo *s, px_usec late_us, px_usec pause_us)
{
	for (int i = 0; i < 100; i++)
	{
		(void) write_without_3(s);
		s->now += late_us;
		solo_accepted(s, 3, s->view.proposed + 1);
		if (sent_to(s, 3).grant.recall)
			return i + 1;

		/* Its heartbeats need no disk. */
		solo_tick(s, pause_us);
		solo_event(s, PX_EV_READ, 0);
		all_answer(s);
	}
	return 0;
}

static void
slow_and_distant(void)
{
	solo *s = leader();

	(void) ask(s, PX_LEASE_IF_NEAR);
	is(writes_until_recall(s, 10 * MS, 40 * MS), 0, "a holder may be late now and then");
	ok(writes_until_recall(s, 20 * MS, MS) != 0, "one that keeps commits waiting is recalled");
	solo_wish(3, PX_LEASE_NONE);
	all_answer(s);
	is(ask(s, PX_LEASE_ALWAYS).us, 0, "and gets no lease for a while");
	for (px_usec until = s->now + 41 * LEASE_US; s->now < until;)
	{
		solo_tick(s, 51 * MS);
		all_answer(s);
	}
	ok(!write_without_3(s), "but then it does");
	solo_free(s);

	s = leader();
	s->now += 20 * MS;
	is(ask(s, PX_LEASE_IF_NEAR).us, 0, "a distant member gets none");
	solo_tick(s, 51 * MS);
	ok(ask(s, PX_LEASE_ALWAYS).us != 0, "unless it insists");
	is(writes_until_recall(s, 20 * MS, MS), 0, "and then commits wait for it");
	solo_free(s);
}

static solo *
successor(px_holders holders)
{
	solo *s = start(false);

	solo_lists(2, (px_leases){holders, 100 * MS});
	solo_stand(s);
	solo_promise(s, 1, NULL, 0, 0);
	solo_promise(s, 2, NULL, 0, 0);
	solo_accepted(s, 1, 2);
	solo_accepted(s, 2, 2);
	return s;
}

static void
elections(void)
{
	solo *s = successor(px_holder_bit(3));

	is(s->view.chosen, 0, "a new leader waits for a holder that a promise lists");
	solo_promise(s, 3, NULL, 0, 0);
	is(s->view.role, PX_LEADER, "until it promises");
	solo_free(s);

	s = successor(PX_ALL_HOLDERS);
	solo_wish(2, PX_LEASE_ALWAYS);
	solo_accepted(s, 2, 2);
	solo_tick(s, 99 * MS);
	ok(s->view.chosen == 0 && s->up.wake_at == s->now + MS, "or until its lease has expired");
	is(sent_to(s, 2).leases.us, 0, "meanwhile it names nobody");
	solo_tick(s, MS);
	is(s->view.role, PX_LEADER, "then it leads");
	solo_free(s);

	s = successor(px_holder_bit(1) | px_holder_bit(2));
	is(s->view.role, PX_LEADER, "a missing member without a lease costs nothing");
	solo_free(s);
}

static void
configurations(void)
{
	solo *s = leader();

	(void) ask(s, PX_LEASE_ALWAYS);
	solo_configure(s, 1, 0, false, "1 2");
	ok(s->view.change == PX_CHANGE_DRAINING && sent_to(s, 3).grant.recall,
	   "a change of the configuration recalls the leases");
	solo_wish(3, PX_LEASE_NONE);
	solo_accepted(s, 3, 2);
	is(s->view.change, PX_CHANGE_PROPOSED, "and is proposed when they are back");
	solo_free(s);
}

/* A member that is sent more than one message's values at once. */
static void
backlog(void)
{
	static char text[PX_MAX_COMMAND_BYTES];
	solo *s = solo_new(3);

	memset(text, 'x', sizeof(text) - 1);
	s->params.read_leases = true;
	s->params.read_lease_us = LEASE_US;
	s->params.max_batch_bytes = s->params.intake_bytes = PX_MAX_BATCH_BYTES;
	s->params.max_value_bytes = PX_MAX_VALUE_BYTES;
	solo_start(s);
	solo_lead(s);
	solo_promise(s, 3, NULL, 0, 0);
	all_answer(s);
	(void) ask(s, PX_LEASE_ALWAYS);
	solo_peer(s, 3, false);
	for (int i = 0; i < 4; i++)
		solo_batch(s, text);
	solo_peer(s, 3, true);
	solo_promise(s, 3, NULL, 0, 0);
	solo_accepted(s, 3, 2);
	ok(sent_to(s, 3).n_values > 0 && sent_to(s, 3).grant.us == 0, "a grant overtakes no value");
	ok(solo_must(s, PX_DO_SEND_ACCEPT, 3, 1)->u.accept.grant.us != 0, "it comes with the last");
	solo_free(s);
}

/* ---- the acceptor of node 3 ---- */

static px_acceptor a;
static px_acceptor_todo todo;
static px_promise promise;
static px_accepted accepted;
static px_usec now = 1000 * MS;

static void
prepare(px_ballot ballot, uint64_t stream)
{
	px_prepare m = {px_ballot_node(ballot), ballot, stream, 0, 0};

	px_acceptor_prepare(&a, &m, 1, now, &todo, &promise);
}

static void
take(px_accept m)
{
	m.ballot = a.promised;
	m.stream = a.stream;
	m.to = 3;
	m.from = px_ballot_node(a.promised);
	m.first = a.positioned ? a.next : m.chosen + 1;
	px_acceptor_accept(&a, &m, 1, now, 0, 0, &todo, &accepted);
}

/* The index of a read under the lease, or 0. */
static px_slot
leased(px_read_offer offer)
{
	px_slot index;

	return px_read_leased(&a, &offer, now, &index) ? index : 0;
}

static void
holder(void)
{
	px_read_offer none = {0};
	px_accept grant = {.chosen = 7, .wish = PX_LEASE_IF_NEAR, .grant = {now - 10 * MS, 100 * MS}};

	px_acceptor_init(&a, 0, 0, 0, 0, now);
	prepare(B(1, 1), 1);
	take(grant);
	is(leased(none), 7, "a grant marks the slots before the stream");
	ok(accepted.wish == PX_LEASE_IF_NEAR && accepted.asked_at == now, "the answer asks again");
	take((px_accept){.n_values = 2, .wish = PX_LEASE_IF_NEAR});
	is(leased(none), 9, "values raise the mark");
	is(leased((px_read_offer){.ballot = B(1, 1), .index = 8}), 8, "a leader knows better");
	is(leased((px_read_offer){.ballot = B(1, 3), .index = 8}), 9,
	   "that of another ballot does not");
	prepare(B(1, 1), 2);
	take((px_accept){.chosen = 7, .wish = PX_LEASE_IF_NEAR});
	is(leased(none), 9, "a new stream keeps the lease and the mark");
	now += 90 * MS;
	is(leased(none), 0, "it counts from the request");

	grant.grant.asked_at = now;
	take(grant);
	take((px_accept){.wish = PX_LEASE_ALWAYS, .grant.recall = true});
	ok(leased(none) == 0 && accepted.wish == PX_LEASE_NONE, "a recall ends it");
	take(grant);
	take((px_accept){0});
	is(leased(none), 0, "so does an answer without a wish");
	take(grant);
	prepare(B(2, 2), 1);
	take((px_accept){.chosen = 7, .wish = PX_LEASE_IF_NEAR});
	is(leased(none), 0, "and a promise");
}

static void
remembering(void)
{
	px_acceptor_init(&a, 0, 0, 0, 0, now);
	now += 1000 * MS;
	prepare(B(1, 1), 1);
	is(promise.leases.us, 0, "a new acceptor lists nobody");
	take((px_accept){.leases = {px_holder_bit(2), LEASE_US}});
	ok(todo.persist_state && a.longest_lease_us == LEASE_US, "the longest duration is durable");
	now += 50 * MS;
	prepare(B(2, 1), 1);
	take((px_accept){0});
	prepare(B(3, 1), 1);
	ok(promise.leases.holders == px_holder_bit(2) && promise.leases.us == LEASE_US - 50 * MS,
	   "names outlast ballots");

	px_acceptor_init(&a, B(3, 1), 0, LEASE_US, 0, now);
	prepare(B(3, 1), 2);
	ok(promise.leases.holders == PX_ALL_HOLDERS && promise.leases.us == LEASE_US,
	   "a restarted acceptor lists everybody");
}

static void
early_learner(void)
{
	px_config config = {.n_members = 3, .members = {{1, true}, {2, true}, {3, true}}};
	px_vote vote = {2, B(1, 1), 1};

	px_acceptor_init(&a, 0, 0, 0, 0, now);
	px_acceptor_config(&a, &config, 0);
	prepare(B(1, 1), 1);
	take((px_accept){.n_values = 1,
					 .early = {.upto = 1, .leader_vote = 1},
					 .leases = {px_holder_bit(2), LEASE_US}});
	is(a.chosen, 0, "an early learner waits for the holders");
	px_acceptor_vote(&a, &vote);
	is(a.chosen, 1, "whose votes complete it");
}

void
run_tests(void)
{
	granting();
	waiting();
	slow_and_distant();
	elections();
	configurations();
	backlog();
	holder();
	remembering();
	early_learner();
}
