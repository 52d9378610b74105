/*
 * px_fitness.c
 *	  Which nodes are fit to hold locks and sequences (protocol.md § 6.6).
 *
 * A commit needs only a majority, but a lock or a sequence makes all nodes wait for the one that has it.  The
 * leader therefore judges every member, itself included, by what it can observe, whatever the cause may be.
 *
 * A node that is silent in either direction for an election timeout is unfit.  Shorter trouble adds up: time in
 * which a node stalls or lags is its *debt*, and good time repays half as much.
 * It is unfit from when the debt reaches the limit until it is repaid.  So a node that works only now and then
 * stays out.  A single incident is *pardoned* as soon as it is over.
 *
 * Being behind the majority is normal during a bulk load.  A node *lags* only if its learner also stands still, or if it is
 * so far behind that its clients would do better elsewhere.
 *
 * Losing a role costs nothing, so less is needed for that: one stall, or answers that are steadily late.
 *
 * Safety depends on none of this.  Not its business: the messages (px_lock_appoint.c).
 */
#include "px_fitness.h"

/* All times derive from the election timeout.  The leader asks at least eight times in one. */
#define STALL_US(limits) ((limits)->silence_us / 4)
#define JUMP_US(limits) ((limits)->silence_us / 6)
#define SLOW_DELAY_US(limits) ((limits)->silence_us / 50)
#define SLOW_FOR_US(limits) ((limits)->silence_us * 10)
#define PARDON_EVERY_US(limits) ((limits)->silence_us * 30)

#define FAR_BEHIND_US(limits) ((limits)->lag_us * 10)

/* It may be further behind by so many times the duration of a large command: it has to catch up afterwards. */
#define LARGE_COMMAND_FACTOR 3

px_fitness
px_fitness_presume(px_grade grade, const px_fitness_limits *limits, px_usec now)
{
	return (px_fitness){.grade = grade,
						.answered_at = now,
						.called_at = px_is_fit(grade) ? now : 0,
						.least_round_trip_us = UINT64_MAX,
						.slow_until = grade == PX_FIT_BUT_SLOW ? now + SLOW_FOR_US(limits) : 0,
						.debt_us = grade > PX_UNFIT_UNREACHABLE ? limits->lag_us : 0};
}

void
px_fitness_progress(px_fitness *f, px_slot applied, px_slot lacks, px_usec command_us, px_usec now)
{
	if (applied != f->applied || command_us > f->command_us)
		f->advanced_at = now;
	f->applied = applied;
	f->command_us = command_us;
	if (lacks == 0)
		f->mark_at = f->longest_command_us = 0;
	else if (f->mark_at == 0 || applied >= f->mark)
	{
		f->last_mark_us = f->mark_at != 0 ? now - f->mark_at : 0;
		f->mark_at = now;
		f->mark = lacks;
	}
	f->longest_command_us = px_max64(f->longest_command_us, command_us);
}

/* The cap keeps a few outliers from deciding. */
static void
add_delay(px_fitness *f, const px_fitness_limits *limits, px_usec delay_us)
{
	f->delay_us = (15 * f->delay_us + px_min64(delay_us, 5 * SLOW_DELAY_US(limits))) / 16;
}

/*
 * Distance is no fault, so only the excess counts.  The least time rises slowly, because routes change.  A congested
 * link delivers a steady stream of old answers, which must not pass for signs of life.
 */
void
px_fitness_answer(px_fitness *f, const px_fitness_limits *limits, px_usec asked_at, px_usec now)
{
	px_usec least_us = px_min64(f->least_round_trip_us, now - asked_at);
	px_usec excess_us = now - asked_at - least_us;

	/* Lost packets cause many delays that are each too short for a stall.  A longer route causes one jump. */
	if (excess_us > f->last_excess_us + JUMP_US(limits))
		f->debt_us += STALL_US(limits);
	f->last_excess_us = excess_us;
	add_delay(f, limits, excess_us);
	f->least_round_trip_us = least_us + excess_us / 1024;
	f->answered_at =
		px_max64(f->answered_at, px_min64(now, now - excess_us + limits->silence_us / 2));
}

