/*
 * px_keeper.c
 *	  Decisions about sessions with a time to live; what they are for is said in px_keeper.h.
 *
 * Every command by which a keeper ends a session compares 'kept', the count of the session's moves.  So it affects
 * neither a session that has moved, nor a later one with the same number.  A session that the keeper finds in the
 * table, but not in its memory, gets no proof from that reading, because it may have been ended since.
 *
 * The served clock runs for two intervals after each heartbeat.  If the node gets a session with a shorter T, the
 * clock runs for at most two of that session's intervals from then on.  The next heartbeat is sent before the clock
 * stops, even if that session has ended.  Another node's silence counts only while the measuring node sends
 * heartbeats at least as often as that node must, which it begins to do when two of that node's heartbeats are
 * missing.
 *
 * No state of its own.  Invariants that the caller relies on:
 * - The served clock never counts more than the node's own between two readings.
 * - A session's proof only grows, until it is struck out.  Behind that only a command that was sent
 *	 later, with a later 'kept', vouches for it again.
 */
#include "px_keeper.h"

/* How much longer than T everybody waits: clocks may differ by so much. */
static px_usec
patience(px_usec ttl_us)
{
	return ttl_us + ttl_us / 5;
}

px_usec
px_served_at(const px_served *s, px_usec now)
{
	return s->base_us + px_min64(now > s->at_us ? now - s->at_us : 0, s->most_us);
}

/* Two intervals: a beat may be late, and an outage counts as that much. */
static px_usec
allowance(px_usec interval_us)
{
	return 2 * interval_us;
}

void
px_served_beat(px_served *s, px_usec now, px_usec interval_us)
{
	s->base_us = px_served_at(s, now);
	s->at_us = now;
	s->most_us = allowance(interval_us);
}

void
px_served_limit(px_served *s, px_usec served_us, px_usec ttl_us)
{
	s->most_us = px_min64(s->most_us, served_us - s->base_us + allowance(px_beat_interval(ttl_us)));
}

px_usec
px_served_due(const px_served *s)
{
	return s->at_us + s->most_us / 2;
}

px_usec
px_beat_interval(px_usec shortest_ttl_us)
{
	return shortest_ttl_us / PX_BEATS_PER_TTL;
}

/*
 * A look at the tables may be older than a command of the session's own, which then knows better.
 * What was struck out stays so, unless it got a keeper since.
 */
void
px_kept_proved(px_kept *s, int32_t kept, px_usec sent_us, px_usec served_us)
{
	if (kept < s->kept)
		return;
	if (kept > s->kept)
	{
		s->kept = kept;
		s->struck = false;
		s->heard_us = served_us;
	}
	if (!s->struck)
		s->proof_us = px_max64(s->proof_us, sent_us);
}

px_usec
px_kept_left(const px_kept *s, px_usec now)
{
	px_usec until = s->proof_us + s->ttl_us;

	return s->proof_us != 0 && until > now ? until - now : 0;
}

px_usec
px_kept_heard(px_kept *s, px_usec now, px_usec served_us)
{
	if (!s->struck)
		s->heard_us = px_max64(s->heard_us, served_us);
	return px_kept_left(s, now);
}

bool
px_kept_strike(px_kept *s, px_usec served_us)
{
	if (s->connection ? !s->disconnected : served_us < s->heard_us + patience(s->ttl_us))
		return s->struck;
	s->struck = true;
	s->proof_us = 0;
	return true;
}

void
px_pulses_carry(px_pulse *found, size_t n, const px_pulse *before, size_t n_before, px_usec now,
				px_usec served_us, px_usec most_us)
{
	size_t b = 0;

	for (size_t i = 0; i < n; i++)
	{
		found[i].most_us = most_us;
		while (b < n_before && before[b].node < found[i].node)
			b++;
		/* who kept nothing until now had no reason to beat */
		if (b < n_before && before[b].node == found[i].node && before[b].beat == found[i].beat &&
			(before[b].shortest_ttl_us != 0 || found[i].shortest_ttl_us == 0))
		{
			bool counts = px_max64(before[b].most_us, most_us) <=
						  allowance(px_beat_interval(found[i].shortest_ttl_us));

			found[i].served_us = counts ? before[b].served_us : served_us;
			found[i].seen_us = before[b].seen_us;
		}
		else
		{
			found[i].served_us = served_us;
			found[i].seen_us = now;
		}
	}
}

void
px_judged_carry(px_judged *found, size_t n, const px_judged *before, size_t n_before,
				px_usec served_us)
{
	size_t b = 0;

	for (size_t i = 0; i < n; i++)
	{
		while (b < n_before && before[b].id < found[i].id)
			b++;
		found[i].served_us =
			b < n_before && before[b].id == found[i].id && before[b].kept == found[i].kept
				? before[b].served_us
				: served_us;
	}
}

bool
px_pulse_suspect(const px_pulse *p, px_usec now)
{
	return p->shortest_ttl_us != 0 &&
		   now >= p->seen_us + allowance(px_beat_interval(p->shortest_ttl_us));
}

/*
 * A keeper that has beaten long ago, and then gets a session, proves itself with that: so the time
 * counts from the later of both.
 */
bool
px_judged_over(const px_judged *s, const px_pulse *keeper, unsigned rank, px_usec served_us)
{
	px_usec since = px_max64(s->served_us, keeper->served_us);

	return served_us >= since + patience(s->ttl_us) + rank * px_beat_interval(s->ttl_us);
}

px_usec
px_delay_ends(px_usec seen_us, px_usec delay_us)
{
	return seen_us + patience(delay_us);
}
