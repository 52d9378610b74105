/*
 * inlining.h
 *	  Deciding whether a function may be inlined (hooks/inlining.c).
 */
#ifndef PAXOS_HOOKS_INLINING_H
#define PAXOS_HOOKS_INLINING_H

/* The executor is about to prepare a call of this function. */
extern void paxos_inlining_note_call(Oid function);

extern void paxos_inlining_install_hook(void);

#endif /* PAXOS_HOOKS_INLINING_H */
