/*
 * places.c
 *	  Room in shared memory for the clusters of further databases.
 *
 * PostgreSQL hands out shared memory only when it starts.  So paxos.max_databases clusters are laid out then, behind those of
 * paxos.database, and each gets its database later (src/features/server).  Its workers are dynamic ones.
 *
 * Invariants:
 *
 *	- A place is in the file before its database exists, and until that is gone.  The file is read before the first login, so no
 *	  session ever takes a replicated database for a local one.
 *	- A place is given anew only when no process points into it any more, and after it has been laid out as at a start.
 *	- A worker that PostgreSQL restarts carries the token of its place, and ends for good if that has changed.
 *
 * State: the places, in shared memory and in the file paxos_places.
 */
#include "postgres.h"

#include <unistd.h>

#include "miscadmin.h"
#include "port/pg_crc32c.h"
#include "postmaster/bgworker.h"
#include "storage/fd.h"
#include "storage/ipc.h"
#include "storage/lwlock.h"
#include "storage/shmem.h"
#include "utils/guc.h"

#include "base/once.h"
#include "base/places.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/worker.h"

#define FILE_NAME "paxos_places"
#define NEW_FILE_NAME FILE_NAME ".new"
#define FILE_FORMAT 1
#define TRANCHE "paxos places"

/* PostgreSQL's default, those of the root, the launcher, and some for database workers. */
#define OTHER_WORKERS 16

typedef struct PlacesFile
{
	uint32 format;
	PaxosDatabasePlace places[PAXOS_MAX_PLACES];
	pg_crc32c crc;
} PlacesFile;

typedef struct Slot
{
	PaxosDatabasePlace place;
	uint32 token;
	int workers; /* how many have been registered with this token */
	int users;   /* processes that point into it */
	int owner;   /* a process id, or 0 */
	bool used;   /* since it was laid out */
} Slot;

static Slot *slots = NULL;
static LWLock *slots_lock = NULL;
static LWLock *change_lock = NULL; /* taken first, and held while the file is written */

static int owned = -1;

#define SLOT(cluster) (&slots[(cluster) -paxos_n_clusters])

/* ---- the file ---- */

static pg_crc32c
crc_of(const PlacesFile *file)
{
	pg_crc32c crc;

	INIT_CRC32C(crc);
	COMP_CRC32C(crc, file, offsetof(PlacesFile, crc));
	FIN_CRC32C(crc);
	return crc;
}

/* Returns how many are taken.  They come first. */
static int
read_file(PlacesFile *file)
{
	int fd = BasicOpenFile(FILE_NAME, O_RDONLY | PG_BINARY);
	int n = 0;

	if (fd < 0 && errno == ENOENT)
		return 0;
	if (fd < 0)
		ereport(FATAL,
				(errcode_for_file_access(), errmsg("could not open file \"%s\": %m", FILE_NAME)));
	if (read(fd, file, sizeof(*file)) != sizeof(*file) || file->format != FILE_FORMAT ||
		!EQ_CRC32C(file->crc, crc_of(file)))
		ereport(FATAL,
				(errcode(ERRCODE_DATA_CORRUPTED), errmsg("file \"%s\" is damaged", FILE_NAME),
				 errhint("Remove it, and keep clients away until paxos.databases shows all "
						 "databases as usable.")));
	close(fd);
	for (int i = 0; i < PAXOS_MAX_PLACES; i++)
	{
		if (file->places[i].number != 0)
			file->places[n++] = file->places[i];
	}
	return n;
}

/* Writes all places with this one changed, and then publishes it.  Needs change_lock. */
static void
record(int cluster, const PaxosDatabasePlace *place)
{
	PlacesFile file;
	int fd;

	memset(&file, 0, sizeof(file));
	file.format = FILE_FORMAT;
	for (int i = 0; i < paxos_n_places; i++)
		file.places[i] = &slots[i] == SLOT(cluster) ? *place : slots[i].place;
	file.crc = crc_of(&file);
	fd = OpenTransientFile(NEW_FILE_NAME, O_WRONLY | O_CREAT | O_TRUNC | PG_BINARY);
	errno = fd >= 0 ? ENOSPC : errno;
	if (fd < 0 || write(fd, &file, sizeof(file)) != sizeof(file) || CloseTransientFile(fd) != 0)
		ereport(ERROR, (errcode_for_file_access(),
						errmsg("could not write file \"%s\": %m", NEW_FILE_NAME)));
	(void) durable_rename(NEW_FILE_NAME, FILE_NAME, ERROR);
	LWLockAcquire(slots_lock, LW_EXCLUSIVE);
	SLOT(cluster)->place = *place;
	SLOT(cluster)->used = true;
	LWLockRelease(slots_lock);
}

/* ---- the start ---- */

