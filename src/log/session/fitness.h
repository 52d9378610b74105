/*
 * fitness.h
 *	  Which nodes are fit to hold locks and sequences, as far as this node knows (session/fitness.c).
 */
#ifndef PAXOS_SESSION_FITNESS_H
#define PAXOS_SESSION_FITNESS_H

#include "core/px_fitness.h"

extern px_rating paxos_rating(px_node node);
extern px_grade paxos_grade(px_node node);
extern bool paxos_is_fit(px_node node);

/* The same, but false in a cluster that judges nobody. */
extern bool paxos_is_judged_fit(px_node node);

/* Is this node fit, by a grade that is newer than the last loss of the leader's stream? */
extern bool paxos_fitness_is_certain(void);
extern void paxos_fitness_stream_closed(px_usec now);

/* What is wrong with an unfit node, as the predicate of a sentence. */
extern const char *paxos_grade_text(px_grade grade);

/* The same as a sentence about this node; NULL if it is fit. */
extern char *paxos_why_unfit(void);

/* ---- sessions ---- */

/* The leader is to judge the nodes from now on. */
extern void paxos_fitness_want(void);

/* Is this node fit?  Raises 57P03 if it has not been for paxos.statement_timeout of a wait that began then. */
extern bool paxos_fitness_check(px_usec began);

/* Waits until this node is fit, or raises that error. */
extern void paxos_fitness_require(void);

/* Waits until this node is fit, or returns false when it has been unfit for so long.  Needs no transaction. */
extern bool paxos_fitness_await(px_usec grace_us);

/* ---- the learner, around each transaction ---- */

extern void paxos_fitness_work_begin(void);
extern void paxos_fitness_work_end(void);

/* ---- the lock manager, which carries the messages ---- */

/* For how long the learner has been working on its current transaction. */
extern px_usec paxos_fitness_command_us(void);
extern bool paxos_fitness_take_wanted(void);
extern void paxos_fitness_publish(const px_roster *roster);

extern Size paxos_fitness_shmem_size(void);
extern void paxos_fitness_shmem_init(void);

#endif /* PAXOS_SESSION_FITNESS_H */
