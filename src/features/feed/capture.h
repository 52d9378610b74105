/*
 * capture.h
 *	  Changes of recorded tables, where a write set is put together (feed/capture.c).
 */
#ifndef PAXOS_FEED_CAPTURE_H
#define PAXOS_FEED_CAPTURE_H

#include "executor/tuptable.h"
#include "utils/relcache.h"
#include "utils/snapshot.h"

#include "replicated/set_feature.h"

typedef struct PaxosRecording PaxosRecording;

/* Has the transaction used a table that is recorded? */
extern bool paxos_recording_is_needed(void);

/* When a command has replaced a version of a row.  Either can be NULL. */
extern void paxos_recording_note(Relation rel, CommandId command, ItemPointer before,
								 TupleTableSlot *after);

/* The tables of the set or step are known; TRUNCATE is recorded.  NULL: no rows are to be. */
extern PaxosRecording *paxos_recording_begin(const PaxosWriteSet *set);
extern void paxos_recording_end(PaxosRecording *recording);

/*
 * A row as it was before the step is looked for with one snapshot after the other, until this returns NULL.  The second
 * function tells whether the version that an attempt has found is the one.
 */
extern Snapshot paxos_recording_before(PaxosRecording *recording, int attempt);
extern bool paxos_recording_was(int attempt, const TupleTableSlot *row);

/* Either row may be NULL.  Returns false instead if 'recording', which is NULL without a primary key, has met the row before. */
extern bool paxos_recording_add(PaxosRecording *recording, int64 table_id, TupleTableSlot *old,
								TupleTableSlot *new);

/* For hooks/write_sets.c. */
extern void paxos_recording_put(PaxosPartRows *rows);
extern void paxos_recording_at_slot(const PaxosReplicated *r, px_node origin,
									const PaxosWriteSet *set, px_slot slot, bool in_turn);

#endif /* PAXOS_FEED_CAPTURE_H */
