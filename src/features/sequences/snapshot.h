/*
 * snapshot.h
 *	  The sequences of serial and identity columns in a snapshot.
 */
#ifndef PAXOS_SEQUENCES_SNAPSHOT_H
#define PAXOS_SEQUENCES_SNAPSHOT_H

#include "nodes/parsenodes.h"
#include "nodes/pg_list.h"

/* On the source: a CREATE SEQUENCE statement for each sequence of a table; of char *. */
extern List *paxos_sequences_describe(Oid table);

/* What the receiver knows about them while it loads a snapshot. */
typedef struct PaxosSnapshotSequences
{
	MemoryContext cxt;
	List *before; /* those of the tables that are replaced */
	List *loaded;
} PaxosSnapshotSequences;

/* A table is about to be replaced. */
extern void paxos_sequences_remember(PaxosSnapshotSequences *all, int64 table_id, Oid table);

/* A table has been created; 'described' has what the source said of its sequences, parsed. */
extern void paxos_sequences_load(PaxosSnapshotSequences *all, int64 table_id, Oid table,
								 List *described);

/* All tables are in their schemas: the sequences get their names, and this node's numbers. */
extern void paxos_sequences_finish(PaxosSnapshotSequences *all);

/* On the source: statements that make the table's ordered sequences so, once it is in its place. */
extern List *paxos_sequences_describe_ordered(Oid table);

#endif /* PAXOS_SEQUENCES_SNAPSHOT_H */
