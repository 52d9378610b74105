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
#include "ddl/origin/statement.h"

/* Asks the other members about the result of paxos_partition_new_names(). */
extern void paxos_partition_ask(const PaxosDdlOp *op, List *names);

/*
 * After the trial of ATTACH PARTITION: 0A000 if nodes could choose different indexes of the new partition.  PostgreSQL takes
 * the one with the lowest OID.
 */
extern void paxos_partition_check_adopted(Oid child);

/* One statement more. */
extern void paxos_partition_append(StringInfo out, const char *statement);

/* In a trial: the names that the new indexes of these tables take. */
extern List *paxos_partition_new_names(const PaxosEffect *effect, const List *relids);

/* With ON ONLY for a partitioned table. */
extern char *paxos_deparse_partition_index(Oid index);

/* In a trial: statements that create the new indexes of these tables, and attach them.  'target' is the one that was named. */
extern void paxos_deparse_partition_indexes(StringInfo out, const PaxosEffect *effect, Oid target,
											const List *relids);

/* Statements of their own. */
extern bool paxos_partition_create_index(PaxosUtility *u, Oid table);
extern bool paxos_partition_attach_index(PaxosAlter *s, Oid index);

#endif /* PAXOS_INDEXES_PARTITIONED_H */
