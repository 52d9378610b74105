/*
 * write_set.c
 *	  A certified write set against the local tables, from the log: on every node but
 *	  the one where its transaction ran, and there too if that has not committed
 *	  (protocol.md § 6).
 *
 * A set says of each row what is there afterwards: this row, or none.  It is applied as
 * deletes, then updates, then inserts, whatever the order in which the transaction did
 * it: two rows may have exchanged a unique value by way of a third, and an update
 * of a unique key (other than the primary one, by which rows are found) is therefore a
 * delete and an insert; so is one of what the condition of a partial unique index says,
 * for one row may enter the index where another leaves it.
 *
 * A READ COMMITTED statement that has seen the old version of a row must find what it would
 * find on the origin.  So a row that the transaction has deleted is deleted here, even if the
 * set has another row with its key.  And where a delete and an insert stand for an update,
 * of the primary key too, the old version is finally linked to the new one (apply/row.c).
 *
 * A TOASTed value that the transaction has not changed is taken from the old version (writeset/kept_values.c).  An
 * update keeps its pointer, whereas an insert stores it again.  So the first such row that would be deleted and inserted
 * is updated instead.  That works for one row: all others whose unique values it can take have gone by then.
 *
 * For logical decoding, a set can instead have each change of a table in its order (writeset/in_order.c).  Those are simply
 * repeated.
 *
 * Nothing here is the set's own fault.  Its constraints were checked where it ran,
 * over rows that, by its certificate, nobody has changed since; an error is this node's
 * (a full disk, or tables that differ from the others') and the slot is tried again.
 * So constraints are not checked a second time, and generated columns are taken
 * as they come: what the origin has committed must not be able to fail elsewhere.  No
 * trigger fires, as for keyed operations.
 *
 * Rows and tables that the transaction had locked are locked here too, first.  A
 * transaction of this node that holds one in a way that conflicts is ended by it:
 * PostgreSQL would have had it wait, and then see what we bring.  Had it only to
 * look for us between its base and its slot, it would find nothing: its base is what is
 * applied when it is proposed, and by then we are (replicated/window.c).
 *
 * A large set comes in parts (replicated/parts.c), of which one at a time is in memory.  A row
 * that was changed again and again may stand in several of them, always alike.  Where a
 * table has no other unique key than its primary one, nothing can be in the way, and each row
 * is finished when it is met first: so a large COPY is read once.
 *
 * Of a table to whose rows nothing was done but to insert them, all rows are new: they are stored many
 * at a time, and none is looked for (apply/new_rows.c).
 *
 * TRUNCATE is done as PostgreSQL does it, by new empty files, and first: what the
 * set says of rows is what is there afterwards.  Not by ExecuteTruncate(), which would
 * fire triggers, and check foreign keys a second time; but logged as it does, for logical
 * decoding.
 *
 * If the set names a row by two equal keys, such as 1.0 and 1.00, the row is applied once.
 *
 * No state.
 */
#include "postgres.h"

#include "access/heapam_xlog.h"
#include "access/table.h"
#include "access/tableam.h"
#include "access/xact.h"
#include "access/xloginsert.h"
#include "catalog/dependency.h"
#include "catalog/index.h"
#include "catalog/pg_authid.h"
#include "commands/sequence.h"
#include "commands/tablecmds.h"
#include "executor/executor.h"
#include "miscadmin.h"
#include "pgstat.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "apply/find_rows.h"
#include "apply/new_rows.h"
#include "apply/open_table.h"
#include "apply/row.h"
#include "apply/row_notes.h"
#include "apply/store.h"
#include "apply/write_set.h"
#include "base/compat.h"
#include "base/log_rate.h"
#include "command/command.h"
#include "command/kept_value.h"
#include "feed/record.h"
#include "replicated/parts.h"
#include "replicated/set_feature.h"
#include "replicated/watermark.h"
#include "session/doomed.h"
#include "session/yield.h"
#include "tables/number.h"
#include "tables/row_key.h"
#include "tables/table.h"

typedef enum Action
{
	NOTHING,
	UPDATE_ROW,
	INSERT_ROW,
	REPLACE_ROW /* delete, and insert later */
} Action;

