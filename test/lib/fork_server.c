/*
 * fork_server.c
 *	  Runs a program many times, and has it dynamically linked only once.
 *
 * Most of the processor time of a short psql run goes to linking the libraries of libpq, and the tests start psql for
 * each statement.  With this library in LD_PRELOAD, the process stops before main() and reads requests from standard
 * input.  For each it forks a child, which continues into main() with the original arguments.
 *
 * A request is a sequence of zero-terminated strings: the files for standard input, output and error, the working
 * directory, and the environment, followed by an empty string.  The reply is two lines: the child's process ID, and its
 * wait status.  PaxosForkServer.pm is the client.
 */
#define _GNU_SOURCE

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

enum
{
	FIELD_STDIN,
	FIELD_STDOUT,
	FIELD_STDERR,
	FIELD_DIRECTORY,
	FIELD_ENVIRONMENT,
	MAX_FIELDS = 4096
};

/* The last request, terminated by NULL. */
static char *fields[MAX_FIELDS];

static _Noreturn void
fail(const char *what)
{
	perror(what);
	_exit(127);
}

/* Returns 0 at the end of the input. */
static int
read_request(FILE *requests)
{
	for (int i = 0; i < MAX_FIELDS; i++)
	{
		size_t size = 0;

		free(fields[i]);
		fields[i] = NULL;
		if (getdelim(&fields[i], &size, '\0', requests) < 0)
			return 0;
		if (fields[i][0] == '\0')
		{
			free(fields[i]);
			fields[i] = NULL;
			return i >= FIELD_ENVIRONMENT;
		}
	}
	return 0;
}

static void
redirect(int to, const char *file, int flags)
{
	int fd = open(file, flags, 0666);

	if (fd < 0 || dup2(fd, to) < 0)
		fail(file);
	close(fd);
}

static void
prepare_child(void)
{
	redirect(STDIN_FILENO, fields[FIELD_STDIN], O_RDONLY);
	redirect(STDOUT_FILENO, fields[FIELD_STDOUT], O_WRONLY | O_CREAT | O_TRUNC);
	redirect(STDERR_FILENO, fields[FIELD_STDERR], O_WRONLY | O_CREAT | O_TRUNC);
	if (chdir(fields[FIELD_DIRECTORY]) != 0)
		fail(fields[FIELD_DIRECTORY]);
	clearenv();
	for (char **variable = &fields[FIELD_ENVIRONMENT]; *variable != NULL; variable++)
		putenv(*variable);
}

/* Returns only in a child. */
__attribute__((constructor)) static void
serve(void)
{
	/* A stream of its own, so that the child finds stdin unused. */
	FILE *requests = fdopen(dup(STDIN_FILENO), "r");

	if (requests == NULL)
		fail("standard input");
	while (read_request(requests))
	{
		pid_t child = fork();
		int status;

		if (child < 0)
			fail("fork");
		if (child == 0)
		{
			fclose(requests);
			prepare_child();
			return;
		}
		dprintf(STDOUT_FILENO, "%d\n", (int) child);
		if (waitpid(child, &status, 0) < 0)
			fail("waitpid");
		dprintf(STDOUT_FILENO, "%d\n", status);
	}
	_exit(0);
}
