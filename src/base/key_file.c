/*
 * key_file.c
 *	  Sets of 64-bit keys in temporary files, which other processes can search.
 *
 * A large transaction has more keys than memory should hold, and its own process may be busy or idle when somebody
 * asks for one.  The file is a series of *segments*, each a hash table with linear probing.  The owner maps only the
 * last one, and appends another when that is full, so nothing is ever rehashed.  A search reads a few entries of each.
 *
 * An entry is the key's hash, with the lowest bits replaced by the caller's; 0 is free.  So a search finds a key that
 * was not added with a probability of about n / 2^58.  The hash has a secret, because users can choose their keys.
 *
 * State: the files.  The server removes those that a crash leaves.
 */
#include "postgres.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/file_utils.h"
#include "miscadmin.h"
#include "storage/fd.h"
#include "utils/memutils.h"

#include "base/key_file.h"
#include "base/shmem.h"

#define DIRECTORY "base/" PG_TEMP_FILES_DIR

/* Segments double in size, from 128 kB to 16 MB. */
#define FIRST_LOG2 14
#define LAST_LOG2 21

#define ENTRIES_READ_AT_ONCE 64
#define PREFETCH_DISTANCE 16

typedef struct Segment
{
	off_t offset;
	int log2; /* of its number of entries */
} Segment;

struct PaxosKeyFile
{
	PaxosKeyFileName name;
	MemoryContext cxt;
	MemoryContextCallback removal;
	Segment segment;
	uint64 *entries; /* of that segment; NULL before the first key */
	Size room;
};

static const Segment first_segment = {0, FIRST_LOG2};

static Size
entries_in(Segment s)
{
	return (Size) 1 << s.log2;
}

static Size
bytes_in(Segment s)
{
	return entries_in(s) * sizeof(uint64);
}

static Segment
segment_after(Segment s)
{
	return (Segment){s.offset + (off_t) bytes_in(s), Min(s.log2 + 1, LAST_LOG2)};
}

static uint64
hash_of(uint64 key)
{
	return key * (paxos_shared->secret[2] | 1) & ~(uint64) PAXOS_KEY_FILE_BITS;
}

static Size
home_of(uint64 hash, Segment s)
{
	return (Size) (hash >> (64 - s.log2));
}

/* Does the search for this hash end here? */
static bool
is_place_of(uint64 entry, uint64 hash)
{
	return entry == 0 || (entry & ~(uint64) PAXOS_KEY_FILE_BITS) == hash;
}

PaxosKeyFileName
paxos_key_file_name(const char *kind, uint64 number)
{
	PaxosKeyFileName name;

	snprintf(name.path, sizeof(name.path), "%s/%s.paxos_%s.%u." UINT64_FORMAT, DIRECTORY,
			 PG_TEMP_FILE_PREFIX, kind, MyDatabaseId, number);
	return name;
}

/* ---- the owner ---- */

static void
unmap(PaxosKeyFile *file)
{
	if (file->entries != NULL)
		(void) munmap(file->entries, bytes_in(file->segment));
}

static void
remove_file(void *arg)
{
	PaxosKeyFile *file = arg;

	unmap(file);
	(void) unlink(file->name.path);
}

PaxosKeyFile *
paxos_key_file_create(PaxosKeyFileName name)
{
	MemoryContext cxt =
		AllocSetContextCreate(TopTransactionContext, "paxos key file", ALLOCSET_SMALL_SIZES);
	PaxosKeyFile *file = MemoryContextAllocZero(cxt, sizeof(PaxosKeyFile));

	file->name = name;
	file->cxt = cxt;
	file->removal = (MemoryContextCallback){.func = remove_file, .arg = file};
	MemoryContextRegisterResetCallback(cxt, &file->removal);
	(void) MakePGDirectory(DIRECTORY);
	(void) unlink(name.path);
	return file;
}

void
paxos_key_file_drop(PaxosKeyFile *file)
{
	MemoryContextDelete(file->cxt);
}

/*
 * The space is allocated first, because a full disk would otherwise raise SIGBUS.  A file that somebody has removed is not
 * created again: its earlier segments would read as empty.
 */