/* One pause is not enough: the whole cluster may have had it. */
void
px_fitness_own_delay(px_fitness *f, const px_fitness_limits *limits, px_usec late_us)
{
	add_delay(f, limits, late_us);
	if (late_us > STALL_US(limits))
		f->debt_us += px_min64(late_us, limits->lag_us * 2 / 3);
}

void
px_fitness_excuse(px_fitness *f, px_usec late_us, px_usec now)
{
	if (!px_is_fit(f->grade))
		return;
	f->answered_at = px_min64(f->answered_at + late_us, now);
	f->called_at = px_min64(f->called_at + late_us, now);
}

static bool
lags(const px_fitness *f, const px_fitness_limits *limits, px_usec now)
{
	px_usec behind_us = px_max64(f->last_mark_us, now - f->mark_at);

	if (f->mark_at == 0)
		return false;
	if (f->answered_at > f->advanced_at + STALL_US(limits))
		return true;
	if (!px_is_fit(f->grade))
		return f->last_mark_us == 0 || behind_us > limits->lag_us;
	return behind_us > FAR_BEHIND_US(limits) + LARGE_COMMAND_FACTOR * f->longest_command_us;
}

/* For an unfit node that works at the moment. */
static bool
is_forgiven(px_fitness *f, const px_fitness_limits *limits, px_usec now)
{
	if (f->debt_us == 0)
		return true;
	if (now < f->pardon_at || f->grade == PX_UNFIT_STALLING)
		return false;
	f->pardon_at = now + PARDON_EVERY_US(limits);
	f->debt_us /= 2;
	return true;
}

void
px_fitness_judge(px_fitness *f, const px_fitness_limits *limits, bool needed, px_usec elapsed_us,
				 px_usec now)
{
	px_usec silent_us = now - px_min64(now, px_min64(f->answered_at, f->called_at));
	bool stalls = silent_us > STALL_US(limits);
	bool troubled = stalls || lags(f, limits, now);
	bool lenient = needed || limits->lag_us == 0;
	bool fit;

	f->debt_us =
		troubled ? f->debt_us + elapsed_us : f->debt_us - px_min64(f->debt_us, elapsed_us / 2);
	f->debt_us = px_min64(f->debt_us, limits->lag_us);
	if (limits->lag_us != 0 && f->grade != PX_UNFIT_UNREACHABLE &&
		(stalls || f->delay_us > SLOW_DELAY_US(limits)))
		f->slow_until = now + SLOW_FOR_US(limits);

	if (!f->connected || silent_us > limits->silence_us)
	{
		f->grade = PX_UNFIT_UNREACHABLE;
		return;
	}
	if (px_is_fit(f->grade))
		fit = lenient || f->debt_us < limits->lag_us;
	else
		fit = f->informed && !stalls && (lenient || (!troubled && is_forgiven(f, limits, now)));

	if (fit)
		f->grade = now < f->slow_until ? PX_FIT_BUT_SLOW : PX_FIT;
	else if (!stalls && lags(f, limits, now))
		f->grade = PX_UNFIT_LAGGING;
	else if (px_is_fit(f->grade))
		f->grade = PX_UNFIT_STALLING;
}

void
px_roster_set(px_roster *roster, px_rating rating)
{
	int i = 0;

	while (i < roster->n && roster->ratings[i].node != rating.node)
		i++;
	if (i == PX_MAX_MEMBERS)
		return;
	roster->ratings[i] = rating;
	roster->n += i == roster->n;
}

px_rating
px_roster_get(const px_roster *roster, px_node node, px_usec now)
{
	px_rating rating = {.node = node};

	for (int i = 0; i < roster->n; i++)
	{
		if (roster->ratings[i].node == node)
			rating = roster->ratings[i];
	}
	if (node != roster->self || roster->valid_until == 0 || now < roster->valid_until)
		return rating;
	return (px_rating){node, PX_UNFIT_UNREACHABLE,
					   px_is_fit(rating.grade) ? roster->valid_until : rating.since};
}
