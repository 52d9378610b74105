/*
 * store.h
 *	  A row is found by its key, completed and stored, and the keys that this changes are noted
 *	  (apply/store.c).  Learner only.
 */
#ifndef PAXOS_APPLY_STORE_H
#define PAXOS_APPLY_STORE_H

#include "apply/open_table.h"
#include "command/command.h"

/* Find the row with this key in t->found.  'stored': a write set has taken the key from a row. */
extern bool paxos_apply_find(PaxosApplyTable *t, int n_key, const PaxosColumn *key, bool stored);

/*
 * Store t->proposed, or t->fresh in the place of t->found (both virtual tuples filled
 * in).  Local transactions in the way are ended first.
 */
extern void paxos_apply_store(PaxosApply *apply, PaxosApplyTable *t, bool update);

/*
 * Its two halves around the insertion of a row, for who inserts many at a time: end transactions that
 * have put, or are deleting, a row with a key of this one in an index; give it its own entries.
 */
extern void paxos_apply_clear_keys(PaxosApply *apply, PaxosApplyTable *t, TupleTableSlot *row);
extern void paxos_apply_index(PaxosApply *apply, PaxosApplyTable *t, TupleTableSlot *row);

/* Does t->fresh give the column another value than t->found has? */
extern bool paxos_apply_changes_column(PaxosApplyTable *t, int attnum);

/*
 * The keys that the last keyed operation changes, or would have: known before any
 * local transaction is ended for it, and whether or not it failed afterwards.
 */
extern const uint64 *paxos_apply_changed(int *n);

/* One row more: t->found, if there was one ('old'), and what it becomes, or NULL. */
extern void paxos_apply_note_changed(PaxosApplyTable *t, bool old, TupleTableSlot *new);
extern void paxos_apply_forget_changed(void);

#endif /* PAXOS_APPLY_STORE_H */
