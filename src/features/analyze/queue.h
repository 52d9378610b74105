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

/* Is it a consensus table, or a replicated foreign table? */
extern bool paxos_analyze_reaches(Oid relid);

/*
 * A query for the schema, name and OID of the relations that have been analyzed on a node, as far as pg_class tells.  A partitioned
 * table stands for its partitions.
 */
extern const char *const paxos_analyzed_query;

/* In a transaction: queues a table, if it is one of those that ANALYZE reaches. */
extern void paxos_analyze_later(char *schema, char *name);

/* Queues the command's tables. */
extern void paxos_analyze_execute(const PaxosCommandCall *call, PaxosCommandResult *result);

/* Between transactions.  Returns true if tables are still waiting for a worker. */
extern bool paxos_analyze_start_worker(void);

#endif /* PAXOS_ANALYZE_QUEUE_H */
