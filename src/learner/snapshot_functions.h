/*
 * snapshot_functions.h
 *	  The functions of triggers in a snapshot (learner/snapshot_functions.c).
 */
#ifndef PAXOS_LEARNER_SNAPSHOT_FUNCTIONS_H
#define PAXOS_LEARNER_SNAPSHOT_FUNCTIONS_H

/* A statement that creates the PL/pgSQL trigger function on a node that has none of its name. */
extern char *paxos_trigger_function_describe(Oid function);

#endif /* PAXOS_LEARNER_SNAPSHOT_FUNCTIONS_H */
