/*
 * inlining.h
 *	  Deciding whether a function may be inlined (gate/inlining.c).
 */
#ifndef PAXOS_GATE_INLINING_H
#define PAXOS_GATE_INLINING_H

/* The executor is about to prepare a call of this function. */
extern void paxos_inlining_note_call(Oid function);

/* For hooks/chains.c. */
extern bool paxos_inlining_needs_hook(Oid function);

#endif /* PAXOS_GATE_INLINING_H */
