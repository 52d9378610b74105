/*
 * damage.c
 *	  Whether this node's consensus tables are known to give wrong results.
 *
 * Not its business: finding that out (acceptor/divergence.c, tables/library.c), and what happens to clients (drain/admission.c).
 *
 * State: a word in shared memory, which every statement reads.  After a start, the learner compares the versions of collations
 * before anything can wait for it.  But comparing digests takes seconds, and other members.  So an empty file says that the
 * node has diverged, until a comparison says otherwise.  It is not flushed, because the proposer must not wait for a disk.
 */
#include "postgres.h"

#include <fcntl.h>
#include <unistd.h>

#include "miscadmin.h"
#include "storage/fd.h"

#include "base/alarm.h"
#include "base/clusters.h"
#include "tables/damage.h"

static pg_atomic_uint32 *damage = NULL;

Size
paxos_damage_shmem_size(void)
{
	return MAXALIGN(sizeof(pg_atomic_uint32));
}

void
paxos_damage_shmem_init(void)
{
	bool found;

	damage = paxos_shmem_part("paxos damage", paxos_damage_shmem_size(), &found);
	if (!found)
		pg_atomic_init_u32(damage, 0);
}

uint32
paxos_damage(void)
{
	return pg_atomic_read_u32(damage);
}

/* Returns whether that is news. */
static bool
set(PaxosDamage kind, bool found)
{
	uint32 before = found ? pg_atomic_fetch_or_u32(damage, kind)
						  : pg_atomic_fetch_and_u32(damage, ~(uint32) kind);

	return ((before & kind) != 0) != found;
}

void
paxos_damage_of_indexes(bool found)
{
	(void) set(PAXOS_DAMAGED_INDEXES, found);
}

static const char *
file_name(void)
{
	static char name[MAXPGPATH];

	snprintf(name, sizeof(name), "paxos_ext.diverged.%u", paxos_shared->database_oid);
	return name;
}

/* Whoever sees the alarm finds the node closed, and open again when it has gone. */
void
paxos_damage_diverged(px_slot slot, const char *detail)
{
	if (set(PAXOS_DAMAGED_ROWS, true))
	{
		int fd = BasicOpenFile(file_name(), O_CREAT | O_WRONLY | PG_BINARY);

		if (fd < 0 || close(fd) != 0)
			ereport(LOG, (errcode_for_file_access(),
						  errmsg("could not create file \"%s\": %m", file_name())));
	}
	paxos_alarm_raise(PAXOS_ALARM_DIVERGENCE, slot, detail);
}

void
paxos_damage_agrees(void)
{
	if (set(PAXOS_DAMAGED_ROWS, false) && unlink(file_name()) != 0 && errno != ENOENT)
		ereport(LOG, (errcode_for_file_access(),
					  errmsg("could not remove file \"%s\": %m", file_name())));
	paxos_alarm_clear_range(PAXOS_ALARM_DIVERGENCE, 0, PG_INT64_MAX);
}

void
paxos_damage_recall(px_slot applied)
{
	if ((paxos_damage() & PAXOS_DAMAGED_ROWS) == 0 && access(file_name(), F_OK) == 0)
		paxos_damage_diverged(
			Max(applied, 1),
			"the state of this node differed from that of others before the server stopped");
}
