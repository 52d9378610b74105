/*
 * cron_runs.h
 *	  What the launcher of pg_cron writes about its runs (schedulers/cron_runs.c).
 */
#ifndef PAXOS_SCHEDULERS_CRON_RUNS_H
#define PAXOS_SCHEDULERS_CRON_RUNS_H

#include "base/hook_call.h"

extern PaxosAnalyzeHandler paxos_cron_runs_analyze;

#endif /* PAXOS_SCHEDULERS_CRON_RUNS_H */
