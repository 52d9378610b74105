/*
 * px_sequence_counter.c
 *	  The counter of an ordered sequence, in the memory of its holder.
 *
 * A counter is created by the first request that shows a term with the token of this node's pending
 * claim.  That consumes the token.  A crash forgets it, too, so no term is ever counted from 0 twice.
 */
#include "px_sequence.h"

static px_counter *
find(px_counters *set, uint64_t id)
{
	for (int i = 0; i < PX_COUNTER_WAYS; i++)
	{
		if (set->ways[i].id == id)
			return &set->ways[i];
	}
	return NULL;
}

/* Frees the least recently used counter.  One that is free has never been touched. */
static px_counter *
make_room(px_counters *set, px_usec now, px_eviction *eviction)
{
	px_counter *c = &set->ways[0];

	for (int i = 1; i < PX_COUNTER_WAYS; i++)
	{
		if (set->ways[i].touched_at < c->touched_at)
			c = &set->ways[i];
	}
	if (c->term != 0 && now >= c->not_before)
	{
		eviction->id = c->id;
		eviction->command = (px_range_command){
			.action = PX_RANGE_CLAIM, .term = c->term, .end = PX_TERM_RELEASED, .used = c->used};
	}
	*c = (px_counter){0};
	return c;
}

uint64_t
px_counters_expect(px_counters *set, uint64_t id, uint64_t term, uint64_t new_token, px_usec now,
				   px_eviction *eviction)
{
	px_counter *c = find(set, id);

	PX_ASSERT(id != 0 && new_token != 0);
	eviction->id = 0;
	if (c == NULL)
		c = make_room(set, now, eviction);
	c->id = id;
	c->touched_at = now;
	if (c->token == 0 || term > c->claimed_after)
	{
		c->token = new_token;
		c->claimed_after = term;
		c->claimed_at = now;
	}
	return c->token;
}

static void
begin_counting(px_counter *c, const px_counter_request *request, px_usec now)
{
	*c = (px_counter){
		.id = c->id,
		.term = request->term,
		.confirmed_at = c->claimed_at,
		.not_before = request->forced ? now + PX_SEQUENCE_TAKEOVER_US : 0,
		.batch = PX_SEQUENCE_MIN_BATCH,
		.wanted_at = now,
	};
}

/* Everybody who finds the range used up is told to extend it to the same size. */
static uint64_t
extension(px_counter *c, uint64_t count, px_usec now)
{
	if (c->wanted <= c->reserved)
	{
		if (now - c->wanted_at < PX_SEQUENCE_BATCH_US)
			c->batch = px_min64(c->batch * 2, PX_SEQUENCE_MAX_BATCH);
		else
			c->batch = px_max64(c->batch / 2, PX_SEQUENCE_MIN_BATCH);
		c->wanted = c->reserved + px_min64(px_max64(c->batch, count), UINT64_MAX - c->reserved);
		c->wanted_at = now;
	}
	return c->wanted;
}

static px_counter_answer
draw(px_counter *c, const px_counter_request *request, px_node from, px_usec now)
{
	px_counter_answer answer = {PX_COUNTER_GRANTED, c->used, 0, now};

	if (request->stamp <= now)
		c->confirmed_at = px_max64(c->confirmed_at, request->stamp);

	/* A caller that has caught up needs no lease: any later term began during its call. */
	if (!request->fresh && now >= c->confirmed_at + PX_SEQUENCE_LEASE_US)
	{
		answer.result = PX_COUNTER_UNCONFIRMED;
		return answer;
	}
	if (c->used == c->reserved)
	{
		answer.result = PX_COUNTER_EMPTY;
		answer.count = extension(c, request->count, now);
		return answer;
	}
	answer.count = px_min64(request->count, c->reserved - c->used);
	c->used += answer.count;
	c->streak = from == c->last_user ? c->streak + 1 : 1;
	c->last_user = from;
	if (from != 0 && c->streak >= PX_SEQUENCE_STREAK)
		c->released = true;
	return answer;
}

px_counter_answer
px_counters_serve(px_counters *set, const px_counter_request *request, px_node from, px_usec now)
{
	px_counter *c = request->id != 0 && request->term != 0 ? find(set, request->id) : NULL;

	if (c != NULL && request->term > c->term && c->token != 0 && request->token == c->token)
		begin_counting(c, request, now);
	if (c == NULL || request->term > c->term)
		return (px_counter_answer){.result = PX_COUNTER_UNKNOWN};
	if (request->term < c->term)
		return (px_counter_answer){.result = PX_COUNTER_SUPERSEDED};

	c->touched_at = now;
	c->reserved = px_max64(c->reserved, request->reserved);
	if (request->verb == PX_COUNTER_PEEK)
		return (px_counter_answer){.result = PX_COUNTER_POSITION, .used = c->used};
	if (now < c->not_before)
		return (px_counter_answer){.result = PX_COUNTER_WAIT, .count = c->not_before - now};
	if (request->verb == PX_COUNTER_RELEASE)
		c->released = true;
	if (c->released)
		return (px_counter_answer){.result = PX_COUNTER_RELEASED, .used = c->used};
	return draw(c, request, from, now);
}
