/*
 * partitioned.h
 *	  Indexes of partitioned consensus tables, and the names that they take (indexes/partitioned.c).
 */
#ifndef PAXOS_INDEXES_PARTITIONED_H
#define PAXOS_INDEXES_PARTITIONED_H

#include "lib/stringinfo.h"
#include "nodes/parsenodes.h"
#include "nodes/pg_list.h"
#include "tcop/cmdtag.h"

#include "base/utility.h"
#include "command/command.h"

/* One name more that a statement takes in the schema of a table (InvalidOid: of the statement). */
extern List *paxos_partition_note_name(List *names, Oid nsp, Oid table, const char *name);

/* Asks the other members about names so noted. */
extern void paxos_partition_ask(const PaxosDdlOp *op, List *names);

/*
 * The name of an index that the trial has chosen where the copies are may be taken where the
 * tables are: then it gets another, here, before it is written down.  An index of that name of the same
 * table is one that the statement drops.
 */
extern void paxos_partition_settle_name(Oid index, Oid nsp, Oid relid, bool said);

/* In a trial on copies: the indexes that those of these tables have. */
extern List *paxos_partition_indexes(List *relids);

/*
 * Those that are not among 'before' only because ALTER COLUMN TYPE has built them again, as it will at the slot.  Their
 * names are added to 'names' if they are new.  'redefined' are the names of constraints that the statement adds or drops.
 */
extern List *paxos_partition_rebuilt(List *relids, List *before, List *redefined, List **names);

/* "[UNIQUE] INDEX name ON [ONLY] table ...", with another table. */
extern char *paxos_deparse_partition_index(Oid index, const char *table);

/*
 * Statements that make those which have come since, and attach them: of 'target', which is
 * partitioned, and of its partitions.  names: what they take, by table.
 */
extern void paxos_deparse_partition_indexes(StringInfo out, Oid target, List *relids, List *before,
											List **names);

/*
 * After the trial of ATTACH PARTITION: 0A000 if nodes could choose different indexes of the new partition.  PostgreSQL takes
 * the one with the lowest OID.
 */
extern void paxos_partition_check_adopted(Oid child);

/* One statement more. */
extern void paxos_partition_append(StringInfo out, const char *statement);

/*
 * After the trial, whose completion the statement must not keep: 'names' are asked for, and
 * what it does to 'large', of so many bytes, may take its time.  False: to be tried again.
 */
pg_nodiscard extern bool paxos_partition_submit(PaxosUtility *u, PaxosDdlOp *op, CommandTag tag,
												List *names, const char *large, int64 bytes);

/* Statements of their own. */
extern bool paxos_partition_create_index(PaxosUtility *u, IndexStmt *stmt, Oid table,
										 const char *name);
extern bool paxos_partition_attach_index(PaxosUtility *u, AlterTableStmt *stmt, Oid index);

#endif /* PAXOS_INDEXES_PARTITIONED_H */
