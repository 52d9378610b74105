/*
 * origin.h
 *	  CREATE INDEX and DROP INDEX on consensus tables.
 */
#ifndef PAXOS_INDEXES_ORIGIN_H
#define PAXOS_INDEXES_ORIGIN_H

#include "nodes/parsenodes.h"

#include "base/utility.h"

/* The same of an index; 'table' is partitioned or not. */
extern void paxos_ddl_create_index(PaxosUtility *u, IndexStmt *stmt, Oid table);

/* The same of indexes. */
extern void paxos_ddl_drop_index(PaxosUtility *u, DropStmt *stmt);

#endif /* PAXOS_INDEXES_ORIGIN_H */
