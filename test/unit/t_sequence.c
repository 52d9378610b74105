/*
 * t_sequence.c
 *	  Ordered sequences: their numbers, the commands for their ranges, the counter, and the steps of a call.
 */
#include "px_sequence.h"
#include "unit.h"

#define T0 (100 * PX_SEQUENCE_LEASE_US)
#define TOKEN 77

static const px_sequence plain = {
	.options = {1, 1, INT64_MAX, false}, .version = 1, .restarted = 1, .start = {1, false}};

/* One step, as PostgreSQL takes it.  The values are small. */
static bool
advance(const px_sequence_options *o, px_sequence_position *at)
{
	int64_t next = at->called ? at->value + o->increment : at->value;

	if ((next > o->max || next < o->min) && !o->cycle)
		return false;
	*at = (px_sequence_position){next > o->max ? o->min : next < o->min ? o->max : next, true};
	return true;
}

static bool
counts_like_postgresql(const px_range *range)
{
	px_sequence_position at = range->start;

	for (uint64_t i = 0; i < 30; i++)
	{
		if (!advance(&range->options, &at))
			return px_range_capacity(range) == i;
		if (px_range_capacity(range) <= i || px_range_number(range, i) != at.value)
			return false;
	}
	return true;
}

static void
numbers(void)
{
	px_range all = {.options = {1, INT64_MIN, INT64_MAX, false}, .start = {INT64_MIN, false}};
	px_range huge = {.options = {INT64_MIN, INT64_MIN, INT64_MAX, false}, .start = {0, true}};
	px_range outside = {.options = {2, 10, 20, false}, .start = {3, true}};
	int bad = 0;

	for (int increment = -12; increment <= 12; increment++)
	{
		for (int i = 0; i < 4 * 10 && increment != 0; i++)
			bad += !counts_like_postgresql(
				&(px_range){.options = {increment, -4, 5, i % 2}, .start = {i / 4 - 4, i / 2 % 2}});
	}
	is(bad, 0, "all small sequences count as in PostgreSQL");
	is(px_range_capacity(&all), UINT64_MAX, "the widest range has no end");
	is(px_range_number(&all, UINT64_MAX - 1), INT64_MAX - 1, "and does not overflow");
	ok(px_range_capacity(&huge) == 1 && px_range_number(&huge, 0) == INT64_MIN, "the largest step");
	is(px_range_number(&outside, 0), 10, "a position before the bounds goes on at the first");
	outside.start.value = 21;
	is(px_range_capacity(&outside), 0, "one after them is the end");
}

static bool
claim(px_range *range, const px_sequence *sequence, px_term_end end, uint64_t used)
{
	return px_range_apply(range, sequence,
						  &(px_range_command){PX_RANGE_CLAIM, range->term, end, used, .holder = 1,
											  .token = TOKEN, .count = 32});
}

static void
commands(void)
{
	px_range range = {0};
	px_sequence altered = plain;
	px_range_command extend = {PX_RANGE_EXTEND, .term = 1, .count = 100};
	px_range_command set = {PX_RANGE_SET, .term = 1, .end = PX_TERM_RELEASED,
							.position = {7, true}};
	px_range_command start = {PX_RANGE_START, .position = {50, false}};

	ok(claim(&range, &plain, PX_TERM_LOST, 0) && px_range_number(&range, 0) == 1,
	   "the first claim");
	ok(!px_range_apply(&range, &plain, &(px_range_command){.action = PX_RANGE_CLAIM}),
	   "a second claim of the same term loses");
	ok(px_range_apply(&range, &plain, &extend) && range.reserved == 100, "an extension");
	extend.count = 64;
	ok(!px_range_apply(&range, &plain, &extend), "a range never shrinks");
	ok(!claim(&range, &plain, PX_TERM_RELEASED, 101), "nobody has used more than was reserved");
	ok(claim(&range, &plain, PX_TERM_RELEASED, 5) && px_range_number(&range, 0) == 6,
	   "a release leaves no gap");
	ok(!px_range_apply(&range, &plain, &extend), "an earlier term cannot be extended");
	ok(claim(&range, &plain, PX_TERM_SILENT, 5) && px_range_number(&range, 0) == 38 && range.forced,
	   "the whole range of a silent holder is skipped");
	ok(claim(&range, &plain, PX_TERM_LOST, 0) && range.forced,
	   "it may outlast a successor that crashes");
	ok(claim(&range, &plain, PX_TERM_RELEASED, 1) && !range.forced, "but not one that releases");

	altered.version = 2;
	altered.options.increment = 10;
	ok(claim(&range, &altered, PX_TERM_RELEASED, 1) && px_range_number(&range, 0) == 81,
	   "new options apply from the position");
	altered.version = altered.restarted = 3;
	altered.options.max = 25;
	is(px_sequence_bound(&altered, &range).value, 1, "a restart outdates the range");
	ok(claim(&range, &altered, PX_TERM_RELEASED, 1) && range.reserved == 3,
	   "no more is reserved than there is");
	ok(px_range_apply(&range, &plain, &set) && range.forced && range.holder == 0,
	   "setval() that was overtaken has stopped nobody");
	is(px_range_number(&range, 0), 8, "but takes effect");

	range = (px_range){0};
	altered = plain;
	altered.start_unknown = true;
	ok(!claim(&range, &altered, PX_TERM_LOST, 0), "no claim before the start is known");
	ok(px_range_apply(&range, &altered, &start) && !px_range_apply(&range, &altered, &start),
	   "it is given once");
}

