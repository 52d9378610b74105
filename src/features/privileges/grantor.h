/*
 * grantor.h
 *	  The role that executes a GRANT or REVOKE on all nodes (privileges/grantor.c).
 */
#ifndef PAXOS_PRIVILEGES_GRANTOR_H
#define PAXOS_PRIVILEGES_GRANTOR_H

#include "catalog/objectaddress.h"
#include "nodes/parsenodes.h"
#include "utils/acl.h"

/* Of the current user, for any privilege.  True for an object that has just been dropped. */
extern bool paxos_has_grant_option(const ObjectAddress *object);

/* Does the ACL give one of the statement's grantees any of these privileges or options? */
extern bool paxos_grantee_has(const GrantStmt *stmt, const Acl *acl, AclMode mode);

/* The schemas that a role needs to name the object, with those of a function's arguments. */
extern List *paxos_schemas_in_name(const ObjectAddress *object);

/* For the current user's statement, and one of its objects.  Raises 0A000 if no single role has the same effect. */
extern Oid paxos_grantor(const GrantStmt *stmt, const ObjectAddress *object);

/* Raises 0A000 unless 'so_far', the grantor for the preceding objects of a command, is the same or invalid. */
extern void paxos_grantor_check_same(Oid so_far, Oid grantor);

/*
 * Whether the statement uses or revokes a grant option.  Its effect then depends on the memberships of any role that has one.  A
 * transaction with such a statement must not commit after other DDL.
 */
extern bool paxos_grant_depends_on_members(const GrantStmt *stmt, const ObjectAddress *object,
										   Oid grantor);

#endif /* PAXOS_PRIVILEGES_GRANTOR_H */
