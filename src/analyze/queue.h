/*
 * queue.h
 *	  The tables that this node has yet to analyze (analyze/queue.c).  Learner only.
 */
#ifndef PAXOS_ANALYZE_QUEUE_H
#define PAXOS_ANALYZE_QUEUE_H

#include "postmaster/bgworker.h"

#include "command/command.h"

/* What a worker finds in bgw_extra. */
typedef struct PaxosAnalyzeJob
{
	int n_tables;
	Oid tables[BGW_EXTRALEN / sizeof(Oid) - 1];
} PaxosAnalyzeJob;

/* Applies the command. */
extern void paxos_analyze_enqueue(const PaxosAnalyzeOp *op, px_node origin);

/* Between transactions.  Returns true if tables are still waiting for a worker. */
extern bool paxos_analyze_start_worker(void);

#endif /* PAXOS_ANALYZE_QUEUE_H */
