/*
 * store.c
 *	  A row is found by its key and stored, and nobody is in the way.
 *
 * It is done at row level: a hint or the primary key index finds the row, the executor's own routines check
 * constraints, store the row and maintain indexes.  Row triggers are not given
 * to the executor (the learner has no trigger descriptor at all): the backstop
 * that keeps everybody else away must not meet the one process it protects, and
 * a user's trigger would run once per node.
 *
 * Visibility: rows are looked up with SnapshotSelf.  Only the learner changes
 * consensus tables, so whatever is committed, or done by an earlier command of
 * this transaction, is the state at this slot; there is nobody to be
 * snapshotted against.
 *
 * Locks are taken without ever waiting for a local session (session/yield.c).
 *
 * State: the keys that the command at hand changes.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/skey.h"
#include "access/stratnum.h"
#include "access/subtrans.h"
#include "access/sysattr.h"
#include "access/tableam.h"
#include "access/xact.h"
#include "catalog/index.h"
#include "executor/executor.h"
#include "nodes/execnodes.h"
#include "storage/proc.h"
#include "storage/procarray.h"
#include "utils/datum.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"
#include "utils/wait_event.h"

#include "apply/execution.h"
#include "apply/open_table.h"
#include "apply/pending_rows.h"
#include "apply/row.h"
#include "apply/row_hint.h"
#include "apply/store.h"
#include "base/compat.h"
#include "base/error.h"
#include "base/version.h"
#include "command/command.h"
#include "replicated/pins.h"
#include "session/doomed.h"
#include "session/yield.h"
#include "tables/row_key.h"
#include "tables/table.h"

bool
paxos_apply_find(PaxosApplyTable *t, int n_key, const PaxosColumn *key, bool stored)
{
	PaxosRelInfo *info = t->info;
	ScanKeyData keys[INDEX_MAX_KEYS];
	Datum values[INDEX_MAX_KEYS];
	IndexScanDesc scan;
	bool found;

	if (n_key != info->n_key)
		ereport(ERROR, (errcode(ERRCODE_INVALID_PARAMETER_VALUE),
						errmsg("key of table \"%s\" has %d columns, not %d",
							   RelationGetRelationName(t->rel), info->n_key, n_key)));
	memcpy(keys, info->scankey, sizeof(ScanKeyData) * info->n_key);
	for (int i = 0; i < info->n_key; i++)
	{
		const PaxosColumn *c = NULL;

		for (int j = 0; j < n_key && c == NULL; j++)
		{
			if (key[j].attnum == info->key[i])
				c = &key[j];
		}
		if (c == NULL)
			ereport(ERROR, (errcode(ERRCODE_INVALID_PARAMETER_VALUE),
							errmsg("column %d of the key of table \"%s\" is missing", info->key[i],
								   RelationGetRelationName(t->rel))));
		if (c->isnull)
			ereport(ERROR, (errcode(ERRCODE_NULL_VALUE_NOT_ALLOWED),
							errmsg("a key column of table \"%s\" is null",
								   RelationGetRelationName(t->rel))));
		keys[i].sk_argument = stored ? paxos_column_stored_value(&info->columns[c->attnum - 1], c)
									 : paxos_column_value(&info->columns[c->attnum - 1], c);
		values[i] = keys[i].sk_argument;
	}

	if (paxos_row_hint_follow(t, keys))
		return true;
	if (paxos_next_row_find(&t->next, t->rel, info->n_key, info->key, values, t->found))
		return true;
	scan = PaxosIndexBeginScan(t->rel, t->pk, SnapshotSelf, info->n_key);
	index_rescan(scan, keys, info->n_key, NULL, 0);
	found = index_getnext_slot(scan, ForwardScanDirection, t->found);
	index_endscan(scan);
	if (found)
		paxos_next_row_after(&t->next, t->found);
	return found;
}

/*
 * ---- nobody in the way ----
 *
 * A local transaction that changes consensus tables and is not decided yet holds row
 * locks, and has entries in unique indexes.  Waiting for it in the heap or the index would
 * be for as long as its client likes: whoever is found there is ended.
 */

