/*
 * terminate.h
 *	  Ends the waits of a session that SIGTERM does not end (session/terminate.c).
 */
#ifndef PAXOS_SESSION_TERMINATE_H
#define PAXOS_SESSION_TERMINATE_H

/* In the postmaster, so that every process inherits the handler. */
extern void paxos_stalled_client_install(void);

/* If that process is waiting to send to its client, its connection is shut down.  Returns whether it was waiting. */
extern bool paxos_stalled_client_drop(int pid);

typedef enum PaxosTermination
{
	PAXOS_TERMINATION_NEW,
	PAXOS_TERMINATION_PENDING,
	PAXOS_TERMINATION_OVERDUE /* this process has been at it for a second */
} PaxosTermination;

/* Whoever terminates a session that others wait for has to call this, too, until the session has gone. */
extern PaxosTermination paxos_terminate_waits(int pid);

#endif /* PAXOS_SESSION_TERMINATE_H */
