/*
 * object_order.h
 *	  The order in which replicated objects can be created on a node that loads a snapshot.
 */
#ifndef PAXOS_DDL_CATALOG_OBJECT_ORDER_H
#define PAXOS_DDL_CATALOG_OBJECT_ORDER_H

#include "catalog/objectaddress.h"
#include "nodes/pg_list.h"

typedef struct PaxosOrderedObject
{
	int64 id;
	int64 altered;
	ObjectAddress address;
	bool late; /* it refers to a consensus table, directly or through other objects */
	bool
		circular; /* it was reached again from what it needs; every cycle of several objects has one */
} PaxosOrderedObject;

/* These objects (int64 *) and all that they need, each after what it needs.  A list of PaxosOrderedObject *. */
extern List *paxos_object_order(const List *ids);

/* Does this replicated object refer to a consensus table, directly or through other objects? */
extern bool paxos_object_late(const ObjectAddress *object);

/* After this object was created or changed: 0A000, on every node alike, if that leaves no such order. */
extern void paxos_object_check_order(int64 id);

/* The part of that which does not depend on the object's users.  Returns the object. */
extern const PaxosOrderedObject *paxos_object_check_cycle(int64 id);

#endif /* PAXOS_DDL_CATALOG_OBJECT_ORDER_H */