pg_atomic_uint32 *paxos_apply_progress = NULL;

/* Kept values are those of t->found, and stay valid as long as that. */
static void
fill(PaxosApplyTable *t, TupleTableSlot *into, const PaxosSetRow *row)
{
	PaxosRelInfo *info = t->info;

	ExecClearTuple(into);
	for (int i = 0; i < info->natts; i++)
	{
		into->tts_values[i] = (Datum) 0;
		into->tts_isnull[i] = true;
	}
	for (int i = 0; i < row->n_row; i++)
	{
		const PaxosColumn *c = &row->row[i];
		PaxosColumnInfo *column;

		if (c->attnum > info->natts || !OidIsValid(info->columns[c->attnum - 1].type))
			elog(ERROR, "a write set names column %d of table \"%s\", which it has not", c->attnum,
				 RelationGetRelationName(t->rel));
		if (c->op == PAXOS_VALUE_KEPT && TTS_EMPTY(t->found))
			elog(ERROR, "a write set keeps a value of a new row of table \"%s\"",
				 RelationGetRelationName(t->rel));
		if (c->op == PAXOS_VALUE_KEPT)
			into->tts_values[c->attnum - 1] =
				slot_getattr(t->found, c->attnum, &into->tts_isnull[c->attnum - 1]);
		if (c->isnull)
			continue;
		column = &info->columns[c->attnum - 1];
		into->tts_values[c->attnum - 1] = paxos_column_stored_value(column, c);
		into->tts_isnull[c->attnum - 1] = false;
	}
	ExecStoreVirtualTuple(into);
	into->tts_tableOid = RelationGetRelid(t->rel);
}

/* One set being applied; the rows of its bodies count on. */
typedef struct Work
{
	PaxosApply *apply;
	int save_context;
	PaxosRowNotes actions;      /* what is left for later */
	Size n_rows;                /* met in the first pass */
	bool left[REPLACE_ROW + 1]; /* is there such an action for later? */
	PaxosRowNotes links;        /* deleted versions that are to be linked to their successors */
	MemoryContext new_cxt;      /* values of new rows that wait (apply/new_rows.c) */

	/* the row that is updated although its unique values change; or NULL */
	const PaxosApplyTable *in_place;
	ItemPointerData in_place_tid;

	PaxosApplyTable
		*waiting;   /* has new rows that must be stored before any other change; or NULL */
	HTAB *versions; /* paxos_versions_put() */
} Work;

static void
become_owner(const Work *w, const PaxosApplyTable *t)
{
	SetUserIdAndSecContext(w->apply->owner_was_denied ? BOOTSTRAP_SUPERUSERID : t->info->owner,
						   w->save_context | SECURITY_RESTRICTED_OPERATION);
}

static void
note(Work *w, Action action, const TupleTableSlot *found)
{
	Size at = w->n_rows++;

	if (action == NOTHING)
		return;
	paxos_row_notes_add(&w->actions, w->apply->cxt, (PaxosRowNote){at, found->tts_tid, action});
	w->left[action] = true;
}

/* Deletes the row that was found, which is the next one to be noted. */
static void
delete_row(Work *w, PaxosApplyTable *t, PaxosRowFate fate)
{
	if (fate == PAXOS_FATE_SAME_KEY || fate == PAXOS_FATE_NEW_KEY)
		paxos_row_notes_add(&w->links, w->apply->cxt, (PaxosRowNote){w->n_rows, t->found->tts_tid});
	paxos_apply_delete(t, fate == PAXOS_FATE_NEW_PARTITION);
	CommandCounterIncrement();
}

static bool
says_of_rows(const PaxosWriteSet *body, int table)
{
	for (int i = 0; i < body->n_rows; i++)
	{
		if (body->rows[i].table == table)
			return true;
	}
	return false;
}

/*
 * NULL for a feature's table, which does not exist; and for a table of whose rows nothing is said, and that has none, or has gone.  Parts name what their set
 * has dropped; and version 1.0 names what a savepoint had changed or locked, and gave back.
 */
