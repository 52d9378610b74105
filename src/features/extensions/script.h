/*
 * script.h
 *	  Running the script of an extension on behalf of the cluster (extensions/script.c).
 */
#ifndef PAXOS_EXTENSIONS_SCRIPT_H
#define PAXOS_EXTENSIONS_SCRIPT_H

#include "base/utility.h"

/* Executes CREATE or ALTER EXTENSION as this role, which may have lost CREATE on the database since it was issued. */
extern void paxos_script_run(Node *stmt, const char *sql, Oid role);

/* For the utility hook.  True: the statement is part of such a script, and must be skipped. */
extern bool paxos_script_skips(const PaxosUtility *u);

/* On the origin, rejects a change by such a script whose triggers cannot fire. */
extern PaxosExecutorHandler paxos_script_start;

/* After a step on its origin: executes what its script has left out, as statements of the session. */
extern void paxos_script_run_skipped(void);

#endif /* PAXOS_EXTENSIONS_SCRIPT_H */
