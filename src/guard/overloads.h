/*
 * overloads.h
 *	  GRANT and REVOKE on an administrative function, without an argument list.
 */
#ifndef PAXOS_GUARD_OVERLOADS_H
#define PAXOS_GUARD_OVERLOADS_H

#include "base/utility.h"

/* Adds the argument list where an overload of ours would make the name ambiguous. */
extern void paxos_overloads_resolve(PaxosUtility *u);

#endif /* PAXOS_GUARD_OVERLOADS_H */
