/*
 * recorded.h
 *	  Which tables have their changes recorded (tables/recorded.c).
 */
#ifndef PAXOS_TABLES_RECORDED_H
#define PAXOS_TABLES_RECORDED_H

#include "utils/snapshot.h"

/*
 * Are they, of this table?  Cheap: cached until the relation is invalidated.  Holds as long as a lock
 * that excludes ShareRowExclusiveLock.
 */
extern bool paxos_is_recorded(Oid relid);

/*
 * Are those of any table?  Forgets tables that are gone, so the caller has locked paxos.recorded against
 * definitions.
 */
extern bool paxos_any_recorded(void);

/*
 * What a position is more than slot and place (px_number()): it grows when a cluster has lost its
 * majority, so that no position is given twice.  Table 0 of paxos.recorded has it.
 */
extern int64 paxos_leap(void);

/* More than any cluster decides between two such disasters; 32 of them leave positions that are exact in
 * a double. */
#define PAXOS_LEAP (INT64CONST(1) << 48)

/* The row of a table in paxos.recorded. */
typedef struct PaxosRecorded
{
	int64 since;   /* this node has all changes behind this position */
	int64 keep_us; /* and keeps them for so long */
} PaxosRecorded;

/* As the snapshot shows it, or as it is now if that is NULL; false: there is none. */
extern bool paxos_recorded_read(int64 table_id, Snapshot snapshot, PaxosRecorded *recorded);

/* Replace it, or (NULL) delete it. */
extern void paxos_recorded_write(int64 table_id, const PaxosRecorded *recorded);

/* The number of a consensus table that has rows of its own.  An error for any other relation. */
extern int64 paxos_feed_table_id(Oid relid);

#endif /* PAXOS_TABLES_RECORDED_H */
