/*
 * compare.h
 *	  Which of a node's replicated objects can stay when it loads a snapshot (snapshot/compare.c).
 */
#ifndef PAXOS_SNAPSHOT_COMPARE_H
#define PAXOS_SNAPSHOT_COMPARE_H

#include "catalog/objectaddress.h"

#include "tables/object.h"

/* Returns the statements of its definition. */
extern List *paxos_parse_object_part(const PaxosObjectPart *part, ObjectType *type, Node **name);

/* To be called first, with the PaxosObjectPart * of the snapshot. */
extern void paxos_compare_names(List *coming);

/* Are the owner and the grants the same?  Local roles and default privileges can make those of an unchanged object differ. */
extern bool paxos_compare_has_privileges(const ObjectAddress *object, const PaxosObjectPart *part);

extern bool paxos_compare_stays(List *coming, int64 id, const ObjectAddress *object, int64 altered);

/* The opposite, for an object that uses tables (late) or for one that does not. */
extern bool paxos_compare_goes(List *coming, int64 id, bool late);

/* Must the old tables be dropped before the objects that the new ones use are loaded? */
extern bool paxos_objects_differ(List *coming);

/* Does the part's name mean this object? */
extern bool paxos_compare_has_name(const ObjectAddress *object, const PaxosObjectPart *part);

/* Is it a schema or sequence that this node has under another name? */
extern bool paxos_compare_is_renamed(const PaxosObjectPart *part);

#endif /* PAXOS_SNAPSHOT_COMPARE_H */
