/*
 * plan.h
 *	  The steps that a command is going to take.
 */
#ifndef PAXOSCTL_PLAN_H
#define PAXOSCTL_PLAN_H

#include "text.h"

typedef void (*StepFunction)(const void *argument);

/* The description completes the sentence "paxosctl will ...". */
extern void plan_add(StepFunction function, const void *argument, const char *fmt, ...)
	PRINTF_LIKE(3, 4);

/* Prints the plan, and carries it out.  With --dry-run, it exits instead. */
extern void plan_run(void);

/* For steps that wait: a monotonic clock in seconds, and the pause between two attempts. */
extern double seconds_now(void);
extern void pause_briefly(void);

#endif /* PAXOSCTL_PLAN_H */
