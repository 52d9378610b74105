/*
 * changed_rows.h
 *	  Catalog rows that other transactions have written since a snapshot (ddl/catalog/changed_rows.c).
 */
#ifndef PAXOS_DDL_CATALOG_CHANGED_ROWS_H
#define PAXOS_DDL_CATALOG_CHANGED_ROWS_H

#include "access/skey.h"
#include "nodes/pg_list.h"
#include "utils/relcache.h"
#include "utils/snapshot.h"

/* Copies of the row versions that they have inserted or deleted, as HeapTuple.  The snapshot must be registered. */
extern List *paxos_changed_rows(Relation catalog, Oid index, int n_keys, ScanKey keys,
								Snapshot since);

/* The same for casts between types that still exist, as Form_pg_cast. */
extern List *paxos_changed_casts(Snapshot since);

#endif /* PAXOS_DDL_CATALOG_CHANGED_ROWS_H */