/* What the command at hand changes; see paxos_apply_changed(). */
static uint64 *changed = NULL;
static int changed_room = 0;
static int n_changed = 0;

/*
 * Another value than the row had?  Bytes are compared, as PostgreSQL does for ON UPDATE CASCADE: the
 * children would follow from 1.0 to 1.00.
 */
bool
paxos_apply_changes_column(PaxosApplyTable *t, int attnum)
{
	Form_pg_attribute att = TupleDescAttr(RelationGetDescr(t->rel), attnum - 1);
	bool isnull;
	Datum before = slot_getattr(t->found, attnum, &isnull);

	if (isnull || t->fresh->tts_isnull[attnum - 1])
		return isnull != t->fresh->tts_isnull[attnum - 1];
	return !datum_image_eq(before, t->fresh->tts_values[attnum - 1], att->attbyval, att->attlen);
}

/*
 * Would PostgreSQL let the update be beside a lock FOR KEY SHARE?  Keys do not tell where one of them
 * is an expression, or of a type that is not taken apart (tables/row_key.c).  Children of the row
 * would lose by each change of it, and of a parent that changes all the time there would be none.
 */
static bool
keeps_key_columns(PaxosApplyTable *t, const TupleTableSlot *new)
{
	int i = -1;

	if (new == NULL || t->info->referred == NULL)
		return false;
	while ((i = bms_next_member(t->info->shared_key_columns, i)) >= 0)
	{
		if (paxos_apply_changes_column(t, i + FirstLowInvalidHeapAttributeNumber))
			return false;
	}
	return true;
}

/*
 * The error undoes the whole command.  Its earlier operations stay noted, because they may have ended transactions.
 * Leases must be able to end, and no prepared transaction depends on them (prepared/apply.c).
 */
static pg_noinline void
check_pins(const PaxosApplyTable *t, const uint64 *keys, int n)
{
	px_slot blocker = PaxosTableOfSessions(t->table_id) ? 0 : paxos_pins_stop_keyed(keys, n);

	if (blocker == 0)
		return;
	paxos_execution.blocker = blocker;
	ereport(ERROR, (errcode(ERRCODE_LOCK_NOT_AVAILABLE),
					errmsg("a prepared transaction holds the row"), paxos_err_decided()));
}

void
paxos_apply_note_changed(PaxosApplyTable *t, bool old, TupleTableSlot *new)
{
	PaxosKeys *keys = t->info->keys;
	int needed = n_changed + 2 * paxos_keys_max(keys) + 2;
	int n_old = 0;
	int n_new = 0;

	if (changed_room < needed)
	{
		needed *= 2;
		changed = changed == NULL ? MemoryContextAlloc(TopMemoryContext, sizeof(uint64) * needed)
								  : repalloc_huge(changed, sizeof(uint64) * needed);
		changed_room = needed;
	}
	if (old)
		n_old = paxos_keys_of_row(keys, t->found, changed + n_changed);
	if (new != NULL)
		n_new = paxos_keys_of_row(keys, new, changed + n_changed + n_old);
	if (old &&
		!(t->info->plain_keys && n_old == n_new &&
		  memcmp(changed + n_changed, changed + n_changed + n_old, sizeof(uint64) * n_old) == 0) &&
		!keeps_key_columns(t, new))
		changed[n_changed + n_old + n_new++] = px_key_gone(paxos_key_of_row(keys, t->found));
	changed[n_changed + n_old + n_new++] = px_key_any(t->table_id);
	if (paxos_pins_exist())
		check_pins(t, changed + n_changed, n_old + n_new);
	n_changed += n_old + n_new;
	paxos_doomed_changing(changed, n_changed);
}

void
paxos_apply_forget_changed(void)
{
	n_changed = 0;
	paxos_doomed_changing(NULL, 0);
}

const uint64 *
paxos_apply_changed(int *n)
{
	*n = n_changed;
	return changed;
}

static bool
is_immediate_exclusion(Relation index)
{
	return index->rd_index->indisexclusion && index->rd_index->indimmediate;
}

/*
 * A transaction has stored a duplicate of a key that an update keeps.  Is it certain to find the row?  A running
 * scan for an exclusion constraint could miss both versions.  But after a wait for a transaction, PostgreSQL
 * starts that scan again.
 */
