/*
 * statement.h
 *	  Statements that change the owner, privileges or comment of large objects (large_objects/statement.c).
 */
#ifndef PAXOS_LARGE_OBJECTS_STATEMENT_H
#define PAXOS_LARGE_OBJECTS_STATEMENT_H

#include "base/hook_call.h"

extern PaxosUtilityHandler paxos_large_object_utility;

/* Does it name large objects, all of which are replicated?  Then PostgreSQL can execute it as it is. */
extern bool paxos_alters_replicated_large_objects(Node *stmt);

/* DROP OWNED is running, whose trial drops objects, too (roles/owned.c). */
extern bool paxos_dropping_owned;

#endif /* PAXOS_LARGE_OBJECTS_STATEMENT_H */
