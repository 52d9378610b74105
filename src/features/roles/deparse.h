/*
 * deparse.h
 *	  Roles, memberships and settings of this node, described for the others (roles/deparse.c).
 */
#ifndef PAXOS_ROLES_DEPARSE_H
#define PAXOS_ROLES_DEPARSE_H

#include "utils/snapshot.h"

#include "roles/change.h"

typedef struct PaxosRoleDescription
{
	Snapshot snapshot; /* NULL: the latest state */
	List *joining;     /* OIDs of roles that count as replicated, and are about to be */
	Oid created;       /* of those, the one that the statement has created */
	Size reserve;      /* bytes that a value must leave free in a command */
	List *changes;     /* the result, of PaxosRoleChange * */
} PaxosRoleDescription;

/* Is it PostgreSQL's own, or one that this node needs for its cluster?  Those are not replicated, but see roles/bootstrap.c. */
extern bool paxos_role_is_reserved(Oid role);

/* Is it one of PostgreSQL's, which all nodes have? */
#define PaxosRoleIsBuiltIn(role) ((role) < FirstNormalObjectId)

/* What the nodes call a role that is replicated or built in; NULL for any other. */
extern const char *paxos_role_shared_name(const PaxosRoleDescription *d, Oid role);

/* And back; InvalidOid if this node has no such role. */
extern Oid paxos_role_of_shared_name(const char *name);

/* Each of these appends to d->changes.  It says nothing of roles that have no shared name. */
extern void paxos_describe_attribute(PaxosRoleDescription *d, Oid role, const char *attribute);
extern void paxos_describe_membership(PaxosRoleDescription *d, Oid member, Oid group);
extern void paxos_describe_setting(PaxosRoleDescription *d, Oid database, Oid role,
								   const char *name);
extern void paxos_describe_privileges(PaxosRoleDescription *d); /* and the owner, of the database */
extern void paxos_describe_bootstrap_settings(PaxosRoleDescription *d);

/* All of these roles, by OID; 'and_database': also what belongs to the database or to all roles. */
extern void paxos_describe_roles(PaxosRoleDescription *d, const List *roles, bool by_superuser,
								 bool and_database);

/* Everything that is replicated, encoded. */
extern char *paxos_deparse_roles(Snapshot snapshot);

#endif /* PAXOS_ROLES_DEPARSE_H */
