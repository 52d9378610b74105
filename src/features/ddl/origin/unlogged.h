/*
 * unlogged.h
 *	  Consensus tables that are declared UNLOGGED (ddl/origin/unlogged.c).
 */
#ifndef PAXOS_DDL_ORIGIN_UNLOGGED_H
#define PAXOS_DDL_ORIGIN_UNLOGGED_H

#include "base/utility.h"
#include "ddl/origin/retry.h"

/*
 * paxos_ddl_until_done() for CREATE UNLOGGED TABLE, also with AS.  'create' finds the statement in 'u', without that word.
 * Returns false, and does nothing, if the table is not declared UNLOGGED.
 */
extern bool paxos_unlogged_create(PaxosUtility *u, PaxosDdlAttempt create, void *arg);

/* The clauses of ALTER TABLE that take the place of SET UNLOGGED. */
extern List *paxos_unlogged_clauses(Oid relid);

#endif /* PAXOS_DDL_ORIGIN_UNLOGGED_H */
