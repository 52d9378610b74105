/*
 * overload_trust.h
 *	  Overloads that an index function finds only because of its implicit search path (gate/overload_trust.c).
 */
#ifndef PAXOS_GATE_OVERLOAD_TRUST_H
#define PAXOS_GATE_OVERLOAD_TRUST_H

#include "gate/index_code.h"

/* Raises 42501 if a name in one of the user's functions can mean a third role's overload.  Only origins ask. */
extern void paxos_code_check_overloads(const PaxosCodeUser *user);

/*
 * The same for a function or operator that a running function is about to call.  No table's owner is trusted.  'source' is
 * the text from which the call has been parsed, or NULL.
 */
extern void paxos_check_used_overload(Oid function, const ObjectAddress *object, const Node *call,
									  const char *source);

#endif /* PAXOS_GATE_OVERLOAD_TRUST_H */
