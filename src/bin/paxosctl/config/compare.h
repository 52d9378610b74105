/*
 * compare.h
 *	  The settings that should have one value on all members.
 */
#ifndef PAXOSCTL_CONFIG_COMPARE_H
#define PAXOSCTL_CONFIG_COMPARE_H

#include "cluster.h"

/* Reports each difference as a problem of "doctor". */
extern void compare_settings(const Cluster *cluster);

#endif /* PAXOSCTL_CONFIG_COMPARE_H */
