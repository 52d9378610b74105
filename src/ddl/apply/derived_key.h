/*
 * derived_key.h
 *	  Foreign keys that PostgreSQL derives for referenced partitions give way to other constraints.
 */
#ifndef PAXOS_DDL_APPLY_DERIVED_KEY_H
#define PAXOS_DDL_APPLY_DERIVED_KEY_H

#include "nodes/plannodes.h"

#include "base/hook_call.h"

/* ProcessUtility(), during which no derived key has a name that the statement needs. */
extern void paxos_utility_past_derived_keys(PlannedStmt *p, const char *sql);

/* Before a statement that is executed in another way, and that derives no keys itself. */
extern void paxos_derived_keys_give_way(const Node *stmt);

extern PaxosAccessHandler paxos_derived_key_access;

#endif /* PAXOS_DDL_APPLY_DERIVED_KEY_H */
