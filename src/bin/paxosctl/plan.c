/*
 * plan.c
 *	  The steps that a command is going to take.
 *
 * A command changes nothing outside its steps.  All of its checks therefore run before the first
 * change, and --dry-run needs no code of its own.
 */
#include <assert.h>
#include <time.h>

#include "options.h"
#include "plan.h"
#include "report.h"

#define MAX_STEPS 80

typedef struct Step
{
	StepFunction function;
	const void *argument;
	const char *description;
} Step;

static Step steps[MAX_STEPS];
static int n_steps;

void
plan_add(StepFunction function, const void *argument, const char *fmt, ...)
{
	va_list args;

	assert(n_steps < MAX_STEPS);
	va_start(args, fmt);
	steps[n_steps++] = (Step){function, argument, vformat(fmt, args)};
	va_end(args);
}

void
plan_run(void)
{
	Buffer json = {0};

	note("%s", n_steps == 0      ? "Nothing needs to be changed."
			   : options.dry_run ? "paxosctl would:"
								 : "paxosctl will:");
	for (int i = 0; i < n_steps; i++)
	{
		note("  - %s", one_line(steps[i].description));
		append_item(&json, ", ", quote_json(steps[i].description));
	}
	result_add("dry_run", json_bool(options.dry_run));
	result_add("plan", format("[%s]", contents(&json)));
	if (options.dry_run)
		finish(EXIT_OK);

	for (int i = 0; i < n_steps; i++)
		steps[i].function(steps[i].argument);
}

double
seconds_now(void)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	return (double) now.tv_sec + (double) now.tv_nsec / 1e9;
}

void
pause_briefly(void)
{
	nanosleep(&(struct timespec){.tv_nsec = 100 * 1000 * 1000}, NULL);
}
