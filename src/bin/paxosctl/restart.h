/*
 * restart.h
 *	  Restarting the server, and reloading its configuration.
 */
#ifndef PAXOSCTL_RESTART_H
#define PAXOSCTL_RESTART_H

#include "address.h"

/* The command for "start", "stop" or "restart"; NULL unless the server is one of Debian's clusters. */
extern const char *debian_command(const char *config_file, const char *action);

/*
 * This server's unit, if it is a service of its own and not part of a login session or a container.
 * Needs the data directory.
 */
extern const char *systemd_unit(void);

/* Adds the step to the plan.  Without --restart, the step exits and asks the user to do it. */
extern void plan_restart(void);

/* Reloads the configuration, and waits until the node's certificate is presented at this address. */
extern void reload_and_verify(Address address);

#endif /* PAXOSCTL_RESTART_H */
