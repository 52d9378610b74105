/*
 * snapshot_calls.h
 *	  A loaded definition must not call another role's code unless it does so on the source (learner/snapshot_calls.c).
 */
#ifndef PAXOS_LEARNER_SNAPSHOT_CALLS_H
#define PAXOS_LEARNER_SNAPSHOT_CALLS_H

/* For the source.  Returns one row. */
extern const char *const paxos_calls_query;

/* The statement that compares the receiver with that result, once it has all definitions. */
extern char *paxos_calls_check_statement(const char *calls);

#endif /* PAXOS_LEARNER_SNAPSHOT_CALLS_H */
