/*
 * child.h
 *	  The processes that "run" starts.
 */
#ifndef PAXOSCTL_CHILD_H
#define PAXOSCTL_CHILD_H

#include <sys/types.h>

/* Like fork(), but exits after an error.  The child has no signal blocked, and gets this one if its parent dies. */
extern pid_t start_child(int orphan_signal);

/* For such a child.  The arguments begin with the program, and end with NULL. */
extern _Noreturn void become_program(char **arguments);

/* Starts a process that calls the function, each time in a new process, until it returns instead of exiting. */
extern pid_t keep_trying(void (*function)(void));

#endif /* PAXOSCTL_CHILD_H */
