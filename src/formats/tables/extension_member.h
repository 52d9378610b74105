/*
 * extension_member.h
 *	  What extensions bring, in definitions of consensus tables.
 */
#ifndef PAXOS_TABLES_EXTENSION_MEMBER_H
#define PAXOS_TABLES_EXTENSION_MEMBER_H

#include "catalog/objectaddress.h"

/*
 * The object whose membership in an extension counts for this one.  That can be what it is an internal part of: array types
 * and row types are no members before PostgreSQL 17, nor is the relation of a composite type.
 */
extern ObjectAddress paxos_extension_member(Oid class_id, Oid object_id);

/* The extension of that member; InvalidOid if none, or this one, whose objects no table may use. */
extern Oid paxos_extension_of(Oid class_id, Oid object_id);

/* The same, and is it what the extension has brought? */
extern bool paxos_extension_trusted(Oid class_id, Oid object_id);

/* The hint of an error about a member that belongs to an ordinary role. */
extern int paxos_extension_errhint_owner(void);

/* True also for a kind of object that has no owner, except for a cast. */
extern bool paxos_belongs_to_superuser(Oid class_id, Oid object_id);

/* The name of a type that is not built in and no object of all nodes, alike on every node. */
extern char *paxos_extension_type_name(Oid type);

/* Names, versions and schemas of extensions, given by OID, in turn. */
extern List *paxos_extension_describe(List *extensions);

/*
 * The version by which members compare an extension.  They update paxos_ext one at a time, and every
 * script since 1.1 has what leases and users' defaults need, so all of these count as 1.1.
 */
extern const char *paxos_extension_compared_version(const char *name, const char *version);

/* Version and schema of an extension; false: there is none. */
extern bool paxos_extension_look_up(const char *name, char **version, char **schema);

#endif /* PAXOS_TABLES_EXTENSION_MEMBER_H */
