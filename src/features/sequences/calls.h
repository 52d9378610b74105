/*
 * calls.h
 *	  Where PostgreSQL would use the local relation of an ordered sequence (sequences/calls.c).
 */
#ifndef PAXOS_SEQUENCES_CALLS_H
#define PAXOS_SEQUENCES_CALLS_H

#include "nodes/primnodes.h"

#include "base/hook_call.h"

/* Replaces a call of a sequence function in place, if the database has ordered sequences. */
extern void paxos_sequence_replace_call(FuncExpr *call);

/* Might this SQL text, or stored expression tree, call such a function? */
extern bool paxos_text_names_sequence_call(const char *text);
extern bool paxos_tree_names_sequence_call(const char *tree);

/* A copy of a query or expression in which identity columns call paxos.nextval(). */
extern Node *paxos_sequence_replace_identities(Node *node);

/* Has the running trial of DDL begun to evaluate a user's function or a partition bound?  Until then it only prepares expressions. */
extern bool paxos_trial_is_evaluating(void);

/* Adds the positions of sequences to the write set. */
extern void paxos_sequence_before_assembly(bool *may_leave);

extern void paxos_sequence_install(void);
extern PaxosAccessHandler paxos_sequence_calls_access;
extern PaxosExecutorHandler paxos_sequence_calls_start;
extern PaxosUtilityHandler paxos_sequence_calls_utility;

extern void paxos_sequence_calls_refuse_unreplaced(void);

#endif /* PAXOS_SEQUENCES_CALLS_H */
