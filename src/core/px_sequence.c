/*
 * px_sequence.c
 *	  The numbers of an ordered sequence, and the commands that change its range.
 *
 * Holders count indexes 0, 1, 2 ..., and only this file knows which numbers these stand for.  It
 * computes with unsigned offsets from the bound that the sequence counts away from, so that the
 * direction makes no difference and nothing overflows.
 */
#include "px_sequence.h"

static uint64_t
step_of(const px_sequence_options *o)
{
	return o->increment > 0 ? (uint64_t) o->increment : -(uint64_t) o->increment;
}

static uint64_t
span_of(const px_sequence_options *o)
{
	return (uint64_t) o->max - (uint64_t) o->min;
}

/*
 * How many numbers there are from the start to the end, and the offset of the first.  ALTER SEQUENCE
 * can leave the start outside of the bounds.
 */
static uint64_t
first_round(const px_range *range, uint64_t *first)
{
	const px_sequence_options *o = &range->options;
	px_sequence_position start = range->start;
	bool up = o->increment > 0;
	uint64_t steps;

	*first = 0;
	if (up ? start.value > o->max : start.value < o->min)
		return 0;
	if (up ? start.value < o->min : start.value > o->max)
		start.called = false;
	else
		*first = up ? (uint64_t) start.value - (uint64_t) o->min
					: (uint64_t) o->max - (uint64_t) start.value;
	steps = (span_of(o) - *first) / step_of(o);
	if (!start.called)
		return steps == UINT64_MAX ? steps : steps + 1;
	*first += step_of(o);
	return steps;
}

uint64_t
px_range_capacity(const px_range *range)
{
	uint64_t first;

	return range->options.cycle ? UINT64_MAX : first_round(range, &first);
}

int64_t
px_range_number(const px_range *range, uint64_t index)
{
	const px_sequence_options *o = &range->options;
	uint64_t offset;
	uint64_t n = first_round(range, &offset);

	if (index < n)
		offset += index * step_of(o);
	else
	{
		uint64_t steps = span_of(o) / step_of(o);

		PX_ASSERT(o->cycle);
		offset = (steps == UINT64_MAX ? index - n : (index - n) % (steps + 1)) * step_of(o);
	}
	return (int64_t) (o->increment > 0 ? (uint64_t) o->min + offset : (uint64_t) o->max - offset);
}

px_sequence_position
px_range_position(const px_range *range, uint64_t used)
{
	if (used == 0)
		return range->start;
	return (px_sequence_position){px_range_number(range, used - 1), true};
}

static px_sequence_position
position_after(const px_sequence *sequence, const px_range *range, uint64_t used)
{
	return range->version < sequence->restarted ? sequence->start : px_range_position(range, used);
}

px_sequence_position
px_sequence_bound(const px_sequence *sequence, const px_range *range)
{
	return position_after(sequence, range, range->reserved);
}

static void
begin_term(px_range *range, const px_sequence *sequence, px_sequence_position start,
		   px_term_end end)
{
	/* A holder releases only after it has waited for its predecessors. */
	*range = (px_range){
		.term = range->term + 1,
		.forced = end == PX_TERM_SILENT || (end == PX_TERM_LOST && range->forced),
		.version = sequence->version,
		.options = sequence->options,
		.start = start,
	};
}

static bool
claim(px_range *range, const px_sequence *sequence, const px_range_command *command)
{
	uint64_t used = command->end == PX_TERM_RELEASED ? command->used : range->reserved;

	if (command->term != range->term || used > range->reserved)
		return false;
	if (range->term == 0 && sequence->start_unknown)
		return false;
	begin_term(range, sequence, position_after(sequence, range, used), command->end);
	range->holder = command->holder;
	range->token = command->token;
	range->reserved = px_min64(command->count, px_range_capacity(range));
	return true;
}

static bool
extend(px_range *range, const px_range_command *command)
{
	uint64_t reserved;

	if (command->term != range->term || range->holder == 0)
		return false;
	reserved = px_min64(command->count, px_range_capacity(range));
	if (reserved <= range->reserved)
		return false;
	range->reserved = reserved;

	/* The holder asks for this only after it has waited for its predecessors. */
	range->forced = false;
	return true;
}

bool
px_range_apply(px_range *range, const px_sequence *sequence, const px_range_command *command)
{
	switch (command->action)
	{
		case PX_RANGE_CLAIM:
			return claim(range, sequence, command);
		case PX_RANGE_EXTEND:
			return extend(range, command);
		case PX_RANGE_SET:
			/* If another claim came first, its holder has not been asked to stop. */
			begin_term(range, sequence, command->position,
					   command->term == range->term ? command->end : PX_TERM_SILENT);
			return true;
		case PX_RANGE_START:
			if (range->term != 0 || !sequence->start_unknown)
				return false;
			begin_term(range, sequence, command->position, PX_TERM_LOST);
			return true;
	}
	return false;
}
