/*
 * database_worker.h
 *	  Calling a function of this library in another database (base/database_worker.c).
 */
#ifndef PAXOS_BASE_DATABASE_WORKER_H
#define PAXOS_BASE_DATABASE_WORKER_H

#include "storage/shm_mq.h"

/* It runs as the bootstrap superuser, in a transaction that is committed afterwards.  It may return NULL. */
typedef char *(*PaxosDatabaseFunction)(const void *argument);

/*
 * Has a worker call it in that database, whose cluster is given (-1: none).  The argument is copied, so it must not
 * contain pointers.  Returns the result, palloc'd, and raises the errors.  If the caller fails, the worker is terminated.
 */
extern char *paxos_database_worker_call(int cluster, Oid database, PaxosDatabaseFunction function,
										const void *argument, Size size);

/* The same in the database of a cluster. */
extern char *paxos_database_worker_call_in(int cluster, PaxosDatabaseFunction function,
										   const void *argument, Size size);

/* If set, it is called now and then while this process waits for a database worker, and can end it with an error. */
extern void (*paxos_database_worker_watch)(int cluster);

/* Is this process a database worker?  Users' event triggers do not fire for its statements (ddl/origin/events.c). */
extern bool paxos_is_database_worker;

/* In a database worker: commits, and begins the next transaction. */
extern void paxos_database_worker_commit(void);

/*
 * The steps of paxos_database_worker_call(), for a caller with its own rules for waiting.  With 'as_session', the function is called in the
 * cluster's database, outside of a transaction.  start() returns NULL if no worker is free.  receive() does not wait.  It
 * raises the worker's errors, and returns SHM_MQ_SUCCESS with the answer.
 */
extern dsm_segment *paxos_database_worker_request(int cluster, Oid database, bool as_session,
												  PaxosDatabaseFunction function,
												  const void *argument, Size size);
extern BackgroundWorkerHandle *paxos_database_worker_start(dsm_segment *segment, const char *type);
extern shm_mq_result paxos_database_worker_receive(shm_mq_handle *queue, bool notices,
												   char **answer);

#endif /* PAXOS_BASE_DATABASE_WORKER_H */
