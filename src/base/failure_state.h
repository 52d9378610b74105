/*
 * failure_state.h
 *	  The shared state of commands that cannot be applied (learner/failure.c).  It is part of
 *	  PaxosShared, and paxos_learner_lock guards all of it.
 */
#ifndef PAXOS_BASE_FAILURE_STATE_H
#define PAXOS_BASE_FAILURE_STATE_H

#include "core/px_failure.h"

typedef struct PaxosFailureState
{
	/* Where the log ended when the acceptor was loaded.  The learner takes it and leaves 0. */
	px_slot log_end_at_start;

	/* The learner fails at a command of this slot; 0: it does not. */
	px_slot failing_slot;
	uint32 failing_command;

	/* This node has applied a command which an operator has failed. */
	bool overruled;

	/* Members that may have applied a command which an operator has failed. */
	int n_suspects;
	px_node suspects[PX_MAX_MEMBERS];

	/* An operator's order that another member has passed on, for the learner; slot 0: none. */
	px_slot told_slot;
	uint32 told_command;
	int told_sqlstate;

	/* A call of paxos_fail_command() on this node. */
	int order_pid;                /* of the caller; 0: there is none */
	uint64 order_number;          /* the answer to an earlier call is dropped */
	px_slot order_slot;           /* 0: the learner has answered */
	px_order_result order_result; /* before the answer: what it would be now */
	px_node
		order_node; /* whom the result is about; before the answer: who is being interrupted, or 0 */
} PaxosFailureState;

#endif /* PAXOS_BASE_FAILURE_STATE_H */