static px_counter_request
claimed(px_counters *set, uint64_t id)
{
	px_eviction eviction;

	return (px_counter_request){id,
								PX_COUNTER_DRAW,
								.count = 1,
								.term = 1,
								.token = px_counters_expect(set, id, 0, TOKEN, T0 + id, &eviction),
								.reserved = 100};
}

static px_counter_result
result_of(px_counters *set, const px_counter_request *request, px_usec now)
{
	return px_counters_serve(set, request, 0, now).result;
}

static void
terms(void)
{
	px_counters set = {0};
	px_counter_request r = claimed(&set, 1);
	px_counter_request other = r;
	px_eviction eviction;

	is(px_counters_expect(&set, 1, 0, TOKEN + 1, T0, &eviction), TOKEN, "claims share a token");
	other.token = TOKEN + 1;
	is(result_of(&set, &other, T0), PX_COUNTER_UNKNOWN, "a claim from before a crash is unknown");
	is(px_counters_serve(&set, &r, 0, T0).used, 0, "the first number");
	is(px_counters_serve(&set, &r, 2, T0).used, 1, "the second");
	other = r;
	other.term = 2;
	is(result_of(&set, &other, T0), PX_COUNTER_UNKNOWN, "a token serves for one term");
	other.token = px_counters_expect(&set, 1, 1, TOKEN + 2, T0, &eviction);
	other.forced = true;
	is(result_of(&set, &other, T0), PX_COUNTER_WAIT, "a forced term waits");
	is(result_of(&set, &r, T0), PX_COUNTER_SUPERSEDED, "the earlier term is over");
	other.verb = PX_COUNTER_RELEASE;
	is(result_of(&set, &other, T0 + PX_SEQUENCE_LEASE_US), PX_COUNTER_WAIT, "longer than a lease");
	is(result_of(&set, &other, T0 + PX_SEQUENCE_TAKEOVER_US), PX_COUNTER_RELEASED, "a release");
	other.verb = PX_COUNTER_DRAW;
	other.fresh = true;
	is(result_of(&set, &other, 2 * T0), PX_COUNTER_RELEASED, "is for good");

	for (uint64_t id = 2; id <= PX_COUNTER_WAYS; id++)
		r = claimed(&set, id);
	(void) px_counters_expect(&set, 99, 0, TOKEN, 3 * T0, &eviction);
	is(eviction.id, 0, "a claim that has no counter yet makes room silently");
	set = (px_counters){0};
	for (uint64_t id = 1; id <= PX_COUNTER_WAYS; id++)
	{
		r = claimed(&set, id);
		(void) result_of(&set, &r, T0 + 100 - id);
	}
	(void) px_counters_expect(&set, 99, 0, TOKEN, 3 * T0, &eviction);
	ok(eviction.id == PX_COUNTER_WAYS && eviction.command.used == 1 && eviction.command.holder == 0,
	   "the least recently used counter returns its numbers");
	is(result_of(&set, &r, 3 * T0), PX_COUNTER_UNKNOWN, "and does not come back");
}

