/*
 * adoption.h
 *	  A local object does not change while it becomes replicated (ddl/apply/adoption.c).
 */
#ifndef PAXOS_DDL_APPLY_ADOPTION_H
#define PAXOS_DDL_APPLY_ADOPTION_H

#include "catalog/objectaddress.h"
#include "nodes/parsenodes.h"

/* Like paxos_object_find(), but a local object keeps its name, owner and definition until this transaction ends. */
extern bool paxos_adoption_find(ObjectType type, Node *name, ObjectAddress *object);

/* The statements for what an object has beyond its definition and must be equal on all nodes, such as NOT VALID constraints. */
extern List *paxos_adoption_extras(const ObjectAddress *object);

/* Raises an error if the object is a view that has a local trigger or rule, or parts of a table. */
extern void paxos_adoption_check_view(const ObjectAddress *object);

/* A local statement has changed the object.  Waits for a transaction that is making it replicated, and keeps others from doing so. */
extern void paxos_adoption_exclude(const ObjectAddress *object);

#endif /* PAXOS_DDL_APPLY_ADOPTION_H */
