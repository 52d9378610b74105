/*
 * placeholder.h
 *	  Local roles and schemas that a replicated definition names, and that this node lacks (apply/placeholder.c).
 */
#ifndef PAXOS_APPLY_PLACEHOLDER_H
#define PAXOS_APPLY_PLACEHOLDER_H

#include "nodes/nodes.h"

/* In the learner, before the statement is looked at: create the grantees and the schema that it names. */
extern void paxos_placeholders_for(const Node *stmt);

/* Create the schema unless it exists. */
extern void paxos_placeholder_schema(const char *name);

#endif /* PAXOS_APPLY_PLACEHOLDER_H */
