/*
 * scratch_storage.h
 *	  Cheap storage for the empty tables on which DDL is tried (apply/scratch_storage.c).
 */
#ifndef PAXOS_APPLY_SCRATCH_STORAGE_H
#define PAXOS_APPLY_SCRATCH_STORAGE_H

#include "nodes/parsenodes.h"

/* Call it first in a trial of this statement.  It lasts until the trial is rolled back. */
extern void paxos_scratch_storage_begin(const Node *stmt);

#endif /* PAXOS_APPLY_SCRATCH_STORAGE_H */
