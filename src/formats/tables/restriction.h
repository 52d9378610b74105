/*
 * restriction.h
 *	  What a table has that keeps keyed operations, or the extension, away from it.
 */
#ifndef PAXOS_TABLES_RESTRICTION_H
#define PAXOS_TABLES_RESTRICTION_H

#include "catalog/pg_trigger.h"
#include "nodes/bitmapset.h"
#include "utils/relcache.h"

#include "base/compat.h"

/* The table of a policy. */
extern Oid paxos_policy_table(Oid policy);

/*
 * Has the table triggers of a user, foreign keys to or from it, row-level security, an exclusion
 * or a deferrable constraint?  Then it is changed by write sets alone.
 */
extern bool paxos_only_by_writeset(Relation rel);

/*
 * Must the session that writes a row evaluate expressions of the table?  Statements then take no fast path.  This
 * includes tables that version 1.1 has accepted, so it must not decide what an operation does at its slot.
 */
extern bool paxos_needs_origin(Relation rel);

/* Has it a column whose values a keyed operation would not store or return as they are?  The same holds for this. */
extern bool paxos_fast_path_loses_values(Relation rel, bool only_generated);

/*
 * Is it nothing but foreign keys of other tables that refer to this one?  Then a keyed operation may
 * do all that leaves every row there and these columns (attribute numbers) as they are.  Empty if not.
 */
extern Bitmapset *paxos_referred_columns(Relation rel);

/*
 * 42501 if it is a table of sessions, locks or versions, whose rows only the extension writes; who knows better
 * sets allow_system_table_mods.
 */
extern void paxos_refuse_kept_table(Oid relid);

/* A copy of the row of pg_trigger. */
extern Form_pg_trigger paxos_trigger_form(Oid trigger);

#endif /* PAXOS_TABLES_RESTRICTION_H */
