/*
 * catalog_read.h
 *	  Reading the catalogs of roles, memberships and settings (roles/catalog_read.c).
 */
#ifndef PAXOS_ROLES_CATALOG_READ_H
#define PAXOS_ROLES_CATALOG_READ_H

#include "access/attnum.h"
#include "access/htup.h"
#include "nodes/pg_list.h"
#include "utils/acl.h"
#include "utils/snapshot.h"

/* Rows of a catalog, by the first columns of one of its indexes. */
typedef struct PaxosCatalogKey
{
	Oid catalog;
	Oid index;
	AttrNumber columns[2]; /* InvalidAttrNumber: not used */
	Datum values[2];
} PaxosCatalogKey;

extern PaxosCatalogKey paxos_key_of_object(Oid catalog, Oid object); /* InvalidOid: all */
extern PaxosCatalogKey paxos_key_of_role(Oid role);
extern PaxosCatalogKey paxos_key_of_role_name(const char *name);
extern PaxosCatalogKey paxos_key_of_role_comment(Oid role);
extern PaxosCatalogKey paxos_key_of_grants(Oid member,
										   Oid group); /* either may be InvalidOid: any */
extern PaxosCatalogKey paxos_key_of_settings(Oid database, Oid role);
extern PaxosCatalogKey paxos_key_of_database(void);

/* Copies of the rows, as HeapTuple.  A snapshot of NULL shows the latest state. */
extern List *paxos_catalog_rows(PaxosCatalogKey key, Snapshot snapshot);

/* The same for a unique key; NULL if there is no row. */
extern HeapTuple paxos_catalog_row(PaxosCatalogKey key, Snapshot snapshot);

/* A transaction in progress that has inserted, updated or deleted one of the rows, or none. */
extern TransactionId paxos_catalog_writer(PaxosCatalogKey key);

extern Datum paxos_catalog_value(Oid catalog, HeapTuple row, AttrNumber column, bool *isnull);

/* A column of pg_authid, under the name that the parser gives its option in ALTER ROLE. */
typedef struct PaxosRoleAttribute
{
	const char *name;
	AttrNumber column;
	Oid type;
} PaxosRoleAttribute;

/* The last one has a name of NULL. */
extern const PaxosRoleAttribute paxos_role_attributes[];

/* NULL if there is no such attribute. */
extern const PaxosRoleAttribute *paxos_role_attribute(const char *name);

/* The value as text that depends on no setting, or NULL; and back. */
extern char *paxos_role_attribute_text(const PaxosRoleAttribute *attribute, HeapTuple row);
extern Datum paxos_role_attribute_datum(const PaxosRoleAttribute *attribute, const char *text);

/* The entries "name=value" of a row of pg_db_role_setting, which may be NULL. */
extern List *paxos_settings_of_row(HeapTuple row);

/* The mark of roles/former.c. */
#define PAXOS_FORMER_ID_SETTING "paxos_ext.former_id"

/* Those for a database and a role, without this server's own (replicated/session_preload.c, roles/former.c). */
extern List *paxos_replicated_settings(Oid database, Oid role, Snapshot snapshot);

/* The value if the entry is of this setting; otherwise NULL. */
extern const char *paxos_setting_value(const char *entry, const char *name);

/* The privileges in a row of pg_database, also if they are the default ones. */
extern Acl *paxos_database_acl(HeapTuple row);

#endif /* PAXOS_ROLES_CATALOG_READ_H */
