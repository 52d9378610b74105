/*
 * derived_key.h
 *	  Foreign keys that PostgreSQL derives for referenced partitions give way to other constraints.
 */
#ifndef PAXOS_DDL_APPLY_DERIVED_KEY_H
#define PAXOS_DDL_APPLY_DERIVED_KEY_H

#include "nodes/nodes.h"

#include "base/hook_call.h"

/* Calls the function that executes the statement.  Meanwhile no derived key has a name that the statement needs. */
extern void paxos_run_past_derived_keys(const Node *stmt, void (*run)(void *arg), void *arg);

/* Before a statement that is executed in another way, and that derives no keys itself. */
extern void paxos_derived_keys_give_way(const Node *stmt);

extern PaxosAccessHandler paxos_derived_key_access;

#endif /* PAXOS_DDL_APPLY_DERIVED_KEY_H */
