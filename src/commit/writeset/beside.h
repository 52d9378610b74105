/*
 * beside.h
 *	  Statements of this node alone beside changes of consensus tables (writeset/beside.c).
 */
#ifndef PAXOS_WRITESET_BESIDE_H
#define PAXOS_WRITESET_BESIDE_H

#include "base/utility.h"

/* Carry out a statement that may change something permanent of this node alone. */
extern void paxos_beside_run(PaxosUtility *u);

/* A statement has made, altered or dropped something. */
extern void paxos_beside_changed(void);

/* Before the commit of a transaction that changes consensus tables: is anything of this node left
 * that it has made? */
extern void paxos_beside_commit(void);

extern void paxos_beside_forget(void);

#endif /* PAXOS_WRITESET_BESIDE_H */
