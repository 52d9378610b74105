/*
 * check.h
 *	  Which values this server may adopt (config/check.c).
 */
#ifndef PAXOS_CONFIG_CHECK_H
#define PAXOS_CONFIG_CHECK_H

#include "nodes/parsenodes.h"

/*
 * Returns the ALTER SYSTEM for the value, which is NULL for a reset.  Raises an error if it would fail, have no effect, or
 * keep this server out of its cluster.  Returns NULL for the reset of a setting that is unknown here.  Needs a superuser.
 */
extern AlterSystemStmt *paxos_setting_check(const char *name, const char *value);

#endif /* PAXOS_CONFIG_CHECK_H */
