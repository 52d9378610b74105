/*
 * version.h
 *	  Which versions of the protocol and of the formats in the log this node
 *	  speaks, and which one it may use.  (protocol.md § 13)
 */
#ifndef PAXOS_BASE_VERSION_H
#define PAXOS_BASE_VERSION_H

#include "core/px_base.h"

/* The version it was last heard to speak; 0: not known. */
extern int paxos_peer_memory_version(px_node node);

/*
 * The version of a build: one number for messages and for what is written to the
 * log.  A build answers messages of the versions in this range, and reads
 * the commands of all versions before: a log can be old.
 */
extern const int paxos_protocol_min;
extern const int paxos_protocol_max;

/* The version of messages for a member: the highest that both are known to speak. */
extern int paxos_version_with(px_node node);

/* The version of what is written to the log, or said to all: the highest that every
 * member is known to speak.  On a server that has just started it waits (paxos_require_started()). */
extern int paxos_version_in_use(void);

/* Does every member speak it?  One that has not been heard yet, as just after a start, is waited for a little. */
extern bool paxos_version_reached(int version);

/* The versions before 7 only tell how a stored command is read. */

/* Write sets, and origin batches that stand alone. */
#define PAXOS_VERSION_SETS 2

/* Comparisons and two lists of operations (paxos_txn). */
#define PAXOS_VERSION_TXN 2

/* What definition a command was written for; statements that change definitions. */
#define PAXOS_VERSION_DEFINITIONS 2

/* Write sets with definitions among their rows; every definition moves a key of the window. */
#define PAXOS_VERSION_STEPS 3

/* Foreign keys beside other clauses of ALTER TABLE; sequences of all nodes. */
#define PAXOS_VERSION_TOOLS 3

/* Keyed operations on tables that foreign keys refer to. */
#define PAXOS_VERSION_REFERRED 3

/* Values that are given at the slot (values/position.h). */
#define PAXOS_VERSION_POSITION 3

/* paxos.keeper, paxos.session and paxos.lock. */
#define PAXOS_VERSION_SESSIONS 3

/* Large commands are compressed (command/compress.c). */
#define PAXOS_VERSION_PACKED 3

/* Everything that came with release 1.2. */
#define PAXOS_VERSION_1_2 4

/* The same for release 1.3. */
#define PAXOS_VERSION_1_3 5

/* And for release 1.4. */
#define PAXOS_VERSION_1_4 6

/* And for release 1.5. */
#define PAXOS_VERSION_1_5 7

/* paxos.kv_expiry, which no command of an earlier version names (tables/table.h). */
#define PAXOS_TABLE_ID_OF_1_5 7

/*
 * 55000 while a member is known to run an older major version of PostgreSQL than this node:
 * what this one writes down of a definition may be nothing that one can read.
 */
extern void paxos_version_require_oldest(void);

/* Is every member known to run this major version of PostgreSQL, or a later one? */
extern bool paxos_all_run_postgres(int major);

/* Does this node run an earlier major version of PostgreSQL, and a member this one or a later one? */
extern bool paxos_only_others_run_postgres(int major);

/* Error for a peer that speaks or wants a version this node does not. */
extern void paxos_version_refuse(int version);

#endif /* PAXOS_BASE_VERSION_H */
