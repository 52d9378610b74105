/*
 * early_exit.h
 *	  Exit callbacks that run before a session's temporary objects are dropped (base/early_exit.c).
 */
#ifndef PAXOS_BASE_EARLY_EXIT_H
#define PAXOS_BASE_EARLY_EXIT_H

/* As before_shmem_exit(), for what other sessions wait for. */
extern void paxos_at_early_exit(void (*function)(void));

extern void paxos_early_exit_at_commit(void);

#endif /* PAXOS_BASE_EARLY_EXIT_H */
