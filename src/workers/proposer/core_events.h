/*
 * core_events.h
 *	  What the core of the proposer is told: answers of members, what other nodes forwarded, and what
 *	  this node itself is at: who it is, its acceptor, its learner.
 */
#ifndef PAXOS_PROPOSER_CORE_EVENTS_H
#define PAXOS_PROPOSER_CORE_EVENTS_H

#include "proposer/life.h"

/* The learner, as seen from here. */
typedef enum PaxosLearnerState
{
	PAXOS_LEARNER_UNKNOWN,
	PAXOS_LEARNER_WORKS,
	PAXOS_LEARNER_DIES, /* again and again, at one slot */
	PAXOS_LEARNER_GONE  /* or has never come */
} PaxosLearnerState;

/*
 * The learner cannot say of itself that it is not there: the alarms are raised here.  To be called
 * in every pass.
 */
extern PaxosLearnerState paxos_look_for_learner(void);

/* Now and then: is the state of the others the same as ours? */
extern void paxos_compare_digests(PaxosLife *life);

/* Everything one member's connection has to tell. */
extern void paxos_take_peer_events(PaxosLife *life, PaxosPeer *peer);

/* And the forwarding connection, which may be aimed elsewhere by any step. */
extern void paxos_take_forward_events(PaxosLife *life);

/*
 * What the own acceptor and learner are at now, if the core does not know.
 * False when the life must end.
 */
extern bool paxos_check_local(PaxosLife *life);

/* What other nodes forwarded. */
extern void paxos_take_forwarded(PaxosLife *life);

#endif /* PAXOS_PROPOSER_CORE_EVENTS_H */