static void
leases_and_batches(void)
{
	px_counters set = {0};
	px_counter_request r = claimed(&set, 1);
	px_counter_answer a = px_counters_serve(&set, &r, 0, 2 * T0);
	uint64_t granted = 0;

	is(a.result, PX_COUNTER_UNCONFIRMED, "a lease runs out");
	r.fresh = true;
	r.stamp = a.stamp;
	is(result_of(&set, &r, 3 * T0), PX_COUNTER_GRANTED,
	   "a slow caller that has caught up is served");
	r.fresh = false;
	is(result_of(&set, &r, 3 * T0), PX_COUNTER_UNCONFIRMED, "but the lease counts from the stamp");
	r.stamp = 3 * T0;
	r.count = 1000;
	is(px_counters_serve(&set, &r, 0, 3 * T0).count, 99, "only reserved numbers are granted");
	r.count = 1;
	a = px_counters_serve(&set, &r, 0, 3 * T0);
	ok(a.result == PX_COUNTER_EMPTY && a.count == 132, "a slow sequence reserves few");
	is(px_counters_serve(&set, &r, 0, 3 * T0).count, 132, "all callers ask for the same");
	r.reserved = 132;
	while ((a = px_counters_serve(&set, &r, 0, 3 * T0)).result == PX_COUNTER_GRANTED &&
		   granted < 99)
		granted++;
	ok(granted == 32 && a.count == 196, "a fast one twice as many");

	r.reserved = 1000;
	for (int i = 0; i < 3 * PX_SEQUENCE_STREAK; i++)
		a = px_counters_serve(&set, &r, (px_node) (2 + i % 2), 3 * T0);
	is(a.result, PX_COUNTER_GRANTED, "two other nodes do not move the sequence");
	for (granted = 0;
		 granted < 99 && px_counters_serve(&set, &r, 2, 3 * T0).result == PX_COUNTER_GRANTED;)
		granted++;
	is(granted, PX_SEQUENCE_STREAK, "one does");
}

static px_call_step
after(px_call_kind kind, const px_range *range, px_counter_answer answer, const px_range *then)
{
	px_call call = {kind, .id = 1, .self = 2, .count = 1};

	px_call_answered(&call, range, &answer);
	return px_call_next(&call, &plain, then);
}

static void
calls(void)
{
	px_range range = {0};
	px_range later;
	px_sequence altered = plain;
	px_call call = {PX_CALL_NEXTVAL, .id = 1, .self = 2, .count = 1};
	px_counter_answer released = {.result = PX_COUNTER_RELEASED, .used = 3};
	px_call_step step;

	altered.start_unknown = true;
	is(px_call_next(&call, &altered, &range).action, PX_CALL_GATHER,
	   "an unknown start is gathered");
	(void) claim(&range, &plain, PX_TERM_LOST, 0);
	altered.version = 2;
	is(px_call_next(&call, &altered, &range).request.verb, PX_COUNTER_RELEASE,
	   "an altered sequence needs a new term");
	later = range;
	(void) claim(&later, &plain, PX_TERM_LOST, 0);
	step = after(PX_CALL_NEXTVAL, &range, released, &range);
	ok(step.command.action == PX_RANGE_CLAIM && step.command.used == 3 && step.command.holder == 2,
	   "a released sequence is claimed");
	is(after(PX_CALL_NEXTVAL, &range, released, &later).action, PX_CALL_ASK,
	   "unless another has done so");
	is(after(PX_CALL_SETVAL, &range, released, &range).command.action, PX_RANGE_SET, "setval()");
	step = after(PX_CALL_NEXTVAL, &range,
				 (px_counter_answer){.result = PX_COUNTER_UNCONFIRMED, .stamp = T0}, &later);
	ok(step.request.stamp == 0 && !step.request.fresh, "a stamp is good for its own term only");
	call = (px_call){PX_CALL_NEXTVAL, .id = 1, .self = 2, .count = 1, .stamp = T0};
	is(px_call_next(&call, &plain, &range).request.stamp, T0,
	   "the stamp of an earlier call renews the lease");
	px_call_answered(&call, &range, &released);
	is(px_call_next(&call, &plain, &later).request.stamp, 0, "but not that of a later term");
	range.options.max = 32;
	step = after(PX_CALL_NEXTVAL, &range,
				 (px_counter_answer){.result = PX_COUNTER_EMPTY, .used = 32}, &range);
	is(step.action, PX_CALL_EXHAUSTED, "the end of the sequence");
}

void
run_tests(void)
{
	numbers();
	commands();
	terms();
	leases_and_batches();
	calls();
}
