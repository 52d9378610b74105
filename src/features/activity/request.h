/*
 * request.h
 *	  What a session can have any node do for its current user (activity/request.c).
 */
#ifndef PAXOS_ACTIVITY_REQUEST_H
#define PAXOS_ACTIVITY_REQUEST_H

#include "admin/ask_members.h"

/* These numbers are sent to other nodes. */
typedef enum PaxosRequest
{
	PAXOS_REQUEST_SESSIONS = 0, /* the answer is a JSON array */
	PAXOS_REQUEST_CANCEL = 1,   /* "t" or "f" */
	PAXOS_REQUEST_TERMINATE = 2
} PaxosRequest;

/*
 * Returns an answer for each of the members, which are PaxosMember *.  Its only value is null if the node refuses to
 * signal for a role that it does not know.  An error of this node is raised.
 */
extern PaxosQuestion *paxos_request(const List *members, PaxosRequest request, int pid);

#endif /* PAXOS_ACTIVITY_REQUEST_H */