static PaxosApplyTable **
open_tables(PaxosApply *apply, const PaxosWriteSet *body)
{
	PaxosApplyTable **tables = palloc0(sizeof(PaxosApplyTable *) * Max(body->n_tables, 1));

	for (int i = 0; i < body->n_tables; i++)
	{
		uint16 hold = body->tables[i].hold;
		Oid relid = paxos_table_relid(body->tables[i].table_id);

		/* a table that was only read may have gone since; one that is partitioned, and was
		 * locked as a whole together with its partitions, has no rows; and the set's own
		 * definitions may have dropped what it had locked */
		if ((hold & ~PAXOS_TABLE_ONLY_READ) == 0 ||
			(!OidIsValid(relid) && paxos_feature_of_table(body->tables[i].table_id) != NULL) ||
			get_rel_relkind(relid) == RELKIND_PARTITIONED_TABLE ||
			(PaxosSetDefines(body) && !OidIsValid(relid)))
			continue;
		tables[i] =
			paxos_apply_open(apply, body->tables[i].table_id,
							 (hold & PAXOS_TABLE_CHANGED) != 0 ? RowExclusiveLock : RowShareLock);
		if (tables[i] == NULL && says_of_rows(body, i))
			elog(ERROR, "a certified write set names table " INT64_FORMAT ", which is not here",
				 body->tables[i].table_id);

		/* The tables of DDL in parts are marked so for certification.  The DDL has spared this one's readers. */
		if (body->first_steps > 0 && body->tables[i].table_id == PAXOS_SESSION_TABLE_ID)
			continue;
		if (tables[i] != NULL && (hold & (PAXOS_TABLE_SHARE | PAXOS_TABLE_EXCLUSIVE)) != 0)
			(void) paxos_lock_for_apply(RelationGetRelid(tables[i]->rel),
										(hold & PAXOS_TABLE_EXCLUSIVE) != 0 ? ExclusiveLock
																			: ShareLock);
	}
	return tables;
}

static PaxosApplyTable *
table_of(PaxosApplyTable **tables, const PaxosSetRow *row)
{
	return row->table == PAXOS_NO_TABLE ? NULL : tables[row->table];
}

/* For each row. */
static void
begin_row(Work *w, PaxosApplyTable *t)
{
	CHECK_FOR_INTERRUPTS();
	MemoryContextReset(w->apply->command_cxt);
	ResetPerTupleExprContext(w->apply->estate);
	MemoryContextSwitchTo(w->apply->command_cxt);
	become_owner(w, t);
}

static void
store_new_rows(Work *w, PaxosApplyTable *t)
{
	CHECK_FOR_INTERRUPTS();
	become_owner(w, t);
	MemoryContextSwitchTo(w->new_cxt);
	paxos_new_rows_store(w->apply, t);
}

/*
 * It waits for others of its table.  Nothing else that the set says is in its way: no row of the
 * table goes, and none is changed.
 */
static void
add_new_row(Work *w, PaxosApplyTable *t, const PaxosSetRow *row)
{
	TupleTableSlot *new;

	if (paxos_new_rows_full(t))
		store_new_rows(w, t);
	become_owner(w, t);
	MemoryContextSwitchTo(w->new_cxt);
	new = paxos_new_rows_next(w->apply, t);
	fill(t, new, row);
	if (t->follower != NULL)
		paxos_follow_row(t->follower, NULL, new);
}

/*
 * A parallel apply worker chooses among equal rows before it locks one.  An earlier slot can take that row, and still
 * leave the origin's alone.  The worker then gives up, and the learner chooses again.
 */
static bool
find_keyless_row(PaxosApplyTable *t, const PaxosSetRow *row)
{
	bool found = paxos_find_take(t, row);
	bool in_worker = paxos_apply_progress != NULL;

	if (!found && in_worker)
		elog(ERROR, "a row of table \"%s\" is gone", RelationGetRelationName(t->rel));
	return found;
}

static bool
find_row(PaxosApplyTable *t, const PaxosSetRow *row)
{
	if (t->pk == NULL)
		return row->n_key > 0 && find_keyless_row(t, row);
	return row->n_key > 0 && paxos_apply_find(t, row->n_key, row->key, true);
}

static void
store_row(Work *w, PaxosApplyTable *t, const PaxosSetRow *row, bool update)
{
	fill(t, update ? t->fresh : t->proposed, row);
	paxos_apply_store(w->apply, t, update);
	CommandCounterIncrement();
}

