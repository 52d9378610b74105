/*
 * partman.h
 *	  The worker of pg_partman maintains partitions only on the leader (schedulers/partman.c).
 */
#ifndef PAXOS_SCHEDULERS_PARTMAN_H
#define PAXOS_SCHEDULERS_PARTMAN_H

#include "base/hook_call.h"

extern PaxosAnalyzeHandler paxos_partman_analyze;

#endif /* PAXOS_SCHEDULERS_PARTMAN_H */
