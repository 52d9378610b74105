/*
 * read_consistency.h
 *	  How new what a statement reads must be (reads/read_consistency.c).
 */
#ifndef PAXOS_READS_READ_CONSISTENCY_H
#define PAXOS_READS_READ_CONSISTENCY_H

#include "utils/guc.h"

#include "base/hook_call.h"

extern int paxos_read_consistency; /* paxos.read_consistency */
extern int paxos_max_staleness_ms; /* paxos.max_staleness */
extern char *paxos_session_token;  /* paxos.session_token */

/* Hooks of paxos.read_consistency. */
extern bool paxos_check_read_consistency(int *newval, void **extra, GucSource source);
extern void paxos_assign_read_consistency(int newval, void *extra);

/* Check hook of paxos.session_token. */
extern bool paxos_check_session_token(char **newval, void **extra, GucSource source);
extern void paxos_assign_session_token(const char *newval, void *extra);

/* Waits as a query of a consensus table would, before reading something that no snapshot governs. */
extern void paxos_read_wait(void);

/* The same before a call through the fast-path interface, whose snapshot is the only active one.  That is replaced. */
extern void paxos_read_before_function_call(void);

/* 55000 if this is a consensus table and the node a witness, which has no rows to show. */
extern void paxos_refuse_on_witness(Oid table);

extern PaxosExecutorHandler paxos_read_start;
extern PaxosExecutorHandler paxos_read_within;
extern PaxosUtilityHandler paxos_read_utility;

extern void paxos_read_consistency_forget(void);

#endif /* PAXOS_READS_READ_CONSISTENCY_H */
