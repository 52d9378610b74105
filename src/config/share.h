/*
 * share.h
 *	  Giving a setting one value on all members (config/share.c).
 */
#ifndef PAXOS_CONFIG_SHARE_H
#define PAXOS_CONFIG_SHARE_H

#include "core/px_base.h"

/* Does this node have a connection to that other member, and does that know shared settings? */
extern bool paxos_shares_settings_with(px_node node);

/* Is this server a member whose settings may be changed now?  Needs a transaction. */
extern bool paxos_adopts_settings(void);

/* Fetches the other members' settings, and adopts what is new, or has failed before.  Needs a transaction. */
extern void paxos_settings_fetch(void);

#endif /* PAXOS_CONFIG_SHARE_H */
