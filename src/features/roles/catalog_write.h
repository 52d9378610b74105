/*
 * catalog_write.h
 *	  Writing the catalogs of roles, memberships and settings (roles/catalog_write.c).
 */
#ifndef PAXOS_ROLES_CATALOG_WRITE_H
#define PAXOS_ROLES_CATALOG_WRITE_H

#include "roles/catalog_read.h"

/* The rows, which no other transaction is changing any more. */
extern List *paxos_catalog_rows_to_change(PaxosCatalogKey key);

/* The role that has this name, after ending any transaction that gives or takes it; or InvalidOid. */
extern Oid paxos_role_holding_name(const char *name);

/* A new role without any attribute. */
extern Oid paxos_role_create(const char *name);

extern void paxos_role_rename(Oid role, const char *name);

/* A role that something depends on is stripped of its attributes and memberships instead. */
extern void paxos_role_drop(Oid role);

extern void paxos_role_set_attribute(Oid role, const char *attribute, const char *value);

/* 'options' consists of PAXOS_GRANT_ letters. */
extern void paxos_role_grant(Oid member, Oid group, Oid grantor, const char *options);

/* Delete a row of pg_auth_members. */
extern void paxos_role_revoke(HeapTuple grant);

/* All memberships of the role, and in it. */
extern void paxos_role_revoke_all(Oid role);

/* A value of NULL resets the setting, and a name of NULL all of them. */
extern void paxos_role_set_setting(Oid database, Oid role, const char *name, const char *value);

/* Of any database of this server. */
extern void paxos_database_set_column(Oid database, AttrNumber column, Datum value);

/* 'items' is a list of AclItem *. */
extern void paxos_database_set_privileges(Oid owner, const List *items);

#endif /* PAXOS_ROLES_CATALOG_WRITE_H */
