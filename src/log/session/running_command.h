/*
 * running_command.h
 *	  Which command the learner is in, and how it is kept from one (session/running_command.c).
 */
#ifndef PAXOS_SESSION_RUNNING_COMMAND_H
#define PAXOS_SESSION_RUNNING_COMMAND_H

#include "core/px_base.h"

typedef struct PaxosCommandPlace
{
	px_slot slot; /* 0: none */
	uint32 command;
} PaxosCommandPlace;

/* The command that the learner is in, and since when. */
extern PaxosCommandPlace paxos_running_command(px_usec *since_us);

/* Interrupts the command if it is running, and keeps the learner from it for the next seconds.  Slot 0 lifts the bar. */
extern void paxos_running_bar(PaxosCommandPlace place);

/* The command that is barred in this way. */
extern PaxosCommandPlace paxos_running_barred(void);

/*
 * If the learner has been in this command, or a later one of the slot, for a second, bars that.  Returns false if it is
 * in no such command and none is barred; otherwise call again.
 */
extern bool paxos_running_interrupt(PaxosCommandPlace first);

/* ---- the learner ---- */

/* The watermark has been read anew.  Slots up to 'lost_up_to' may have been begun before a crash of the server. */
extern void paxos_running_load(px_slot lost_up_to, px_slot chosen);

/* Ends the previous command, and begins this one.  Throws if that was interrupted, or this is barred and 'executes'. */
extern void paxos_running_begin(PaxosCommandPlace place, bool executes);

/* Throws if the command was interrupted, even if its code has caught the error. */
extern void paxos_running_end(void);

/* The same without an error.  Returns whether it was interrupted. */
extern bool paxos_running_leave(void);

/* From a signal handler, ten times a second while slots are applied. */
extern void paxos_running_pulse(void);

extern Size paxos_running_shmem_size(void);
extern void paxos_running_shmem_init(void);

#endif /* PAXOS_SESSION_RUNNING_COMMAND_H */
