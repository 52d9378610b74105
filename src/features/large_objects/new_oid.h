/*
 * new_oid.h
 *	  OIDs for large objects that no other node chooses (large_objects/new_oid.c).
 */
#ifndef PAXOS_LARGE_OBJECTS_NEW_OID_H
#define PAXOS_LARGE_OBJECTS_NEW_OID_H

#include "access/amapi.h"

/* Changes a copy of the routines of the index on pg_largeobject_metadata. */
extern void paxos_new_oid_wrap(IndexAmRoutine *routines);

#endif /* PAXOS_LARGE_OBJECTS_NEW_OID_H */
