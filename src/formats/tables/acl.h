/*
 * acl.h
 *	  ACLs that are written directly, without the checks of GRANT and REVOKE.
 *
 * An address with a column stands for that column's ACL.
 */
#ifndef PAXOS_TABLES_ACL_H
#define PAXOS_TABLES_ACL_H

#include "catalog/objectaddress.h"
#include "utils/acl.h"

/* A copy.  The built-in privileges if none are stored. */
extern Acl *paxos_acl_of(const ObjectAddress *object);

/* The same, but NULL if none are stored. */
extern Acl *paxos_acl_stored(const ObjectAddress *object);

/* Returns the ACL, or a longer one, with these privileges added. */
extern Acl *paxos_acl_with(Acl *acl, const AclItem *item);

/* NULL stands for the built-in privileges. */
extern void paxos_acl_replace(const ObjectAddress *object, Acl *acl);

extern void paxos_acl_add(const ObjectAddress *object, const AclItem *item);

/* Leaves the built-in privileges, and none on columns.  Does nothing to an object without an ACL. */
extern void paxos_acl_reset(const ObjectAddress *object);

/* As GRANT and ALTER DEFAULT PRIVILEGES classify the object. */
extern ObjectType paxos_acl_type(const ObjectAddress *object);

#endif /* PAXOS_TABLES_ACL_H */
