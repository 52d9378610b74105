/*
 * simplified.h
 *	  Definitions must stay valid when PostgreSQL simplifies them (ddl/bindings/simplified.c).
 */
#ifndef PAXOS_DDL_BINDINGS_SIMPLIFIED_H
#define PAXOS_DDL_BINDINGS_SIMPLIFIED_H

#include "catalog/objectaddress.h"

/* Raises 0A000 if PostgreSQL would not accept an index or partition key whose trees are simplified to these. */
extern void paxos_simplified_check(const ObjectAddress *part, const List *trees);

/* After a domain has gained or lost a constraint. */
extern void paxos_simplified_check_domain(const ObjectAddress *domain);

/* A walker of expressions, which needs no context. */
extern bool paxos_casts_to_domain(Node *node, void *context);

#endif /* PAXOS_DDL_BINDINGS_SIMPLIFIED_H */
