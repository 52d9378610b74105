/*
 * roles.h
 *	  Copying the cluster's roles to a joining server.
 */
#ifndef PAXOSCTL_ROLES_H
#define PAXOSCTL_ROLES_H

#include "sponsor.h"

/* Adds the step to the plan. */
extern void plan_role_copy(Sponsor *sponsor);

/* The roles of a server that are not PostgreSQL's or paxos_ext's own, as an array. */
#define USER_ROLES_QUERY                                             \
	"SELECT coalesce(array_agg(rolname::text), '{}') FROM pg_roles " \
	"WHERE rolname !~ '^(pg_|paxos_(peer$|node$|invited$|invitation_))'"

/* Those of an array that this server lacks, as a list for a message; NULL if it has all. */
extern const char *missing_roles(PGconn *conn, const char *roles);
extern const char *statement_to_create_roles(PGconn *conn, const char *roles);

#endif /* PAXOSCTL_ROLES_H */
