/*
 * domain_check.h
 *	  Recognizing that a function is about to check the constraints of a domain (gate/domain_check.c).
 */
#ifndef PAXOS_GATE_DOMAIN_CHECK_H
#define PAXOS_GATE_DOMAIN_CHECK_H

#include "nodes/pg_list.h"

/*
 * For OAT_FUNCTION_EXECUTE.  The OIDs of the domains with constraints that are not immutable, and that domain_in() or
 * domain_check(), or a cast in an executor state, has begun to prepare in the current memory context.
 */
extern List *paxos_mutable_domains_in_check(void);

#endif /* PAXOS_GATE_DOMAIN_CHECK_H */
