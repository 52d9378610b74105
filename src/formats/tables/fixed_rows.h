/*
 * fixed_rows.h
 *	  A session stores only what a learner would compute from the same row (tables/fixed_rows.c).
 */
#ifndef PAXOS_TABLES_FIXED_ROWS_H
#define PAXOS_TABLES_FIXED_ROWS_H

#include "nodes/execnodes.h"
#include "utils/relcache.h"

/* Before a statement writes to any relation.  Returns the settings that it is to fix (tables/setting_use.h). */
extern int paxos_fixed_rows_begin(Relation rel);

/* Before rows are stored in a consensus table, in any process.  'replaced' is the old row of an update, or NULL. */
extern void paxos_fixed_rows_check(Relation rel, TupleTableSlot **rows, int n,
								   ItemPointer replaced);

/* Before PostgreSQL may check a deferred exclusion constraint. */
extern void paxos_fixed_rows_recheck(Relation rel);

/* For building an index: gives 'info' the learner's expressions.  Pass the result to paxos_settings_restore(). */
extern int paxos_fixed_rows_build(Relation rel, Relation index, IndexInfo *info);

/* Before DDL checks rows against new bounds: the keys of the table and its ancestors are to be simplified with the current settings. */
extern void paxos_fixed_rows_forget_keys(Oid relid);

#endif /* PAXOS_TABLES_FIXED_ROWS_H */
