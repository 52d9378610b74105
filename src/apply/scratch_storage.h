/*
 * scratch_storage.h
 *	  Cheap storage for the empty tables on which DDL is tried (apply/scratch_storage.c).
 */
#ifndef PAXOS_APPLY_SCRATCH_STORAGE_H
#define PAXOS_APPLY_SCRATCH_STORAGE_H

#include "access/genam.h"
#include "nodes/execnodes.h"

/* Call it first in a trial of this statement.  It lasts until the trial is rolled back. */
extern void paxos_scratch_storage_begin(const Node *stmt);

/* Builds the index if there is a cheap way, and otherwise returns NULL. */
extern IndexBuildResult *paxos_scratch_index_build(Relation table, Relation index,
												   const IndexInfo *info);

#endif /* PAXOS_APPLY_SCRATCH_STORAGE_H */
