/*
 * decision.h
 *	  The root's record of mixed transactions (roles/decision.c).
 */
#ifndef PAXOS_ROLES_DECISION_H
#define PAXOS_ROLES_DECISION_H

#include "roles/change.h"

typedef enum PaxosVerdict
{
	PAXOS_VERDICT_NONE = 0,
	PAXOS_VERDICT_COMMIT = 'c',
	PAXOS_VERDICT_ABORT = 'a',
	PAXOS_VERDICT_COMPLETE = 'd' /* the transaction has taken full effect, and its row goes */
} PaxosVerdict;

/* A mixed transaction. */
typedef struct PaxosMixedId
{
	int64 id;       /* random, but its lowest 16 bits are its node in the root */
	int64 database; /* the number of its database */
} PaxosMixedId;

#define PaxosMixedOrigin(id) ((px_node) ((id) &PG_UINT16_MAX))

typedef struct PaxosDecision
{
	PaxosMixedId of;
	PaxosVerdict verdict;
	const char *rest; /* of a commit (roles/verdict.c); else empty */
} PaxosDecision;

/* The verdict that this worker is about to propose (roles/verdict.c). */
extern PaxosVerdict paxos_proposed_verdict;

/* Whoever decides holds this lock, so the learner ends a transaction that another verdict has overtaken. */
extern void paxos_decision_lock(int64 id);

/* NULL if there is none. */
extern PaxosDecision *paxos_decision_find(int64 id);

/* Those of committed transactions that are not complete. */
extern List *paxos_decisions_to_complete(void);

/* Appends a PAXOS_ROLE_DECISION; and applies one. */
extern List *paxos_decision_describe(List *changes, const PaxosDecision *decision);
extern void paxos_decision_apply(const PaxosRoleChange *change);

#endif /* PAXOS_ROLES_DECISION_H */
