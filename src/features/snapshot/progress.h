/*
 * progress.h
 *	  How far the loading of a snapshot has come (snapshot/progress.c).  Learner only.
 */
#ifndef PAXOS_SNAPSHOT_PROGRESS_H
#define PAXOS_SNAPSHOT_PROGRESS_H

#include "base/shmem.h"

/* One more attempt.  A further database waits here until it may load. */
extern void paxos_progress_begins(void);

/* A source has been found. */
extern void paxos_progress_copying(px_node source, px_slot at, int tables, uint64 bytes_expected);

/* So much more has come. */
extern void paxos_progress_adds(int tables, uint64 rows, uint64 bytes);

/* What follows the copying; why: an error, or "". */
extern void paxos_progress_is(PaxosSnapshotState state, const char *why);

#endif /* PAXOS_SNAPSHOT_PROGRESS_H */
