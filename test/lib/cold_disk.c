/*
 * cold_disk.c
 *	  A disk whose reads take long, but which serves any number at once: a library for LD_PRELOAD.  PaxosColdDisk.pm
 *	  controls it through the file that COLD_DISK names.
 *
 * A block of the chosen files arrives a fixed time after it was requested, by posix_fadvise() or by a read.  The kernel's
 * cache keeps it only until it has been read.
 *
 * "Rounds" count how often that time must pass, however fast the machine is: a read of a block that was requested in the
 * current round begins the next one.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

#define FILES 16
#define BLOCKS 32768
#define BLOCK_BYTES 8192
#define US_PER_S 1000000
#define NS_PER_US 1000

typedef struct Block
{
	int64_t round; /* in which it was requested */
	int64_t arrives_us;
} Block;

typedef struct Disk
{
	int64_t delay_us;
	int64_t first_round; /* earlier requests are forgotten */
	int64_t round;
	int64_t requests;
	int64_t inodes[FILES];
	Block blocks[FILES][BLOCKS];
} Disk;

static Disk *disk;
static ssize_t (*real_pread)(int, void *, size_t, off_t);
static ssize_t (*real_preadv)(int, const struct iovec *, int, off_t);
static int (*real_fadvise)(int, off_t, off_t, int);

__attribute__((constructor)) static void
start(void)
{
	const char *path = getenv("COLD_DISK");
	int fd = path != NULL ? open(path, O_RDWR | O_CLOEXEC) : -1;

	if (fd < 0 || ftruncate(fd, sizeof(Disk)) != 0)
		abort();
	disk = mmap(NULL, sizeof(Disk), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	if (disk == MAP_FAILED)
		abort();
	close(fd);
	real_pread = dlsym(RTLD_NEXT, "pread");
	real_preadv = dlsym(RTLD_NEXT, "preadv");
	real_fadvise = dlsym(RTLD_NEXT, "posix_fadvise");
}

static int64_t
now_us(void)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	return now.tv_sec * US_PER_S + now.tv_nsec / NS_PER_US;
}

/* NULL if the file is not slow. */
static Block *
request(int fd, off_t offset)
{
	struct stat file;
	Block *block = NULL;

	if (disk->inodes[0] == 0 || fstat(fd, &file) != 0)
		return NULL;
	for (int i = 0; i < FILES; i++)
	{
		if (disk->inodes[i] == (int64_t) file.st_ino)
			block = &disk->blocks[i][offset / BLOCK_BYTES % BLOCKS];
	}
	if (block != NULL && block->round < disk->first_round)
	{
		*block = (Block){disk->round, now_us() + disk->delay_us};
		__atomic_add_fetch(&disk->requests, 1, __ATOMIC_RELAXED);
	}
	return block;
}

static void
await_block(int fd, off_t offset)
{
	Block *block = request(fd, offset);
	struct timespec until;

	if (block == NULL)
		return;
	until.tv_sec = block->arrives_us / US_PER_S;
	until.tv_nsec = block->arrives_us % US_PER_S * NS_PER_US;
	while (block->arrives_us > now_us() &&
		   clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &until, NULL) == EINTR)
		;
	if (block->round == disk->round)
		disk->round++;
	block->round = 0;
}

ssize_t
pread(int fd, void *buf, size_t nbytes, off_t offset)
{
	await_block(fd, offset);
	return real_pread(fd, buf, nbytes, offset);
}

ssize_t
preadv(int fd, const struct iovec *iovec, int count, off_t offset)
{
	await_block(fd, offset);
	return real_preadv(fd, iovec, count, offset);
}

int
posix_fadvise(int fd, off_t offset, off_t len, int advise)
{
	if (advise == POSIX_FADV_WILLNEED)
		(void) request(fd, offset);
	return real_fadvise(fd, offset, len, advise);
}
