/*
 * local_alter.h
 *	  DDL that was meant for a local object must not change a replicated one (ddl/origin/local_alter.c).
 */
#ifndef PAXOS_DDL_ORIGIN_LOCAL_ALTER_H
#define PAXOS_DDL_ORIGIN_LOCAL_ALTER_H

#include "base/utility.h"

/* Executes a statement on this node alone, with 'run'.  40001 if one of its names has led to a replicated object. */
extern void paxos_local_alter_run(PaxosUtility *u, void (*run)(PaxosUtility *u));

extern void paxos_local_alter_install(void);

extern void paxos_local_alter_before_commit(void);

#endif /* PAXOS_DDL_ORIGIN_LOCAL_ALTER_H */
