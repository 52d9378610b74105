/*
 * kv_version.h
 *	  paxos.kv_version: versions of the keys of paxos.kv (feed/kv_version.c).
 */
#ifndef PAXOS_FEED_KV_VERSION_H
#define PAXOS_FEED_KV_VERSION_H

#include "executor/tuptable.h"
#include "utils/relcache.h"

#include "command/command.h"
#include "replicated/watermark.h"

/* Columns of paxos.kv_version; src/sql/1.1/94-kv-version.sql. */
#define PAXOS_KV_VERSION_KEY 1
#define PAXOS_KV_VERSION_CREATED 2
#define PAXOS_KV_VERSION_CHANGED 3
#define PAXOS_KV_VERSION_VERSION 4
#define PAXOS_KV_VERSION_COLUMNS 4

/* Learner: from here on they are kept, and every key that is there counts as new; or no more. */
extern void paxos_kv_version_begin(int64 position);
extern void paxos_kv_version_end(void);

/* Learner: a keyed operation has made ('old' is NULL), changed or deleted ('new' is NULL) a row of paxos.kv. */
extern void paxos_kv_version_of_row(TupleTableSlot *old, TupleTableSlot *new, int64 position);

/* What a certified write set has done to paxos.kv.  Before a turn, the first function takes the lock. */
extern void paxos_kv_version_before_turn(const PaxosWriteSet *set);
extern void paxos_kv_version_of_set(const PaxosReplicated *r, px_node origin,
									const PaxosWriteSet *set, px_slot slot, bool in_turn);

#endif /* PAXOS_FEED_KV_VERSION_H */
