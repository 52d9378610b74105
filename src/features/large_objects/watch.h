/*
 * watch.h
 *	  Notices what PostgreSQL's functions do to large objects (large_objects/watch.c).
 */
#ifndef PAXOS_LARGE_OBJECTS_WATCH_H
#define PAXOS_LARGE_OBJECTS_WATCH_H

#include "base/hook_call.h"

extern PaxosAccessHandler paxos_large_object_access;

extern void paxos_large_object_watch_before_commit(void);
extern void paxos_large_object_watch_end(void);

#endif /* PAXOS_LARGE_OBJECTS_WATCH_H */
