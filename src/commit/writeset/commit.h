/*
 * commit.h
 *	  The end of a transaction whose write set has its turn (writeset/commit.c).
 */
#ifndef PAXOS_WRITESET_COMMIT_H
#define PAXOS_WRITESET_COMMIT_H

/* Has the transaction changed permanent tables of this node by other means than statements? */
extern bool paxos_commit_changed_by_functions(void);

/* The same, but the tables of that schema do not count. */
extern bool paxos_commit_changed_outside(Oid schema);

/*
 * The learner waits for this session, which is going to commit.  local: the transaction has
 * changed permanent tables of this node, too.
 */
extern void paxos_commit_begin(bool local);

/* All that belongs to the slot is written; what fails from here on is 40003, with this DETAIL. */
extern void paxos_commit_ready(void);
extern bool paxos_commit_is_ready(void);

#define PAXOS_DECIDED_DETAIL                                                                    \
	"Its changes to consensus tables are committed in the cluster and take effect.  Its other " \
	"changes are rolled back."

/* From there to the transaction's end. */
extern bool paxos_commit_begun(void);

/* So for longer than it should be. */
extern bool paxos_commit_hangs(void);

/* Its transaction is committed, or aborted, and has its locks still. */
extern void paxos_commit_end(bool committed);

extern void paxos_commit_after_locks(bool committed);

#endif /* PAXOS_WRITESET_COMMIT_H */
