/*
 * drop.h
 *	  DROP of consensus tables, their triggers, and replicated objects (ddl/origin/drop.c).
 *
 * All but the first two are called in an attempt.  False or NULL: the statement was overtaken.
 */
#ifndef PAXOS_DDL_ORIGIN_DROP_H
#define PAXOS_DDL_ORIGIN_DROP_H

#include "ddl/trial/effect.h"

extern void paxos_drop_tables(PaxosUtility *u);
extern void paxos_drop_trigger(PaxosUtility *u);

/* 'named' (ObjectAddress *) is what the statement's names meant a moment ago. */
pg_nodiscard extern bool paxos_drop_objects(PaxosUtility *u, const List *named);

/* DROP SCHEMA of local schemas.  '*ours' is false if nothing in them is replicated; PostgreSQL then has all to do. */
pg_nodiscard extern bool paxos_drop_local_schemas(PaxosUtility *u, bool *ours);

/* Executes the statement in a trial, which raises its errors and notices.  First it locks 'tables' (OIDs) on all nodes. */
extern PaxosEffect *paxos_drop_try(PaxosUtility *u, const List *tables);

/* The tables that DROP TABLE or DROP INDEX has to lock first, as far as the user may drop what it names. */
extern List *paxos_drop_tables_to_lock(const DropStmt *stmt);

/* The OIDs of the tables or indexes that the trial of this statement has dropped by name. */
extern List *paxos_drop_named(const PaxosEffect *effect, const DropStmt *stmt);

/* Drops all replicated objects and tables that the trial has dropped, and their parts, except for these (ObjectAddress *). */
pg_nodiscard extern bool paxos_drop_replicated(PaxosUtility *u, const PaxosEffect *effect,
											   const List *except);

#endif /* PAXOS_DDL_ORIGIN_DROP_H */