/* In tables without a primary key, the old rows are found first. */
static void
want_rows(Work *w, const PaxosWriteSet *body)
{
	PaxosApplyTable **tables = open_tables(w->apply, body);

	for (int i = 0; i < body->n_rows; i++)
	{
		const PaxosSetRow *row = &body->rows[i];
		PaxosApplyTable *t = table_of(tables, row);

		if (t == NULL || t->pk != NULL || row->n_key == 0 || row->old_version != 0)
			continue;
		paxos_apply_before_row(body, i);
		begin_row(w, t);
		paxos_find_want(w->apply, t, row);
	}
}

/* How it was, and how the set leaves it. */
static void
record_row(PaxosApplyTable *t, const PaxosSetRow *row, bool found)
{
	bool present = row->what == PAXOS_ROW_PRESENT || row->what == PAXOS_ROW_FEED_PRESENT;

	if (present)
		fill(t, t->fresh, row);
	paxos_change_row(t->table_id, found ? t->found : NULL, present ? t->fresh : NULL);
}

/* Rows that were locked, and those that are sent only for a change feed. */
static void
lock_rows(Work *w, const PaxosWriteSet *body)
{
	PaxosApplyTable **tables = open_tables(w->apply, body);

	for (int i = 0; i < body->n_rows; i++)
	{
		const PaxosSetRow *row = &body->rows[i];
		PaxosApplyTable *t = table_of(tables, row);
		bool found;

		if (t == NULL || row->what < PAXOS_ROW_LOCKED)
			continue;
		paxos_apply_before_row(body, i);
		begin_row(w, t);

		/* one that the transaction made itself is not there yet */
		found = find_row(t, row);
		if (found && PaxosRowIsLock(row->what))
			paxos_apply_lock(t, (LockTupleMode) (row->what - PAXOS_ROW_LOCKED));
		else if (!PaxosRowIsLock(row->what) && t->info->recorded &&
				 (found || !paxos_row_keeps_values(row)))
			record_row(t, row, found);
	}
}

/*
 * A row with kept values cannot be stored without its old version.  If that has been deleted for an earlier mention of
 * the row, all is well.  Otherwise this node has diverged, and must not be stopped for ever by that.
 */
static void
skip_row(const Work *w, const PaxosApplyTable *t)
{
	static PaxosLogRate said;
	const char *name = RelationGetRelationName(t->rel);

	if (!w->left[REPLACE_ROW] && paxos_may_log(&said, name))
		ereport(WARNING, (errcode(ERRCODE_DATA_CORRUPTED),
						  errmsg("an updated row of table \"%s\" is missing on this node", name),
						  errhint("Compare the nodes with paxos_verify().")));
}

/* For a row whose unique values change.  It is locked as for a delete, as certification expects. */
static bool
stays_in_place(Work *w, PaxosApplyTable *t, const PaxosSetRow *row)
{
	if (w->in_place == NULL && paxos_row_keeps_values(row))
	{
		paxos_apply_lock(t, LockTupleExclusive);
		w->in_place = t;
		w->in_place_tid = t->found->tts_tid;
	}
	return w->in_place == t && ItemPointerEquals(&w->in_place_tid, &t->found->tts_tid);
}

/* Deletes the former row with the key if it must go, and stores the new one if nothing can be in its way. */
static Action
begin_change(Work *w, PaxosApplyTable *t, const PaxosSetRow *row, bool found)
{
	bool present = row->what == PAXOS_ROW_PRESENT;

	if (found && (!present || row->fate != PAXOS_FATE_SAME_KEY))
	{
		delete_row(w, t, row->fate == PAXOS_FATE_SAME_KEY ? PAXOS_FATE_DELETED : row->fate);
		found = false;
	}
	if (!present)
		return NOTHING;
	if (t->info->only_key)
	{
		store_row(w, t, row, found);
		return NOTHING;
	}
	if (!found)
		return INSERT_ROW;
	fill(t, t->fresh, row);
	if (t->pk == NULL && paxos_keys_unchanged(t->info->keys, t->found, t->fresh))
	{
		store_row(w, t, row, true); /* it could not be found again */
		return NOTHING;
	}
	if (t->pk == NULL)
		paxos_find_replaces(t);
	else if (paxos_keys_unchanged(t->info->keys, t->found, t->fresh) || stays_in_place(w, t, row))
		return UPDATE_ROW;
	if (t->follower != NULL)
		paxos_follow_row(t->follower, t->found, t->fresh);
	delete_row(w, t, t->pk != NULL ? PAXOS_FATE_SAME_KEY : PAXOS_FATE_DELETED);
	return REPLACE_ROW;
}

