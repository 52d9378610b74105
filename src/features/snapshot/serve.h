/*
 * serve.h
 *	  What the sender of a snapshot does between the receiver's requests.
 */
#ifndef PAXOS_SNAPSHOT_SERVE_H
#define PAXOS_SNAPSHOT_SERVE_H

#include "base/compat.h"

/* From the opening of a snapshot to the end of its transaction. */
extern void paxos_serve_begin(void);
extern void paxos_serve_end(void);

/* Tables and objects have been described, so tables can be released after this request. */
extern void paxos_serve_described(void);

/* Can any have been? */
extern bool paxos_serve_releases_tables(void);

/* During a long request: lets the receiver, if there is one, know that it makes progress. */
extern void paxos_serve_heartbeat(void);

/* Raises 40001, as ERROR or FATAL. */
extern void paxos_serve_concurrent_ddl(int elevel) pg_attribute_noreturn();

#endif /* PAXOS_SNAPSHOT_SERVE_H */
