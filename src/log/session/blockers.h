/*
 * blockers.h
 *	  Which of the transactions that block the learner are canceled, and which are terminated (session/blockers.c).
 */
#ifndef PAXOS_SESSION_BLOCKERS_H
#define PAXOS_SESSION_BLOCKERS_H

#include "nodes/pg_list.h"
#include "storage/lock.h"

#include "core/px_base.h"

/* The state of one wait for a lock.  It begins with zeros. */
typedef struct PaxosBlockers
{
	int scans;
	px_usec waited_us;
	List *current;  /* the transactions that the current scan has found */
	List *previous; /* those of the scan before it */
	List *roles;    /* whose sessions are terminated at once */
} PaxosBlockers;

/* Before each scan of the lock table. */
extern void paxos_blockers_scan(PaxosBlockers *blockers, px_usec waited_us);

/* A PaxosSignalChoice (session/yield.h). */
extern int paxos_blockers_signal(const LockInstanceData *lock, const PGPROC *proc, void *blockers);

#endif /* PAXOS_SESSION_BLOCKERS_H */
