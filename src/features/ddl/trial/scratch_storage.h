/*
 * scratch_storage.h
 *	  Cheap storage for the empty tables on which DDL is tried (ddl/trial/scratch_storage.c).
 */
#ifndef PAXOS_DDL_TRIAL_SCRATCH_STORAGE_H
#define PAXOS_DDL_TRIAL_SCRATCH_STORAGE_H

#include "nodes/parsenodes.h"

/* Call it first in a trial of this statement.  It lasts until the trial is rolled back. */
extern void paxos_scratch_storage_begin(const Node *stmt);

#endif /* PAXOS_DDL_TRIAL_SCRATCH_STORAGE_H */
