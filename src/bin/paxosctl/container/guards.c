/*
 * guards.c
 *	  The volumes that "run" must not use.
 *
 * postmaster.pid does not keep a second container out, because that sees neither the processes nor the shared memory of the
 * first.  A lock on a file does, and ends with its holders.  It is on PG_VERSION: initdb accepts no file of ours, that one is
 * never replaced, and a lock on the directory would not reach other machines (and is taken by server.c).
 */
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "files.h"
#include "guards.h"
#include "plan.h"
#include "report.h"
#include "variables.h"

/* For the last processes of a node that has just been stopped. */
#define LOCK_SECONDS 3

void
lock_volume(void)
{
	static int fd = -1;
	double deadline = seconds_now() + LOCK_SECONDS;

	if (fd >= 0)
		return;
	fd = open(format("%s/PG_VERSION", container.directory), O_RDWR | O_NOFOLLOW);
	while (fd >= 0 && flock(fd, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK)
	{
		if (seconds_now() > deadline)
			fail(
				EXIT_ERROR, NULL,
				"To run a command beside a node, use \"exec\" of Docker or kubectl instead of \"run\".",
				"another container is using data directory \"%s\"", container.directory);
		pause_briefly();
	}
}

/* The pattern is relative to the directory. */
static void
check_no_data_in(const char *directory, const char *pattern)
{
	Buffer escaped = {0};
	glob_t found;

	for (const char *c = directory; *c != '\0'; c++)
		append(&escaped, *c == '/' ? "%c" : "\\%c", *c);
	if (glob(format("%s/%sPG_VERSION", contents(&escaped), pattern), GLOB_BRACE, NULL, &found) == 0)
	{
		const char *data = directory_of(found.gl_pathv[found.gl_pathc - 1]);

		fail(EXIT_ERROR, format("A server's data is in \"%s\".", data),
			 format("To use that data, set PGDATA=%s.  Otherwise use another volume.", data),
			 "data directory \"%s\" is empty, but its volume is not", container.directory);
	}
	globfree(&found);
}

/* The official image has the data at the top or in 18/docker, and its documentation suggests pgdata. */
void
check_no_data_nearby(void)
{
	const char *top = directory_of(container.directory);

	if (ends_with(container.directory, "/docker"))
		top = directory_of(top);
	check_no_data_in(container.directory, "{*/,*/docker/}");
	check_no_data_in(top, "{,data/,pgdata/,[0-9]*/docker/}");
}
