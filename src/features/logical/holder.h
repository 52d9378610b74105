/*
 * holder.h
 *	  The workers of a replicated subscription (logical/holder.c).
 */
#ifndef PAXOS_LOGICAL_HOLDER_H
#define PAXOS_LOGICAL_HOLDER_H

/*
 * Before a worker's first commit.  Returns false if its subscription is local.  Does not return unless this node is the
 * holder.
 */
extern bool paxos_holder_start(void);

/* Before each later commit, if the former has returned true or is still running. */
extern void paxos_holder_before_commit(void);
extern bool paxos_holder_has_started(void);

/* For each error that is logged. */
extern void paxos_holder_note_error(const ErrorData *error);

#endif /* PAXOS_LOGICAL_HOLDER_H */