static bool
will_check_again(TransactionId xid, Relation index)
{
	PGPROC *proc = BackendPidGetProc(BackendXidGetPid(SubTransGetTopmostTransaction(xid)));

	return proc != NULL && paxos_doomed_has_row_locks(proc) &&
		   (!is_immediate_exclusion(index) ||
			*(volatile uint32 *) &proc->wait_event_info == (PG_WAIT_LOCK | LOCKTAG_TRANSACTION));
}

/*
 * End transactions that have put, or are deleting, a row with a key of this one in an
 * index.  One that comes between this and our own entry is met by lock_timeout and
 * the next try.  'patient': they are first given time to fail on their own, and are spared if
 * they will check again.  Returns true if one was spared.
 */
static bool
clear_keys(PaxosApply *apply, PaxosApplyTable *t, TupleTableSlot *row, bool patient)
{
	EState *estate = apply->estate;
	PaxosPatience patience;
	bool spared = false;

	/* An expression can fail here.  So a command that is retried after an error comes here on every node. */
	if (!paxos_doomed_anyone() &&
		!(IsSubTransaction() && paxos_execution.version >= PAXOS_VERSION_1_2))
		return false;
	if (patient)
		patience = paxos_patience_begin();
	paxos_apply_open_indexes(apply, t);
	GetPerTupleExprContext(estate)->ecxt_scantuple = row;
	for (int i = 0; i < t->result->ri_NumIndices; i++)
	{
		Relation index = t->result->ri_IndexRelationDescs[i];
		IndexInfo *ii = t->result->ri_IndexRelationInfo[i];
		bool exclusion = ii->ii_ExclusionOps != NULL;
		Datum values[INDEX_MAX_KEYS];
		bool isnull[INDEX_MAX_KEYS];
		ScanKeyData keys[INDEX_MAX_KEYS];
		int n = IndexRelationGetNumberOfKeyAttributes(index);
		bool nulls = false;
		TransactionId xid;

		/* The copy that REINDEX CONCURRENTLY makes cannot be read until it has been built. */
		if ((!exclusion && !ii->ii_Unique) || !ii->ii_ReadyForInserts)
			continue;
		if (!exclusion && ii->ii_UniqueProcs == NULL)
		{
			MemoryContext old = MemoryContextSwitchTo(apply->cxt);

			BuildSpeculativeIndexInfo(index, ii);
			MemoryContextSwitchTo(old);
		}

		/* Of a row that is not in it the expressions need not be possible: an error here
		 * would be the command's on those nodes alone where somebody is registered. */
		if (ii->ii_Predicate != NIL && ii->ii_PredicateState == NULL)
			ii->ii_PredicateState = ExecPrepareQual(ii->ii_Predicate, estate);
		if (!ExecQual(ii->ii_PredicateState, GetPerTupleExprContext(estate)))
			continue;
		FormIndexDatum(ii, row, estate, values, isnull);
		for (int k = 0; k < n; k++)
		{
			if (isnull[k] && ii->ii_NullsNotDistinct)
				ScanKeyEntryInitialize(&keys[k], SK_ISNULL | SK_SEARCHNULL, k + 1, InvalidStrategy,
									   InvalidOid, InvalidOid, InvalidOid, (Datum) 0);
			else
			{
				ScanKeyEntryInitialize(
					&keys[k], 0, k + 1,
					exclusion ? ii->ii_ExclusionStrats[k] : ii->ii_UniqueStrats[k], InvalidOid,
					index->rd_indcollation[k],
					exclusion ? ii->ii_ExclusionProcs[k] : ii->ii_UniqueProcs[k], values[k]);
				nulls = nulls || isnull[k];
			}
		}
		if (nulls)
			continue;
		do
		{
			SnapshotData dirty;
			IndexScanDesc scan;

			InitDirtySnapshot(dirty);
			xid = InvalidTransactionId;
			scan = PaxosIndexBeginScan(t->rel, index, &dirty, n);
			index_rescan(scan, keys, n, NULL, 0);
			while (!TransactionIdIsValid(xid) &&
				   index_getnext_slot(scan, ForwardScanDirection, t->other))
			{
				if (patient && TransactionIdIsValid(dirty.xmin) &&
					will_check_again(dirty.xmin, index))
					spared = true;
				else
					xid = TransactionIdIsValid(dirty.xmin) ? dirty.xmin : dirty.xmax;
			}
			index_endscan(scan);
			ExecClearTuple(t->other);
			if (TransactionIdIsValid(xid) && !(patient && paxos_yield_nap(&patience)))
				paxos_end_transaction_in_the_way(xid);
		} while (TransactionIdIsValid(xid));
	}
	return spared;
}

