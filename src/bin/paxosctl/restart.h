/*
 * restart.h
 *	  Restarting the server, and reloading its configuration.
 */
#ifndef PAXOSCTL_RESTART_H
#define PAXOSCTL_RESTART_H

#include "address.h"

/* Adds the step to the plan.  Without --restart, the step exits and asks the user to do it. */
extern void plan_restart(void);

/* Reloads the configuration, and waits until the node's certificate is presented at this address. */
extern void reload_and_verify(Address address);

#endif /* PAXOSCTL_RESTART_H */