static void
store_waiting(Work *w)
{
	if (w->waiting != NULL)
		store_new_rows(w, w->waiting);
	w->waiting = NULL;
}

static bool
find_old_version(Work *w, PaxosApplyTable *t, const PaxosSetRow *row)
{
	ItemPointerData tid;

	if (row->old_version == 0)
		return find_row(t, row);
	return paxos_versions_take(w->versions, t->table_id, row->old_version, &tid) &&
		   table_tuple_fetch_row_version(t->rel, &tid, SnapshotSelf, t->found);
}

/* An update of unique values is locked as for a delete, as certification expects. */
static void
store_in_order(Work *w, PaxosApplyTable *t, const PaxosSetRow *row, bool update)
{
	TupleTableSlot *new = update ? t->fresh : t->proposed;

	fill(t, new, row);
	if (update && !paxos_keys_unchanged(t->info->keys, t->found, new))
		paxos_apply_lock(t, LockTupleExclusive);
	paxos_apply_store(w->apply, t, update);
	if (row->new_version != 0)
		paxos_versions_put(&w->versions, w->apply->cxt, t->table_id, row->new_version,
						   new->tts_tid);
}

static void
change_in_order(Work *w, PaxosApplyTable *t, const PaxosSetRow *row)
{
	bool found;

	if (w->waiting != t)
		store_waiting(w);
	if (t->all_new && row->what == PAXOS_ROW_PRESENT)
	{
		add_new_row(w, t, row);
		w->waiting = t;
		return;
	}
	begin_row(w, t);
	found = find_old_version(w, t, row);
	if (!found && paxos_row_keeps_values(row))
		skip_row(w, t);
	else if (row->what == PAXOS_ROW_PRESENT)
		store_in_order(w, t, row, found);
	else if (found)
		paxos_apply_delete(t, row->fate == PAXOS_FATE_NEW_PARTITION);
	CommandCounterIncrement();
}

static void
apply_extra_row(Work *w, const PaxosSetRow *row)
{
	store_waiting(w);
	CHECK_FOR_INTERRUPTS();
	MemoryContextReset(w->apply->command_cxt);
	MemoryContextSwitchTo(w->apply->command_cxt);
	PAXOS_EACH_FEATURE (f, apply_extra_row)
		f->apply_extra_row(row);
}

/* What there is to do; the deletes; and what need not wait. */
static void
first_pass(Work *w, const PaxosWriteSet *body)
{
	PaxosApplyTable **tables = open_tables(w->apply, body);

	PAXOS_EACH_FEATURE (f, apply_rows)
		f->apply_rows(body);
	for (int i = 0; i < body->n_rows; i++)
	{
		const PaxosSetRow *row = &body->rows[i];
		PaxosApplyTable *t = table_of(tables, row);
		bool found;

		if (t == NULL || row->what >= PAXOS_ROW_LOCKED)
		{
			if (row->table == PAXOS_NO_TABLE)
				apply_extra_row(w, row);
			note(w, NOTHING, NULL);
			continue;
		}
		paxos_apply_before_row(body, i);
		if ((body->tables[row->table].hold & PAXOS_TABLE_IN_ORDER) != 0)
		{
			change_in_order(w, t, row);
			note(w, NOTHING, NULL);
			continue;
		}
		if (t->all_new && row->what == PAXOS_ROW_PRESENT && !t->info->recorded)
		{
			add_new_row(w, t, row);
			note(w, NOTHING, NULL);
			continue;
		}
		begin_row(w, t);
		found = find_row(t, row);
		if (!found && paxos_row_keeps_values(row))
		{
			skip_row(w, t);
			note(w, NOTHING, NULL);
			continue;
		}
		if (t->info->recorded && (body->tables[row->table].hold & PAXOS_TABLE_REWRITTEN) == 0)
			record_row(t, row, found);
		note(w, begin_change(w, t, row, found), t->found);
	}
	for (int i = 0; i < body->n_tables; i++)
	{
		if (tables[i] != NULL && tables[i]->all_new)
			store_new_rows(w, tables[i]);
	}
	MemoryContextReset(w->new_cxt);
}

