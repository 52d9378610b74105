/*
 * dependents.h
 *	  Objects of this node alone must not depend on consensus tables, nor go away with them unseen.
 */
#ifndef PAXOS_HOOKS_DEPENDENTS_H
#define PAXOS_HOOKS_DEPENDENTS_H

#include "nodes/nodes.h"

#include "base/hook_call.h"

/* The extension is being dropped: its consensus tables may go. */
extern bool paxos_dropping_extension;

/* The innermost statement is one that may alter a consensus table on this node alone, such as VACUUM. */
extern bool paxos_local_statement;

/*
 * What the statement has made or altered: an object of this node alone that depends on a consensus
 * table is refused.  'began' is the result of the first call, made before the statement.
 */
extern uint64 paxos_dependents_begin(const Node *statement);
extern void paxos_dependents_check(uint64 began);
extern void paxos_dependents_install(void);
extern PaxosAccessHandler paxos_dependents_access;

extern void paxos_dependents_before_commit(void);
extern void paxos_dependents_forget(void);
extern void paxos_dependents_at_rollback(SubTransactionId ended);

#endif /* PAXOS_HOOKS_DEPENDENTS_H */
