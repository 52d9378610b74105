/*
 * probe.h
 *	  The checks of "paxosctl probe".
 */
#ifndef PAXOSCTL_PROBE_H
#define PAXOSCTL_PROBE_H

typedef enum Check
{
	CHECK_STARTUP,
	CHECK_LIVENESS,
	CHECK_READINESS,
	N_CHECKS
} Check;

extern const char *const check_names[N_CHECKS];

/* N_CHECKS if there is none of that name. */
extern Check check_named(const char *name);

/*
 * Exits unless the server passes, with one exception: if it answers but cannot write, the result says why.  That text can name
 * databases, and quote errors.  In a container, read_login_variables() must have been called.
 */
extern const char *run_check(Check check);

#endif /* PAXOSCTL_PROBE_H */
