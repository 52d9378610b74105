/*
 * requester.h
 *	  Which role of this node stands for a role of another node (activity/requester.c).
 */
#ifndef PAXOS_ACTIVITY_REQUESTER_H
#define PAXOS_ACTIVITY_REQUESTER_H

#include "core/px_base.h"

/* A role, as its own node describes it. */
typedef struct PaxosRequester
{
	bool is_superuser;
	const char *name;  /* NULL unless the role is replicated */
	int64 id;          /* in paxos.replicated_role */
	int64 memberships; /* a digest */
	px_slot applied;   /* by its node */
} PaxosRequester;

/* The current user, which reflects SET ROLE and SECURITY DEFINER. */
extern PaxosRequester paxos_requester_describe(void);

/* InvalidOid if no role of this node is known to be the same user. */
extern Oid paxos_requester_role(const PaxosRequester *requester);

#endif /* PAXOS_ACTIVITY_REQUESTER_H */
