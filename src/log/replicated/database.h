/*
 * database.h
 *	  Whether the whole database is replicated (replicated/database.c).
 */
#ifndef PAXOS_REPLICATED_DATABASE_H
#define PAXOS_REPLICATED_DATABASE_H

#include "utils/snapshot.h"

#include "command/command.h"

/* The table in schema paxos. */
#define PAXOS_DATABASE_TABLE "replicated_database"

/* Its OID; 55000 if it is missing. */
extern Oid paxos_database_table(void);

/* Is it, as far as this node has applied the log?  Needs a transaction, but takes no snapshot. */
extern bool paxos_database_replicated(void);

/* The answer that this process has last got.  Needs no transaction. */
extern bool paxos_database_was_replicated(void);

/*
 * And has version 1.3 or a later one made the call?  Only then do extensions with their tables, large objects, foreign tables and
 * publications belong to it.
 */
extern bool paxos_database_replicates_all_kinds(void);

/* Is it replicated, and would repeating the call add those kinds? */
extern bool paxos_database_lacks_kinds(void);

/* Is it replicated in this snapshot? */
extern bool paxos_database_replicated_in(Snapshot snapshot);

/* The command that turns it on or off. */
extern PaxosCommand paxos_database_command(bool replicated);

/* The same, but it leaves a database that 1.2 has replicated as it is. */
extern PaxosCommand paxos_database_command_for_new_objects(void);

/* Apply that command at its slot. */
extern void paxos_database_apply(const PaxosDdlOp *op, px_slot slot);

/* On a witness: apply these bytes if they are that command, and ignore any other. */
extern void paxos_database_apply_on_witness(const char *bytes, Size len, px_slot slot);

/* Turn it off on this node, which leaves its cluster or is about to load the row of a snapshot. */
extern void paxos_database_clear(void);

#endif /* PAXOS_REPLICATED_DATABASE_H */
