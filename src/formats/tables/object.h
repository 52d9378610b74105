/*
 * object.h
 *	  Objects that are no tables and exist on every node: schemas, types, functions, operators and
 *	  so on (tables/object.c says what that is).
 *
 * To add a kind of object, give it a row in tables/object.c, name its statements in
 * ddl/catalog/object_name.c, and give ddl/deparse/catalog.c the query for its definition.  Everything else - the
 * number, what it needs, asking the members, the slot, ALTER, DROP, snapshots - is the same for all.
 */
#ifndef PAXOS_TABLES_OBJECT_H
#define PAXOS_TABLES_OBJECT_H

#include "base/compat.h"
#include "catalog/objectaddress.h"
#include "nodes/nodes.h"
#include "nodes/parsenodes.h"
#include "nodes/pg_list.h"

/* The number of an object, the same on every node; 0: it is local to this node. */
extern int64 paxos_object_id(Oid class_id, Oid object_id);

/* The same, but also for an extension (extensions/record.c), which the function above and paxos_object_ids() leave out. */
extern int64 paxos_object_recorded_id(Oid class_id, Oid object_id);

/* The object of a number, and its last change; false: there is none. */
extern bool paxos_object_of_id(int64 id, ObjectAddress *object, int64 *altered);

/* In the learner: it is there, was changed, is gone. */
extern void paxos_object_record(int64 id, const ObjectAddress *object, int64 altered);
extern void paxos_object_changed(int64 id, int64 altered);
extern void paxos_object_forget(int64 id);

/* All of them: of int64 *. */
extern List *paxos_object_ids(void);

/* The OIDs of those in one catalog. */
extern List *paxos_objects_of_class(Oid class_id);

/* What something is, or is part of. */
typedef enum PaxosPlace
{
	PAXOS_PLACE_LOCAL, /* of this node alone */
	PAXOS_PLACE_TABLE, /* a consensus table; *id is its number */
	PAXOS_PLACE_OBJECT /* one of ours */
} PaxosPlace;

/* The catalog for objects of this type; InvalidOid: they are never replicated. */
extern Oid paxos_object_class(ObjectType type);

/* The reverse, as far as the catalog tells; -1 for any other catalog. */
extern int paxos_object_type(Oid class_id);

/* TYPE, FUNCTION ..., and the name with it: as statements have them. */
extern const char *paxos_object_kind(const ObjectAddress *object);
extern char *paxos_object_name(const ObjectAddress *object);

/* The same for GRANT and REVOKE. */
extern const char *paxos_object_kind_in_grant(const ObjectAddress *object);

/* Is it replicated only in a database that version 1.3 has replicated? */
extern bool paxos_object_type_is_recent(ObjectType type);
extern bool paxos_object_is_recent(const ObjectAddress *object);

/* For a kind without an owner, a role that may drop it: a rule's is the owner of its table, a user mapping's that of its server. */
extern Oid paxos_object_owner(const ObjectAddress *object);

/* Does ALTER ... OWNER TO exist for it? */
extern bool paxos_object_has_owner(const ObjectAddress *object);

/* The table or view of a rule, trigger or statistics object; InvalidOid for other kinds. */
extern Oid paxos_object_relation(const ObjectAddress *object);

extern bool paxos_object_is_sequence(const ObjectAddress *object);
extern bool paxos_object_is_foreign_table(const ObjectAddress *object);

/* InvalidOid: it has none, or is gone. */
extern Oid paxos_object_schema(const ObjectAddress *object);

/* What uses any of these, and is none of them. */
typedef struct PaxosUse
{
	ObjectAddress user;
	ObjectAddress used;
} PaxosUse;

typedef struct PaxosObjectPart
{
	int64 id; /* 0 for an extension or a local schema */
	int64 altered;
	bool late; /* behind the tables */
	char *owner;
	char *definition;
	List *rest; /* of char *, as paxos_object_rest() */
} PaxosObjectPart;

/* 40001: it was dropped while the statement looked at it. */
extern void paxos_object_is_gone(void) pg_attribute_noreturn();

/* A function of this session alone? */
extern bool paxos_is_temporary_function(Oid class_id, Oid object_id);
extern bool paxos_is_temporary_view(Oid relid);

/* The number of an extension, which is the same on every node.  0 for a local one, and for InvalidOid. */
extern int64 paxos_extension_id(Oid extension);

#endif /* PAXOS_TABLES_OBJECT_H */
