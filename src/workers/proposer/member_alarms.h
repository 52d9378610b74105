/*
 * member_alarms.h
 *	  Alarms about members that this node cannot reach (proposer/member_alarms.c).
 */
#ifndef PAXOS_PROPOSER_MEMBER_ALARMS_H
#define PAXOS_PROPOSER_MEMBER_ALARMS_H

#include "proposer/life.h"

/* Raises and clears them.  To be called at least every 3 seconds; cheap if nothing has changed. */
extern void paxos_member_alarms_update(PaxosLife *life);

/* The proposer stops, and no longer knows who can be reached. */
extern void paxos_member_alarms_clear(void);

#endif /* PAXOS_PROPOSER_MEMBER_ALARMS_H */
