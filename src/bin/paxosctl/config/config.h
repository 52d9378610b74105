/*
 * config.h
 *	  paxosctl config.
 */
#ifndef PAXOSCTL_CONFIG_CONFIG_H
#define PAXOSCTL_CONFIG_CONFIG_H

/* For a server that has just joined: adopts the cluster's settings, and says what is left to do.  Never exits. */
extern void adopt_shared_settings(void);

#endif /* PAXOSCTL_CONFIG_CONFIG_H */
