/*
 * keyed_row.h
 *	  Keyed operations against the local tables (keyed/keyed_row.c).  Learner only.
 */
#ifndef PAXOS_KEYED_KEYED_ROW_H
#define PAXOS_KEYED_KEYED_ROW_H

#include "apply/command.h"

/* One operation, a list, or comparisons with two lists.  For the last, 'applied' says whether the comparisons held. */
extern void paxos_keyed_execute(const PaxosCommandCall *call, PaxosCommandResult *result);

#endif /* PAXOS_KEYED_KEYED_ROW_H */
