/*
 * catalog.h
 *	  Which large objects are replicated, and their rows in PostgreSQL's catalogs (large_objects/catalog.c).
 */
#ifndef PAXOS_LARGE_OBJECTS_CATALOG_H
#define PAXOS_LARGE_OBJECTS_CATALOG_H

#include "access/genam.h"
#include "access/htup.h"
#include "nodes/lockoptions.h"
#include "utils/snapshot.h"

#include "roles/catalog_read.h"

/* The table in schema paxos. */
#define PAXOS_LARGE_OBJECT_TABLE "large_object"

/* Of its row in pg_largeobject_metadata. */
extern PaxosCatalogKey paxos_key_of_large_object(Oid object);

/* False if all large objects are local, and new ones will be. */
extern bool paxos_large_objects_may_be_replicated(void);

extern bool paxos_large_object_is_replicated(Oid object);
extern void paxos_large_object_enter(Oid object);
extern void paxos_large_object_forget(Oid object);

/* The replicated object with the lowest OID above 'after', or InvalidOid. */
extern Oid paxos_large_object_next(Oid after, Snapshot snapshot);

/* The same of the objects that are local to this node. */
extern Oid paxos_large_object_next_local(Oid after);

typedef enum PaxosLargeObjectLock
{
	PAXOS_LARGE_OBJECT_LOCKED,
	PAXOS_LARGE_OBJECT_MISSING,
	PAXOS_LARGE_OBJECT_BUSY /* only with LockWaitSkip */
} PaxosLargeObjectLock;

/* Locks its row in pg_largeobject_metadata.  A process that applies the log ends the holders instead of waiting. */
extern PaxosLargeObjectLock paxos_large_object_lock(Oid object, LockTupleMode mode,
													LockWaitPolicy policy);

/* Keeps a conversion from beginning until the transaction ends, and waits for one that is running. */
extern void paxos_large_objects_will_change(void);

/* The pages of an object, in their order. */
typedef struct PaxosPageScan
{
	Relation rel;
	Relation index;
	SysScanDesc scan;
	HeapTuple tuple; /* the current page, */
	int32 page;      /* and its number */
} PaxosPageScan;

extern PaxosPageScan paxos_pages_begin(Oid object, int32 first, int32 last, Snapshot snapshot);
extern bool paxos_pages_next(PaxosPageScan *pages);
extern void paxos_pages_end(PaxosPageScan *pages);
extern bool paxos_ending_own_page_scan; /* within that function */

/* Has this command of the current transaction created the row version; or removed it? */
extern bool paxos_page_created_by(HeapTuple page, CommandId command);
extern bool paxos_page_removed_by(HeapTuple page, CommandId command);

/* Has any of its commands? */
extern bool paxos_page_is_removed(HeapTuple page);

#endif /* PAXOS_LARGE_OBJECTS_CATALOG_H */
