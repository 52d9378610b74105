/*
 * withheld.h
 *	  The statements that a node which may not serve rejects (drain/withheld.c).
 */
#ifndef PAXOS_DRAIN_WITHHELD_H
#define PAXOS_DRAIN_WITHHELD_H

#include "base/hook_call.h"

/* For the range table of a query or of COPY. */
extern void paxos_withheld_check_tables(const List *range_table);

extern PaxosAccessHandler paxos_withheld_access;
extern PaxosUtilityHandler paxos_withheld_utility;

#endif /* PAXOS_DRAIN_WITHHELD_H */
