/*
 * early_exit.h
 *	  Exits that cannot wait for PostgreSQL's own (base/early_exit.c).
 */
#ifndef PAXOS_BASE_EARLY_EXIT_H
#define PAXOS_BASE_EARLY_EXIT_H

/* As before_shmem_exit(), for what other sessions wait for. */
extern void paxos_at_early_exit(void (*function)(void));

extern void paxos_early_exit_at_commit(void);

/* Instead of WL_EXIT_ON_PM_DEATH, for a wait that can follow a commit record. */
extern void paxos_exit_without_postmaster(void);

#endif /* PAXOS_BASE_EARLY_EXIT_H */
