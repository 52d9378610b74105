/*
 * awake.c
 *	  usage: awake PID
 *	  Keeps all processors from sleeping, until its parent with that id ends.
 *
 * A virtual processor that has nothing to do goes back to its host.  A busy host hands it out again
 * only after milliseconds, and a write with a dozen wake-ups then measures the host.  So a thread on each
 * processor runs whenever nothing else wants to, and gives way at once.  Booting with idle=poll does the same.
 *
 * Linux only.  No state.
 */
#define _GNU_SOURCE /* NOLINT(bugprone-reserved-identifier): glibc asks for it */
#include <err.h>
#include <errno.h>
#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <unistd.h>

static void *
spin(void *unused)
{
	for (;;)
		sched_yield();
	return unused;
}

/* The scheduler may share processors among sessions first (sched(7), "autogroup"), and then the policy alone does little. */
static void
come_last(void)
{
	struct sched_param none = {0};
	FILE *group;

	if (sched_setscheduler(0, SCHED_IDLE, &none) != 0 || setsid() < 0)
		err(1, "could not lower the priority");
	group = fopen("/proc/self/autogroup", "w");
	if (group != NULL && (fputs("19", group) < 0 || fclose(group) != 0))
		err(1, "could not lower the priority of the session");
}

static void
spin_on(int cpu)
{
	cpu_set_t one;
	pthread_t thread;

	CPU_ZERO(&one);
	CPU_SET(cpu, &one);
	errno = pthread_create(&thread, NULL, spin, NULL);
	if (errno == 0)
		errno = pthread_setaffinity_np(thread, sizeof(one), &one);
	if (errno != 0)
		err(1, "could not start a thread on processor %d", cpu);
}

int
main(int argc, char **argv)
{
	cpu_set_t allowed;

	if (argc != 2)
		errx(2, "usage: awake PID");
	if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != strtol(argv[1], NULL, 10))
		errx(1, "process %s is not its parent", argv[1]);
	come_last();
	if (sched_getaffinity(0, sizeof(allowed), &allowed) != 0)
		err(1, "could not ask for the processors");
	for (int cpu = 0; cpu < CPU_SETSIZE; cpu++)
	{
		if (CPU_ISSET(cpu, &allowed))
			spin_on(cpu);
	}
	for (;;)
		pause();
}
