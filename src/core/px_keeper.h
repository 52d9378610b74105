/*
 * px_keeper.h
 *	  Sessions with a time to live: for how long a node may vouch for one, and when one is over.
 *
 * A session is a row of a consensus table.  It lives until a command changes that row, so at every
 * slot all nodes agree whether it does.  The node that keeps it knows more: nobody will end it before
 * a certain moment.  It promises that to the client, and renews the promise from memory.
 *
 * Words:
 *	 - keeper: the node where a session's client calls.  It proves itself alive with a *beat*, one
 *	   small command for all its sessions together;
 *	 - proof: the moment just before a command was sent whose result showed the session alive.  The
 *	   keeper vouches for it until proof + time to live (T), never longer;
 *	 - judge: any other node.  It ends a session 1.2 T after it has applied the last command by which
 *	   the keeper proved anything, provided that at the slot the keeper has not beaten again;
 *	 - served clock: counts like the node's own clock, but stands still while the node's own beats are
 *	   not decided.  Silence is measured by it.  So neither an hour without a majority nor a pause of the
 *	   judge counts as silence of others.
 *
 * Why no promise outlives its session: what the judge has applied had been decided after the proof, and
 * its 1.2 T are longer than the keeper's T as long as no clock runs a fifth faster than another.
 *
 * Only the decisions are here.  The caller keeps the sessions, in whatever it likes to keep them in,
 * proposes, and looks at the tables: src/features/leases, test/sim/sessions.c.
 */
#ifndef PX_KEEPER_H
#define PX_KEEPER_H

#include "px_base.h"

#define PX_BEATS_PER_TTL 5 /* beats of a keeper in the shortest time to live of its sessions */

typedef struct px_served
{
	px_usec base_us; /* what it showed ... */
	px_usec at_us;   /* ... when the last beat was decided */
	px_usec most_us; /* it counts on from there for so long */
} px_served;

/* What it shows at 'now'. */
extern px_usec px_served_at(const px_served *s, px_usec now);

/* A beat of this node has been decided, and the next is due in 'interval_us'. */
extern void px_served_beat(px_served *s, px_usec now, px_usec interval_us);

/*
 * The node keeps a session with this time to live, as of that reading.  If the last beat was sent for longer
 * ones, the clock must not count on for as long as they allow.
 */
extern void px_served_limit(px_served *s, px_usec served_us, px_usec ttl_us);

/* When the next beat is due for the clock to keep counting, even if the sessions that it was set for have ended. */
extern px_usec px_served_due(const px_served *s);

/* How often a node beats whose shortest time to live is this. */
extern px_usec px_beat_interval(px_usec shortest_ttl_us);

/* ------------------------------------------------------------------
 * At the keeper
 * ------------------------------------------------------------------
 */

typedef struct px_kept
{
	int64_t id;
	int32_t kept;      /* how often it has got another keeper: of which time this speaks */
	px_usec ttl_us;    /* T */
	px_usec proof_us;  /* on the node's clock; 0: none, or struck out */
	px_usec heard_us;  /* on the served clock: the client's last sign of life */
	bool connection;   /* lives as long as a connection, which is its sign of life */
	bool disconnected; /* and that has ended */
	bool struck;       /* out of the list of those vouched for, for its end has been proposed */
} px_kept;

/* A command sent at 'sent_us' (0: none) has shown the session alive with this keeper. */
extern void px_kept_proved(px_kept *s, int32_t kept, px_usec sent_us, px_usec served_us);

/*
 * The client calls.  What is left of the promise, counted from now; 0: nothing can be promised until
 * a command has shown that it lives.
 */
extern px_usec px_kept_heard(px_kept *s, px_usec now, px_usec served_us);
extern px_usec px_kept_left(const px_kept *s, px_usec now);

/*
 * Is it time to end it, because its client has gone?  Then it is struck out first, and the end is
 * proposed on the condition that 'kept' is still the same.
 */
extern bool px_kept_strike(px_kept *s, px_usec served_us);

/* ------------------------------------------------------------------
 * At the judge
 * ------------------------------------------------------------------
 */

/* Another node, as far as it keeps sessions. */
typedef struct px_pulse
{
	px_node node;
	int64_t beat;            /* applied here */
	px_usec served_us;       /* first seen then, on the served clock ... */
	px_usec seen_us;         /* ... and on the node's own */
	px_usec most_us;         /* of the served clock, at the last look */
	px_usec shortest_ttl_us; /* of the sessions it keeps; 0: it keeps none */
} px_pulse;

/* A session that it keeps. */
typedef struct px_judged
{
	int64_t id;
	px_node node;
	int32_t kept;
	px_usec ttl_us;
	px_usec served_us; /* first seen with this keeper then */
} px_judged;

/*
 * The judge has looked at the tables again, and found these, ascending by node or id.  What it knew
 * before about the same gives them their times; the others are seen now for the first time.
 *
 * 'most_us' is that of the served clock.  While the judge beats only for sessions that are longer than a node's,
 * the clock can count on through an outage that they would not survive, so that node's silence does not count yet.
 */
extern void px_pulses_carry(px_pulse *found, size_t n, const px_pulse *before, size_t n_before,
							px_usec now, px_usec served_us, px_usec most_us);
extern void px_judged_carry(px_judged *found, size_t n, const px_judged *before, size_t n_before,
							px_usec served_us);

/* It should have beaten by now: the judge begins to beat itself, and so to count. */
extern bool px_pulse_suspect(const px_pulse *p, px_usec now);

/*
 * Is it time to end the session, provided that its keeper's beat and 'kept' are still the same?
 * 'rank': how many other judges may come first.
 */
extern bool px_judged_over(const px_judged *s, const px_pulse *keeper, unsigned rank,
						   px_usec served_us);

/* ------------------------------------------------------------------
 * Behind the end
 * ------------------------------------------------------------------
 */

/*
 * A lock goes on keeping others out for so long after its session was lost.  Who has seen the end at
 * 'seen_us', on any clock, may let them in then.
 */
extern px_usec px_delay_ends(px_usec seen_us, px_usec delay_us);

#endif /* PX_KEEPER_H */
