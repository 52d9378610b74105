/*
 * t_gather.c
 *	  Whose commands a leader waits for before it begins a slot (protocol.md § 4, "Gathering").
 */
#include "solo.h"

#define SLOT_US 200    /* from a proposal until it is chosen */
#define BACK_IN_US 500 /* what origins say */
#define PATIENCE_US (BACK_IN_US + 2 * SLOT_US)
#define GAP_US 10000
#define ENOUGH 4

static uint64_t last_sequence[4]; /* by origin */

static solo *
leader(void)
{
	solo *s = solo_new(3);

	s->params.pipeline_gap_us = GAP_US;
	s->params.gather_commands = ENOUGH;
	s->params.outbox_depth = PX_MAX_OUTBOX;
	solo_start(s);
	solo_lead(s);
	memset(last_sequence, 0, sizeof(last_sequence));
	return s;
}

static void
from(solo *s, px_node origin, px_usec back_in_us)
{
	uint8_t buf[128];
	px_batch_writer w;
	px_bytes batch;
	px_forward m = {.from = origin,
					.incarnation = 1,
					.n_batches = 1,
					.batches = &batch,
					.back_in_us = back_in_us};
	px_event ev = {.kind = PX_EV_FORWARD, .u.forward = &m};

	px_batch_begin(&w, buf, sizeof(buf), origin, 1, ++last_sequence[origin]);
	if (!px_batch_add(&w, 1, 1, "x", 1))
		die("the command does not fit");
	batch = px_batch_end(&w);
	solo_step(s, &ev);
}

static void
own(solo *s, px_usec back_in_us, bool alone)
{
	uint64_t sequence;
	px_batch_writer *w = px_proposer_batch(s->p, &sequence);
	px_event ev = {.kind = PX_EV_BATCH, .u.back_in_us = back_in_us};

	if (!px_batch_add(w, 1, sequence, "x", 1))
		die("the command does not fit");
	if (alone)
		px_batch_alone(w);
	solo_step(s, &ev);
}

static void
choose(solo *s)
{
	px_slot next = s->view.proposed + 1;

	s->now += SLOT_US;
	solo_accepted(s, 1, next);
	solo_accepted(s, 2, next);
}

/* Node 2 has had two slots; its second batch came so long after the first was chosen. */
static solo *
after_two_slots(px_usec back_in_us, px_usec came_after_us)
{
	solo *s = leader();

	from(s, 2, back_in_us);
	choose(s);
	s->now += came_after_us;
	from(s, 2, back_in_us);
	is(s->view.in_flight, 1, "an origin does not wait for itself");
	choose(s);
	return s;
}

static void
test_share_a_slot(void)
{
	solo *s = after_two_slots(BACK_IN_US, 100);
	px_value_view v;

	own(s, 0, false);
	is(s->view.in_flight, 0, "a command waits for an origin that is about to come back");
	s->now += 300;
	from(s, 2, BACK_IN_US);
	ok(s->view.in_flight == 1 && px_value_open(px_proposer_value(s->p, s->view.proposed), &v) &&
		   v.count == 2,
	   "and shares its slot");
	solo_free(s);
}

static void
test_own_sessions(void)
{
	solo *s = leader();

	for (int i = 0; i < 2; i++)
	{
		own(s, BACK_IN_US, false);
		choose(s);
	}
	from(s, 2, 0);
	is(s->view.in_flight, 0, "the leader's own sessions are waited for, too");
	own(s, BACK_IN_US, false);
	is(s->view.in_flight, 1, "until they come");
	solo_free(s);
}

static void
test_origin_stays_away(void)
{
	solo *s = after_two_slots(BACK_IN_US, 100);
	px_usec until = s->now + PATIENCE_US;

	own(s, 0, false);
	ok(s->up.wake_at == until, "the wait has a timer");
	solo_tick(s, PATIENCE_US - 1);
	is(s->view.in_flight, 0, "before it nothing is proposed");
	solo_tick(s, 1);
	is(s->view.in_flight, 1, "then what there is");
	choose(s);
	own(s, 0, false);
	is(s->view.in_flight, 1, "who stays away is waited for once");
	solo_free(s);

	s = after_two_slots(UINT64_MAX / 2, 100);
	own(s, 0, false);
	solo_tick(s, GAP_US);
	is(s->view.in_flight, 1, "whatever an origin says, the wait is no longer than the gap");
	solo_free(s);
}

static void
test_not_waited_for(void)
{
	solo *s = after_two_slots(0, 100);

	own(s, 0, false);
	is(s->view.in_flight, 1, "nobody waits for an origin that does not say that it comes back");
	solo_free(s);

	s = after_two_slots(BACK_IN_US, PATIENCE_US);
	own(s, 0, false);
	is(s->view.in_flight, 1, "nor for one that is too far away to come in time");
	solo_free(s);
}

static void
test_worth_a_slot(void)
{
	solo *s = after_two_slots(BACK_IN_US, 100);

	for (int i = 1; i < ENOUGH; i++)
		own(s, 0, false);
	is(s->view.in_flight, 0, "few commands wait");
	for (int i = 1; i < ENOUGH; i++)
		from(s, 3, 0);
	is(s->view.in_flight, 0, "also beside few of another origin");
	own(s, 0, false);
	is(s->view.in_flight, 1, "enough of one origin do not");
	solo_free(s);

	s = after_two_slots(BACK_IN_US, 100);
	own(s, 0, false);
	own(s, 0, true);
	is(s->view.in_flight, 2, "a write set waits for nobody, and takes along what is before it");
	solo_free(s);
}

void
run_tests(void)
{
	test_share_a_slot();
	test_own_sessions();
	test_origin_stays_away();
	test_not_waited_for();
	test_worth_a_slot();
}
