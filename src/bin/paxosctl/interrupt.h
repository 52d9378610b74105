/*
 * interrupt.h
 *	  Steps that Ctrl-C must not cut short.
 */
#ifndef PAXOSCTL_INTERRUPT_H
#define PAXOSCTL_INTERRUPT_H

#include "database.h"

/* From now on the first SIGINT, SIGTERM or SIGHUP is only noted.  It cancels the statement of 'conn', unless that is NULL. */
extern void hold_interrupts(PGconn *conn);
extern bool is_interrupted(void);

/* Lets a signal that has been noted end the program. */
extern void resume_interrupts(void);

/*
 * Calls the function in a child process that signals from the terminal do not reach, and waits for it.  Returns its
 * status as waitpid() does, or -1.  The function must not return.
 */
extern int run_sheltered(void (*function)(const void *argument), const void *argument);

#endif /* PAXOSCTL_INTERRUPT_H */
