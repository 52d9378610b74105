/*
 * group_commit.h
 *	  Transactions of a publisher that have already arrived are committed together (logical/group_commit.c).
 */
#ifndef PAXOS_LOGICAL_GROUP_COMMIT_H
#define PAXOS_LOGICAL_GROUP_COMMIT_H

extern Size paxos_group_shmem_size(void);
extern void paxos_group_shmem_init(void);

/* Before each commit of a subscription's worker.  Does not return if a group has failed. */
extern void paxos_group_before_commit(void);
extern void paxos_group_at_end(bool aborted);

/* For each statement that the executor starts. */
extern void paxos_group_note_statement(void);

/* For each error that is logged.  Does not return if it has ended a group. */
extern void paxos_group_note_error(const ErrorData *error);

#endif /* PAXOS_LOGICAL_GROUP_COMMIT_H */
