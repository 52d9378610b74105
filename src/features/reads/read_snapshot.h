/*
 * read_snapshot.h
 *	  One wait and one replacement for all queries that share a snapshot (reads/read_snapshot.c).
 *
 * All snapshots here are registered ones of READ COMMITTED.
 */
#ifndef PAXOS_READS_READ_SNAPSHOT_H
#define PAXOS_READS_READ_SNAPSHOT_H

#include "utils/snapshot.h"

#include "base/settings.h"

/* paxos.session_token, taken apart; slot 0: there is none. */
typedef struct PaxosToken
{
	uint32 cluster;
	uint64 slot;
} PaxosToken;

/* What has been waited for. */
typedef struct PaxosWaited
{
	PaxosReadConsistency level; /* LOCAL: nothing */
	int staleness_ms;
	PaxosToken token;
	int64 fence; /* paxos.fence, if that has not been waited for; or 0 */
} PaxosWaited;

/* Has a query started with it? */
extern bool paxos_snapshot_is_used(Snapshot snapshot);

/* What its queries have waited for, or NULL.  Valid until the next call of a function below. */
extern const PaxosWaited *paxos_snapshot_waited(Snapshot snapshot);

/* After a wait.  If 'too_old', the latest snapshot takes its place from now on. */
extern void paxos_snapshot_note_wait(Snapshot snapshot, const PaxosWaited *waited, bool too_old);

/* A query starts with it.  Returns the snapshot to read with, to which the registration has passed. */
extern Snapshot paxos_snapshot_use(Snapshot snapshot, bool needs_wait);

extern void paxos_snapshot_at_transaction_end(void);

#endif /* PAXOS_READS_READ_SNAPSHOT_H */