/* The updates, or the inserts. */
static void
later_pass(Work *w, const PaxosWriteSet *body, Size at, bool updates)
{
	PaxosApplyTable **tables = open_tables(w->apply, body);
	PaxosRowNote note;

	while (paxos_row_notes_next(&w->actions, at + body->n_rows, &note))
	{
		const PaxosSetRow *row = &body->rows[note.row - at];
		PaxosApplyTable *t = tables[row->table];
		Action action = (Action) note.action;

		if ((action == UPDATE_ROW) != updates)
			continue;
		paxos_apply_before_row(body, (int) (note.row - at));
		begin_row(w, t);
		if (updates && !find_row(t, row))
			elog(ERROR, "a row of a write set vanished");

		/* Met before: in another part, or under a key that is equal and written otherwise,
		 * as 1.0 and 1.00. */
		if (!updates && t->pk != NULL && find_row(t, row))
			continue;
		if (!updates && paxos_row_keeps_values(row) &&
			!table_tuple_fetch_row_version(t->rel, &note.tid, SnapshotAny, t->found))
			elog(ERROR, "a row of a write set vanished");
		t->replaces = action == REPLACE_ROW;
		store_row(w, t, row, updates);
		t->replaces = false;
		if (t->pk == NULL && action == REPLACE_ROW)
			paxos_find_replaced(t);
	}
}

static void
link_rows(Work *w, const PaxosWriteSet *body, Size at)
{
	PaxosApplyTable **tables = open_tables(w->apply, body);
	PaxosRowNote link;

	while (paxos_row_notes_next(&w->links, at + body->n_rows, &link))
	{
		const PaxosSetRow *row = &body->rows[link.row - at];
		PaxosApplyTable *t = tables[row->table];

		begin_row(w, t);
		if (paxos_apply_find(t, row->n_key,
							 row->fate == PAXOS_FATE_NEW_KEY ? row->new_key : row->key, true))
			paxos_apply_link(t, link.tid);
	}
}

typedef enum Pass
{
	WANTED,
	LOCKS,
	FIRST,
	UPDATES,
	INSERTS,
	LINKS
} Pass;

static void
pass_over(Work *w, const PaxosReplicated *r, px_node origin, const PaxosWriteSet *set, Pass pass)
{
	MemoryContext caller = CurrentMemoryContext;
	MemoryContext cxt = AllocSetContextCreate(w->apply->cxt, "paxos part", ALLOCSET_DEFAULT_SIZES);
	Size at = 0;

	paxos_row_notes_rewind(pass == LINKS ? &w->links : &w->actions);

	/* whose rows come in parts says nothing of them itself */
	for (uint32 number = set->first_part; number <= (set->first_part > 0 ? set->n_parts : 0);
		 number++)
	{
		PaxosWriteSet part;
		const PaxosWriteSet *body = set;

		MemoryContextReset(cxt);
		MemoryContextSwitchTo(cxt);
		if (paxos_apply_progress != NULL && number > 0)
			pg_atomic_write_u32(paxos_apply_progress, number);
		if (number > 0)
		{
			(void) paxos_part_read(r, origin, set->parts_of, number, false, &part);
			paxos_number_set(&part, r->applied);
			body = &part;
		}
		if (pass == WANTED)
			want_rows(w, body);
		else if (pass == LOCKS)
			lock_rows(w, body);
		else if (pass == FIRST)
			first_pass(w, body);
		else if (pass == LINKS)
			link_rows(w, body, at);
		else
			later_pass(w, body, at, pass == UPDATES);
		at += body->n_rows;
	}
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(cxt);
}

