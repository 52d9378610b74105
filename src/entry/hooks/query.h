/*
 * query.h
 *	  Queries that change or lock rows of consensus tables: announced to the write set of their
 *	  transaction (writeset/announce.c) when they begin to run.
 */
#ifndef PAXOS_HOOKS_QUERY_H
#define PAXOS_HOOKS_QUERY_H

#include "base/hook_call.h"

extern PaxosAnalyzeHandler paxos_query_analyze;
extern PaxosExecutorHandler paxos_query_start;

#endif /* PAXOS_HOOKS_QUERY_H */
