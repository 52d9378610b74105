/*
 * sent.h
 *	  The parts that have been sent of the running transaction's write set (writeset/sent.c).
 */
#ifndef PAXOS_WRITESET_SENT_H
#define PAXOS_WRITESET_SENT_H

#include "command/command.h"

typedef struct PaxosSent
{
	uint64 set;        /* its number; 0: nothing */
	uint32 n;          /* parts */
	uint32 n_doubtful; /* the last so many may not have reached the log, and are not needed */
	uint64 bytes;      /* of their rows and keys */
	bool decided;
	bool heavy; /* because of its DDL */
} PaxosSent;

extern PaxosSent paxos_sent;

/* Say in the log that it holds these tables; false: another transaction does. */
extern bool paxos_writeset_send_held(const PaxosWriteSet *body);

/* Sends a part as paxos_part_send_ahead() does.  Returns the number of the set. */
extern uint64 paxos_writeset_send_part(const PaxosWriteSet *body);

/* To be called before a part is sent in another way. */
extern void paxos_sent_begin_part(void);

/* After an error, nothing will refer to the parts that follow the first 'n_before'. */
extern void paxos_sent_abandon(uint32 n_before);

/* Before the set is proposed: one whose parts are not numbered consecutively would lose. */
extern void paxos_sent_fill_gaps(void);

/* The parts need not be kept.  If the set itself is on its way, this comes behind it, and finds it decided. */
extern void paxos_sent_give_up(void);

#endif /* PAXOS_WRITESET_SENT_H */