static bool
needs_lock_pass(const PaxosWriteSet *set, PaxosApplyTable **tables)
{
	for (int i = 0; i < set->n_tables; i++)
	{
		uint16 hold = set->tables[i].hold;

		if ((hold & PAXOS_TABLE_LOCKED) != 0 ||
			((hold & PAXOS_TABLE_IN_ORDER) != 0 && tables[i] != NULL && tables[i]->info->recorded))
			return true;
	}
	return false;
}

static void
find_keyless_rows(Work *w, const PaxosReplicated *r, px_node origin, const PaxosWriteSet *set,
				  PaxosApplyTable **tables)
{
	bool any = false;

	for (int i = 0; i < set->n_tables; i++)
		any |= tables[i] != NULL && tables[i]->pk == NULL &&
			   (!tables[i]->all_new || (set->tables[i].hold & PAXOS_TABLE_LOCKED) != 0);
	if (!any)
		return;
	pass_over(w, r, origin, set, WANTED);
	for (int i = 0; i < set->n_tables; i++)
	{
		if (tables[i] == NULL)
			continue;
		become_owner(w, tables[i]);
		paxos_find_rest(tables[i]);
	}
}

/* Only REFRESH empties a materialized view. */
static bool
is_rewritten(const PaxosSetTable *table, Oid relid)
{
	return (table->hold & PAXOS_TABLE_REWRITTEN) != 0 ||
		   ((table->hold & PAXOS_TABLE_TRUNCATED) != 0 &&
			get_rel_relkind(relid) == RELKIND_MATVIEW);
}

void
paxos_apply_set(PaxosApply *apply, const PaxosReplicated *r, px_node origin,
				const PaxosWriteSet *set, const uint64 *changed, int n_changed)
{
	MemoryContext caller = CurrentMemoryContext;
	PaxosApplyTable **tables;
	Work w = {apply};
	Oid save_user;
	int nest_level;

	/* before anybody is ended */
	paxos_doomed_changing(changed, n_changed);
	tables = open_tables(apply, set);
	GetUserIdAndSecContext(&save_user, &w.save_context);
	nest_level = NewGUCNestLevel();
	w.new_cxt = AllocSetContextCreate(apply->cxt, "paxos new rows", ALLOCSET_DEFAULT_SIZES);
	for (int i = 0; i < set->n_tables; i++)
	{
		if (tables[i] == NULL)
			continue;
		tables[i]->all_new =
			(set->tables[i].hold & PAXOS_TABLE_NEW_ROWS) != 0 && !paxos_new_rows_failed();
		if (XLogLogicalInfoActive() &&
			is_rewritten(&set->tables[i], RelationGetRelid(tables[i]->rel)))
			tables[i]->insert_options = TABLE_INSERT_NO_LOGICAL;
		if (set->first_part > 0)
			paxos_next_row_begin(&tables[i]->next, tables[i]->rel);
	}
	find_keyless_rows(&w, r, origin, set, tables);
	if (needs_lock_pass(set, tables))
		pass_over(&w, r, origin, set, LOCKS);
	pass_over(&w, r, origin, set, FIRST);
	if (w.left[UPDATE_ROW])
		pass_over(&w, r, origin, set, UPDATES);
	if (w.left[INSERT_ROW] || w.left[REPLACE_ROW])
		pass_over(&w, r, origin, set, INSERTS);
	if (w.links.n > 0)
		pass_over(&w, r, origin, set, LINKS);
	paxos_row_notes_free(&w.links);
	paxos_row_notes_free(&w.actions);
	MemoryContextDelete(w.new_cxt);
	if (w.versions != NULL)
		hash_destroy(w.versions);
	paxos_new_rows_forgive();
	for (int i = 0; i < set->n_tables; i++)
	{
		if (tables[i] == NULL)
			continue;
		paxos_new_rows_end(tables[i]);
		paxos_find_end(tables[i]);
		tables[i]->all_new = false;
		tables[i]->insert_options = 0;
		tables[i]->next = (PaxosNextRow){0};
		ExecClearTuple(tables[i]->found);
		ExecClearTuple(tables[i]->proposed);
		ExecClearTuple(tables[i]->fresh);
	}
	MemoryContextSwitchTo(caller);
	AtEOXact_GUC(false, nest_level);
	SetUserIdAndSecContext(save_user, w.save_context);
}

