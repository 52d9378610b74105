/*
 * part_reference.h
 *	  Parts of write sets whose bytes are kept only in the log table (replicated/part_reference.c).
 */
#ifndef PAXOS_REPLICATED_PART_REFERENCE_H
#define PAXOS_REPLICATED_PART_REFERENCE_H

#include "utils/snapshot.h"

#include "core/px_part.h"

/* Columns of paxos.set_part; src/sql/30-learner.sql. */
#define PAXOS_PART_ORIGIN 1
#define PAXOS_PART_INCARNATION 2
#define PAXOS_PART_SET 3
#define PAXOS_PART_NUMBER 4
#define PAXOS_PART_LOG_TIME 5
#define PAXOS_PART_KEYS 6
#define PAXOS_PART_COMMAND 7
#define PAXOS_PART_COLUMNS 7

/*
 * The command that a row of paxos.set_part has or refers to.  'snapshot' is the one that has shown the row.  Returns
 * NULL if its log entry is gone; with SnapshotSelf, the row may have been deleted meanwhile.
 */
extern bytea *paxos_reference_follow(Datum stored, Snapshot snapshot);

/* Replaces a reference among the values of such a row by its command. */
extern void paxos_reference_expand(Datum *values, Snapshot snapshot);

/* ---- learner ---- */

/*
 * What to store instead of a command of this set, which begins at this offset in the value of a chosen slot.  NULL if
 * the command itself must be stored.
 */
extern bytea *paxos_reference_make(const px_part_set *owner, px_slot slot, uint32 offset,
								   px_bytes command);

/* The deletion of all parts of the set is committed. */
extern void paxos_references_release(const px_part_set *owner);

/* After an error, or when the state was replaced. */
extern void paxos_references_reset(void);

/* In a transaction that has not changed paxos.set_part. */
extern void paxos_references_load(void);

/* May a part refer to this slot?  After paxos_references_load(). */
extern bool paxos_slot_is_referenced(px_slot slot);

/* The lowest slot that may have lost a reference since the last call, or 0. */
extern px_slot paxos_references_take_released(void);

#endif /* PAXOS_REPLICATED_PART_REFERENCE_H */
