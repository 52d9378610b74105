/*
 * subtransaction.h
 *	  Catching the error of a function (base/subtransaction.c).
 */
#ifndef PAXOS_BASE_SUBTRANSACTION_H
#define PAXOS_BASE_SUBTRANSACTION_H

/*
 * Calls the function in a subtransaction and in the current memory context.  Returns NULL if it succeeds.  Otherwise its
 * work is rolled back, and its error is returned.  The caller must raise one that it does not expect, such as a cancel.
 */
extern ErrorData *paxos_catch_error(void (*function)(void *arg), void *arg);

#endif /* PAXOS_BASE_SUBTRANSACTION_H */
