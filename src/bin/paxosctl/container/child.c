/*
 * child.c
 *	  The processes that "run" starts.
 *
 * The code of the other commands exits after an error and frees nothing.  So whatever "run" repeats is done in a process
 * of its own.
 */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "child.h"
#include "plan.h"
#include "report.h"

/* In tenths of a second.  The pause grows by one with each attempt. */
#define LONGEST_PAUSE 30

#define REMINDER_SECONDS 60

pid_t
start_child(int orphan_signal)
{
	pid_t parent = getpid();
	pid_t child = fork();
	sigset_t none;

	if (child < 0)
		fail_system("could not fork");
	if (child == 0)
	{
		if (prctl(PR_SET_PDEATHSIG, orphan_signal) != 0 || getppid() != parent)
			_exit(EXIT_ERROR);
		sigemptyset(&none);
		sigprocmask(SIG_SETMASK, &none, NULL);
	}
	return child;
}

void
become_program(char **arguments)
{
	signal(SIGPIPE, SIG_DFL);
	execvp(arguments[0], arguments);
	fail_system("could not run \"%s\"", arguments[0]);
}

/* Shows only the lines that the previous attempt has not printed, and keeps this one's in their place. */
static bool
attempt(void (*function)(void), Buffer *previous)
{
	Buffer printed = {0};
	char *line = NULL;
	size_t size = 0;
	FILE *output;
	int ends[2];
	int status;
	pid_t child;

	if (pipe(ends) != 0)
		fail_system("could not create a pipe");
	child = start_child(SIGKILL);
	if (child == 0)
	{
		if (dup2(ends[1], STDERR_FILENO) < 0)
			fail_system("could not redirect standard error");
		function();
		exit(EXIT_OK);
	}
	close(ends[1]);
	if ((output = fdopen(ends[0], "r")) == NULL)
		fail_system("could not read from a pipe");
	while (getline(&line, &size, output) > 0)
	{
		if (strstr(contents(previous), line) == NULL)
			fputs(line, stderr);
		append(&printed, "%s", line);
	}
	free(line);
	fclose(output);
	free(previous->data);
	*previous = printed;
	return waitpid(child, &status, 0) == child && status == 0;
}

pid_t
keep_trying(void (*function)(void))
{
	pid_t child = start_child(SIGKILL);
	double reminder = seconds_now() + REMINDER_SECONDS;
	Buffer previous = {0};
	int pause = 1;

	if (child != 0)
		return child;
	while (!attempt(function, &previous))
	{
		for (int i = 0; i < pause; i++)
			pause_briefly();
		pause += pause < LONGEST_PAUSE;
		if (seconds_now() > reminder)
		{
			free(previous.data);
			previous = (Buffer){0};
			reminder = seconds_now() + REMINDER_SECONDS;
		}
	}
	exit(EXIT_OK);
}
