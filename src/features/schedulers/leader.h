/*
 * leader.h
 *	  Which node runs the jobs of other extensions' background workers.
 */
#ifndef PAXOS_SCHEDULERS_LEADER_H
#define PAXOS_SCHEDULERS_LEADER_H

extern bool paxos_node_runs_jobs(void);

/* Is this process a background worker whose name begins so? */
extern bool paxos_is_worker_named(const char *prefix);

#endif /* PAXOS_SCHEDULERS_LEADER_H */
