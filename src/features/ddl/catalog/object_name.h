/*
 * object_name.h
 *	  Which object a statement creates or changes, and looking it up by that name.
 *
 * A name is a type and a node, as in DROP and COMMENT.  That of default privileges is a statement
 * for one role and at most one schema.
 */
#ifndef PAXOS_DDL_CATALOG_OBJECT_NAME_H
#define PAXOS_DDL_CATALOG_OBJECT_NAME_H

#include "catalog/objectaddress.h"
#include "nodes/parsenodes.h"

/* PostgreSQL accepts both spellings for tables, views and composite types alike. */
#define PaxosRenamesColumn(stmt)                                                             \
	(IsA(stmt, RenameStmt) && (((const RenameStmt *) (stmt))->renameType == OBJECT_COLUMN || \
							   ((const RenameStmt *) (stmt))->renameType == OBJECT_ATTRIBUTE))

/* False: the statement creates nothing of a kind that can be replicated. */
extern bool paxos_object_made_by(Node *stmt, ObjectType *type, Node **name);

/* The same for ALTER and COMMENT, except on relations and their columns. */
extern bool paxos_object_changed_by(Node *stmt, ObjectType *type, Node **name);

extern Node *paxos_mapping_name(RoleSpec *role, char *server);

/* Keeps no lock.  False: there is none, or objects of that type are never replicated. */
extern bool paxos_object_find(ObjectType type, Node *name, ObjectAddress *object);

/* The schema in which an object of this name would be created; InvalidOid if it has none. */
extern Oid paxos_object_creation_schema(ObjectType type, Node *name);

/* A copy of the name, in that schema unless it is invalid, and with that last part unless it is NULL. */
extern Node *paxos_object_rename(ObjectType type, Node *name, Oid nsp, const char *last);

/* The relation on which the statement creates a rule, trigger or statistics object; else NULL. */
extern RangeVar *paxos_object_created_on(Node *stmt);

/* The argument of an option of a statement, or NULL. */
extern Node *paxos_option_of(List *options, const char *name);

/* The schema with which the name is qualified, or NULL. */
extern char *paxos_object_qualifier(ObjectType type, Node *name);

/* The names of all schemas in it: also those of its argument types, or of its relation. */
extern List *paxos_object_qualifiers(ObjectType type, Node *name);

#endif /* PAXOS_DDL_CATALOG_OBJECT_NAME_H */
