/*
 * learner.h
 *	  The process "paxos learner": applies what is chosen (learner/slots.c), fetches what it lacks, and
 *	  looks after what runs out, each in its turn (protocol.md §§ 5, 6; architecture.md § 3).
 */
#ifndef PAXOS_LEARNER_LEARNER_H
#define PAXOS_LEARNER_LEARNER_H

/* The worker. */
extern PGDLLEXPORT void paxos_learner_main(Datum arg);

#endif /* PAXOS_LEARNER_LEARNER_H */
