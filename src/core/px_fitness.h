/*
 * px_fitness.h
 *	  Which nodes are fit to hold locks and sequences (protocol.md § 6.6).
 */
#ifndef PX_FITNESS_H
#define PX_FITNESS_H

#include "px_base.h"

/* These numbers are part of the protocol. */
typedef enum px_grade
{
	PX_FIT,
	PX_FIT_BUT_SLOW,      /* it keeps its locks, but gives up the roles in which it serves others */
	PX_UNFIT_UNREACHABLE, /* in one direction at least */
	PX_UNFIT_STALLING,    /* it keeps falling silent */
	PX_UNFIT_LAGGING,     /* it does not apply the log as the majority does */
	PX_GRADES
} px_grade;

static inline bool
px_is_fit(px_grade grade)
{
	return grade <= PX_FIT_BUT_SLOW;
}

/* ---- the leader's judgment of one node ---- */

typedef struct px_fitness_limits
{
	px_usec silence_us; /* the election timeout */
	px_usec lag_us;     /* 0: only silence counts */
} px_fitness_limits;

typedef struct px_fitness
{
	px_grade grade;
	bool connected;      /* the leader is connected to it */
	bool informed;       /* its last answer shows that it knows its grade */
	px_usec answered_at; /* on the leader's connection */
	px_usec called_at;   /* on its own */

	px_slot applied; /* these two as it last reported them */
	px_usec command_us;
	px_usec advanced_at; /* when either of them last changed */
	px_usec mark_at;     /* it has lacked slot 'mark' since then; 0: it is not behind */
	px_slot mark;
	px_usec last_mark_us;       /* how long it took to reach the previous mark; 0: there was none */
	px_usec longest_command_us; /* while it has been behind */

	px_usec least_round_trip_us;
	px_usec delay_us; /* the recent average above that */
	px_usec last_excess_us;
	px_usec slow_until;
	px_usec debt_us;
	px_usec pardon_at; /* from then on it can be pardoned again */
} px_fitness;

/* A node of which nothing but this grade is known. */
extern px_fitness px_fitness_presume(px_grade grade, const px_fitness_limits *limits, px_usec now);

/*
 * 'lacks' is a slot that a majority has applied, or 0 if the node is not behind.  'command_us' is how long its learner
 * has been working on its current command.
 */
extern void px_fitness_progress(px_fitness *f, px_slot applied, px_slot lacks, px_usec command_us,
								px_usec now);
extern void px_fitness_answer(px_fitness *f, const px_fitness_limits *limits, px_usec asked_at,
							  px_usec now);

/* The leader has run so much later than it meant to.  That counts against itself, and excuses the others. */
extern void px_fitness_own_delay(px_fitness *f, const px_fitness_limits *limits, px_usec late_us);
extern void px_fitness_excuse(px_fitness *f, px_usec late_us, px_usec now);

/* Sets its grade.  'needed': the other fit voters are no majority. */
extern void px_fitness_judge(px_fitness *f, const px_fitness_limits *limits, bool needed,
							 px_usec elapsed_us, px_usec now);

/* ---- what every node has been told ---- */

typedef struct px_rating
{
	px_node node;
	px_grade grade;
	px_usec since; /* if it is unfit */
} px_rating;

/* Nodes that it does not list are PX_FIT. */
typedef struct px_roster
{
	px_node self;
	px_usec
		valid_until; /* from then on this node must take itself for unreachable; 0: nobody is judged */
	px_slot required; /* a node that lacks this slot is behind */
	int n;
	px_rating ratings[PX_MAX_MEMBERS];
} px_roster;

extern void px_roster_set(px_roster *roster, px_rating rating);
extern px_rating px_roster_get(const px_roster *roster, px_node node, px_usec now);

#endif /* PX_FITNESS_H */
