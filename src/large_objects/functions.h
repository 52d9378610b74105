/*
 * functions.h
 *	  What PostgreSQL's functions do with large objects (large_objects/functions.c).
 */
#ifndef PAXOS_LARGE_OBJECTS_FUNCTIONS_H
#define PAXOS_LARGE_OBJECTS_FUNCTIONS_H

/* Bits. */
typedef enum PaxosLargeObjectUse
{
	PAXOS_LARGE_OBJECT_UNUSED = 0,
	PAXOS_LARGE_OBJECT_LOOKS_UP = 1, /* by its OID, so the node must be up to date */
	PAXOS_LARGE_OBJECT_CHANGES = 2,
	PAXOS_LARGE_OBJECT_LOOKS_UP_AND_CHANGES = 3
} PaxosLargeObjectUse;

extern PaxosLargeObjectUse paxos_large_object_use(Oid function);

#endif /* PAXOS_LARGE_OBJECTS_FUNCTIONS_H */
