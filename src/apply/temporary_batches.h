/*
 * temporary_batches.h
 *	  Drops temporary objects that are too many for one transaction (apply/temporary_batches.c).
 */
#ifndef PAXOS_APPLY_TEMPORARY_BATCHES_H
#define PAXOS_APPLY_TEMPORARY_BATCHES_H

#include "nodes/pg_list.h"

/*
 * Drops these temporary objects (ObjectAddress *) and their dependents.  If they are too many, an apply worker gets an
 * error (55P03), and has to try again.
 */
extern void paxos_temporary_drop(const List *objects);

/*
 * Learner, on each turn of its loop: drops what has caused that error.  If it returns true, try again at once, because
 * sessions wait until the next call.
 */
extern bool paxos_temporary_clean_up(void);

/* A session calls this when it has created a local object. */
extern void paxos_temporary_await_clean_up(void);

#endif /* PAXOS_APPLY_TEMPORARY_BATCHES_H */