/* ---- TRUNCATE ---- */

bool
paxos_apply_truncates(const PaxosWriteSet *set)
{
	for (int i = 0; i < set->n_tables; i++)
	{
		if ((set->tables[i].hold & PAXOS_TABLE_TRUNCATED) != 0)
			return true;
	}
	return false;
}

/* Nobody may keep us waiting at what goes with it either. */
static void
lock_with_parts(Oid relid)
{
	Relation rel;
	List *indexes;
	ListCell *lc;

	if (!paxos_lock_for_apply(relid, AccessExclusiveLock))
		elog(ERROR, "relation %u is missing", relid);
	rel = table_open(relid, NoLock);
	indexes = RelationGetIndexList(rel);
	foreach (lc, indexes)
		(void) paxos_lock_for_apply(lfirst_oid(lc), AccessExclusiveLock);
	if (OidIsValid(rel->rd_rel->reltoastrelid))
		lock_with_parts(rel->rd_rel->reltoastrelid);
	table_close(rel, NoLock);
}

static void
empty(Oid relid)
{
	Relation rel = table_open(relid, NoLock);
	Oid toast = rel->rd_rel->reltoastrelid;

	CheckTableNotInUse(rel, "TRUNCATE");
	PaxosNewFile(rel);
	if (OidIsValid(toast))
	{
		Relation toastrel = table_open(toast, NoLock);

		PaxosNewFile(toastrel);
		table_close(toastrel, NoLock);
	}
	PaxosReindexRelation(relid, REINDEX_REL_PROCESS_TOAST | REINDEX_REL_FORCE_INDEXES_PERMANENT);
	pgstat_count_truncate(rel);
	table_close(rel, NoLock);
}

/* So that logical decoding tells of it on this node too, as TRUNCATE does. */
static void
log_truncate(const Oid *relids, int n, bool restarted)
{
	xl_heap_truncate record = {.dbId = MyDatabaseId,
							   .nrelids = (uint32) n,
							   .flags = restarted ? XLH_TRUNCATE_RESTART_SEQS : 0};

	(void) GetCurrentTransactionId(); /* without partitions, nothing has been written yet */
	XLogBeginInsert();
	XLogRegisterData((char *) &record, SizeOfHeapTruncate);
	XLogRegisterData((char *) relids, n * sizeof(Oid));
	XLogSetRecordFlags(XLOG_INCLUDE_ORIGIN);
	(void) XLogInsert(RM_HEAP_ID, XLOG_HEAP_TRUNCATE);
}

void
paxos_ddl_empty(Oid relid)
{
	lock_with_parts(relid);
	empty(relid);
}

void
paxos_apply_truncate(const PaxosWriteSet *set, const uint64 *changed, int n_changed)
{
	Oid *emptied = palloc(sizeof(Oid) * set->n_tables);
	int n_emptied = 0;
	bool restarted = false;

	paxos_doomed_changing(changed, n_changed);
	for (int i = 0; i < set->n_tables; i++)
	{
		Oid relid;
		List *sequences = NIL;
		ListCell *lc;

		if ((set->tables[i].hold & PAXOS_TABLE_TRUNCATED) == 0)
			continue;
		relid = paxos_table_relid(set->tables[i].table_id);
		if (!OidIsValid(relid))
			elog(ERROR, "a certified write set names table " INT64_FORMAT ", which is not here",
				 set->tables[i].table_id);
		if (get_rel_relkind(relid) != RELKIND_PARTITIONED_TABLE)
			paxos_ddl_empty(relid);
		if (!is_rewritten(&set->tables[i], relid))
			emptied[n_emptied++] = relid;

		/* each node's begins again where it began */
		if ((set->tables[i].hold & PAXOS_TABLE_RESTARTED) != 0)
		{
			restarted = true;
			sequences = getOwnedSequences(relid);
		}
		foreach (lc, sequences)
		{
			(void) paxos_lock_for_apply(lfirst_oid(lc), AccessExclusiveLock);
			ResetSequence(lfirst_oid(lc));
		}
	}
	if (n_emptied > 0 && XLogLogicalInfoActive())
		log_truncate(emptied, n_emptied, restarted);
	CommandCounterIncrement();
}
