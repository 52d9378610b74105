/*
 * contrib.h
 *	  Functions of PostgreSQL's own extensions that are declared IMMUTABLE, but are not (values/contrib.c).
 */
#ifndef PAXOS_VALUES_CONTRIB_H
#define PAXOS_VALUES_CONTRIB_H

#include "nodes/nodes.h"

/* Does this node of an expression, itself, call one whose result depends on the session, or that changes its state? */
extern bool paxos_contrib_depends_on_session(Node *node);

/* Does the input of this type, or of its elements, depend on the session although it is declared immutable? */
extern bool paxos_contrib_input_varies(Oid type);

/* Does the text of this base type have fewer digits than its values? */
extern bool paxos_contrib_type_is_rounded(Oid type);

#endif /* PAXOS_VALUES_CONTRIB_H */
