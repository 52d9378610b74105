/*
 * read_only_report.h
 *	  paxos.report_read_only (reads/read_only_report.c).
 */
#ifndef PAXOS_READS_READ_ONLY_REPORT_H
#define PAXOS_READS_READ_ONLY_REPORT_H

#include "base/hook_call.h"

/* Before each ReadyForQuery: send a ParameterStatus message if the client needs one. */
extern void paxos_read_only_report(void);

extern PaxosUtilityHandler paxos_read_only_utility;

#endif /* PAXOS_READS_READ_ONLY_REPORT_H */
