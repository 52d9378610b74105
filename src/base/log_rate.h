/*
 * log_rate.h
 *	  Lines of the server's log that would come again and again (base/log_rate.c).
 */
#ifndef PAXOS_BASE_LOG_RATE_H
#define PAXOS_BASE_LOG_RATE_H

#include "core/px_base.h"

#define PAXOS_LOG_RATE 4

/* What has been said about one subject lately; zeros: nothing. */
typedef struct PaxosLogRate
{
	uint64 text[PAXOS_LOG_RATE];
	px_usec at[PAXOS_LOG_RATE];
} PaxosLogRate;

/* Is it time to say this (again)?  Then it counts as said. */
extern bool paxos_may_log(PaxosLogRate *said, const char *text);

#endif /* PAXOS_BASE_LOG_RATE_H */
