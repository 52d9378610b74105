/*
 * wall_clock.c
 *	  A wall clock that leaps, or runs at another speed: a library that is loaded before libc
 *	  (LD_PRELOAD) into every process of a server.
 *
 * TORTURE_CLOCK names a file that holds a Setting.  It is mapped, so the harness changes the clock
 * of a running server by writing to it.
 *
 * libfaketime cannot do this: it reads its file with stdio, also when PostgreSQL asks for the time
 * in a signal handler, and then waits for ever if the signal has interrupted malloc().
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/select.h> /* not sys/time.h, whose gettimeofday() varies between versions of libc */
#include <time.h>
#include <unistd.h>

#define NS_PER_S INT64_C(1000000000)

typedef struct Setting
{
	int64_t ahead_s; /* at the true time since_s */
	int64_t since_s;
	int64_t gain_percent; /* from then on; negative if it is slow */
} Setting;

static const volatile Setting *setting;
static int (*true_time)(clockid_t, struct timespec *);

/* Another library's constructor may ask for the time before this one has run. */
__attribute__((constructor)) static void
set_up(void)
{
	const char *file = getenv("TORTURE_CLOCK");
	void *mapped;
	int fd;

	if (true_time != NULL)
		return;
	true_time = (int (*)(clockid_t, struct timespec *)) dlsym(RTLD_NEXT, "clock_gettime");
	fd = file != NULL ? open(file, O_RDONLY | O_CLOEXEC) : -1;
	if (fd < 0)
		return;
	mapped = mmap(NULL, sizeof(Setting), PROT_READ, MAP_SHARED, fd, 0);
	close(fd);
	if (mapped != MAP_FAILED)
		setting = mapped;
}

int
clock_gettime(clockid_t clock_id, struct timespec *tp)
{
	int64_t ns;

	set_up();
	if (true_time(clock_id, tp) != 0)
		return -1;
	if (setting == NULL || (clock_id != CLOCK_REALTIME && clock_id != CLOCK_REALTIME_COARSE))
		return 0;
	ns = tp->tv_sec * NS_PER_S + tp->tv_nsec;
	ns += setting->ahead_s * NS_PER_S +
		  (ns - setting->since_s * NS_PER_S) / 100 * setting->gain_percent;
	tp->tv_sec = ns / NS_PER_S;
	tp->tv_nsec = ns % NS_PER_S;
	return 0;
}

int
gettimeofday(struct timeval *restrict tv, void *restrict tz)
{
	struct timespec now;

	(void) tz;
	if (clock_gettime(CLOCK_REALTIME, &now) != 0)
		return -1;
	tv->tv_sec = now.tv_sec;
	tv->tv_usec = now.tv_nsec / 1000;
	return 0;
}

time_t
time(time_t *timer)
{
	struct timespec now;

	if (clock_gettime(CLOCK_REALTIME, &now) != 0)
		return -1;
	if (timer != NULL)
		*timer = now.tv_sec;
	return now.tv_sec;
}
