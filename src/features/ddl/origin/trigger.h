/*
 * trigger.h
 *	  Users' triggers on consensus tables: CREATE TRIGGER through the
 *	  log; and which tables are therefore changed by write sets alone.
 */
#ifndef PAXOS_DDL_ORIGIN_TRIGGER_H
#define PAXOS_DDL_ORIGIN_TRIGGER_H

#include "nodes/parsenodes.h"

#include "base/utility.h"

/* Raises an error if an internal trigger can have this name on some node. */
extern void paxos_ddl_check_trigger_name(const char *name);

/* On a consensus table (ddl/origin/trigger.c). */
extern void paxos_ddl_create_trigger(PaxosUtility *u);

#endif /* PAXOS_DDL_ORIGIN_TRIGGER_H */
