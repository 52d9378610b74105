/*
 * member_calls.h
 *	  Calls that run on all members at once, and may take any time (indexes/member_calls.c).
 */
#ifndef PAXOS_INDEXES_MEMBER_CALLS_H
#define PAXOS_INDEXES_MEMBER_CALLS_H

#include "fmgr.h"
#include "nodes/pg_list.h"

#include "acceptor/configuration.h"
#include "net/connection.h"

#define PAXOS_CALL_MAX_VALUES 3

typedef struct PaxosMemberCall
{
	const PaxosMember *member;
	const char *purpose;
	PaxosConn *conn; /* NULL: not connected */
	bool running;
	px_usec sent_us;

	/* The outcome of the last call.  If it has failed, 'message' is set; 'sqlstate' is 0 if there was no answer. */
	char *values[PAXOS_CALL_MAX_VALUES];
	int sqlstate;
	char *message;
	char *detail;
	char *hint;
} PaxosMemberCall;

/* ---- the calling session ---- */

/* A PaxosMemberCall for each PaxosMember.  The connections end with the transaction. */
extern List *paxos_calls_new(List *members, const char *purpose);
extern void paxos_calls_close(List *calls);

/* A random number, to tie the calls of one statement to its command. */
extern uint64 paxos_calls_key(void);

/* Starts a call, and connects if necessary.  $1 to $3 are those of paxos_peer_check(), and 'params' follow. */
extern void paxos_call_send(PaxosMemberCall *call, const char *sql, int n_params,
							const char *const *params);

/* Waits until a call has ended, and returns it.  NULL: none is running. */
extern PaxosMemberCall *paxos_calls_next(List *calls);

/* ---- the called backend ---- */

/* Checks the caller and that no argument is null.  From now on the backend exits if the caller has gone. */
extern px_node paxos_called_begin(FunctionCallInfo fcinfo, int n_arguments);

#endif /* PAXOS_INDEXES_MEMBER_CALLS_H */