/* A lower setting takes no database's place away. */
void
paxos_places_count(void)
{
	PlacesFile file;
	int taken = read_file(&file);

	if (paxos_n_clusters > 1 && taken > 0)
		ereport(FATAL, (errcode(ERRCODE_INVALID_PARAMETER_VALUE),
						errmsg("paxos.database must name one database on this server"),
						errdetail("paxos_replicate_server() has been called.")));
	paxos_n_places = paxos_n_clusters > 1 ? 0 : Max(paxos_max_databases, taken);
	if (paxos_n_places > 0)
		SetConfigOption("max_worker_processes",
						psprintf("%d", OTHER_WORKERS + PAXOS_WORKERS * paxos_n_places),
						PGC_POSTMASTER, PGC_S_DYNAMIC_DEFAULT);
}

void
paxos_places_shmem_request(void)
{
	RequestAddinShmemSpace(sizeof(Slot) * PAXOS_MAX_PLACES);
	RequestNamedLWLockTranche(TRANCHE, 2);
}

/* The workers of the time before a crash come back with their tokens, so these must be new. */
void
paxos_places_shmem_init(void)
{
	PlacesFile file;
	bool found;
	int taken;

	slots = ShmemInitStruct("paxos places", sizeof(Slot) * PAXOS_MAX_PLACES, &found);
	slots_lock = &GetNamedLWLockTranche(TRANCHE)[0].lock;
	change_lock = &GetNamedLWLockTranche(TRANCHE)[1].lock;
	if (found)
		return;
	memset(slots, 0, sizeof(Slot) * PAXOS_MAX_PLACES);
	taken = read_file(&file);
	for (int i = 0; i < paxos_n_places; i++)
	{
		if (!pg_strong_random(&slots[i].token, sizeof(slots[i].token)))
			ereport(FATAL,
					(errcode(ERRCODE_INTERNAL_ERROR), errmsg("could not generate random values")));
		if (i < taken)
			slots[i].place = file.places[i];
		slots[i].used = i < taken;
	}
}

/* ---- finding a place ---- */

static int
find(const char *name, int64 number, Oid database)
{
	int cluster = -1;

	if (paxos_n_places == 0)
		return -1;
	LWLockAcquire(slots_lock, LW_SHARED);
	for (int i = 0; i < paxos_n_places && cluster < 0; i++)
	{
		const PaxosDatabasePlace *p = &slots[i].place;

		if (p->number != 0 && (p->number == number || p->database == database ||
							   (name != NULL && strcmp(NameStr(p->name), name) == 0)))
			cluster = paxos_n_clusters + i;
	}
	LWLockRelease(slots_lock);
	return cluster;
}

int
paxos_place_named(const char *name)
{
	return find(name, 0, InvalidOid);
}

int
paxos_place_numbered(int64 number)
{
	return find(NULL, number, InvalidOid);
}

int
paxos_place_of_database(Oid database)
{
	return find(NULL, 0, database);
}

bool
paxos_place_get(int cluster, PaxosDatabasePlace *place)
{
	if (!PaxosIsFurther(cluster))
		return false;
	LWLockAcquire(slots_lock, LW_SHARED);
	*place = SLOT(cluster)->place;
	LWLockRelease(slots_lock);
	return place->number != 0;
}

static void
detach(int code, Datum cluster)
{
	LWLockAcquire(slots_lock, LW_EXCLUSIVE);
	SLOT(DatumGetInt32(cluster))->users--;
	LWLockRelease(slots_lock);
}

bool
paxos_place_attach(int cluster, const char *name)
{
	Slot *slot = SLOT(cluster);
	bool taken;

	LWLockAcquire(slots_lock, LW_EXCLUSIVE);
	taken =
		slot->place.number != 0 && (name == NULL || strcmp(NameStr(slot->place.name), name) == 0);
	slot->users += taken;
	LWLockRelease(slots_lock);
	if (taken)
		on_shmem_exit(detach, Int32GetDatum(cluster));
	return taken;
}

/* ---- changes ---- */

static void
disown_at_exit(int code, Datum arg)
{
	LWLockReleaseAll();
	paxos_place_disown();
}

int
paxos_place_give(const PaxosDatabasePlace *place, bool is_owned)
{
	int cluster = -1;

	PAXOS_ONCE(on_shmem_exit(disown_at_exit, (Datum) 0));
	LWLockAcquire(change_lock, LW_EXCLUSIVE);
	for (int i = paxos_n_places - 1; i >= 0; i--)
	{
		if (!slots[i].used)
			cluster = paxos_n_clusters + i;
	}
	if (find(NameStr(place->name), place->number, place->database) >= 0)
		cluster = -1;
	if (cluster >= 0)
	{
		SLOT(cluster)->owner = is_owned ? MyProcPid : 0;
		owned = is_owned ? cluster : -1;
		record(cluster, place);
	}
	LWLockRelease(change_lock);
	return cluster;
}

bool
paxos_place_is_owned(int cluster)
{
	return *(volatile int *) &SLOT(cluster)->owner != 0;
}

void
paxos_place_disown(void)
{
	if (owned < 0)
		return;
	LWLockAcquire(slots_lock, LW_EXCLUSIVE);
	if (SLOT(owned)->owner == MyProcPid)
		SLOT(owned)->owner = 0;
	LWLockRelease(slots_lock);
	owned = -1;
}

