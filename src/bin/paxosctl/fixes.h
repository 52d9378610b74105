/*
 * fixes.h
 *	  The commands that fix the problems which "doctor" finds.
 */
#ifndef PAXOSCTL_FIXES_H
#define PAXOSCTL_FIXES_H

#include "problem.h"

/* Commands for a member's server.  NULL is this server, if it is not a member. */
extern ShellCommand sql_on(const Member *member, const char *fmt, ...) PRINTF_LIKE(2, 3);
extern ShellCommand paxosctl_on(const Member *member, const char *arguments);
extern ShellCommand control(const Member *member, const char *action);

/* Each of these adds at least one command to the last problem. */
extern void suggest_for_alarm(const Cluster *cluster, const Member *member, int row);
extern void suggest_for_authority(const Cluster *cluster, const Member *self);
extern void suggest_for_certificate(const Member *member, bool of_authority);
extern void suggest_for_connection(const Member *from, const Member *to, const char *error);
extern void suggest_for_missing_voters(const Cluster *cluster);
extern void suggest_for_state(const Member *member);
extern void suggest_for_unreachable(const Cluster *cluster, const Member *member);
extern void suggest_installation(const Member *member, const char *version);
extern void suggest_major_upgrade(const Member *member);
extern void suggest_setting(const Member *member, const char *name, const char *value);
extern void suggest_update(const Cluster *cluster, const Member *member);

/* Adds one only if local tables are in the way on the member, and returns whether they are. */
extern bool suggest_for_local_tables(const Cluster *cluster, const Member *member);

#endif /* PAXOSCTL_FIXES_H */
