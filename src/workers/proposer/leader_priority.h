/*
 * leader_priority.h
 *	  Leadership for the member that is to have it (proposer/leader_priority.c).
 */
#ifndef PAXOS_PROPOSER_LEADER_PRIORITY_H
#define PAXOS_PROPOSER_LEADER_PRIORITY_H

#include "core/px_base.h"

/*
 * Ask the leader for leadership if that is due.  Outside of a transaction.  Returns when to call it
 * again; 0: not before the settings change.
 */
extern px_usec paxos_prefer(void);

/* How many clusters of this server have their leader here; as the setting paxos.databases_led. */
extern int paxos_databases_led(void);
extern const char *paxos_show_databases_led(void);

#endif /* PAXOS_PROPOSER_LEADER_PRIORITY_H */
