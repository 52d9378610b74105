/*
 * trial_locks.h
 *	  The table locks of a trial do not hold up the learner (table_locks/trial_locks.c).
 */
#ifndef PAXOS_TABLE_LOCKS_TRIAL_LOCKS_H
#define PAXOS_TABLE_LOCKS_TRIAL_LOCKS_H

/* In a trial that touches no row.  It concerns the locks that are taken from here to the end of the trial. */
extern void paxos_trial_share_locks(void);

#endif
