/*
 * requests.h
 *	  The request ids of calls that run in a transaction (writeset/requests.c).
 */
#ifndef PAXOS_WRITESET_REQUESTS_H
#define PAXOS_WRITESET_REQUESTS_H

#include "command/result.h"
#include "session/send_parts.h"

/* The result under this id, from this transaction or from what this node has applied.  False: there is none. */
extern bool paxos_requests_find(const pg_uuid_t *id, PaxosCommandResult *result);

/* The result is remembered if the transaction commits. */
extern void paxos_requests_add(const pg_uuid_t *id, const PaxosCommandResult *result);

/* Steps of the commit (replicated/set_feature.h). */
extern void paxos_requests_put(PaxosPartRows *rows);
extern void paxos_requests_check(void);

#endif /* PAXOS_WRITESET_REQUESTS_H */
