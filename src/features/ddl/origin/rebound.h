/*
 * rebound.h
 *	  Definitions whose calls move to another schema when a column changes its type (ddl/origin/rebound.c).
 */
#ifndef PAXOS_DDL_ORIGIN_REBOUND_H
#define PAXOS_DDL_ORIGIN_REBOUND_H

#include "ddl/trial/effect.h"

/* Statements, as strings. */
typedef struct PaxosRebound
{
	List *drop;   /* to be executed before ALTER TABLE */
	List *create; /* and after it, with the same settings as now */
} PaxosRebound;

/* In the trial of a statement.  Raises 0A000 for a constraint of a domain. */
extern PaxosRebound paxos_rebound_of(const PaxosEffect *effect);

#endif /* PAXOS_DDL_ORIGIN_REBOUND_H */
