/*
 * access_method.h
 *	  The table access method of consensus tables (row_locks/access_method.c).
 */
#ifndef PAXOS_ROW_LOCKS_ACCESS_METHOD_H
#define PAXOS_ROW_LOCKS_ACCESS_METHOD_H

#include "access/tableam.h"
#include "executor/tuptable.h"
#include "nodes/plannodes.h"
#include "utils/relcache.h"

#include "replicated/stored_form.h"

struct PaxosRowLocks;

/* Called after each change of a row.  'before' is NULL for an insert, and 'after' for a delete. */
typedef void (*PaxosRowChangeHook)(Relation rel, CommandId command, ItemPointer before,
								   TupleTableSlot *after);
extern PaxosRowChangeHook paxos_row_change_hook;

/* Called after a row has been locked, for a locking clause or before a change. */
typedef void (*PaxosRowLockHook)(Relation rel, TupleTableSlot *row, LockTupleMode mode);
extern PaxosRowLockHook paxos_row_lock_hook;

/* Called for each row of an index build in place of the build's own callback, with a PaxosIndexBuild as its state. */
extern IndexBuildCallback paxos_index_build_hook;

/* Called before and after the scan of an index build. */
typedef void (*PaxosIndexScanHook)(Relation index, bool finished);
extern PaxosIndexScanHook paxos_index_build_scan_hook;

typedef struct PaxosIndexBuild
{
	Relation table;
	IndexBuildCallback callback;
	void *state;
	const List *expressions; /* of the index */
} PaxosIndexBuild;

/* Does the table have the extension's access method? */
extern bool paxos_reports_row_changes(Relation rel);

/* The statement is about to change consensus tables. */
extern void paxos_row_locks_note_statement(const PlannedStmt *stmt);

/* Adds the locks that a change would acquire.  'before' is a stored row, or NULL for an insert; 'after' is NULL for a delete. */
extern void paxos_row_locks_of_change(struct PaxosRowLocks *wanted, Relation rel,
									  TupleTableSlot *before, TupleTableSlot *after);

/* New consensus tables get no TOAST table (ddl/trial/scratch_storage.c). */
extern bool paxos_without_toast;

/* Consensus tables seem to be empty, except while 'unless' says otherwise (ddl/trial/scratch_storage.c).  NULL ends this. */
extern bool paxos_rows_are_hidden;
extern void paxos_hide_rows(bool (*unless)(void));

/* The number of rows that an index build reports then. */
extern double paxos_hidden_build(struct IndexInfo *info);

#endif /* PAXOS_ROW_LOCKS_ACCESS_METHOD_H */
