/*
 * setval.h
 *	  Where a sequence that every node has goes on (sequences/setval.c).
 */
#ifndef PAXOS_SEQUENCES_SETVAL_H
#define PAXOS_SEQUENCES_SETVAL_H

#include "nodes/primnodes.h"

/* In a query that is about to be planned: a call of setval() becomes one of paxos.setval(). */
extern void paxos_setval_replace(FuncExpr *call);

#endif /* PAXOS_SEQUENCES_SETVAL_H */
