/*
 * values.h
 *	  The settings that the members have, and those that they share.
 */
#ifndef PAXOSCTL_CONFIG_VALUES_H
#define PAXOSCTL_CONFIG_VALUES_H

#include "cluster.h"

typedef struct Value
{
	const char *
		name; /* as PostgreSQL spells it; NULL if the member has no such setting, or cannot be asked */
	const char *text;   /* what a new session gets; NULL if that is unknown */
	const char *source; /* as in pg_settings */
} Value;

extern Value value_on(const Member *member, const char *name);

/* The names of the settings that wait for a restart, with commas; NULL if there is none. */
extern const char *pending_settings(PGconn *conn, const char *only_name);

/* The rows of paxos.shared_settings(); NULL if they cannot be read. */
extern PGresult *shared_settings(PGconn *conn);

/* The row with that name, or -1. */
extern int row_named(const PGresult *rows, const char *name);

/* Should its value be kept out of lists and logs? */
extern bool is_secret(const char *name);

#endif /* PAXOSCTL_CONFIG_VALUES_H */
