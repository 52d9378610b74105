/*
 * index_values.h
 *	  The values that indexes and partition keys compute from existing rows (convert/index_values.c).
 */
#ifndef PAXOS_CONVERT_INDEX_VALUES_H
#define PAXOS_CONVERT_INDEX_VALUES_H

#include "utils/snapshot.h"

#include "gate/index_code.h"

/* Does it store values that a user's function has computed, or has it placed rows by them? */
extern bool paxos_index_values_are_stored(const PaxosCodeUser *user);

/* Computes them again for the rows that the snapshot sees, as the owner of the table.  Returns their digest. */
extern uint64 paxos_index_values_digest(const PaxosCodeUser *user, Snapshot snapshot);

#endif /* PAXOS_CONVERT_INDEX_VALUES_H */
