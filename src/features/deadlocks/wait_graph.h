/*
 * wait_graph.h
 *	  Who waits for whom in the whole cluster (deadlocks/wait_graph.c).
 */
#ifndef PAXOS_DEADLOCKS_WAIT_GRAPH_H
#define PAXOS_DEADLOCKS_WAIT_GRAPH_H

#include "deadlocks/wait_report.h"

/* Joins the reports with each other and with paxos.lock.  Returns a list of PaxosLockWait. */
extern List *paxos_wait_graph(const PaxosWaitReport *report);

#endif /* PAXOS_DEADLOCKS_WAIT_GRAPH_H */
