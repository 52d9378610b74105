/*
 * last_value.h
 *	  Queries that read the position of an ordered sequence (sequences/last_value.c).
 */
#ifndef PAXOS_SEQUENCES_LAST_VALUE_H
#define PAXOS_SEQUENCES_LAST_VALUE_H

#include "executor/execdesc.h"

/* Replaces the call if its function reads a sequence's relation. */
extern void paxos_last_value_replace_call(FuncExpr *call);

/* After ExecutorStart: lets scans of ordered sequences show their positions. */
extern void paxos_last_value_watch(QueryDesc *query);

#endif /* PAXOS_SEQUENCES_LAST_VALUE_H */
