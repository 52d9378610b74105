/*
 * wait_state.h
 *	  What each session waits for, and since when (session/wait_state.c).
 */
#ifndef PAXOS_SESSION_WAIT_STATE_H
#define PAXOS_SESSION_WAIT_STATE_H

#include "datatype/timestamp.h"

typedef enum PaxosWaitKind
{
	PAXOS_WAIT_NONE,
	PAXOS_WAIT_CELL,     /* for what the state of its cell says (session/queue.h) */
	PAXOS_WAIT_LOCK,     /* paxos_lock(); subject: the token of its place, once it has one */
	PAXOS_WAIT_CHANGE,   /* paxos_wait(); subject: the number of the table */
	PAXOS_WAIT_HELD,     /* for a table that a migration holds */
	PAXOS_WAIT_MEMBERS,  /* for the members, in a function that changes who they are */
	PAXOS_WAIT_ROW_LOCK, /* for a cluster-wide row lock; subject: the number of the table */
	PAXOS_WAIT_MEMORY,   /* for room in paxos.queue_memory */
	PAXOS_WAIT_PREPARED, /* for a prepared transaction; subject: the slot that has prepared it */
} PaxosWaitKind;

typedef struct PaxosWaits
{
	PaxosWaitKind kind;
	TimestampTz since;
	int64 subject;
} PaxosWaits;

/*
 * This session begins to wait.  True: say so when it is over.  False: it waits already, for
 * something that this is a part of.  An error ends the wait by itself.
 */
extern bool paxos_waits_begin(PaxosWaitKind kind, int64 subject);
extern void paxos_waits_subject(int64 subject);
extern void paxos_waits_end(bool begun);

/* Do sessions here wait for what others change, or did a moment ago?  Then news are worth a message. */
extern bool paxos_waits_watched(void);

/* An acceptor says so in its answer to an Accept, beside what else its column "refusal" says. */
#define PAXOS_ANSWER_WATCHED 0x100

/* What the process with this number waits for. */
extern PaxosWaits paxos_waits_of(int number);

extern Size paxos_waits_shmem_size(void);
extern void paxos_waits_shmem_init(void);

extern void paxos_wait_state_forget(void);

#endif /* PAXOS_SESSION_WAIT_STATE_H */
