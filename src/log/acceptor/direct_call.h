/*
 * direct_call.h
 *	  Accepts and Forwards are answered without a portal (acceptor/direct_call.c).
 */
#ifndef PAXOS_ACCEPTOR_DIRECT_CALL_H
#define PAXOS_ACCEPTOR_DIRECT_CALL_H

#include "fmgr.h"
#include "lib/stringinfo.h"

/*
 * A proposer marks no call with a longer argument.  Beside so many bytes a portal costs little.  And they may come in
 * pieces: a backend that waits for the rest of a direct call can be ended, but takes no notice of other signals.
 */
#define PAXOS_DIRECT_CALL_BYTES (64 * 1024)

#define PAXOS_CALL_ACCEPT_SLOTS "CALL paxos.accept_slots($1)"
#define PAXOS_CALL_DELIVER_MESSAGES "SELECT paxos.deliver_messages($1)"
#define PAXOS_CALL_FORWARD_BATCHES "SELECT paxos.forward_batches($1)"

/* A routine that takes one bytea and answers one. */
typedef struct PaxosDirectCall
{
	const char *sql; /* how a proposer calls it */

	/* what PostgreSQL's answer has beside the value */
	const char *column;
	const char *tag;

	/* Appends to 'answer'.  It runs in a transaction, which it may commit, and has no snapshot. */
	void (*answer)(const char *message, int len, StringInfo answer);
} PaxosDirectCall;

/*
 * The routine has been called in the ordinary way, and has succeeded.  If that was by a prepared statement with
 * call->sql, the marked calls of this statement that follow are answered directly.
 */
extern void paxos_direct_call_expect(const PaxosDirectCall *call, FunctionCallInfo fcinfo);

#endif /* PAXOS_ACCEPTOR_DIRECT_CALL_H */
