/*
 * capture.h
 *	  Changes of recorded tables, where a write set is put together (feed/capture.c).
 */
#ifndef PAXOS_FEED_CAPTURE_H
#define PAXOS_FEED_CAPTURE_H

#include "executor/tuptable.h"
#include "utils/snapshot.h"

#include "replicated/set_feature.h"

typedef struct PaxosRecording PaxosRecording;

/* The set's tables and definitions are known; TRUNCATE is recorded.  NULL: no rows are to be. */
extern PaxosRecording *paxos_recording_begin(const PaxosWriteSet *set);
extern void paxos_recording_end(PaxosRecording *recording);

/* Shows rows as they were before the transaction. */
extern Snapshot paxos_recording_before(const PaxosRecording *recording);

/* Either row may be NULL.  Returns false instead if 'recording', which is NULL without a primary key, has met the row before. */
extern bool paxos_recording_add(PaxosRecording *recording, int64 table_id, TupleTableSlot *old,
								TupleTableSlot *new);

/* For hooks/write_sets.c. */
extern void paxos_recording_put(PaxosPartRows *rows);
extern void paxos_recording_at_slot(const PaxosReplicated *r, px_node origin,
									const PaxosWriteSet *set, px_slot slot, bool in_turn);

#endif /* PAXOS_FEED_CAPTURE_H */