void
paxos_place_update(int cluster, const PaxosDatabasePlace *place)
{
	LWLockAcquire(change_lock, LW_EXCLUSIVE);
	if (SLOT(cluster)->place.number == place->number)
		record(cluster, place);
	LWLockRelease(change_lock);
}

void
paxos_place_free(int cluster)
{
	static const PaxosDatabasePlace none = {0};

	paxos_place_stop_workers(cluster);
	LWLockAcquire(change_lock, LW_EXCLUSIVE);
	record(cluster, &none);
	LWLockRelease(change_lock);
}

bool
paxos_places_clean(void)
{
	bool all = true;

	for (int i = 0; i < paxos_n_places; i++)
	{
		Slot *slot = &slots[i];
		bool released;
		bool held;

		LWLockAcquire(slots_lock, LW_SHARED);
		released = slot->used && slot->place.number == 0;
		held = slot->users > 0;
		LWLockRelease(slots_lock);
		all &= !released || !held;
		if (!released || held)
			continue;
		paxos_cluster_lay_out_anew(paxos_n_clusters + i);
		LWLockAcquire(change_lock, LW_EXCLUSIVE);
		slot->token++;
		slot->workers = 0;
		slot->used = false;
		LWLockRelease(change_lock);
	}
	return all;
}

/* ---- workers ---- */

bool
paxos_place_start_workers(int cluster)
{
	Slot *slot = SLOT(cluster);
	bool all;

	LWLockAcquire(change_lock, LW_EXCLUSIVE);
	while (slot->place.prepared && slot->workers < PAXOS_WORKERS)
	{
		BackgroundWorker worker;

		paxos_worker_describe(&worker, cluster, slot->workers, NameStr(slot->place.name));
		memcpy(worker.bgw_extra, &slot->token, sizeof(slot->token));
		if (!RegisterDynamicBackgroundWorker(&worker, NULL))
			break;
		slot->workers++;
	}
	all = slot->workers == PAXOS_WORKERS;
	LWLockRelease(change_lock);
	return all;
}

void
paxos_place_stop_workers(int cluster)
{
	LWLockAcquire(change_lock, LW_EXCLUSIVE);
	SLOT(cluster)->token++;
	SLOT(cluster)->workers = PAXOS_WORKERS;
	LWLockRelease(change_lock);
}

void
paxos_place_renew_workers(int cluster)
{
	LWLockAcquire(change_lock, LW_EXCLUSIVE);
	SLOT(cluster)->token++;
	SLOT(cluster)->workers = 0;
	LWLockRelease(change_lock);
	if (!paxos_place_start_workers(cluster))
		paxos_wake_launcher();
}

/* PostgreSQL forgets a worker whose exit code is 0. */
void
paxos_place_check_worker(void)
{
	if (PaxosIsFurther(paxos_cluster) && MyBackendType == B_BG_WORKER &&
		MyBgworkerEntry->bgw_restart_time != BGW_NEVER_RESTART &&
		strcmp(MyBgworkerEntry->bgw_library_name, PAXOS_EXTENSION) == 0 &&
		memcmp(MyBgworkerEntry->bgw_extra, &SLOT(paxos_cluster)->token, sizeof(uint32)) != 0)
		proc_exit(0);
}

/* ---- stamps ---- */

#define SLOT_BITS 48
#define SLOT_OF(stamp) ((stamp) & ((UINT64CONST(1) << SLOT_BITS) - 1))

uint64
paxos_stamp(int cluster, uint64 slot)
{
	const pg_uuid_t *id = &paxos_shared_of(cluster)->cluster_id;
	uint64 generation;

	LWLockAcquire(paxos_lock_of(cluster, PAXOS_LWLOCK_IDENTITY), LW_SHARED);
	generation = (uint64) id->data[0] << 8 | id->data[1];
	LWLockRelease(paxos_lock_of(cluster, PAXOS_LWLOCK_IDENTITY));
	return generation << SLOT_BITS | slot;
}

bool
paxos_stamp_is_applied(int cluster, uint64 stamp)
{
	uint64 applied;

	LWLockAcquire(paxos_lock_of(cluster, PAXOS_LWLOCK_LEARNER), LW_SHARED);
	applied = paxos_shared_of(cluster)->applied;
	LWLockRelease(paxos_lock_of(cluster, PAXOS_LWLOCK_LEARNER));
	return applied >= SLOT_OF(stamp) ||
		   (applied > 0 && paxos_stamp(cluster, SLOT_OF(stamp)) != stamp);
}

bool
paxos_stamp_covers(int cluster, uint64 stamp, uint64 slot)
{
	return slot <= SLOT_OF(stamp) && paxos_stamp(cluster, SLOT_OF(stamp)) == stamp;
}

uint64
paxos_stamp_of_roles(void)
{
	uint64 slot = pg_atomic_read_u64(&paxos_shared_of(PAXOS_ROOT)->defined_at);

	return slot != 0 ? paxos_stamp(PAXOS_ROOT, slot) : 0;
}

uint64
paxos_stamp_for_definitions(void)
{
	return PaxosIsFurther(paxos_cluster) ? paxos_stamp_of_roles() : 0;
}
