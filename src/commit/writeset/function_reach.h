/*
 * function_reach.h
 *	  Can a function reach a consensus table?  (writeset/function_reach.c)
 */
#ifndef PAXOS_WRITESET_FUNCTION_REACH_H
#define PAXOS_WRITESET_FUNCTION_REACH_H

/* False if nothing that the function names, directly or not, is one.  The answer is cached. */
extern bool paxos_function_reaches_consensus(Oid function);

#endif /* PAXOS_WRITESET_FUNCTION_REACH_H */
