/*
 * watch.h
 *	  What a node does about its server's configuration without being asked (config/watch.c).
 */
#ifndef PAXOS_CONFIG_WATCH_H
#define PAXOS_CONFIG_WATCH_H

#include "core/px_base.h"

#define PAXOS_SETTING_TABLE "setting"

/* Does this node have a connection to that other member, and does that know shared settings? */
extern bool paxos_shares_settings_with(px_node node);

/* Is this server a member whose settings may be changed now?  Needs a transaction. */
extern bool paxos_adopts_settings(void);

/* For the notifier, on every turn and outside a transaction.  Raises no error, and waits for no other node. */
extern void paxos_config_watch(void);

/* The handler of PAXOS_MAIL_SETTINGS. */
extern void paxos_config_receive(px_node from, const char *data, uint32 len);

extern Size paxos_config_shmem_size(void);
extern void paxos_config_shmem_init(void);

#endif /* PAXOS_CONFIG_WATCH_H */
