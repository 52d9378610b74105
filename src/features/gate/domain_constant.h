/*
 * domain_constant.h
 *	  Domains whose constraints every node checks when it reads a constant (gate/domain_constant.c).
 */
#ifndef PAXOS_GATE_DOMAIN_CONSTANT_H
#define PAXOS_GATE_DOMAIN_CONSTANT_H

#include "nodes/nodes.h"

/* Can the result of this constraint depend on the session or the node? */
extern bool paxos_domain_check_varies(Node *check);

/* For a domain that has such a constraint: raises 42501 if it belongs to an ordinary role. */
extern void paxos_domain_require_trusted(Oid domain);

/* The same for all domains that reading a value of this type can check. */
extern void paxos_domain_check_constant(Oid type);

/* After DDL on an object: makes all processes simplify the constraints of domains again. */
extern void paxos_domain_forget_simplified(void);

#endif /* PAXOS_GATE_DOMAIN_CONSTANT_H */
