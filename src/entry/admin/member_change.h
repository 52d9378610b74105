/*
 * member_change.h
 *	  Who the members are, and a change of it on its way to the leader (admin/member_change.c).
 */
#ifndef PAXOS_ADMIN_MEMBER_CHANGE_H
#define PAXOS_ADMIN_MEMBER_CHANGE_H

#include "acceptor/configuration.h"
#include "core/px_proposer.h"
#include "net/connection.h"

typedef struct PaxosMemberList
{
	px_slot slot; /* of the configuration they are from */
	px_node highest_node;
	int n;
	PaxosMember m[PX_MAX_MEMBERS];
} PaxosMemberList;

/* To begin with: this node is a member, and nothing would roll back; function: who says so. */
extern void paxos_members_begin_change(const char *function);

/* What governs in the cluster, now or later than the call. */
extern void paxos_members_now(PaxosMemberList *members);

/* By name, or by number if no member has that name; 42704: there is none. */
extern PaxosMember *paxos_members_find(PaxosMemberList *members, const char *who);

/* That a member may be called so; self: the one that is to be, if it is among them. */
extern void paxos_members_check_name(const PaxosMemberList *members, const PaxosMember *self,
									 const char *name);

/*
 * Have the wanted members chosen, which are a changed copy of 'before'.  Returns the slot, when
 * a majority of them has recorded it; 0 if this node has removed itself, and has not heard the slot.
 */
extern px_slot paxos_members_propose(const PaxosMemberList *before, PaxosMemberList *wanted,
									 bool force);

/* In admin/add_member.c.  'replaces': a member that goes in the same change; 0: nobody. */
extern px_node paxos_member_add(const char *conninfo, const char *name, bool voter,
								px_node replaces);

/*
 * In admin/leader_side.c: gives a request to the proposer of this server, and waits for its answer.  Only one process at a time may.
 * UNKNOWN when none came in time.
 */
extern px_change_result paxos_configure_here(px_slot base, px_bytes value, bool force,
											 int patience_ms, px_slot *at);

/* How long a call goes on trying. */
extern px_usec paxos_change_patience(void);

/* As this node knows it; 0: not at all. */
extern px_node paxos_leader_known(void);

/*
 * A connection to the leader as this node knows it, or NULL.  Also when that is
 * this server: one way for all.
 */
extern PaxosConn *paxos_leader_connect(px_node *leader);

/* A moment, or until the latch is set: for a change, for a leader. */
extern void paxos_change_await(void);
extern void paxos_leader_await(void);

#endif /* PAXOS_ADMIN_MEMBER_CHANGE_H */
