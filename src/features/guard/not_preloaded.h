/*
 * not_preloaded.h
 *	  Sessions of a replicated database on a server that has started without the library (guard/not_preloaded.c).
 */
#ifndef PAXOS_GUARD_NOT_PRELOADED_H
#define PAXOS_GUARD_NOT_PRELOADED_H

#include "nodes/parsenodes.h"

/* When the library is loaded into one process.  True: its statements must pass the next function. */
extern bool paxos_not_preloaded_begin(void);

extern void paxos_not_preloaded_analyze(const Query *query);

#endif /* PAXOS_GUARD_NOT_PRELOADED_H */
