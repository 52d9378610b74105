/*
 * configuration.h
 *	  The changes to postgresql.conf and pg_hba.conf.
 */
#ifndef PAXOSCTL_CONFIGURATION_H
#define PAXOSCTL_CONFIGURATION_H

#include "address.h"

/* Adds the steps that are needed to the plan.  Returns whether the server must then be restarted. */
extern bool plan_configuration(Address address, const char *database);

#endif /* PAXOSCTL_CONFIGURATION_H */
