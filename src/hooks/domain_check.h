/*
 * domain_check.h
 *	  Recognizing that a function is about to check a value of a domain (hooks/domain_check.c).
 */
#ifndef PAXOS_HOOKS_DOMAIN_CHECK_H
#define PAXOS_HOOKS_DOMAIN_CHECK_H

/*
 * For OAT_FUNCTION_EXECUTE.  The domain for whose constraints domain_in() or domain_check() is preparing a call of the
 * function, or InvalidOid.
 */
extern Oid paxos_domain_calling(Oid function);

#endif /* PAXOS_HOOKS_DOMAIN_CHECK_H */
