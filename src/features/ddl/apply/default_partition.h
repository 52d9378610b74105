/*
 * default_partition.h
 *	  Checks the rows of a default partition against a new sibling (ddl/apply/default_partition.c).
 */
#ifndef PAXOS_DDL_APPLY_DEFAULT_PARTITION_H
#define PAXOS_DDL_APPLY_DEFAULT_PARTITION_H

#include "nodes/nodes.h"

/* Before a statement of a command is executed.  Raises 23514 if it attaches a partition to which such a row belongs. */
extern void paxos_default_partition_check(const Node *node);

#endif /* PAXOS_DDL_APPLY_DEFAULT_PARTITION_H */
