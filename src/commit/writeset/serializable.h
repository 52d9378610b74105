/*
 * serializable.h
 *	  What a SERIALIZABLE transaction has read (writeset/serializable.c), for the dispatcher.
 */
#ifndef PAXOS_WRITESET_SERIALIZABLE_H
#define PAXOS_WRITESET_SERIALIZABLE_H

#include "executor/execdesc.h"

/* In such a transaction: the query has started. */
extern void paxos_serializable_watch(QueryDesc *query);

#endif /* PAXOS_WRITESET_SERIALIZABLE_H */
