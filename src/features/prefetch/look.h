/*
 * look.h
 *	  One look ahead: the tables that it has open, and the blocks that it requests (prefetch/look.c).
 */
#ifndef PAXOS_PREFETCH_LOOK_H
#define PAXOS_PREFETCH_LOOK_H

#include "nodes/bitmapset.h"
#include "nodes/pg_list.h"
#include "storage/block.h"
#include "utils/relcache.h"

/* What the learner tells sessions, in paxos_shared->learner_reads. */
typedef enum PaxosLearnerReads
{
	PAXOS_READS_NOTHING,
	PAXOS_READS_OWN_ROWS,
	PAXOS_READS_ROWS_OF_OTHERS
} PaxosLearnerReads;

typedef struct PaxosLookTable
{
	int64 id;
	Relation rel;       /* NULL: it is missing or locked */
	List *indexes;      /* of Relation; those that can be searched, the unique ones first */
	Bitmapset *columns; /* the attribute numbers of their keys */
} PaxosLookTable;

typedef struct PaxosLook PaxosLook;

/*
 * Calls the function in a subtransaction and in a memory context of its own, and counts the blocks that it requests.
 * Returns false after an error.  Only a cancellation is raised.
 */
extern bool paxos_look(void (*function)(PaxosLook *look, void *arg), void *arg, int *n_requests);

/* Valid until the next call. */
extern const PaxosLookTable *paxos_look_table(PaxosLook *look, int64 table_id);

/* Starts to read the block unless it is in a shared buffer.  Returns whether it is being read. */
extern bool paxos_look_request(PaxosLook *look, Relation rel, BlockNumber block);

extern int paxos_look_requests(const PaxosLook *look);

/* From now on, a request returns when its block is in a shared buffer. */
extern void paxos_look_wait_for_reads(PaxosLook *look);

/* How often this process has slept.  It does not sleep to read a block that the kernel has. */
extern long paxos_look_sleeps(void);

#endif /* PAXOS_PREFETCH_LOOK_H */
