/*
 * domain_check.h
 *	  Recognizing that a function is about to check the constraints of a domain (hooks/domain_check.c).
 */
#ifndef PAXOS_HOOKS_DOMAIN_CHECK_H
#define PAXOS_HOOKS_DOMAIN_CHECK_H

#include "nodes/pg_list.h"

/*
 * For OAT_FUNCTION_EXECUTE.  The OIDs of the domains with constraints that are not immutable, and that domain_in() or
 * domain_check(), or the cast of a partition bound, has begun to prepare in the current memory context.
 */
extern List *paxos_mutable_domains_in_check(void);

/* Before the hooks that replicate DDL, so that it sees what they pass on to PostgreSQL. */
extern void paxos_domain_check_install_hook(void);

#endif /* PAXOS_HOOKS_DOMAIN_CHECK_H */
