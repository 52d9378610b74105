/*
 * caller.h
 *	  Who calls the functions for peers: a member of this cluster, in a version that we speak, as the
 *	  role for it.  And their arguments.
 */
#ifndef PAXOS_ACCEPTOR_CALLER_H
#define PAXOS_ACCEPTOR_CALLER_H

#include "fmgr.h"
#include "utils/uuid.h"

#include "core/px_message.h"

/*
 * Every function of a peer begins so: arguments 0, 1, 2 are cluster, protocol
 * version and sender.  Raises an error for a stranger; returns the sender.
 * *may_vote: this node is an active member.
 */
extern px_node paxos_peer_check(FunctionCallInfo fcinfo, bool *may_vote);

/* The part of it that raises an error for a former member. */
extern void paxos_refuse_removed(px_node sender);

/*
 * The same without an error for a member known to be removed: for what the core has
 * an answer of its own to (protocol.md § 7).  A node not heard of is let pass by
 * both: perhaps it is this one that lags.
 */
extern px_node paxos_peer_check_asker(FunctionCallInfo fcinfo, bool *may_vote);

/* As paxos_peer_check_asker(), for who says it otherwise than by those arguments. */
extern px_node paxos_check_sender(const pg_uuid_t *cluster, int32 version, int32 sender,
								  bool *may_vote);

/* Those three arguments as this node sends them.  Returns its own number. */
extern px_node paxos_caller_arguments(char **cluster, char **version, char **sender);
extern pg_uuid_t paxos_own_cluster_id(void);

/* Argument n as an unsigned number; NULL and negative ones are errors. */
extern uint64 paxos_arg_u64(FunctionCallInfo fcinfo, int n, const char *name);
extern uint64 paxos_check_u64(int64 v, const char *name);

/* Elements of a one-dimensional bytea array without NULLs, at most max of them. */
extern int paxos_arg_bytes_array(FunctionCallInfo fcinfo, int n, const char *name, int max,
								 uint32 max_bytes, px_bytes *elements);

/* An error for what is no ballot; 0 is one.  Of its own, which has the node's id, a proposer speaks. */
extern px_ballot paxos_check_ballot(px_ballot ballot, const char *name);
extern px_ballot paxos_check_own_ballot(px_ballot ballot, px_node from);

/* For procedures that commit inside. */
extern void paxos_require_nonatomic(FunctionCallInfo fcinfo);

/*
 * Under paxos.trace: why a message was refused, and at the higher level that it
 * was answered at all.
 */
extern void paxos_trace_message(const char *message, px_node from, px_ballot ballot, uint64 stream,
								px_slot position, px_refusal refusal);

#endif /* PAXOS_ACCEPTOR_CALLER_H */
