/*
 * partition.h
 *	  Partitioned consensus tables (ddl/origin/partition.c).
 */
#ifndef PAXOS_DDL_ORIGIN_PARTITION_H
#define PAXOS_DDL_ORIGIN_PARTITION_H

#include "nodes/parsenodes.h"
#include "nodes/pg_list.h"

#include "base/utility.h"
#include "command/command.h"
#include "ddl/origin/statement.h"

/* CREATE TABLE ... PARTITION OF a consensus table (ddl/origin/partition.c). */
extern void paxos_partition_create(PaxosUtility *u);

/*
 * A table of this node alone is being made, perhaps as partition of a table that a dump's
 * statement has made a consensus table.
 */
extern void paxos_partition_release(PaxosUtility *u, CreateStmt *stmt);

/*
 * ATTACH PARTITION of a consensus table to an empty partitioned table of this node alone:
 * that has become one.
 */
extern bool paxos_partition_adopt(PaxosUtility *u, AlterTableStmt *stmt);

/*
 * An empty partitioned table becomes local when it gets a local partition.  The caller then routes the statement as a
 * local one, because its names can have come to mean other tables.  The second returns false if it was overtaken.
 */
extern bool paxos_partition_needs_local(const AlterTableStmt *stmt, Oid table);
pg_nodiscard extern bool paxos_partition_make_local(PaxosUtility *u, Oid table);

/* A statement of its own. */
extern bool paxos_partition_alter(PaxosAlter *s, const AlterTableStmt *stmt);

/*
 * A dump has partitions made first, with defaults from a sequence of the partitioned table:
 * those are left out, for they come with ATTACH PARTITION.
 */
extern void paxos_partition_leave_out_defaults(CreateStmt *stmt);

/* Adds the tables that DROP TABLE of one in a hierarchy concerns. */
extern void paxos_partition_drop(PaxosDdlOp *op, Oid relid);

#endif /* PAXOS_DDL_ORIGIN_PARTITION_H */
