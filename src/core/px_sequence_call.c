/*
 * px_sequence_call.c
 *	  The steps of one call of nextval() or setval(), or of reading last_value.
 *
 * The holder answers every request at once, and keeps no queue.  Whatever has to be done through the
 * log is done by the caller that needs it, so a caller that disappears leaves nobody waiting.  A caller also
 * takes the sequence from a holder whose grade is worse than that of its own node.
 */
#include "px_sequence.h"

/* A stamp is a time on the clock of one term's holder. */
static px_usec
stamp_for(const px_call *call, const px_range *range)
{
	if (call->answer_term == 0)
		return call->fresh ? 0 : call->stamp;
	return call->answer_term == range->term ? call->answer.stamp : 0;
}

static px_call_step
ask(const px_call *call, const px_range *range, px_counter_verb verb)
{
	px_call_step step = {.action = PX_CALL_ASK};

	step.request = (px_counter_request){
		.id = call->id,
		.verb = verb,
		.count = call->count,
		.term = range->term,
		.token = range->token,
		.reserved = range->reserved,
		.forced = range->forced,
		.fresh = call->fresh,
		.stamp = stamp_for(call, range),
	};
	return step;
}

/* A step after which this node has applied all that was chosen before it. */
static px_call_step
through_log(px_call *call, px_call_action action, px_range_command command)
{
	call->fresh = true;
	return (px_call_step){.action = action, .command = command};
}

static px_call_step
end_term(px_call *call, const px_range *range, px_term_end end)
{
	px_range_command command = {.term = range->term, .end = end, .used = call->answer.used};

	if (call->kind == PX_CALL_SETVAL)
	{
		command.action = PX_RANGE_SET;
		command.position = call->position;
		call->done = true;
	}
	else
	{
		command.action = PX_RANGE_CLAIM;
		command.holder = call->self;
		command.count = px_max64(call->count, PX_SEQUENCE_MIN_BATCH);
	}
	return through_log(call, PX_CALL_SUBMIT, command);
}

/* What the holder's last answer requires; the range is still of the same term. */
static px_call_step
follow_answer(px_call *call, const px_range *range)
{
	const px_counter_answer *answer = &call->answer;

	switch (answer->result)
	{
		case PX_COUNTER_EMPTY:
			if (answer->used >= px_range_capacity(range))
				return (px_call_step){.action = PX_CALL_EXHAUSTED};
			return through_log(call, PX_CALL_SUBMIT,
							   (px_range_command){.action = PX_RANGE_EXTEND,
												  .term = range->term,
												  .count = answer->count});
		case PX_COUNTER_WAIT:
			return (px_call_step){.action = PX_CALL_SLEEP,
								  .sleep_us = px_min64(answer->count, PX_SEQUENCE_TAKEOVER_US)};
		case PX_COUNTER_RELEASED:
			return end_term(call, range, PX_TERM_RELEASED);
		case PX_COUNTER_UNKNOWN:
			return end_term(call, range, PX_TERM_LOST);
		case PX_COUNTER_SILENT:
			return end_term(call, range, PX_TERM_SILENT);
		default:
			return through_log(call, PX_CALL_CATCH_UP, (px_range_command){0});
	}
}

static px_call_step
last_value(px_call *call, const px_sequence *sequence, const px_range *range)
{
	if (call->answer_term == 0 && range->holder != 0 && range->version >= sequence->restarted)
		return ask(call, range, PX_COUNTER_PEEK);
	call->position = px_sequence_bound(sequence, range);
	call->done = true;
	return (px_call_step){.action = PX_CALL_DONE};
}

px_call_step
px_call_next(px_call *call, const px_sequence *sequence, const px_range *range)
{
	bool answered = !call->answer_handled && call->answer_term == range->term;

	call->answer_handled = true;
	if (call->done)
		return (px_call_step){.action = PX_CALL_DONE};
	if (call->kind == PX_CALL_LAST_VALUE)
		return last_value(call, sequence, range);
	if (range->term == 0 && sequence->start_unknown && call->kind == PX_CALL_NEXTVAL)
		return through_log(call, PX_CALL_GATHER, (px_range_command){.action = PX_RANGE_START});
	if (range->holder == 0)
		return end_term(call, range, PX_TERM_LOST);
	if (answered)
		return follow_answer(call, range);
	if (call->kind == PX_CALL_SETVAL || range->version < sequence->version)
		return ask(call, range, PX_COUNTER_RELEASE);
	if (call->holder_grade > call->own_grade)
		return ask(call, range, PX_COUNTER_RELEASE);
	return ask(call, range, PX_COUNTER_DRAW);
}

/* An unfit holder gets a moment, because its answer avoids a gap. */
px_usec
px_call_patience_us(px_grade holder, px_usec timeout_us)
{
	return px_is_fit(holder) ? 2 * timeout_us : px_min64(timeout_us, PX_SEQUENCE_LEASE_US) / 2;
}

void
px_call_answered(px_call *call, const px_range *range, const px_counter_answer *answer)
{
	call->answer = *answer;
	call->answer_term = range->term;
	call->answer_handled = false;
	if (answer->result == PX_COUNTER_GRANTED)
	{
		call->index = answer->used;
		call->count = answer->count;
		call->done = true;
	}
	else if (answer->result == PX_COUNTER_POSITION)
	{
		call->position = px_range_position(range, answer->used);
		call->done = true;
	}
}
