/*
 * rewrite.h
 *	  ALTER TABLE whose rows are computed on the origin (ddl/origin/rewrite.c).
 */
#ifndef PAXOS_DDL_ORIGIN_REWRITE_H
#define PAXOS_DDL_ORIGIN_REWRITE_H

#include "utils/relcache.h"

#include "ddl/origin/statement.h"

/*
 * Was the statement written down for empty tables (PAXOS_DDL_EMPTY), or does it validate a constraint that only the
 * origin evaluates?  Then the second function replaces paxos_alter_send().
 */
extern bool paxos_alter_needs_origin(const PaxosAlter *s);
extern bool paxos_alter_rewrite(PaxosAlter *s, const AlterTableStmt *stmt);

/* Raises 55006 for a query on a table whose rows that function is storing. */
extern void paxos_rewrite_check_query(const PlannedStmt *stmt);

/*
 * For another step that empties a table: the first function copies its rows, and the second inserts them again as part of the
 * write set, and returns its OID.  The table must be locked in ACCESS EXCLUSIVE mode.
 */
typedef struct PaxosRewrite PaxosRewrite;

extern PaxosRewrite *paxos_rewrite_save(Oid relid, int memory_kb);
extern Oid paxos_rewrite_restore(PaxosRewrite *r);

/*
 * For rows that were computed before their relation got its definition, and that are stored without the executor.  Raises
 * 42804 unless its leading columns have the types of 'computed'.
 */
extern void paxos_check_computed_types(TupleDesc computed, Relation rel);

/* Calls the function in a trial.  Its queries may not use those of these tables that the trial has rewritten without their rows. */
extern void paxos_rewrite_call_in_trial(const List *tables, void (*function)(PaxosAlter *s),
										PaxosAlter *s);

/*
 * If a member can decode logically, the changes so far become a step of the write set.  Decoding skips what that step
 * does to the 'rewritten' tables, which must therefore have no change of the user's in it.
 */
extern void paxos_rewrite_end_step(const List *rewritten);

#endif /* PAXOS_DDL_ORIGIN_REWRITE_H */
