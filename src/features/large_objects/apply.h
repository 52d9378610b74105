/*
 * apply.h
 *	  Changes of large objects, from the log or from a snapshot (large_objects/apply.c).
 */
#ifndef PAXOS_LARGE_OBJECTS_APPLY_H
#define PAXOS_LARGE_OBJECTS_APPLY_H

#include "command/command.h"

/* Applies those rows of the set that are about large objects. */
extern void paxos_large_objects_apply(const PaxosWriteSet *body);

/* Drops all replicated objects. */
extern void paxos_large_objects_drop(void);

#endif /* PAXOS_LARGE_OBJECTS_APPLY_H */
