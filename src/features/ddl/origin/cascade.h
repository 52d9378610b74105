/*
 * cascade.h
 *	  DROP ... CASCADE of an object that parts of consensus tables or of other objects use (ddl/origin/cascade.c).
 */
#ifndef PAXOS_DDL_ORIGIN_CASCADE_H
#define PAXOS_DDL_ORIGIN_CASCADE_H

#include "ddl/trial/effect.h"

/*
 * In an attempt: makes the statement a transaction, and locks all that its trial has dropped.  Then it drops these parts
 * (PaxosDropped *, each before its dependents).  False: something has changed since the trial, and nothing was done.
 */
pg_nodiscard extern bool paxos_cascade_drop_parts(const PaxosEffect *effect, List *parts,
												  bool drops_tables);

#endif /* PAXOS_DDL_ORIGIN_CASCADE_H */
