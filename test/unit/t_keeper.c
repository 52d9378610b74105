/*
 * t_keeper.c
 *	  Sessions: the served clock, what a keeper may promise, and when a judge may end one
 *	  (px_keeper.h).  test/sim/sessions.c tries them together.
 */
#include "solo.h"

#include "px_keeper.h"

#define T 10000 /* a time to live; its beats are due every 2000 */

static void
test_served(void)
{
	px_served s = {0};

	is(px_served_at(&s, 5000), 0, "before the first beat no time is served");
	px_served_beat(&s, 5000, 2000);
	is(px_served_at(&s, 6500), 1500, "behind one it counts like the clock");
	is(px_served_at(&s, 9000), 4000, "for two intervals");
	is(px_served_at(&s, 900000), 4000, "and no longer");
	px_served_beat(&s, 900000, 2000);
	is(px_served_at(&s, 900000), 4000, "an hour without a beat counts as that much");
	is(px_served_at(&s, 901000), 5000, "then it goes on");
	is(px_served_at(&s, 899000), 4000, "a look at the clock from before the beat");
}

static void
test_shorter_session(void)
{
	px_served s = {0};

	px_served_beat(&s, 5000, 2000000);
	is(px_served_due(&s), 2005000, "the next beat is due after one interval");
	px_served_limit(&s, px_served_at(&s, 55000), T);
	is(px_served_at(&s, 55000), 50000, "a shorter session takes nothing back");
	is(px_served_at(&s, 900000), 54000, "but an outage counts as two of its intervals");
	ok(px_served_due(&s) <= 57000, "a beat is due within one, even if it ends before");
	px_served_limit(&s, px_served_at(&s, 900000), 1000 * T);
	is(px_served_at(&s, 900000), 54000, "a longer session does not make up for the outage");
}

static px_kept
kept_session(void)
{
	px_kept s = {.id = 7, .ttl_us = T};

	px_kept_proved(&s, 0, 1000, 500);
	return s;
}

static void
test_kept(void)
{
	px_kept s = {.id = 7, .ttl_us = T};

	is(px_kept_left(&s, 1000), 0, "nothing is promised without a proof");
	px_kept_proved(&s, 0, 1000, 500);
	is(px_kept_left(&s, 3000), T - 2000, "T from before the command was sent");
	is(px_kept_left(&s, 1000 + T), 0, "and no longer");
	px_kept_proved(&s, 0, 4000, 500);
	px_kept_proved(&s, 0, 2000, 500);
	is(px_kept_left(&s, 4000), T, "an older proof takes nothing away");
	is(px_kept_heard(&s, 5000, 900), T - 1000, "the client is told what is left");
	ok(!px_kept_strike(&s, 900 + T), "it is silent for T");
	ok(px_kept_strike(&s, 900 + T + T / 5), "for 1.2 T: its end is due");
	is(px_kept_left(&s, 5001), 0, "nothing is promised from then on");
	is(px_kept_heard(&s, 5001, 900 + 2 * T), 0, "whoever calls");
	ok(px_kept_strike(&s, 900 + T + T / 5), "an end that was not decided is proposed again");
	px_kept_proved(&s, 0, 6000, 900 + 2 * T);
	is(px_kept_left(&s, 6000), 0, "a beat that was sent before the end was decided proves nothing");
	px_kept_proved(&s, 1, 6000, 900 + 2 * T);
	is(px_kept_left(&s, 6000), T, "a command that made this node its keeper again does");
	ok(!px_kept_strike(&s, 900 + 3 * T), "and the client has been heard then");
	px_kept_proved(&s, 0, 7000, 900 + 3 * T);
	is(px_kept_left(&s, 7000), T - 1000, "what is said of a former time is not heeded");
}

static void
test_connection(void)
{
	px_kept s = kept_session();

	s.connection = true;
	ok(!px_kept_strike(&s, 500 + 100 * T), "an open connection need not call");
	s.disconnected = true;
	ok(px_kept_strike(&s, 500), "one that has closed is over at once");
	is(px_kept_left(&s, 1000), 0, "and not vouched for");
}

static void
test_carry(void)
{
	px_pulse before[] = {
		{.node = 1, .beat = 4, .served_us = 10, .seen_us = 20, .shortest_ttl_us = T},
		{.node = 2, .beat = 4, .served_us = 10, .seen_us = 20, .shortest_ttl_us = T},
		{.node = 4, .beat = 4, .served_us = 10, .seen_us = 20}};
	px_pulse found[] = {{.node = 2, .beat = 4, .shortest_ttl_us = T},
						{.node = 3, .beat = 4, .shortest_ttl_us = T},
						{.node = 4, .beat = 4, .shortest_ttl_us = T}};
	px_judged were[] = {{.id = 3, .kept = 0, .served_us = 10},
						{.id = 5, .kept = 0, .served_us = 10}};
	px_judged are[] = {{.id = 3, .kept = 1}, {.id = 4}, {.id = 5}};

	px_pulses_carry(found, 3, before, 3, 99, 77, 4000);
	ok(found[0].served_us == 10 && found[0].seen_us == 20, "the same beat: silent since then");
	ok(found[1].served_us == 77 && found[1].seen_us == 99, "a node that was not known");
	ok(found[2].served_us == 77 && found[2].seen_us == 99, "one that had nothing to beat for");
	px_pulses_carry(found, 1, before, 3, 99, 77, 4001);
	ok(found[0].served_us == 77 && found[0].seen_us == 20,
	   "silence does not count while the judge beats too seldom");
	before[1].most_us = found[0].most_us;
	px_pulses_carry(found, 1, before, 3, 99, 77, 4000);
	is(found[0].served_us, 77, "nor up to its first beat for this node");
	before[1].most_us = found[0].most_us;
	px_pulses_carry(found, 1, before, 3, 99, 77, 4000);
	is(found[0].served_us, 10, "but from then on");
	found[0].beat = 5;
	px_pulses_carry(found, 1, before, 3, 99, 77, 4000);
	ok(found[0].served_us == 77 && found[0].seen_us == 99, "it has beaten");
	px_judged_carry(are, 3, were, 2, 77);
	is(are[0].served_us, 77, "a session that has got another keeper");
	is(are[1].served_us, 77, "a new one");
	is(are[2].served_us, 10, "one that is as it was");
}

static void
test_judge(void)
{
	px_pulse keeper = {
		.node = 2, .beat = 4, .served_us = 1000, .seen_us = 5000, .shortest_ttl_us = T};
	px_judged s = {.id = 3, .node = 2, .ttl_us = T, .served_us = 500};
	px_usec enough = 1000 + T + T / 5;

	ok(!px_pulse_suspect(&keeper, 5000 + 3999), "a beat may be late");
	ok(px_pulse_suspect(&keeper, 5000 + 4000), "two are missing");
	ok(!px_judged_over(&s, &keeper, 0, enough - 1), "1.2 T are not over yet");
	ok(px_judged_over(&s, &keeper, 0, enough), "now they are");
	ok(!px_judged_over(&s, &keeper, 1, enough), "another judge comes first");
	ok(px_judged_over(&s, &keeper, 1, enough + 2000), "but has not");
	s.served_us = 3000;
	ok(!px_judged_over(&s, &keeper, 0, enough),
	   "a session opened since then proves its keeper alive");
	keeper.shortest_ttl_us = 0;
	ok(!px_pulse_suspect(&keeper, 5000 + 100 * T), "who keeps nothing need not beat");
}

void
run_tests(void)
{
	test_served();
	test_shorter_session();
	test_kept();
	test_connection();
	test_carry();
	test_judge();
}
