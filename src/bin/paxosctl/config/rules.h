/*
 * rules.h
 *	  The clients' rules in pg_hba.conf.
 */
#ifndef PAXOSCTL_CONFIG_RULES_H
#define PAXOSCTL_CONFIG_RULES_H

#include "cluster.h"

/* The name under which they are a shared setting. */
#define RULES_SETTING "pg_hba"
extern bool is_rules(const char *name);

/* Reports differences and errors as problems of "doctor". */
extern void compare_rules(const Cluster *cluster);

#endif /* PAXOSCTL_CONFIG_RULES_H */
