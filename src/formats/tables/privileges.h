/*
 * privileges.h
 *	  What a role may do with the rows of a table, taken as a whole (tables/privileges.c).
 */
#ifndef PAXOS_TABLES_PRIVILEGES_H
#define PAXOS_TABLES_PRIVILEGES_H

#include "catalog/objectaddress.h"
#include "nodes/parsenodes.h"

/* A number that changes with these privileges, with the table's schema, and with USAGE on that.  0 only if the table does not exist. */
extern uint64 paxos_privileges_digest(Oid relid, Oid role, AclMode modes);

/* Does the current user own the table, or have any privilege on it or on a column? */
extern bool paxos_has_any_privilege(Oid relid);

/* The same for any object.  True for the kinds that have no privileges, which everybody may use. */
extern bool paxos_has_any_privilege_on(const ObjectAddress *object);

#endif /* PAXOS_TABLES_PRIVILEGES_H */
