/*
 * list.h
 *	  Which transactions are prepared: those of PostgreSQL, and those of the cluster (prepared/list.c).
 */
#ifndef PAXOS_PREPARED_LIST_H
#define PAXOS_PREPARED_LIST_H

#include "access/xact.h"
#include "nodes/primnodes.h"

/* A row of pg_prepared_xacts that is not PostgreSQL's. */
typedef struct PaxosPreparedXact
{
	char gid[GIDSIZE];
	TimestampTz time;
	Oid owner; /* or InvalidOid */
	Oid database;
} PaxosPreparedXact;

/* Those of the other databases of a replicated server. */
extern List *paxos_prepared_elsewhere(void);

/* Has one of these databases such a transaction, as far as this node has applied their logs? */
extern bool paxos_is_prepared_elsewhere(const char *gid);

/* Has PostgreSQL a prepared transaction with this identifier, in any database? */
extern bool paxos_is_prepared_locally(const char *gid);

/* Can this database have prepared transactions of a cluster? */
extern bool paxos_prepared_possible(void);

/* Returns when paxos.prepared shows all that has been acknowledged, or raises an error. */
extern void paxos_prepared_catch_up(void);

/* Of a call of pg_prepared_xact(). */
extern void paxos_prepared_replace(FuncExpr *call);

#endif /* PAXOS_PREPARED_LIST_H */