void
paxos_apply_clear_keys(PaxosApply *apply, PaxosApplyTable *t, TupleTableSlot *row)
{
	(void) clear_keys(apply, t, row, false);
}

/*
 * Of what a deferrable constraint forbids nothing is left when a write set is applied
 * (its rows leave first, then come), but what a session has put there since we looked:
 * it is ended.  Who comes now finds our entry.  (Or what the origin has let pass, where
 * nothing was checked: then it stands here, too.)
 */
static void
recheck_keys(PaxosApply *apply, PaxosApplyTable *t, TupleTableSlot *row, List *recheck)
{
	if (recheck != NIL)
		paxos_apply_clear_keys(apply, t, row);
	list_free(recheck);
}

void
paxos_apply_index(PaxosApply *apply, PaxosApplyTable *t, TupleTableSlot *row)
{
	paxos_apply_open_indexes(apply, t);
	if (t->result->ri_NumIndices > 0)
		recheck_keys(
			apply, t, row,
			PaxosInsertIndexTuples(t->result, row, apply->estate, false, false, PaxosAllIndexes));
	paxos_pending_insert(apply, t, row, false, PaxosAllIndexes);
}

/*
 * An update that keeps its keys is not in the way of a transaction that has stored a duplicate of them, for a
 * deferred constraint or for ON CONFLICT.  That transaction has seen the old version, and will check again.  Only
 * an immediate exclusion constraint would make the update wait for it.  It is about to find the
 * conflict then, and should report that instead of a serialization failure.
 */
static bool
checks_exclusion(PaxosApply *apply, PaxosApplyTable *t)
{
	if (!paxos_doomed_anyone())
		return false;
	paxos_apply_open_indexes(apply, t);
	for (int i = 0; i < t->result->ri_NumIndices; i++)
	{
		if (is_immediate_exclusion(t->result->ri_IndexRelationDescs[i]))
			return true;
	}
	return false;
}

void
paxos_apply_store(PaxosApply *apply, PaxosApplyTable *t, bool update)
{
	PaxosUpdateIndexes indexes;
	List *recheck = NIL;
	bool same_keys = update && paxos_keys_unchanged(t->info->keys, t->found, t->fresh);
	bool spared = false;

	if (!same_keys)
		(void) clear_keys(apply, t, update ? t->fresh : t->proposed, false);
	else if (checks_exclusion(apply, t))
		spared = clear_keys(apply, t, t->fresh, true);
	if (t->follower != NULL && !t->replaces)
		paxos_follow_row(t->follower, update ? t->found : NULL, update ? t->fresh : t->proposed);
	if (!update)
	{
		table_tuple_insert(t->rel, t->proposed, GetCurrentCommandId(true), t->insert_options, NULL);
		paxos_apply_index(apply, t, t->proposed);
		return;
	}
	paxos_apply_replace(t, &indexes);
	paxos_row_hint_leave(t);
	if (!PaxosAnyIndexes(indexes))
		return; /* the row stays on its page, and no index has changed */
	paxos_apply_open_indexes(apply, t);
	if (t->result->ri_NumIndices > 0)
		recheck = PaxosInsertIndexTuples(t->result, t->fresh, apply->estate, true, spared, indexes);
	paxos_pending_insert(apply, t, t->fresh, true, indexes);

	/* It may have started its next scan before the new entries were there. */
	if (spared)
		(void) clear_keys(apply, t, t->fresh, true);
	if (same_keys)
		list_free(recheck);
	else
		recheck_keys(apply, t, t->fresh, recheck);
}
