/*
 * snapshot.h
 *	  Large objects in a snapshot (large_objects/snapshot.c).
 */
#ifndef PAXOS_LARGE_OBJECTS_SNAPSHOT_H
#define PAXOS_LARGE_OBJECTS_SNAPSHOT_H

#include "utils/snapshot.h"

/* How far they have been sent.  All zeros is the beginning. */
typedef struct PaxosLargeObjectCursor
{
	Oid object;
	bool in_pages; /* more of that object may follow, */
	int32 page;    /* from this page on */
} PaxosLargeObjectCursor;

/* The next piece, and its number of rows.  NULL after the last. */
extern bytea *paxos_large_objects_piece(PaxosLargeObjectCursor *cursor, Snapshot snapshot,
										int64 *count);

extern void paxos_large_objects_load_piece(const char *bytes, int len);

#endif /* PAXOS_LARGE_OBJECTS_SNAPSHOT_H */
