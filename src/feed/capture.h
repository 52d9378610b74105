/*
 * capture.h
 *	  Changes of recorded tables, where a write set is put together (feed/capture.c).
 */
#ifndef PAXOS_FEED_CAPTURE_H
#define PAXOS_FEED_CAPTURE_H

#include "executor/tuptable.h"
#include "utils/snapshot.h"

#include "command/command.h"

typedef struct PaxosRecording PaxosRecording;

/* The set's tables and definitions are known; TRUNCATE is recorded.  NULL: no rows are to be. */
extern PaxosRecording *paxos_recording_begin(const PaxosWriteSet *set);
extern void paxos_recording_end(PaxosRecording *recording);

/* Shows rows as they were before the transaction. */
extern Snapshot paxos_recording_before(const PaxosRecording *recording);

/* Has this row, which stands in its table, not been asked about before? */
extern bool paxos_recording_is_new(PaxosRecording *recording, const TupleTableSlot *row);

#endif /* PAXOS_FEED_CAPTURE_H */