static void
append_segment(PaxosKeyFile *file)
{
	bool first = file->entries == NULL;
	Segment s = first ? first_segment : segment_after(file->segment);
	int fd = OpenTransientFile(file->name.path, O_RDWR | (first ? O_CREAT : 0) | PG_BINARY);
	void *entries = MAP_FAILED;

	if (fd >= 0)
	{
		do
			errno = posix_fallocate(fd, s.offset, (off_t) bytes_in(s));
		while (errno == EINTR);
		if (errno == 0)
			entries = mmap(NULL, bytes_in(s), PROT_READ | PROT_WRITE, MAP_SHARED, fd, s.offset);
	}
	if (entries == MAP_FAILED)
		ereport(ERROR, (errcode_for_file_access(),
						errmsg("could not extend temporary file \"%s\": %m", file->name.path)));
	(void) CloseTransientFile(fd);
	unmap(file);
	file->segment = s;
	file->entries = entries;
	file->room = entries_in(s) / 4 * 3;
}

uint64 *
paxos_key_file_place(PaxosKeyFile *file, uint64 key)
{
	uint64 hash = hash_of(key);
	volatile uint64 *place;
	Size at;

	if (file->room == 0)
		append_segment(file);
	at = home_of(hash, file->segment);
	while (!is_place_of(file->entries[at], hash))
		at = (at + 1) & (entries_in(file->segment) - 1);

	/* If the page must be made writable, that happens now. */
	place = &file->entries[at];
	*place = *place;
	return &file->entries[at];
}

void
paxos_key_file_put(PaxosKeyFile *file, uint64 *place, uint64 key, uint8 bits)
{
	Assert(bits != 0 && bits <= PAXOS_KEY_FILE_BITS);
	file->room -= *place == 0;
	*place |= hash_of(key) | bits;
}

void
paxos_key_file_add(PaxosKeyFile *file, uint64 key, uint8 bits)
{
	paxos_key_file_put(file, paxos_key_file_place(file, key), key, bits);
}

/* Nearly every key misses the processor's cache, so several are on their way at once. */
void
paxos_key_file_add_all(PaxosKeyFile *file, const uint64 *keys, int n, uint8 bits)
{
	for (int i = 0; i < n; i++)
	{
		paxos_key_file_add(file, keys[i], bits);
		if (i + PREFETCH_DISTANCE < n)
			__builtin_prefetch(
				&file->entries[home_of(hash_of(keys[i + PREFETCH_DISTANCE]), file->segment)]);
	}
}

/* ---- any process ---- */

static uint8
find_in_segment(int fd, Segment s, uint64 hash)
{
	uint64 entries[ENTRIES_READ_AT_ONCE];
	Size at = home_of(hash, s);

	for (Size seen = 0; seen < entries_in(s);)
	{
		Size n = Min(lengthof(entries), entries_in(s) - at);
		ssize_t got =
			pread(fd, entries, n * sizeof(uint64), s.offset + (off_t) (at * sizeof(uint64)));

		if (got != (ssize_t) (n * sizeof(uint64)))
			break;
		for (Size i = 0; i < n; i++)
		{
			if (is_place_of(entries[i], hash))
				return entries[i] & PAXOS_KEY_FILE_BITS;
		}
		seen += n;
		at = (at + n) & (entries_in(s) - 1);
	}
	return PAXOS_KEY_FILE_UNKNOWN;
}

uint8
paxos_key_file_find(PaxosKeyFileName name, const uint64 *keys, int n)
{
	int fd = BasicOpenFile(name.path, O_RDONLY | PG_BINARY);
	struct stat status;
	uint8 bits = 0;

	if (fd < 0)
		return errno == ENOENT ? 0 : PAXOS_KEY_FILE_UNKNOWN;
	if (fstat(fd, &status) != 0)
		bits = PAXOS_KEY_FILE_UNKNOWN;

	/* A segment that is not complete is being appended, and has no key yet. */
	for (Segment s = first_segment;
		 bits != PAXOS_KEY_FILE_UNKNOWN && segment_after(s).offset <= status.st_size;
		 s = segment_after(s))
	{
		for (int i = 0; i < n; i++)
			bits |= find_in_segment(fd, s, hash_of(keys[i]));
	}
	(void) close(fd);
	return bits;
}
