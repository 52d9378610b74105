/*
 * chains.h
 *	  The one place that sets PostgreSQL's hooks (hooks/chains.c).
 */
#ifndef PAXOS_HOOKS_CHAINS_H
#define PAXOS_HOOKS_CHAINS_H

/* Sets all hooks, while the library is preloaded.  The arguments ask for shared memory, and lay it out. */
extern void paxos_chains_install(void (*request)(void), void (*startup)(void));

/* Instead, in a process that loads the library for itself. */
extern void paxos_chains_install_not_preloaded(void);

#endif /* PAXOS_HOOKS_CHAINS_H */
