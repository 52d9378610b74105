/*
 * compare.h
 *	  The alarm for local tables of extensions whose rows differ between nodes (extensions/compare.c).
 */
#ifndef PAXOS_EXTENSIONS_COMPARE_H
#define PAXOS_EXTENSIONS_COMPARE_H

/* For the learner, in a transaction: starts a comparison if one is due.  Returns whether to call again. */
extern bool paxos_extensions_look(void);

#endif /* PAXOS_EXTENSIONS_COMPARE_H */
