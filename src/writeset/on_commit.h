/*
 * on_commit.h
 *	  The ON COMMIT actions of temporary tables (writeset/on_commit.c).
 */
#ifndef PAXOS_WRITESET_ON_COMMIT_H
#define PAXOS_WRITESET_ON_COMMIT_H

/* Can the transaction have any? */
extern bool paxos_on_commit_possible(void);

/* Performs them now.  No cursor may be open, and deferred triggers must have fired. */
extern void paxos_on_commit_run(void);

/* After that, in XACT_EVENT_PRE_COMMIT: keeps PostgreSQL from repeating them. */
extern void paxos_on_commit_done(void);

extern void paxos_on_commit_install_hooks(void);

#endif /* PAXOS_WRITESET_ON_COMMIT_H */
