/*
 * answer.h
 *	  What a statement says to its client, held back until that is final (writeset/answer.c).
 */
#ifndef PAXOS_WRITESET_ANSWER_H
#define PAXOS_WRITESET_ANSWER_H

/* A longer answer is not held back. */
#define PAXOS_ANSWER_BYTES (1024 * 1024)

/* From here on nothing is sent. */
extern void paxos_answer_hold(void);

/* Is all of it still here?  If not, it became too long, and has been sent as far as it goes. */
extern bool paxos_answer_is_held(void);

/* What has been said since paxos_answer_hold() is forgotten. */
extern void paxos_answer_begin_anew(void);

/* It is final when the transaction that runs now has ended, and goes out with what is behind it. */
extern void paxos_answer_end(void);

#endif /* PAXOS_WRITESET_ANSWER_H */
