/*
 * objects.h
 *	  Objects that exist on every node (tables/object.c) as a snapshot brings them: given, and
 *	  loaded; and given up by a node that leaves.
 */
#ifndef PAXOS_SNAPSHOT_OBJECTS_H
#define PAXOS_SNAPSHOT_OBJECTS_H

#include "nodes/pg_list.h"

/* Of this node, in an order in which they can be made. */
extern List *paxos_deparse_all_objects(void);

/*
 * In the learner: those of this node that are not the same there go, which must be before
 * the tables go that they refer to, and after those that use them.  Returns the OIDs of the schemas that
 * have only been set aside, because they hold extensions.  paxos_objects_load_schemas() drops those.
 */
extern List *paxos_objects_drop(List *coming, bool late);

/* Before anything is dropped or created: may their owners put them into the local schemas of this node? */
extern void paxos_objects_check_schemas(List *coming);

/* Make those that are not here: schemas and extensions, then the early ones or the late. */
extern void paxos_objects_load_schemas(List *coming, const List *aside);
extern void paxos_objects_load(List *coming, bool late);

/* Before and after all other DDL of the load: drop event triggers and default privileges, and create them. */
extern void paxos_objects_begin_load(void);
extern void paxos_objects_end_load(List *coming);

/* Rows can violate constraints of domains that are NOT VALID: drop those, and add them again. */
extern void paxos_objects_suspend_checks(List *coming);
extern void paxos_objects_resume_checks(List *coming);

/* In a node that leaves its cluster: they go, but for those that something local uses. */
extern void paxos_objects_leave(bool late);

#endif /* PAXOS_SNAPSHOT_OBJECTS_H */
