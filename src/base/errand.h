/*
 * errand.h
 *	  Calling a function of this library in another database (base/errand.c).
 */
#ifndef PAXOS_BASE_ERRAND_H
#define PAXOS_BASE_ERRAND_H

#include "storage/shm_mq.h"

/* It runs as the bootstrap superuser, in a transaction that is committed afterwards.  It may return NULL. */
typedef char *(*PaxosErrand)(const void *argument);

/*
 * Has a worker call it in that database, whose cluster is given (-1: none).  The argument is copied, so it must not
 * contain pointers.  Returns the result, palloc'd, and raises the errors.  If the caller fails, the worker is terminated.
 */
extern char *paxos_errand(int cluster, Oid database, PaxosErrand function, const void *argument,
						  Size size);

/* The same in the database of a cluster. */
extern char *paxos_errand_in(int cluster, PaxosErrand function, const void *argument, Size size);

/* If set, it is called now and then while this process waits for an errand, and can end it with an error. */
extern void (*paxos_errand_watch)(int cluster);

/* Is this process an errand?  Users' event triggers do not fire for its statements (ddl/origin/events.c). */
extern bool paxos_is_errand;

/* In an errand: commits, and begins the next transaction. */
extern void paxos_errand_commit(void);

/*
 * The steps of paxos_errand(), for a caller with its own rules for waiting.  With 'as_session', the function is called in the
 * cluster's database, outside of a transaction.  start() returns NULL if no worker is free.  receive() does not wait.  It
 * raises the worker's errors, and returns SHM_MQ_SUCCESS with the answer.
 */
extern dsm_segment *paxos_errand_request(int cluster, Oid database, bool as_session,
										 PaxosErrand function, const void *argument, Size size);
extern BackgroundWorkerHandle *paxos_errand_start(dsm_segment *segment, const char *type);
extern shm_mq_result paxos_errand_receive(shm_mq_handle *queue, bool notices, char **answer);

#endif /* PAXOS_BASE_ERRAND_H */
