/*
 * peers.h
 *	  How a container's server finds its cluster.
 */
#ifndef PAXOSCTL_PEERS_H
#define PAXOSCTL_PEERS_H

/*
 * Takes the running server as far towards being a member as it can go now.  Returns if nothing is left
 * to do.  Otherwise it prints what it waits for, and exits.
 */
extern void form_or_join(void);

#endif /* PAXOSCTL_PEERS_H */
