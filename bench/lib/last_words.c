/*
 * last_words.c
 *	  For LD_PRELOAD: a process that exits appends a line to the file BENCH_LAST_WORDS, with its parent's id, its own, and the
 *	  nanoseconds for which it has run.  /proc has the time of ended children only in steps of 10 ms.
 */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

__attribute__((destructor)) static void
say_last_words(void)
{
	const char *path = getenv("BENCH_LAST_WORDS");
	int file = path != NULL ? open(path, O_WRONLY | O_APPEND | O_CLOEXEC) : -1;
	struct timespec ran;

	if (file < 0)
		return;
	clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &ran);
	dprintf(file, "%d %d %lld\n", getppid(), getpid(), ran.tv_sec * 1000000000LL + ran.tv_nsec);
	close(file);
}
