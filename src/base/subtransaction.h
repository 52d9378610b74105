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

/* The same without a subtransaction, so the caller must raise that error or another. */
extern ErrorData *paxos_intercept_error(void (*function)(void *arg), void *arg);

/* Is it due to the circumstances, such as a cancel, a lock or a lack of memory, so that another attempt can succeed? */
extern bool paxos_error_is_transient(const ErrorData *error);

#endif /* PAXOS_BASE_SUBTRANSACTION_H */
