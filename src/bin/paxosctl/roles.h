/*
 * roles.h
 *	  Copying the cluster's roles to a joining server.
 */
#ifndef PAXOSCTL_ROLES_H
#define PAXOSCTL_ROLES_H

#include "sponsor.h"

/* Exits if the cluster's owner of the database would get local objects or privileges through pg_database_owner. */
extern void check_rights_of_database_owner(const char *owner, bool is_superuser);

/* Exits if a role would become a member of one that has more rights on this server than in the cluster. */
extern void check_rights_of_namesakes(const Sponsor *sponsor);

/* Adds the step to the plan. */
extern void plan_role_copy(Sponsor *sponsor);

/* The roles of a server that meet a condition and are not PostgreSQL's or paxos_ext's own, as an array expression. */
extern const char *user_roles(PGconn *conn, const char *condition);

/* Those of an array that this server lacks, as a list for a message; NULL if it has all. */
extern const char *missing_roles(PGconn *conn, const char *roles);
extern const char *statement_to_create_roles(PGconn *conn, const char *roles);

/* Before this server gets another authority, whose key they would receive. */
extern void expire_invitations(void);

#endif /* PAXOSCTL_ROLES_H */
