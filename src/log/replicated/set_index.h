/*
 * set_index.h
 *	  An index of the keys in the parts of a heavy write set (replicated/set_index.c).
 */
#ifndef PAXOS_REPLICATED_SET_INDEX_H
#define PAXOS_REPLICATED_SET_INDEX_H

#include "command/command.h"
#include "replicated/watermark.h"

/* This node must have applied the parts.  The index lasts until the end of the caller's transaction. */
extern void paxos_set_index_build(const PaxosReplicated *r, px_node origin,
								  const PaxosWriteSet *set);
extern void paxos_set_index_build_own(const PaxosWriteSet *set);

/* For the learner.  True if every part is certain to be certified; false if the parts must be read. */
extern bool paxos_set_index_shows_no_conflict(const PaxosReplicated *r, px_slot slot,
											  px_node origin, const PaxosWriteSet *set);

#endif /* PAXOS_REPLICATED_SET_INDEX_H */
