/*
 * queue.h
 *	  The tables that this node has yet to analyze (analyze/queue.c).  Learner only.
 */
#ifndef PAXOS_ANALYZE_QUEUE_H
#define PAXOS_ANALYZE_QUEUE_H

#include "postmaster/bgworker.h"

#include "apply/command.h"

/* What a worker finds in bgw_extra.  A job without tables is to restore the records in the file. */
typedef struct PaxosAnalyzeJob
{
	int n_tables;
	Oid tables[BGW_EXTRALEN / sizeof(Oid) - 1];
} PaxosAnalyzeJob;

/* That file.  For each record it has the relation's OID, the record's strings, and an empty one.  All end with a null byte. */
extern char *paxos_analyze_file(void);

/* Queues the command's tables. */
extern void paxos_analyze_execute(const PaxosCommandCall *call, PaxosCommandResult *result);

/* Between transactions.  Returns true if tables are still waiting for a worker. */
extern bool paxos_analyze_start_worker(void);

#endif /* PAXOS_ANALYZE_QUEUE_H */
